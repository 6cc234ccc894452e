//! Tests of operations on real clusters: resizing, failed disks, reported states, and the guide for three hosts.

mod brokers;
mod hosts;
#[path = "../cluster/kafka.rs"]
#[allow(dead_code, reason = "the tests of Kafka's tools use the rest")]
mod kafka;
#[path = "../cluster/lab.rs"]
#[allow(dead_code, reason = "the tests of a cluster use the rest")]
mod lab;
#[path = "../cluster/page.rs"]
#[allow(dead_code, reason = "the tests of the live page use the rest")]
mod page;
#[path = "../cluster/skip.rs"]
mod skip;
mod states;
