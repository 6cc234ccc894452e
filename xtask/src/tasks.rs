//! The help of `cargo xtask`, and the tasks that this crate runs.

use anyhow::{Result, bail};

use crate::{
    avro, challenges, compat, dist, examples, frameworks, input_fuzz, invariants, lab, lint, mutations, notices,
    schemas, snippets, swarm, test, tidy, tools,
};

const HELP: &str = "\
cargo xtask lab [--build] [--check] [--http HOST:PORT]   serve the page; a reload shows your edits (--build: compile even if a module matches the sources)
cargo xtask module [--verify]                  write a release's module to web/module, or check that it matches the sources
cargo xtask notices                            write the licences of the shipped crates to web/module/LICENSES.txt, after a change to Cargo.lock
cargo xtask up [ARGS]                          build, then start a real cluster with `kafka-lab up ARGS`
cargo xtask page                               build only the page, with the development module, into target/page
cargo xtask dist [--site] [--archive] [--wheel] [--image] [--url URL]   write these to target/dist, or else all four (--url: the site's address)
cargo xtask dist ... --binary PATH             package this binary instead of a new build; the site then needs --site
cargo xtask dist ... --check [--base-image NAME]   also crawl the site, install each package and run a cluster from it (without uv or buildah, only --wheel and --image fail; NAME: a Debian image in buildah's vfs storage)
cargo xtask dist --check-install               test cargo install from a git URL
cargo xtask site [--url URL] [--check] [PATH]...   write the site to target/site (--check: crawl it; PATH: only the plain pages below it)
cargo xtask test                               run the quick stages, which need only Rust: the engine's tests, the lessons, the fuzzer and a real cluster
cargo xtask test --extended                    install missing tools, and run the other stages of CI: the page, the browser, other clients and the lints
cargo xtask test --all                         run the quick and the extended stages, as CI does
cargo xtask test --full [--record]             run every stage with every mutation, program and example (--record: write the results of mutations and challenges to docs/results)
cargo xtask test STAGE... [--full [--record]]  run only the named stages
cargo xtask test --take-ports ...              occupy the default ports during any of these, as CI does
cargo xtask test ... --then cargo test [ARGS]  also run this command, and leave its tests out of the other stages, as CI does
cargo xtask pictures [--rewrite]               compare the page with its reference screenshots, or replace them
cargo xtask pictures --manual                  take all of the manual's pictures again, into docs/pictures
cargo xtask animation                          record the map into docs/pictures/map.png, the README's animation
cargo xtask tools                              install missing tools
cargo xtask tidy                               run only the file and architecture checks
cargo xtask lint [LANGUAGE]...                 lint the challenges' programs, the fault examples and web/js
cargo xtask compat [--add | --record]          check the commands and flags against their list, add the new ones, or write a release's names and fixtures
cargo xtask schemas [PATH]                     compare the messages with the schemas in Kafka's jars (PATH: their directory)
cargo xtask snippets [--remedies] [BINARY]     compile the lessons' Java, and run it with failing processing and sends
cargo xtask frameworks [NAME]... [--rewrite]   run the simulator's test cases on the real Java frameworks, and compare or replace their recorded output
cargo xtask avro [--rewrite]                   check pairs of Avro schemas with the Java library, and compare or replace its recorded verdicts
cargo xtask examples [NAME]                    run the Spring, Streams and Connect examples against `kafka-lab dev`
cargo xtask challenges [NAME[/PROGRAM]]... [--seeds N] [--help]   grade programs that are known to be right or wrong, and check each verdict
cargo xtask monitoring [BINARY]                test the alert rules and the dashboard with Prometheus, against a real cluster
cargo xtask compare [--seeds N] [--start N] [--groups | --acls | --storage]   send the same requests to Apache Kafka and the lab, and print how the responses differ
cargo xtask compare --operations [--record]    perform the same operations on both with Kafka's tools, and print how the outcomes differ
cargo xtask input-fuzz [KIND] [--inputs N] [--seed N]   fuzz with malformed requests, responses, batches, snapshots, files and logins
cargo xtask swarm [--scenario NAME | --record] [--seeds N] [--start N]   run the simulation fuzzer on 100,000 seeds, with all assertions (--record: every family, into docs/results)
cargo xtask swarm --fresh [--scenario NAME] [--seeds N]   search for new bugs with random seeds of every family; run it after changing the engine
cargo xtask mutations [BUG]...                       mutation testing: inject bugs one at a time and print which check detects each
cargo xtask bench [NAME]... [--binary PATH] [--help]   benchmark throughput, CPU, latency, memory, start-up, simulator speed, many partitions
cargo xtask peers [--kafka] [--record] [--only NAME]...   test 13 client libraries separately, then together in a group of each protocol
cargo xtask releases                           run the client commands against Apache Kafka 2.8.2, 3.9.1 and the reference release
cargo xtask librdkafka [--kafka] [--consumer-protocol] [--full] [--record] [NUMBER]...   run librdkafka's test suite and print the results
cargo xtask exactly-once [--kafka] [--only NAME]...   run transactional applications while nodes are killed
cargo xtask findings [--levels] [NAME]... [--record]   reproduce the harms of weak settings, and their repairs, on Apache Kafka
";

/// Runs the task that the first of `args` names.
pub fn run(args: &[String]) -> Result<()> {
    let rest = args.get(1..).unwrap_or_default();
    match args.first().map(String::as_str) {
        // `xtask-page` runs `lab` and `page`, and passes on only this option.
        Some("lab") if rest.iter().any(|arg| arg == "--check") => lab::check(rest),
        Some("up") => lab::up(rest),
        Some("dist") => dist::dist(rest),
        Some("notices") => notices::notices(),
        Some("test") => test::test(rest),
        // The processes that `test` starts for each stage.
        Some("measure-stage") => test::measure_stage(rest),
        Some("run-stage") => test::run_stage(rest),
        Some("pictures") => test::pictures(rest),
        Some("animation") => test::animation(),
        Some("tools") => tools::ensure_all(),
        Some("tidy") => tidy::tidy().and_then(|()| invariants::check()),
        Some("lint") => lint::lint(rest),
        Some("compat") => compat::compat(rest),
        Some("schemas") => schemas::run(rest),
        Some("snippets") => snippets::snippets(rest),
        Some("frameworks") => frameworks::frameworks(rest),
        Some("avro") => avro::avro(rest),
        Some("examples") => examples::applications::examples(rest),
        Some("challenges") => challenges::challenges(rest),
        Some("input-fuzz" | "hammer") => input_fuzz::input_fuzz(rest),
        Some("swarm") => swarm::swarm(rest),
        Some("mutations") => mutations::mutations(rest),
        None | Some("help" | "--help" | "-h") => {
            print!("{HELP}");
            Ok(())
        }
        Some(other) => bail!("no such command: {other}\n{HELP}"),
    }
}
