//! The output of a script's `view` command. It reads only the snapshot and the stored progress, as the page does.

use lab_common::id::TopicPartition;
use lab_lessons::{
    course::entry,
    interview::{LEVELS, Turn, answers},
};
use lab_picture::rows::Row;
use lab_runtime::view::{ClusterView, ProcessState};

use super::question_of;
use crate::{
    lab::{
        ActiveQuestion, ConsoleView, DirectedView, Environment, InterviewScreen, InterviewView, Lab, OpenLessonView,
        Phase, QuizStage, QuizView,
    },
    model::screen::Line,
    saved::{Advice, Answer, Readiness, SavedProgress, Topic},
};

pub(super) fn view(lab: &Lab, environment: &dyn Environment, what: &str) -> String {
    let snapshot = lab.snapshot();
    let saved = environment.saved();
    let mut lines = match what {
        "lesson" => lesson(lab, snapshot.course.as_ref().expect("a lesson")),
        "quiz" => Vec::from_iter(snapshot.quiz.as_deref().map(quiz)),
        "interview" => interview(snapshot.interview.as_ref().expect("an interview")),
        "cluster" => faults(&snapshot.view),
        "console" => console(&snapshot.console),
        "picture" => {
            let drawn =
                question_of(&snapshot).and_then(|it| Some(it.picture.as_ref()?.draw(&snapshot.view, it.is_open())));
            drawn.iter().flat_map(|it| it.picture.rows.iter()).flat_map(picture_row).collect()
        }
        "markers" => {
            vec![format!("markers: {}", lab.history(|it| it.all().iter().filter(|it| it.kind.is_action()).count()))]
        }
        "story" => {
            let narration = lab.narration(&snapshot, &TopicPartition::new("orders", 0));
            narration
                .callouts()
                .map(|it| format!("{}{}", it.text, if it.event.is_some() { " [Why]" } else { "" }))
                .collect()
        }
        "progress" => progress(&saved),
        "review" => Vec::from_iter(saved.due(environment.unix_ms()).into_keys().map(|it| format!("due: {it}"))),
        "topics" => topics(&saved),
        "advice" => advice(&saved),
        "questions" => questions(&saved),
        _ => panic!("unknown view {what}"),
    };

    if matches!(what, "lesson" | "quiz" | "interview") {
        lines.extend(question_of(&snapshot).map(question));
    }
    if lines.is_empty() { format!("{what}: nothing") } else { lines.join("\n") }
}

/// Returns the name and state of a row of a question's picture, and its marks.
fn picture_row(row: &Row) -> Vec<String> {
    let marks = row.notes.iter().filter(|it| it.is_due).map(|it| format!("  {}. {}", it.number.unwrap_or(0), it.text));
    [row.participant.to_string()].into_iter().chain(marks).collect()
}

pub(super) fn answer(answer: &Answer) -> String {
    format!("{} {}, {:?}", answer.key(), verdict(answer.right), answer.scoring)
}

fn console(console: &ConsoleView) -> Vec<String> {
    let text = |line: &Line| match line {
        Line::Command(text) => format!("> {}", text.replace('\n', " ⏎ ")),
        Line::Output(text) => text.clone(),
        Line::Note(text) => format!("note: {text}"),
        Line::Rejected(text) => format!("rejected: {text}"),
        Line::Tool(typed) => typed.said.clone(),
    };

    let texts = Vec::from_iter(console.screen.lines.iter().map(text));
    let mut lines =
        Vec::from_iter(texts.iter().flat_map(|it| it.lines()).filter(|it| !it.is_empty()).map(String::from));
    lines.extend(console.runs.then(|| format!("running, with {} waiting", console.waiting)));
    lines.extend(console.subject.iter().map(|(_, subject)| format!("the picture follows {subject:?}")));
    lines
}

fn verdict(is_right: bool) -> &'static str {
    if is_right { "right" } else { "wrong" }
}

fn lesson(lab: &Lab, course: &OpenLessonView) -> Vec<String> {
    let name = &lab.lesson().expect("a lesson").steps[course.step].name;
    let phase = course.directed.as_ref().map_or(course.scene.phase, |step| step.phase);
    let mut lines = vec![format!("step {} of {}, {name}: {phase:?}", course.step + 1, course.steps)];
    lines.extend(course.directed.iter().flat_map(|step| directed_step(step)));

    if let Some(reply) = &course.scene.reply {
        lines.push(format!("move: {:?}{}", reply.verdict, if reply.can_undo { ", can be undone" } else { "" }));
    }
    if course.is_incident {
        lines.extend(course.acts.map(|(moves, fewest)| format!("solved: {moves} moves, at least {fewest}")));
    }
    lines
}

fn directed_step(step: &DirectedView) -> Vec<String> {
    let mut lines = Vec::from_iter(step.is_altered.then(|| "the learner has changed the cluster".to_owned()));
    for it in &step.tries {
        let knobs = Vec::from_iter(it.knobs.iter().map(ToString::to_string)).join(" ");
        lines.push(format!("try {}: {knobs}, {}", it.number, if it.outcome.is_target_met { "met" } else { "missed" }));
    }
    lines
}

fn question(active: &ActiveQuestion) -> String {
    let mut line = match (&active.question, active.phase) {
        (Err(delay), _) => return format!("question {}: {}", active.name, delay.why),
        (Ok(_), Phase::Judged) => format!("question {}: Judged, {}", active.name, verdict(active.is_right())),
        (Ok(_), phase) => format!("question {}: {phase:?}", active.name),
    };

    if active.miss.is_some() {
        line += ", after a miss";
    }
    if active.is_open() && !active.draft.typed.is_empty() {
        line += &format!(", typed {:?}", active.draft.typed);
    }
    line
}

fn quiz(quiz: &QuizView) -> String {
    let stage = match &quiz.stage {
        QuizStage::Preparing => "preparing",
        QuizStage::Asking(_) if quiz.is_review => "reviewing",
        QuizStage::Asking(_) => "asking",
        QuizStage::Void(why) => why,
        QuizStage::Exhausted => "exhausted",
        QuizStage::Leaving => "leaving",
    };
    let (right, all) = quiz.score;
    format!("{right} of {all} right, on {}: {stage}", if quiz.is_copy { "a copy" } else { "the learner's cluster" })
}

fn interview(interview: &InterviewView) -> Vec<String> {
    let attempt = &interview.attempt;
    let number = format!("{} {} of {}", interview.review.unwrap_or("Question"), attempt.at + 1, attempt.rounds.len());
    let mut lines = vec![match &interview.place {
        InterviewScreen::Choosing => "the form".into(),
        InterviewScreen::Open(id) => format!("{number}: the open question {id}"),
        InterviewScreen::Asking { topic, .. } => format!("{number}: {topic}"),
        InterviewScreen::Unavailable => format!("{number}: {:?}", interview.error),
        InterviewScreen::Done => "the report".into(),
    }];

    for outcome in &attempt.outcomes {
        let score = format!("{} of {}", outcome.score(), outcome.possible());
        lines.push(format!("result {}: {}", outcome.round + 1, if outcome.is_skipped { "skipped" } else { &score }));
    }
    lines
}

/// Lists the processes that are not running normally, and the links that are cut or slow.
fn faults(view: &ClusterView) -> Vec<String> {
    let nodes = view.nodes.iter().map(|node| (format!("node {}", node.id), node.process));
    let consumers = view.consumers().map(|it| (format!("consumer {}", it.name), it.process));
    let faulty = nodes.chain(consumers).filter(|(_, process)| *process != ProcessState::Alive);

    let mut lines = Vec::from_iter(faulty.map(|(name, process)| format!("{name}: {process:?}")));
    for link in view.links.iter().filter(|link| link.cut || link.extra_ms > 0) {
        lines.push(format!("link {}-{}: {}", link.a, link.b, if link.cut { "cut" } else { "slow" }));
    }
    lines
}

fn progress(saved: &SavedProgress) -> Vec<String> {
    let lessons = saved.lessons.keys().filter_map(|name| entry(name));
    let line = |lesson| format!("{:?} at step {}", saved.status(lesson), saved.resume_step(lesson) + 1);
    lessons.map(|lesson| format!("{}: {}", lesson.name, line(lesson))).collect()
}

fn topics(saved: &SavedProgress) -> Vec<String> {
    let mut lines = Vec::new();
    for topic in Readiness::of(saved).topics.iter().filter(|it| it.marked.of + it.self_assessed.of > 0) {
        let [marked, own] = [topic.marked, topic.self_assessed].map(|tally| format!("{}/{}", tally.right, tally.of));
        lines.push(format!("{}: {:?}, marked {marked}, self-assessed {own}", topic.name, topic.standing()));
    }
    lines
}

fn advice(saved: &SavedProgress) -> Vec<String> {
    let attempt = saved.attempt.as_ref().expect("an interview");
    let names = |topics: &[Topic]| Vec::from_iter(topics.iter().map(|topic| topic.name)).join(", ");
    let line = |advice: &Advice| match advice {
        Advice::Lesson(lesson, topic) => format!("take the lesson {lesson}, for {}", topic.name),
        Advice::Practise(topics) => format!("practise: {}", names(topics)),
        Advice::NewTopics(topics) => format!("go on to {} new topics", topics.len()),
        Advice::Confirm(topics) => format!("make solid: {}", names(topics)),
        Advice::NextLevel(index) => format!("go on to {}", LEVELS[*index].1),
        Advice::AllSolid => "every topic is solid".into(),
    };
    Readiness::of(saved).next_steps(attempt, saved).iter().map(line).collect()
}

/// Returns the stored interview's questions, each with its topic.
fn questions(saved: &SavedProgress) -> Vec<String> {
    let line = |turn: &Turn| match turn {
        Turn::Open { open } => format!("{open}: {}", answers::get(open).expect("an open question").module),
        Turn::Computed(round) => {
            let topic = entry(&round.first.lesson).map_or("a chain", |lesson| lesson.module);
            format!("{}/{}: {topic}", round.first.lesson, round.first.quiz)
        }
    };
    saved.attempt.as_ref().expect("an interview").rounds.iter().map(line).collect()
}
