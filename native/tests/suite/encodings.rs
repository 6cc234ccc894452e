//! Each kind of file that a user supplies, as Notepad, PowerShell and older editors save it.

use std::{
    fs::{self, File},
    path::Path,
};

use crate::lab::{Cluster, lab, stderr, stdout};

/// Marks a place in a comment, and one in a value, where an editor may write a byte of ISO-8859-1.
const IN_COMMENT: char = '¢';
const IN_VALUE: char = '§';

const NODE: &str = "process.roles=broker,controller\nnode.id=1\ncontroller.quorum.voters=1@127.0.0.1:9093\nlog.dirs=data\n\
                    controller.listener.names=CONTROLLER\nlisteners=PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093\n";
const PROVIDERS: &str = "config.providers=file,dir\n\
                         config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider\n\
                         config.providers.dir.class=org.apache.kafka.common.config.provider.DirectoryConfigProvider\n";

#[derive(Default)]
struct Case<'a> {
    /// The file's name, and its content with the marks.
    file: (&'a str, &'a str),
    /// Another file that the command needs.
    other: Option<(&'a str, &'a str)>,
    /// The arguments of `kafka-lab`, which also gets the file as its standard input.
    command: &'a str,
    java_options: &'a str,
    /// Text that the command prints only if it has read the file correctly.
    prints: &'a str,
}

impl Case<'_> {
    fn check(&self) {
        let marked = self.file.1;
        let text = marked.replace(IN_COMMENT, "ä").replace(IN_VALUE, "");
        let windows = format!("\u{feff}{}", text.replace('\n', "\r\n"));
        for (encoding, bytes) in [
            ("UTF-8 with a byte order mark", windows.clone().into_bytes()),
            ("UTF-16LE", windows.encode_utf16().flat_map(u16::to_le_bytes).collect()),
            ("UTF-16BE", windows.encode_utf16().flat_map(u16::to_be_bytes).collect()),
            ("ISO-8859-1", latin1(&text)),
        ] {
            let printed = self.run(&bytes);
            assert!(printed.contains(self.prints), "{} in {encoding}: {printed}", self.file.0);
        }

        let line = 1 + marked[..marked.find(IN_VALUE).unwrap()].matches('\n').count();
        let printed = self.run(&latin1(marked));
        let names_line = printed.contains(&format!("line {line}: a byte is not text"))
            || printed.contains(&format!("{}:{line}: ", self.file.0))
            || printed.contains(&format!("-:{line}: "));
        assert!(names_line && !printed.contains(self.prints), "{} with a bad value: {printed}", self.file.0);
    }

    fn run(&self, bytes: &[u8]) -> String {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join(self.file.0);
        fs::write(&path, bytes).unwrap();
        if let Some((name, text)) = self.other {
            fs::write(dir.path().join(name), text).unwrap();
        }

        let mut command = lab(&Vec::from_iter(self.command.split(' ')));
        command.current_dir(&dir).env("KAFKA_OPTS", self.java_options).stdin(File::open(path).unwrap());
        let output = command.output().unwrap();
        stdout(&output) + &stderr(&output)
    }
}

fn latin1(text: &str) -> Vec<u8> {
    text.chars().map(|c| u8::try_from(c).unwrap()).collect()
}

#[test]
fn files_that_need_no_cluster_are_read_in_each_encoding() {
    let server = format!("{NODE}# ¢\nbroker.rack=a§\n");
    let provided = |placeholder: &str| format!("{NODE}{PROVIDERS}num.partitions={placeholder}\n");
    let with_file = provided("${file:secrets.properties:count}");
    let with_directory = provided("${dir:.:count}");
    let format = Case { command: "format -c server.properties", prints: "formatted", ..Case::default() };
    // The settings contradict each other, which `break` reports without a search.
    let settings = ("producer.properties", "enable.idempotence=true\n# ¢\nacks=1§\n");
    let lesson = "# ¢\nminutes = 5\nunheard_of = \"#§\"\n";
    let link = ("link.txt", "1/one-broker/1/c1000~7cc2§\n");

    for case in [
        Case { file: ("server.properties", &server), ..format },
        Case {
            file: ("secrets.properties", "count=3§\n# ¢\n"),
            other: Some(("server.properties", &with_file)),
            ..format
        },
        Case { file: ("count", "3§"), other: Some(("server.properties", &with_directory)), ..format },
        Case { file: settings, command: "break producer.properties", prints: "idempoten", ..Case::default() },
        Case { file: settings, command: "break -", prints: "idempoten", ..Case::default() },
        Case { file: link, command: "replay link.txt", prints: "one-broker, seed 1", ..Case::default() },
        Case { file: link, command: "lesson new a --from -", prints: "Wrote", ..Case::default() },
        Case { file: ("lesson.toml", lesson), command: "lesson check .", prints: "unheard_of", ..Case::default() },
    ] {
        case.check();
    }
}

#[test]
fn files_of_clients_are_read_in_each_encoding() {
    let cluster = Cluster::up(&["--secure", "--brokers", "1", "--controllers", "1"]);
    cluster.control(&["topics", "create", "orders", "--partitions", "1", "--replication-factor", "1"]);
    let credentials = |name: &str| fs::read_to_string(cluster.dir.path().join("credentials").join(name)).unwrap();
    let admin = credentials("admin.properties");
    let login = admin.lines().find_map(|line| line.strip_prefix("sasl.jaas.config=")).unwrap();

    let client = format!("{admin}# ¢\nclient.id=a§\n");
    let jaas = format!("KafkaClient {{ // ¢\n{}\n}};\n", login.replace("\";", "§\";"));
    let without_login = admin.replace("sasl.jaas.config=", "#");
    let pem = format!("Subject: ¢\n{}", credentials("ca.pem").replacen("-----\n", "-----\n§", 1));
    let with_pem = format!("{admin}ssl.truststore.location=ca.pem\n");
    let connection = format!("--bootstrap-server 127.0.0.1:{} --command-config client.properties", cluster.port);
    let list = Case { command: &format!("topics list {connection}"), prints: "orders", ..Case::default() };
    let as_admin = Case { other: Some(("client.properties", &admin)), ..Case::default() };

    // This is both field 2 of a Protobuf message and an Avro string.
    Case { file: ("record", ""), command: &format!("produce orders {connection}"), ..as_admin }
        .run(b"\x12\x08parcel-1");

    let offsets = ("offsets.csv", "orders,0,0\n§");
    let json = "{\"partitions\": [\n{\"topic\": \"orders§\", \"partition\": 0, \"offset\": 0}]}\n";
    let proto = "syntax = \"proto2\"; // ¢\nmessage A { optional string a = 2 [default = \"//§\"]; }\n";
    let avro = "/* ¢ */\n{\"type\": \"string\", \"doc\": \"§\"}\n";
    for case in [
        Case { file: ("client.properties", &client), ..list },
        Case {
            file: ("client.properties", &client),
            command: &format!("tool kafka-topics --list {connection}"),
            ..list
        },
        Case { file: ("ca.pem", &pem), other: Some(("client.properties", &with_pem)), ..list },
        Case {
            file: ("jaas.conf", &jaas),
            other: Some(("client.properties", &without_login)),
            java_options: "-Djava.security.auth.login.config=jaas.conf",
            ..list
        },
        Case {
            file: offsets,
            command: &format!("groups restore-offsets g --from-file - --dry-run {connection}"),
            prints: "orders",
            ..as_admin
        },
        Case {
            file: offsets,
            command: &format!("groups seek g --to-file offsets.csv --dry-run {connection}"),
            prints: "orders",
            ..as_admin
        },
        Case {
            file: ("records.json", json),
            command: &format!("tool kafka-delete-records --offset-json-file records.json {connection}"),
            prints: "low_watermark: 0",
            ..as_admin
        },
        Case {
            file: ("a.proto", proto),
            command: &format!("consume orders --exit --value-format a.proto {connection}"),
            prints: "parcel-1",
            ..as_admin
        },
        Case {
            file: ("a.avsc", avro),
            command: &format!("consume orders --exit --value-format a.avsc {connection}"),
            prints: "parcel-1",
            ..as_admin
        },
    ] {
        case.check();
    }
}

#[test]
fn a_cluster_starts_from_files_that_were_saved_as_utf_16() {
    let mut cluster = Cluster::up(&["--secure", "--brokers", "1", "--controllers", "1"]);
    crate::lab::signal(cluster.supervisor_pid(), "TERM");
    cluster.wait();

    let dir = cluster.dir.path().to_owned();
    let read = |path: &Path| fs::read_to_string(path).unwrap();
    for name in ["node-1/server.properties", "node-1/keystore.pem", "credentials/passwords.properties", "cluster.json"]
    {
        let text = format!("\u{feff}{}", read(&dir.join(name)).replace('\n', "\r\n"));
        fs::write(dir.join(name), Vec::from_iter(text.encode_utf16().flat_map(u16::to_le_bytes))).unwrap();
    }
    let controller = dir.join("node-101/server.properties");
    let commented = [read(&controller).as_bytes(), b"# ge\xe4ndert\n"].concat();
    fs::write(&controller, &commented).unwrap();

    cluster.restart();
    cluster.control(&["topics", "list"]);
    assert_eq!(fs::read(controller).unwrap(), commented);
}
