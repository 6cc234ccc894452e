//! The challenges and their starter projects, which are embedded from `lessons/challenges`.

use lab_common::spelling;
use lab_grader::Challenge;
use serde::Deserialize;

use crate::base::{
    failure::{Failure, Outcome},
    text::decode,
};

#[derive(rust_embed::RustEmbed)]
#[folder = "../lessons/challenges"]
struct Files;

pub(crate) const LANGUAGES: [&str; 4] = ["python", "java", "go", "node"];

/// A project in which to solve a challenge.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Starter {
    /// The name of the program among the challenge's files, and its path in the project.
    source: String,
    pub(crate) target: String,
    /// The shell commands that prepare the project once, and that run its program.
    pub(crate) setup: String,
    pub(crate) run: String,
    /// The path and content of each file.
    #[serde(skip)]
    pub(crate) files: Vec<(String, String)>,
}

fn text(path: &str) -> Option<String> {
    Files::get(path).map(|file| decode(&file.data).unchecked())
}

/// Returns all challenges, in the order in which to solve them.
pub(crate) fn challenges() -> Outcome<Vec<Challenge>> {
    let read = |name: &str| {
        let file = |file| text(&format!("{name}/{file}")).unwrap_or_default();
        Challenge::parse(name, &file("challenge.toml"), &file("en.md")).map_err(Failure::new)
    };
    let all = Files::iter().filter_map(|path| path.strip_suffix("/challenge.toml").map(read));
    let mut all = all.collect::<Outcome<Vec<_>>>()?;
    all.sort_by_key(|challenge| challenge.number);
    Ok(all)
}

pub(crate) fn challenge(name: &str) -> Outcome<Challenge> {
    let mut all = challenges()?;
    if let Some(index) = all.iter().position(|it| it.name == name) {
        return Ok(all.swap_remove(index));
    }
    let nearest = spelling::nearest(name, all.iter().map(|it| it.name.as_str()), usize::MAX).unwrap_or_default();
    Err(Failure::usage(format!("there is no challenge {name:?}; the nearest is {nearest}"))
        .next("`kafka-lab challenge list` shows all of them."))
}

/// Returns the starter of a challenge, or `None` if it has none in `language`.
pub(crate) fn starter(challenge: &str, language: &str) -> Option<Starter> {
    let prefix = format!("starters/{language}/");
    let mut starter: Starter = toml::from_str(&text(&format!("{prefix}starter.toml"))?).ok()?;
    starter.files.push((starter.target.clone(), text(&format!("{challenge}/{}", starter.source))?));
    // A challenge that needs further libraries has its own version of some shared files.
    let content =
        |name: &str| text(&format!("{challenge}/{language}/{name}")).or_else(|| text(&format!("{prefix}{name}")));
    let names = Files::iter().filter_map(|path| Some(path.strip_prefix(&prefix)?.to_owned()));
    let names = names.filter(|name| belongs_in_project(name));
    starter.files.extend(names.filter_map(|name| Some((name.clone(), content(&name)?))));
    Some(starter)
}

/// Whether the learner gets the file at `path` of a starter. Its definition and the metadata files of macOS stay out.
fn belongs_in_project(path: &str) -> bool {
    path != "starter.toml" && !path.split('/').any(|name| name == ".DS_Store" || name.starts_with("._"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_challenge_has_its_lesson_and_starters_and_describes_its_rounds() {
        let challenges = challenges().unwrap();
        assert_eq!(challenges.iter().map(|it| it.number).collect::<Vec<_>>(), Vec::from_iter(1..=13));
        for Challenge { name, lesson, task, rounds, browser, .. } in challenges {
            assert!(
                lab_lessons::course::catalog::course_entries().iter().any(|entry| entry.name == lesson),
                "{name}: lesson {lesson}"
            );
            assert!(
                rounds.iter().all(|round| task.contains(&format!("`{}`", round.name))),
                "{name}: a round is not in the task"
            );
            let has_all =
                ["durable-producer", "at-least-once", "exactly-once", "schema-change"].contains(&name.as_str());
            assert_eq!(
                LANGUAGES.map(|language| starter(&name, language).is_some()),
                [true, true, has_all, has_all || browser],
                "{name}"
            );
        }
    }

    #[test]
    fn a_challenge_with_its_own_libraries_keeps_the_shared_ones() {
        for language in LANGUAGES {
            let [shared, own] = ["at-least-once", "schema-change"].map(|name| starter(name, language).unwrap().files);
            let has_avro =
                |files: &[(String, String)]| files.iter().any(|(_, it)| it.contains("avro") || it.contains("avsc"));
            assert!(has_avro(&own[1..]) && !has_avro(&shared), "{language}");
            for ((path, shared), (_, own)) in shared.iter().zip(&own).skip(1) {
                let own = own.replace("[avro]", "");
                let mut words = shared.split_whitespace().map(|word| word.trim_end_matches(','));
                assert_eq!(words.find(|word| !own.contains(word)), None, "{path}");
            }
        }
    }
}
