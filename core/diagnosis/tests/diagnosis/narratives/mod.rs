//! The narratives of faults: scripted cases, and a property over seeded random faults.

mod run;

mod history;

mod cases;
mod endings;
mod losses;
mod returns;
mod silent_clients;

mod oracle;
mod random;
