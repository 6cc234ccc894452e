//! Prints the pictures of a directed lesson on disk as text, and then the mistakes in its steps.
//!
//! `cargo run -p lab-lessons --example pictures -- lessons/course/NAME [--events]`. `--events` also lists each step's
//! events.

use std::{error::Error, path::Path, process::ExitCode};

use lab_catalog::files::read_text;
use lab_lessons::{
    authoring::check::{Rules, check_steps},
    course::{self, LessonFiles},
    format::model::Lesson,
    step::{self, StepRun},
};

fn main() -> Result<ExitCode, Box<dyn Error>> {
    let args: Vec<String> = std::env::args().skip(1).collect();
    let directory = Path::new(args.first().ok_or("name a lesson's directory")?);
    course::open(
        &course::root_of(directory).ok_or("the directory is not part of a course, as lessons/course/acks is")?,
        read_text,
    )?;
    let mistakes = match Lesson::read(&LessonFiles::open(directory, read_text)?) {
        Ok(lesson) => {
            print_steps(&lesson, args.iter().any(|arg| arg == "--events")).unwrap_or_else(|why| println!("{why}"));
            check_steps(Rules::Course, &lesson)
        }
        Err(mistakes) => mistakes,
    };
    mistakes.iter().for_each(|mistake| println!("{mistake}"));
    Ok(if mistakes.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

fn print_steps(lesson: &Lesson, has_events: bool) -> Result<(), String> {
    let mut runs = Vec::new();
    for (index, step) in lesson.steps.iter().enumerate() {
        let spec = step::of(step).ok_or("the lesson is not directed")?;
        println!("==== {}", step.name);
        step::runs_up_to(lesson, index, &mut runs)?;
        if let Some(play) = &spec.play {
            let solution = play.knobs.iter().map(|knob| knob.solution.clone()).collect();
            for values in [spec.starting_knobs(), solution] {
                println!("== try {values:?}");
                print_run(lesson, &StepRun::of_try(lesson, index, &values)?, has_events);
            }
        } else if let Some(run) = runs.last().filter(|run| run.step == index) {
            print_run(lesson, run, has_events);
        } else if let Some(before) = StepRun::before_question(lesson, index, &runs) {
            println!("== Show me, asked at {} ms", before.ends_at().as_ms());
            print_run(lesson, &before.then_question(lesson, index, lesson.seed)?, has_events);
        }
    }
    Ok(())
}

fn print_run(lesson: &Lesson, run: &StepRun, has_events: bool) {
    print!(
        "-- at {} ms\n{}",
        run.starts_at().as_ms(),
        run.waiting_plan(lesson).draw(lesson, &run.premise.progress, false)
    );
    for event in run.plan.facts(&run.ending.progress).iter().filter(|_| has_events) {
        let fields: Vec<String> = event.fields.iter().map(|(name, value)| format!("{name}: {value}")).collect();
        println!("   {} {}{{{}}}", event.at.as_ms(), event.name, fields.join(", "));
    }
    print!("-- at {} ms\n{}", run.ends_at().as_ms(), run.plan.draw(lesson, &run.ending.progress, true));
    let outcome = &run.outcome;
    println!("holds: {:?}, target met: {}, figures: {:?}", outcome.holding, outcome.is_target_met, outcome.figures);
}
