//! Reads and validates a question template: its variables, lines, options and pinned case.

use lab_common::sorted::SortedSet;
use lab_sim::{goal::Expr, sim::Scenario};
use toml::Spanned;

use super::{AnsweredBy, Choice, Pinned, Template, reader::Reader};
use crate::{
    format::raw::{RawOption, RawPinned, RawQuiz},
    interview::{coverage, follow_key},
    questions::{
        output::Command,
        quiz::{evidence_key, when_key},
        reply::Kind,
    },
};

impl Reader<'_> {
    #[expect(clippy::too_many_lines, reason = "one part of the question after another")]
    pub(super) fn template(
        &mut self,
        raw: RawQuiz,
        scenario: &str,
        facts: &[String],
        quizzes: &SortedSet<String>,
    ) -> Option<Template> {
        let source = self.quiz;
        if raw.cluster.is_some() {
            self.report(source, &raw.name, "`cluster` is valid only in lessons/cluster-quiz", "remove it");
        }
        let when = raw.when.as_ref().and_then(|when| {
            self.section(source, when, &when_key(raw.name.get_ref()), facts);
            self.expr(source, when, facts)
        });
        let draw = self.definitions(source, &raw.draw, facts);
        let mut names: Vec<String> = facts.iter().cloned().chain(draw.iter().map(|(n, _)| n.clone())).collect();
        let lets = self.definitions(source, &raw.lets, &names);
        names.extend(lets.iter().map(|(n, _)| n.clone()));
        for line in &raw.lines {
            self.line(source, line, &names, quizzes);
        }
        let answer = raw.answer.as_ref().and_then(|answer| self.expr(source, answer, &names));
        let expects = raw.expects.as_ref().and_then(|expects| self.expr(source, expects, &names));
        // The `answer` option is always the right one, so pinning only its name verifies nothing.
        let is_unverified = raw.expects.is_none() && raw.pinned.as_ref().is_some_and(|case| case.text.is_none());
        if raw.answer.is_some() && is_unverified && !self.predates_expects {
            let cure = "add expects = 'EXPRESSION', or `text` under [quiz.pinned]";
            self.report(source, &raw.name, "the computed answer has no expected value", cure);
        }
        let key = format!("quiz.{}", raw.name.get_ref());
        let mut with_value = names.clone();
        with_value.push("value".into());
        self.section(source, &raw.name, &key, &with_value);
        let evidence = self.evidence(&raw, &names, &with_value);
        let mut options = Vec::new();
        let mut labels: Vec<&str> = raw.options.iter().map(|o| o.name.get_ref().as_str()).collect();
        if raw.answer.is_some() {
            labels.push("answer");
        }
        if raw.among.is_some() {
            labels.push("other");
        }
        for label in labels {
            if self.words.has(&key) && crate::questions::quiz::label(&self.words, &key, label).is_none() {
                let line = self.words.line(&key);
                let problem = format!("option {label:?} has no text");
                let cure = format!("add the line \"- {label}: option text | why it is right or wrong\"");
                self.troubles.push(self.english.at_line(line, problem, cure));
            }
        }
        let kind = self.kind(&raw);
        let among = raw.among.as_ref().and_then(|among| self.expr(source, among, &names));
        let output = raw.output.as_ref().and_then(|line| {
            let read = Command::read(line.get_ref());
            read.map_err(|cure| self.report(source, line, "`output` does not support this command", cure)).ok()
        });
        for option in raw.options {
            self.check_option_keys(&option, kind, raw.answer.is_some());
            let at = option.at.as_ref().and_then(|e| self.expr(source, e, &names));
            let value = option.value.as_ref().and_then(|e| self.expr(source, e, &names));
            let holds = option.holds.as_ref().and_then(|e| self.expr(source, e, &names));
            let claims = option.claims.as_ref().and_then(|e| self.expr(source, e, &names));
            options.push(Choice { name: option.name.into_inner(), value, holds, at, claims });
        }
        let at_end = match raw.at.as_ref().map(|at| at.get_ref().as_str()) {
            None | Some("start") => false,
            Some("end") => true,
            Some(other) => {
                let at = raw.at.as_ref()?;
                self.report(source, at, format!("invalid `at` value {other:?}"), "write start or end");
                false
            }
        };
        if !["B", "I", "A"].contains(&raw.level.get_ref().as_str()) {
            self.report(source, &raw.level, format!("there is no level {:?}", raw.level.get_ref()), "write B, I or A");
        }
        if let Some(follow) = &raw.follow {
            self.section(source, follow, &follow_key(raw.name.get_ref()), &[]);
            if let Err(error) = Scenario::parse(&format!("{scenario},{}", follow.get_ref())) {
                self.report(source, follow, error, "fix the setting in `follow`");
            }
            if at_end {
                let cure = "ask it at the start, or remove `follow`";
                self.report(source, follow, "a question with at = \"end\" cannot have a follow-up", cure);
            }
        }
        for id in raw.covers.iter().chain(&raw.touches) {
            if coverage::interview_question(id.get_ref()).is_none() {
                self.report(
                    source,
                    id,
                    format!("unknown question id {}", id.get_ref()),
                    "use an id from lessons/asked.md",
                );
            }
        }
        let answered_by = match (raw.pinned, raw.source) {
            (Some(pinned), None) => AnsweredBy::Kafka(self.pinned(pinned, &names, &options)?),
            (None, Some(text)) if raw.lines.is_empty() => AnsweredBy::Source(text),
            (None, None) => {
                let is_where = Expr::parse("false", &[]).ok()?;
                AnsweredBy::Kafka(Pinned {
                    is_where,
                    right: Vec::new(),
                    text: None,
                    asked: String::new(),
                    said: String::new(),
                })
            }
            _ => {
                let problem = "a question with `source` has neither `do` nor [quiz.pinned]";
                let cure = "remove `source` if the cluster can answer it";
                self.report(source, &raw.name, problem, cure);
                return None;
            }
        };
        Some(Template {
            name: raw.name.into_inner(),
            concept: raw.concept,
            level: raw.level.into_inner(),
            at_end,
            covers: raw.covers.into_iter().map(Spanned::into_inner).collect(),
            touches: raw.touches.into_iter().map(Spanned::into_inner).collect(),
            when,
            draw,
            lets,
            lines: raw.lines.into_iter().map(Spanned::into_inner).collect(),
            follow: raw.follow.map(Spanned::into_inner),
            answer,
            evidence,
            expects,
            kind,
            among,
            output,
            code: raw.code,
            options,
            answered_by,
        })
    }

    fn evidence(&mut self, raw: &RawQuiz, names: &[String], placeholders: &[String]) -> Vec<Expr> {
        if let Some(first) = raw.evidence.first() {
            let key = evidence_key(raw.name.get_ref());
            self.section(self.quiz, first, &key, placeholders);
            if self.words.has(&key) && self.words.items(&key).len() != raw.evidence.len() {
                let cure = format!("write one \"- sentence\" for each under ## {key}");
                self.report(self.quiz, first, "the evidence and its sentences differ in number", cure);
            }
        }
        raw.evidence.iter().filter_map(|text| self.expr(self.quiz, text, names)).collect()
    }

    /// Reads a quiz question's `[quiz.pinned]` table: a condition on the cluster's state, and real Apache Kafka's
    /// answer in that state. The condition may use the variables in `names`. Returns `None` if it cannot be parsed.
    fn pinned(&mut self, raw: RawPinned, names: &[String], options: &[Choice]) -> Option<Pinned> {
        for right in &raw.right {
            let known = options.iter().any(|o| o.name == *right.get_ref()) || right.get_ref() == "answer";
            if !known {
                let problem = format!("there is no option {:?}", right.get_ref());
                self.report(self.quiz, right, problem, "use an option's name, or \"answer\"");
            }
        }
        Some(Pinned {
            is_where: self.expr(self.quiz, &raw.is_where, names)?,
            right: raw.right.into_iter().map(Spanned::into_inner).collect(),
            text: raw.text,
            asked: raw.asked,
            said: raw.said,
        })
    }

    /// Reads the question's answer format, such as single choice or number, and reports any TOML keys that do not suit
    /// that format.
    fn kind(&mut self, raw: &RawQuiz) -> Kind {
        let Some(name) = &raw.kind else { return if raw.many { Kind::Many } else { Kind::default() } };
        let Some(kind) = Kind::named(name.get_ref()) else {
            let known = Kind::ALL.map(|(name, _)| name).join(", ");
            self.report(self.quiz, name, "unknown question kind", format!("write one of {known}"));
            return Kind::default();
        };
        let (has, cure) = match kind {
            Kind::Number => (raw.answer.is_some(), "add a numeric answer = '...'"),
            Kind::Stage => {
                (raw.answer.is_some() && raw.among.is_some(), "add answer = 'NODE' and among = 'LIST OF NODES'")
            }
            Kind::Order => (raw.answer.is_none(), "remove `answer`, and give each option an `at` time"),
            Kind::One | Kind::Many | Kind::Words => (true, ""),
        };
        if !has {
            self.report(self.quiz, name, "the question's keys do not match its kind", cure);
        }
        kind
    }

    /// Reports a problem unless this answer option in `quiz.toml` has the one key that its question needs.
    ///
    /// That key is `at` (an event's time) for an ordering question, and otherwise `holds` (when the option is correct).
    /// If the question computes its own answer (`has_answer`), it may instead be `value`, a wrong answer to offer.
    fn check_option_keys(&mut self, option: &RawOption, kind: Kind, has_answer: bool) {
        let given = [&option.value, &option.holds, &option.at].map(Option::is_some);
        let (expected, cure) = match kind {
            Kind::Order => (given == [false, false, true], "give it only a time: at = 'first(...).at_us'"),
            _ if has_answer => (!given[2] && given[0] != given[1], "give it either `value` or `holds`"),
            _ => (given == [false, true, false], "give it only a `holds` condition"),
        };
        if !expected {
            self.report(self.quiz, &option.name, "the option's keys do not match the question's kind", cure);
        }
    }
}
