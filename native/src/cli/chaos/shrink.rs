//! Finds the fewest faults with which a failure still occurs, by delta debugging.

use lab_grader::report::{EventKind, RoundReport};

use crate::base::failure::Outcome;

/// The most runs that one search makes, since each takes as long as the application needs to start and catch up.
const MAX_RUNS: usize = 8;

/// Returns the index of the fault that the explanation of the first violation points to.
pub(super) fn suspect(round: &RoundReport) -> Option<usize> {
    let mut events = round.violations.first()?.steps.iter().filter_map(|step| round.events.get(step.event));
    let fault = events.clone().find(|event| event.kind == EventKind::Fault);
    let at_ms = fault.or(events.next_back())?.at_ms;
    round.faults.iter().rposition(|fault| fault.at_ms <= at_ms)
}

/// Returns the shortest part of `faults` that was found to fail, which is all of them if no other was.
pub(super) fn shrink<F: Copy + PartialEq>(
    faults: &[F],
    suspect: Option<usize>,
    mut fails: impl FnMut(&[F]) -> Outcome<bool>,
) -> Outcome<Vec<F>> {
    let mut best = faults.to_vec();
    let mut tried = vec![best.clone()];
    let mut is_failing = |candidate: &[F]| {
        if tried.len() > MAX_RUNS || tried.iter().any(|it| it == candidate) {
            return Ok(false);
        }
        tried.push(candidate.to_vec());
        fails(candidate)
    };
    if let Some(index) = suspect
        && is_failing(&faults[index..=index])?
    {
        best = vec![faults[index]];
    }
    let mut size = best.len().div_ceil(2);
    while size > 0 {
        // Later faults are dropped first, because those after the violation cannot have caused it.
        let mut end = best.len();
        while end > 0 {
            let start = end.saturating_sub(size);
            let candidate = [&best[..start], &best[end..]].concat();
            if is_failing(&candidate)? {
                best = candidate;
            }
            end = start;
        }
        size = if size == 1 { 0 } else { size.div_ceil(2) };
    }
    Ok(best)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the result for a failure that needs the faults in `needed`, and the number of runs.
    fn search(faults: &str, suspect: Option<usize>, needed: &str) -> (String, usize) {
        let mut runs = 0;
        let fails = |candidate: &[u8]| {
            runs += 1;
            Ok(needed.bytes().all(|fault| candidate.contains(&fault)))
        };
        let Ok(found) = shrink(faults.as_bytes(), suspect, fails) else { panic!("no run has an error") };
        (String::from_utf8(found).unwrap(), runs)
    }

    #[test]
    fn a_failure_shrinks_to_the_faults_that_it_needs() {
        assert_eq!(search("abcdefgh", Some(2), "c"), ("c".into(), 2));
        assert_eq!(search("abcdefgh", Some(2), ""), (String::new(), 2));
        assert_eq!(search("abcdefgh", Some(0), "f").0, "f");
        assert_eq!(search("abcdefgh", None, "ab").0, "ab");
        assert_eq!(search("abcdefgh", Some(2), "x"), ("abcdefgh".into(), MAX_RUNS));
    }
}
