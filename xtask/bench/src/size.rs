//! Benchmark of the page's download size.

use std::collections::HashMap;

use anyhow::{Context, Result};
use wasmparser::{KnownCustom, Name, Parser, Payload, TypeRef};
use xshell::{Shell, cmd};

/// The kinds of generic code that the compiler copies for each type, with parts of their mangled names. A function
/// counts for the first kind that matches.
const KINDS: [(&str, &[&str]); 5] = [
    ("deserializers", &["Deserialize", "..de..", "serde_core2de", "serde_json2de"]),
    ("maps and sets", &["btree", "lab_common6sorted", "lab_common..sorted"]),
    ("sorts", &["5slice4sort"]),
    ("iterators", &["4core4iter", "core..iter", "spec_from_iter"]),
    ("Yew", &["3yew", "yew.."]),
];

/// Prints the size of the page's WASM module: uncompressed, with Brotli and with gzip. Then prints the share
/// of each kind of generic code.
pub(crate) fn size() -> Result<()> {
    let page = xtask::target().join("page");
    for entry in std::fs::read_dir(page)? {
        let path = entry?.path();
        if path.extension().is_some_and(|e| e == "wasm") {
            let plain = std::fs::metadata(&path)?.len();
            let sh = Shell::new()?;
            let compressed = cmd!(sh, "gzip -9 -c {path}").quiet().output()?.stdout.len();
            let sent = std::fs::metadata(path.with_extension("wasm.br"))?.len();
            let [plain, compressed, sent] = [plain as f64, compressed as f64, sent as f64].map(|bytes| bytes / 1e6);
            println!("page: WASM {plain:.2} MB; as it is sent, with brotli, {sent:.2} MB; gzip {compressed:.2} MB");
        }
    }
    // The served module has no function names.
    let compiled = xtask::target().join("wasm32-unknown-unknown/wasm-dist/lab-web.wasm");
    if !compiled.exists() {
        println!("code: the shares need function names; run `cargo xtask module` first");
        return Ok(());
    }
    let module = std::fs::read(&compiled).with_context(|| format!("reading {}", compiled.display()))?;
    print_shares(&functions(&module)?);
    Ok(())
}

fn print_shares(functions: &[(&str, usize)]) {
    let total: usize = functions.iter().map(|(_, bytes)| bytes).sum();
    println!("code: {} functions, {:.2} MB", functions.len(), total as f64 / 1e6);
    for (kind, _) in KINDS {
        let of_kind = functions.iter().filter(|(name, _)| kind_of(name) == Some(kind));
        let bytes: usize = of_kind.map(|(_, bytes)| bytes).sum();
        println!("  {kind}: {:.2} MB, {:.1}%", bytes as f64 / 1e6, 100.0 * bytes as f64 / total as f64);
    }
}

fn kind_of(mangled_name: &str) -> Option<&'static str> {
    KINDS.iter().find(|(_, parts)| parts.iter().any(|part| mangled_name.contains(part))).map(|(kind, _)| *kind)
}

/// Returns the mangled name and the size in bytes of each function that `module` defines.
fn functions(module: &[u8]) -> Result<Vec<(&str, usize)>> {
    let mut imported = 0;
    let mut sizes = Vec::new();
    let mut names = HashMap::new();
    for payload in Parser::new(0).parse_all(module) {
        match payload? {
            Payload::ImportSection(section) => {
                imported = section.into_imports().flatten().filter(|it| matches!(it.ty, TypeRef::Func(_))).count();
            }
            Payload::CodeSectionEntry(body) => sizes.push(body.range().len()),
            Payload::CustomSection(section) => {
                let KnownCustom::Name(subsections) = section.as_known() else { continue };
                for subsection in subsections {
                    if let Name::Function(list) = subsection? {
                        names.extend(list.into_iter().flatten().map(|it| (it.index as usize, it.name)));
                    }
                }
            }
            _ => {}
        }
    }
    // Imported functions come first in the numbering.
    let named = |(at, bytes)| Ok((*names.get(&(imported + at)).context("a function has no name")?, bytes));
    sizes.into_iter().enumerate().map(named).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_function_counts_for_one_kind() {
        assert_eq!(kind_of("_ZN5alloc11collections5btree3map25IntoIter10dying_next17h2bE"), Some("maps and sets"));
        assert_eq!(kind_of("_ZN4core5slice4sort6stable9quicksort17h4eE"), Some("sorts"));
        assert_eq!(kind_of("_ZN10serde_core2de7Visitor14visit_byte_buf17h4eE"), Some("deserializers"));
        assert_eq!(kind_of("_ZN10lab_server6broker12delete_topic17habE"), None);
    }
}
