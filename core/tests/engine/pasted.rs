//! Compares the console's reader of pasted blocks with Bash, on generated blocks. Each tool gets the same arguments and
//! input from both, or the console stops the block.
//!
//! The blocks avoid what the console repairs on purpose: prompts, typographic quotes, and continuations without a `\`.

use std::{fmt::Write, fs, path::Path, process::Command};

use fastrand::Rng;
use lab_client::tool::{
    block::{Shell, Step},
    words_and_input,
};

const BLOCKS: u64 = 1200;
const PRODUCER: &str = "kafka-console-producer";

/// Functions that stand for the tools. They write each call as `\1 ARGUMENT \2 ... INPUT` to stream 3.
const PRELUDE: &str = r#"
exec 3>&1 >/dev/null </dev/null
kafka-topics() { printf '\1' >&3; printf '%s\2' kafka-topics "$@" >&3; }
kafka-console-producer() {
  local input; IFS= read -r -d '' input
  printf '\1' >&3; printf '%s\2' kafka-console-producer "$@" >&3; printf %s "$input" >&3
}
export -f kafka-topics kafka-console-producer
"#;

const PLAIN: [&str; 14] =
    ["a", "b:1", "k=v", "é", "5", "x.y", "n", "$A", "${B}", "${C:-d e}", r"\$", r"\\", r#"\""#, r"\."];
const SPECIAL: [&str; 46] = [
    " ",
    "  ",
    "\t",
    "\n",
    "\\\n",
    "\\",
    r"\n",
    r"\t",
    r"\x41",
    r"\101",
    r"\'",
    "'",
    "\"",
    "$",
    "$5",
    "$?",
    "$U",
    "${A:-z}",
    "${A%a}",
    "$(echo s)",
    "`echo s`",
    "$((1))",
    "{",
    "}",
    ",",
    "..",
    "{p,q}",
    "*",
    "?",
    "[f]",
    "~",
    "#",
    "(",
    ")",
    ";",
    "|",
    "<",
    ">",
    "!",
    "%",
    "%s",
    "%d",
    "%%",
    "%A%",
    "-n",
    "\u{3000}",
];

/// The arguments of a tool, and the lines of its input.
type Call = (Vec<String>, Vec<String>);

struct Generator(Rng);

impl Generator {
    fn pick(&mut self, choices: &[&'static str]) -> &'static str {
        choices[self.0.usize(..choices.len())]
    }

    /// Returns a few fragments, of which about one in `rarity` has a meaning to a shell.
    fn text(&mut self, rarity: u8) -> String {
        (0..self.0.usize(1..4))
            .map(|_| if self.0.u8(..rarity) == 0 { self.pick(&SPECIAL) } else { self.pick(&PLAIN) })
            .collect()
    }

    fn word(&mut self) -> String {
        let part = |generator: &mut Self| match generator.0.u8(..6) {
            0 => format!("'{}'", generator.text(2)),
            1 => format!("\"{}\"", generator.text(3)),
            2 => format!("$'{}'", generator.text(3)),
            _ => generator.text(8),
        };
        (0..self.0.usize(1..3)).map(|_| part(self)).collect()
    }

    fn words(&mut self) -> String {
        (0..self.0.usize(1..3)).map(|_| [self.pick(&[" ", " ", "\t", " \\\n  "]), &self.word()].concat()).collect()
    }

    fn source(&mut self) -> String {
        match self.0.u8(..6) {
            0 => format!("printf{}", self.words()),
            1 => format!("printf '%s {}\\n'{}", self.text(3), self.words()),
            2 => self.pick(&["seq 2", "seq 3 5", "cat f", "cat < f"]).into(),
            _ => format!("echo {}{}", self.pick(&["", "", "-e", "-n", "-ne", "-e -E"]), self.words()),
        }
    }

    fn here_document(&mut self) -> String {
        let start = self.pick(&["<<END", "<< END", "<<'END'", "<<\\END", "<<-END"]);
        let indent = if start.contains('-') { "\t" } else { "" };
        format!("{start}\n{indent}{}\n\t{}\n{indent}END", self.text(3), self.text(3))
    }

    fn statement(&mut self, depth: usize) -> String {
        let name = self.pick(&["A", "B", "C"]);
        match self.0.u8(..if depth == 0 { 16 } else { 13 }) {
            0 => format!("{}{name}={}", self.pick(&["", "export ", "A=z "]), self.word()),
            1 => format!("{} {} f", self.source(), self.pick(&[">", ">>", "| tee", "| tee -a"])),
            2 => format!("{PRODUCER} <<< {}", self.word()),
            3 => format!("{PRODUCER} {}", self.here_document()),
            4 => format!("{} | {} | {PRODUCER}", self.source(), self.pick(&["tee f", "cat", "tee f > /dev/null"])),
            5 => format!("{PRODUCER} < f"),
            6..=8 => format!("{} | {PRODUCER}{}", self.source(), self.words()),
            9 => format!("{}kafka-topics{}", self.pick(&["A=z ", "true || ", "true && "]), self.words()),
            10..=12 => format!("kafka-topics{}", self.words()),
            13 => format!("bash -c '{}'", self.block(1).replace('\'', r"'\''")),
            14 => format!("bash <<'SCRIPT'\n{}\nSCRIPT", self.block(1)),
            _ => format!("{} | bash -c \"echo {}; {PRODUCER}\"", self.source(), self.text(4)),
        }
    }

    fn block(&mut self, depth: usize) -> String {
        let mut block = self.statement(depth);
        for _ in 0..self.0.usize(..3) {
            let is_document = block.ends_with("END") || block.ends_with("SCRIPT");
            block += if is_document { "\n" } else { self.pick(&["\n", "\n", "; ", " && ", " # why\n"]) };
            block += &self.statement(depth);
        }
        block
    }
}

/// Returns the calls that the console makes for `block`, and whether it then stops.
fn console(block: &str) -> (Vec<Call>, bool) {
    let mut calls = Vec::new();
    for command in Shell::default().read(block) {
        match command.step {
            Step::Tool(line) => {
                let (words, mut input) = words_and_input(&line);
                // The last line signals the end of input, and only the producer's stand-in reads any.
                input.truncate(if words[0] == PRODUCER { input.len().saturating_sub(1) } else { 0 });
                calls.push((words, input));
            }
            Step::Skip(_) | Step::StopOnFailure(_) => {}
            // No generated line is one of the lab's own commands, so the console rejects it.
            Step::Stop(_) | Step::Other(_) => return (calls, true),
        }
    }
    (calls, false)
}

/// Runs each of `blocks` in an empty directory, and returns its calls, or `None` after a syntax error.
fn bash(blocks: &[String]) -> Vec<Option<Vec<Call>>> {
    let dir = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("pasted-{}", std::process::id()));
    let mut script = PRELUDE.to_owned();
    for (number, block) in blocks.iter().enumerate() {
        fs::create_dir_all(dir.join(number.to_string())).unwrap();
        writeln!(script, "(cd {number}; eval '{}') 2>{number}.errors; printf '\\3' >&3", block.replace('\'', r"'\''"))
            .unwrap();
    }
    fs::write(dir.join("script"), script).unwrap();

    let mut bash = Command::new("bash");
    bash.arg("script").current_dir(&dir).env_clear().env("HOME", &dir).env("PATH", std::env::var_os("PATH").unwrap());
    let output = bash.output().expect("this test needs Bash").stdout;
    let errors =
        |number| String::from_utf8_lossy(&fs::read(dir.join(format!("{number}.errors"))).unwrap()).into_owned();
    let is_valid = |number| !errors(number).contains("unexpected");

    let call = |text: &str| {
        let (words, input) = text.rsplit_once('\u{2}').unwrap_or_default();
        (words.split('\u{2}').map(String::from).collect(), input.lines().map(String::from).collect())
    };
    let output = String::from_utf8_lossy(&output);
    let calls =
        |(number, text): (usize, &str)| is_valid(number).then(|| text.split('\u{1}').skip(1).map(call).collect());
    let all = output.split_terminator('\u{3}').enumerate().map(calls).collect();
    fs::remove_dir_all(&dir).unwrap();
    all
}

#[test]
fn a_block_runs_as_in_bash_or_stops() {
    let generate =
        |seed| format!("A='a  b'; export B=' c'; echo old > f\n{}\n", Generator(Rng::with_seed(seed)).block(0));
    // A block that stops before its first tool has nothing to compare.
    let mut blocks = Vec::from_iter((0..BLOCKS).map(generate));
    blocks.retain(|block| console(block) != (Vec::new(), true));
    let expected = bash(&blocks);
    assert_eq!(expected.len(), blocks.len());

    let mut differences = Vec::new();
    let mut completed = 0;
    for (block, expected) in blocks.iter().zip(expected) {
        let (calls, has_stopped) = console(block);
        let agrees = match &expected {
            Some(expected) if has_stopped => expected.starts_with(&calls),
            Some(expected) => calls == *expected,
            None => has_stopped,
        };
        if !agrees {
            differences.push(format!("{block:?}\n  Bash:    {expected:?}\n  console: {calls:?}"));
        }
        completed += u64::from(!has_stopped);
    }
    differences.sort_by_key(String::len);
    assert!(
        differences.is_empty(),
        "{} differ:\n{}",
        differences.len(),
        differences[..differences.len().min(12)].join("\n")
    );
    assert!(completed > BLOCKS / 3, "only {completed} blocks ran to their end");
}
