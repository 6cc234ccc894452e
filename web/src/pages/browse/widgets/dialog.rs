//! The side panel, the modal dialog, and the dialog that confirms a write.

use gloo::utils::document;
use wasm_bindgen::JsCast;
use web_sys::HtmlElement;
use yew::prelude::*;

use super::{Equivalent, ReadOnlyNote, button, icon_button, problem, text_field};
use crate::{
    base::script::Script,
    state::browse::{
        format::visible,
        hooks::{Action, use_cluster},
    },
};

/// A hook that calls `enter` on the returned element once it is rendered. When the element is removed with the focus
/// inside, the focus returns to where it was before.
#[hook]
fn use_entered(enter: fn(&HtmlElement)) -> NodeRef {
    let node = use_node_ref();
    use_effect_with(node.clone(), move |node| {
        let (before, element) = (document().active_element(), node.cast::<HtmlElement>());
        element.iter().for_each(enter);
        move || {
            let Some(element) = element else { return };
            let active = document().active_element().filter(|active| active.tag_name() != "BODY");
            // The page behind an open dialog cannot take the focus.
            let _ = Script(element.clone().into()).call("close", &[]);
            if active.is_none_or(|active| element.contains(Some(&active))) {
                before.iter().for_each(|before| drop(before.unchecked_ref::<HtmlElement>().focus()));
            }
        }
    });
    node
}

#[derive(Properties, PartialEq)]
pub(crate) struct PanelProps {
    /// The region's name.
    pub title: AttrValue,
    /// The heading, if it differs from the name.
    #[prop_or_default]
    pub heading: Option<Html>,
    /// Buttons beside the heading.
    #[prop_or_default]
    pub tools: Html,
    #[prop_or_default]
    pub on_close: Option<Callback<()>>,
    #[prop_or_default]
    pub footer: Option<Html>,
    pub children: Html,
}

/// Renders the card at the right of the work area, which takes the focus when it opens.
#[component]
pub(crate) fn Panel(props: &PanelProps) -> Html {
    let node = use_entered(|panel| drop(panel.focus()));
    let on_close = props.on_close.clone().unwrap_or_default();
    let onkeydown = {
        let on_close = on_close.clone();
        move |event: KeyboardEvent| {
            if event.key() == "Escape" {
                on_close.emit(());
            }
        }
    };
    html! {
        <section class="ui-card br-panel" aria-label={props.title.clone()} tabindex="-1" ref={node} {onkeydown}>
            <header>
                <h2>{ props.heading.clone().unwrap_or_else(|| props.title.clone().into()) }</h2>
                { props.tools.clone() }
                if props.on_close.is_some() { { icon_button("x", "Close", on_close.reform(drop)) } }
            </header>
            <div>{ props.children.clone() }</div>
            if let Some(footer) = &props.footer { <footer>{ footer.clone() }</footer> }
        </section>
    }
}

#[derive(Properties, PartialEq)]
pub(crate) struct DialogProps {
    pub title: AttrValue,
    pub on_close: Callback<()>,
    pub children: Html,
}

/// Renders a modal dialog, which is open for as long as it is rendered.
#[component]
pub(crate) fn Dialog(props: &DialogProps) -> Html {
    let node = use_entered(|dialog| {
        let _ = Script(dialog.into()).call("showModal", &[]);
        // In a checkbox, a repeated Enter would confirm a write that the user has not yet seen.
        if let Ok(Some(field)) = dialog.query_selector("input:not([type=checkbox], [type=file]), textarea") {
            let _ = field.unchecked_into::<HtmlElement>().focus();
        }
    });
    let title = visible(&props.title);
    // Escape closes only the dialog, and not a panel around it.
    let onkeydown = |event: KeyboardEvent| {
        if event.key() == "Escape" {
            event.stop_propagation();
        }
    };
    html! {
        <dialog class="ui-card br-dialog" aria-label={title.clone()} ref={node} oncancel={props.on_close.reform(drop)} {onkeydown}>
            <header><h2>{ title }</h2>{ icon_button("x", "Close", props.on_close.reform(drop)) }</header>
            { props.children.clone() }
        </dialog>
    }
}

#[derive(Properties, PartialEq)]
pub(crate) struct ConfirmProps {
    pub title: AttrValue,
    /// The label of the button that confirms.
    pub verb: AttrValue,
    pub action: Action,
    pub on_confirm: Callback<()>,
    pub on_close: Callback<()>,
    pub commands: Vec<String>,
    /// A name that the user must type, for a write that cannot be undone.
    #[prop_or_default]
    pub typed: Option<AttrValue>,
    #[prop_or(true)]
    pub is_ready: bool,
    #[prop_or(true)]
    pub is_command_open: bool,
    /// The consequences, or a form.
    pub children: Html,
}

#[component]
pub(crate) fn Confirm(props: &ConfirmProps) -> Html {
    let (cluster, typed) = (use_cluster(), use_state(String::new));
    let name = props.typed.as_deref().map(visible);
    let is_ready = props.is_ready && cluster.can_write() && name.as_ref().is_none_or(|name| *name == *typed);
    let on_confirm = props.on_confirm.clone();
    let onsubmit = move |event: SubmitEvent| {
        event.prevent_default();
        if is_ready {
            on_confirm.emit(());
        }
    };
    let (text, typed) = ((*typed).clone(), typed.setter());
    html! {
        <Dialog title={props.title.clone()} on_close={props.on_close.clone()}>
            <form {onsubmit}>
                { props.children.clone() }
                if let Some(name) = &name {
                    <p class="ui-label"><span>{ "Type " }<code>{ name }</code>{ " to confirm" }</span></p>
                    { text_field("Name to confirm", &text, "", Callback::from(move |text| typed.set(text))) }
                }
                <Equivalent commands={props.commands.clone()} open={props.is_command_open} />
                <ReadOnlyNote />
                { problem(props.action.problem.as_ref()) }
                <footer>
                    { button("", "Cancel", props.on_close.reform(drop)) }
                    <button class={classes!("ui-button", "is-small", "is-primary", name.is_some().then_some("is-danger"))}
                        disabled={!is_ready} aria-disabled={props.action.is_busy.then_some("true")}>{ props.verb.clone() }</button>
                </footer>
            </form>
        </Dialog>
    }
}
