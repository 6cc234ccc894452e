//! The state of Break my settings. It lasts until the page closes, and is never stored, because the text may hold secrets.

use std::{cell::RefCell, rc::Rc};

use lab_break::{Report, link, text};
use lab_settings::{Client, EXAMPLES, Error, File, Key, Options, Origin, Reading, Setting, Value, read, rewrite};
use yew::prelude::*;

use super::backend::{Job, RunningWorker};

const USUAL_FAULTS: u32 = 2;

thread_local! {
    /// The state while the user is on another page, such as a finding's narrative in the Sandbox.
    static KEPT: RefCell<Option<Breaking>> = const { RefCell::new(None) };
}

#[derive(Clone, PartialEq)]
pub(crate) struct Breaking {
    pub files: Vec<String>,
    /// The client's library, and the values that the user has chosen.
    pub options: Options,
    /// The link from which the settings come, if they have no text.
    pub shared: Option<String>,
    /// Whether the search follows a press that has applied all changes.
    pub is_repaired: bool,
    /// The changes of that press for which the text had no place.
    unwritten: Vec<String>,
    /// The user's own files and options, while an example has replaced them.
    pub replaced: Option<(Vec<String>, Options)>,
    /// What the files come to, or `None` while they are empty.
    pub reading: Option<Result<Rc<Reading>, Error>>,
    pub max_faults: u32,
    pub search: Search,
    pub report: Rc<Report>,
    /// The index of the finding that is open.
    pub selected: usize,
    /// Differs from one search to the next.
    searches: u32,
}

#[derive(Clone, PartialEq)]
pub(crate) enum Search {
    NotStarted,
    Running,
    Done,
    Cancelled,
    Failed(String),
}

pub(crate) enum Edit {
    Text(usize, String),
    AddFile,
    /// Replaces all files.
    Example(&'static str),
    /// Brings back the files that an example has replaced. If the user has edited the example, the two change places.
    Restore,
    Choose(Key, Value),
    UndoChoices,
    Client(Option<Client>),
    /// Applies the changes of all findings, and searches again.
    Repair,
    /// Shows the result of a link, unless it is already shown.
    Open(String),
    /// Returns from a link's result to the user's own text.
    Close,
    Start {
        max_faults: Option<u32>,
    },
    Progress(Result<Report, String>),
    Cancel,
    Select(usize),
}

impl Default for Breaking {
    fn default() -> Self {
        Self {
            files: vec![String::new()],
            options: Options::default(),
            shared: None,
            is_repaired: false,
            unwritten: Vec::new(),
            replaced: None,
            reading: None,
            max_faults: USUAL_FAULTS,
            search: Search::NotStarted,
            report: Rc::default(),
            selected: 0,
            searches: 0,
        }
    }
}

impl Breaking {
    pub(crate) fn read(&self) -> Option<&Rc<Reading>> {
        self.reading.as_ref()?.as_ref().ok()
    }

    /// Returns the text after `#break=` that shows the result of a complete search.
    pub(crate) fn link(&self) -> Option<String> {
        let reading = self.read().filter(|_| self.search == Search::Done)?;
        Some(link::write(reading, &self.report))
    }

    /// Returns the changes that this search includes, although the user's text lacks them.
    pub(crate) fn unwritten(&self) -> &[String] {
        if self.is_repaired { &self.unwritten } else { &[] }
    }

    fn texts(&self) -> Vec<File<'_>> {
        self.files.iter().map(|text| File { name: "", text }).collect()
    }

    /// Returns the files and options, unless the user has written nothing in them.
    fn own_text(&self) -> Option<(Vec<String>, Options)> {
        let is_own = |file: &String| !file.trim().is_empty() && EXAMPLES.iter().all(|it| it.text != file);
        self.files.iter().any(is_own).then(|| (self.files.clone(), self.options.clone()))
    }

    /// Reads the files again. The findings of the earlier settings no longer hold.
    fn reread(&mut self) {
        let has_input = self.options.client.is_some() || self.files.iter().any(|text| !text.trim().is_empty());
        self.reading = has_input.then(|| read(&self.texts(), &self.options).map(Rc::new));
        // The properties that the error asks for must get this library's defaults.
        if let Some(Err(Error { client: client @ Some(_), .. })) = &self.reading {
            self.options.client = *client;
        }

        self.shared = None;
        self.is_repaired = false;
        self.search = Search::NotStarted;
    }

    /// Drops each choice that could override the new text. Only an assumption that it still leaves open can stay chosen.
    fn keep_open_choices(&mut self) {
        let pasted = read(&self.texts(), &Options { overrides: Vec::new(), ..self.options.clone() });
        let is_open = |key| {
            let is_assumed =
                |reading: &Reading| reading.subjects.iter().all(|it| it.settings.get(key).origin == Origin::Assumed);
            pasted.as_ref().ok().is_none_or(is_assumed)
        };
        self.options.overrides.retain(|it| is_open(it.key));
    }

    fn choose(&mut self, key: Key, value: Value) {
        self.options.overrides.retain(|it| it.key != key);
        self.options.overrides.push(Setting { key, value, origin: Origin::Chosen });
    }

    /// Writes each change into the text, and makes it a choice if the text has no place for it.
    fn repair(&mut self) {
        let Some(reading) = self.read().filter(|_| self.search == Search::Done && self.shared.is_none()) else {
            return;
        };
        let edits = lab_break::edits(reading, &self.report.findings);
        let rewrites = Vec::from_iter(edits.iter().filter_map(lab_break::Edit::rewrite));
        let Ok(rewritten) = rewrite(&self.texts(), &self.options, &rewrites) else { return };

        self.files = rewritten.texts;
        self.options.overrides.retain(|it| edits.iter().all(|edit| edit.key != it.key));
        self.unwritten.clear();
        for edit in edits.iter().filter(|edit| edit.rewrite().is_none_or(|it| rewritten.left.contains(&it))) {
            self.choose(edit.key, edit.to);
            self.unwritten.push(text::setting(edit.key, edit.to));
        }
        self.unwritten.dedup();

        self.reread();
        self.start(self.max_faults);
        self.is_repaired = true;
    }

    /// Searches the settings of a link. The user's own text stays for later.
    fn open(&mut self, text: String) {
        let opened = link::read(&text);
        self.shared = Some(text);
        self.is_repaired = false;
        self.search = Search::NotStarted;
        match opened {
            Ok((reading, max_faults)) => {
                self.reading = Some(Ok(Rc::new(reading)));
                self.start(max_faults);
            }
            Err(error) => self.reading = Some(Err(error)),
        }
    }

    fn start(&mut self, max_faults: u32) {
        if self.read().is_some() {
            self.max_faults = max_faults;
            self.search = Search::Running;
            self.report = Rc::default();
            self.selected = 0;
            self.searches += 1;
        }
    }
}

impl Reducible for Breaking {
    type Action = Edit;

    fn reduce(self: Rc<Self>, edit: Edit) -> Rc<Self> {
        let mut next = Rc::unwrap_or_clone(self);
        match edit {
            Edit::Text(index, text) => {
                next.files[index] = text;
                next.keep_open_choices();
                next.reread();
            }
            Edit::AddFile => next.files.push(String::new()),
            Edit::Example(text) => {
                let replaced = next.own_text().or(next.replaced);
                next = Self { files: vec![text.into()], replaced, searches: next.searches, ..Self::default() };
                next.reread();
            }
            Edit::Restore => {
                if let Some(replaced) = next.replaced.take() {
                    next.replaced = next.own_text();
                    (next.files, next.options) = replaced;
                    next.reread();
                }
            }
            Edit::Choose(key, value) => {
                next.choose(key, value);
                next.reread();
            }
            Edit::UndoChoices => {
                next.options.overrides.clear();
                next.reread();
            }
            Edit::Client(client) => {
                next.options.client = client;
                next.keep_open_choices();
                next.reread();
            }
            Edit::Repair => next.repair(),
            Edit::Open(text) if ![next.link(), next.shared.clone()].contains(&Some(text.clone())) => next.open(text),
            Edit::Close if next.shared.is_some() && next.read().is_some() => next.reread(),

            Edit::Start { max_faults } => next.start(max_faults.unwrap_or(USUAL_FAULTS)),
            Edit::Progress(Ok(report)) if next.search == Search::Running => {
                // A later finding can rank above the one that the user has opened.
                let open = next.report.findings.get(next.selected).filter(|_| next.selected > 0);
                let is_open =
                    |it: &lab_break::Finding| open.is_some_and(|open| (&open.plan, &open.harm) == (&it.plan, &it.harm));
                next.selected = report.findings.iter().position(is_open).unwrap_or(0);
                next.search = if report.is_complete { Search::Done } else { Search::Running };
                next.report = Rc::new(report);
            }
            Edit::Progress(Err(why)) if next.search == Search::Running => next.search = Search::Failed(why),
            Edit::Cancel if next.search == Search::Running => next.search = Search::Cancelled,
            Edit::Select(index) => next.selected = index,
            Edit::Open(_) | Edit::Close | Edit::Progress(_) | Edit::Cancel => {}
        }
        Rc::new(next)
    }
}

/// A hook that holds the state, and runs its search in a worker. A search that the user has left starts again on return.
#[hook]
pub(crate) fn use_breaking() -> UseReducerHandle<Breaking> {
    let state = use_reducer(|| KEPT.take().unwrap_or_default());
    KEPT.set(Some(Breaking::clone(&state)));

    let job = state.read().filter(|_| state.search == Search::Running);
    let job = job.map(|reading| Job::Break { settings: reading.settings(), max_faults: state.max_faults });
    let edit = state.dispatcher();
    use_effect_with((state.searches, job.is_some()), move |_| {
        let progress = edit.clone();
        let worker = job.map(|job| RunningWorker::begin(&job, move |result| progress.dispatch(Edit::Progress(result))));
        if let Some(Err(why)) = &worker {
            edit.dispatch(Edit::Progress(Err(why.clone())));
        }
        move || drop(worker)
    });
    state
}
