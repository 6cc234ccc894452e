//! Prints the pictures of a directed lesson on disk as text, and then the mistakes in its steps.
//!
//! `cargo run -p lab-lessons --example pictures -- lessons/course/NAME [--events]`. `--events` also lists each step's
//! events.

use std::{error::Error, path::Path, process::ExitCode};

use lab_lessons::{
    Lesson, LessonFiles,
    check::{Rules, check_steps},
    course, step,
    step::Take,
};

fn main() -> Result<ExitCode, Box<dyn Error>> {
    let args: Vec<String> = std::env::args().skip(1).collect();
    let directory = Path::new(args.first().ok_or("name a lesson's directory")?);
    course::open(
        &course::root_of(directory).ok_or("the directory is not part of a course, as lessons/course/acks is")?,
    )?;
    let mistakes = match Lesson::read(&LessonFiles::open(directory)?) {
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
    let mut takes = Vec::new();
    for (index, step) in lesson.steps.iter().enumerate() {
        let direction = step::of(step).ok_or("the lesson is not directed")?;
        println!("==== {}", step.name);
        step::takes_up_to(lesson, index, &mut takes)?;
        if let Some(play) = &direction.play {
            let solution = play.knobs.iter().map(|knob| knob.solution.clone()).collect();
            for values in [direction.starting_knobs(), solution] {
                println!("== try {values:?}");
                print_take(lesson, &Take::of_try(lesson, index, &values)?, has_events);
            }
        } else if let Some(take) = takes.last().filter(|take| take.step == index) {
            print_take(lesson, take, has_events);
        } else if let Some(before) = Take::before_question(lesson, index, &takes) {
            println!("== Show me, asked at {} ms", before.ends_at().as_ms());
            print_take(lesson, &before.then_question(lesson, index, lesson.seed)?, has_events);
        }
    }
    Ok(())
}

fn print_take(lesson: &Lesson, take: &Take, has_events: bool) {
    print!(
        "-- at {} ms\n{}",
        take.starts_at().as_ms(),
        take.waiting_plan(lesson).draw(lesson, &take.premise.progress, false)
    );
    for event in take.plan.events(&take.ending.progress).iter().filter(|_| has_events) {
        let fields: Vec<String> = event.fields.iter().map(|(name, value)| format!("{name}: {value}")).collect();
        println!("   {} {}{{{}}}", event.at.as_ms(), event.name, fields.join(", "));
    }
    print!("-- at {} ms\n{}", take.ends_at().as_ms(), take.plan.draw(lesson, &take.ending.progress, true));
    let outcome = &take.outcome;
    println!("holds: {:?}, target met: {}, figures: {:?}", outcome.holding, outcome.is_target_met, outcome.figures);
}
