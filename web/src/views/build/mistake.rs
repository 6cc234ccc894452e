//! Locates the error of an invalid scenario, in its text and in the cluster builder's form.

use web_sys::HtmlTextAreaElement;
use yew::prelude::*;

use crate::state::backend::Draft;

/// Returns the index in [`Draft::lines`] of the form item, such as a topic, that contains the scenario's error. Returns
/// `None` if the scenario is valid or the error matches no item.
pub(super) fn component(draft: &Draft) -> Option<usize> {
    let statement = draft.text().lines().nth(draft.error_line()?.checked_sub(1)?)?;
    draft.lines().iter().position(|line| !draft.is_behind() && line.text() == statement)
}

/// Renders a button that selects the line with the error in `textarea`, which holds the scenario text.
pub(super) fn show_button(draft: &Draft, textarea: &NodeRef) -> Option<Html> {
    let (number, textarea) = (draft.error_line()?, textarea.clone());
    let onclick = Callback::from(move |_: MouseEvent| {
        let Some(textarea) = textarea.cast::<HtmlTextAreaElement>() else { return };
        let text = textarea.value();
        let mut lengths = text.split('\n').map(|line| line.encode_utf16().count() as u32);
        let start = lengths.by_ref().take(number.saturating_sub(1)).map(|length| length + 1).sum();
        // Focusing scrolls to the caret, but not to a selection.
        let _ = textarea.set_selection_range(start, start);
        let _ = textarea.focus();
        let _ = textarea.set_selection_range(start, start + lengths.next().unwrap_or_default());
    });
    Some(html! { <button type="button" class="btn tall" {onclick}>{ format!("Show line {number}") }</button> })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_topology_error_points_to_its_application_until_it_is_fixed() {
        let mut draft = Draft::new("# A title\ntopic orders\napplication T1 steps=parse\napplication T2 steps=parse");
        let last = draft.lines().len() - 1;
        draft.choose(last, "steps", Some("insert invoices"));
        assert_eq!(component(&draft), Some(last), "{:?}", draft.wrong());
        draft.add("table");
        assert_eq!((component(&draft), draft.wrong()), (None, None));
    }
}
