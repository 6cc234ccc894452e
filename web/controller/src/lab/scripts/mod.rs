//! The controller's scripted tests, in `web/controller/testdata/lab`. They send the page's own commands, without a browser.
//!
//! Every file there is a script. A blank line ends a case, whose expected output follows `----`.
//!
//! | Command | Meaning |
//! |---|---|
//! | `open ADDRESS`, `reload` | Opens `lesson=`, `question=`, `review=`, `interview` or `scenario=`, with what earlier pages have stored. `route.rs` describes them. |
//! | `days N`, `seed N` | Advances the clock by N days, and sets the result of every random choice |
//! | `view lesson`, `view quiz`, `view interview` | Prints the place in that activity, and its question |
//! | `view picture` | Prints the rows of the picture beside a question, with the marks of its verdict |
//! | `view story`, `view markers` | Prints the sentences below the map, and the number of actions on the timeline |
//! | `view cluster` | Prints the processes and links that have a fault |
//! | `view progress`, `view review`, `view topics` | Prints the lessons that were opened, the concepts that are due, and the scores |
//! | `play`, `run` | Plays until playback stops by itself, or only starts it |
//! | `rewind SECONDS` | Moves the timeline back |
//! | `act LINE` | Performs a line of the console |
//! | `enter TEXT`, `interrupt`, `cancel`, `view console` | The console's field and buttons, and what it shows. ` ⏎ ` parts a block's lines. |
//! | `choose right`, `choose wrong`, `type TEXT`, `lock-in` | Edits and submits an answer. `answer` chooses and locks in. |
//! | `next`, `back`, `perform`, `restore`, `knobs VALUE...`, `undo`, `restart` | A lesson's buttons |
//! | `quiz-me`, `break-something`, `continue-from-copy`, `skip`, `end-quiz` | The buttons of "Quiz me" |
//! | `interview LEVEL MINUTES TOPIC,TOPIC...` | Begins an interview without a countdown |
//! | `ask ID` | Begins one that has only this open question |
//! | `sit-perfectly`, `sit-badly` | Answers all its remaining questions in full, or misses them all |
//! | `view questions` | Prints its questions, with their topics |
//! | `view advice`, `take-advice N` | Prints where the report leads, the main button first, and presses its Nth button |
//! | `reveal TEXT`, `tick N`, `next-question`, `follow-up`, `end-interview` | An interview's other buttons |
//!
//! Each command also prints the answers that it stores, and its notifications.

mod driver;
mod print;

use std::rc::Rc;

use lab_lessons::{
    interview::{InterviewOptions, Turn},
    questions::{
        quiz::Question,
        reply::{Kind, Reply},
    },
    step,
};

use lab_runtime::machine::Time;

use self::driver::ScriptDriver;
use super::{
    ActiveQuestion, ClusterCommand, ConsoleCommand, Ctx, InterviewCommand, InterviewKind, InterviewScreen, Lab,
    LessonCommand, Notification, PlaybackCommand, QuestionCommand, QuizCommand, SandboxCommand, Snapshot, is_wait,
    simulate,
};
use crate::{saved::Readiness, words};

const FRAME_MS: f64 = 250.0;
const MAX_FRAMES: usize = 2000;
const DAY_MS: f64 = 86_400_000.0;
const DIRECTORY: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/testdata/lab");

#[test]
fn scripts() {
    lab_testkit::run_scripts(DIRECTORY, new_tab);
}

/// Returns a function that runs a script's commands in a new tab.
fn new_tab() -> impl FnMut(&str) -> String {
    let mut tab = Tab::default();
    move |command| tab.run(command)
}

/// A browser tab, whose storage outlasts its pages.
#[derive(Default)]
struct Tab {
    driver: Rc<ScriptDriver>,
    lab: Option<Lab>,
}

impl Tab {
    fn run(&mut self, command: &str) -> String {
        let (verb, rest) = command.split_once(' ').unwrap_or((command, ""));
        let number = || rest.parse::<u32>().unwrap_or_else(|_| panic!("{command}: expected a number"));
        match verb {
            "open" => self.open(rest),
            "reload" => self.open(&self.driver.address.take()),
            "days" => self.driver.unix_ms.update(|now| now + DAY_MS * f64::from(number())),
            "seed" => self.driver.seed.set(number().into()),
            "view" => self.driver.print(print::view(self.lab(), &*self.driver, rest)),
            _ => press(self.lab(), verb, rest),
        }

        while let Some(wakeup) = self.driver.next_wakeup() {
            self.lab().wake(wakeup);
        }
        self.driver.output.take().join("\n")
    }

    fn lab(&self) -> &Lab {
        self.lab.as_ref().expect("a script begins with `open`")
    }

    fn open(&mut self, address: &str) {
        self.driver.address.replace(address.into());
        let ctx = Ctx::new(self.driver.clone());
        let (lab, message) = if address.starts_with("scenario=") {
            let (sim, warning) = simulate(address).expect("a scenario");
            (Lab::of_run(&ctx, sim, address, None), warning)
        } else {
            Lab::open(&ctx, address)
        };

        let driver = self.driver.clone();
        let notify = move |it: Notification| driver.print(format!("notification: {}", it.text));
        lab.listen(drop, notify);
        message.into_iter().for_each(|text| lab.notify_error(text));
        lab.snapshot();
        self.lab = Some(lab);
    }
}

/// Sends the command that the page's control for `verb` sends.
fn press(lab: &Lab, verb: &str, rest: &str) {
    let step = || lab.snapshot().course.as_ref().expect("a lesson").step;
    match verb {
        "play" => play(lab),
        "run" => lab.send(PlaybackCommand::Play),
        "rewind" => {
            let span = rest.parse::<u64>().expect("seconds") * 1_000_000;
            lab.send(PlaybackCommand::Seek(Time(lab.snapshot().now.0 - span)));
        }
        "act" => act(lab, rest),
        "enter" => lab.send(ConsoleCommand::Enter(rest.replace(" ⏎ ", "\n"))),
        "interrupt" => lab.send(ConsoleCommand::SendToTool(lab_client::tool::INTERRUPT.into())),
        "cancel" => lab.send(ConsoleCommand::CancelBlock),

        "choose" => choose(lab, rest),
        "type" => lab.send(QuestionCommand::Type(rest.into())),
        "lock-in" => lab.send(QuestionCommand::LockIn),
        "answer" => {
            choose(lab, rest);
            lab.send(QuestionCommand::LockIn);
        }

        "next" => lab.send(LessonCommand::GoToStep(step() + 1)),
        "back" => lab.send(LessonCommand::GoToStep(step() - 1)),
        "perform" => lab.send(LessonCommand::PerformStep),
        "restore" => lab.send(LessonCommand::RestoreStep),
        "knobs" => set_knobs(lab, step(), rest),
        "undo" => lab.send(LessonCommand::UndoMove),
        "restart" => lab.send(LessonCommand::RemovePosition),

        "quiz-me" => lab.send(QuizCommand::PoseQuestion),
        "break-something" => lab.send(QuizCommand::BreakSomething),
        "continue-from-copy" => lab.send(QuizCommand::ContinueFromCopy),
        "skip" => lab.send(QuestionCommand::SkipOutcome),
        "end-quiz" => lab.send(QuizCommand::End),

        "interview" => begin_interview(lab, rest),
        "ask" => {
            let turns = vec![Turn::Open { open: rest.into() }];
            lab.send(InterviewCommand::Begin {
                kind: InterviewKind::Untimed,
                options: InterviewOptions::default(),
                turns,
            });
        }
        "reveal" => lab.send(InterviewCommand::RevealModelAnswer { given: rest.into() }),
        "tick" => lab.send(InterviewCommand::ToggleKeyPoint(rest.parse::<usize>().expect("a key point's number") - 1)),
        "next-question" | "follow-up" => {
            lab.send(InterviewCommand::NextQuestion { wants_follow_up: verb == "follow-up" })
        }
        "sit-perfectly" => sit(lab, "right"),
        "sit-badly" => sit(lab, "wrong"),
        "take-advice" => take_advice(lab, rest.parse().expect("a button's number")),
        "end-interview" => lab.send(InterviewCommand::End),
        _ => panic!("unknown command {verb}"),
    }
}

fn play(lab: &Lab) {
    let is_playing = || lab.read(|state| state.playback.is_playing());
    if !is_playing() {
        lab.send(PlaybackCommand::Play);
    }

    for _ in 0..MAX_FRAMES {
        lab.tick(FRAME_MS);
        if !is_playing() {
            return;
        }
    }
    panic!("playback did not stop");
}

/// Performs `line`, which may name the lesson's variables.
fn act(lab: &Lab, line: &str) {
    let line = lab.snapshot().course.as_ref().map_or_else(|| line.into(), |course| course.variables.fill(line));
    if is_wait(&line) {
        lab.send(ClusterCommand::RunUntil(line.clone())).expect("a wait");
        lab.tick(FRAME_MS);
    } else {
        lab.send(SandboxCommand::Act(words::parse(&line, &lab.view()).expect("an action")));
    }
}

fn set_knobs(lab: &Lab, step: usize, values: &str) {
    let lesson = lab.lesson().expect("a lesson");
    let play = step::of(&lesson.steps[step]).and_then(|spec| spec.play.as_ref()).expect("a free step");
    let values = play.knobs.iter().zip(values.split(' ')).map(|(knob, text)| knob.domain.parse(text));
    lab.send(LessonCommand::SetKnobs {
        values: values.collect::<Option<_>>().expect("the knobs' values"),
        is_final: true,
    });
}

fn begin_interview(lab: &Lab, arguments: &str) {
    let [level, minutes, topics] = Vec::from_iter(arguments.splitn(3, ' '))[..] else {
        panic!("expected LEVEL MINUTES TOPICS")
    };
    let options = InterviewOptions {
        level: level.into(),
        modules: topics.split(',').map(String::from).collect(),
        minutes: minutes.parse().expect("minutes"),
        ..InterviewOptions::default()
    };

    begin(lab, InterviewKind::Untimed, &options);
}

fn take_advice(lab: &Lab, number: usize) {
    let saved = lab.ctx().saved();
    let attempt = saved.attempt.as_ref().expect("an interview");
    let steps = Readiness::of(&saved).next_steps(attempt, &saved);

    let (kind, options) = steps[number - 1].interview(attempt).expect("a button that begins an interview");
    begin(lab, kind, &options);
}

fn begin(lab: &Lab, kind: InterviewKind, options: &InterviewOptions) {
    match lab.select_turns(kind, options) {
        Ok(rounds) => lab.send(InterviewCommand::Begin { kind, options: options.clone(), turns: rounds }),
        Err(why) => lab.notify_error(why),
    }
}

/// Gives `which` answer, `right` or `wrong`, to each remaining question.
fn sit(lab: &Lab, which: &str) {
    while let Some(interview) = lab.snapshot().interview.as_ref().filter(|it| it.place != InterviewScreen::Done) {
        match (&interview.place, interview.attempt.outcome()) {
            (InterviewScreen::Open(_), None) => lab.send(InterviewCommand::RevealModelAnswer { given: String::new() }),
            (InterviewScreen::Open(_), Some(outcome)) => {
                if which == "right" {
                    (0..outcome.possible()).for_each(|point| lab.send(InterviewCommand::ToggleKeyPoint(point)));
                }
                lab.send(InterviewCommand::NextQuestion { wants_follow_up: false });
            }
            _ => {
                choose(lab, which);
                lab.send(QuestionCommand::LockIn);
                lab.send(InterviewCommand::NextQuestion { wants_follow_up: false });
            }
        }
    }
}

/// Returns the question that the page shows.
fn question_of(snapshot: &Snapshot) -> Option<&ActiveQuestion> {
    if let Some(interview) = &snapshot.interview {
        return if let InterviewScreen::Asking { active, .. } = &interview.place { Some(active) } else { None };
    }
    if let Some(quiz) = &snapshot.quiz {
        return quiz.stage.question();
    }

    let course = snapshot.course.as_ref()?;
    course.directed.as_ref().and_then(|step| step.prediction.as_ref()).or(course.active.as_ref())
}

fn choose(lab: &Lab, which: &str) {
    let snapshot = lab.snapshot();
    let question = question_of(&snapshot).and_then(|active| active.question.as_ref().ok()).expect("a question");
    let reply = match which {
        "right" => question.right(),
        "wrong" => wrong_reply(question),
        _ => panic!("an answer is `right` or `wrong`"),
    };

    match reply {
        Reply::Number(number) => lab.send(QuestionCommand::Type(number.to_string())),
        Reply::Options(chosen) => {
            lab.send(QuestionCommand::SetChosen(chosen));
            lab.send(QuestionCommand::SubmitText);
        }
    }
}

fn wrong_reply(question: &Question) -> Reply {
    match question.right() {
        Reply::Number(number) => Reply::Number(number + 1),
        Reply::Options(order) if question.kind == Kind::Order => Reply::Options(order.into_iter().rev().collect()),
        Reply::Options(_) => Reply::Options(Vec::from_iter(question.options.iter().position(|it| !it.right))),
    }
}
