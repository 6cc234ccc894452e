//! Lessons as release 0.4.0 wrote them, whose steps have a scene and in which the learner makes the moves.

use lab_lessons::{course::LessonFiles, format::model::Lesson};
use serde_json::json;

use crate::{page::Page, server::Server};

macro_rules! files {
    ($name:literal) => {
        LessonFiles {
            name: $name,
            lesson: include_str!(concat!("../../../lessons/tests/", $name, "-0.4.0/lesson.toml")),
            words: include_str!(concat!("../../../lessons/tests/", $name, "-0.4.0/en.md")),
            quiz: include_str!(concat!("../../../lessons/tests/", $name, "-0.4.0/quiz.toml")),
        }
    };
}

fn all() -> [LessonFiles; 4] {
    [files!("acls"), files!("how-many-partitions"), files!("kill-the-leader"), files!("unclean-election")]
}

pub(crate) fn lesson(name: &str) -> Lesson {
    let files = all().into_iter().find(|files| files.name == name).expect("a released lesson");
    Lesson::read(&files).expect("it still loads")
}

/// Opens `address` in a page that gets these lessons in place of today's.
pub(crate) async fn open(server: &Server, address: &str, width: u32, height: u32) -> Page {
    let page = Page::open(&server.url("/#course"), width, height).await;
    let files = all().map(|it| json!([it.name, { "lesson": it.lesson, "words": it.words, "quiz": it.quiz }]));
    let script = format!(
        "{{ const released = {}, download = fetch; window.fetch = (url, ...rest) => {{ \
            const names = JSON.parse(document.getElementById('lessons').textContent); \
            const found = released.find(([name]) => names[name] === url); \
            return found ? Promise.resolve(new Response(JSON.stringify(found[1]))) : download(url, ...rest); }}; }}",
        json!(files)
    );
    page.before_each_load(&script).await;
    page.eval(&format!("{script}; null")).await;
    page.goto(&server.url(address)).await;
    page
}
