//! Everything that search can find, as items with weighted phrases.

use lab_diagnosis::moves::{PRESETS, Preset};
use lab_lessons::{
    course::{Entry, merged},
    handbook::{Comparison, Page, error_pages::ErrorPage, tasks::Task, worked_designs::WorkedDesign},
    interview::{
        answers::Answer,
        coverage,
        design::{Listing, listings},
    },
};

use crate::route::PROGRESS;
use crate::{
    challenge,
    route::{BREAK, CAMPAIGN, SANDBOX, design_address, lesson_address},
    site::{
        BREAK_OFFER, BREAK_TITLE,
        handbook::{
            Contents, REAL_CLUSTER_TITLE, TASKS_INTRODUCTION, TASKS_TITLE, answer_address, comparison_address,
            message_address, module_address, real_cluster_address, task_address, tasks_address, worked_design_address,
        },
        reference::{Article, Chapter},
    },
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Lesson,
    Handbook,
    Term,
    Setting,
    /// A page on an error message.
    Message,
    /// An error code or an exception.
    Error,
    Question,
    Design,
    Challenge,
    /// A preset or a feature of the Sandbox.
    Sandbox,
}

impl Kind {
    pub fn name(self) -> &'static str {
        match self {
            Self::Lesson => "Lesson",
            Self::Handbook => "Handbook",
            Self::Term => "Term",
            Self::Setting => "Setting",
            Self::Message => "Error",
            Self::Error => "Code",
            Self::Question => "Question",
            Self::Design => "Design",
            Self::Challenge => "Challenge",
            Self::Sandbox => "Sandbox",
        }
    }

    /// Returns the weight of this kind of search result, as a percentage that scales its score. Lessons weigh the most,
    /// so they rank first among equal matches.
    pub(crate) fn weight(self) -> u32 {
        match self {
            Self::Lesson => 100,
            Self::Handbook => 80,
            Self::Term => 72,
            Self::Setting | Self::Error => 62,
            Self::Message | Self::Question | Self::Design | Self::Challenge => 66,
            Self::Sandbox => 50,
        }
    }
}

/// The field of a searchable item, such as its title, that a piece of text comes from. Each variant's value is the
/// ranking weight of a match in that field, in percent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Source {
    Title = 100,
    /// Another name under which search finds the item: a key term that a lesson teaches, or an alias of a glossary
    /// term, setting or error.
    Term = 85,
    /// A problem that a lesson solves, in a learner's words.
    Problem = 55,
    Keyword = 50,
    /// Text that describes a search result without naming it, such as a setting's description or the name of a lesson's
    /// course module. A match in such text has the lowest weight.
    Context = 25,
}

impl Source {
    pub(crate) fn weight(self) -> f32 {
        f32::from(self as u8) / 100.0
    }
}

pub struct Phrase {
    pub source: Source,
    pub text: String,
}

pub struct Item {
    pub kind: Kind,
    pub title: String,
    pub detail: String,
    pub address: String,
    pub phrases: Vec<Phrase>,
    /// The ways in which a log reports the item, with the variable parts in braces.
    pub wordings: Vec<String>,
    /// The phrases that decide whether a text has one of the wordings.
    pub deciding: String,
}

impl Item {
    fn new(kind: Kind, title: &str, detail: String, address: String) -> Self {
        let item = Self {
            kind,
            title: title.into(),
            detail,
            address,
            phrases: Vec::new(),
            wordings: Vec::new(),
            deciding: String::new(),
        };
        item.with(Source::Title, [title])
    }

    /// Returns the item's title and aliases.
    pub(crate) fn names(&self) -> impl Iterator<Item = &str> {
        let is_name = |phrase: &&Phrase| matches!(phrase.source, Source::Title | Source::Term);
        self.phrases.iter().filter(is_name).map(|phrase| phrase.text.as_str())
    }

    fn with(mut self, source: Source, texts: impl IntoIterator<Item = impl Into<String>>) -> Self {
        for text in texts.into_iter().map(Into::into) {
            self.phrases.push(Phrase { source, text });
        }
        self
    }
}

pub(crate) fn items(lessons: &[Entry], contents: &Contents, answers: &[Answer]) -> Vec<Item> {
    let pages = &contents.modules;
    let chapters =
        [(Chapter::Glossary, Kind::Term), (Chapter::Settings, Kind::Setting), (Chapter::Errors, Kind::Error)];
    let articles = chapters
        .into_iter()
        .flat_map(|(chapter, kind)| chapter.articles().iter().map(move |found| article(chapter, kind, found)));
    let comparisons = pages.iter().flat_map(|page| page.comparisons.iter().map(move |table| comparison(page, table)));
    let questions = coverage::all().map(|entry| question(&entry, answers));
    lessons
        .iter()
        .map(|entry| lesson(entry).with(Source::Context, descriptions(entry, contents, answers)))
        .chain(pages.iter().map(module))
        .chain(comparisons)
        .chain(contents.tasks.iter().map(task))
        .chain(contents.errors.iter().map(message))
        .chain(articles)
        .chain(questions)
        .chain(contents.designs.iter().map(worked_design))
        .chain(listings().iter().map(design))
        .chain(challenge::listings().iter().map(challenge))
        .chain(PRESETS.iter().map(preset))
        .chain([charts(), campaign(), break_my_settings(), task_list(), real_cluster(), saving_progress()])
        .collect()
}

fn lesson(lesson: &Entry) -> Item {
    let detail = format!("{} · {} min", lesson.module, lesson.minutes);
    // Steps also set the names of buttons in bold; only glossary terms are topics.
    let introduced = lesson
        .introduces
        .iter()
        .filter(|word| lab_lessons::course::glossary::word(word).is_some_and(|w| !w.is_message));
    let errors = Chapter::Errors.articles().iter().filter(|error| error.lessons.iter().any(|l| l.name == lesson.name));
    let mut item = Item::new(Kind::Lesson, lesson.title, detail, lesson_address(lesson));
    if lesson.boss {
        // An incident's title is a narrative, so give it little weight: "orders" in a title should not rank high for
        // "ordering".
        item.phrases[0].source = Source::Context;
    }
    // An incident's key terms would reveal its cause.
    let terms = if lesson.boss { &["troubleshooting"] } else { lesson.terms };
    let merges = || merged::into(lesson.name);
    item.with(Source::Term, terms.iter().copied())
        .with(Source::Problem, lesson.problems.iter().copied())
        .with(Source::Title, merges().map(|merge| merge.title).filter(|title| !title.is_empty()))
        .with(Source::Term, merges().map(|merge| merge.name).filter(|name| *name != lesson.name))
        .with(Source::Keyword, errors.flat_map(|error| &error.aliases))
        .with(Source::Keyword, introduced.copied().chain(lesson.keywords()))
        .with(Source::Context, [lesson.module])
}

/// Returns what the model answers and the error pages say that `lesson` shows. The lesson's own text is downloaded
/// only when it is opened.
fn descriptions<'a>(lesson: &Entry, contents: &'a Contents, answers: &'a [Answer]) -> Vec<&'a String> {
    // They would reveal an incident's cause.
    if lesson.boss {
        return Vec::new();
    }

    let mut texts = Vec::new();
    for answer in answers {
        if answer.link.lesson == lesson.name {
            texts.extend([&answer.question, &answer.link.caption]);
        }
        for point in &answer.points {
            if point.evidence.as_ref().is_some_and(|evidence| evidence.lesson == lesson.name) {
                texts.push(&point.text);
            }
        }
    }

    let links = contents.errors.iter().flat_map(|page| &page.links);
    texts.extend(links.filter(|link| link.lesson == lesson.name).map(|link| &link.caption));
    texts
}

fn article(chapter: Chapter, kind: Kind, article: &Article) -> Item {
    let names = article.aliases.iter().map(String::as_str).chain([article.name]);
    let exceptions = names.filter(|name| name.ends_with("Exception")).map(split_camel_case);
    let description = &article.definitions[0].text;
    let mut item = Item::new(kind, article.name, description.clone(), chapter.address(article));
    if kind == Kind::Error {
        // A client's sentence for an error has about the words of its description, or of its name.
        // A name of two words, such as "invalid partitions", also occurs in other messages, so it needs librdkafka's prefix.
        let prefix = if article.name.split('_').count() > 2 { "" } else { "Broker: " };
        item.wordings = vec![description.clone(), [prefix, article.name].concat()];
    }
    item.with(Source::Term, &article.aliases)
        .with(Source::Term, exceptions)
        .with(Source::Context, article.definitions.iter().map(|definition| &definition.text))
}

fn message(page: &ErrorPage) -> Item {
    let mut item =
        Item::new(Kind::Message, &page.title, page.summary.replace(['`', '*'], ""), message_address(&page.name));
    item.wordings = [&page.messages[..], std::slice::from_ref(&page.title)].concat();
    item.deciding = page.deciding.clone();
    item.with(Source::Keyword, page.messages.iter().chain(&page.codes))
        .with(Source::Context, page.causes.iter().map(|cause| &cause.title).chain([&page.summary]))
        .with(Source::Context, page.causes.iter().flat_map(|cause| cause.paragraphs.iter().chain([&cause.check])))
}

fn worked_design(design: &WorkedDesign) -> Item {
    Item::new(Kind::Design, &design.title, "Worked design".into(), worked_design_address(&design.name))
        .with(Source::Term, design.terms.iter().map(String::as_str).chain(["system design"]))
        .with(Source::Context, [&design.prompt])
}

fn module(page: &Page) -> Item {
    let detail = "Summary, terms, settings and model answers".into();
    Item::new(Kind::Handbook, &page.module, detail, module_address(&page.module))
        .with(Source::Context, [&page.summary])
        .with(Source::Context, page.terms.iter().map(|term| term.name))
        .with(Source::Context, page.settings.iter().map(|setting| format!("{} {}", setting.name, setting.trade_off)))
}

fn comparison(page: &Page, table: &Comparison) -> Item {
    let (detail, address) = (format!("Comparison · {}", page.module), comparison_address(&page.module, &table.name));
    let rows = table.rows.iter().map(|(heading, cells)| format!("{heading} {}", cells.join(" ")));
    Item::new(Kind::Handbook, &table.title, detail, address)
        .with(Source::Keyword, &table.columns)
        .with(Source::Context, &table.notes)
        .with(Source::Context, rows)
}

fn task(task: &Task) -> Item {
    Item::new(Kind::Handbook, &task.question, format!("Everyday task · {}", task.group), task_address(&task.name))
        .with(Source::Term, &task.terms)
        .with(Source::Context, [&task.answer.text, &task.answer.commands, &task.trap.text])
}

fn task_list() -> Item {
    Item::new(Kind::Handbook, TASKS_TITLE, TASKS_INTRODUCTION.into(), tasks_address())
        .with(Source::Term, ["everyday commands", "command line cheat sheet", "CLI commands"])
}

/// Builds the searchable item for `question`, one of the site's practice interview questions. If `answers` has a sample
/// answer to the question, the answer's text is searchable too. `answers` is empty until the browser has downloaded the
/// answers.
fn question(question: &coverage::InterviewQuestion, answers: &[Answer]) -> Item {
    let answer = answers.iter().find(|answer| answer.id == question.id);
    let texts = answer
        .into_iter()
        .flat_map(|a| [&a.model, &a.follow_up.question, &a.follow_up.answer, &a.mistake.claim, &a.mistake.correction]);
    Item::new(Kind::Question, &question.text.replace('`', ""), "Model answer".into(), answer_address(question.id))
        .with(Source::Context, texts)
}

fn design(listing: &Listing) -> Item {
    Item::new(Kind::Design, listing.title, listing.summary.into(), design_address(listing))
        .with(Source::Term, listing.terms.iter().copied().chain(["system design exercise"]))
}

fn challenge(listing: &challenge::Listing) -> Item {
    let summary = listing.summary.replace(['`', '*'], "");
    Item::new(Kind::Challenge, &listing.title, summary.clone(), listing.address())
        .with(Source::Term, listing.terms.iter().map(String::as_str).chain([&listing.name, "coding challenge"]))
        .with(Source::Context, [summary])
}

fn preset(preset: &Preset) -> Item {
    Item::new(Kind::Sandbox, preset.title, preset.claim.into(), preset.address())
        .with(Source::Term, [format!("Sandbox {}", preset.title).as_str()])
        .with(Source::Keyword, [preset.name, "sandbox preset"])
        .with(Source::Context, [preset.claim])
}

fn campaign() -> Item {
    Item::new(Kind::Sandbox, lab_campaign::TITLE, lab_campaign::OFFER.into(), CAMPAIGN.into())
        .with(Source::Keyword, ["game", "puzzle", "campaign", "play"])
}

fn break_my_settings() -> Item {
    Item::new(Kind::Sandbox, BREAK_TITLE, BREAK_OFFER.into(), BREAK.into())
        .with(Source::Term, ["check my configuration", "review my settings", "is my config safe"])
        .with(Source::Problem, ["can we lose data with these settings"])
        .with(Source::Keyword, ["application.yml", "validate", "audit", "lint"])
}

fn charts() -> Item {
    let detail = "In the Sandbox, press a lag or a rate to open its chart.";
    Item::new(Kind::Sandbox, "Charts", detail.into(), format!("#{SANDBOX}"))
        .with(Source::Keyword, ["graphs", "plots", "metrics"])
        .with(Source::Context, [detail])
}

fn real_cluster() -> Item {
    let detail = "Install Kafka Lab, connect a client and kill a broker";
    Item::new(Kind::Handbook, REAL_CLUSTER_TITLE, detail.into(), real_cluster_address())
        .with(Source::Term, ["install", "installation", "run Kafka locally", "local cluster", "kafka-lab up"])
        .with(Source::Keyword, ["download", "setup", "command-line tools", "kcat", "licence", "license"])
        .with(Source::Context, ["Kafka Lab version", "Linux, macOS, Windows and WSL", "cargo xtask up"])
}

fn saving_progress() -> Item {
    let detail = "Save it as a file, or add a file from another browser";
    Item::new(Kind::Handbook, "Save your progress", detail.into(), format!("#course={PROGRESS}"))
        .with(Source::Term, ["export progress", "import progress", "back up progress", "restore progress"])
}

fn split_camel_case(name: &str) -> String {
    name.chars().flat_map(|c| c.is_ascii_uppercase().then_some(' ').into_iter().chain([c])).collect()
}
