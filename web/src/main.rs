//! The web page. It renders a cluster from views and events alone; only `backend` knows where they come from.
#![forbid(unsafe_code)]

mod app;
mod base;
mod embedded;
mod pages;
mod state;
mod views;

fn main() {
    console_error_panic_hook::set_once();
    if state::backend::work() {
        return;
    }

    // A page that Trunk builds has no lessons.
    lab_lessons::install_catalog(state::library::embedded("catalog").unwrap_or_default());

    base::focus::install();

    let document = web_sys::window().and_then(|window| window.document()).expect("a page has a document");
    let root = document.get_element_by_id("page").expect("index.html has an element for the page");
    if base::storage::is_embedded() {
        yew::Renderer::<embedded::Embedded>::with_root(root).render();
    } else {
        yew::Renderer::<app::App>::with_root(root).render();
    }
}
