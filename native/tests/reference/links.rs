//! Checks that every relative link of the manual leads to a file, and to a heading if it has an anchor, and that
//! the manual's index lists every page.

use std::{
    fs,
    path::{Path, PathBuf},
};

use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd};

use crate::pages::pages_under;

#[test]
fn every_relative_link_resolves() {
    let root = crate::repository();
    let top = [
        "README.md",
        "ARCHITECTURE.md",
        "STYLE.md",
        "CHANGELOG.md",
        "CONTRIBUTING.md",
        "SECURITY.md",
        "examples/README.md",
        "lessons/README.md",
        "web/js/README.md",
        "core/README.md",
        "native/tests/kept/README.md",
        "web/testdata/README.md",
    ];
    let mut broken = Vec::new();
    for page in top.map(|name| root.join(name)).into_iter().chain(pages_under(&root.join("docs"))) {
        let name = page.strip_prefix(root).unwrap().display();
        broken.extend(broken_links(&page).into_iter().map(|link| format!("{name}:{link}")));
    }
    assert!(broken.is_empty(), "broken links:\n{}", broken.join("\n"));
}

#[test]
fn the_index_lists_every_page() {
    let docs = crate::repository().join("docs").canonicalize().unwrap();
    let index = fs::read_to_string(docs.join("README.md")).unwrap();
    let is_listed = |page: &PathBuf| {
        // A symbolic link counts as the page that it leads to.
        let page = page.canonicalize().unwrap();
        let name = page.strip_prefix(&docs).unwrap().display().to_string();
        // Each recorded run may add a page of results, so the index lists their directory.
        name == "README.md" || name.starts_with("results/") || index.contains(&format!("]({name})"))
    };
    let missing: Vec<PathBuf> = pages_under(&docs).into_iter().filter(|page| !is_listed(page)).collect();
    assert!(missing.is_empty(), "add these pages to docs/README.md: {missing:?}");
}

#[test]
fn missing_files_and_headings_are_reported() {
    let dir = tempfile::tempdir().unwrap();
    let page = dir.path().join("a.md");
    let text = "# Kafka's `window.lab`\n## Again\n## Again\n\
                [1](#kafkas-windowlab) [2](a.md#again-1) [3](https://example.org/b.md) `[4](b.md)`\n\
                [5](b.md)\n![6](a.md#again-2)\n";
    fs::write(&page, text).unwrap();
    assert_eq!(broken_links(&page), ["5: b.md: no such file", "6: a.md#again-2: no such heading"]);
}

/// Returns `LINE: LINK: PROBLEM` for each broken link or image of a page.
fn broken_links(page: &Path) -> Vec<String> {
    let text = fs::read_to_string(page).unwrap();
    let mut broken = Vec::new();
    for (event, range) in Parser::new_ext(&text, Options::ENABLE_TABLES).into_offset_iter() {
        if let Event::Start(Tag::Link { dest_url, .. } | Tag::Image { dest_url, .. }) = event
            && let Some(problem) = problem(page, &dest_url)
        {
            broken.push(format!("{}: {dest_url}: {problem}", text[..range.start].matches('\n').count() + 1));
        }
    }
    broken
}

fn problem(page: &Path, link: &str) -> Option<&'static str> {
    if link.contains("://") {
        return None;
    }
    let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
    let target = if file.is_empty() { page.to_owned() } else { page.parent().unwrap().join(file) };
    if !target.exists() {
        return Some("no such file");
    }
    let has_heading = || anchors(&fs::read_to_string(&target).unwrap_or_default()).iter().any(|known| known == anchor);
    (!anchor.is_empty() && !has_heading()).then_some("no such heading")
}

/// Returns the anchors that GitHub gives to the headings of a page.
fn anchors(text: &str) -> Vec<String> {
    let (mut anchors, mut title) = (Vec::new(), String::new());
    for event in Parser::new(text) {
        match event {
            Event::Start(Tag::Heading { .. }) => title.clear(),
            Event::Text(part) | Event::Code(part) => title += &part,
            Event::End(TagEnd::Heading(_)) => {
                let mut slug = title.to_lowercase().replace(' ', "-");
                slug.retain(|c| c.is_alphanumeric() || c == '-' || c == '_');
                let numbered = (1..).map(|number| format!("{slug}-{number}"));
                let free = [slug.clone()].into_iter().chain(numbered).find(|anchor| !anchors.contains(anchor));
                anchors.extend(free);
            }
            _ => {}
        }
    }
    anchors
}
