//! Builds a tree from one YAML document, with limits on its depth and on its size after aliases are expanded.
//!
//! The parser accepts the indentation that Compose and Spring accept, although YAML 1.2 does not.

use std::rc::Rc;

use granit_parser::{Event, Parser, StructureStyle};

use super::{Pair, Syntax};

const MAX_DEPTH: usize = 32;
const MAX_SIZE: usize = 20_000;
/// The bytes of text that count as much towards [`MAX_SIZE`] as one node.
const BYTES_PER_NODE: usize = 64;
/// The length beyond which a path is not extended, since every descendant would copy it.
const MAX_PATH: usize = 256;

const INVALID: &str = "This is not valid YAML. Check the indentation, quotes and brackets, and use spaces instead of \
    tabs. Put a line with `---` before settings in another form.";
const TOO_DEEP: &str = "The YAML is nested too deeply. Paste only the part with Kafka's settings.";
const TOO_LARGE: &str =
    "The YAML is too large once its aliases are expanded. Paste only the part with Kafka's settings.";

#[derive(Default)]
pub(crate) struct Node {
    pub(crate) line: usize,
    /// The text of a scalar, which is empty for a collection.
    pub(crate) text: String,
    pub(crate) children: Vec<Child>,
    is_mapping: bool,
    is_flow: bool,
    size: usize,
    height: usize,
}

#[derive(Clone)]
pub(crate) struct Child {
    /// The key in a mapping, which is empty in a sequence.
    pub(crate) key: String,
    pub(crate) line: usize,
    pub(crate) node: Rc<Node>,
}

/// A collection whose end has not been reached.
struct Open {
    node: Node,
    anchor: usize,
    key: Option<Rc<Node>>,
}

/// Parses `text`, which follows `offset` lines of its file. An error is a line and a message that quotes nothing.
pub(crate) fn parse(text: &str, offset: usize) -> Result<Rc<Node>, (usize, &'static str)> {
    let last_line = offset + text.lines().count().max(1);
    let mut open: Vec<Open> = Vec::new();
    let mut anchors: Vec<(usize, Rc<Node>)> = Vec::new();
    let mut root = None;
    let mut total = 0;

    for event in Parser::new_from_str(text) {
        let (event, span) = event.map_err(|error| (last_line.min(offset + error.marker().line()), INVALID))?;
        let line = offset + span.start.line();

        let (node, anchor) = match event {
            Event::MappingStart { style, anchor_id: anchor, .. }
            | Event::SequenceStart { style, anchor_id: anchor, .. } => {
                let is_mapping = matches!(event, Event::MappingStart { .. });
                let is_flow = style == StructureStyle::Flow;
                open.push(Open {
                    node: Node { line, is_mapping, is_flow, size: 1, ..Node::default() },
                    anchor,
                    key: None,
                });
                if open.len() > MAX_DEPTH {
                    return Err((line, TOO_DEEP));
                }
                continue;
            }
            Event::MappingEnd { .. } | Event::SequenceEnd { .. } => {
                let Open { mut node, anchor, .. } = open.pop().ok_or((line, INVALID))?;
                node.merge();
                total += 1;
                (Rc::new(node), anchor)
            }
            Event::Scalar { value: text, anchor_id: anchor, .. } => {
                let size = 1 + text.len() / BYTES_PER_NODE;
                total += size;
                (Rc::new(Node { line, text: text.into_owned(), size, ..Node::default() }), anchor)
            }
            Event::Alias { anchor_id: id, .. } => {
                // An alias inside its own anchor is not found, because that node is still open.
                let (_, node) = anchors.iter().rfind(|anchor| anchor.0 == id).ok_or((line, INVALID))?;
                total += node.size;
                (Rc::clone(node), 0)
            }
            _ => continue,
        };

        if total > MAX_SIZE {
            return Err((line, TOO_LARGE));
        }
        if open.len() + node.height > MAX_DEPTH {
            return Err((line, TOO_DEEP));
        }

        if anchor != 0 {
            anchors.push((anchor, Rc::clone(&node)));
        }
        match open.last_mut() {
            Some(parent) => parent.add(node),
            None if root.is_some() => return Err((line, INVALID)),
            None => root = Some(node),
        }
    }
    Ok(root.unwrap_or_default())
}

impl Open {
    fn add(&mut self, node: Rc<Node>) {
        self.node.size += node.size;
        self.node.height = self.node.height.max(node.height + 1);

        match self.key.take() {
            Some(key) => self.node.children.push(Child { key: key.text.clone(), line: key.line, node }),
            None if self.node.is_mapping => self.key = Some(node),
            None => self.node.children.push(Child { key: String::new(), line: node.line, node }),
        }
    }
}

impl Node {
    /// Returns the descendant at `path`.
    pub(crate) fn get(&self, path: &[&str]) -> Option<&Self> {
        path.iter().try_fold(self, |node, key| Some(&*node.children.iter().rfind(|child| child.key == *key)?.node))
    }

    /// Returns each scalar below this node, under its keys joined with dots.
    pub(crate) fn pairs(&self) -> Vec<Pair> {
        let mut pairs = Vec::new();
        self.flatten("", &mut pairs);
        pairs
    }

    fn flatten(&self, path: &str, pairs: &mut Vec<Pair>) {
        let parent = if path.is_empty() { String::new() } else { format!("{path}.") };
        let syntax = if self.is_flow { Syntax::Flow } else { Syntax::Yaml };
        for Child { key, line, node } in &self.children {
            let path = match key.as_str() {
                _ if key.is_empty() || path.len() + key.len() > MAX_PATH => path.into(),
                _ => format!("{parent}{key}"),
            };

            if node.children.is_empty() {
                pairs.push(Pair { key: path, parent: parent.clone(), ..Pair::new(key, &node.text, *line, syntax) });
            } else {
                node.flatten(&path, pairs);
            }
        }
    }

    /// Replaces each merge key (`<<`) with those entries of its mappings that this mapping does not have.
    fn merge(&mut self) {
        let merges: Vec<Child> = self.children.extract_if(.., |child| child.key == "<<").collect();
        for merge in &merges {
            let sources = if merge.node.is_mapping { std::slice::from_ref(merge) } else { &merge.node.children };
            for child in sources.iter().flat_map(|source| &source.node.children) {
                if self.get(&[&child.key]).is_none() {
                    self.children.push(child.clone());
                }
            }
        }
    }
}
