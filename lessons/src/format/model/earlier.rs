//! Reads what-if tables and side diagrams, which only lessons in the formats of 0.3.0 and 0.4.0 have.
//!
//! `docs/reference/lesson-format.md` describes those formats.

use lab_common::sorted::SortedSet;
use lab_sim::sim::Scenario;
use toml::Spanned;

use super::reader::Reader;
use crate::{
    format::raw::{RawFigure, RawRun, RawWhatIf, Text},
    run::what_if::{Better, Figure, Run, WhatIf},
};

/// The labels of the lines in a diagram's section.
const DIAGRAM_LABELS: [&str; 3] = ["box", "down", "up"];

impl Reader<'_> {
    /// Checks the section of the diagram `name`, and returns its key.
    pub(super) fn diagram(&mut self, name: &Text, names: &[String]) -> String {
        let key = format!("diagram.{}", name.get_ref());
        self.section(self.lesson, name, &key, names);
        self.check_labels(&key, &DIAGRAM_LABELS, &["box"]);
        let malformed = self.words.labels(&key, "box").filter(|text| text.split(" | ").count() != 3);
        let cure = "write \"- box: name | Title | Detail\"";
        let found = malformed.map(|text| (format!("the box {text:?} does not have three fields"), cure.into()));
        self.report_words(&key, found.collect());
        key
    }

    pub(super) fn what_if(&mut self, raw: &Spanned<RawWhatIf>, scenario: &str, names: &[String]) -> Option<WhatIf> {
        let (source, at) = (self.lesson, Spanned::new(raw.span(), String::new()));
        let RawWhatIf { lines, runs, figures } = raw.get_ref();
        let ([left, right], false) = (&runs[..], figures.is_empty()) else {
            self.report(
                source,
                &at,
                "a what-if needs two runs and a figure",
                "write [[what_if.run]] twice, and [[what_if.figure]]",
            );
            return None;
        };
        self.section(source, &at, "what-if", names);
        let labels = runs.iter().map(|run| &run.name).chain(figures.iter().map(|figure| &figure.name));
        let labels: Vec<&str> = labels.map(|name| name.get_ref().as_str()).collect();
        self.check_labels("what-if", &labels, &labels);
        let runs = [left, right].map(|run| self.run(run, lines, scenario, names));
        let figures = figures.iter().filter_map(|figure| self.figure(figure, &runs, names)).collect();
        Some(WhatIf { runs, figures })
    }

    fn run(&mut self, run: &RawRun, shared: &[Text], scenario: &str, names: &[String]) -> Run {
        if let Some(setting) = &run.setting
            && let Err(error) = Scenario::parse(&format!("{scenario},{}", setting.get_ref()))
        {
            self.report(self.lesson, setting, error, "write a setting as in a scenario");
        }
        let lines = run.lines.iter().chain(shared);
        lines.clone().for_each(|line| self.line(self.lesson, line, names, &SortedSet::new()));
        let text = |text: &Text| text.get_ref().clone();
        Run { name: text(&run.name), setting: run.setting.as_ref().map(text), lines: lines.map(text).collect() }
    }

    fn figure(&mut self, raw: &RawFigure, runs: &[Run; 2], names: &[String]) -> Option<Figure> {
        let is_duration = raw.unit.as_ref().and_then(|unit| self.one_of(unit, &["ms"])).is_some();
        let better = raw.better.as_ref().and_then(|better| self.one_of(better, &["lower", "higher"]));
        let favours = raw.favours.as_ref().and_then(|run| self.one_of(run, &[&runs[0].name, &runs[1].name]));
        Some(Figure {
            name: raw.name.get_ref().clone(),
            value: self.expr(self.lesson, &raw.value, names)?,
            is_peak: raw.peak,
            is_duration,
            better: better.map(|index| [Better::Lower, Better::Higher][index]),
            favours,
        })
    }
}
