//! Tests the chains of interviews. The bank is read from disk, so a built test sees changes to it.
//!
//! `QUIZ_CLUSTERS` sets the number of clusters for each chain, and `QUIZ_CHAIN` selects one by its position.
//! `--nocapture` prints the questions and the statistics.

use std::{collections::BTreeMap, env, path::Path, sync::LazyLock};

use lab_lessons::{
    format::model::Lesson,
    interview::{self, InterviewOptions, Item, MINUTES, Turn, answers},
    questions::{
        cluster_quiz::{self, NAME},
        quiz::Question,
    },
};
use lab_sim::sim::World;

/// An item's seed is this number times that of its cluster, plus the position of its chain.
const MAX_CHAINS: u64 = 32;

/// The course, and last the bank.
static LESSONS: LazyLock<Vec<Lesson>> = LazyLock::new(|| {
    let bank = cluster_quiz::read_bank(&Path::new(env!("CARGO_MANIFEST_DIR")).join("cluster-quiz"));
    [lab_lessons::course::lessons(), vec![bank.unwrap_or_else(|errors| panic!("{errors}"))]].concat()
});

fn bank() -> &'static Lesson {
    LESSONS.last().unwrap()
}

fn number(variable: &str) -> Option<u64> {
    env::var(variable).ok().map(|text| text.parse().unwrap())
}

fn options(level: &str, minutes: usize, seed: u64) -> InterviewOptions {
    let modules = interview::modules().into_iter().map(String::from).collect();
    InterviewOptions { level: level.into(), modules, minutes, seed, ..InterviewOptions::default() }
}

fn select(options: &InterviewOptions) -> Vec<Turn> {
    interview::select(&LESSONS, answers::all(), options)
}

fn chain_item(turn: &Turn) -> Option<&Item> {
    match turn {
        Turn::Computed(round) if round.first.lesson == NAME => Some(&round.first),
        _ => None,
    }
}

/// Returns the items of each chain in an interview.
fn chains(options: &InterviewOptions) -> Vec<Vec<Item>> {
    let turns = select(options);
    let mut chains = Vec::new();
    for run in turns.split_inclusive(|turn| chain_item(turn).is_none()).filter(|run| chain_item(&run[0]).is_some()) {
        assert!(matches!(run.last(), Some(Turn::Open { .. })), "a chain ends in an open question");
        chains.push(Vec::from_iter(run.iter().filter_map(chain_item).cloned()));
    }

    assert_eq!(turns.len(), interview::question_count(options.minutes));
    assert!(3 * chains.iter().map(|items| items.len() + 1).sum::<usize>() >= turns.len(), "{turns:?}");
    chains
}

/// Returns each chain of `levels` on `count` clusters. Their numbers are consecutive, so that their faults differ.
fn sample(levels: &[&str], count: u64) -> Vec<Vec<Item>> {
    let count = number("QUIZ_CLUSTERS").unwrap_or(count);
    let mut found = BTreeMap::<u64, Vec<Vec<Item>>>::new();
    for level in levels {
        for items in (0..10 + 4 * count).flat_map(|seed| chains(&options(level, 30, seed))) {
            let chain = items[0].seed % MAX_CHAINS;
            let clusters = found.entry(chain).or_default();
            let seed = clusters.len() as u64 * MAX_CHAINS + chain;
            clusters.push(items.into_iter().map(|item| Item { seed, ..item }).collect());
        }
    }

    found.retain(|chain, _| number("QUIZ_CHAIN").is_none_or(|only| only == *chain));
    found.into_values().flat_map(|clusters| clusters.into_iter().take(count as usize)).collect()
}

fn pose(item: &Item) -> Result<(World, Question), String> {
    let posed = || {
        let world = World::from_session(&interview::prepare(bank(), item)?.0)?;
        cluster_quiz::pose_item(bank(), item, &world).map(|posed| (world, posed.question))
    };
    let (world, question) = posed().map_err(|why| format!("chain {}: {why}: {item:?}", item.seed % MAX_CHAINS))?;

    assert!((2..=4).contains(&question.options.len()) && question.stem.replace('`', "").len() <= 220, "{question:?}");
    for option in &question.options {
        assert!(!option.why.contains('…'), "{option:?}");
        assert_eq!(option.why.split(". ").count(), if option.right { 2 } else { 1 }, "{option:?}");
    }

    let texts = Vec::from_iter(question.options.iter().map(|option| &option.text));
    println!("{} {}: {} {texts:?} => {}", item.seed % MAX_CHAINS, item.quiz, question.stem, key(&question));
    Ok((world, question))
}

/// Returns the right option's number or, if it has none, its name.
fn key(question: &Question) -> String {
    let right = question.options.iter().find(|option| option.right).unwrap();
    right.number.map_or_else(|| right.name.clone(), |number| number.to_string())
}

/// Returns a question's lead-in and stem, without the names of its topic and group, and without a single offset, which
/// only names a record.
fn anonymous_text(item: &Item, world: &World, question: &Question) -> String {
    let mut text = format!("{} {}", item.says.as_ref().unwrap(), question.stem);
    for group in world.view().groups() {
        text = text.replace(&format!("`{}`", group.id), "GROUP");
    }

    let topic = format!("`{}", world.scenario().topics[0].name);
    let is_number = |word: &str| word.starts_with(|it: char| it.is_ascii_digit());
    let names_record = text.contains("offset ") && text.split(' ').filter(|word| is_number(word)).count() == 1;
    text.split(' ').filter(|word| !(word.starts_with(&topic) || names_record && is_number(word))).collect()
}

/// Returns whether each link of each Advanced chain needs the picture: for every sampled question of the link, another
/// cluster has a question with the same text and a different key. Unless it is a number, that key must be one of this
/// question's options, so that the options do not give the state away either.
fn links_that_need_the_picture() -> BTreeMap<(u64, String), bool> {
    let mut questions = Vec::new();
    let mut errors = Vec::new();
    for item in sample(&["A"], 3).concat() {
        let Ok((world, question)) = pose(&item).map_err(|why| errors.push(why)) else { continue };
        assert!(!world.actions().is_empty(), "the cluster is not broken: {item:?}");
        questions.push((anonymous_text(&item, &world, &question), question, item));
    }

    let mut links = BTreeMap::new();
    for (text, question, item) in &questions {
        let is_offered = |key: &str| question.options.iter().any(|it| it.name == key || it.number.is_some());
        let mut keys = questions.iter().filter(|other| other.0 == *text).map(|other| key(&other.1));
        let has_twin = keys.any(|other| other != key(question) && is_offered(&other));
        *links.entry((item.seed % MAX_CHAINS, item.quiz.clone())).or_insert(true) &= has_twin;
    }
    println!("{links:?}");
    assert!(errors.is_empty(), "{errors:#?}");
    links
}

/// Counts the most marked questions that `turns` can have: with every follow-up, and with a question about the cluster
/// for each open question that does not end a chain.
fn marked_count(turns: &[Turn]) -> usize {
    let count = |(index, turn): (usize, &Turn)| match turn {
        Turn::Computed(round) => 1 + usize::from(round.second.is_some()),
        Turn::Open { .. } => usize::from(turns[..index].last().and_then(chain_item).is_none()),
    };
    turns.iter().enumerate().map(count).sum()
}

#[test]
fn half_of_the_marked_questions_of_an_advanced_interview_need_the_picture() {
    let links = links_that_need_the_picture();
    let needs_picture = |item: &&Item| links[&(item.seed % MAX_CHAINS, item.quiz.clone())];

    let mut lowest = 100;
    for minutes in MINUTES {
        let mut percents = Vec::new();
        for turns in (0..30).map(|seed| select(&options("A", minutes, seed))) {
            percents
                .push(100 * turns.iter().filter_map(chain_item).filter(needs_picture).count() / marked_count(&turns));
        }

        let least = *percents.iter().min().unwrap();
        println!("{minutes} minutes: mean {}%, least {least}%", percents.iter().sum::<usize>() / percents.len());
        lowest = lowest.min(least);
    }
    assert!(lowest >= 50);
}

#[test]
fn each_question_of_a_chain_continues_from_the_previous_outcome() {
    let mut errors = Vec::new();
    for items in sample(&["B", "I"], 1) {
        let mut expected = Vec::new();
        for item in items {
            let Ok((world, question)) = pose(&item).map_err(|why| errors.push(why)) else { break };
            let actions: Vec<_> = world.actions().iter().map(|(_, action)| action.clone()).collect();
            assert!(item.says.is_some() && actions.starts_with(&expected), "{item:?}");

            expected = actions;
            expected.extend(question.reveal.actions.into_iter().map(|(_, action)| action));
        }
    }
    assert!(errors.is_empty(), "{errors:#?}");
}

#[test]
fn questions_keep_their_level() {
    for (level, excluded) in [("B", "A"), ("I", ""), ("A", "B")] {
        for item in (0..30).flat_map(|seed| chains(&options(level, MINUTES[seed % 3], seed as u64))).flatten() {
            assert_eq!(item.level, bank().quiz(&item.quiz).unwrap().level);
            assert!(item.level != excluded && (item.quiz != "next-offset" || level == "B"), "{level}: {item:?}");
        }
    }
}

#[test]
fn a_due_concept_returns_on_another_cluster() {
    let due = BTreeMap::from([("committed offset".to_owned(), 1)]);
    let [a, b] = [1, 2].map(|seed| {
        let items = chains(&InterviewOptions { due: due.clone(), ..options("I", 12, seed) }).concat();
        items.into_iter().find(|item| due.contains_key(&item.concept)).unwrap()
    });
    assert_ne!(a.scenario, b.scenario);
}

#[test]
fn one_topic_has_at_least_six_questions_at_each_level() {
    let mut short = Vec::new();
    for module in interview::modules().into_iter().filter(|name| answers::all().iter().any(|it| it.module == *name)) {
        for (level, _) in interview::LEVELS {
            let turns = select(&InterviewOptions { modules: [module.into()].into(), ..options(level, 12, 1) });
            let marked = turns.iter().filter(|turn| matches!(turn, Turn::Computed(_))).count();
            if turns.len() < 6 || marked < 2 {
                short.push((module, level, turns.len(), marked));
            }
        }
    }
    assert!(short.is_empty(), "{short:?}");
}

#[test]
fn each_chain_of_0_6_0_continues() {
    let stored: Vec<Vec<Item>> = serde_json::from_str(include_str!("0.6.0.json")).unwrap();
    let mut replaced = Vec::new();
    for item in stored.concat().into_iter().filter(|item| pose(item).is_err()) {
        pose(&cluster_quiz::replacement(bank(), &item).expect(&item.quiz)).unwrap();
        replaced.push(item.quiz);
    }

    // Only the questions that supposed another cluster, or that have left their chain, may change.
    let may_change = ["quorum-margin", "retention-start", "stable-offset", "next-offset"];
    assert!(replaced.iter().all(|kind| may_change.contains(&kind.as_str())), "{replaced:?}");
}
