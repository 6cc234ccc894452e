//! The tests that run the `kafka-lab` binary as real processes. They share one executable, because each further one would
//! compile the support code and link all of core again. Select a module with a filter, as in `--test suite dev::`.

// Support code.
#[path = "../support/checkout.rs"]
mod checkout;
#[path = "../support/kafka.rs"]
mod kafka;
#[path = "../support/lab.rs"]
mod lab;
#[path = "../support/page.rs"]
mod page;
mod proxy;
#[path = "../support/skip.rs"]
mod skip;

// Tests.
mod arguments;
mod bad_input;
mod breaking;
mod browse;
mod challenge;
mod client_commands;
mod clients;
mod cluster;
mod configuration;
mod dev;
mod directories;
mod dynamic_quorum;
mod encodings;
mod error_pages;
mod failures;
mod hosts_and_brokers;
mod java_groups;
mod kafka_reads_our_files;
mod kept;
mod lesson;
mod listeners;
mod live;
mod localhost;
mod logins;
mod money;
mod practice;
mod registry;
mod request_faults;
mod restart;
mod safe_defaults;
mod secure_cluster;
mod services;
mod settings;
mod starting;
mod tls;
mod tool_programs;
