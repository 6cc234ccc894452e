//! `kafka-lab lesson`: lists, creates, shows, exports and validates lessons.

mod draft;
mod export;
mod images;
mod new;
mod own_course;
mod serve;
mod site;

use std::{
    env,
    fs::File,
    io::{self, ErrorKind, Read},
    path::{Path, PathBuf},
    sync::{Mutex, mpsc},
    thread,
    time::Instant,
};

use clap::{Args, Subcommand};
use lab_common::decoded::NotText;
use lab_lessons::{
    authoring::check::{self, Rules},
    course::{self, FOLDERS, LessonFiles, merged},
    format::{
        exercise::{self, Exercise},
        model::Lesson,
    },
    interview::coverage,
    step,
};
use lab_sim::{
    goal::{Words, vocabulary},
    sim::Scenario,
};
use serde::Serialize;

use crate::{
    base::{
        failure::{Failure, Outcome, While},
        text::{Comments, decode},
    },
    cluster::{http::Files, lesson::check::Report},
};

/// The directory of the built-in lessons in a checkout.
const SOURCES: &str = "lessons/course";
/// The size limit of a lesson's text files. Parsed, a short line takes many times its length in memory.
const MAX_FILE_BYTES: u64 = 1 << 20;

#[derive(Debug, Subcommand)]
pub(super) enum LessonCommand {
    /// List the lessons with their number, name, title and duration, and mark those of the core path
    List {
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Write a short working lesson to start from. Existing files are never overwritten
    New {
        /// Directory for the lesson's files, which is created if necessary
        dir: PathBuf,
        /// Write a lesson that replays this link from the Sandbox's Share button, or only its `#s=` part. Use `-` to
        /// read a long link from standard input
        #[arg(long, value_name = "LINK")]
        from: Option<String>,
    },
    /// Show a lesson or a directory of lessons in the web page, and reload the page whenever their files change
    ///
    /// After an edit with a mistake, learners keep the lesson's last good version.
    Serve(serve::ServeArgs),
    /// Write a lesson or a directory of lessons as static files for any web server
    Export(export::ExportArgs),
    /// Validate lessons by running their scripts and computing their questions on many seeds
    Check(CheckArgs),
    /// Print the vocabulary of the expression language for goals, values and questions
    Words,
    /// Report which key points of the common interview questions the lessons teach
    ///
    /// Exits with status 1 unless the interview path teaches every key point of the most asked questions.
    Coverage {
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
}

#[derive(Debug, Args)]
pub(super) struct CheckArgs {
    /// A lesson's name, as printed by `list`, its directory, or a directory of lessons [default: all lessons]
    name: Option<String>,
    /// Number of seeds to run
    #[arg(long, default_value_t = 20)]
    seeds: u64,
    /// Number of moments in each run at which each question is asked
    #[arg(long, default_value_t = 40)]
    moments: usize,
    /// Run the solution scripts and the exercises on real clusters, in a temporary directory and on free ports
    #[arg(long)]
    native: bool,
    /// With --native: run only the exercises
    #[arg(long, requires = "native")]
    exercises: bool,
    /// With --native: print each command of an exercise and its output
    #[arg(long, requires = "native", conflicts_with = "json")]
    transcript: bool,
    /// Print JSON
    #[arg(long)]
    json: bool,
}

pub(super) fn lesson(command: &LessonCommand, page: Files) -> Outcome {
    match command {
        LessonCommand::List { json } => list(*json),
        LessonCommand::New { dir, from } => new::run(dir, from.as_deref()),
        LessonCommand::Serve(args) => serve::run(args, page),
        LessonCommand::Export(args) => export::run(args, page),
        LessonCommand::Check(args) => run_check(args),
        LessonCommand::Coverage { json } => {
            coverage(*json);
            let lessons = course::path(course::INTERVIEW).map_or(&[][..], |path| path.lessons);
            let verdict = check_interview_path(lessons)?;
            if !json {
                println!("{verdict}");
            }
            Ok(())
        }
        LessonCommand::Words => {
            for Words { of, words } in vocabulary() {
                println!("{of}:");
                words.iter().for_each(|word| println!("  {word}"));
            }
            Ok(())
        }
    }
}

fn coverage(json: bool) {
    let rows = coverage::coverage();
    if json {
        println!("{}", serde_json::to_string(&rows).expect("plain data"));
        return;
    }
    for coverage::Coverage { asked: entry, status, counts, points, .. } in &rows {
        let share =
            format!("{} simulated, {} text only, {} missing", counts.simulated, counts.text_only, counts.missing);
        println!("{} {} {:<9}  {share}  {}", entry.id, entry.level, status.label(), entry.text);
        for point in points.iter().filter(|point| point.evidence.is_none()) {
            println!("{:18}not in any lesson: {}", "", point.text);
        }
    }
    let points = coverage::Counts::of(rows.iter().flat_map(|row| &row.points));
    let [simulated, text_only, missing] =
        [coverage::Status::Simulated, coverage::Status::TextOnly, coverage::Status::Missing]
            .map(|status| rows.iter().filter(|row| row.status == status).count());
    println!(
        "{} key points: {} simulated, {} text only, {} missing",
        points.total(),
        points.simulated,
        points.text_only,
        points.missing
    );
    println!("{} questions: {simulated} simulated, {text_only} text only, {missing} missing", rows.len());
    println!(
        "A question is missing if any key point is in no lesson, and simulated if lessons run most of its key points."
    );
}

/// Checks that `lessons`, those of the interview path, teach every key point of the most asked questions. Returns the
/// line that says so, or fails with the points that they omit.
fn check_interview_path(lessons: &[&str]) -> Outcome<String> {
    let (mut covered, mut gaps) = (0, String::new());
    for answer in coverage::most_asked() {
        let untaught = coverage::untaught(answer, lessons);
        covered += usize::from(untaught.is_empty());
        for point in untaught {
            let lesson = point.evidence.as_ref().map_or("no lesson", |evidence| &evidence.lesson);
            gaps += &format!("\n  {}, taught in {lesson}: {}", answer.id, point.text);
        }
    }
    let share = format!("every key point of {covered} of the {} most asked questions", coverage::most_asked().count());
    if gaps.is_empty() {
        return Ok(format!("The interview path teaches {share}."));
    }
    let failure = Failure::new(format!("the interview path teaches {share}, but not:{gaps}"));
    Err(failure.next("Add those lessons to the path `interview` in lessons/course.toml."))
}

fn list(json: bool) -> Outcome {
    let mut lessons: Vec<Lesson> = FOLDERS.iter().filter_map(|folder| Lesson::read(folder).ok()).collect();
    lessons.sort_by_key(|lesson| lesson.number);
    if json {
        let rows: Vec<_> = lessons
            .iter()
            .map(|l| {
                serde_json::json!({
                    "number": l.number, "name": l.name, "title": l.words.title, "minutes": l.minutes,
                    "module": l.module, "native": l.native, "address": format!("#lesson={}", l.name),
                    "core": course::is_core(&l.name),
                })
            })
            .collect();
        println!("{}", serde_json::Value::Array(rows));
        return Ok(());
    }
    for l in &lessons {
        let mark = if course::is_core(&l.name) { " (core)" } else { "" };
        println!("{:>2}  {:<24} {:<32} {} min{mark}", l.number, l.name, l.words.title, l.minutes);
    }
    Ok(())
}

/// Reads and validates a lesson's `exercise.toml`, the commands to try on a real cluster. Returns `Ok(None)` if the
/// lesson has none and needs none. An error holds one message per problem.
///
/// Without a `directory` to read from, the built-in exercise is used.
fn read_exercise(directory: Option<&Path>, lesson: &Lesson) -> Result<Option<Exercise>, Vec<String>> {
    let text = match directory {
        Some(directory) => read_optional(directory, exercise::FILE).map_err(|problem| vec![problem])?,
        None => exercise::text(&lesson.name).map(String::from),
    };
    if text.is_none() && !directory.is_none_or(is_built_in_source) {
        return Ok(None);
    }

    exercise::check(lesson, text.as_deref()).map_err(|troubles| troubles.iter().map(ToString::to_string).collect())
}

/// Returns the content of `file` in `directory`, or `None` if it does not exist.
fn read_optional(directory: &Path, file: &str) -> Result<Option<String>, String> {
    read_file(&directory.join(file))
}

fn read_file(path: &Path) -> Result<Option<String>, String> {
    let comments = if path.extension() == Some("md".as_ref()) { Comments::Markdown } else { Comments::Toml };
    let not_text = |error: NotText| format!("{}:{}: {}", path.display(), error.line, NotText::ADVICE);

    let mut bytes = Vec::new();
    match File::open(path).and_then(|file| file.take(MAX_FILE_BYTES + 1).read_to_end(&mut bytes)) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(error) => Err(format!("{}:1: {error}; make it a readable file", path.display())),
        Ok(len) if len as u64 > MAX_FILE_BYTES => {
            Err(format!("{}:1: the file is larger than {} MiB; shorten it", path.display(), MAX_FILE_BYTES >> 20))
        }
        Ok(_) => decode(&bytes).checked(comments).map(Some).map_err(not_text),
    }
}

/// Returns the built-in lesson `name`, or the one that absorbed it.
fn built_in_lesson(name: &str) -> Option<LessonFiles> {
    FOLDERS.iter().find(|folder| folder.name == merged::lesson(name)).copied()
}

/// The result of running a lesson's solution scripts and its hands-on exercise on real clusters.
#[derive(Serialize)]
struct NativeReport {
    #[serde(flatten)]
    scripts: Report,
    /// The number of shell commands in the lesson's hands-on exercise, or 0 if no exercise ran.
    commands: usize,
    /// The reason why the exercise did not run, if it needs software that is not installed.
    skipped: Option<String>,
}

/// Runs a lesson's solution scripts and hands-on exercise on real clusters, and returns the results. Also prints the
/// results, unless `--json` is set. Returns `None` if the lesson has nothing to run on a real cluster.
fn check_lesson_natively(args: &CheckArgs, directory: Option<&Path>, lesson: &Lesson) -> Outcome<Option<NativeReport>> {
    let exercise = read_exercise(directory, lesson);
    let has_scripts = lesson.native && !args.exercises;
    if !has_scripts && exercise == Ok(None) {
        return Ok(None);
    }
    let print = |troubles: &[String], what: String| {
        if !args.json {
            println!("{:<24} {} {what}", lesson.name, if troubles.is_empty() { "ok" } else { "BROKEN" });
            troubles.iter().for_each(|problem| println!("  {problem}"));
        }
    };
    let mut report = Report { lesson: lesson.name.clone(), scripts: 0, goals: 0, seconds: 0, troubles: Vec::new() };
    if has_scripts {
        report = crate::cluster::lesson::check::check(lesson)?;
        let Report { goals, scripts, seconds, troubles, .. } = &report;
        print(troubles, format!("on a real cluster: {goals} goals, {scripts} right scripts in {seconds} s"));
    }
    let began = Instant::now();
    let (commands, troubles) = match exercise {
        Ok(None) => return Ok(Some(NativeReport { scripts: report, commands: 0, skipped: None })),
        Ok(Some(exercise)) => {
            if let Some((cause, next)) = missing_software(&exercise) {
                if !args.json {
                    println!("{:<24} SKIPPED as an exercise: {cause}\n  {next}", lesson.name);
                }
                return Ok(Some(NativeReport { scripts: report, commands: 0, skipped: Some(cause) }));
            }
            let problem = crate::cluster::lesson::exercise::run(&lesson.name, &exercise, args.transcript)?;
            (exercise.steps.len(), Vec::from_iter(problem))
        }
        Err(troubles) => (0, troubles),
    };
    let seconds = began.elapsed().as_secs();
    print(&troubles, format!("as an exercise: {commands} commands in {seconds} s"));
    report.seconds += seconds;
    report.troubles.extend(troubles);
    Ok(Some(NativeReport { scripts: report, commands, skipped: None }))
}

/// Returns the reason why `exercise` cannot run on this machine, and the instructions for installing what it needs.
fn missing_software(exercise: &Exercise) -> Option<(String, &'static str)> {
    use crate::cluster::lesson::distribution;
    if let Some(Err(cause)) = exercise.needs_kafka().then(distribution::find) {
        return Some((cause, exercise::GET_KAFKA));
    }
    Some((exercise.needs_python().then(distribution::missing_python)??, exercise::GET_PYTHON))
}

/// Checks each lesson in `chosen` on real clusters, and fails if any lesson does not pass. The checks run in real time,
/// so one lesson can take a minute or more.
fn check_native(args: &CheckArgs, directories: &[PathBuf], chosen: &[Lesson]) -> Outcome {
    let mut reports = Vec::new();
    for lesson in chosen {
        reports.extend(check_lesson_natively(args, directory_of(directories, &lesson.name), lesson)?);
    }
    if let (Some(name), []) = (&args.name, &reports[..]) {
        if args.exercises {
            return Err(Failure::new(format!("{name} has no exercise")).next("Write its exercise.toml."));
        }
        let cause = format!("{name} runs only in the simulator: it needs features that a real cluster lacks");
        return Err(Failure::new(cause).next("`kafka-lab lesson list --json` marks the supported lessons as native."));
    }
    if args.json {
        println!("{}", serde_json::to_string(&reports).expect("plain data"));
    }
    match reports.iter().filter(|report| !report.scripts.troubles.is_empty()).count() {
        0 => Ok(()),
        n => Err(Failure::new(format!("{n} of {} lessons failed on a real cluster", reports.len()))),
    }
}

/// Returns the directory of the lesson with the path or name `name`. A name is also looked up in the checkout that
/// contains the working directory.
fn find_directory(name: &str) -> Option<PathBuf> {
    let mut candidates = vec![PathBuf::from(name)];
    if let Ok(current) = env::current_dir()
        && !name.contains(std::path::is_separator)
    {
        let roots = current.ancestors().map(|ancestor| ancestor.join("lessons"));
        candidates.extend(roots.map(|root| lab_catalog::files::lesson_directory(&root, merged::lesson(name))));
    }

    candidates.into_iter().find(|directory| directory.join("lesson.toml").is_file())
}

/// Returns the one of `directories` from which the lesson `name` was read.
fn directory_of<'a>(directories: &'a [PathBuf], name: &str) -> Option<&'a Path> {
    directories.iter().map(PathBuf::as_path).find(|directory| draft::directory_name(directory) == name)
}

/// Whether `directory` holds the source files of a built-in lesson, rather than a copy or a user's own lesson.
fn is_built_in_source(directory: &Path) -> bool {
    directory.canonicalize().is_ok_and(|path| path.parent().is_some_and(|parent| parent.ends_with(SOURCES)))
}

/// Replaces the `lessons/NAME/` at the start of `problem` with the `directory` that holds the lesson `name`.
fn with_path(problem: &str, name: &str, directory: &Path) -> String {
    match problem.strip_prefix(&format!("lessons/{name}/")) {
        Some(rest) => format!("{}{rest}", directory.join("").display()),
        None => problem.to_owned(),
    }
}

/// Reads the lesson in `directory`. If it belongs to a course, that course is loaded too.
fn open(directory: &Path) -> io::Result<LessonFiles> {
    let read = |path: &Path| read_file(path).map_err(io::Error::other)?.ok_or_else(|| ErrorKind::NotFound.into());
    if let Some(root) = course::root_of(directory) {
        course::open(&root, read)?;
    }
    LessonFiles::open(directory, read)
}

/// Returns the files of the lessons that `lesson check` should validate: those in `directories`, or else those of the
/// built-in lesson `name`. Without a name, it returns all built-in lessons.
fn chosen(name: Option<&str>, directories: &[PathBuf]) -> Result<Vec<LessonFiles>, Failure> {
    let Some(name) = name else {
        eprintln!("Checking the built-in lessons. To check edited files, name a lesson.");
        return Ok(FOLDERS.to_vec());
    };
    if merged::lesson(name) != name {
        eprintln!("{name} is now part of the lesson {}.", merged::lesson(name));
    }

    if !directories.is_empty() {
        let mut all = Vec::new();
        for directory in directories {
            eprintln!("Checking the files in {}.", directory.display());
            all.push(open(directory).doing(|| format!("cannot read {}", directory.display()))?);
        }
        return Ok(all);
    }
    if let Some(files) = built_in_lesson(name) {
        eprintln!("Checking the built-in lesson {}. To check edited files, name their directory.", files.name);
        return Ok(vec![files]);
    }

    let path = Path::new(name);
    if let Some(old) = path.file_name().and_then(|name| name.to_str()).filter(|old| merged::lesson(old) != *old) {
        let merged = path.with_file_name(merged::lesson(old));
        let failure = Failure::new(format!("{name} has no lesson.toml: {old} is now part of {}", merged::lesson(old)));
        return Err(failure.next(format!("Run `kafka-lab lesson check {}`.", merged.display())));
    }
    let names: Vec<&str> = FOLDERS.iter().map(|folder| folder.name).collect();
    Err(Failure::new(format!(
        "{name:?} is neither a lesson nor a directory with a lesson.toml; available lessons: {}",
        names.join(", ")
    )))
}

/// Checks `folders` on every core, and passes their reports to `take` in the same order.
fn check_each(
    rules: Rules,
    folders: &[LessonFiles],
    effort: check::Effort,
    mut take: impl FnMut(&LessonFiles, check::Report),
) {
    let cores = thread::available_parallelism().map_or(1, usize::from);
    let (senders, receivers): (Vec<_>, Vec<_>) = folders.iter().map(|_| mpsc::channel()).unzip();
    let queue = Mutex::new(folders.iter().zip(senders));
    let next = || queue.lock().ok()?.next();
    thread::scope(|scope| {
        // The seeds of one lesson already run in parallel.
        for _ in 0..cores.div_ceil(effort.seeds.max(1) as usize) {
            let work = || {
                while let Some((folder, sender)) = next() {
                    let _ = sender.send(check::check_by(rules, folder, effort));
                }
            };
            scope.spawn(work);
        }
        for (folder, receiver) in folders.iter().zip(receivers) {
            take(folder, receiver.recv().expect("a check does not panic"));
        }
    });
}

fn run_check(args: &CheckArgs) -> Outcome {
    let directories = match args.name.as_deref() {
        Some(name) if own_course::is_course(Path::new(name)) => {
            own_course::lesson_directories(Path::new(name)).map_err(Failure::new)?
        }
        name => Vec::from_iter(name.and_then(find_directory)),
    };
    let chosen = chosen(args.name.as_deref(), &directories)?;

    if args.native {
        let read = |folder| {
            Lesson::read(folder).map_err(|troubles| {
                Failure::new(troubles.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n"))
            })
        };
        let mut lessons = chosen.iter().map(read).collect::<Outcome<Vec<Lesson>>>()?;
        lessons.sort_by_key(|lesson| lesson.number);
        return check_native(args, &directories, &lessons);
    }

    let is_built_in = directories.iter().all(|directory| is_built_in_source(directory));
    let rules = if is_built_in { Rules::Course } else { Rules::Basic };
    let mut broken = 0;
    let mut reports = Vec::new();
    check_each(rules, &chosen, check::Effort { seeds: args.seeds, moments: args.moments }, |folder, mut report| {
        let directory = directory_of(&directories, folder.name);
        if let Ok(lesson) = Lesson::read(folder) {
            for warning in Scenario::parse(&lesson.scenario).iter().flat_map(Scenario::setting_warnings) {
                eprintln!("warning: the scenario of {}: {warning}", lesson.name);
            }
            report.troubles.extend(directory.into_iter().flat_map(|directory| images::mistakes(directory, &lesson)));
            report.troubles.extend(read_exercise(directory, &lesson).err().unwrap_or_default());
            if is_built_in {
                report.troubles.extend(step::unchecked_claims(&lesson).iter().map(ToString::to_string));
            }
        }
        let source = Path::new(SOURCES).join(folder.name);
        let path = directory.filter(|_| !is_built_in).unwrap_or(&source);
        report.troubles = report.troubles.iter().map(|problem| with_path(problem, folder.name, path)).collect();

        broken += usize::from(!report.troubles.is_empty());
        if !args.json {
            let verdict = if report.troubles.is_empty() { "ok" } else { "BROKEN" };
            println!(
                "{:<24} {verdict}: {} goals, {} scripts, {} questions on {} seeds, asked {} times",
                report.lesson, report.goals, report.scripts, report.questions, report.seeds, report.asked
            );
            report.troubles.iter().for_each(|problem| println!("  {problem}"));
        }
        reports.push(report);
    });
    if args.json {
        println!("{}", serde_json::to_string(&reports).expect("plain data"));
    }
    match broken {
        0 => Ok(()),
        n => Err(Failure::new(format!("{n} of {} lessons failed the check", reports.len()))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_gap_in_the_interview_path_fails_and_names_the_missing_lesson() {
        let mut lessons = course::path(course::INTERVIEW).expect("the path exists").lessons.to_vec();
        assert!(check_interview_path(&lessons).is_ok());
        lessons.retain(|name| *name != "saga");
        let message = check_interview_path(&lessons).expect_err("no other lesson teaches sagas").to_string();
        assert!(message.contains("Q073, taught in saga: "), "{message}");
    }
}
