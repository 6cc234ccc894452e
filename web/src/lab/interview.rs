//! An interview: each question opens the cluster that it is about, and is asked of it as a lesson would.

use std::{collections::BTreeSet, rc::Rc};

use lab_lessons::{
    LIST, Lesson,
    interview::{self, Item, Round, Wish},
    lessons,
};
use wasm_bindgen_futures::spawn_local;

use super::{Asked, Lab, State, course::Course, opening};
use crate::{
    backend::{Backend, Sim},
    library, luck,
    memory::{Answer, Memory, Sitting},
};

/// How far somebody is in an interview.
#[derive(Default)]
pub struct Interview {
    /// What the browser keeps of it, unless it is of one question only.
    sitting: Sitting,
    is_kept: bool,
    sure: Option<bool>,
    trouble: Option<String>,
}

/// What the interview's pane draws.
#[derive(Clone, PartialEq)]
pub struct InterviewView {
    pub place: Place,
    pub answers: Vec<Answer>,
    pub trouble: Option<String>,
}

#[derive(Clone, PartialEq)]
pub enum Place {
    /// What shall be asked?
    Choosing,
    Asking {
        number: usize,
        of: usize,
        /// The module of its lesson: a concept would give the answer away.
        topic: String,
        /// What it was about, once it is answered.
        concept: String,
        /// Another question about it comes next.
        has_follow_up: bool,
        /// A follow-up says what is different now.
        says: Option<String>,
        asked: Box<Asked>,
        sure: Option<bool>,
        showing: bool,
    },
    Done,
}

impl Interview {
    fn item(&self) -> Option<&Item> {
        let Sitting { rounds, at, second, .. } = &self.sitting;
        let round = rounds.get(*at)?;
        if *second { round.second.as_ref() } else { Some(&round.first) }
    }

    /// The follow-up to the present question, or the next question.
    fn go_on(&mut self) {
        let Sitting { rounds, at, second, .. } = &mut self.sitting;
        *second = !*second && rounds.get(*at).is_some_and(|round| round.second.is_some());
        *at += usize::from(!*second);
    }

    /// Tells the browser where one is: whoever loads the page again goes on there.
    fn keep(&self) {
        if self.is_kept {
            Memory::sit(self.item().map(|_| self.sitting.clone()));
        }
    }

    pub fn view(&self, course: Option<&Course>) -> InterviewView {
        let asked = course
            .and_then(|course| Some((course.asked.clone()?, course.back_to.is_some(), course.lesson.module.clone())));
        let Sitting { rounds, at, second, answers } = &self.sitting;
        let place = match (self.item(), asked) {
            (Some(item), Some((asked, showing, topic))) => Place::Asking {
                number: at + 1,
                of: rounds.len(),
                topic,
                concept: item.concept.clone(),
                has_follow_up: !second && rounds[*at].second.is_some(),
                says: item.says.clone(),
                asked: Box::new(asked),
                sure: self.sure,
                showing,
            },
            _ if rounds.is_empty() => Place::Choosing,
            _ => Place::Done,
        };
        InterviewView { place, answers: answers.clone(), trouble: self.trouble.clone() }
    }

    /// Whether an answer may be locked in: one has said how sure one is.
    pub fn may_lock(&self) -> bool {
        self.sure.is_some()
    }

    /// Keeps an answer, here and in the browser.
    pub fn answered(&mut self, right: bool) {
        let Some(item) = self.item() else { return };
        let answer = Answer {
            at_ms: js_sys::Date::now(),
            lesson: item.lesson.clone(),
            quiz: item.quiz.clone(),
            concept: item.concept.clone(),
            level: item.level.clone(),
            follow: item.says.is_some(),
            right,
            sure: self.sure.unwrap_or_default(),
        };
        Memory::answered(answer.clone());
        self.sitting.answers.push(answer);
        self.keep();
    }
}

impl Lab {
    /// Begins once the lessons are here that the questions are about.
    pub fn begin_interview(&self, level: &str, modules: BTreeSet<String>, minutes: usize) {
        let (lab, level) = (self.clone(), level.to_owned());
        spawn_local(async move {
            let wanted = LIST.iter().filter(|entry| modules.contains(entry.module));
            library::fetch(wanted.map(|entry| entry.name)).await;
            lab.draw(&level, modules, minutes);
        });
    }

    /// The questions are drawn anew each time.
    fn draw(&self, level: &str, modules: BTreeSet<String>, minutes: usize) {
        let due = Memory::load().due(js_sys::Date::now());
        let wish = Wish { level: level.into(), modules, minutes, seed: luck::seed(), due };
        let rounds = interview::draw(&lessons(), &wish);
        let trouble = rounds
            .is_empty()
            .then(|| "These topics have no question of this level yet: choose more topics.".to_owned());
        self.change(|state| {
            let sitting = Sitting { rounds, ..Sitting::default() };
            state.interview = Some(Interview { sitting, is_kept: true, trouble, ..Interview::default() });
            open(state);
        });
    }

    /// Goes on with the interview that the browser kept, if there is one.
    pub(super) fn resume_interview(&self) {
        self.change(|state| {
            let sitting = Memory::load().sitting;
            let is_kept = sitting.is_some();
            let mut interview = Interview { sitting: sitting.unwrap_or_default(), is_kept, ..Interview::default() };
            let last = interview.sitting.answers.last();
            if interview.item().zip(last).is_some_and(|(item, last)| {
                (&item.quiz, &item.lesson, item.says.is_some()) == (&last.quiz, &last.lesson, last.follow)
            }) {
                interview.go_on();
            }
            state.interview = Some(interview);
            open(state);
        });
    }

    /// An interview of one question and its follow-up, `LESSON/NAME`: to show it to somebody, or to see what one wrote.
    pub(super) fn ask_only(&self, path: &str) -> Result<(), String> {
        let (lesson, quiz) = path.split_once('/').ok_or("write #question=LESSON/NAME")?;
        let lesson = lab_lessons::lesson(lesson)?;
        let names = || lesson.quizzes.iter().map(|template| template.name.as_str()).collect::<Vec<_>>().join(", ");
        let template =
            lesson.quiz(quiz).ok_or_else(|| format!("{} has no question {quiz:?}; it has {}", lesson.name, names()))?;
        let rounds = vec![Round::of(&lesson, template, lesson.seed)];
        self.change(|state| {
            let sitting = Sitting { rounds, ..Sitting::default() };
            state.interview = Some(Interview { sitting, ..Interview::default() });
            open(state);
        });
        Ok(())
    }

    pub fn say_sure(&self, sure: bool) {
        self.change(|state| {
            let locked = state.course.as_ref().and_then(|c| c.asked.as_ref()).is_some_and(|asked| asked.locked);
            if let Some(interview) = state.interview.as_mut().filter(|_| !locked) {
                interview.sure = Some(sure);
            }
        });
    }

    /// The follow-up to the present question, or the next question.
    pub fn go_on(&self) {
        self.change(|state| {
            let Some(interview) = &mut state.interview else { return };
            interview.go_on();
            open(state);
        });
    }

    /// Back to the choice of what shall be asked.
    pub fn another_interview(&self) {
        self.change(|state| {
            Memory::sit(None);
            state.interview = Some(Interview::default());
            state.course = None;
        });
    }
}

fn find(name: &str) -> Option<Lesson> {
    lessons().into_iter().find(|lesson| lesson.name == name)
}

/// Opens the cluster of the present question and asks it.
fn open(state: &mut State) {
    let Some(interview) = &mut state.interview else { return };
    interview.sure = None;
    interview.keep();
    state.course = None;
    let Some(item) = interview.item().cloned() else { return };
    let opened = find(&item.lesson).ok_or_else(|| format!("there is no lesson {}", item.lesson)).and_then(|lesson| {
        let (session, progress) = interview::prepare(&lesson, &item)?;
        Ok((Sim::session(&session)?, lesson, progress))
    });
    match opened {
        Ok((sim, lesson, progress)) => {
            state.backend = Backend::Sim(Box::new(sim));
            state.playing = false;
            state.jumps += 1;
            state.story.clear();
            state.from = opening(&state.backend);
            state.course = Some(Course::asking(Rc::new(lesson), progress, &state.backend, &item.quiz));
        }
        Err(why) => interview.trouble = Some(why),
    }
}
