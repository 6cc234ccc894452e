//! The public paths of the library crates, read from rustdoc's JSON: items, fields, variants and inherent methods.

use std::{os::unix::fs::PermissionsExt, path::Path};

use anyhow::{Context, Result};
use serde_json::Value;
use xshell::cmd;

use super::Names;
use crate::{test::HOST, tools};

const CRATES: [&str; 3] = ["lab_core", "lab_lessons", "kafka_lab"];

/// JSON output is an unstable option. Only rustdoc gets the variable that allows it, because build scripts watch that
/// variable and everything would be compiled again.
const RUSTDOC: &str = "#!/bin/sh\nRUSTC_BOOTSTRAP=1 exec rustdoc -Zunstable-options --output-format json --document-hidden-items \"$@\"\n";

pub(super) fn names() -> Result<Names> {
    let sh = tools::shell()?;
    let wrapper = crate::root().join("target/rustdoc-json");
    sh.write_file(&wrapper, RUSTDOC)?;
    std::fs::set_permissions(&wrapper, std::fs::Permissions::from_mode(0o755))?;
    let doc = cmd!(sh, "cargo doc --quiet --no-deps --lib").args(HOST);
    doc.env("RUSTDOC", &wrapper).env("RUSTDOCFLAGS", "-Awarnings").quiet().run()?;
    read(&crate::root().join("target/doc"))
}

fn read(directory: &Path) -> Result<Names> {
    let mut names = Names::new();
    for name in CRATES {
        let file = directory.join(format!("{name}.json"));
        let text = std::fs::read(&file).with_context(|| format!("reading {}", file.display()))?;
        let json: Value = serde_json::from_slice(&text)?;
        let root = json["index"].get(json["root"].to_string()).context("rustdoc's JSON format has changed")?;
        Walker { index: &json["index"], names: &mut names }.add_children(name, root);
    }
    Ok(names)
}

struct Walker<'a> {
    index: &'a Value,
    names: &'a mut Names,
}

impl<'a> Walker<'a> {
    /// An item of another crate is not in the index, and is `Null`.
    fn item(&self, id: &Value) -> &'a Value {
        &self.index[id.to_string()]
    }

    fn items(&self, ids: &'a Value) -> Vec<&'a Value> {
        ids.as_array().into_iter().flatten().map(|id| self.item(id)).collect()
    }

    /// Adds everything that can be named below `path`, which leads to `item`.
    fn add_children(&mut self, path: &str, item: &'a Value) {
        for child in self.children(item) {
            let import = &child["inner"]["use"];
            let (name, target) =
                if import.is_null() { (&child["name"], child) } else { (&import["name"], self.item(&import["id"])) };
            if import["is_glob"] == true {
                self.add_children(path, target);
            } else if let Some(name) = name.as_str() {
                self.names.entry(path.to_owned()).or_default().insert(name.to_owned());
                self.add_children(&format!("{path}::{name}"), target);
            }
        }
    }

    fn children(&self, item: &'a Value) -> Vec<&'a Value> {
        let inner = &item["inner"];
        if let Some(id) = inner["type_alias"]["type"]["resolved_path"].get("id") {
            return self.children(self.item(id));
        }
        let (of_struct, of_enum) = (&inner["struct"], &inner["enum"]);
        let impls = [&of_struct["impls"], &of_enum["impls"]].into_iter().flat_map(|ids| self.items(ids));
        let inherent = impls.map(|item| &item["inner"]["impl"]).filter(|block| block["trait"].is_null());
        let lists = [
            &inner["module"]["items"],
            &inner["trait"]["items"],
            &of_struct["kind"]["plain"]["fields"],
            &of_struct["kind"]["tuple"],
            &of_enum["variants"],
            &inner["variant"]["kind"]["struct"]["fields"],
        ];
        lists.into_iter().chain(inherent.map(|block| &block["items"])).flat_map(|ids| self.items(ids)).collect()
    }
}
