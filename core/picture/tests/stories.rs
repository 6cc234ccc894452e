//! The stories of faults: scripted cases, and a property over seeded random faults.

#[path = "stories/run.rs"]
mod run;

#[path = "stories/cases.rs"]
mod cases;

#[path = "stories/oracle.rs"]
mod oracle;
#[path = "stories/random.rs"]
mod random;
