//! The text after `#break=` that shows a result to someone else. It has the simulated values, and no text of the input.

use lab_settings::{Error, Gap, Note, Reading};

use crate::{MAX_FAULTS, Report};

/// The most subjects in the link of a report without findings.
const MAX_SUBJECTS: usize = 8;
const INCOMPLETE: &str = "-incomplete";

/// Returns the depth of the search, whether it has gaps, a slash, and the subjects that have findings.
pub fn write(reading: &Reading, report: &Report) -> String {
    let is_shown = |index: usize| match &report.findings[..] {
        [] => index < MAX_SUBJECTS,
        findings => findings.iter().any(|finding| finding.subjects[0] == index),
    };
    let subjects = reading.subjects.iter().enumerate().filter(|(index, _)| is_shown(*index));

    let gaps = if reading.gaps.is_empty() { "" } else { INCOMPLETE };
    format!("{}{gaps}/{}", report.max_faults, lab_settings::to_link(subjects.map(|(_, it)| &it.settings)))
}

/// Returns the settings of `link`, and the depth of its search.
pub fn read(link: &str) -> Result<(Reading, u32), Error> {
    let (head, subjects) = link.split_once('/').unwrap_or_default();
    let max_faults = head.trim_end_matches(INCOMPLETE).parse().ok().filter(|faults| (1..=MAX_FAULTS).contains(faults));
    let max_faults = max_faults.ok_or_else(Error::of_link)?;

    let mut reading = lab_settings::from_link(subjects)?;
    if head.ends_with(INCOMPLETE) {
        let text = "The original input has lines that could change the verdict, and were not run.".into();
        reading.gaps.push(Gap { key: "link", note: Note { place: None, text } });
    }
    Ok((reading, max_faults))
}
