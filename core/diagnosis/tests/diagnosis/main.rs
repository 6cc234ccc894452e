//! The tests of the diagnosis, on simulated clusters. They share one executable, because each would link all of core again.

mod narratives;
mod status;
