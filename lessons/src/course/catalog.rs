//! The catalog that this program uses: the one that the page has installed, or else the one that is compiled in.

use std::sync::{LazyLock, OnceLock};

use lab_catalog::Catalog;

use crate::{
    course::{LearningPath, OWN, library::Entry},
    interview::design::Listing,
};

static CATALOG: OnceLock<Catalog> = OnceLock::new();

/// Makes `catalog` this program's catalog. The page calls this first, with the one in its HTML.
pub fn install_catalog(catalog: Catalog) {
    assert!(CATALOG.set(catalog).is_ok(), "the catalog must be installed before its first use");
}

#[cfg(feature = "folders")]
pub(crate) fn get() -> &'static Catalog {
    let compiled = include_str!(concat!(env!("OUT_DIR"), "/catalog.json"));
    CATALOG.get_or_init(|| serde_json::from_str(compiled).expect("the build script wrote a catalog"))
}

#[cfg(not(feature = "folders"))]
pub(crate) fn get() -> &'static Catalog {
    CATALOG.get().expect("the page has installed its catalog")
}

pub(crate) fn lesson(name: &str) -> Option<&'static lab_catalog::Lesson> {
    get().lessons.iter().find(|lesson| lesson.name == name)
}

/// Returns the entries of all lessons, in course order.
pub fn course_entries() -> &'static [Entry] {
    static ENTRIES: LazyLock<Vec<Entry>> =
        LazyLock::new(|| (1..).zip(&get().lessons).map(|(number, lesson)| entry(number, lesson)).collect());
    &ENTRIES
}

/// Returns the entries of all system-design exercises, ordered by the `number` key in each exercise's file.
pub fn listings() -> &'static [Listing] {
    static ENTRIES: LazyLock<Vec<Listing>> = LazyLock::new(|| get().designs.iter().map(listing).collect());
    &ENTRIES
}

/// Returns the teacher's course as a learning path, if the catalog has one.
pub(crate) fn own_path() -> Option<LearningPath> {
    let course = get().own_course.as_ref()?;
    let lessons = leak(&course.lessons);
    Some(LearningPath { name: OWN, title: &course.title, summary: &course.summary, icon: "book", lessons })
}

fn entry(number: u32, lesson: &'static lab_catalog::Lesson) -> Entry {
    Entry {
        name: &lesson.name,
        number,
        title: &lesson.title,
        module: &lesson.module,
        minutes: lesson.minutes,
        steps: lesson.steps.len(),
        boss: lesson.is_incident,
        terms: leak(&lesson.terms),
        introduces: leak(&lesson.introduces),
        problems: leak(&lesson.problems),
    }
}

fn listing(design: &'static lab_catalog::Design) -> Listing {
    Listing { name: &design.name, title: &design.title, summary: &design.summary, terms: leak(&design.terms) }
}

fn leak(texts: &'static [String]) -> &'static [&'static str] {
    Vec::from_iter(texts.iter().map(String::as_str)).leak()
}
