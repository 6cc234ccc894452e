//! The "⋯" button and its menu of worded actions.
//!
//! Scripts and screen readers find buttons such as "Stop broker 1" by name. The items of a closed menu therefore stay
//! in the accessibility tree, and focusing one opens the menu.

use wasm_bindgen::JsCast;
use web_sys::{Element, HtmlElement, Node};
use yew::prelude::*;

/// The distance of an open menu from its button, and the least from the window's edges.
const GAP_PX: f64 = 4.0;

#[derive(Clone, Copy, PartialEq)]
struct IsOpen(bool);

#[derive(Properties, PartialEq)]
pub(crate) struct MenuProps {
    /// The accessible name of the button.
    pub label: AttrValue,
    /// The class of the button.
    pub class: &'static str,
    pub children: Html,
    /// Further items, which exist only while the menu is open.
    #[prop_or_default]
    pub when_open: Html,
}

#[component]
pub(crate) fn Menu(props: &MenuProps) -> Html {
    let is_open = use_state_eq(|| false);
    let button = use_node_ref();
    let list = use_node_ref();
    use_effect_with((*is_open, list.clone(), button.clone()), |(is_open, list, button)| {
        let open = list.cast::<HtmlElement>().filter(|_| *is_open);
        if let (Some(list), Some(button)) = (&open, button.cast::<Element>()) {
            show(list, &button);
        }
        move || open.iter().for_each(|list| drop(list.hide_popover()))
    });

    let set_open = use_callback((is_open.setter(), button.clone()), |open: bool, (is_open, button)| {
        button.cast::<HtmlElement>().iter().for_each(|button| drop(button.focus()));
        is_open.set(open);
    });
    let on_press = |open: bool| {
        set_open.reform(move |event: MouseEvent| {
            event.stop_propagation();
            open
        })
    };
    let was_open = *is_open;
    let onkeydown = use_callback((set_open.clone(), was_open), |event: KeyboardEvent, (set_open, is_open)| {
        if *is_open && event.key() == "Escape" {
            event.stop_propagation();
            set_open.emit(false);
        }
    });
    let onfocusin = use_callback(is_open.setter(), |_: FocusEvent, is_open| is_open.set(true));
    let whole = use_node_ref();
    let onfocusout = use_callback((is_open.setter(), whole.clone()), |event: FocusEvent, (is_open, whole)| {
        let next = event.related_target().and_then(|target| target.dyn_into::<Node>().ok());
        if !whole.get().is_some_and(|whole| whole.contains(next.as_ref())) {
            is_open.set(false);
        }
    });
    // A change of focus would open or close the menu, and so move an item away before its click arrives.
    let onmousedown = |event: MouseEvent| event.prevent_default();

    html! {
        <span class="ct-more" ref={whole} {onkeydown} {onfocusout} {onmousedown}>
            <button class={props.class} ref={button} aria-label={&props.label} title={&props.label} aria-expanded={was_open.to_string()} onclick={on_press(!was_open)}>
                <svg width="16" height="4" aria-hidden="true"><path d="M3 2h0M8 2h0M13 2h0" /></svg>
            </button>
            <div class={classes!("ct-menu", if was_open { "is-shown" } else { "is-closed" })} popover="manual" ref={list} {onfocusin} onclick={on_press(false)}>
                <ContextProvider<IsOpen> context={IsOpen(was_open)}>
                    { props.children.clone() }
                    if was_open { { props.when_open.clone() } }
                </ContextProvider<IsOpen>>
            </div>
        </span>
    }
}

#[derive(Properties, PartialEq)]
pub(crate) struct MenuItemProps {
    pub label: AttrValue,
    /// A second line, which says what the item does.
    #[prop_or_default]
    pub hint: Option<AttrValue>,
    pub onclick: Callback<MouseEvent>,
}

#[component]
pub(crate) fn MenuItem(MenuItemProps { label, hint, onclick }: &MenuItemProps) -> Html {
    let is_open = use_context::<IsOpen>() != Some(IsOpen(false));
    html! {
        <button aria-label={label} aria-description={hint.clone()} tabindex={if is_open { "0" } else { "-1" }} {onclick}>
            if is_open {
                { label }
                if let Some(hint) = hint { <small>{ hint }</small> }
            }
        </button>
    }
}

/// Shows `list` over everything else, above or below `button`. It never covers the button, so a second press closes it.
fn show(list: &HtmlElement, button: &Element) {
    let _ = list.show_popover();
    let anchor = button.get_bounding_client_rect();
    let left = (anchor.right() - f64::from(list.offset_width())).max(GAP_PX);

    let height = f64::from(gloo::utils::document_element().client_height());
    let below = height - anchor.bottom();
    let (edge, space) = if below >= anchor.top() { ("top", below) } else { ("bottom", anchor.top()) };

    let style = format!("--left:{left}px;--{edge}:{}px;--space:{}px", height - space + GAP_PX, space - 2.0 * GAP_PX);
    let _ = list.set_attribute("style", &style);
}
