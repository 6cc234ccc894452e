//! An interview's chains: questions about one generated cluster, each of which continues from the previous outcome.
//!
//! The items of a chain share their scenario and seed. The seed identifies the chain, and the kind of question its link.

use std::cmp::Reverse;

use fastrand::Rng;
use lab_common::random;
use lab_picture::Order as _;
use lab_sim::{goal::Evidence, sim::World};

use super::{
    Cluster, Posed,
    case::Case,
    subject::{Subject, partitions},
};
use crate::{
    Lesson,
    answers::Answer,
    fork,
    interview::{self, InterviewOptions, Item, Round, Turn},
    model::bank::{Chain, Link},
};

/// An item's seed, modulo this number, is the index of its chain.
const MAX_CHAINS: u64 = 32;
/// The bank's own clusters are small, so their work needs no limit.
const UNLIMITED: usize = usize::MAX;

/// Selects chains until they make up a third of the interview, or none is left for its level and modules. Each ends in
/// its open question. Chains with a subject that is due for review come first.
pub(crate) fn select(bank: &Lesson, answers: &[Answer], options: &InterviewOptions, rng: &mut Rng) -> Vec<Vec<Turn>> {
    let mut candidates = Vec::new();
    for (index, chain) in bank.bank.chains.iter().enumerate() {
        let fits = |it: &&Answer| it.level == options.level && options.modules.contains(&it.module);
        let Some(open) = answers.iter().filter(fits).find(|it| chain.open.contains(&it.id)) else { continue };
        let concepts = chain.links.iter().filter_map(|link| Some(&bank.quiz(&link.kind)?.concept));
        let urgency = concepts.chain([&open.id]).filter_map(|concept| options.due.get(concept)).max();
        candidates.push(((urgency, rng.u32(..)), index, open));
    }
    candidates.order_by_key(|(rank, ..)| Reverse(*rank));

    let count = interview::question_count(options.minutes);
    let mut chains = Vec::new();
    let mut used = 0;
    for (_, index, open) in candidates {
        if 3 * used >= count || count - used < 2 {
            break;
        }

        let mut turns = questions(bank, index, &options.level, rng);
        turns.truncate(count - used - 1);
        turns.push(Turn::Open { open: open.id.clone() });
        used += turns.len();
        chains.push(turns);
    }
    chains
}

/// Generates a cluster for the chain at `index`, and returns the questions about it.
fn questions(bank: &Lesson, index: usize, level: &str, rng: &mut Rng) -> Vec<Turn> {
    let chain = &bank.bank.chains[index];
    let seed = rng.u64(1..1000) * MAX_CHAINS + index as u64;
    let mut scenario = chain.scenario.clone();
    for (name, values) in &bank.bank.variations {
        let values: Vec<&str> = values.get_ref().split(' ').collect();
        scenario = scenario.replace(&format!("{{{name}}}"), values[random::index(rng, values.len())]);
    }

    let mut turns = Vec::new();
    for template in chain.links.iter().filter_map(|link| bank.quiz(&link.kind)) {
        let says = bank.words.label(&format!("chain.{}", chain.name), &template.name).map(String::from);
        let first = Item { level: level.into(), ..interview::item(bank, template, scenario.clone(), seed, says) };
        turns.push(Turn::Computed(Box::new(Round { first, second: None })));
    }
    turns
}

/// Runs a new `world` through the earlier links of the chain of `item`, up to the moment of its question.
pub(crate) fn advance(bank: &Lesson, item: &Item, world: &mut World) -> Result<(), String> {
    let (chain, position) = locate(bank, item)?;
    world.run_until(world.scenario().opens_at);

    for link in &chain.links[..position] {
        let mut evidence = Evidence::begin(&world.view());
        let (case, _) = case(bank, item, link, world, &evidence)?;
        let mut lines = case.script();
        lines.extend_from_slice(&link.then);
        fork::run_bounded(&lines, &case.variables, world, &mut evidence, &mut { UNLIMITED })?;
    }
    Ok(())
}

/// Poses the question of a chain's `item`. `world` is that of [`interview::prepare`].
pub fn pose_item(bank: &Lesson, item: &Item, world: &World) -> Result<Posed, String> {
    let (chain, position) = locate(bank, item)?;
    let before = Evidence::begin(&world.view());
    let (case, mut rng) = case(bank, item, &chain.links[position], world, &before)?;
    Ok(case.pose(Cluster::Simulated(world), &before, &mut { UNLIMITED }, &mut rng)?)
}

fn locate<'a>(bank: &'a Lesson, item: &Item) -> Result<(&'a Chain, usize), String> {
    let chain = bank.bank.chains.get((item.seed % MAX_CHAINS) as usize);
    let found = chain.and_then(|chain| Some((chain, chain.links.iter().position(|link| link.kind == item.quiz)?)));
    found.ok_or_else(|| format!("the question {:?} is not in its chain; start a new interview", item.quiz))
}

/// Selects the case of `link`, which is the same when it is posed and when a later link continues from it.
fn case<'a>(
    bank: &'a Lesson,
    item: &Item,
    link: &Link,
    world: &World,
    before: &Evidence,
) -> Result<(Case<'a>, Rng), String> {
    let view = before.view();
    let mut rng = Rng::with_seed(link.kind.bytes().fold(item.seed, |seed, byte| seed.rotate_left(5) ^ u64::from(byte)));
    let partition = partitions(view).first().copied();
    let subject = Subject::of(bank, Cluster::Simulated(world), before, partition, &view.groups(), &mut rng)?;

    let error = || format!("the question {:?} does not apply to this cluster", link.kind);
    let kind = bank.kind(&link.kind).ok_or_else(error)?;
    let case = Case::select(bank, kind, &[subject], link.only.as_ref(), before, &mut rng)?;
    Ok((case.ok_or_else(error)?, rng))
}
