//! The web page. It renders a cluster from views and events alone; only `backend` knows where they come from.
#![forbid(unsafe_code)]

mod app;
mod backend;
mod bridge;
mod build;
mod charts;
mod console;
mod context;
mod frame;
mod home;
mod hooks;
mod icon;
mod inspector;
mod keys;
mod lab;
mod lenient;
mod lesson;
mod library;
mod luck;
mod memory;
mod model;
mod pace;
mod phone;
mod quiz;
mod route;
mod roving;
mod scene;
mod settings;
mod shell;
mod site;
mod stage;
mod storage;
mod story;
mod timeline;
mod ui;
mod words;

fn main() {
    console_error_panic_hook::set_once();
    if backend::work() {
        return;
    }
    let document = web_sys::window().and_then(|window| window.document()).expect("a page has a document");
    let root = document.get_element_by_id("page").expect("index.html has an element for the page");
    yew::Renderer::<app::App>::with_root(root).render();
}
