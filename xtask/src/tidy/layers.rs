//! The order of the layers in `lessons/src`, `web/controller/src`, `web/src` and `native/src`.

use std::path::Path;

use proc_macro2::{TokenStream, TokenTree};

/// The modules of each crate, lowest first. A module may import only itself and those before it.
const ORDERS: [(&str, &str); 4] = [
    ("lessons/src/", "format course run questions step interview handbook authoring lib"),
    (
        "web/controller/src/",
        "lenient pace route units model embedding saved history words backend browse challenge path lab panels site lib",
    ),
    (
        "web/src/",
        "base \
         state/model state/embedding state/saved state/typed state/settings state/history state/library state/ui state/words state/browse state/backend \
         state/challenge state/breaking state/path state/lab state/driver state/context \
         views/widgets views/drawing/wires views/drawing/blocks views/motion views/drawing \
         views/charts views/scene views/cluster views/timeline views/console views/inspector views/quiz \
         views/lesson views/build views/verdict \
         pages/design pages/breaking pages/campaign pages/challenge pages/site pages/live_lesson pages/home pages/frame pages/interview pages/keys \
         pages/shell pages/sandbox pages/browse pages/bridge pages/embed pages/plain app embedded main",
    ),
    (
        "native/src/",
        "base client/admin registry client/clients client/records/offsets client/groups client/records \
         client/terminal client/workload server \
         cluster/supervisor cluster/attach cluster/browse cluster/http cluster/lesson testing grading cli lib main",
    ),
];

/// The imports that lead upwards nevertheless, as (file or directory, the modules that it may import).
const EXCEPTIONS: [(&str, &str); 10] = [
    // A lesson is read whole, with the types and the rules of each part that it has.
    ("lessons/src/format/model", "course run questions step interview"),
    ("lessons/src/format/raw", "step/raw"),
    ("lessons/src/format/scene", "step"),
    ("lessons/src/format/words", "step/read"),
    ("lessons/src/format/line", "run/alert"),
    ("lessons/src/format/exercise", "course"),
    // The course's lists include the design exercises and the bank of "Quiz me".
    ("lessons/src/course/catalog", "interview/design"),
    ("lessons/src/course/library", "questions/cluster_quiz"),
    // These describe their clusters as an interview's `Item`.
    ("lessons/src/questions/cluster_quiz/chain", "interview"),
    ("lessons/src/questions/stand_in", "interview"),
];

/// Returns a message for each path in `code`, the content of `file`, that leads to a higher layer.
pub(super) fn check(file: &str, code: TokenStream) -> Vec<String> {
    let Some((module, order)) = ORDERS.iter().find_map(|(root, order)| Some((file.strip_prefix(root)?, order))) else {
        return Vec::new();
    };
    let module = module.trim_end_matches(".rs").trim_end_matches("/mod");
    let rank = |path: &str| order.split(' ').position(|layer| Path::new(path).starts_with(layer));
    let Some(own) = rank(module) else {
        let lists_layers = order.contains(&format!(" {module}/"));
        return Vec::from_iter((!lists_layers).then(|| "add the module to a layer in xtask/src/tidy/layers.rs".into()));
    };
    let mut paths = Vec::new();
    collect(code, module, None, &mut paths);
    // A path outside the layers is a public alias, which would hide the direction.
    paths.retain(|path| rank(path).is_none_or(|rank| rank > own));
    for (_, allowed) in EXCEPTIONS.iter().filter(|(from, _)| Path::new(file.trim_end_matches(".rs")).starts_with(from))
    {
        paths.retain(|path| !allowed.split(' ').any(|module| Path::new(path).starts_with(module)));
    }
    paths.iter().map(|path| format!("`{}` is not in this layer or a lower one", path.replace('/', "::"))).collect()
}

/// Adds the paths in `code` that start with `crate` or `super`, resolved from `module`. Within the braces of a `use`,
/// `prefix` is the path before them.
fn collect(code: TokenStream, module: &str, prefix: Option<&str>, paths: &mut Vec<String>) {
    // The path so far, and whether another segment follows.
    let (mut path, mut is_open) = (prefix.map(String::from), prefix.is_some());
    let mut is_named = false;
    for token in code {
        match token {
            TokenTree::Punct(it) if it.as_char() == ':' => is_open = true,
            TokenTree::Ident(it) if it == "crate" || it == "super" => {
                let parent = path.as_deref().unwrap_or(module).rsplit_once('/').filter(|_| it == "super");
                (path, is_open, is_named) = (Some(parent.map_or("", |it| it.0).into()), false, false);
            }
            TokenTree::Ident(it) if is_open => {
                path = path.map(|path| format!("{path}/{it}").trim_start_matches('/').into());
                (is_open, is_named) = (false, true);
            }
            token => {
                if let TokenTree::Group(group) = &token {
                    collect(group.stream(), module, path.take_if(|_| is_open).as_deref(), paths);
                }
                paths.extend(path.filter(|_| is_named));
                path =
                    prefix.filter(|_| matches!(&token, TokenTree::Punct(it) if it.as_char() == ',')).map(String::from);
                (is_open, is_named) = (path.is_some(), false);
            }
        }
    }
    paths.extend(path.filter(|_| is_named));
}

#[cfg(test)]
mod tests {
    #[test]
    fn only_upward_paths_are_reported() {
        for (file, code, expected) in [
            ("web/src/state/ui.rs", "use crate::{base::icon, state::{model as m, ui::Ui},}; pub(crate) fn a() {}", 0),
            ("web/src/state/ui.rs", "use crate::{base::icon, state::{model, lab::Lab}, views::scene};", 2),
            ("web/src/state/ui.rs", "fn a() { html! { <p>{ super::lab::b(c) }</p> } }", 1),
            ("native/src/base/tls/mod.rs", "use super::super::cli::*;", 1),
            ("native/src/cli/up.rs", "use crate::supervisor::Handle;", 1),
            ("web/src/new.rs", "", 1),
            ("lessons/src/run/fork.rs", "use crate::{Lesson, format::line, step::Plan};", 2),
            ("lessons/src/format/raw.rs", "use crate::step::{Plan, raw::RawRow};", 1),
            ("lessons/src/loose.rs", "", 1),
        ] {
            assert_eq!(super::check(file, code.parse().unwrap()).len(), expected, "{code}");
        }
    }
}
