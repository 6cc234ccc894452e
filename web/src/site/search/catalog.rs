//! Everything that search can find, as items with weighted phrases.

use lab_lessons::{Entry, coverage};

use super::text::{Token, tokens, without_stop_words};
use crate::site::{Chapter, lesson_address, reference::Article};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Lesson,
    Term,
    Setting,
    Error,
    Question,
}

impl Kind {
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Lesson => "Lesson",
            Self::Term => "Term",
            Self::Setting => "Setting",
            Self::Error => "Error",
            Self::Question => "Question",
        }
    }

    /// Scales an item's score, in percent: among equal matches, lessons come first.
    pub(super) fn weight(self) -> u32 {
        match self {
            Self::Lesson => 100,
            Self::Term => 72,
            Self::Setting | Self::Error => 62,
            Self::Question => 66,
        }
    }
}

/// Where in an item a phrase comes from. The value is its weight in percent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Source {
    Title = 100,
    /// A lesson's term, or another name of an article.
    Term = 85,
    Keyword = 50,
    /// A description, or a lesson's module.
    Context = 25,
}

pub(super) struct Phrase {
    pub source: Source,
    pub text: String,
    pub tokens: Vec<Token>,
    /// The number of words that are not stop words.
    pub length: usize,
}

pub(super) struct Item {
    pub kind: Kind,
    pub title: String,
    pub detail: String,
    pub address: String,
    pub phrases: Vec<Phrase>,
}

impl Item {
    fn new(kind: Kind, title: &str, detail: String, address: String) -> Self {
        Self { kind, title: title.into(), detail, address, phrases: Vec::new() }.with(Source::Title, [title])
    }

    fn with(mut self, source: Source, texts: impl IntoIterator<Item = impl Into<String>>) -> Self {
        for text in texts.into_iter().map(Into::into) {
            let tokens = tokens(&text);
            self.phrases.push(Phrase { source, length: without_stop_words(&tokens).len(), text, tokens });
        }
        self
    }
}

pub(super) fn items(lessons: &[Entry]) -> Vec<Item> {
    let chapters =
        [(Chapter::Glossary, Kind::Term), (Chapter::Settings, Kind::Setting), (Chapter::Errors, Kind::Error)];
    let articles = chapters
        .into_iter()
        .flat_map(|(chapter, kind)| chapter.articles().iter().map(move |found| article(chapter, kind, found)));
    let questions = coverage::all().filter_map(|asked| question(&asked, lessons));
    lessons.iter().map(lesson).chain(articles).chain(questions).collect()
}

fn lesson(lesson: &Entry) -> Item {
    let detail = format!("{} · {} min", lesson.module, lesson.minutes);
    // Steps also set the names of buttons in bold; only glossary terms are topics.
    let introduced =
        lesson.introduces.iter().filter(|word| lab_lessons::glossary::word(word).is_some_and(|w| !w.is_message));
    let errors = Chapter::Errors.articles().iter().filter(|error| error.lessons.iter().any(|l| l.name == lesson.name));
    let mut item = Item::new(Kind::Lesson, lesson.title, detail, lesson_address(lesson));
    if lesson.boss {
        // An incident's title tells a story: its "orders" are no match for "ordering".
        item.phrases[0].source = Source::Context;
    }
    item.with(Source::Term, lesson.terms.iter().copied())
        .with(Source::Keyword, errors.flat_map(|error| &error.aliases))
        .with(Source::Keyword, introduced.copied().chain(lesson.keywords()))
        .with(Source::Context, [lesson.module])
}

fn article(chapter: Chapter, kind: Kind, article: &Article) -> Item {
    let names = article.aliases.iter().map(String::as_str).chain([article.name]);
    let exceptions = names.filter(|name| name.ends_with("Exception")).map(split_camel_case);
    Item::new(kind, article.name, article.definitions[0].text.clone(), chapter.address(article))
        .with(Source::Term, &article.aliases)
        .with(Source::Term, exceptions)
        .with(Source::Context, article.definitions.iter().map(|definition| &definition.text))
}

/// An interview question, if a lesson has a question that covers it.
fn question(asked: &coverage::Asked, lessons: &[Entry]) -> Option<Item> {
    let path = asked.first_covered_by()?;
    let lesson = lessons.iter().find(|lesson| path.split('/').next() == Some(lesson.name))?;
    let detail = format!("Practice question from “{}”", lesson.title);
    Some(Item::new(Kind::Question, &asked.text.replace('`', ""), detail, format!("#question={path}")))
}

fn split_camel_case(name: &str) -> String {
    name.chars().flat_map(|c| c.is_ascii_uppercase().then_some(' ').into_iter().chain([c])).collect()
}
