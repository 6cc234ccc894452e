//! The narratives of faults: scripted cases, and a property over seeded random faults.

#[path = "narratives/run.rs"]
mod run;

#[path = "narratives/history.rs"]
mod history;

#[path = "narratives/cases.rs"]
mod cases;
#[path = "narratives/endings.rs"]
mod endings;
#[path = "narratives/silent_clients.rs"]
mod silent_clients;

#[path = "narratives/oracle.rs"]
mod oracle;
#[path = "narratives/random.rs"]
mod random;
