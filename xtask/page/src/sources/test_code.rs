//! Finds the Rust code that only tests compile. It relies on rustfmt's layout, and takes any other for product code.

const ATTRIBUTE: &str = "\n#[cfg(test)]\n";

/// Returns the paths, without `.rs`, of the modules that the file `name` declares only for tests.
pub(super) fn modules(name: &str, text: &str) -> Vec<String> {
    let stem = name.trim_end_matches(".rs");
    let directory = ["/mod", "/lib", "/main"].iter().find_map(|ending| stem.strip_suffix(ending)).unwrap_or(stem);

    let items = text.split(ATTRIBUTE).skip(1).filter_map(|rest| rest.lines().next());
    let modules = items.filter_map(|item| item.strip_suffix(';')?.split_once("mod "));
    modules.map(|(_, module)| format!("{directory}/{module}")).collect()
}

/// Returns `text` without the module of tests that ends it. An earlier one stays, because it moves the lines after it,
/// whose numbers are in panic messages.
pub(super) fn without_last_module(text: &str) -> &str {
    let Some((code, item)) = text.rsplit_once(ATTRIBUTE) else { return text };
    let ends_file = item.split_once("\n}\n").is_some_and(|(_, rest)| rest.is_empty());
    if item.starts_with("mod tests {\n") && ends_file { code } else { text }
}
