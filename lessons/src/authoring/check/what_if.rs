//! Checks a lesson's comparison on one seed: both runs finish, every figure has a value, and the favoured run wins.

use super::Check;
use crate::run::what_if::Measured;

impl Check<'_> {
    pub(super) fn what_if(&mut self, seed: u64) {
        let lesson = self.lesson;
        let Some(what_if) = &lesson.what_if else { return };
        let on = format!("seed {seed}");
        let runs: Result<Vec<Measured>, String> = (0..2).map(|run| what_if.measure(lesson, run, seed)).collect();
        let runs = match runs {
            Ok(runs) => runs,
            Err(why) => return self.report("what-if", &on, format!("a what-if run fails: {why}"), "fix its lines"),
        };
        for (i, figure) in what_if.figures.iter().enumerate() {
            let cells = [&runs[0].cells[i], &runs[1].cells[i]];
            let [Some(left), Some(right)] = cells.map(|cell| cell.text.as_deref()) else {
                let problem = format!("the figure {} has no value in one run", figure.name);
                self.report("what-if", &on, problem, "let the run continue until it can be measured");
                continue;
            };
            if let Some(run) = figure.favours.filter(|run| figure.winner(cells) != Some(*run)) {
                let (figure, run) = (&figure.name, &what_if.runs[run].name);
                let problem = format!("the figure {figure} does not favour the run {run}: {left} against {right}");
                self.report(
                    "what-if",
                    &on,
                    problem,
                    "change the runs, or remove `favours` and the text that relies on it",
                );
            }
        }
    }
}
