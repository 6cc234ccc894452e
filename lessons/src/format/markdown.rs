//! Parses one text of a lesson as CommonMark with tables. The result has no raw HTML, and no address that runs a script.
//!
//! A text that ends with a line break consists of blocks, such as a list or code. Any other text is one paragraph, even
//! if a value makes it begin like a list.

use pulldown_cmark::{Alignment, Event, LinkType, Options, Parser, Tag};

use crate::format::words::Inline;

/// Deeper elements are reduced to their text, which bounds the recursion here and in the page.
pub(crate) const MAX_DEPTH: usize = 16;
const WEB_SCHEMES: [&str; 2] = ["https://", "http://"];

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Node {
    Spans(Vec<Inline>),
    Element(Element, Vec<Self>),
    CodeBlock(String),
    Image { source: String, description: String },
    LineBreak,
    Rule,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Element {
    Paragraph,
    Heading,
    Quote,
    /// A numbered list has its first number.
    List(Option<u64>),
    Item,
    Table,
    Row,
    /// `align` is a value of the CSS property `text-align`.
    Cell {
        is_header: bool,
        align: &'static str,
    },
    Strong,
    Emphasis,
    /// A link to an address that [`is_address`] accepts.
    Link(String),
}

pub fn parse(text: &str) -> Vec<Node> {
    if is_blocks(text) {
        return Tree::of(text).children(0);
    }
    // The page formats each label of a moving picture in every frame.
    if !text.contains(['`', '*', '_', '[', '<', '&', '\\']) {
        return Vec::from_iter((!text.is_empty()).then(|| Node::Spans(vec![Inline::Plain(text.into())])));
    }

    // Between no-break spaces, the text starts no block and keeps its outer spaces.
    let padded = format!("\u{a0}{}\u{a0}", bracket_parts(text));
    let mut tree = Tree::of(&padded);
    let mut nodes = Vec::new();
    for node in tree.children(0) {
        match node {
            Node::Element(Element::Paragraph, children) => nodes.extend(children),
            other => nodes.push(other),
        }
    }
    remove_padding(&mut nodes);
    nodes
}

pub fn is_blocks(text: &str) -> bool {
    text.ends_with('\n')
}

/// Returns the words of `text` with only the formatting that [`Inline`] can express.
pub fn spans(text: &str) -> Vec<Inline> {
    flatten(parse(text))
}

/// Returns the words of `text` without markup.
pub fn plain(text: &str) -> String {
    words_of(spans(text))
}

/// Whether `address` leads to the web or to another page of the lab.
pub(crate) fn is_address(address: &str) -> bool {
    is_web(address) || address.starts_with("mailto:") || address.starts_with('#')
}

pub fn is_web(address: &str) -> bool {
    WEB_SCHEMES.iter().any(|scheme| address.get(..scheme.len()).is_some_and(|it| it.eq_ignore_ascii_case(scheme)))
}

/// Joins `texts` into one. Unless one of them has blocks, they become a single paragraph.
pub(crate) fn join(texts: &[String]) -> String {
    if texts.iter().any(|text| is_blocks(text)) { texts.join("\n\n") + "\n" } else { texts.join(" ").trim().into() }
}

pub(crate) fn parser(text: &str) -> Parser<'_> {
    Parser::new_ext(text, Options::ENABLE_TABLES)
}

/// Puts angle brackets around a part with a space, such as `key:green tea`, which CommonMark would not read as a link.
fn bracket_parts(text: &str) -> String {
    let mut pieces = text.split("](");
    let mut result = String::from(pieces.next().unwrap_or_default());
    for piece in pieces {
        let is_in_code = result.matches('`').count() % 2 == 1;
        let has_kind = |part: &str| part.split(' ').next().is_some_and(|it| it.contains(':') && !is_address(it));
        match piece.split_once(')') {
            Some((part, rest)) if !is_in_code && part.contains(' ') && has_kind(part) && !part.contains(['<', '"']) => {
                result += &format!("](<{part}>){rest}");
            }
            _ => result += &format!("]({piece}"),
        }
    }
    result
}

fn remove_padding(nodes: &mut Vec<Node>) {
    if let Some(Node::Spans(spans)) = nodes.first_mut()
        && let Some(Inline::Plain(text)) = spans.first_mut()
    {
        *text = text.strip_prefix('\u{a0}').unwrap_or(text).into();
    }
    if let Some(Node::Spans(spans)) = nodes.last_mut()
        && let Some(Inline::Plain(text)) = spans.last_mut()
    {
        *text = text.strip_suffix('\u{a0}').unwrap_or(text).into();
    }

    for node in nodes.iter_mut() {
        if let Node::Spans(spans) = node {
            spans.retain(|span| !matches!(span, Inline::Plain(text) if text.is_empty()));
        }
    }
    nodes.retain(|node| !matches!(node, Node::Spans(spans) if spans.is_empty()));
}

struct Tree<'a> {
    events: Parser<'a>,
    columns: Vec<Alignment>,
    is_in_header: bool,
}

impl<'a> Tree<'a> {
    fn of(text: &'a str) -> Self {
        Self { events: parser(text), columns: Vec::new(), is_in_header: false }
    }

    /// Reads the nodes up to the end of the current element.
    fn children(&mut self, depth: usize) -> Vec<Node> {
        let mut nodes = Vec::new();
        let mut skipped = 0;
        while let Some(event) = self.events.next() {
            match event {
                Event::Start(_) if depth >= MAX_DEPTH => skipped += 1,
                Event::End(_) if skipped > 0 => skipped -= 1,
                Event::End(_) => break,
                Event::Start(tag) => {
                    let node = self.element(tag, nodes.len(), depth + 1);
                    push(&mut nodes, node);
                }
                Event::Text(text) | Event::Html(text) | Event::InlineHtml(text) => {
                    push(&mut nodes, Node::Spans(vec![Inline::Plain(text.into_string())]));
                }
                Event::Code(text) => push(&mut nodes, Node::Spans(vec![Inline::Code(text.into_string())])),
                Event::SoftBreak => push(&mut nodes, Node::Spans(vec![Inline::Plain(" ".into())])),
                Event::HardBreak => nodes.push(Node::LineBreak),
                Event::Rule => nodes.push(Node::Rule),
                _ => {}
            }
        }
        nodes
    }

    /// Reads the element that `tag` starts, which has the position `index` among its siblings.
    fn element(&mut self, tag: Tag<'_>, index: usize, depth: usize) -> Node {
        match &tag {
            Tag::Table(columns) => self.columns.clone_from(columns),
            Tag::TableHead => self.is_in_header = true,
            Tag::TableRow => self.is_in_header = false,
            _ => {}
        }
        let children = self.children(depth);

        let element = match tag {
            Tag::CodeBlock(_) => return Node::CodeBlock(words_of(flatten(children))),
            Tag::Image { dest_url, .. } => {
                return Node::Image { source: dest_url.into_string(), description: words_of(flatten(children)) };
            }
            Tag::Link { link_type: LinkType::Email, dest_url, .. } => Element::Link(format!("mailto:{dest_url}")),
            Tag::Link { dest_url, .. } if is_address(&dest_url) => Element::Link(dest_url.into_string()),
            Tag::Link { dest_url, .. } => {
                let tie = Inline::Tie { text: words_of(flatten(children)), part: dest_url.into_string() };
                return Node::Spans(vec![tie]);
            }
            // A setting in bold is only bold.
            Tag::Strong if has_only_words(&children) => {
                return Node::Spans(vec![Inline::Strong(words_of(flatten(children)))]);
            }
            Tag::Strong => Element::Strong,
            Tag::Emphasis => Element::Emphasis,
            Tag::Heading { .. } => Element::Heading,
            Tag::BlockQuote(_) => Element::Quote,
            Tag::List(first) => Element::List(first),
            Tag::Item => Element::Item,
            Tag::Table(_) => Element::Table,
            Tag::TableHead | Tag::TableRow => Element::Row,
            Tag::TableCell => {
                let align = match self.columns.get(index) {
                    Some(Alignment::Center) => "center",
                    Some(Alignment::Right) => "right",
                    _ => "left",
                };
                Element::Cell { is_header: self.is_in_header, align }
            }
            _ => Element::Paragraph,
        };
        Node::Element(element, children)
    }
}

/// Appends `node`, and joins adjacent text, in which the page looks for the glossary's terms.
fn push(nodes: &mut Vec<Node>, node: Node) {
    match (nodes.last_mut(), node) {
        (Some(Node::Spans(spans)), Node::Spans(more)) => {
            for span in more {
                match (spans.last_mut(), span) {
                    (Some(Inline::Plain(text)), Inline::Plain(rest)) => text.push_str(&rest),
                    (_, span) => spans.push(span),
                }
            }
        }
        (_, node) => nodes.push(node),
    }
}

fn has_only_words(nodes: &[Node]) -> bool {
    matches!(nodes, [Node::Spans(spans)] if spans.iter().all(|span| !matches!(span, Inline::Tie { .. })))
}

fn flatten(nodes: Vec<Node>) -> Vec<Inline> {
    let mut all = Vec::new();
    for node in nodes {
        match node {
            Node::Spans(spans) => all.extend(spans),
            Node::Element(Element::Strong | Element::Emphasis | Element::Link(_), children) => {
                all.extend(flatten(children));
            }
            Node::Element(_, children) => {
                all.extend(flatten(children));
                all.push(Inline::Plain(" ".into()));
            }
            Node::CodeBlock(text) => all.push(Inline::Code(text)),
            Node::Image { description, .. } => all.push(Inline::Plain(description)),
            Node::LineBreak | Node::Rule => all.push(Inline::Plain(" ".into())),
        }
    }
    all
}

fn words_of(spans: Vec<Inline>) -> String {
    let text = |(Inline::Plain(text) | Inline::Code(text) | Inline::Strong(text) | Inline::Tie { text, .. })| text;
    spans.into_iter().map(text).collect()
}

/// Returns `text` without links and emphasis. Code stays between backticks.
pub fn unlinked(text: &str) -> String {
    let plain = |span| match span {
        Inline::Plain(text) | Inline::Strong(text) | Inline::Tie { text, .. } => text,
        Inline::Code(code) => format!("`{code}`"),
    };
    spans(text).into_iter().map(plain).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_starts_no_block_and_its_html_is_text() {
        for text in ["1. a_b ", "# *", "<img src=x onerror=alert(1)>", "    - [1, 2]"] {
            assert_eq!(parse(text), [Node::Spans(vec![Inline::Plain(text.into())])]);
        }
    }

    #[test]
    fn only_a_safe_address_becomes_a_link() {
        let is_link = |address| matches!(parse(&format!("[a]({address})"))[..], [Node::Element(Element::Link(_), _)]);

        assert!(["https://example.org", "mailto:a@example.org", "#lesson=isr"].into_iter().all(is_link));
        assert!(!["javascript:alert(1)", "&#106;avascript:x", "data:text/html,x", "//host"].into_iter().any(is_link));
        assert_eq!(spans("[a](key:green tea)"), [Inline::Tie { text: "a".into(), part: "key:green tea".into() }]);
    }

    #[test]
    fn deep_nesting_keeps_its_text() {
        assert_eq!(plain(&format!("{} deep\n", ">".repeat(50_000))).trim(), "deep");
    }
}
