//! The code editor, which `static/challenge/editor.js` provides. Every change is saved in the browser.

use std::{cell::RefCell, rc::Rc};

use js_sys::{Object, Reflect};
use wasm_bindgen::{JsValue, closure::Closure};
use wasm_bindgen_futures::spawn_local;
use yew::prelude::*;

use crate::{
    base::script::Script,
    state::{challenge::Content, library},
};

const UNSAVED: &str = "This browser's storage is blocked or full. Copy your code before you leave.";

/// The page's access to its editor, which is loaded later than the page.
#[derive(Clone, Default)]
pub(super) struct EditorHandle(Rc<RefCell<Option<Mounted>>>);

#[derive(Clone, Properties, PartialEq)]
pub(super) struct EditorProps {
    pub content: Rc<Content>,
    pub handle: EditorHandle,
    /// Called for Ctrl+Enter.
    pub on_run: Callback<()>,
    /// Called when the learner has changed the code.
    pub on_edit: Callback<()>,
}

/// An editor in the document, with the functions that it calls.
struct Mounted {
    editor: Script,
    _callbacks: [Closure<dyn Fn(JsValue)>; 2],
}

impl Drop for Mounted {
    fn drop(&mut self) {
        let _ = self.editor.call("destroy", &[]);
    }
}

impl PartialEq for EditorHandle {
    fn eq(&self, other: &Self) -> bool {
        Rc::ptr_eq(&self.0, &other.0)
    }
}

impl EditorHandle {
    /// Calls a method of the editor if that has loaded, and returns its result if that is a string.
    pub(super) fn call(&self, method: &str, arguments: &[JsValue]) -> Option<String> {
        let editor = self.0.borrow().as_ref()?.editor.clone();
        editor.call(method, arguments).ok()?.0.as_string()
    }
}

#[component]
pub(super) fn Editor(props: &EditorProps) -> Html {
    let parent = use_node_ref();
    let status = use_state_eq(|| "Loading the editor…".to_owned());
    let latest = use_mut_ref(|| props.clone());
    latest.replace(props.clone());
    use_effect_with((), {
        let parent = parent.clone();
        let status = status.setter();
        let handle = props.handle.clone();
        move |()| {
            let slot = handle.clone();
            spawn_local(async move {
                let module = library::import("challenge/editor.js").await;
                let Some(parent) = parent.get().filter(|parent| parent.is_connected()) else { return };
                match module.and_then(|module| mount(&module, parent.into(), latest, status.clone())) {
                    Ok(editor) => {
                        slot.0.replace(Some(editor));
                        status.set(String::new());
                    }
                    Err(why) => status.set(format!("The editor is unavailable: {why}.")),
                }
            });
            move || drop(handle.0.take())
        }
    });
    html! {
        <section class="ch-code" aria-label="Your program">
            <p role="status">if !status.is_empty() { <span>{ &*status }</span> }</p>
            <div class="ch-editor" ref={parent} />
        </section>
    }
}

fn mount(
    module: &Script,
    parent: JsValue,
    latest: Rc<RefCell<EditorProps>>,
    status: UseStateSetter<String>,
) -> Result<Mounted, String> {
    let code = latest.borrow().content.code().into();
    let label = "Code".into();
    // Both callbacks render the editor's component, which replaces the properties.
    let on_change = Closure::<dyn Fn(JsValue)>::new({
        let latest = Rc::clone(&latest);
        move |code: JsValue| {
            let props = latest.borrow().clone();
            let is_saved = props.content.save_code(code.as_string().unwrap_or_default());
            status.set(if is_saved { "" } else { UNSAVED }.into());
            props.on_edit.emit(());
        }
    });
    let on_run = Closure::<dyn Fn(JsValue)>::new(move |_| {
        let run = latest.borrow().on_run.clone();
        run.emit(());
    });
    let options = Object::new();
    for (name, value) in
        [("code", &code), ("label", &label), ("onChange", on_change.as_ref()), ("onRun", on_run.as_ref())]
    {
        let _ = Reflect::set(&options, &name.into(), value);
    }
    Ok(Mounted { editor: module.call("createEditor", &[parent, options.into()])?, _callbacks: [on_change, on_run] })
}
