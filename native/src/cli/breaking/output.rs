//! A report of `break`, for people and as JSON.

use lab_break::{Finding, Repair, Report, SEED, text};
use lab_common::text::{count, tenths};
use lab_settings::{Key, Origin, Part, Reading};
use serde_json::{Map, Value, json};

/// What was read, and the names of its files.
pub(super) struct Input {
    pub names: Vec<String>,
    pub reading: Reading,
}

impl Input {
    fn place(&self, file: usize, line: usize) -> String {
        format!("{}:{line}", self.names[file])
    }

    fn source(&self, key: Key) -> String {
        let settings = &self.reading.settings;
        text::origin(settings, settings.get(key).origin, &|file, line| self.place(file, line))
    }

    fn notes(&self) -> impl Iterator<Item = String> {
        self.reading.notes.iter().map(|note| match note.place {
            Some((file, line)) => format!("{}: {}", self.place(file, line), note.text),
            None => note.text.clone(),
        })
    }

    fn assumptions(&self) -> Option<String> {
        let assumed = text::assumed(&self.reading.settings);
        (!assumed.is_empty()).then(|| format!("Assumed, not given: {}.", assumed.join(", ")))
    }
}

pub(super) fn text(input: &Input, report: &Report) -> Vec<String> {
    let reading = &input.reading;
    let mut lines = vec!["Settings".to_owned()];
    for part in [Part::Producer, Part::Consumer, Part::Topic, Part::Broker] {
        let given = text::shown(&reading.settings, part).into_iter().filter(|it| it.origin != Origin::Assumed);
        let part: &str = part.into();
        lines.extend(
            given.map(|it| format!("  {part:9} {:44} {}", text::setting(it.key, it.value), input.source(it.key))),
        );
    }
    let not_simulated =
        Some(&reading.not_simulated).filter(|it| !it.is_empty()).map(|it| format!("Not simulated: {}.", it.join(", ")));
    lines.extend(input.assumptions().into_iter().chain(not_simulated).chain(input.notes()));

    for (index, finding) in report.findings.iter().enumerate() {
        lines
            .extend([String::new(), format!("{}. {} ({})", index + 1, text::headline(finding), text::faults(finding))]);
        lines.extend(finding.narrative.iter().map(|line| format!("   {:>7}  {}", tenths(line.at.as_ms()), line.text)));
        lines.extend(finding.repair.iter().flat_map(|repair| repair_text(input, report, finding, repair)));
    }

    let remarks = [text::kept(report, &reading.settings), text::automatic_commits(report, &reading.settings)];
    lines.extend(remarks.into_iter().flatten().flat_map(|remark| [String::new(), remark]));
    lines.extend([String::new(), text::LIMITS.into()]);
    lines.extend(
        report.limits.iter().map(|it| format!("  {} ({}).", text::headline(it), count(it.plan().faults, "fault"))),
    );

    lines.push(String::new());
    lines.extend(text::simplifications(&reading.settings));
    match report.findings.len() {
        0 => lines.extend([format!("{}.", text::nothing_found(report)[0]), text::nothing_found(report)[1].clone()]),
        found => lines.push(format!(
            "{} with up to {}, in {}. Times are simulated. --json has each run's scenario.",
            count(found, "finding"),
            count(report.max_faults, "fault"),
            count(report.plans, "fault plan")
        )),
    }
    lines
}

fn repair_text(input: &Input, report: &Report, finding: &Finding, repair: &Repair) -> Vec<String> {
    let mut lines = vec!["   The smallest change:".to_owned()];
    for change in &repair.changes {
        let [old, new] = text::change(&input.reading, *change);
        lines.extend([format!("     - {old}  ({})", input.source(change.key)), format!("     + {new}")]);
    }

    let rows = text::comparison(finding).into_iter();
    lines.extend(rows.map(|(label, [yours, changed])| format!("     {label}: {yours}, and {changed} with the change")));
    lines.extend(text::also_removes(report, finding).map(|it| format!("     {it}")));
    lines
}

pub(super) fn json(input: &Input, report: &Report) -> Value {
    let settings = &input.reading.settings;
    let setting = |it: &lab_settings::Setting| json!({ "part": it.key.part(), "key": it.key.name(), "value": it.value.to_string(), "source": input.source(it.key) });
    let assumptions = input.assumptions().into_iter().chain(input.notes()).chain(text::simplifications(settings));

    json!({
        "verdict": if report.findings.is_empty() { "nothing-found" } else { "found" },
        "max_faults": report.max_faults,
        "plans": report.plans,
        "seed": SEED,
        "settings": Vec::from_iter(settings.all().iter().map(setting)),
        "assumptions": Vec::from_iter(assumptions),
        "not_simulated": input.reading.not_simulated,
        "findings": Vec::from_iter(report.findings.iter().map(finding_json)),
        "limits": Vec::from_iter(report.limits.iter().map(finding_json)),
    })
}

fn finding_json(finding: &Finding) -> Value {
    let mut value = json!({
        "harm": finding.harm.kind,
        "where": finding.harm.place,
        "plan": finding.plan,
        "faults": finding.plan().faults,
        "records": finding.harm.records,
        "story": Vec::from_iter(finding.narrative.iter().map(|line| format!("{}: {}", tenths(line.at.as_ms()), line.text))),
        "scenario": finding.scenario,
    });
    let Some(repair) = &finding.repair else { return value };

    let mut cost = Map::new();
    if finding.harm.place == lab_break::Place::Log {
        cost.insert("ack_ms".into(), json!([finding.measures.ack_ms, repair.measures.ack_ms]));
        cost.insert("pause_ms".into(), json!([finding.measures.pause_ms, repair.measures.pause_ms]));
    }
    for change in repair.changes.iter().filter(|change| change.key == Key::ReplicationFactor) {
        let numbers = [change.from, change.to].map(|it| it.to_string().parse::<i64>().ok());
        cost.insert("replicas".into(), json!(numbers));
    }

    let set = Map::from_iter(repair.changes.iter().map(|it| (it.key.name().to_owned(), it.to.to_string().into())));
    value["repair"] = json!({ "set": set, "scenario": repair.scenario, "cost": cost });
    value
}
