//! Holds the written manual to a number of words, as `wc -w` counts them.
//!
//! Every Markdown file is a guide unless it is named here, so moving a page saves nothing. The reference has no limit,
//! because it must describe every format in full.

use std::path::Path;

const MAX_GUIDE_WORDS: usize = 25_000;

/// The map of the code, its conventions, its history, the examples of earlier releases, and the reference's text.
const NOT_GUIDES: [&str; 5] =
    ["ARCHITECTURE.md", "STYLE.md", "CHANGELOG.md", "native/tests/guides/released", "native/tests/reference/templates"];

/// Each directory of generated pages, with text that its generator writes into every page.
const GENERATED: [(&str, &str); 2] =
    [("docs/reference", "This page is generated"), ("docs/results", "Written by `cargo xtask")];

#[derive(Default)]
pub(super) struct Count {
    guides: usize,
}

impl Count {
    pub(super) fn add(&mut self, file: &Path, text: &str) {
        if file.extension().is_some_and(|extension| extension == "md") && is_guide(file, text) {
            self.guides += text.split_whitespace().count();
        }
    }

    /// Returns a complaint if the budget is exceeded.
    pub(super) fn check(&self) -> Option<String> {
        let words = self.guides;
        (words > MAX_GUIDE_WORDS).then(|| {
            format!(
                "the guides have {words} words, and the limit is {MAX_GUIDE_WORDS}: leave out a subject (see STYLE.md)"
            )
        })
    }
}

fn is_guide(file: &Path, text: &str) -> bool {
    let is_course = file.starts_with("lessons") && !file.ends_with("README.md");
    let is_generated = GENERATED.iter().any(|(directory, mark)| file.starts_with(directory) && text.contains(mark));
    !is_course && !is_generated && !NOT_GUIDES.iter().any(|path| file.starts_with(path))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_written_page_counts_wherever_it_is() {
        let exceeds = |file: &str, text: &str| {
            let mut count = Count { guides: MAX_GUIDE_WORDS };
            count.add(Path::new(file), text);
            count.check().is_some()
        };

        for file in ["docs/use/a.md", "docs/reference/a.md", "web/a.md", "lessons/README.md"] {
            assert!(exceeds(file, "word"), "{file}");
        }
        assert!(!exceeds("native/tests/reference/templates/a.md", "word"));
        for file in ["docs/reference/a.md", "lessons/course/isr/en.md", "CHANGELOG.md", "docs/a.rs"] {
            assert!(!exceeds(file, "This page is generated"), "{file}");
        }
    }
}
