//! Tells a run: the plan's steps, their effects as the Sandbox narrates them, and the end.

use lab_common::{order::Order, time::Time};
use lab_diagnosis::narrative::Narratives;

use crate::{
    NarrativeLine,
    run::{self, Run},
};

/// The most effects in a narrative, beside its actions and its end.
const MAX_EFFECTS: usize = 3;
/// The time after the end in which the narratives learn of it.
const SETTLE_MS: u64 = 500;

/// Returns the narrative of `run` up to the time `end`, at which it closes with the sentence `ending`.
pub(crate) fn narrate(run: &Run, end: Time, ending: String) -> Result<Vec<NarrativeLine>, String> {
    let mut world = run::world(&run.scenario)?;
    let mut narratives = Narratives::default();
    run::advance(&mut world, end.plus_ms(SETTLE_MS), &mut |event| narratives.observe(event))?;

    let view = world.view();
    let mut effects = Vec::new();
    for narrative in narratives.at(&view, run.steps[0].at, &run::partition()) {
        // The plan tells the action and the wait that it begins, and the history checker counts the harm.
        let is_planned = |at: Time| run.steps.iter().any(|step| step.at == at);
        let harms = Vec::from_iter(narrative.harms.iter().map(|harm| harm.text(&view)));

        for step in narrative.steps.iter().filter(|it| it.at <= end && !is_planned(it.at) && !harms.contains(&it.text))
        {
            let first_sentence = step.text.split_inclusive(". ").next().unwrap_or_default().trim_end();
            effects.push(NarrativeLine { at: step.at, text: first_sentence.into(), is_action: false });
        }
    }

    // The latest effects lead to the end.
    effects.order_by_key(|line| line.at);
    // Two narratives can each tell the same event, such as the end of a rebalance.
    effects.dedup_by(|a, b| a.at == b.at && a.text.split(' ').take(3).eq(b.text.split(' ').take(3)));
    let mut lines = Vec::from_iter(run.steps.iter().filter(|step| step.at <= end).cloned());
    lines.extend(effects.split_off(effects.len().saturating_sub(MAX_EFFECTS)));
    lines.order_by_key(|line| line.at);

    lines.push(NarrativeLine { at: end, text: ending, is_action: false });
    Ok(lines)
}
