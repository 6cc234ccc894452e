//! Splits a CommonMark file into its title and sections. Each text stays Markdown, because its values are filled in
//! before it is shown. It is rewritten to stand alone: without comments, and with the addresses of its links in place.

use std::ops::Range;

use lab_common::order::Order;
use pulldown_cmark::{Event, HeadingLevel, LinkType, Tag, TagEnd};

use super::{Image, Mistake, Section, Words};
use crate::format::{fill::escape_placeholders, markdown, markdown::MAX_DEPTH};

/// Stands for a `<` that would start an HTML block, while the file's structure is parsed.
const MASK: &str = "%";
const SCRIPT_SCHEMES: [&str; 4] = ["javascript:", "vbscript:", "data:", "file:"];

type Located<'a> = (Event<'a>, Range<usize>);

/// Reads `text`. `is_prose` gets a section's key and a list item, and says whether that item is shown as written, rather
/// than looked up. The source of an image gets the prefix `directory/`.
pub(super) fn read(text: &str, directory: &str, is_prose: &dyn Fn(&str, &str) -> bool) -> Words {
    let text = normalize(text);
    let masked = mask_html(&text);
    let events = Vec::from_iter(markdown::parser(&masked).into_offset_iter());

    let line_ends = text.match_indices('\n').map(|(at, _)| at).collect();
    let mut file = File { text: &text, line_ends, edits: Vec::new(), is_prose, words: Words::default() };
    file.plan_edits(&events, directory);
    for block in siblings(&events) {
        file.top_level(block);
    }
    file.words
}

fn normalize(text: &str) -> String {
    let mut normal = String::new();
    // The built-in files are embedded as they were saved, without decoding.
    for line in text.trim_start_matches('\u{feff}').lines() {
        // On some keyboards, the modifier for `#` also turns the next space into a no-break space.
        normal += &line.trim_end_matches('\r').replace('\r', "\n").replace("#\u{a0}", "# ");
        normal.push('\n');
    }
    normal
}

/// Returns `text` without HTML blocks other than comments, at the same length. HTML is only text here, so it must not
/// swallow the lines and sections after it.
fn mask_html(text: &str) -> String {
    let mut masked = String::new();
    for line in text.split_inclusive('\n') {
        let content = line.trim_start_matches(|it: char| it.is_ascii_digit() || " \t>-+*.)".contains(it));
        match content.strip_prefix('<').filter(|rest| !rest.starts_with("!--")) {
            Some(rest) => masked.extend([&line[..line.len() - content.len()], MASK, rest]),
            None => masked += line,
        }
    }
    masked
}

/// Splits `events` into their outermost elements.
fn siblings<'e, 'a>(events: &'e [Located<'a>]) -> Vec<&'e [Located<'a>]> {
    let mut found = Vec::new();
    let mut start = 0;
    let mut depth = 0;
    for (index, (event, _)) in events.iter().enumerate() {
        match event {
            Event::Start(_) => depth += 1,
            Event::End(_) => depth -= 1,
            _ => {}
        }
        if depth == 0 {
            found.push(&events[start..=index]);
            start = index + 1;
        }
    }
    found
}

fn inside<'e, 'a>(element: &'e [Located<'a>]) -> &'e [Located<'a>] {
    element.get(1..element.len() - 1).unwrap_or_default()
}

fn is_block(event: &Event<'_>) -> bool {
    match event {
        Event::Start(tag) => !matches!(tag, Tag::Emphasis | Tag::Strong | Tag::Link { .. } | Tag::Image { .. }),
        other => *other == Event::Rule,
    }
}

struct File<'a> {
    text: &'a str,
    line_ends: Vec<usize>,
    /// The replacements that apply to every text, in order.
    edits: Vec<(Range<usize>, String)>,
    is_prose: &'a dyn Fn(&str, &str) -> bool,
    words: Words,
}

impl File<'_> {
    fn plan_edits(&mut self, events: &[Located<'_>], directory: &str) {
        let mut open_links = Vec::new();
        let mut previous_end = 0;
        let mut is_in_code = false;
        for (event, range) in events {
            let source = &self.text[range.clone()];
            match event {
                Event::Start(Tag::HtmlBlock) => self.remove_comments(range.clone()),
                Event::InlineHtml(_) if source.starts_with("<!--") => self.edits.push((range.clone(), String::new())),
                Event::HardBreak => self.edits.push((range.clone(), "\\\n".into())),
                Event::Start(Tag::CodeBlock(_)) => is_in_code = true,
                Event::End(TagEnd::CodeBlock) => is_in_code = false,
                Event::Text(_) if is_in_code => self.edits.push((range.clone(), escape_placeholders(source))),
                Event::Text(_)
                    if self.text[range.start..].starts_with("<!--") && !self.text[..range.start].ends_with('\\') =>
                {
                    self.report_open_comment(range.start);
                }
                Event::Start(Tag::Link { link_type, dest_url, .. }) => {
                    self.check_link(range.start, dest_url);
                    let is_reference = !matches!(link_type, LinkType::Inline | LinkType::Autolink | LinkType::Email);
                    open_links.push(is_reference.then(|| dest_url.to_string()));
                }
                Event::Start(Tag::Image { dest_url, .. }) => {
                    open_links.push(Some(self.image(range.start, dest_url, directory)));
                }
                Event::End(TagEnd::Link | TagEnd::Image) => {
                    if let Some(address) = open_links.pop().flatten() {
                        self.replace_address(previous_end..range.end, &address);
                    }
                }
                _ => {}
            }
            previous_end = if matches!(event, Event::Start(_)) { range.start } else { range.end };
        }
        self.edits.order_by_key(|(range, _)| range.start);
    }

    fn remove_comments(&mut self, block: Range<usize>) {
        let mut at = block.start;
        while let Some(start) = self.text[at..block.end].find("<!--").map(|offset| at + offset) {
            let Some(length) = self.text[start..block.end].find("-->") else { return self.report_open_comment(start) };
            at = start + length + "-->".len();
            self.edits.push((start..at, String::new()));
        }
    }

    fn report_open_comment(&mut self, at: usize) {
        let cure = "end it with -->, and start a comment of several paragraphs on a line of its own";
        self.report(at, "the comment does not end".into(), cure);
    }

    fn check_link(&mut self, at: usize, address: &str) {
        let kind = address.split(':').next().unwrap_or_default();
        let is_script = SCRIPT_SCHEMES.iter().any(|scheme| address.to_ascii_lowercase().starts_with(scheme));
        let is_file = !address.contains('@') && (kind.contains('.') || address.contains("://"));
        if !markdown::is_address(address) && (is_script || is_file) {
            let cure = "link to https://..., mailto:..., #lesson=NAME or a part of the picture";
            self.report(at, format!("a link cannot lead to {address:?}"), cure);
        }
    }

    /// Records an image, and returns the source by which the page finds it.
    fn image(&mut self, at: usize, path: &str, directory: &str) -> String {
        if markdown::is_web(path) {
            return path.into();
        }
        let source = format!("{directory}/{path}");
        self.words.images.push(Image { path: path.into(), source: source.clone(), line: self.line(at) });
        source
    }

    /// Replaces the address of the link whose text ends in `tail`.
    fn replace_address(&mut self, tail: Range<usize>, address: &str) {
        let Some(offset) = self.text.get(tail.clone()).and_then(|text| text.find(']')) else { return };
        let end = tail.end + if self.text[tail.end..].starts_with("[]") { "[]".len() } else { 0 };
        let escaped = address.replace('\\', "\\\\").replace('<', "\\<").replace('>', "\\>").replace('&', "\\&");
        self.edits.push((tail.start + offset..end, format!("](<{escaped}>)")));
    }

    fn top_level(&mut self, block: &[Located<'_>]) {
        let (event, range) = &block[0];
        match event {
            Event::Start(Tag::Heading { level: HeadingLevel::H1, .. }) if self.words.title.is_empty() => {
                self.words.title = self.heading(block);
            }
            Event::Start(Tag::Heading { level: HeadingLevel::H1, .. }) => {
                self.report(range.start, "this is a second title".into(), "start a heading within a section with ###");
            }
            Event::Start(Tag::Heading { level: HeadingLevel::H2, .. }) => {
                let text = self.heading(block);
                let (key, heading) = text.split_once(':').unwrap_or((&text, ""));
                let key = key.trim().to_owned();
                let line = self.line(range.start);
                if let Some(first) = self.words.section(&key).map(|first| first.line) {
                    let problem = format!("the section {key} is repeated from line {first}");
                    self.report(range.start, problem, "join the two, or rename one");
                }
                let heading = heading.trim().to_owned();
                self.words.sections.push(Section { key, heading, line, ..Section::default() });
            }
            _ if self.words.sections.is_empty() => {
                let texts = [self.words.summary.clone(), self.paragraph(range.clone())];
                self.words.summary = texts.join(" ").trim().into();
            }
            _ => self.block(block, 0, 0),
        }

        // Code and comments would mislead the search for a mistake's line.
        let first = self.line(range.start);
        let is_hidden = matches!(event, Event::Start(Tag::CodeBlock(_) | Tag::HtmlBlock));
        if let Some(section) = self.words.sections.last_mut().filter(|_| !is_hidden) {
            section.lines.extend((first..).zip(self.text[range.clone()].lines().map(String::from)));
        }
    }

    /// Adds `block` to the last section. It is within `depth` list items, which indent it by `indent`.
    fn block(&mut self, block: &[Located<'_>], indent: usize, depth: usize) {
        let (event, range) = &block[0];
        let text = match event {
            Event::Start(Tag::List(_)) if depth < MAX_DEPTH => return self.list(block, indent, depth),
            Event::Start(Tag::Paragraph | Tag::HtmlBlock) => self.paragraph(range.clone()),
            _ => self.lines(range.clone(), indent),
        };
        self.add_paragraph(text);
    }

    fn list(&mut self, list: &[Located<'_>], indent: usize, depth: usize) {
        let mut prose = String::new();
        for item in siblings(inside(list)) {
            let range = item[0].1.clone();
            let source = self.text[range.clone()].trim_start();
            let content = source.trim_start_matches(|it: char| !it.is_whitespace()).trim_start_matches([' ', '\t']);
            let start = range.end - content.len();

            let mut blocks = siblings(inside(item));
            blocks.retain(|block| is_block(&block[0].0) && block[0].1.start > start);
            let text = self.paragraph(start..blocks.first().map_or(range.end, |block| block[0].1.start));

            // The other bullets are left to authors, for a list that would be taken for labelled lines.
            let key = self.words.sections.last().map_or("", |section| &section.key);
            if source.starts_with(['*', '+']) || (self.is_prose)(key, &text) {
                prose += &self.lines(range, indent);
                continue;
            }

            self.add_paragraph(std::mem::take(&mut prose));
            if let Some(section) = self.words.sections.last_mut() {
                section.items.push(text);
            }
            for block in blocks {
                self.block(block, start - self.line_start(start), depth + 1);
            }
        }
        self.add_paragraph(prose);
    }

    fn add_paragraph(&mut self, text: String) {
        if let Some(section) = self.words.sections.last_mut().filter(|_| !text.trim().is_empty()) {
            section.paragraphs.push(text);
        }
    }

    fn heading(&self, heading: &[Located<'_>]) -> String {
        let content = inside(heading);
        let (Some((_, first)), Some((_, last))) = (content.first(), content.last()) else { return String::new() };
        let is_escaped = self.text[..first.start].ends_with('\\');
        self.paragraph(first.start - usize::from(is_escaped)..last.end)
    }

    /// Returns the text in `range` on one line, apart from its hard line breaks.
    fn paragraph(&self, range: Range<usize>) -> String {
        let mut joined = String::new();
        for line in self.edited(range).lines().map(str::trim).filter(|line| !line.is_empty()) {
            if !joined.is_empty() {
                joined.push(if joined.ends_with('\\') { '\n' } else { ' ' });
            }
            joined += line;
        }
        joined
    }

    /// Returns the lines of `range`, each without up to `indent` spaces.
    fn lines(&self, range: Range<usize>, indent: usize) -> String {
        // The range of indented code starts after the indentation that makes it code.
        let line_start = self.line_start(range.start);
        let start = if self.text[line_start..range.start].trim().is_empty() { line_start } else { range.start };

        let mut text = String::new();
        for line in self.edited(start..range.end).lines() {
            let spaces = line.len() - line.trim_start_matches(' ').len();
            text.extend([&line[spaces.min(indent)..], "\n"]);
        }
        text
    }

    fn edited(&self, range: Range<usize>) -> String {
        let mut text = String::new();
        let mut at = range.start;
        let first = self.edits.partition_point(|(edit, _)| edit.start < range.start);
        for (edit, replacement) in self.edits[first..].iter().take_while(|(edit, _)| edit.end <= range.end) {
            if edit.start >= at {
                text.extend([&self.text[at..edit.start], replacement]);
                at = edit.end;
            }
        }
        text + &self.text[at..range.end]
    }

    fn line(&self, at: usize) -> usize {
        1 + self.line_ends.partition_point(|end| *end < at)
    }

    fn line_start(&self, at: usize) -> usize {
        self.text[..at].rfind('\n').map_or(0, |end| end + 1)
    }

    fn report(&mut self, at: usize, problem: String, cure: &'static str) {
        self.words.mistakes.push(Mistake { line: self.line(at), problem, cure });
    }
}
