//! Fuzzes the page's cluster builder: a starting template, then random choices from its form. Each cluster must either
//! serve, or be rejected before it runs with a message that names the choice to change.

use lab_common::random::index;

use super::Outcome;
use crate::sim::{Draft, World, starts, trial};

/// How long the fuzzer runs each generated cluster with its scheduled faults and the invariant checks, in simulated
/// time. This excludes the earlier trial run, which only shows that the cluster works.
const WATCHED_MS: u64 = 20_000;

/// Generates a random cluster definition as a user of the web page's cluster builder might: picks a template, then
/// makes up to nine random edits in the form.
pub(super) fn generate(seed: u64) -> Draft {
    let mut rng = fastrand::Rng::with_seed(seed ^ 0xB_17);
    let all: Vec<&str> = starts().map(|(_, text)| text).collect();
    let mut draft = Draft::new(all[index(&mut rng, all.len())]);
    for _ in 0..rng.u8(1..10) {
        let before = draft.clone();
        let line = index(&mut rng, draft.lines().len());
        match rng.u8(..10) {
            0 => {
                let kinds = ["topic", "producer", "consumer", "traffic", "load", "accident"];
                draft.add(kinds[index(&mut rng, kinds.len())]);
            }
            1 if line > 0 => draft.remove(line),
            _ => {
                let choices = &draft.lines()[line].choices;
                if choices.is_empty() {
                    continue;
                }
                let choice = choices[index(&mut rng, choices.len())].clone();
                let mut values: Vec<String> = choice.values().into_iter().map(String::from).collect();
                if let (true, Ok(number)) = (values.is_empty(), choice.value.parse::<i64>()) {
                    let near = [number / 10, number / 2, number.saturating_mul(2), number.saturating_mul(10), 0, 1];
                    values.extend(near.map(|number| number.to_string()));
                }
                values.push(choice.default);
                draft.choose(line, choice.key, Some(&values[index(&mut rng, values.len())]));
            }
        }
        // Most users undo a choice that the form reports as invalid.
        if draft.wrong().is_some() && rng.u8(..20) > 0 {
            draft = before;
        }
    }
    draft
}

pub(super) fn run(seed: u64, options: &str) -> Outcome {
    let text = format!("{}{options}{}", generate(seed).text().trim_end(), super::safeguards(seed, options));
    let nothing = Outcome {
        seed,
        scenario: text.replace('\n', ","),
        actions: Vec::new(),
        faults: 0,
        sim_ms: 0,
        frames: 0,
        acknowledged: 0,
        records_lost: 0,
        exemptions: Vec::new(),
        hash: 0,
        violations: Vec::new(),
        link: String::new(),
    };
    let session = match trial::begin(&text, seed) {
        Ok(session) => session,
        Err(why) => {
            let names_none = why.contains(trial::NO_CHOICE);
            let broken = names_none.then(|| format!("a refusal says what to change: {why}"));
            return Outcome { violations: broken.into_iter().collect(), faults: 1, ..nothing };
        }
    };
    let mut world = match World::from_session(&session) {
        Ok(world) => world,
        Err(why) => return Outcome { violations: vec![format!("what serves opens: {why}")], ..nothing },
    };
    world.run_for(WATCHED_MS);
    Outcome {
        scenario: session.scenario.clone(),
        sim_ms: world.now().as_ms(),
        frames: world.frames_delivered(),
        acknowledged: world.acknowledged(),
        records_lost: world.records_lost(),
        hash: world.hash(),
        violations: world.violations().to_vec(),
        link: session.to_link(),
        ..nothing
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Checks that each randomly built cluster either works or is rejected with a message that says what to change. The
    /// environment variable `BUILDS` sets the number of clusters. For a large number, use `kafka-lab fuzz --scenario
    /// built` in a release build instead.
    #[test]
    fn what_is_built_serves_or_says_what_to_change() {
        let builds = std::env::var("BUILDS").ok().and_then(|text| text.parse().ok()).unwrap_or(8);
        let outcomes: Vec<Outcome> = (0..builds).map(|seed| run(seed, "")).collect();
        for outcome in &outcomes {
            let (seed, text) = (outcome.seed, &outcome.scenario);
            assert!(outcome.violations.is_empty(), "{seed}: {:?}\n{text}\n{}", outcome.violations, outcome.link);
        }
        let serve = outcomes.iter().filter(|outcome| outcome.frames > 0).count() as u64;
        println!("{serve} of {builds} serve, the others say what to change");
        assert!(serve > 0, "none of {builds} serve");
    }
}
