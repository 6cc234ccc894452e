//! Finds the properties that each Spring Boot application has under each of its profiles, in the order of precedence
//! of `ConfigDataEnvironment`.

use lab_common::order::Order;

use super::{Form, spring};
use crate::{
    Error,
    draft::Draft,
    names::squash,
    syntax::{self, Pair},
    unit, values,
};

/// The most profiles that are active at once, or are checked one after the other.
const MAX_PROFILES: usize = 32;
const MAX_EXPRESSION_BYTES: usize = 200;

/// A document of properties, which may belong to a Spring application.
pub(super) struct Document {
    application: Application,
    /// The profile in its file's name.
    profile: Option<String>,
    /// Of files for the same profile, one with a higher rank overrides the other.
    rank: usize,
    pairs: Vec<Pair>,
}

#[derive(Clone, PartialEq, Eq)]
enum Application {
    /// The files `application*` in a directory.
    Directory(String),
    /// The file with this index, whose name does not show whether others belong to it.
    File(usize),
    /// A file of environment variables, which overrides the only other application.
    Variables,
    /// The service of Compose that has this name and line.
    Service(String, usize),
}

impl Document {
    pub(super) fn new(file: usize, path: &str, pairs: Vec<Pair>) -> Self {
        let (directory, name) = path.rsplit_once(['/', '\\']).unwrap_or((".", path));
        let (stem, extension) = name.rsplit_once('.').unwrap_or((name, ""));
        // `StandardConfigDataLocationResolver` gives precedence in the reverse of this order.
        let rank = ["yaml", "yml", "properties"].iter().position(|it| *it == extension);
        let profile = stem.strip_prefix("application-").filter(|_| rank.is_some());

        let application = if profile.is_some() || stem == "application" && rank.is_some() {
            Application::Directory(directory.into())
        } else if !pairs.is_empty() && pairs.iter().all(|pair| syntax::is_variable(&pair.key)) {
            Application::Variables
        } else {
            Application::File(file)
        };
        Self { application, profile: profile.map(String::from), rank: rank.unwrap_or(0), pairs }
    }

    pub(super) fn of_service(name: &str, variables: &[Pair]) -> Self {
        // Compose replaces placeholders before Spring sees them, and writes defaults as a shell does.
        let pairs = variables.iter().map(|pair| Pair { value: pair.value.replace(":-", ":"), ..pair.clone() });
        let application = Application::Service(name.into(), variables.first().map_or(0, |pair| pair.line));
        Self { application, profile: None, rank: 0, pairs: pairs.collect() }
    }

    fn find(&self, squashed: &str) -> impl Iterator<Item = &Pair> {
        // The elements of a list have the same key in YAML, and an index in properties.
        self.pairs.iter().filter(move |pair| squash(pair.key.split('[').next().unwrap_or_default()) == squashed)
    }

    /// Returns its expressions of profiles, of which one must hold.
    fn conditions(&self) -> Vec<&str> {
        let pairs = self.find("springconfigactivateonprofile").chain(self.find("springprofiles"));
        pairs.flat_map(|pair| pair.value.split(',')).collect()
    }

    fn is_unconditional(&self) -> bool {
        self.profile.is_none() && self.conditions().is_empty()
    }

    fn applies(&self, active: &[String]) -> bool {
        let conditions = self.conditions();
        self.profile.as_ref().is_none_or(|profile| active.contains(profile))
            && (conditions.is_empty() || conditions.iter().any(|expression| holds(expression, active)))
    }

    /// Returns the choices of profiles with which a user would activate it.
    fn choices(&self) -> Vec<Vec<String>> {
        let mut choices = Vec::new();
        for expression in self.conditions().into_iter().take(MAX_PROFILES) {
            let words =
                expression.split(['&', '|', '(', ')', ' ']).filter(|word| !word.is_empty() && !word.starts_with('!'));
            let names = Vec::from_iter(words.take(MAX_PROFILES).map(String::from));
            if expression.contains('|') {
                choices.extend(names.iter().map(|name| vec![name.clone()]));
            }
            if !expression.contains('|') || expression.contains('&') {
                choices.push(names);
            }
        }

        if choices.is_empty() {
            choices.push(Vec::new());
        }
        choices.iter_mut().for_each(|choice| choice.extend(self.profile.clone()));
        choices
    }
}

/// Reads each application among `documents` with the `chosen` profiles, or else with each of its own.
pub(super) fn read(draft: &mut Draft, documents: &[Document], chosen: &[String]) -> Result<(), Error> {
    let mut applications: Vec<&Application> = Vec::new();
    for document in documents.iter().filter(|it| it.pairs.iter().any(|pair| spring::owns(&pair.key))) {
        if !applications.contains(&&document.application) {
            applications.push(&document.application);
        }
    }

    let is_of_files = |it: &&&Application| matches!(it, Application::Directory(_) | Application::File(_));
    let has_variables = applications.iter().filter(is_of_files).count() == 1;
    applications.retain(|it| !has_variables || **it != Application::Variables);

    let is_mentioned = |name: &String| {
        let mentions = |pair: &Pair| {
            squash(&pair.key).contains("profile") && (pair.key.ends_with(name) || pair.value.contains(name))
        };
        name == "default"
            || documents.iter().any(|it| it.profile.as_ref() == Some(name) || it.pairs.iter().any(mentions))
    };
    if !chosen.iter().all(is_mentioned) {
        return Err(Error::new(
            None,
            "No Spring file has one of the chosen profiles. Check its spelling, or add its file.",
        ));
    }

    for application in applications {
        let takes_variables = has_variables && !matches!(application, Application::Service(..));
        let is_own = |it: &&Document| {
            it.application == *application || takes_variables && it.application == Application::Variables
        };
        read_application(draft, application, &Vec::from_iter(documents.iter().filter(is_own)), chosen)?;
    }
    Ok(())
}

fn read_application(
    draft: &mut Draft,
    application: &Application,
    documents: &[&Document],
    chosen: &[String],
) -> Result<(), Error> {
    let mut activations = vec![activate(documents, chosen)];
    for document in documents.iter().filter(|it| chosen.is_empty() && !it.is_unconditional()) {
        for choice in document.choices() {
            let active = activate(documents, &choice);
            let is_covered =
                |other: &Vec<String>| document.applies(other) && choice.iter().all(|it| other.contains(it));
            if document.applies(&active) && !activations.iter().any(is_covered) {
                activations.push(active);
            }
        }
        if activations.len() > MAX_PROFILES {
            return Err(Error::new(
                None,
                format!("There are more than {MAX_PROFILES} profiles. Give fewer, or choose one."),
            ));
        }
    }

    for active in &activations {
        let applied = in_order(documents, active);
        let first = draft.units.len();
        spring::read(draft, &Vec::from_iter(applied.iter().flat_map(|document| &document.pairs)))?;

        let has_profiles = documents.iter().any(|it| !it.is_unconditional());
        for unit in &mut draft.units[first..] {
            unit.profiles =
                has_profiles.then(|| Vec::from_iter(active.iter().filter_map(|it| unit::name(it))).join(","));
            if let Application::Service(name, _) = application {
                unit.name = unit::name(name);
            }
        }
    }

    for document in documents {
        let is_applied = activations.iter().any(|active| document.applies(active));
        for pair in document.find("springconfigimport").filter(|_| is_applied) {
            let text =
                "An imported configuration can override these settings. Give the clients' logged values instead.";
            draft.gap("spring.config.import", pair.line, text);
        }
        for pair in document.find("springconfigactivateoncloudplatform").filter(|_| is_applied) {
            draft.gap(
                "spring.config.activate.on-cloud-platform",
                pair.line,
                "The lab did not check the settings without this document.",
            );
        }

        // The user has chosen to leave it out. Any other document that is left out shows in its unread lines.
        if !is_applied && !chosen.is_empty() {
            document.pairs.iter().for_each(|pair| draft.explain(pair.line));
        }
    }
    Ok(())
}

/// Returns the active profiles, as the class `Profiles` finds them, if the user activates `chosen`.
fn activate(documents: &[&Document], chosen: &[String]) -> Vec<String> {
    let base = in_order(&Vec::from_iter(documents.iter().copied().filter(|it| it.is_unconditional())), &[]);
    let all = Vec::from_iter(base.iter().flat_map(|document| &document.pairs));
    let names = |document: &&Document, key: &str| {
        let values = document.find(key).map(|pair| spring::referenced(pair, &all));
        let values = Vec::from_iter(values.map(|pair| default_of(&pair.value).to_owned()));
        Vec::from_iter(
            values.iter().flat_map(|it| it.split(',')).map(str::trim).filter(|it| !it.is_empty()).map(String::from),
        )
    };
    let list = |key: &str| base.iter().rev().map(|document| names(document, key)).find(|names| !names.is_empty());

    let mut requested = Vec::from_iter(base.iter().rev().flat_map(|document| names(document, "springprofilesinclude")));
    requested.extend(if chosen.is_empty() {
        list("springprofilesactive").unwrap_or_default()
    } else {
        chosen.to_vec()
    });
    if requested.is_empty() {
        requested = list("springprofilesdefault").unwrap_or(vec!["default".into()]);
    }

    // The members of a group follow it.
    let mut active = Vec::new();
    requested.reverse();
    while let Some(profile) = requested.pop().filter(|_| active.len() < MAX_PROFILES) {
        if !active.contains(&profile) {
            requested.extend(list(&format!("springprofilesgroup{}", squash(&profile))).into_iter().flatten().rev());
            active.push(profile);
        }
    }
    active
}

/// Returns `text`, or the default of its placeholder, or nothing if only the running program knows it.
fn default_of(text: &str) -> &str {
    let known = values::placeholder(text.trim(), Form::Spring).map_or(Some(text), |parts| parts.1);
    known.filter(|text| !values::is_unresolved(text)).unwrap_or_default()
}

/// Returns the documents that apply, each before those that override it.
fn in_order<'a>(documents: &[&'a Document], active: &[String]) -> Vec<&'a Document> {
    let mut applied = Vec::from_iter(documents.iter().copied().filter(|document| document.applies(active)));
    applied.order_by_key(|document| {
        let profile = active.iter().position(|name| Some(name) == document.profile.as_ref());
        (document.application == Application::Variables, profile, document.rank)
    });
    applied
}

/// Evaluates an expression such as `prod & !(eu | us)`, in the syntax of `ProfilesParser`.
fn holds(expression: &str, active: &[String]) -> bool {
    let text = expression.trim();
    if text.len() > MAX_EXPRESSION_BYTES {
        return false;
    }

    let mut depth = 0;
    for (at, c) in text.char_indices() {
        match c {
            '(' => depth += 1,
            ')' => depth -= 1,
            '&' if depth == 0 => return holds(&text[..at], active) && holds(&text[at + 1..], active),
            '|' if depth == 0 => return holds(&text[..at], active) || holds(&text[at + 1..], active),
            _ => {}
        }
    }
    match (text.strip_prefix('!'), text.strip_prefix('(').and_then(|rest| rest.strip_suffix(')'))) {
        (Some(negated), _) => !holds(negated, active),
        (_, Some(inner)) => holds(inner, active),
        _ => active.iter().any(|name| name == text),
    }
}
