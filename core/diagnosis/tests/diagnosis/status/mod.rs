//! The diagnosis of simulated clusters.

mod run;

mod applications;
mod clients;
mod groups;
mod harms;
mod moves;
mod presets;
mod servers;
mod truth;
