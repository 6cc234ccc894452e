//! Checks that each pin names a group or consumer of the lesson. A misspelled one would just not be drawn.

use lab_common::sorted::SortedSet;

use super::Check;
use crate::{format::model::Lesson, step, step::StepRun};

/// The pins seen in all runs of a lesson. A pin may be empty in some runs, as before its consumer has started.
#[derive(Default)]
pub(super) struct Pins {
    /// The place of each pin in `lesson.toml`, and the pin with its values filled in.
    declared: SortedSet<(String, String)>,
    groups: SortedSet<String>,
    consumers: SortedSet<String>,
}

impl Pins {
    pub(super) fn observe(&mut self, lesson: &Lesson, run: &StepRun) {
        let step = &lesson.steps[run.step];
        for pin in step::of(step).into_iter().flat_map(|spec| &spec.pins) {
            self.declared.insert((format!("step.{}.pin.{pin}", step.name), run.plan.opening.variables.fill(pin)));
        }

        for view in [run.premise.progress.evidence.view(), run.ending.progress.evidence.view()] {
            self.groups.extend(view.groups().into_iter().map(|group| group.id));
            self.groups.extend(view.consumers().filter_map(|consumer| consumer.group_id.clone()));
            self.consumers.extend(view.consumers().map(|consumer| consumer.name.clone()));
        }
    }
}

impl Check<'_> {
    pub(super) fn report_unknown_pins(&mut self) {
        let Pins { declared, groups, consumers } = std::mem::take(&mut self.pins);
        for (place, pin) in &declared {
            let pin = pin.trim_start_matches("was:");
            let (kind, name) = pin.split_once(':').unwrap_or((pin, ""));
            let (noun, known) = match kind {
                "committed" | "share-start" => ("group", &groups),
                "position" => ("consumer", &consumers),
                _ => continue,
            };

            let known = Vec::from_iter(known.iter().map(String::as_str));
            if !known.contains(&name) {
                let cure = match known[..] {
                    [] => "add one to the scenario".to_owned(),
                    _ => format!("use one of {}", known.join(", ")),
                };
                self.report(place, "", format!("the pin {pin} names no {noun} of this lesson"), cure);
            }
        }
    }
}
