//! Icons from the sprite in index.html, and keyboard shortcut hints. Both are hidden from screen readers, so a control
//! needs its own accessible name.

use yew::prelude::*;

#[derive(Properties, PartialEq)]
pub(crate) struct IconProps {
    pub name: &'static str,
    #[prop_or_default]
    pub class: Classes,
}

#[component]
pub(crate) fn Icon(props: &IconProps) -> Html {
    html! { <svg class={classes!("i", props.class.clone())} aria-hidden="true"><use href={format!("#{}", props.name)} /></svg> }
}

/// Renders an SVG icon of the kind used in lesson diagrams and on the site's pages. The icon is defined in
/// `index.html`, under the id `g-` followed by `props.name`.
#[component]
pub(crate) fn Glyph(props: &IconProps) -> Html {
    html! { <svg class={classes!("ui-glyph", props.class.clone())} aria-hidden="true"><use href={format!("#g-{}", props.name)} /></svg> }
}

#[derive(Properties, PartialEq)]
pub(crate) struct HotkeyProps {
    pub name: &'static str,
}

/// Renders the keyboard shortcut `props.name` as a hint next to a control's label. CSS generates the text, so that
/// screen readers do not read it as part of the label.
#[component]
pub(crate) fn Hotkey(props: &HotkeyProps) -> Html {
    html! { <kbd aria-hidden="true" data-key={props.name} /> }
}
