//! Reads the blocks that Java's clients and brokers log at their start, such as `ProducerConfig values:`.

use super::{Form, Pending, brokers};
use crate::{
    Error, Part,
    draft::Draft,
    syntax::{self, Pair, Syntax},
};

const HEADING: &str = "Config values:";

struct Block {
    /// The part that logged the block, or `None` for another client, such as an admin client.
    part: Option<Part>,
    line: usize,
    pairs: Vec<Pair>,
}

/// Reads the blocks among `lines`, and blanks their lines. Returns the line of each heading.
pub(super) fn read(
    draft: &mut Draft,
    pending: &mut Pending,
    lines: &mut [&str],
    offset: usize,
) -> Result<Vec<usize>, Error> {
    let mut blocks: Vec<Block> = Vec::new();
    let mut follows_block = false;

    for (line, text) in (offset + 1..).zip(lines) {
        if syntax::is_comment(text) {
            continue;
        }

        if let Some((before, after)) = text.split_once(HEADING) {
            let classes = [("Producer", Part::Producer), ("Consumer", Part::Consumer), ("Kafka", Part::Broker)];
            let part = classes.iter().find(|class| before.ends_with(class.0)).map(|class| class.1);
            blocks.push(Block { part, line, pairs: pairs(after, line) });
        } else {
            let Some(block) = blocks.last_mut() else { continue };
            let pairs = pairs(text, line);

            // The keys are logged in order, which shows whether a block resumes after another thread's message.
            let resumes = |pair: &Pair| block.pairs.last().is_none_or(|last| last.key < pair.key);
            follows_block = pairs.first().is_some_and(|pair| follows_block || resumes(pair));
            if !follows_block {
                continue;
            }
            block.pairs.extend(pairs);
        }
        follows_block = true;
        *text = "";
    }

    let headings = blocks.iter().map(|block| block.line).collect();
    blocks.into_iter().try_for_each(|block| put(draft, pending, block))?;
    Ok(headings)
}

fn put(draft: &mut Draft, pending: &mut Pending, mut block: Block) -> Result<(), Error> {
    if block.pairs.is_empty() && block.part.is_some() {
        return Err(
            draft.error(block.line, "No values follow this heading. Paste the lines below it too, as `key = value`.")
        );
    }
    block.pairs.iter().for_each(|pair| draft.unused(pair.line));
    block.pairs.retain(|pair| pair.value != "null" || pair.key == "transactional.id");

    let unit = match block.part {
        Some(Part::Broker) => return brokers::read_one(draft, pending, Form::Broker, &block.pairs),
        part => part.map(|part| draft.begin(part, Form::Logged, block.line)),
    };

    for pair in &block.pairs {
        if let Some(unit) = unit.filter(|_| draft.find(block.part.as_slice(), &pair.key).is_some()) {
            draft.put(unit, pair, 0)?;
        } else if draft.names.iter().any(|name| name.is_simulated() && pair.key.ends_with(name.text)) {
            // A log lists every key, so another part's `request.timeout.ms` is no mistake that needs a note.
            draft.explain(pair.line);
        }
    }
    Ok(())
}

/// Returns each `key = value` in `text`, after any prefix. A log collector may have joined a block into one line.
fn pairs(text: &str, line: usize) -> Vec<Pair> {
    let text = text.replace("\\n", " ").replace('"', " ").replace("\\t", " ").replace("#011", " ").replace("#012", " ");
    let words: Vec<&str> = text.split_whitespace().collect();
    let is_key =
        |word: &str| word.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'.');

    let mut pairs = Vec::new();
    for at in 0..words.len() {
        match words[at..] {
            [key, "="] | [key, "=", _, "=", ..] if is_key(key) => pairs.push(Pair::new(key, "", line, Syntax::Fixed)),
            [key, "=", value, ..] if is_key(key) => pairs.push(Pair::new(key, value, line, Syntax::Fixed)),
            _ => {}
        }
    }
    pairs
}
