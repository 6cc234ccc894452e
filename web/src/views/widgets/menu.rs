//! A button and its menu of worded actions, which exist only while the menu is open.

use wasm_bindgen::JsCast;
use web_sys::{Element, HtmlElement, Node};
use yew::prelude::*;

/// The distance of an open menu from its button, and the least from the window's edges.
const GAP_PX: f64 = 4.0;

#[derive(Properties, PartialEq)]
pub(crate) struct MenuProps {
    /// The accessible name of the button.
    pub label: AttrValue,
    /// The class of the button.
    pub class: &'static str,
    pub children: Html,
    /// The button's content, if it is not "⋯".
    #[prop_or_default]
    pub face: Option<Html>,
    /// Whether the items are sentences.
    #[prop_or_default]
    pub is_wide: bool,
}

#[component]
pub(crate) fn Menu(props: &MenuProps) -> Html {
    let is_open = use_state_eq(|| false);
    let button = use_node_ref();
    let list = use_node_ref();
    use_effect_with((*is_open, list.clone(), button.clone()), |(is_open, list, button)| {
        if let (true, Some(list), Some(button)) = (is_open, list.cast(), button.cast()) {
            show(&list, &button);
        }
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
    let whole = use_node_ref();
    let onfocusout = use_callback((is_open.setter(), whole.clone()), |event: FocusEvent, (is_open, whole)| {
        let next = event.related_target().and_then(|target| target.dyn_into::<Node>().ok());
        if !whole.get().is_some_and(|whole| whole.contains(next.as_ref())) {
            is_open.set(false);
        }
    });
    // A change of focus would close the menu, and so remove an item before its click arrives.
    let onmousedown = |event: MouseEvent| event.prevent_default();

    html! {
        <span class="ct-more" ref={whole} {onkeydown} {onfocusout} {onmousedown}>
            <button class={props.class} ref={button} aria-label={&props.label} title={&props.label} aria-expanded={was_open.to_string()} onclick={on_press(!was_open)}>
                if let Some(face) = &props.face { { face.clone() } } else {
                    <svg class="ct-dots" width="16" height="4" aria-hidden="true"><path d="M3 2h0M8 2h0M13 2h0" /></svg>
                }
            </button>
            if was_open {
                <div class={classes!("ct-menu", props.is_wide.then_some("is-wide"))} popover="manual" ref={list} onclick={on_press(false)}>{ props.children.clone() }</div>
            }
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
    html! {
        <button aria-label={label} aria-description={hint.clone()} {onclick}>
            { label }if let Some(hint) = hint { <small>{ hint }</small> }
        </button>
    }
}

/// Shows `list` over everything else, above or below `button`. It never covers the button, so a second press closes it.
fn show(list: &HtmlElement, button: &Element) {
    let _ = list.show_popover();
    let anchor = button.get_bounding_client_rect();
    let width = list.get_bounding_client_rect().width();
    let left = (anchor.right() - width).max(GAP_PX);

    let height = f64::from(gloo::utils::document_element().client_height());
    let below = height - anchor.bottom();
    let (edge, space) = if below >= anchor.top() { ("top", below) } else { ("bottom", anchor.top()) };

    // A large window zooms the page, and with it every length in a style.
    let zoom = width / f64::from(list.offset_width().max(1));
    let [left, distance, space] = [left, height - space + GAP_PX, space - 2.0 * GAP_PX].map(|px| px / zoom);
    let style = format!("--left:{left}px;--{edge}:{distance}px;--space:{space}px");
    let _ = list.set_attribute("style", &style);
}
