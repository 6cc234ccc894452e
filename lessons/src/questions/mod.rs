//! Questions whose answers are computed from a cluster, and their grading.

pub mod cause;
pub mod cluster_quiz;
pub mod focus;
pub(crate) mod output;
pub mod quiz;
pub mod reply;
pub mod stand_in;
