//! The layers of core: `lib.rs` lists its modules in order, and each uses only those before it. What only tests are made of
//! may use everything.

use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
};

use anyhow::{Context, Result};

use crate::tidy;

const SOURCES: &str = "core/src";

/// What breaks the order, a line each.
pub fn complaints(files: &[PathBuf]) -> Result<Vec<String>> {
    let read = |file: &Path| {
        std::fs::read_to_string(crate::root().join(file)).with_context(|| format!("cannot read {}", file.display()))
    };
    let mut order = modules(&read(&Path::new(SOURCES).join("lib.rs"))?);
    // Modules of every layer re-export their former names from it.
    order.retain(|module| module != "deprecated");
    let mut sources = Vec::new();
    for file in files.iter().filter(|file| file.starts_with(SOURCES) && file.extension().is_some_and(|e| e == "rs")) {
        sources.push((file.as_path(), read(file)?));
    }
    let for_tests: BTreeSet<PathBuf> = sources.iter().flat_map(|(file, text)| test_modules(file, text)).collect();
    let mut complaints = Vec::new();
    for (file, text) in &sources {
        let Some(at) = order.iter().position(|module| is_of(file, module)) else { continue };
        if for_tests.iter().any(|module| file.starts_with(module) || file.with_extension("") == *module) {
            continue;
        }
        for used in uses(text).iter().filter(|used| order[at + 1..].contains(used)) {
            let module = &order[at];
            complaints.push(format!(
                "{}: `{module}` stands before `{used}` in lib.rs, so it may not use it: move what both need to the earlier one",
                file.display()
            ));
        }
    }
    Ok(complaints)
}

fn is_of(file: &Path, module: &str) -> bool {
    let inner = file.strip_prefix(SOURCES).unwrap_or(file);
    inner.components().next().is_some_and(|first| Path::new(first.as_os_str()).with_extension("") == Path::new(module))
}

/// `mod NAME;` in order.
fn modules(text: &str) -> Vec<String> {
    let name = |line: &str| Some(line.strip_suffix(';')?.rsplit_once("mod ")?.1.to_owned());
    text.lines().filter_map(name).collect()
}

/// The modules that `file` has for tests alone, as paths without `.rs`.
fn test_modules(file: &Path, text: &str) -> Vec<PathBuf> {
    let stem = file.file_stem().is_some_and(|stem| stem == "mod" || stem == "lib");
    let folder = if stem { file.with_file_name("") } else { file.with_extension("") };
    let lines: Vec<&str> = text.lines().collect();
    let after = lines.windows(2).filter(|pair| pair[0].trim() == "#[cfg(test)]").map(|pair| pair[1]);
    modules(&after.collect::<Vec<_>>().join("\n")).into_iter().map(|name| folder.join(name)).collect()
}

/// The modules of the crate that a file names, without its tests and comments.
fn uses(text: &str) -> BTreeSet<String> {
    let code: String = tidy::without_tests(text)
        .lines()
        .map(|line| format!("{}\n", line.split("//").next().unwrap_or_default()))
        .collect();
    let mut found = BTreeSet::new();
    for after in code.split("crate::").skip(1) {
        let Some(group) = after.strip_prefix('{') else {
            found.insert(word(after));
            continue;
        };
        // The first name of each part: `{id::{NodeId, Uuid}, wire}` names id and wire.
        let (mut depth, mut begins) = (0, true);
        for (at, c) in group.char_indices() {
            match c {
                '{' => depth += 1,
                '}' if depth == 0 => break,
                '}' => depth -= 1,
                ',' if depth == 0 => begins = true,
                c if begins && !c.is_whitespace() => {
                    found.insert(word(&group[at..]));
                    begins = false;
                }
                _ => {}
            }
        }
    }
    found
}

fn word(text: &str) -> String {
    text.chars().take_while(|c| c.is_alphanumeric() || *c == '_').collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_what_a_file_uses() {
        let text = "//! crate::sim\nuse crate::{\n    id::{NodeId, Uuid},\n    wire,\n};\nfn a(b: crate::log::Log) {}\n\
                    #[cfg(test)]\nmod tests {\n    use crate::broker;\n}\n";
        assert_eq!(uses(text), ["id", "log", "wire"].map(str::to_owned).into());
        assert_eq!(modules("pub mod a;\n\nmod b;\nuse c;\n"), ["a", "b"]);
        assert_eq!(
            test_modules(Path::new("core/src/log/mod.rs"), "#[cfg(test)]\nmod tests;\n"),
            [PathBuf::from("core/src/log/tests")]
        );
    }
}
