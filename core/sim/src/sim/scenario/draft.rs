//! A scenario being edited in the cluster builder. The text is the single source of truth: the form shows its lines,
//! and each choice is written to the text and parsed again, so the two cannot disagree.

use super::{Line, Scenario, write};

#[derive(Clone, Debug, PartialEq)]
pub struct Draft {
    text: String,
    /// The scenario's topics, clients and other items, as shown in the cluster builder's form. If the scenario text
    /// does not parse, these are the last valid items, plus any edits made in the form since.
    lines: Vec<Line>,
    wrong: Option<String>,
    error_line: Option<usize>,
    /// Whether the form shows an earlier version of the scenario, because the user has edited the scenario text and it
    /// no longer parses.
    behind: bool,
}

impl Draft {
    pub fn new(text: &str) -> Self {
        let mut draft = Self {
            text: String::new(),
            lines: Scenario::cluster("", 1, 1).lines(),
            wrong: None,
            error_line: None,
            behind: false,
        };
        draft.write(text.into());
        draft
    }

    pub fn text(&self) -> &str {
        &self.text
    }

    pub fn lines(&self) -> &[Line] {
        &self.lines
    }

    /// Returns the reason why the scenario being edited is invalid, with a suggested fix, or `None` if it is valid.
    pub fn wrong(&self) -> Option<&str> {
        self.wrong.as_deref()
    }

    /// Returns the number of the line that makes the scenario invalid, counted from 1, if one line does.
    pub fn error_line(&self) -> Option<usize> {
        self.error_line
    }

    /// Whether the scenario text was edited by hand and no longer parses, so that the builder's form (`lines`) still
    /// shows an earlier version.
    pub fn is_behind(&self) -> bool {
        self.behind
    }

    /// Replaces the scenario text, as after a manual edit, and parses it again. If it does not parse, the form keeps
    /// its earlier content and the error is stored.
    pub fn write(&mut self, text: String) {
        self.behind = false;
        match Scenario::read_with_adjustments(&text) {
            Ok((scenario, adjustments)) => {
                self.lines = scenario.lines();
                let located = scenario.topology_error(&text).or(adjustments.into_iter().next());
                self.error_line = located.as_ref().map(|error| error.line);
                self.wrong = located
                    .map(|error| error.to_string())
                    .or_else(|| scenario.missing_topic_error())
                    .or_else(|| scenario.conflicting_settings(&text));
            }
            Err(mistake) => {
                (self.wrong, self.error_line) = (Some(mistake.to_string()), Some(mistake.line));
                self.behind = true;
            }
        }
        self.text = text;
    }

    /// Sets `key` to `value` on one line of the cluster builder's form, and updates the scenario text to match. `None`
    /// resets the setting to its default and removes it from the text.
    pub fn choose(&mut self, line: usize, key: &str, value: Option<&str>) {
        let Some(choice) = self.lines.get_mut(line).and_then(|l| l.choices.iter_mut().find(|c| c.key == key)) else {
            return;
        };
        choice.said = value.is_some();
        choice.value = value.unwrap_or(&choice.default).trim().into();
        if let (0, "brokers", Ok(most)) = (line, key, choice.value.parse()) {
            self.fit(most);
        }
        self.rewrite("");
    }

    /// Renames the scenario component (such as a topic or client) at index `line`, and ignores a blank `name`. Renaming
    /// a topic also updates the clients and traffic that refer to it.
    pub fn rename(&mut self, line: usize, name: &str) {
        // Two lines for one topic would merge, and one of them would vanish from the form.
        let is_taken =
            |(index, other): (usize, &Line)| index != line && other.kind == "topic" && other.name == name.trim();
        if self.lines.get(line).is_some_and(|it| it.kind == "topic") && self.lines.iter().enumerate().any(is_taken) {
            self.wrong = Some(format!("there is already a topic named {}; choose another name", name.trim()));
            return;
        }
        // Ignore a field that is temporarily empty during editing.
        let Some(renamed) = self.lines.get_mut(line).filter(|_| !name.trim().is_empty()) else { return };
        let (kind, before) = (renamed.kind, std::mem::replace(&mut renamed.name, name.trim().into()));
        let name = name.trim();
        for line in self.lines.iter_mut().filter(|_| ["topic", "table", "queue"].contains(&kind)) {
            if ["traffic", "load"].contains(&line.kind) && line.name == before {
                line.name = name.into();
            }
            for choice in &mut line.choices {
                let replace = |text: &str, separator| {
                    text.split(separator)
                        .map(|it| if it == before { name } else { it })
                        .collect::<Vec<_>>()
                        .join(separator)
                };
                let step = |step: &str| match step.split_once(' ') {
                    Some((verb @ ("to" | "route" | "join" | "insert" | "upsert" | "publish"), rest)) => {
                        format!("{verb} {}", replace(rest, " "))
                    }
                    _ => step.into(),
                };
                choice.value = match choice.key {
                    "subscribe" | "into" | "retry-topics" | "dead-letter" | "changelog" => replace(&choice.value, ","),
                    "source" if choice.value == format!("{kind}:{before}") => format!("{kind}:{name}"),
                    "steps" => choice.value.split(" | ").map(step).collect::<Vec<_>>().join(" | "),
                    _ => continue,
                };
                choice.said |= choice.value != choice.default;
            }
        }
        self.rewrite("");
    }

    /// Adds a component to the scenario being edited, with an unused name and working defaults. The argument `kind` is
    /// `topic`, `producer`, `consumer`, `application`, `table`, `queue`, `traffic` or `load`. Any other value adds a
    /// scheduled fault.
    pub fn add(&mut self, kind: &str) {
        let is_free = |name: &String| self.lines.iter().all(|line| line.name != *name);
        let topic = self.lines.iter().find(|line| line.kind == "topic").map_or("orders", |line| &line.name);
        let line = match kind {
            "topic" => {
                let numbered = (1..).map(|i| format!("topic-{i}"));
                let mut all = ["orders", "payments", "parcels"].map(String::from).into_iter().chain(numbered);
                format!("topic {} partitions=3", all.find(is_free).unwrap_or_default())
            }
            "producer" => {
                let name = (1..).map(|i| format!("P{i}")).find(is_free);
                format!("producer {}", name.unwrap_or_default())
            }
            "consumer" => {
                let name = ('A'..='Z').map(String::from).find(is_free).unwrap_or_default();
                // Copy the last consumer, so that members of a group share the work.
                let last = self.lines.iter().rfind(|line| line.kind == "consumer").cloned();
                if let Some(mut last) = last {
                    last.choices.retain(|choice| choice.key != "group.instance.id");
                    Line { name, ..last }.text()
                } else {
                    format!("consumer {name} subscribe={topic}")
                }
            }
            "application" => {
                let name = (1..).map(|i| format!("T{i}")).find(is_free).unwrap_or_default();
                let mut topics = self.lines.iter().filter(|line| line.kind == "topic");
                let into = topics.nth(1).map_or(topic, |line| &line.name);
                format!("application {name} subscribe={topic} into={into}")
            }
            "table" | "queue" => {
                let first = if kind == "table" { "invoices" } else { "jobs" };
                let mut all = [first.into()].into_iter().chain((1..).map(|i| format!("{kind}-{i}")));
                format!("{kind} {}", all.find(is_free).unwrap_or_default())
            }
            "group" => {
                let is_new = |name: &String| self.lines.iter().all(|line| line.kind != "group" || line.name != *name);
                let used = self.lines.iter().map(|line| line.get("group.id").to_owned()).filter(|id| !id.is_empty());
                let name = used.chain((1..).map(|i| format!("group-{i}"))).find(is_new).unwrap_or_default();
                Line { kind: "group", name, choices: Vec::new() }.text()
            }
            "traffic" => format!("traffic {topic} every=500 keys=10"),
            "load" => format!("load {topic} rate=100"),
            _ => format!("accident \"kill 1\" at={}", self.opens_ms() + 5000),
        };
        self.rewrite(&line);
    }

    pub fn remove(&mut self, line: usize) {
        if line < self.lines.len() {
            self.lines.remove(line);
            self.rewrite("");
        }
    }

    fn opens_ms(&self) -> u64 {
        self.lines[0].get("opens").parse().unwrap_or_default()
    }

    /// Adapts the scenario to a new broker count: removes the settings of brokers that no longer exist, and caps
    /// replication factors at `brokers`.
    fn fit(&mut self, brokers: u64) {
        self.lines.retain(|line| line.kind != "broker" || line.name.parse().is_ok_and(|id: u64| id <= brokers));
        for copies in self.lines.iter_mut().flat_map(|line| &mut line.choices).filter(|choice| choice.key == "rf") {
            if copies.value.parse().is_ok_and(|number: u64| number > brokers) {
                copies.value = brokers.to_string();
            }
        }
    }

    /// Regenerates the scenario text from the form, appends `more` (a statement, or an empty string), and parses the
    /// result. Keeps the comment lines at the top of the old text.
    fn rewrite(&mut self, more: &str) {
        let title = self.text.lines().take_while(|line| line.starts_with('#'));
        let title: String = title.map(|line| format!("{line}\n")).collect();
        self.write(format!("{title}{}{more}", write(&self.lines)));
        // The form's fields hold the current choices even if they are invalid, so the user can correct them.
        self.behind = false;
    }
}

impl Scenario {
    /// Returns an error message if a client or generated traffic uses a topic that the scenario does not declare. A
    /// lesson may do that on purpose, but in the cluster builder it is a mistake.
    fn missing_topic_error(&self) -> Option<String> {
        let is_new = |topic: &&String| self.topics.iter().all(|known| known.name != **topic);
        let read =
            self.consumers().find_map(|c| Some((format!("consumer {} reads", c.name), c.topics.iter().find(is_new)?)));
        let application = self.applications().filter(|a| a.topology.is_default()).find_map(|a| {
            let topic = a.consumer.topics.iter().chain([&a.into]).find(is_new)?;
            Some((format!("application {} uses", a.consumer.name), topic))
        });
        let mut written = self
            .traffic
            .iter()
            .filter(|t| !t.producers.is_empty())
            .map(|t| &t.topic)
            .chain(self.loads.iter().map(|load| &load.topic));
        let sent = || Some(("records are sent to".into(), written.find(is_new)?));
        let (who, topic) = read.or(application).or_else(sent)?;
        Some(format!("{who} {topic}, but there is no such topic: add it, or choose another topic"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_topic_cannot_take_the_name_of_another() {
        let mut draft = Draft::new("topic orders,topic audit");
        let topics = |draft: &Draft| draft.lines().iter().filter(|line| line.kind == "topic").count();
        draft.rename(draft.lines().iter().position(|line| line.name == "audit").unwrap(), "orders");

        assert_eq!(topics(&draft), 2);
        assert!(draft.wrong().is_some_and(|why| why.contains("already a topic named orders")));
    }
}
