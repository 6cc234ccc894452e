//! Writes Markdown tables and text, and reads the examples of a page.

use pulldown_cmark::{CodeBlockKind, Event, Parser, Tag};

/// Formats a table whose cells are already Markdown.
pub(crate) fn table<const N: usize>(header: [&str; N], rows: impl IntoIterator<Item = [String; N]>) -> String {
    let mut table = format!("| {} |\n|{}\n", header.join(" | "), "---|".repeat(N));
    for row in rows {
        table += &format!("| {} |\n", row.map(|cell| cell.replace('|', "\\|")).join(" | "));
    }
    table
}

/// Formats inline code. Empty text stays empty.
pub(crate) fn code(text: &str) -> String {
    if text.is_empty() { String::new() } else { format!("`{text}`") }
}

/// Formats items as inline code, separated by commas.
pub(crate) fn code_list(items: impl IntoIterator<Item = impl AsRef<str>>) -> String {
    items.into_iter().map(|item| code(item.as_ref())).collect::<Vec<_>>().join(", ")
}

/// Escapes the characters in `text` that Markdown would interpret. Parts in backticks are left unchanged, as inline
/// code.
pub(crate) fn escape(text: &str) -> String {
    let escape_part = |(index, part): (usize, &str)| match index % 2 {
        0 => part.replace('*', "\\*").replace('<', "\\<").replace("__", "\\_\\_"),
        _ => part.to_owned(),
    };
    text.split('`').enumerate().map(escape_part).collect::<Vec<_>>().join("`")
}

/// Returns the contents of each fenced code block in the Markdown `page` that is tagged with `language`.
pub(crate) fn examples(page: &str, language: &str) -> Vec<String> {
    let mut events = Parser::new(page);
    let mut examples = Vec::new();
    while let Some(event) = events.next() {
        if matches!(event, Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(fence))) if &*fence == language) {
            let text = |event| if let Event::Text(text) = event { Some(text.into_string()) } else { None };
            examples.push(events.by_ref().map_while(text).collect());
        }
    }
    assert!(!examples.is_empty(), "the page has no {language} block");
    examples
}
