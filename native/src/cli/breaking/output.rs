//! A report of `break`, for people and as JSON.

use lab_break::{Finding, Report, SEED, Verdict, gap_name, link, shown, text};
use lab_common::text::{capitalize, count, tenths};
use lab_settings::{Gap, Key, Note, Origin, Place, Reading, Setting, Settings};
use serde_json::{Map, Value, json};

/// The address at which `kafka-lab serve` has the page.
const PAGE: &str = "http://127.0.0.1:8080/";

/// A complete search, with what it has read.
pub(super) struct Checked<'a> {
    /// The name of each file.
    pub names: Vec<String>,
    pub reading: Reading,
    pub report: Report,
    /// The names of the findings and gaps that the user accepts.
    pub allowed: &'a [String],
}

impl Checked<'_> {
    pub(super) fn verdict(&self) -> Verdict {
        Verdict::of(&self.reading, &self.report, self.allowed)
    }

    fn places(&self) -> impl Fn(Place) -> String {
        |(file, line)| format!("{}:{line}", self.names[file])
    }

    fn note(&self, note: &Note) -> String {
        note.place.map_or_else(|| note.text.clone(), |place| format!("{}: {}", self.places()(place), note.text))
    }

    /// Returns the findings that the user accepts, or the others.
    fn findings(&self, is_allowed: bool) -> Vec<&Finding> {
        self.report.findings.iter().filter(|finding| self.allowed.contains(&finding.name()) == is_allowed).collect()
    }

    fn is_allowed(&self, gap: &Gap) -> bool {
        self.allowed.contains(&gap_name(gap))
    }

    fn settings_of(&self, finding: Option<&Finding>) -> &Settings {
        &self.reading.subjects[finding.map_or(0, |finding| finding.subjects[0])].settings
    }

    fn assumptions(&self) -> Vec<String> {
        let assumed = Vec::from_iter(shown::assumed(&self.reading).iter().map(|it| text::setting(it.key, it.value)));
        let assumed = (!assumed.is_empty()).then(|| format!("Assumed, not given: {}.", assumed.join(", ")));
        let library =
            self.reading.forms.contains(&"Java properties").then(|| {
                "Properties get the defaults of Java's clients. Name another library with --client.".to_owned()
            });
        assumed.into_iter().chain(library).chain(self.reading.notes.iter().map(|note| self.note(note))).collect()
    }

    fn link(&self) -> String {
        format!("{PAGE}#break={}", link::write(&self.reading, &self.report))
    }

    pub(super) fn text(&self) -> Vec<String> {
        let Self { reading, report, .. } = self;
        let mut lines = self.settings_text();
        let not_simulated = Some(&reading.not_simulated).filter(|it| !it.is_empty());
        lines.extend(
            self.assumptions().into_iter().chain(not_simulated.map(|it| format!("Not simulated: {}.", it.join(", ")))),
        );

        let findings = self.findings(false);
        let changes = Vec::from_iter(findings.iter().map(|finding| self.differences(&[finding], "     ")));
        for (index, finding) in findings.iter().enumerate() {
            let number = index + 1;
            lines.extend([String::new(), format!("{number}. {} ({})", text::headline(finding), text::faults(finding))]);
            let change = match changes[..index].iter().position(|other| *other == changes[index]) {
                Some(same) => vec![format!("   The change of finding {} removes this one too:", same + 1)],
                None => [&["   The smallest change:".into()], &changes[index][..]].concat(),
            };
            lines.extend(self.finding_text(finding, change));
        }

        let mut section = |heading: &str, entries: Vec<String>| {
            if !entries.is_empty() {
                lines.extend([String::new(), heading.into()].into_iter().chain(entries));
            }
        };
        if changes.iter().any(|other| *other != changes[0]) {
            section("All changes together", self.differences(&findings, "  "));
        }

        let gaps = |is_allowed| reading.gaps.iter().filter(move |gap| self.is_allowed(gap) == is_allowed);
        let gap = |gap: &Gap| format!("  {} [{}]", self.note(&gap.note), gap_name(gap));
        let allowed = self.findings(true).into_iter().map(|it| format!("  {}. [{}]", text::headline(it), it.name()));
        section("Not checked", gaps(false).map(gap).collect());
        section("Allowed", allowed.chain(gaps(true).map(gap)).collect());

        let limit = |it: &Finding| format!("  {} ({}).", text::headline(it), count(it.plan().faults, "fault"));
        section(text::LIMITS, report.limits.iter().map(limit).collect());

        lines.push(String::new());
        lines.extend(text::automatic_commits(reading, report).into_iter().chain(shown::simplifications(reading)));
        lines.extend([format!("With `kafka-lab serve`, this link shows the result: {}", self.link()), String::new()]);
        lines.extend(self.conclusion());
        lines
    }

    fn settings_text(&self) -> Vec<String> {
        let mut lines = vec!["Settings".to_owned()];
        let sections = shown::sections(&self.reading, self.report.max_faults);
        for section in &sections {
            let settings = &section.subject.settings;
            let part: &str = section.part.into();
            let is_named = section.sources.iter().any(|&index| self.reading.sources[index].name.is_some());
            let has_peers =
                section.sources.len() > 1 || sections.iter().filter(|it| it.part == section.part).count() > 1;
            if !section.sources.is_empty() && (is_named || has_peers) {
                lines.push(format!(" {}", capitalize(&shown::sources(&self.reading, section.sources, &self.places()))));
            }

            for &Setting { key, value, .. } in section.settings.iter().filter(|it| it.origin != Origin::Assumed) {
                let origin = shown::origin(settings, key, &self.places());
                let in_runs = shown::in_runs(settings, key, self.report.max_faults).map(|it| format!("; {it}"));
                lines.push(format!(
                    "  {part:9} {:44} {origin}{}",
                    text::setting(key, value),
                    in_runs.unwrap_or_default()
                ));
            }
        }
        lines
    }

    fn finding_text(&self, finding: &Finding, change: Vec<String>) -> Vec<String> {
        let causes = shown::causes(&self.reading, finding);
        let mut lines = Vec::new();
        if !causes.is_empty() {
            lines.push(format!("   In the {}", shown::sources(&self.reading, &causes, &self.places())));
        }
        lines.extend(finding.narrative.iter().map(|line| format!("   {:>7}  {}", tenths(line.at.as_ms()), line.text)));

        lines.extend(change);
        let rows = text::comparison(finding).into_iter();
        lines.extend(
            rows.map(|(label, [yours, changed])| format!("     {label}: {yours}, and {changed} with the change")),
        );
        lines.extend(text::repair_notes(&self.report, finding).iter().map(|it| format!("     {it}")));

        lines.push(format!("   {}", shown::chaos_lead(finding.plan())));
        lines.push(format!("     {}", shown::chaos(self.settings_of(Some(finding)), Some(finding.plan()))));
        lines.push(format!("   Accept it with --allow {}", finding.name()));
        lines
    }

    fn differences(&self, findings: &[&Finding], indent: &str) -> Vec<String> {
        let differences = shown::differences(&self.reading, findings.iter().copied(), &self.places());
        let lines = |it: shown::Difference| {
            [format!("{indent}- {}  ({})", it.old, it.origins.join(", ")), format!("{indent}+ {}", it.new)]
        };
        differences.into_iter().flat_map(lines).collect()
    }

    fn conclusion(&self) -> Vec<String> {
        let Self { reading, report, .. } = self;
        let verdict = self.verdict();
        if verdict == Verdict::Found {
            return vec![format!(
                "{} with up to {}, in {}. Times are simulated. --json has each run's scenario.",
                count(self.findings(false).len(), "finding"),
                count(report.max_faults, "fault"),
                count(report.plans, "fault plan")
            )];
        }

        let [title, caveat] = text::without_findings(reading, report, verdict);
        let has_allowed = !report.findings.is_empty() || reading.gaps.iter().any(|gap| self.is_allowed(gap));
        let next = match verdict {
            Verdict::Incomplete => {
                "Follow the advice under \"Not checked\", or accept a line with --allow and its name.".into()
            }
            _ => format!("Check your code with: {}", shown::chaos(self.settings_of(None), None)),
        };
        vec![format!("{title}{}.", if has_allowed { ", apart from what you allowed" } else { "" }), caveat, next]
    }

    pub(super) fn json(&self) -> Value {
        let Self { reading, report, .. } = self;
        let findings = self.findings(false);
        let checked = |section: &shown::Section| {
            let settings = section.settings.iter().map(|it| self.setting_json(&section.subject.settings, it));
            json!({ "part": section.part, "sources": self.sources_json(section.sources), "settings": Vec::from_iter(settings) })
        };
        let gap = |gap: &Gap| json!({ "name": gap_name(gap), "reason": self.note(&gap.note), "allowed": self.is_allowed(gap) });
        let change = |it: shown::Difference| json!({ "old": it.old, "new": it.new, "sources": it.origins });

        let settings = self.settings_of(report.findings.first());
        let in_runs = settings.all().iter().filter_map(|it| {
            Some(format!(
                "{} {}.",
                text::setting(it.key, it.value),
                shown::in_runs(settings, it.key, report.max_faults)?
            ))
        });
        let assumptions = self.assumptions().into_iter().chain(shown::simplifications(reading)).chain(in_runs);
        json!({
            "verdict": self.verdict(),
            "max_faults": report.max_faults,
            "plans": report.plans,
            "seed": SEED,
            "link": self.link(),
            "settings": Vec::from_iter(settings.all().iter().map(|it| self.setting_json(settings, it))),
            "checked": Vec::from_iter(shown::sections(reading, report.max_faults).iter().map(checked)),
            "unchecked": Vec::from_iter(reading.gaps.iter().map(gap)),
            "assumptions": Vec::from_iter(assumptions),
            "not_simulated": reading.not_simulated,
            "changes": Vec::from_iter(shown::differences(reading, findings.iter().copied(), &self.places()).into_iter().map(change)),
            "findings": Vec::from_iter(findings.iter().map(|it| self.finding_json(it))),
            "allowed": Vec::from_iter(self.findings(true).iter().map(|it| self.finding_json(it))),
            "limits": Vec::from_iter(report.limits.iter().map(|it| self.finding_json(it))),
        })
    }

    fn sources_json(&self, indexes: &[usize]) -> Vec<String> {
        indexes.iter().map(|&index| shown::source(&self.reading.sources[index], &self.places())).collect()
    }

    fn setting_json(&self, settings: &Settings, &Setting { key, value, .. }: &Setting) -> Value {
        let source = shown::origin(settings, key, &self.places());
        let mut json = json!({ "part": key.part(), "key": key.name(), "value": value.to_string(), "source": source });
        if let Some(in_runs) = shown::in_runs(settings, key, self.report.max_faults) {
            json["in_runs"] = in_runs.into();
        }
        json
    }

    fn finding_json(&self, finding: &Finding) -> Value {
        let mut value = json!({
            "name": finding.name(),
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
        value["sources"] = self.sources_json(&shown::causes(&self.reading, finding)).into();
        value["chaos"] = shown::chaos(self.settings_of(Some(finding)), Some(finding.plan())).into();
        value
    }
}
