//! Detects that a lesson or interview has continued in another tab. This tab then suspends it, so that it does not
//! overwrite newer progress.

use gloo::events::EventListener;
use yew::prelude::*;

use crate::state::saved;

#[derive(Properties, PartialEq)]
pub(crate) struct OneTabProps {
    pub address: AttrValue,
    /// The lesson or practice interview to show. This content is hidden while the user continues in another browser
    /// tab, and is rebuilt from the stored progress when the user returns.
    pub children: Html,
}

#[component]
pub(crate) fn OneTab(props: &OneTabProps) -> Html {
    let is_elsewhere = use_state_eq(|| false);
    let set = is_elsewhere.setter();
    use_effect_with(props.address.clone(), move |address| {
        let window = web_sys::window().expect("a page has a window");
        let (address, back) = (address.clone(), set.clone());
        let listeners = [
            EventListener::new(&window, "focus", move |_| back.set(false)),
            EventListener::new(&window, saved::CHANGED, move |event| {
                if saved::has_moved(event, &address) {
                    set.set(true);
                }
            }),
        ];
        move || drop(listeners)
    });
    if !*is_elsewhere {
        return props.children.clone();
    }
    html! {
        <main style="padding:24px">
            <p role="status" style="margin-bottom:12px">{ "You continued this run in another tab." }</p>
            <button class="btn tall main" onclick={move |_| is_elsewhere.set(false)}>{ "Continue here" }</button>
        </main>
    }
}
