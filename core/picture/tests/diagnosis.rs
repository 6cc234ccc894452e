//! The diagnosis of simulated clusters.

#[path = "diagnosis/run.rs"]
mod run;

#[path = "diagnosis/applications.rs"]
mod applications;
#[path = "diagnosis/clients.rs"]
mod clients;
#[path = "diagnosis/harms.rs"]
mod harms;
#[path = "diagnosis/moves.rs"]
mod moves;
#[path = "diagnosis/servers.rs"]
mod servers;
