//! Keeps passwords out of the output and the reports, which CI systems publish.

use std::{cmp::Reverse, ffi::OsString};

use lab_common::secrets::{self, NAME};
use lab_grader::report::RoundReport;
use regex_lite::Regex;

const MASK: &str = "***";
/// A shorter secret is masked only where it is assigned, because other text contains it by chance.
const MIN_LENGTH: usize = 4;

pub(super) struct Secrets {
    /// The secrets in the command line and in the environment, longest first.
    known: Vec<String>,
}

impl Secrets {
    pub(super) fn of_process() -> Self {
        let words = std::env::args_os().map(|word| word.to_string_lossy().into_owned());
        let variables = std::env::vars_os().map(|(name, value)| format!("{}={}", name.display(), value.display()));
        Self::new(&Vec::from_iter(words.chain(variables)))
    }

    fn new(words: &[String]) -> Self {
        let line = words.join(" ");
        let mut known = Vec::from_iter(secrets::find(&line).into_iter().map(|place| line[place].to_owned()));
        // A whole word needs no quotes around its spaces.
        let whole = regex(&format!(r"(?i)\x00(?:[\w.-]*{NAME}=|--[\w.-]*{NAME}\x00)([^\x00]+)"));
        known.extend(whole.captures_iter(&words.join("\0")).map(|found| found[1].to_owned()));

        known.retain(|secret| secret.len() >= MIN_LENGTH);
        known.sort_by_key(|secret| Reverse(secret.len()));
        Self { known }
    }

    fn hide(&self, text: &str) -> String {
        let text = self.known.iter().fold(text.to_owned(), |text, secret| text.replace(secret, MASK));
        secrets::replace(&text, |_| MASK.into())
    }

    /// Returns a command line without its secrets. Database clients take a password in too many ways to find them all,
    /// so the command of `--check` is left out whole. So is a long value of a variable, whatever its name.
    pub(super) fn hide_in_words(&self, words: &[OsString]) -> Vec<OsString> {
        let long_variable = regex(r#"(?:^|(\s))([A-Z][A-Z0-9_]*=)(?:'[^']{8,}'|"[^"$]{8,}"|[^\s'"$]{8,})"#);
        let hide = |(index, word): (usize, &OsString)| match word.to_string_lossy() {
            _ if index > 0 && words[index - 1] == "--check" => MASK.into(),
            text if text.starts_with("--check=") => format!("--check={MASK}").into(),
            text => match long_variable.replace_all(&self.hide(&text), format!("${{1}}${{2}}{MASK}")) {
                // The word itself may not be UTF-8.
                hidden if hidden == text => word.clone(),
                hidden => hidden.into_owned().into(),
            },
        };
        words.iter().enumerate().map(hide).collect()
    }

    /// Masks the secrets in what the program or the command of `--check` has printed.
    pub(super) fn hide_in(&self, round: &mut RoundReport) {
        let texts = [&mut round.summary, &mut round.output, &mut round.output_at_violation];
        let summaries = round.violations.iter_mut().map(|violation| &mut violation.summary);
        for text in texts.into_iter().chain(&mut round.notes).chain(summaries) {
            *text = self.hide(text);
        }
    }
}

fn regex(pattern: &str) -> Regex {
    Regex::new(pattern).expect("a fixed pattern")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_secret_is_masked_where_it_is_given_and_where_it_is_printed() {
        for line in [
            "sh -c 'PGPASSWORD=hunter2 ./run'",
            "run postgres://app:hunter2@db/shop",
            "java -Dspring.datasource.password=hunter2 Main",
            "run --db-password hunter2",
            "sh -c 'mysql -u app -phunter2 shop'",
            "curl -u app:hunter2 db",
            r#"run '{"apiKey": "hunter2"}'"#,
        ] {
            let words = shlex::split(line).unwrap();
            let secrets = Secrets::new(&words);
            let hidden = secrets.hide_in_words(&Vec::from_iter(words.iter().map(OsString::from)));
            assert!(!format!("{hidden:?}").contains("hunter2"), "{hidden:?}");
            assert_eq!(secrets.hide("hunter2 is wrong for http://db:80/"), "*** is wrong for http://db:80/", "{line}");
        }
    }
}
