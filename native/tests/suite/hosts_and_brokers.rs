//! Tests of operations on real clusters: resizing, failed disks, reported states, and the guide for three hosts.

use crate::{kafka, lab, page, skip};
mod brokers;
mod hosts;
mod states;
