//! Answer formats and grading. The page and `lesson check` grade with the same function.

use lab_common::order::Order as _;

use crate::questions::quiz::{AnswerOption, Question};

/// A question's answer format. [`Kind::ALL`] lists the names used in `quiz.toml`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Kind {
    /// Single choice: the learner selects one option.
    #[default]
    One,
    /// Multiple choice: the learner must select every correct option and no other.
    Many,
    /// The learner answers by typing a number.
    Number,
    /// The learner answers by putting events in chronological order.
    Order,
    /// The learner answers by selecting a node, such as a broker, in the cluster diagram.
    Stage,
    /// A free-text answer. Afterwards, the learner ticks the key points that the answer covered.
    Words,
}

impl Kind {
    pub const ALL: [(&str, Self); 6] = [
        ("one", Self::One),
        ("many", Self::Many),
        ("number", Self::Number),
        ("order", Self::Order),
        ("stage", Self::Stage),
        ("words", Self::Words),
    ];

    pub(crate) fn named(name: &str) -> Option<Self> {
        Self::ALL.iter().find(|(known, _)| *known == name).map(|(_, kind)| *kind)
    }

    /// Whether the learner may select more than one option in this answer format.
    pub fn takes_several(self) -> bool {
        matches!(self, Self::Many | Self::Words)
    }
}

/// A learner's answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reply {
    /// The indices of the answer options that the learner selected. For a question that asks to put options in order,
    /// the indices are in the learner's order.
    Options(Vec<usize>),
    Number(i64),
}

impl Question {
    pub fn is_right(&self, reply: &Reply) -> bool {
        match (self.kind, reply) {
            (Kind::Number, Reply::Number(typed)) => self.options.iter().any(|o| o.right && o.number == Some(*typed)),
            (Kind::Order, Reply::Options(order)) => *order == self.in_order(),
            (Kind::Number, Reply::Options(_)) | (_, Reply::Number(_)) => false,
            (_, Reply::Options(chosen)) => {
                self.options.iter().enumerate().all(|(i, option)| option.right == chosen.contains(&i))
            }
        }
    }

    /// For a question that asks to put events in order, returns the correct order: the option indices sorted by event
    /// time.
    pub fn in_order(&self) -> Vec<usize> {
        let mut order: Vec<usize> = (0..self.options.len()).collect();
        order.order_by_key(|i| self.options[*i].number);
        order
    }

    /// Returns the reply that answers this question correctly.
    pub fn right(&self) -> Reply {
        let right = |offer: &&AnswerOption| offer.right;
        match self.kind {
            Kind::Number => Reply::Number(self.options.iter().find(right).and_then(|o| o.number).unwrap_or_default()),
            Kind::Order => Reply::Options(self.in_order()),
            _ => Reply::Options((0..self.options.len()).filter(|i| self.options[*i].right).collect()),
        }
    }

    /// Returns sample replies that must be graded as wrong, for testing the grading. Each is close to the correct
    /// reply: a wrong option or number, one option too many or too few, or two adjacent events swapped.
    pub(crate) fn wrong(&self) -> Vec<Reply> {
        let all = 0..self.options.len();
        match (self.kind, self.right()) {
            (Kind::Number, _) => {
                self.options.iter().filter(|o| !o.right).filter_map(|o| o.number).map(Reply::Number).collect()
            }
            (Kind::Order, Reply::Options(order)) => {
                let swapped = |i: usize| {
                    let mut order = order.clone();
                    order.swap(i, i + 1);
                    Reply::Options(order)
                };
                (0..order.len().saturating_sub(1)).map(swapped).collect()
            }
            (kind, Reply::Options(right)) if kind.takes_several() => {
                // Select one option too many, or one too few.
                let other = |i: usize| {
                    let mut chosen: Vec<usize> = right.iter().copied().filter(|chosen| *chosen != i).collect();
                    if chosen.len() == right.len() {
                        chosen.push(i);
                    }
                    Reply::Options(chosen)
                };
                all.map(other).collect()
            }
            _ => all.filter(|i| !self.options[*i].right).map(|i| Reply::Options(vec![i])).collect(),
        }
    }

    /// Checks that this generated question can be shown and graded, and returns the reason if not.
    ///
    /// An ordering question needs at least three events at distinct times. Any other question needs at least one wrong
    /// option, and exactly one correct option unless its format allows several. All placeholders in the texts must have
    /// values.
    pub(crate) fn is_clear(&self) -> Result<(), String> {
        let names = |expected: bool| {
            let named = self.options.iter().filter(|offer| offer.right == expected).map(|offer| offer.name.as_str());
            named.collect::<Vec<_>>().join(", ")
        };
        let right = self.options.iter().filter(|offer| offer.right).count();
        let wrong = self.options.len() - right;
        if self.kind == Kind::Order {
            let times: Vec<_> = self.in_order().into_iter().map(|i| self.options[i].number).collect();
            if times.len() < 3 || times.contains(&None) || times.windows(2).any(|pair| pair[0] == pair[1]) {
                return Err(format!("an ordering question needs at least three events at distinct times: {times:?}"));
            }
        } else if right == 0 || right > 1 && !self.kind.takes_several() || wrong == 0 {
            let [right, wrong] = [true, false].map(names);
            return Err(format!(
                "the question needs one right option and at least one wrong one: right [{right}], wrong [{wrong}]"
            ));
        }
        if matches!(self.kind, Kind::Number | Kind::Stage) && self.options.iter().any(|offer| offer.number.is_none()) {
            return Err("an option's value is not a number".into());
        }
        let texts = self.options.iter().flat_map(|offer| [&offer.text, &offer.why]).chain([&self.stem]);
        match texts.into_iter().find(|text| text.contains('…')) {
            Some(text) => Err(format!("a value is missing in: {text}")),
            None => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn question(kind: Kind, options: &[(bool, i64)]) -> Question {
        let offer = |(right, number): &(bool, i64)| AnswerOption {
            name: number.to_string(),
            text: String::new(),
            right: *right,
            why: String::new(),
            number: Some(*number),
        };
        Question { kind, options: options.iter().map(offer).collect(), ..Question::default() }
    }

    #[test]
    fn the_right_answer_is_right_and_its_neighbours_are_not() {
        for (_, kind) in Kind::ALL {
            let options = match kind {
                Kind::Order => vec![(true, 30), (true, 10), (true, 20)],
                _ if kind.takes_several() => vec![(true, 1), (false, 2), (true, 3)],
                _ => vec![(false, 1), (true, 2), (false, 3)],
            };
            let question = question(kind, &options);
            assert_eq!(question.is_clear(), Ok(()), "{kind:?}");
            assert!(question.is_right(&question.right()), "{kind:?}");
            let wrong = question.wrong();
            assert!(wrong.len() >= 2, "{kind:?}: {wrong:?}");
            assert!(!wrong.iter().any(|reply| question.is_right(reply)), "{kind:?}: {wrong:?}");
        }
    }

    #[test]
    fn what_happens_at_once_has_no_order() {
        assert!(question(Kind::Order, &[(true, 1), (true, 2), (true, 2)]).is_clear().is_err());
        assert!(question(Kind::Order, &[(true, 1), (true, 2)]).is_clear().is_err());
    }
}
