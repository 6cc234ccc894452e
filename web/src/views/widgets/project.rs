//! The links to Kafka Lab's source code, downloads and manual.

use yew::prelude::*;

/// Renders the links that `xtask/site` has written into the document. Only a published site has any.
pub(crate) fn project_links() -> Html {
    match gloo::utils::document().get_element_by_id("project-links") {
        Some(template) => Html::from_html_unchecked(template.inner_html().into()),
        None => Html::default(),
    }
}
