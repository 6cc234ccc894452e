//! The public paths of the library crates, read from rustdoc's JSON: items, fields, variants and inherent methods.
//! Re-exports are followed into the other crates of the workspace.

use std::{collections::BTreeMap, path::Path};

use anyhow::{Context, Result};
use serde_json::Value;

use super::Names;
use crate::{cargo, tools};

/// The library crates whose public paths must stay compatible between releases.
const RELEASED: [&str; 3] = ["lab_core", "lab_lessons", "kafka_lab"];
/// The workspace crates that those crates re-export. Their items are part of the public API, so the compatibility check
/// follows re-exports into them.
const REEXPORTED: [&str; 9] = [
    "lab_common",
    "lab_history",
    "lab_picture",
    "lab_protocol",
    "lab_storage",
    "lab_runtime",
    "lab_server",
    "lab_client",
    "lab_sim",
];

/// The modules that are public only for the page and the binary, as (crate, module). Like the inner crates, they may change.
const INTERNAL: [(&str, &str); 17] = [
    ("lab_lessons", "citation"),
    ("lab_lessons", "cluster_quiz"),
    ("lab_lessons", "directed"),
    ("lab_lessons", "error_pages"),
    ("lab_lessons", "from_session"),
    ("lab_lessons", "markdown"),
    ("lab_lessons", "pasted"),
    ("lab_lessons", "step"),
    ("lab_lessons", "worked_designs"),
    // These are listed under their paths at the crate's root.
    ("lab_lessons::course", "glossary"),
    ("lab_lessons::course", "merged"),
    ("lab_lessons::interview", "answers"),
    ("lab_lessons::interview", "coverage"),
    ("lab_lessons::interview", "design"),
    ("lab_lessons::handbook", "error_pages"),
    ("lab_lessons::handbook", "pasted"),
    ("lab_lessons::handbook", "worked_designs"),
];

pub(super) fn names() -> Result<Names> {
    let sh = tools::shell()?;
    let output = tempfile::tempdir()?;
    let rustdoc = crate::root().join("xtask/compat/rustdoc-json.sh");
    let cargo = cargo::test_checked(&sh).args(["--quiet", "--doc"]).env("RUSTDOCFLAGS", cargo::RUSTDOC_LINTS);
    cargo.env("RUSTDOC", rustdoc).env("LAB_RUSTDOC_OUTPUT", output.path()).run()?;
    read(output.path())
}

fn read(directory: &Path) -> Result<Names> {
    let parse = |name: &&str| -> Result<Value> {
        let file = directory.join(format!("{name}.json"));
        Ok(serde_json::from_slice(&std::fs::read(&file).with_context(|| format!("reading {}", file.display()))?)?)
    };
    let crates: Vec<Value> = RELEASED.iter().chain(&REEXPORTED).map(parse).collect::<Result<_>>()?;
    let (workspace, mut names) = (Workspace::new(&crates), Names::new());
    for (name, krate) in RELEASED.iter().zip(&crates) {
        let root = workspace.item(krate, &krate["root"]).context("rustdoc's JSON format has changed")?;
        workspace.add_members(name, root, &mut names);
    }
    Ok(names)
}

/// An item of rustdoc's JSON output (`json`), together with the JSON of its whole crate (`krate`), which is needed to
/// resolve the ids that the item refers to.
#[derive(Clone, Copy)]
struct Item<'a> {
    krate: &'a Value,
    json: &'a Value,
}

/// The rustdoc items in a Rust module or type, keyed by (name, whether it is a value). The flag is needed because a
/// value (function, constant, static or macro) may share its name with a type or module. An item defined outside the
/// workspace is `None`.
type Members<'a> = BTreeMap<(&'a str, bool), Option<Item<'a>>>;

struct Workspace<'a> {
    /// Every item of the workspace's crates, keyed by kind and path (see [`definition_key`]), so that references
    /// between crates can be resolved.
    definitions: BTreeMap<String, Item<'a>>,
}

impl<'a> Workspace<'a> {
    fn new(crates: &'a [Value]) -> Self {
        let mut definitions = BTreeMap::new();
        for krate in crates {
            for (id, summary) in krate["paths"].as_object().into_iter().flatten() {
                definitions.extend(krate["index"].get(id).map(|json| (definition_key(summary), Item { krate, json })));
            }
        }
        Self { definitions }
    }

    /// Returns the item that `id` refers to in the rustdoc JSON `krate`, even if another workspace crate defines it.
    /// Returns `None` if it is not found in the workspace.
    fn item(&self, krate: &'a Value, id: &Value) -> Option<Item<'a>> {
        let id = id.to_string();
        let local = krate["index"].get(&id).map(|json| Item { krate, json });
        local.or_else(|| self.definitions.get(&definition_key(&krate["paths"][&id])).copied())
    }

    fn items(&self, krate: &'a Value, ids: &Value) -> Vec<Item<'a>> {
        ids.as_array().into_iter().flatten().filter_map(|id| self.item(krate, id)).collect()
    }

    /// Adds to `names` every public path below `item`, whose own path is `path`.
    fn add_members(&self, path: &str, item: Item<'a>, names: &mut Names) {
        for ((name, _), member) in self.members(item) {
            if INTERNAL.contains(&(path, name)) {
                continue;
            }
            names.entry(path.to_owned()).or_default().insert(name.to_owned());
            if let Some(member) = member {
                self.add_members(&format!("{path}::{name}"), member, names);
            }
        }
    }

    /// Returns the members of `item`, a module or type in rustdoc's JSON, including those that it re-exports. As in
    /// Rust, an explicit name shadows a name from a glob import.
    fn members(&self, item: Item<'a>) -> Members<'a> {
        let (mut members, mut explicit) = (Members::new(), Members::new());
        for child in self.children(item) {
            let import = &child.json["inner"]["use"];
            let (name, target) = match import {
                Value::Null => (&child.json["name"], Some(child)),
                _ => (&import["name"], self.item(child.krate, &import["id"])),
            };
            if import["is_glob"] == true {
                members.extend(target.into_iter().flat_map(|module| self.members(module)));
            } else if let Some(name) = name.as_str() {
                explicit.insert((name, target.is_some_and(is_value)), target);
            }
        }
        members.extend(explicit);
        members
    }

    /// Returns the items declared inside a rustdoc item: the items of a module or trait, or the fields, variants and
    /// inherent methods of a type. A type alias has the children of the aliased type.
    fn children(&self, Item { krate, json }: Item<'a>) -> Vec<Item<'a>> {
        let inner = &json["inner"];
        if let Some(id) = inner["type_alias"]["type"]["resolved_path"].get("id") {
            return self.item(krate, id).map(|aliased| self.children(aliased)).unwrap_or_default();
        }
        let (of_struct, of_enum) = (&inner["struct"], &inner["enum"]);
        let impls = [&of_struct["impls"], &of_enum["impls"]].into_iter().flat_map(|ids| self.items(krate, ids));
        let inherent = impls.map(|item| &item.json["inner"]["impl"]).filter(|block| block["trait"].is_null());
        let lists = [
            &inner["module"]["items"],
            &inner["trait"]["items"],
            &of_struct["kind"]["plain"]["fields"],
            &of_struct["kind"]["tuple"],
            &of_enum["variants"],
            &inner["variant"]["kind"]["struct"]["fields"],
        ];
        lists.into_iter().chain(inherent.map(|block| &block["items"])).flat_map(|ids| self.items(krate, ids)).collect()
    }
}

/// Returns a key, made of an item's kind and full path, that identifies it in every crate's rustdoc JSON. `summary` is
/// an entry of that JSON's `paths` table.
fn definition_key(summary: &Value) -> String {
    format!("{} {}", summary["kind"], summary["path"])
}

/// Whether the rustdoc `item` is a function, constant, static or macro. Rust allows these to have the same name as a
/// module or type.
fn is_value(item: Item) -> bool {
    ["function", "constant", "static", "macro"].iter().any(|kind| item.json["inner"].get(kind).is_some())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// Checks that a re-exported item is listed with its members, and that a crate's own item hides a glob import of
    /// the same name. The test crate has `pub use inner::*; pub use inner::New as Old; pub mod hidden {}`.
    #[test]
    fn reexports_keep_their_members_unless_they_are_shadowed() {
        let module = |name, items: &[u32]| json!({ "name": name, "inner": { "module": { "items": items } } });
        let import = |name, id, is_glob| json!({ "inner": { "use": { "name": name, "id": id, "is_glob": is_glob } } });
        let paths = json!({ "10": { "kind": "module", "path": ["inner"] }, "11": { "kind": "enum", "path": ["inner", "New"] } });
        let facade = json!({ "paths": paths, "index": {
            "0": module("facade", &[1, 2, 3]), "1": import("inner", 10, true), "2": import("Old", 11, false),
            "3": module("hidden", &[]),
        } });
        let inner = json!({ "paths": paths, "index": {
            "10": module("inner", &[11, 13]), "11": { "name": "New", "inner": { "enum": { "variants": [12] } } },
            "12": { "name": "A" }, "13": module("hidden", &[14]), "14": { "name": "lost" },
        } });
        let crates = [facade, inner];
        let (workspace, mut names) = (Workspace::new(&crates), Names::new());
        workspace.add_members("facade", workspace.item(&crates[0], &json!(0)).unwrap(), &mut names);
        assert_eq!(super::super::print(&names), "facade: New Old hidden\nfacade::New: A\nfacade::Old: A\n");
    }
}
