//! Splits a file into documents, recognizes the form of each, and passes it to that form's reader.

mod brokers;
mod describe;
mod flat;
mod leftovers;
mod log;
pub(crate) mod spring;
mod unsupported;

use lab_protocol::config::java_properties;

use crate::{
    Error, File, MAX_BYTES,
    draft::Draft,
    syntax::{self, Pair, code, yaml},
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Form {
    Java,
    Logged,
    Spring,
    SpringVariables,
    Librdkafka,
    Broker,
    Compose,
    Bitnami,
    StrimziTopic,
    StrimziKafka,
    Description,
}

impl Form {
    pub(crate) fn title(self) -> &'static str {
        match self {
            Self::Java => "Java properties",
            Self::Logged => "Client log",
            Self::Spring | Self::SpringVariables => "Spring Boot",
            Self::Librdkafka => "librdkafka",
            Self::Broker => "Broker properties",
            Self::Compose | Self::Bitnami => "Docker Compose",
            Self::StrimziTopic | Self::StrimziKafka => "Strimzi",
            Self::Description => "Topic description",
        }
    }

    pub(crate) fn is_spring(self) -> bool {
        matches!(self, Self::Spring | Self::SpringVariables)
    }
}

pub(crate) fn read_file(draft: &mut Draft, index: usize, file: &File) -> Result<(), Error> {
    draft.start_file(index, 0);
    if file.text.len() > MAX_BYTES {
        let text = format!("The text is larger than {} KiB. Paste only Kafka's settings.", MAX_BYTES / 1024);
        return Err(draft.error(1, &text));
    }
    if file.text.contains('\0') {
        return Err(draft.error(1, "The file is not text. Save it as UTF-8."));
    }

    let text = normalize(file.text);
    let lines: Vec<&str> = text.lines().collect();
    draft.start_file(index, lines.len());

    // These two readers blank their lines, which may stand anywhere among those of other forms.
    let mut rest = lines.clone();
    log::read(draft, &mut rest)?;
    describe::read(draft, &mut rest)?;

    let mut profiles = spring::Profiles::default();
    let mut offset = 0;
    for document in rest.split(|line| is_separator(line)) {
        read_document(draft, file.name, document, offset, &mut profiles)?;
        offset += document.len() + 1;
    }

    leftovers::report(draft, &lines);
    Ok(())
}

/// Undoes what editors, chats and web pages do to copied text.
fn normalize(text: &str) -> String {
    let plain = |c| match c {
        '\u{feff}' | '\u{200b}' | '\u{1a}' => None,
        '\r' => Some('\n'),
        '\u{a0}' | '\u{202f}' | '\u{3000}' => Some(' '),
        '‘' | '’' => Some('\''),
        '“' | '”' => Some('"'),
        '−' => Some('-'),
        _ => Some(c),
    };
    text.replace("\r\r\n", "\n").replace("\r\n", "\n").chars().filter_map(plain).collect()
}

/// Whether `line` separates YAML documents, Spring's documents in properties, or Markdown's code blocks.
fn is_separator(line: &str) -> bool {
    let line = line.trim_end();
    matches!(line, "---" | "..." | "#---" | "!---") || line.starts_with("--- #") || line.starts_with("```")
}

fn read_document(
    draft: &mut Draft,
    name: &str,
    lines: &[&str],
    offset: usize,
    profiles: &mut spring::Profiles,
) -> Result<(), Error> {
    let text = lines.join("\n");
    let has_yaml_root = lines.iter().any(|line| {
        matches!(yaml_key(line), Some("spring" | "spring.kafka" | "services" | "environment" | "apiVersion" | "kind"))
    });

    // JSON is also YAML, and these roots show that it is no client's dictionary.
    let roots = ["\"spring\"", "\"spring.kafka", "\"services\"", "\"apiVersion\""];
    let is_json = text.trim_start().starts_with('{') && roots.iter().any(|root| text.contains(root));

    if !has_yaml_root && !is_json {
        let tokens = code::tokens(&text, offset);
        unsupported::check_code(draft, &tokens)?;
        let is_code = flat::read_code(draft, &tokens)?;
        if is_code {
            return Ok(());
        }
    }

    let pairs = if is_json || is_yaml(name, lines) {
        // Maven replaces `@name@` before Spring reads the file, and YAML reserves that character.
        let text = text.replace(": @", ": $@");
        let root = yaml::parse(&text, offset).map_err(|(line, text)| draft.error(line, text))?;
        let is_deployment = brokers::read_deployment(draft, &root)?;
        if is_deployment {
            return Ok(());
        }
        root.pairs()
    } else {
        let entries = java_properties::entries(&text).into_iter();
        entries
            .map(|entry| without_shell(Pair { key: entry.key, value: entry.value, line: offset + entry.line }))
            .collect()
    };

    unsupported::check_keys(draft, &pairs)?;
    let (of_spring, others): (Vec<Pair>, Vec<Pair>) = pairs.iter().cloned().partition(|pair| spring::owns(&pair.key));
    spring::read(draft, &of_spring, &pairs, profiles)?;
    flat::read_properties(draft, &others, name)
}

/// Returns the key of a line that looks like an entry of a YAML mapping.
fn yaml_key(line: &str) -> Option<&str> {
    let key = line.split_whitespace().next()?.strip_suffix(':')?;
    (!key.contains('=') && !syntax::is_comment(line)).then_some(key)
}

/// Whether `lines` are YAML rather than properties, which may also have a colon after each key.
fn is_yaml(name: &str, lines: &[&str]) -> bool {
    let indent = |line: &str| line.len() - line.trim_start().len();
    let lines: Vec<&str> =
        lines.iter().copied().filter(|line| !line.trim().is_empty() && !syntax::is_comment(line)).collect();

    let is_heading = |line: &str| {
        let value = line.split_whitespace().nth(1);
        yaml_key(line).is_some() && value.is_none_or(|value| value.starts_with(['#', '&']))
    };
    let is_nested = lines
        .windows(2)
        .any(|two| is_heading(two[0]) && (indent(two[1]) > indent(two[0]) || two[1].trim_start().starts_with("- ")));
    is_nested || (!name.ends_with(".properties") && lines.iter().all(|line| yaml_key(line).is_some()))
}

/// Removes the `export`, `ENV` or list marker before an environment variable, and the quotes around its value.
fn without_shell(pair: Pair) -> Pair {
    let assignment =
        matches!(pair.key.as_str(), "export" | "ENV" | "-").then(|| syntax::unquote(&pair.value).split_once('='));
    let (key, value) = assignment.flatten().unwrap_or((&pair.key, &pair.value));
    if key.contains('_') && !key.contains(char::is_lowercase) {
        let value = value.split(" #").next().unwrap_or(value);
        return Pair::new(key, syntax::unquote(value), pair.line);
    }
    Pair::new(key, value, pair.line)
}
