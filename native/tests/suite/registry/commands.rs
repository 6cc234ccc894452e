//! The option `--schema-registry` of `up` and `dev`, and the registry that a command selects.

use std::{io::ErrorKind, net::TcpListener};

use serde_json::json;

use super::{
    Registry, cluster,
    lab::{Cluster, lab, run, signal, stderr},
    record,
};

#[test]
fn dev_passes_the_url_to_its_command() {
    let mut command = lab(&["dev", "--port", "0", "--schema-registry", "--", "sh", "-c"]);
    let program = command.get_program().to_owned();
    let output = command.arg(r#"echo "$SCHEMA_REGISTRY_URL"; "$0" status"#).arg(program).output().unwrap();
    assert!(output.status.success(), "{}", stderr(&output));
    let printed = String::from_utf8(output.stdout).unwrap();
    let lines: Vec<&str> = printed.lines().collect();
    let url = lines[0].strip_prefix("schema registry ").unwrap();
    assert!(url.starts_with("http://127.0.0.1:") && !url.ends_with(":8081"), "{url}");
    assert!(lines[1].starts_with("ready bootstrap="), "{printed}");
    assert_eq!([lines[2], lines[lines.len() - 1]], [url, &format!("schema registry: {url}")]);
}

#[test]
fn a_secured_cluster_keeps_its_schemas_when_it_is_killed() {
    let mut cluster = Cluster::up(&[
        "--brokers",
        "1",
        "--controllers",
        "1",
        "--secure",
        "--schema-registry",
        "0",
        "--config",
        "broker.session.timeout.ms=3000",
        "--config",
        "broker.heartbeat.interval.ms=300",
    ]);
    let password = std::fs::read_to_string(cluster.dir.path().join("credentials/registry.password")).unwrap();
    let login = format!("//registry:{}@", password.trim());
    let registry =
        |cluster: &Cluster| Registry::at(&cluster.status()["schema_registry"].as_str().unwrap().replace("//", &login));
    assert_eq!(registry(&cluster).register("a", record("A", "")), 1);
    cluster.pids().into_iter().chain([cluster.supervisor_pid()]).for_each(|pid| signal(pid, "KILL"));
    cluster.restart();
    assert_eq!(registry(&cluster).get("/subjects"), json!(["a"]));
    assert_eq!(registry(&cluster).register("b", record("B", "")), 2);
}

#[test]
fn a_port_in_use_is_reported_before_a_cluster_is_created() {
    let (taken, dir) = (TcpListener::bind("127.0.0.1:0").unwrap(), tempfile::tempdir().unwrap());
    let port = taken.local_addr().unwrap().port().to_string();
    let output = run(&["up", "--no-page", "--schema-registry", &port, "--dir", dir.path().to_str().unwrap()]);
    assert!(stderr(&output).contains(&format!("port {port} of 127.0.0.1 is in use")), "{}", stderr(&output));
    assert_eq!(dir.path().read_dir().unwrap().count(), 0);
}

#[test]
fn commands_inside_dev_never_contact_an_inherited_registry() {
    let (inherited, dir) = (TcpListener::bind("127.0.0.1:0").unwrap(), tempfile::tempdir().unwrap());
    let url = format!("http://{}", inherited.local_addr().unwrap());
    std::fs::write(dir.path().join("n.avsc"), "\"int\"").unwrap();
    let script = r#""$0" produce t --value-schema n.avsc --value 7 || echo no registry
        echo '{"value_hex":"000000000110"}' | "$0" produce t --input json
        "$0" consume t --exit --decode --bootstrap "$KAFKA_BOOTSTRAP_SERVERS" || echo no registry
        "$0" consume t --exit --filter 'value == 9' || echo no registry"#;
    for (options, expected) in
        [(&[][..], "no registry\nno registry\nno registry\n"), (&["--schema-registry"], "7\n8\n")]
    {
        let mut command =
            lab(&[&["dev", "--port", "0", "--topic", "t"], options, &["--", "sh", "-c", script]].concat());
        let program = std::path::absolute(command.get_program()).unwrap();
        command.envs(["SCHEMA_REGISTRY_URL", "KAFKA_LAB_SCHEMA_REGISTRY_URL"].map(|name| (name, &url)));
        let output = command.arg(program).current_dir(dir.path()).output().unwrap();
        assert!(output.status.success() && output.stdout.ends_with(expected.as_bytes()), "{output:?}");
        assert_eq!(stderr(&output).matches(", from KAFKA_LAB_BOOTSTRAP\n").count(), 3, "{output:?}");
    }
    inherited.set_nonblocking(true).unwrap();
    assert_eq!(inherited.accept().unwrap_err().kind(), ErrorKind::WouldBlock);
}

#[test]
fn an_address_from_a_file_or_a_variable_is_printed() {
    let (cluster, dir) = (cluster(), tempfile::tempdir().unwrap());
    let (registry, servers) = (Registry::start(&cluster), cluster.bootstrap_servers());
    registry.register("t-value", json!({ "schema": "\"int\"" }));
    std::fs::write(dir.path().join("c"), format!("bootstrap.servers={servers}\n")).unwrap();
    let run = |line: &str, variable: &str, is_foreign: bool| {
        let mut command = lab(&line.split(' ').collect::<Vec<_>>());
        command.current_dir(dir.path()).env(variable, registry.url.replace("//", "//user:secret@"));
        // A command finds a test cluster in the temporary directory.
        command.envs(is_foreign.then_some(("TMPDIR", dir.path())));
        let output = command.output().unwrap();
        (output.status.code().unwrap(), stderr(&output))
    };
    let (shared, own) = ("SCHEMA_REGISTRY_URL", "KAFKA_LAB_SCHEMA_REGISTRY_URL");
    let using = |variable| format!("using the Schema Registry at {}, from {variable}\n", registry.url);
    let from_file = format!("using the cluster at {servers}, from bootstrap.servers in ");
    let produce = |how: &str| format!("produce t --value-subject t-value --value 7 {how}");
    let (by_address, by_file) = (produce(&format!("--bootstrap {servers}")), produce("--command-config c"));
    for (line, variable, is_foreign, status, note) in [
        (&*by_address, shared, true, 0, using(shared)),
        (&by_address, shared, false, 2, format!("{shared} is ignored")),
        (&by_address, own, false, 0, using(own)),
        (&by_file, shared, true, 2, format!("{from_file}c\n{shared} is ignored")),
        ("topics list --command-config c", shared, true, 0, format!("{from_file}c\n")),
        ("tool kafka-topics --list --command-config c", shared, true, 0, from_file.clone()),
    ] {
        let printed = run(line, variable, is_foreign);
        assert!(printed.0 == status && printed.1.starts_with(&note), "{line}: {printed:?}");
    }
    assert_eq!(run(&format!("tool kafka-topics --list --bootstrap-server {servers}"), own, true), (0, String::new()));
}

#[test]
fn a_record_that_needs_an_unreachable_registry_is_neither_left_out_nor_committed() {
    let dir = tempfile::tempdir().unwrap();
    let closed = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
    std::fs::write(dir.path().join("n.avsc"), "\"int\"").unwrap();
    let script = format!(
        r#""$0" produce t --value-schema n.avsc --value 7 >&2
        for options in '--filter value==7' '--filter value==7 --group g' '--decode' '--group g' '--last 1'; do
            "$0" consume t --exit $options --schema-registry-url http://{closed} || echo failed
        done
        echo '{{"value_hex":"000000006310"}}' | "$0" produce u --input json >&2
        "$0" consume u --exit --filter value==8 || echo failed
        "$0" consume t --exit --decode --group g"#
    );
    let mut command = lab(&["dev", "--port", "0", "--topic", "t", "--schema-registry", "--", "sh", "-c", &script]);
    let program = std::path::absolute(command.get_program()).unwrap();
    let output = command.arg(program).current_dir(dir.path()).output().unwrap();
    let expected = "failed\n".repeat(6) + "7\n";
    assert!(output.status.success() && output.stdout.ends_with(expected.as_bytes()), "{output:?}");
    assert_eq!(stderr(&output).matches("cannot use the Schema Registry").count(), 5, "{output:?}");
    assert!(stderr(&output).contains("cannot test u-0 offset 0: the topic uses no schema"), "{output:?}");
}
