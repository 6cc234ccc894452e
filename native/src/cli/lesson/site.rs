//! Adds a teacher's course to the page. The lessons become files like those of the built-in course, and enter the
//! catalog that both of the page's documents carry.

use std::{
    collections::BTreeMap,
    hash::{DefaultHasher, Hash, Hasher},
    ops::Range,
};

use lab_catalog::{Catalog, Lesson, OwnCourse};
use serde::{Serialize, de::DeserializeOwned};

use super::own_course::Course;
use crate::{
    base::failure::{Failure, Outcome, While},
    cluster::http::Files,
};

pub(super) const INDEX: &str = "index.html";
pub(super) const EMBED: &str = "embed.html";

/// Opens the course instead of the home page, unless the address names something else.
const OPEN_COURSE: &str =
    r##"<script>if (!location.href.includes("#")) history.replaceState(null, "", "#course");</script>"##;

/// Returns the files that `course` adds to `page` or replaces there, by name.
pub(super) fn files(course: &Course, page: Files) -> Outcome<BTreeMap<String, String>> {
    let index = document(page, INDEX)?;
    let mut names: BTreeMap<String, String> = read_element(&index, "lessons")?;
    let mut catalog: Catalog = read_element(&index, "catalog")?;
    let (title, summary) = course.title_and_summary();

    let mut files = BTreeMap::new();
    for (name, checked) in course.lessons() {
        let content = serde_json::to_string(checked).expect("plain data");
        let file = format!("course-{name}-{}.json", hash(&content));
        names.insert(name.into(), file.clone());
        files.insert(file, content);

        let texts = [&checked.texts.lesson, &checked.texts.words, &checked.texts.quiz].map(String::as_str);
        let entry = Lesson { title: checked.title.clone(), ..Lesson::parse(name, &title, texts) };
        match catalog.lessons.iter_mut().find(|known| known.name == name) {
            // The source of a built-in lesson keeps its place, on which the terms in its pictures depend.
            Some(known) => *known = Lesson { module: known.module.clone(), ..entry },
            // `lesson check` knows no other lessons of this course, so none may change the pictures of another.
            None => catalog.lessons.push(Lesson { introduces: Vec::new(), ..entry }),
        }
    }
    let lessons = course.lessons().map(|(name, _)| name.into()).collect();
    catalog.own_course = Some(OwnCourse { title, summary, lessons });

    for (name, mut html) in [(INDEX, add_to_head(&index, OPEN_COURSE)), (EMBED, document(page, EMBED)?)] {
        write_element(&mut html, "lessons", &names)?;
        write_element(&mut html, "catalog", &catalog)?;
        files.insert(name.into(), html);
    }
    Ok(files)
}

fn document(page: Files, name: &str) -> Outcome<String> {
    let missing =
        || Failure::new("the page is not built into this binary").next("Install it with its default features.");
    Ok(String::from_utf8_lossy(&page(name).ok_or_else(missing)?).into_owned())
}

pub(super) fn add_to_head(html: &str, element: &str) -> String {
    html.replacen("</head>", &format!("{element}</head>"), 1)
}

/// Returns a hash in the form by which the service worker recognizes the page's files.
pub(super) fn hash(content: &str) -> String {
    let mut hasher = DefaultHasher::new();
    content.hash(&mut hasher);
    format!("{:016x}", hasher.finish())
}

fn read_element<T: DeserializeOwned>(html: &str, id: &str) -> Outcome<T> {
    serde_json::from_str(&html[content_of(html, id)?]).doing(|| format!("cannot read the page's element {id}"))
}

fn write_element(html: &mut String, id: &str, value: &impl Serialize) -> Outcome {
    // A literal `</script>` in a title would end the element.
    let json = serde_json::to_string(value).expect("plain data").replace('<', "\\u003c");
    html.replace_range(content_of(html, id)?, &json);
    Ok(())
}

/// Returns the place of the JSON in the element that `xtask/page` has written with this `id`.
fn content_of(html: &str, id: &str) -> Outcome<Range<usize>> {
    let tag = format!(r#"<script type="application/json" id="{id}">"#);
    let start = html.find(&tag).map(|at| at + tag.len());
    let range = start.and_then(|start| Some(start..start + html[start..].find("</script>")?));
    range.ok_or_else(|| Failure::new(format!("the page has no element {id}")).next("Build it with `cargo xtask page`."))
}
