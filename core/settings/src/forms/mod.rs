//! Splits each file into documents, recognizes the form of each, and passes it to that form's reader.

mod brokers;
mod commands;
mod describe;
mod dictionaries;
mod flat;
mod leftovers;
mod log;
mod profiles;
pub(crate) mod spring;
mod strimzi;
mod unsupported;

use lab_protocol::config::java_properties;
use strum::VariantArray;

use crate::{
    Client, Error, File, MAX_BYTES, Options, Part,
    draft::Draft,
    names::Safe,
    subjects,
    syntax::{self, Pair, Syntax, code, yaml},
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Form {
    Properties,
    Dictionary,
    Logged,
    Spring,
    SpringVariables,
    Broker,
    Compose,
    Bitnami,
    StrimziTopic,
    StrimziKafka,
    Description,
    Command,
    /// A topic of a running cluster.
    Running,
}

impl Form {
    pub(crate) fn title(self, client: Client) -> &'static str {
        match self {
            Self::Properties if client == Client::Java => "Java properties",
            Self::Properties | Self::Dictionary => client.title(),
            Self::Logged => "Client log",
            Self::Spring | Self::SpringVariables => "Spring Boot",
            Self::Broker => "Broker properties",
            Self::Compose | Self::Bitnami => "Docker Compose",
            Self::StrimziTopic | Self::StrimziKafka => "Strimzi",
            Self::Description | Self::Running => "Topic description",
            Self::Command => "Topic command",
        }
    }

    pub(crate) fn is_spring(self) -> bool {
        matches!(self, Self::Spring | Self::SpringVariables)
    }
}

/// The parts of the input that can be read only after all files.
#[derive(Default)]
struct Pending {
    spring: Vec<profiles::Document>,
    nodes: Vec<brokers::Node>,
    pools: Vec<strimzi::Pool>,
}

/// The lines between two separators.
#[derive(Clone, Copy)]
struct Document<'a> {
    /// The index of its file, and the name.
    file: usize,
    name: &'a str,
    lines: &'a [&'a str],
    /// The number of lines before it.
    offset: usize,
}

pub(crate) fn read_all(draft: &mut Draft, files: &[File], options: &Options) -> Result<(), Error> {
    let mut pending = Pending::default();
    let mut texts = Vec::new();
    for (index, file) in files.iter().enumerate() {
        if file.text.len() > MAX_BYTES {
            let text = format!("The text is larger than {} KiB. Paste only Kafka's settings.", MAX_BYTES / 1024);
            return Err(Error::new(Some((index, 1)), text));
        }
        if file.text.contains('\0') {
            return Err(Error::new(Some((index, 1)), "The file is not text. Save it as UTF-8."));
        }

        let text = normalize(file.text);
        let lines = Vec::from_iter(text.lines());
        let offset = draft.add_file(lines.len());
        read_file(draft, &mut pending, Document { file: index, name: file.name, lines: &lines, offset })?;
        texts.push((text, offset));
    }

    profiles::read(draft, &pending.spring, &options.profiles)?;
    strimzi::count(draft, &pending.pools);
    brokers::finish(draft, &pending.nodes);
    if let Some(topic) = &options.topic {
        let unit = draft.begin(Part::Topic, Form::Running, 0);
        draft.units[unit].name = Some(topic.name.clone());
        draft.units[unit].facts.clone_from(&topic.settings);
        if topic.limits_size {
            draft.leave_out("retention.bytes", Safe::Only("-1"), "", 0);
        }
    }
    subjects::drop_topics_of_clients(draft);

    // A library without any settings is checked with its defaults.
    let has_client = draft.units.iter().any(|unit| matches!(unit.part, Part::Producer | Part::Consumer));
    if let Some(client) = options.client.filter(|_| !has_client) {
        draft.begin_client(Part::Producer, Form::Properties, client, 0);
        draft.begin_client(Part::Consumer, Form::Properties, client, 0);
    }

    for (text, offset) in &texts {
        leftovers::report(draft, text, *offset);
    }
    Ok(())
}

fn read_file(draft: &mut Draft, pending: &mut Pending, file: Document) -> Result<(), Error> {
    // These two readers blank their lines, which may stand anywhere among those of other forms.
    let mut rest = file.lines.to_vec();
    let logged = log::read(draft, pending, &mut rest, file.offset)?;
    describe::read(draft, pending, &mut rest, file.offset)?;
    commands::read(draft, &rest, file.offset)?;

    let mut offset = file.offset;
    for lines in rest.split(|line| is_separator(line)) {
        let document = Document { lines, offset, ..file };
        if logged.iter().any(|line| (offset + 1..=offset + lines.len()).contains(line)) {
            // The other lines of a log are prose, whatever they resemble.
            flat::read(draft, pending, &properties(document), file.name)?;
        } else {
            read_document(draft, pending, document)?;
        }
        offset += lines.len() + 1;
    }
    Ok(())
}

/// Undoes what editors, chats and web pages do to copied text.
pub(crate) fn normalize(text: &str) -> String {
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
    let is_marker = line.strip_prefix("--- ").is_some_and(|rest| rest.trim_start().starts_with('#'));
    matches!(line.trim_end(), "---" | "..." | "#---" | "!---") || is_marker || line.starts_with("```")
}

fn read_document(draft: &mut Draft, pending: &mut Pending, mut document: Document) -> Result<(), Error> {
    let extension = document.name.rsplit_once('.').map_or("", |parts| parts.1);
    let is_root = |line: &&str| {
        matches!(yaml_key(line), Some("spring" | "spring.kafka" | "services" | "environment" | "apiVersion" | "kind"))
    };
    // JSON is also YAML, and these roots show that it is no client's dictionary.
    let roots = ["\"spring\"", "\"spring.kafka", "\"services\"", "\"apiVersion\""];
    let is_json =
        document.lines.iter().find(|line| !line.trim().is_empty()).is_some_and(|it| it.trim().starts_with('{'))
            && document.lines.iter().any(|line| roots.iter().any(|root| line.contains(root)));

    let is_data =
        is_json || matches!(extension, "properties" | "yml" | "yaml" | "env") || is_properties(draft, document);
    let mut advice = None;
    if !is_data {
        // Code may be followed by YAML without a separator.
        let has_language = matches!(extension, "py" | "go" | "js" | "ts" | "mjs" | "rs" | "java" | "kt" | "cs");
        let end = document.lines.iter().position(is_root).filter(|_| !has_language).unwrap_or(document.lines.len());
        let text = document.lines[..end].join("\n");
        let tokens = code::tokens(&text, document.offset);
        unsupported::check_code(draft, &tokens)?;

        if dictionaries::read(draft, &tokens)? {
            document = Document { lines: &document.lines[end..], offset: document.offset + end, ..document };
        } else {
            advice = unsupported::advice_on_code(draft, &tokens);
            if has_language {
                return advice.map_or(Ok(()), Err);
            }
        }
    }

    let pairs = if is_json || is_yaml(document) {
        // Maven replaces `@name@` before Spring reads the file, and YAML reserves that character.
        let text = document.lines.join("\n").replace(": @", ": $@");
        let root = yaml::parse(&text, document.offset);
        let root = root.map_err(|(line, text)| advice.take().unwrap_or_else(|| draft.error(line, text)))?;
        if strimzi::read(draft, pending, &root)? || brokers::read_compose(draft, pending, &root)? {
            return Ok(());
        }
        root.pairs()
    } else {
        properties(document)
    };
    unsupported::check_keys(draft, &pairs)?;

    let units = draft.units.len();
    let others = Vec::from_iter(pairs.iter().filter(|pair| !spring::owns(&pair.key)).cloned());
    flat::read(draft, pending, &others, document.name)?;
    if draft.units.len() == units && others.len() == pairs.len() {
        advice.or_else(|| unsupported::advice_on_keys(draft, &pairs)).map_or(Ok(()), Err)?;
    }
    pending.spring.push(profiles::Document::new(document.file, document.name, pairs));
    Ok(())
}

fn properties(document: Document) -> Vec<Pair> {
    let entries = java_properties::entries(&document.lines.join("\n")).into_iter();
    entries.map(|entry| without_shell(&entry.key, &entry.value, document.offset + entry.line)).collect()
}

/// Whether most lines of `document` are properties, of which one is Kafka's. Their values may then look like code.
fn is_properties(draft: &Draft, document: Document) -> bool {
    let pairs = properties(document);
    let is_known = |key: &str| spring::owns(key) || draft.find(Part::VARIANTS, key).is_some();
    let is_key = |key: &str| is_known(key) || key.contains('.') && !key.contains(['"', '\'', '(']);
    pairs.iter().any(|pair| is_known(&pair.key))
        && 2 * pairs.iter().filter(|pair| is_key(&pair.key)).count() > pairs.len()
}

/// Returns the key of a line that looks like an entry of a YAML mapping.
fn yaml_key(line: &str) -> Option<&str> {
    let key = line.split_whitespace().next()?.strip_suffix(':')?;
    (!key.contains('=') && !syntax::is_comment(line)).then_some(key)
}

/// Whether `document` is YAML rather than properties, which may also have a colon after each key.
fn is_yaml(Document { name, lines, .. }: Document) -> bool {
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
fn without_shell(key: &str, value: &str, line: usize) -> Pair {
    let assignment = matches!(key, "export" | "ENV" | "-").then(|| syntax::unquote(value).split_once('='));
    let (key, mut value) = assignment.flatten().unwrap_or((key, value));
    if syntax::is_variable(key) {
        value = syntax::unquote(value.split(" #").next().unwrap_or(value));
    }
    Pair::new(key, value, line, Syntax::Properties)
}
