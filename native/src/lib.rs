//! The native runtime of Kafka Lab: the simulator's state machines, run as real processes over TCP and files.
//!
//! To use Kafka Lab in your own tests, see [`testing`], which is the supported API.

pub mod testing;

// The binary and the project's own tests use these, and they change in any release.
#[doc(hidden)]
pub mod base;
#[doc(hidden)]
pub mod cli;
#[doc(hidden)]
pub mod client;
#[doc(hidden)]
pub mod cluster;
#[doc(hidden)]
pub mod server;

mod grading;
mod registry;

#[doc(inline)]
pub use self::base::failure;

/// Compiles the manual's examples of [`testing`] as doc tests.
#[cfg(doctest)]
#[doc = include_str!("../../docs/test/dev-cluster.md")]
#[doc = include_str!("../../docs/test/faults.md")]
struct Manual;
