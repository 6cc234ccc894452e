//! The list of the site's plain pages, each with its path, title, description and scene.

use std::rc::Rc;

use lab_lessons::{
    course::{self, Entry, catalog::course_entries, merged},
    format::model::Lesson,
    handbook::{self, error_pages::Origin, slug},
    interview::answers::{self, Link},
    step,
};
use serde::Serialize;

use crate::{
    base::route::plain_name,
    pages::site::{self, Chapter, loaded_contents},
    state::challenge,
};

/// The address of the list of all lists. Only links between plain pages use it.
const CONTENTS: &str = "#contents";

#[derive(Serialize)]
pub(super) struct Page {
    /// The directory of the page's `index.html`, such as `lessons/isr`.
    pub path: String,
    /// Whether the path only redirects to an entry of its parent, which is a reference page.
    pub is_entry: bool,
    /// The path to which this one redirects, because another page has absorbed its content.
    pub moved_to: Option<String>,
    /// The URL fragment of the same content in the application.
    pub address: String,
    pub title: String,
    /// The words that follow the title in a search engine, and tell it from a page of another kind.
    pub kind: &'static str,
    pub description: String,
    pub scene: Option<Step>,
    /// The path of the list that has this page.
    #[serde(skip)]
    pub parent: String,
    /// The page's heading in that list.
    #[serde(skip)]
    pub group: String,
    #[serde(skip)]
    pub content: Content,
}

pub(super) enum Content {
    List,
    Lesson(&'static str),
    Challenge(Rc<challenge::Content>),
    /// The handbook's sheet at the page's address.
    Handbook,
}

/// The lesson step whose picture a page shows.
#[derive(Clone, Serialize)]
pub(super) struct Step {
    pub lesson: String,
    pub name: String,
    #[serde(skip)]
    pub caption: String,
    /// The picture's text alternative.
    #[serde(skip)]
    pub description: String,
}

impl Step {
    pub(super) fn of(lesson: &Lesson, index: usize) -> Self {
        let title = &lesson.words.title;
        Self {
            lesson: lesson.name.clone(),
            name: lesson.steps[index].name.clone(),
            caption: format!("From the lesson “{title}”."),
            description: format!("The simulated cluster after step {} of the lesson “{title}”.", index + 1),
        }
    }

    pub(super) fn address(&self) -> String {
        format!("#lesson={}&step={}", self.lesson, self.name)
    }
}

impl Page {
    /// Creates the page `name` in the list at `parent`.
    fn new(parent: &str, name: &str, address: String, title: &str, description: &str) -> Self {
        Self {
            path: format!("{parent}/{}", plain_name(name)),
            is_entry: false,
            moved_to: None,
            address,
            title: title.into(),
            kind: "",
            description: description.into(),
            scene: None,
            parent: parent.into(),
            group: String::new(),
            content: Content::Handbook,
        }
    }

    fn list(path: &str, address: &str, title: &str, description: &str) -> Self {
        Self {
            path: path.into(),
            content: Content::List,
            ..Self::new("contents", "", address.into(), title, description)
        }
    }
}

/// The parsed lessons, in which a page's scene is looked up.
struct Scenes(Vec<Lesson>);

impl Scenes {
    fn lesson(&self, name: &str) -> Result<&Lesson, String> {
        self.0.iter().find(|lesson| lesson.name == name).ok_or_else(|| format!("the lesson {name} did not load"))
    }

    fn linked(&self, link: &Link) -> Result<Step, String> {
        let lesson = self.lesson(&link.lesson)?;
        let index = lesson.steps.iter().position(|step| step.name == link.step);
        let index = index.ok_or_else(|| format!("the lesson {} has no step {}", link.lesson, link.step))?;
        let step = Step::of(lesson, index);
        Ok(Step { caption: format!("{} {}", link.caption, step.caption), ..step })
    }

    /// Returns the first prediction of the lesson `name`, or else its first step.
    fn telling(&self, name: &str) -> Result<Step, String> {
        let lesson = self.lesson(name)?;
        let mut pictured = (0..lesson.steps.len()).filter(|index| step::pictured_step(lesson, *index) == *index);
        let is_prediction = |index: &usize| step::of(&lesson.steps[*index]).is_some_and(|it| it.is_prediction());
        Ok(Step::of(lesson, pictured.find(is_prediction).unwrap_or_default()))
    }

    fn of_first(&self, lessons: &[&Entry]) -> Result<Option<Step>, String> {
        lessons.first().map(|lesson| self.telling(lesson.name)).transpose()
    }
}

/// Returns all pages. The lessons, the handbook and the model answers must have been downloaded.
pub(super) async fn pages() -> Result<Vec<Page>, String> {
    if loaded_contents().modules.is_empty() || answers::all().is_empty() {
        return Err("the handbook or the model answers did not load".into());
    }
    let scenes = Scenes(course::lessons());
    let about =
        "Everything in Kafka Lab that can be read as a page. Each picture opens as a running cluster in your browser.";
    let mut pages =
        vec![Page { parent: String::new(), ..Page::list("contents", CONTENTS, "Learn Apache Kafka", about) }];
    pages.extend(lessons(&scenes)?);
    pages.extend(tasks(&scenes)?);
    pages.extend(errors(&scenes)?);
    pages.extend(interviews(&scenes)?);
    pages.extend(challenges(&scenes).await?);
    pages.extend(modules(&scenes)?);
    pages.extend(reference());
    Ok(pages)
}

fn lessons(scenes: &Scenes) -> Result<Vec<Page>, String> {
    let about = "Each lesson explains one part of Kafka with pictures of a simulated cluster, which you can also run and break.";
    let mut pages = vec![Page::list("lessons", "#course", "Kafka lessons", about)];
    for entry in course_entries() {
        let summary = &scenes.lesson(entry.name)?.words.summary;
        pages.push(Page {
            kind: "Kafka lesson",
            scene: Some(scenes.telling(entry.name)?),
            group: entry.module.into(),
            content: Content::Lesson(entry.name),
            ..Page::new("lessons", entry.name, format!("#lesson={}", entry.name), entry.title, summary)
        });

        for merge in merged::into(entry.name).filter(|merge| merge.name != entry.name) {
            pages.push(Page {
                moved_to: Some(format!("lessons/{}", entry.name)),
                parent: String::new(),
                content: Content::Lesson(entry.name),
                ..Page::new("lessons", merge.name, format!("#lesson={}", merge.name), entry.title, summary)
            });
        }
    }
    Ok(pages)
}

fn tasks(scenes: &Scenes) -> Result<Vec<Page>, String> {
    let title = "Everyday Kafka tasks";
    let about = site::TASKS_INTRODUCTION;
    let former = site::FORMER_TASKS_PLACE;
    let mut pages = vec![
        Page { content: Content::Handbook, ..Page::list("tasks", &site::tasks_address(), title, about) },
        Page {
            path: format!("handbook/{former}"),
            moved_to: Some("tasks".into()),
            ..Page::new("", "", format!("#handbook={former}"), title, about)
        },
    ];

    for task in &loaded_contents().tasks {
        pages.push(Page {
            kind: "Kafka task",
            scene: task.links.first().map(|link| scenes.linked(link)).transpose()?,
            ..Page::new("tasks", &task.name, site::task_address(&task.name), &task.question, &task.answer.text)
        });
    }
    Ok(pages)
}

fn errors(scenes: &Scenes) -> Result<Vec<Page>, String> {
    let about = site::MESSAGES_INTRODUCTION;
    let mut pages = vec![Page::list("errors", "#handbook=messages", "Kafka error messages", about)];
    for origin in Origin::ALL {
        for error in loaded_contents().errors.iter().filter(|error| error.origin == origin) {
            pages.push(Page {
                kind: "Kafka error",
                scene: error.links.first().map(|link| scenes.linked(link)).transpose()?,
                group: origin.label().into(),
                ..Page::new("errors", &error.name, site::message_address(&error.name), &error.title, &error.summary)
            });
        }
    }
    Ok(pages)
}

fn interviews(scenes: &Scenes) -> Result<Vec<Page>, String> {
    let about = "Model answers, each with its key points, a likely follow-up and a common mistake.";
    let mut pages = vec![Page::list("answers", "#handbook=answers", "Kafka interview questions", about)];
    for module in course::modules() {
        for answer in answers::all().iter().filter(|answer| answer.module == module.name) {
            pages.push(Page {
                kind: "Kafka interview question",
                scene: Some(scenes.linked(&answer.link)?),
                group: module.name.clone(),
                ..Page::new("answers", &answer.id, site::answer_address(&answer.id), &answer.question, &answer.model)
            });
        }
    }
    let about =
        "Worked answers to system-design prompts: the topics, their events and keys, their size, and what fails.";
    pages.push(Page::list("designs", "#handbook=designs", "System designs with Kafka", about));
    for design in &loaded_contents().designs {
        let address = site::worked_design_address(&design.name);
        pages.push(Page {
            kind: "Kafka system design",
            scene: design.links.first().map(|link| scenes.linked(link)).transpose()?,
            ..Page::new("designs", &design.name, address, &design.title, &design.prompt)
        });
    }
    Ok(pages)
}

async fn challenges(scenes: &Scenes) -> Result<Vec<Page>, String> {
    let about = "Write a producer or a consumer in any language, and have it graded under crashes and failed calls.";
    let mut pages = vec![Page::list("challenges", "#challenges", "Kafka coding challenges", about)];
    let downloads = Vec::from_iter(challenge::listings().iter().map(|it| (it, challenge::Content::download(&it.name))));
    for (listing, download) in downloads {
        pages.push(Page {
            kind: "Kafka coding challenge",
            scene: Some(scenes.telling(&listing.lesson)?),
            content: Content::Challenge(Rc::new(download.await?)),
            ..Page::new("challenges", &listing.name, listing.address(), &listing.title, &listing.summary)
        });
    }
    Ok(pages)
}

fn modules(scenes: &Scenes) -> Result<Vec<Page>, String> {
    let about = "One page to revise from for each part of Kafka, and tables that compare the alternatives.";
    let mut pages = vec![Page::list("handbook", "#handbook", "Kafka handbook", about)];
    for handbook::Page { module, summary, comparisons, .. } in &loaded_contents().modules {
        let lessons = Vec::from_iter(course_entries().iter().filter(|lesson| lesson.module == module));
        let overview = Page {
            kind: "Kafka handbook",
            scene: scenes.of_first(&lessons)?,
            group: module.clone(),
            ..Page::new("handbook", &slug(module), site::module_address(module), module, summary)
        };
        let directory = overview.path.clone();
        pages.push(overview);
        for table in comparisons {
            let columns = table.columns.join("; ");
            let description = format!("{}, in a table from the handbook's page “{module}”: {columns}.", table.title);
            let address = site::comparison_address(module, &table.name);
            pages.push(Page {
                kind: "Kafka comparison",
                scene: scenes.of_first(&table.lessons)?,
                parent: "handbook".into(),
                group: module.clone(),
                ..Page::new(&directory, &table.name, address, &table.title, &description)
            });
        }
    }
    Ok(pages)
}

fn reference() -> Vec<Page> {
    let mut pages = Vec::new();
    for (chapter, path, title) in [
        (Chapter::Glossary, "glossary", "Kafka glossary"),
        (Chapter::Settings, "settings", "Kafka settings"),
        (Chapter::Errors, "error-codes", "Kafka error codes"),
    ] {
        let address = format!("#handbook={}", chapter.slug());
        pages.push(Page { content: Content::Handbook, ..Page::list(path, &address, title, chapter.introduction()) });
        for article in chapter.articles() {
            pages.push(Page {
                is_entry: true,
                ..Page::new(path, article.name, chapter.address(article), article.name, "")
            });
        }
    }
    pages
}
