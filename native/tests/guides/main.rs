//! Runs the shell blocks of the README and the guides, and checks their output. STYLE.md describes the fences.
//! `PAGE=TEXT` runs only the pages whose path contains the text, and prints their output.
//!
//! Each page has its own home directory and its own network and PID namespaces. So pages can use the default ports at
//! the same time, and the kernel ends every process that a page started, including those that detached.

#[path = "../support/checkout.rs"]
mod checkout;
#[path = "../support/lab.rs"]
#[allow(dead_code, reason = "the tests of a cluster use the rest")]
mod lab;
#[path = "../reference/pages.rs"]
mod pages;
mod released;
#[path = "../support/skip.rs"]
mod skip;
mod used;

use std::{
    env,
    fs::{self, File},
    io::{BufRead, BufReader},
    os::unix::fs::symlink,
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    sync::Mutex,
    thread,
    time::{Duration, Instant},
};

use pulldown_cmark::{CodeBlockKind, Event, Parser, Tag};
use regex_lite::Regex;

const BLOCK_TIMEOUT: Duration = Duration::from_secs(60);

/// Held by a test that runs many clusters, which would slow those of another.
static ALONE: Mutex<()> = Mutex::new(());

#[test]
fn the_commands_of_every_page_succeed() {
    if !has_namespaces() {
        return;
    }
    let _alone = ALONE.lock();

    let root = Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap();
    let mut pages = Vec::new();
    for path in pages::pages_under(&root.join("docs")).into_iter().chain([root.join("README.md")]) {
        let name = path.strip_prefix(root).unwrap().display().to_string();
        pages.push((used::with_earlier_use(&name, blocks(&name, &read(&path))), name));
    }
    pages.retain(|(blocks, _)| !blocks.is_empty());
    assert!(pages.iter().any(|(_, name)| name == "README.md"), "the README has no commands to run");

    if let Ok(selected) = env::var("PAGE") {
        pages.retain(|(_, name)| name.contains(&selected));
        assert!(!pages.is_empty(), "no page with commands has {selected} in its path");
    }
    if !has_tool("kcat") {
        pages.retain(|(blocks, _)| blocks.iter().all(|block| !block.script.contains("kcat")));
    }

    let results = thread::scope(|scope| {
        let running: Vec<_> = pages.iter().map(|(blocks, _)| scope.spawn(|| check_page(blocks))).collect();
        Vec::from_iter(running.into_iter().map(|page| page.join().unwrap()))
    });
    let failures = Vec::from_iter(results.iter().filter_map(|result| result.clone().err()));
    assert!(failures.is_empty(), "{}", failures.join("\n"));

    if let Some(root) = env::var_os("LAB_FIXTURES") {
        let transcripts = pages.iter().zip(results.iter().flatten());
        let transcripts = transcripts.map(|((blocks, name), printed)| released::transcript(name, blocks, printed));
        released::record(Path::new(&root), transcripts);
    }
}

#[test]
fn a_failure_names_the_page_the_line_and_the_output() {
    if !has_namespaces() {
        return;
    }
    let page = "```sh no-run\nfalse\n```\n\n```sh\nkafka-lab no-such-command\ntrue\n```\n";
    let failure = run_page(&blocks("page.md", page)).unwrap_err();
    assert!(failure.starts_with("page.md:5: the block failed (exit status: 2)"), "{failure}");
    assert!(failure.contains("unrecognized subcommand 'no-such-command'"), "{failure}");

    let failure = run_page(&blocks("page.md", "```sh server\ntrue\n```\n")).unwrap_err();
    assert!(failure.starts_with("page.md:1: the server exited"), "{failure}");
}

#[test]
fn a_page_must_show_what_its_commands_print() {
    if !has_namespaces() {
        return;
    }
    let check = |shown: &str| {
        let page = format!("```sh\necho 'took  5 ms'; echo tea >&2\n```\n\n{shown}\n```\n");
        check_page(&blocks("page.md", &page)).map(drop)
    };

    assert_eq!(check("```text\ntea\n...\ntook * ms"), Ok(()));
    assert_eq!(check("A file:\n\n```text\ncoffee"), Ok(()));
    assert!(check("```text\ntook * s").unwrap_err().starts_with("page.md:1: these lines are missing\ntook * s"));
    assert!(check("```text\ntea\ntea").is_err());
}

/// Whether this machine can create the Linux namespaces in which each guide's commands are run. If not, reports the
/// test as skipped.
fn has_namespaces() -> bool {
    if !["unshare", "ip"].into_iter().all(has_tool) {
        return false;
    }
    let is_permitted = Sandbox::new().is_some();
    if !is_permitted {
        skip::unavailable("permission to create user, network and PID namespaces");
    }
    is_permitted
}

/// Whether the program `tool` is installed. If not, reports the test as skipped.
fn has_tool(tool: &str) -> bool {
    let is_installed = Command::new(tool).arg("-V").output().is_ok();
    if !is_installed {
        skip::missing_tool(tool);
    }
    is_installed
}

/// A fenced shell code block from the README or a guide, which the test runs.
struct Block {
    /// The Markdown file and the line number at which the code block starts, such as `README.md:28`.
    location: String,
    script: String,
    is_server: bool,
    /// The `text` block that directly follows it.
    output: String,
}

fn blocks(name: &str, page: &str) -> Vec<Block> {
    let mut events = Parser::new(page).into_offset_iter();
    let mut blocks = Vec::<Block>::new();
    let mut last_end = 0;
    while let Some((event, range)) = events.next() {
        let Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(fence))) = event else { continue };
        let location = format!("{name}:{}", page[..range.start].matches('\n').count() + 1);
        let text = |(event, _)| if let Event::Text(text) = event { Some(text.into_string()) } else { None };
        let script: String = events.by_ref().map_while(text).collect();

        let is_adjacent = page[last_end..range.start].trim().is_empty();
        let is_server = match fence.split_whitespace().collect::<Vec<_>>()[..] {
            ["sh"] => false,
            ["sh", "server"] => true,
            ["sh", "no-run"] => continue,
            ["sh" | "bash" | "shell", ..] => panic!("{location}: write sh, sh server or sh no-run, not {fence}"),
            ["text"] if is_adjacent && let Some(last) = blocks.last_mut() => {
                last.output = script;
                continue;
            }
            _ => continue,
        };
        blocks.push(Block { location, script, is_server, output: String::new() });
        last_end = range.end;
    }
    blocks
}

/// Runs a guide's blocks, and describes those that failed or did not print what the guide shows. A reader sees both
/// standard output and standard error, so both count. Returns the standard output of each block.
fn check_page(blocks: &[Block]) -> Result<Vec<String>, String> {
    let sandbox = run_blocks(blocks)?;

    let mut differences = Vec::new();
    for started in &sandbox.started {
        let Block { location, output, .. } = started.block;
        let printed = started.output();
        if env::var_os("PAGE").is_some() {
            println!("--- {location}\n{printed}");
        }

        let missing = missing_lines(output, &printed).join("\n");
        if !missing.is_empty() {
            differences.push(format!("{location}: these lines are missing\n{missing}\n--- output\n{printed}"));
        }
    }
    if differences.is_empty() { Ok(sandbox.standard_outputs()) } else { Err(differences.join("\n")) }
}

/// Returns the lines of `shown` that `printed` lacks, ignoring order and spacing. `*` stands for any text, and a line
/// `...` for lines that are left out.
fn missing_lines(shown: &str, printed: &str) -> Vec<String> {
    let mut lines = Vec::from_iter(printed.lines().map(compact));

    let mut missing = Vec::new();
    for expected in shown.lines().map(compact).filter(|line| !line.is_empty() && line != "...") {
        let pattern = Regex::new(&format!("^{}$", regex_lite::escape(&expected).replace(r"\*", ".*"))).unwrap();
        match lines.iter().position(|line| pattern.is_match(line)) {
            // A pattern may have matched the line that a later one needs.
            Some(_) if expected.contains('*') => {}
            Some(index) => drop(lines.remove(index)),
            None => missing.push(expected),
        }
    }
    missing
}

fn compact(line: &str) -> String {
    Vec::from_iter(line.split_whitespace()).join(" ")
}

/// Runs a guide's blocks, and returns the standard output of each.
fn run_page(blocks: &[Block]) -> Result<Vec<String>, String> {
    Ok(run_blocks(blocks)?.standard_outputs())
}

/// Runs a guide's shell code blocks in order, isolated in new Linux namespaces. The error describes the first that
/// failed.
fn run_blocks(blocks: &[Block]) -> Result<Sandbox<'_>, String> {
    let mut sandbox = Sandbox::new().expect("the namespaces can be created");
    for block in blocks {
        sandbox.start(block).wait()?;
    }

    // Servers must last until the end of the page.
    sandbox.started.iter_mut().try_for_each(Started::wait)?;
    Ok(sandbox)
}

/// The temporary directories and Linux namespaces in which the shell blocks of one guide run. Dropping the sandbox ends
/// all of its processes.
struct Sandbox<'a> {
    dir: tempfile::TempDir,
    /// The `unshare` process that keeps this guide's network and PID namespaces alive. Its child is PID 1 there, and
    /// exits when its standard input is closed.
    holder: Child,
    started: Vec<Started<'a>>,
}

impl<'a> Sandbox<'a> {
    /// Creates a sandbox with a temporary home directory and new user, network and PID namespaces. Returns `None` if
    /// this system or user cannot create the namespaces.
    fn new() -> Option<Self> {
        let dir = tempfile::tempdir().unwrap();
        for name in ["bin", "home", "tmp"] {
            fs::create_dir(dir.path().join(name)).unwrap();
        }
        let binary = fs::canonicalize(lab::lab(&[]).get_program()).unwrap();
        symlink(binary, dir.path().join("bin/kafka-lab")).unwrap();

        let mut unshare = Command::new("unshare");
        unshare.args(["--user", "--map-root-user", "--net", "--pid", "--fork", "--mount-proc"]);
        // The final `exit` keeps the shell as process 1, which reaps orphans.
        unshare.args(["bash", "-c", "ip link set lo up && echo ready && cat; exit"]);
        let holder = unshare.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().ok()?;
        let mut sandbox = Self { dir, holder, started: Vec::new() };
        BufReader::new(sandbox.holder.stdout.take()?).lines().next()?.ok()?;
        Some(sandbox)
    }

    fn start(&mut self, block: &'a Block) -> &mut Started<'a> {
        let (dir, holder) = (self.dir.path(), self.holder.id().to_string());
        let log = dir.join(format!("block-{}.log", self.started.len()));
        let path = format!("{}:{}", dir.join("bin").display(), env::var("PATH").unwrap());
        let process = Command::new("nsenter")
            .args(["--target", &holder, "--user", "--net", "--mount", "--preserve-credentials"])
            .arg(format!("--pid=/proc/{holder}/ns/pid_for_children"))
            .args(["bash", "-ec", &format!("cd\n{}", block.script)])
            .env_clear()
            .env("PATH", path)
            .env("HOME", dir.join("home"))
            .env("TMPDIR", dir.join("tmp"))
            .stdin(Stdio::null())
            .stdout(File::create(&log).unwrap())
            .stderr(File::create(log.with_extension("errors")).unwrap())
            .spawn()
            .expect("nsenter is installed with unshare");
        self.started.push(Started { block, process, log });
        self.started.last_mut().unwrap()
    }

    fn standard_outputs(&self) -> Vec<String> {
        self.started.iter().map(|started| read(&started.log)).collect()
    }
}

impl Drop for Sandbox<'_> {
    fn drop(&mut self) {
        // `wait` closes the holder's standard input, and returns once the kernel has emptied the PID namespace.
        let _ = self.holder.wait();
        for started in &mut self.started {
            let _ = started.process.wait();
        }
    }
}

/// A running block of shell commands from a guide. Holds its process, and the file that receives its standard output.
/// Standard error goes to a file beside that.
struct Started<'a> {
    block: &'a Block,
    process: Child,
    log: PathBuf,
}

impl Started<'_> {
    /// Waits until this shell code block from the documentation has exited successfully. If the block starts a server,
    /// waits until the server is ready instead. The error describes a failure or a timeout.
    fn wait(&mut self) -> Result<(), String> {
        let began = Instant::now();
        let problem = loop {
            match self.process.try_wait().unwrap() {
                Some(status) if self.block.is_server => break format!("the server exited ({status})"),
                Some(status) if status.success() => return Ok(()),
                Some(status) => break format!("the block failed ({status})"),
                None if self.block.is_server && self.output().lines().any(announces_readiness) => return Ok(()),
                None if began.elapsed() > BLOCK_TIMEOUT => {
                    break format!("the block timed out after {BLOCK_TIMEOUT:?}");
                }
                None => thread::park_timeout(Duration::from_millis(50)),
            }
        };
        Err(format!("{}: {problem}\n{}--- output\n{}", self.block.location, self.block.script, self.output()))
    }

    fn output(&self) -> String {
        read(&self.log) + &read(&self.log.with_extension("errors"))
    }
}

fn read(path: &Path) -> String {
    String::from_utf8_lossy(&fs::read(path).unwrap()).into_owned()
}

/// Whether this `line` of a `kafka-lab` command's output says that its server is ready. `up`, `dev`, `serve` and
/// `attach` print a `ready` line, and `node` logs that its broker accepts connections.
fn announces_readiness(line: &str) -> bool {
    line.starts_with("ready ") || line.contains("the broker accepts connections")
}
