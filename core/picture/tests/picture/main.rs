//! The tests of the picture, on simulated clusters. They share one executable, because each would link all of core again.

mod diagnosis;
mod motion;
mod narratives;
