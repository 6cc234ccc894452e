//! The sheet on installing Kafka Lab and running it as a real cluster.

use yew::prelude::*;

use super::{REAL_CLUSTER_TITLE, sheet::Sheet};
use crate::{
    base::route::RELEASE,
    views::widgets::{command::use_copy_button, project::project_links, text::filled},
};

const INTRODUCTION: &str = "The brokers in this browser tab are Kafka Lab's own implementation of Kafka, on a simulated \
    network, disk and clock. The same code runs as real processes, which unmodified Kafka clients connect to. It is \
    made for learning and testing.";
const PLATFORMS: &str = "Kafka Lab is tested on Linux, and only type-checked for macOS. On Windows, a real cluster \
    needs WSL. `cargo xtask lab`, which serves only the simulation, is meant to work without WSL, but is untested there.";

#[derive(Properties, PartialEq)]
struct StepProps {
    title: &'static str,
    text: &'static str,
    script: &'static str,
}

const STEPS: [StepProps; 5] = [
    StepProps {
        title: "Install",
        text: "You need rustup, a C compiler and a clone of Kafka Lab's repository. Run this in the clone, and expect \
               a long build. To start a cluster without installing, run `cargo xtask up` instead, and use \
               `target/release/kafka-lab` for the later commands.",
        script: "cargo install --locked --path native",
    },
    StepProps {
        title: "Start the cluster",
        text: "This starts three brokers and three controllers. Ctrl-C stops them and keeps their data.",
        script: "kafka-lab up",
    },
    StepProps {
        title: "Connect a client",
        text: "Give any Kafka client `bootstrap.servers=127.0.0.1:9092`. For example, use kcat in a second terminal:",
        script: "kafka-lab topics create orders --partitions 3 --replication-factor 3\n\
                 echo tea | kcat -b 127.0.0.1:9092 -t orders -P\n\
                 kcat -b 127.0.0.1:9092 -t orders -C -e",
    },
    StepProps {
        title: "Kill a broker",
        text: "Open the page that `up` printed, normally `http://127.0.0.1:8080/#live`, to watch the failover. The \
               controller elects new leaders when the broker session expires, after 9 s. `kafka-lab start 1` restarts \
               the broker.",
        script: "kafka-lab kill 1",
    },
    StepProps {
        title: "Use Kafka's tools",
        text: "Tools such as `kafka-topics`, `kafka-configs` and `kafka-consumer-groups` are built in. They take their \
               usual flags, and need no Java.",
        script: "kafka-lab tool kafka-topics --describe --topic orders",
    },
];

pub(super) fn sheet() -> Html {
    html! {
        <div class="hb-answer">
            <Sheet title={REAL_CLUSTER_TITLE}>
                <p class="hb-lead">{ INTRODUCTION }</p>
                { for STEPS.into_iter().map(|step| html! { <Step ..step /> }) }
                <section class="hb-section">
                    <h2>{ "Platforms, version and licence" }</h2>
                    <p class="hb-note">{ filled(PLATFORMS) }</p>
                    <p class="hb-note">
                        { format!("This is Kafka Lab {RELEASE}, licensed under Apache-2.0. See also the ") }
                        <a href="LICENSES.txt">{ "third-party licence notices" }</a>{ "." }
                    </p>
                    { project_links() }
                </section>
            </Sheet>
        </div>
    }
}

#[component]
fn Step(props: &StepProps) -> Html {
    let label = format!("Copy the command: {}", props.title);
    let (button, status) = use_copy_button(&props.script.into(), &label.into(), "copy");

    html! {
        <section class="hb-section">
            <h2>{ props.title }</h2>
            <p class="hb-note">{ filled(props.text) }</p>
            <div class="hb-script"><pre tabindex="0">{ props.script }</pre>{ button }</div>
            { status }
        </section>
    }
}
