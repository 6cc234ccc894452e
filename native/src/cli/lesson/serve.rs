//! `lesson serve`: shows a teacher's course from disk in the page, and reloads the page after each edit.
//!
//! A thread watches the files, and publishes the last good version of each lesson. The page polls for the hash of what is
//! published, and reloads when it differs from its own. On the teacher's machine, it also shows the mistakes.

use std::{
    borrow::Cow,
    collections::BTreeMap,
    sync::{Mutex, PoisonError},
    thread,
    time::Duration,
};

use clap::Args;

use super::{
    own_course::Course,
    site::{self, INDEX},
};
use crate::{
    base::failure::Outcome,
    cli::serve::{self, PageHosts},
    cluster::http::Files,
};

/// The address of a single lesson, which is another name for the page.
const LESSON_DOCUMENT: &str = "lesson.html";
const VERSION: &str = "version.json";
const MISTAKES: &str = "mistakes.txt";
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// The served content. It is static because [`Files`] is a plain function.
static CURRENT: Mutex<Option<Published>> = Mutex::new(None);

#[derive(Debug, Args)]
pub(crate) struct ServeArgs {
    /// A lesson's directory, or a directory of lessons
    dir: String,
    /// Address to serve the web page on [default: 127.0.0.1:8080, or a free port if that is in use]
    #[arg(long, value_name = "HOST:PORT")]
    http: Option<String>,
    #[command(flatten)]
    hosts: PageHosts,
}

pub(super) fn run(args: &ServeArgs, page: Files) -> Outcome {
    let mut course = Course::open(&args.dir)?;
    publish(&course, page)?;

    let path = match &course.drafts[..] {
        [lesson] if course.is_one_lesson => format!("{LESSON_DOCUMENT}#lesson={}", lesson.name),
        _ => "#course".into(),
    };
    thread::spawn(move || {
        loop {
            thread::sleep(POLL_INTERVAL);
            let has_changed = course.refresh();
            if has_changed && let Err(failure) = publish(&course, page) {
                eprintln!("{failure}");
            }
        }
    });

    serve::run(args.http.as_deref(), &args.hosts, file, &path)
}

struct Published {
    page: Files,
    files: BTreeMap<String, String>,
}

/// Replaces the files that are served, and prints the course's mistakes.
fn publish(course: &Course, page: Files) -> Outcome {
    let mistakes = course.mistakes();
    let mut files = site::files(course, page)?;
    let has_lessons = course.lessons().next().is_some();
    if has_lessons {
        files.insert(MISTAKES.into(), mistakes.join("\n\n"));
    } else {
        let escaped = mistakes.join("\n\n").replace('&', "&amp;").replace('<', "&lt;");
        files.insert(INDEX.into(), include_str!("mistakes.html").replace("{mistakes}", &escaped));
        files.insert(MISTAKES.into(), String::new());
    }

    let version = site::hash(&files[INDEX]);
    let script = format!("<script data-version=\"{version}\">{}</script>", include_str!("reload.js"));
    files.insert(INDEX.into(), site::add_to_head(&files[INDEX], &script));
    files.insert(VERSION.into(), version);
    *CURRENT.lock().unwrap_or_else(PoisonError::into_inner) = Some(Published { page, files });

    mistakes.iter().for_each(|mistake| eprintln!("{mistake}"));
    if mistakes.is_empty() {
        let noun = if course.is_one_lesson { "lesson" } else { "lessons" };
        eprintln!("Showing the {noun} in {}.", course.directory.display());
    } else if has_lessons {
        eprintln!("Learners keep the last version of each lesson that had no mistake.");
    }
    Ok(())
}

/// Returns a file of the course, or else of the page.
fn file(name: &str) -> Option<Cow<'static, [u8]>> {
    let current = CURRENT.lock().unwrap_or_else(PoisonError::into_inner);
    let published = current.as_ref()?;
    match published.files.get(if name == LESSON_DOCUMENT { INDEX } else { name }) {
        Some(content) => Some(content.clone().into_bytes().into()),
        None => (published.page)(name),
    }
}
