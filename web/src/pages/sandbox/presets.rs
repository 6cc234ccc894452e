//! The list of things to try: a link for each of the main presets, and a menu for the others.

use yew::prelude::*;

use crate::{
    state::{
        context::{use_choose, use_lab},
        lab::Lab,
        model::preset::{FEATURED, PRESETS, Preset},
        ui::{Dialog, UiAction},
    },
    views::widgets::menu::Menu,
};

#[derive(Properties, PartialEq)]
pub(super) struct PresetsProps {
    /// Whether there is space only for the menu, which then lists all presets.
    pub is_folded: bool,
}

#[component]
pub(super) fn Presets(PresetsProps { is_folded }: &PresetsProps) -> Html {
    let current = use_lab().workspace().preset;
    let choose = use_choose();
    let link = |preset: &'static Preset, is_described: bool| {
        let choose = choose.clone();
        let onclick = move |_| {
            // A link to the current address opens nothing.
            if gloo::utils::window().location().hash() == Ok(preset.address()) {
                choose.dispatch(UiAction::Dialog(Some(Dialog::Reset)));
            } else {
                Lab::play_when_opened(preset);
            }
        };
        html! {
            <a href={preset.address()} title={(!is_described).then_some(preset.about)} aria-current={(current == Some(preset)).then_some("true")} {onclick}>
                { preset.title }if is_described { <small>{ preset.about }</small> }
            </a>
        }
    };

    let (featured, others) = PRESETS.split_at(if *is_folded { 0 } else { FEATURED });
    let (label, face, class) = if *is_folded {
        ("Try another cluster", "Try", "ui-button")
    } else {
        ("More things to try", "More …", "sb-more")
    };
    html! {
        <nav class={classes!((!is_folded).then_some("sb-presets"))} aria-label="Things to try">
            if !is_folded { <b>{ "Try" }</b> }
            <>{ for featured.iter().map(|preset| link(preset, false)) }</>
            <Menu {label} {class} face={html! { face }} is_wide=true>{ for others.iter().map(|preset| link(preset, true)) }</Menu>
        </nav>
    }
}
