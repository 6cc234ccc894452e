//! Compatibility of `anyOf` and `oneOf`.

use std::collections::{BTreeMap, VecDeque};

use super::compare::{Comparison, Findings, Rules};
use super::node::{Id, Node, Types};
use super::shape::Shape;

impl Comparison<'_> {
    /// Looks for a branch of `anyOf` or `oneOf` that reads the shape's values of one type.
    pub(super) fn union(&mut self, whole: &Shape, types: Types, branches: &[Id], is_exclusive: bool) -> Findings {
        if branches.is_empty() || !self.prover.spend(branches.len()) {
            return Findings::default();
        }
        let shape = &whole.of_types(types);
        // Confluent does not test whether a value also matches another branch of `oneOf` (`CombinedSchemaDiff`).
        if self.rules.is_confluent() && self.has_reading_branch(shape, branches) {
            return Findings::default();
        }
        let mut candidates = Vec::new();
        for &branch in branches {
            let is_disjoint = self.prover.is_disjoint(shape, branch, 0);
            if !is_disjoint {
                candidates.push(branch);
            }
        }
        match candidates[..] {
            [] => {
                let name = if types == Types::INTEGER { whole.types & Types::NUMBER } else { types };
                let keyword = keyword(is_exclusive);
                let problem = format!("can be written as {name} that matches no branch of \"{keyword}\" when read");
                Findings::one("SUM_TYPE_NARROWED", problem)
            }
            [only] => self.compare(shape, only),
            _ => self.overlapping_branches(shape, &candidates, is_exclusive),
        }
    }

    /// Requires a reader's branch of its own for each of the writer's `cases`, as `CombinedSchemaDiff` does. Without
    /// this rule, an event type could be removed whenever another one resembles it.
    pub(super) fn pair_branches(&mut self, shape: &Shape, cases: &[Shape], read: &Node) -> Findings {
        let Some(was_exclusive) = shape.only_choice() else { return Findings::default() };
        let is_exclusive = !read.one_of.is_empty() && (was_exclusive || read.any_of.is_empty());
        let branches = if is_exclusive { &read.one_of } else { &read.any_of };
        let keyword = keyword(is_exclusive);
        if branches.is_empty() || cases.len() == 1 {
            return Findings::default();
        } else if is_exclusive && !was_exclusive {
            return Findings::one("COMBINED_TYPE_CHANGED", "is written with \"anyOf\" and read with \"oneOf\"".into());
        } else if cases.len() > branches.len() {
            let problem =
                format!("is written with {} branches, and read with {} in \"{keyword}\"", cases.len(), branches.len());
            return Findings::one("SUM_TYPE_NARROWED", problem);
        }
        let mut owners = vec![None; branches.len()];
        for case in 0..cases.len() {
            let is_paired = self.assign_branch(case, cases, branches, &mut owners);
            if !is_paired {
                let problem = format!("is read without a separate branch of \"{keyword}\" for each written branch");
                return Findings::one("COMBINED_TYPE_SUBSCHEMAS_CHANGED", problem);
            }
        }
        Findings::default()
    }

    fn has_reading_branch(&mut self, shape: &Shape, branches: &[Id]) -> bool {
        for index in starting_at(shape.branch.unwrap_or(0), branches.len()) {
            let findings = self.compare(shape, branches[index]);
            if findings.is_empty() {
                return true;
            }
        }
        false
    }

    /// Compares a shape whose values may match each of several branches.
    fn overlapping_branches(&mut self, shape: &Shape, candidates: &[Id], is_exclusive: bool) -> Findings {
        let mut findings = Findings::default();
        if is_exclusive && !self.rules.is_confluent() {
            let problem = "may be written with a value that matches several branches of \"oneOf\" when read, which \
                           fails validation";
            findings = Findings::one("ONE_OF_MAY_OVERLAP", problem.to_owned());
            // These rules only decide whether there is a proof, so one finding is enough.
            if self.rules == Rules::ProofWithDefaults {
                return findings;
            }
        }
        let is_read = self.has_reading_branch(shape, candidates);
        if is_read {
            return findings;
        } else if !is_exclusive {
            return Findings::undecidable("no single branch of \"anyOf\" reads every written value");
        }
        let mut attempts = Vec::new();
        for &branch in candidates {
            attempts.push(self.compare(shape, branch));
        }
        let closest = attempts.iter().min_by_key(|it| it.0.len()).and_then(|it| it.0.first());
        // A reason that quotes another would grow with each level of nested unions.
        let quoted = closest.filter(|it| it.rule != "COMBINED_TYPE_SUBSCHEMAS_CHANGED");
        let reason = quoted.map(|it| format!("; in the closest, {it}")).unwrap_or_default();
        let problem = format!("has no branch of \"oneOf\" that reads every value of a written branch{reason}");
        findings.add(Findings::one("COMBINED_TYPE_SUBSCHEMAS_CHANGED", problem));
        findings
    }

    /// Finds a branch for the case `new`, and moves earlier cases to other branches if that frees one. `owners` holds
    /// the case of each branch. This is the search for an augmenting path in bipartite matching.
    fn assign_branch(&mut self, new: usize, cases: &[Shape], branches: &[Id], owners: &mut [Option<usize>]) -> bool {
        // For each branch that the search reached, the branch that its next owner would leave.
        let mut previous = BTreeMap::new();
        let mut pending = VecDeque::from([(new, None)]);
        while let Some((case, held)) = pending.pop_front() {
            for index in starting_at(case, branches.len()) {
                let has_steps = self.prover.spend(1);
                if !has_steps {
                    return false;
                } else if previous.contains_key(&index) {
                    continue;
                }
                let findings = self.compare(&cases[case], branches[index]);
                if !findings.is_empty() {
                    continue;
                }
                previous.insert(index, held);
                if let Some(owner) = owners[index] {
                    pending.push_back((owner, Some(index)));
                    continue;
                }
                let mut free = index;
                while let Some(left) = previous[&free] {
                    owners[free] = owners[left];
                    free = left;
                }
                owners[free] = Some(new);
                return true;
            }
        }
        false
    }
}

/// Lists every position below `count`, from `first` on and then from 0. Most branches keep their position, so trying
/// that one first avoids quadratic work.
fn starting_at(first: usize, count: usize) -> impl Iterator<Item = usize> {
    (0..count).map(move |offset| (first + offset) % count)
}

fn keyword(is_exclusive: bool) -> &'static str {
    if is_exclusive { "oneOf" } else { "anyOf" }
}
