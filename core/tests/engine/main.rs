//! The tests of whole simulated clusters. They share one executable, because each would link all of core again. Select a
//! module with a filter, as in `--test engine datadriven`.
//!
//! `wire` stays apart because it replaces the allocator.

mod acls;
mod answers;
mod any_request;
mod controls;
mod corrupt_batch;
mod datadriven;
mod delivery;
mod determinism;
mod dynamic_config;
mod frameworks;
mod fuzz;
mod golden;
mod group_client;
mod lag_status;
mod limits;
mod many;
mod pasted;
mod sasl;
mod scenario_order;
mod survival;
mod tool_failover;
mod tools;
