//! The tests of the lessons, quizzes and interviews. They share one executable, because each would link all of core again.
//! Select a module with a filter, as in `--test lessons frames::`.

mod answers;
mod charts;
mod check;
mod cluster_quiz;
mod course;
mod designs;
mod diagnosed_quiz;
mod directed;
mod endings;
mod error_pages;
mod frames;
mod incidents;
mod interview_chains;
mod nodes;
mod question_pictures;
mod scenes;
mod tasks;
