//! Golden files of commands and their output, which tests regenerate and compare. `REWRITE=1` saves the current output
//! (review the diff before committing it), and `ONLY=name` selects the files whose name contains `name`.

use std::{
    env, fs,
    num::NonZero,
    path::{Path, PathBuf},
    thread,
};

/// Runs a golden-file test on every file in `core/testdata/<folder>`, in parallel. The `print` closure receives a
/// file's text and returns what the file should contain. Panics, listing all differences, if any file differs or
/// `print` fails for it.
pub fn compare(folder: &str, print: impl Fn(&str) -> Result<String, String> + Sync) {
    let only = env::var("ONLY").unwrap_or_default();
    let mut files = files(folder);
    files.retain(|file| file.file_stem().unwrap().to_string_lossy().contains(&only));
    // Files run one at a time against a real Apache Kafka.
    let is_requested = env::var_os("KAFKA_PEER").is_some();
    let threads = if is_requested { 1 } else { thread::available_parallelism().map_or(1, NonZero::get) };
    let (files, print) = (&files, &print);
    let mut different: Vec<String> = thread::scope(|scope| {
        let share = |first| files.iter().skip(first).step_by(threads).filter_map(|file| compare_file(file, print));
        let running: Vec<_> = (0..threads).map(|i| scope.spawn(move || share(i).collect::<Vec<_>>())).collect();
        running.into_iter().flat_map(|thread| thread.join().expect("it names what differs")).collect()
    });
    different.sort();
    assert!(different.is_empty(), "{}", different.join("\n\n"));
}

/// Like [`compare`], for the one file `core/testdata/<path>`.
pub fn compare_one(path: &str, print: impl Fn(&str) -> Result<String, String>) {
    if let Some(difference) = compare_file(&testdata().join(path), print) {
        panic!("{difference}");
    }
}

fn testdata() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../testdata")
}

fn compare_file(file: &Path, print: impl Fn(&str) -> Result<String, String>) -> Option<String> {
    let expected = fs::read_to_string(file).unwrap();
    match print(&expected) {
        Ok(printed) if printed == expected => None,
        Ok(printed) if env::var_os("REWRITE").is_some() => {
            fs::write(file, printed).unwrap();
            None
        }
        Ok(printed) => Some(format!("{}{}", file.display(), difference(&printed, &expected))),
        Err(why) => Some(format!("{}: {why}", file.display())),
    }
}

/// Returns the sorted paths of the files in `core/testdata/<folder>`, except hidden ones such as `.DS_Store`. Panics
/// if that directory is missing or empty.
pub fn files(folder: &str) -> Vec<PathBuf> {
    let dir = testdata().join(folder);
    let entries = fs::read_dir(&dir).unwrap_or_else(|why| panic!("{}: {why}", dir.display()));
    let mut files: Vec<PathBuf> = entries.map(|entry| entry.unwrap().path()).collect();
    files.retain(|file| !file.file_name().unwrap().to_string_lossy().starts_with('.'));
    files.sort();
    assert!(!files.is_empty(), "{} is empty", dir.display());
    files
}

/// Describes how the actual output `printed` differs from the golden file `expected`, showing each differing line with
/// the script command that produced it. If the line counts differ, shows only a few lines from the first difference.
pub(crate) fn difference(printed: &str, expected: &str) -> String {
    let [got, required]: [Vec<&str>; 2] = [printed, expected].map(|text| text.lines().collect());
    let mut differing: Vec<usize> =
        (0..got.len().max(required.len())).filter(|&i| got.get(i) != required.get(i)).collect();
    let mut shown = 1;
    if got.len() != required.len() {
        differing.truncate(1);
        shown = 8;
    }
    let show = |lines: &[&str], at: usize| {
        let lines = lines.iter().skip(at).take(shown).copied().collect::<Vec<_>>().join("\n             ");
        if lines.is_empty() { "nothing".into() } else { lines }
    };
    let describe = |&at: &usize| {
        let before = &required[..at.min(required.len())];
        let command = before.iter().rposition(|&line| line == "----").and_then(|line| before.get(line.checked_sub(1)?));
        let command = command.copied().unwrap_or_default();
        format!("\n  line {}: {command}\n    got      {}\n    expected {}", at + 1, show(&got, at), show(&required, at))
    };
    differing.iter().map(describe).collect()
}
