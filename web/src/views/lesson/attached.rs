//! The guide for an attached cluster: what the page can and cannot observe.

use yew::prelude::*;

#[component]
pub(crate) fn Attached() -> Html {
    html! {
        <>
            <h2>{ "An attached cluster, polled once a second" }</h2>
            { browser_links() }
            <p class="text">{ "Everything here comes from requests that any Kafka client can send. Each broker reports its own replicas: log end offset, high watermark and newest records." }</p>
            <p class="text">{ "The page cannot stop, kill, start or add processes. It is read-only unless attach runs with --allow-writes. Then it can do what any client can, such as produce a record or create a topic." }</p>
            <section>
                <h2>{ "Not visible to a client" }</h2>
                <ul class="text" style="list-style:disc;padding-left:18px">
                    <li>{ "Messages between its processes, and their bytes." }</li>
                    <li>{ "Causes: polling shows what changed, but not why." }</li>
                    <li>{ "Broker epochs, partition epochs, sessions and group generations." }</li>
                    <li>{ "Consumers without a group, and the state of each record in a share group." }</li>
                    <li>{ "Records above the high watermark, which consumers cannot fetch." }</li>
                </ul>
            </section>
        </>
    }
}

/// Points from the live view, which is about replication, to the pages that are about data.
pub(super) fn browser_links() -> Html {
    html! {
        <p class="br-pointer">
            <a href="#topics">{ "Read and produce records" }</a>{ ", or " }<a href="#groups">{ "see why a group is stuck" }</a>{ "." }
        </p>
    }
}
