//! What somebody builds. The text of the scenario is the one truth: a form shows its lines, and what is chosen there is
//! written into the text, which is read again. So the two cannot disagree.

use super::{Line, Scenario, write};

#[derive(Clone, Debug, PartialEq)]
pub struct Draft {
    text: String,
    /// What the text said when it could last be read, and what was chosen since.
    lines: Vec<Line>,
    wrong: Option<String>,
    /// The lines are those of a text before this one, which nobody can read.
    behind: bool,
}

impl Draft {
    pub fn new(text: &str) -> Self {
        let mut draft =
            Self { text: String::new(), lines: Scenario::cluster("", 1, 1).lines(), wrong: None, behind: false };
        draft.write(text.into());
        draft
    }

    pub fn text(&self) -> &str {
        &self.text
    }

    pub fn lines(&self) -> &[Line] {
        &self.lines
    }

    /// Why this is no scenario, with the cure.
    pub fn wrong(&self) -> Option<&str> {
        self.wrong.as_deref()
    }

    /// Whether the text was written by hand and the lines could not follow.
    pub fn is_behind(&self) -> bool {
        self.behind
    }

    /// Somebody wrote it by hand.
    pub fn write(&mut self, text: String) {
        self.behind = false;
        match Scenario::read(&text) {
            Ok(scenario) => {
                self.lines = scenario.lines();
                self.wrong = scenario.without_topic().or_else(|| scenario.forbidden(&text));
            }
            Err(mistake) => {
                self.wrong = Some(mistake.to_string());
                self.behind = true;
            }
        }
        self.text = text;
    }

    /// Gives a choice another value; `None`: the text says nothing of it any more.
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

    /// Another name; whoever means a topic by it goes on to do so.
    pub fn rename(&mut self, line: usize, name: &str) {
        // A field that is empty for a moment renames nothing.
        let Some(renamed) = self.lines.get_mut(line).filter(|_| !name.trim().is_empty()) else { return };
        let (kind, before) = (renamed.kind, std::mem::replace(&mut renamed.name, name.trim().into()));
        for line in self.lines.iter_mut().filter(|_| kind == "topic") {
            if ["traffic", "load"].contains(&line.kind) && line.name == before {
                line.name = name.trim().into();
            }
            for choice in line.choices.iter_mut().filter(|choice| ["subscribe", "into"].contains(&choice.key)) {
                let topics = choice.value.split(',').map(|topic| if topic == before { name.trim() } else { topic });
                choice.value = topics.collect::<Vec<_>>().join(",");
            }
        }
        self.rewrite("");
    }

    /// One more topic, producer, consumer, application, traffic, load or accident, such that it has something to do.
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
                // One more like the last: in a group they share the work.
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

    /// Of brokers that are no more nothing can be said, and they hold no copies.
    fn fit(&mut self, brokers: u64) {
        self.lines.retain(|line| line.kind != "broker" || line.name.parse().is_ok_and(|id: u64| id <= brokers));
        for copies in self.lines.iter_mut().flat_map(|line| &mut line.choices).filter(|choice| choice.key == "rf") {
            if copies.value.parse().is_ok_and(|number: u64| number > brokers) {
                copies.value = brokers.to_string();
            }
        }
    }

    /// The lines as they are now, and one more. Comments at the beginning stay.
    fn rewrite(&mut self, more: &str) {
        let title = self.text.lines().take_while(|line| line.starts_with('#'));
        let title: String = title.map(|line| format!("{line}\n")).collect();
        self.write(format!("{title}{}{more}", write(&self.lines)));
        // What was chosen stands in the fields, where it can be chosen again.
        self.behind = false;
    }
}

impl Scenario {
    /// Somebody reads or writes a topic that is not there. Lessons may begin so; whoever builds a cluster has forgotten it.
    fn without_topic(&self) -> Option<String> {
        let is_new = |topic: &&String| self.topics.iter().all(|known| known.name != **topic);
        let read =
            self.consumers().find_map(|c| Some((format!("consumer {} reads", c.name), c.topics.iter().find(is_new)?)));
        let application = self.applications().find_map(|a| {
            let topic = a.consumer.topics.iter().chain([&a.into]).find(is_new)?;
            Some((format!("application {} uses", a.consumer.name), topic))
        });
        let mut written = self.traffic.iter().map(|t| &t.topic).chain(self.loads.iter().map(|load| &load.topic));
        let sent = || Some(("records are sent to".into(), written.find(is_new)?));
        let (who, topic) = read.or(application).or_else(sent)?;
        Some(format!("{who} {topic}, but there is no such topic: add it, or choose another topic"))
    }
}
