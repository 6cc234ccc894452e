//! The files that a set-up for Apache Kafka names: JAAS files, stores in `/etc/kafka/secrets`, and client properties.

use std::fs;

use super::{JAAS, Node, PLAIN, lab::stderr, login};

const STORES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/tls");
const STYLES: [&str; 2] = ["topics list", "tool kafka-topics --list"];
const SASL: &str = "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n";

fn section(name: &str, options: &str) -> String {
    format!("{name} {{\r\n  // A comment\r\n  {PLAIN}\r\n  {options};\r\n}};\r\n")
}

/// Returns a node whose only JAAS configuration is the file `text`.
fn with_jaas_file(text: &str) -> Node {
    let node = Node::new("KAFKA_").with(&format!("KAFKA_{JAAS}"), "").with_file("jaas.conf", text);
    node.with("KAFKA_OPTS", "-Xmx1g -Djava.security.auth.login.config=jaas.conf")
}

#[test]
fn a_key_overrides_the_listeners_section_which_overrides_kafka_server() {
    let (right, wrong) = ("user_admin=\"a-secret\"", "user_admin=\"other\"");
    with_jaas_file(&format!("\u{feff}{}", section("KafkaServer", right))).start().requires_the_password();
    let both = section("KafkaServer", wrong) + &section("client.KafkaServer", right);
    with_jaas_file(&both).start().requires_the_password();
    let node = with_jaas_file(&section("client.KafkaServer", wrong));
    node.with(&format!("KAFKA_{JAAS}"), &format!("{PLAIN} {right};")).start().requires_the_password();
}

#[test]
fn nodes_and_clients_log_in_with_the_jaas_file() {
    let admin = "username=admin password=\"a-secret\"";
    let text = section("KafkaServer", &format!("{admin} user_admin=\"a-secret\"")) + &section("KafkaClient", admin);
    let map = "CLIENT:SASL_PLAINTEXT,INTERNAL:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT";
    let node = with_jaas_file(&text).with("KAFKA_LISTENER_SECURITY_PROTOCOL_MAP", map);
    let node = node.with("KAFKA_SASL_MECHANISM_CONTROLLER_PROTOCOL", "PLAIN");
    let node = node.with("KAFKA_SASL_MECHANISM_INTER_BROKER_PROTOCOL", "PLAIN").with_file("empty", "");
    // Kafka's guides format a directory before they set KAFKA_OPTS.
    let format = node.command("format -c empty").env_remove("KAFKA_OPTS").output().unwrap();
    assert!(format.status.success() && stderr(&format).contains("will need a JAAS file"), "{}", stderr(&format));
    let node = node.start();
    for line in STYLES {
        let output = node.client(line, SASL);
        assert!(output.status.success(), "{line}: {}", stderr(&output));
        assert!(stderr(&node.client(line, &login("other"))).contains("uthentication failed"), "{line}");
    }
    node.write("jaas.conf", "");
    assert!(STYLES.iter().all(|line| stderr(&node.client(line, SASL)).contains("has no section KafkaClient")));
}

#[test]
fn a_jaas_file_that_cannot_be_used_stops_the_start() {
    let valid = section("KafkaServer", "user_admin=\"a-secret\"");
    for (text, cause) in [
        (valid.replace("\";", "\""), "jaas.conf (KAFKA_OPTS): line 5: JAAS config entry not terminated"),
        (valid.replace("KafkaServer", "CLIENT.KafkaServer"), "has no section client.KafkaServer or KafkaServer"),
        (valid.replace("a-secret", "${a-secret}"), "placeholder"),
        (valid.replace("plain.PlainLoginModule", "LdapLoginModule"), "LdapLoginModule is not Kafka's login module"),
    ] {
        with_jaas_file(&text).assert_rejected(cause);
    }
    with_jaas_file(&valid).with("KAFKA_OPTS", "-Djava.security.auth.login.config=gone").assert_rejected("No such file");
    with_jaas_file(&valid).with("KAFKA_OPTS", "").assert_rejected("or a KafkaServer section in a JAAS file");
}

/// Returns a node with the TLS variables of Apache Kafka's compose examples, whose listener is named `listener`.
fn with_secrets(listener: &str) -> Node {
    let mut node = Node::new("KAFKA_");
    node.variables.retain(|name, _| !name.contains("SASL"));
    for value in node.variables.values_mut() {
        *value = value.replace("CLIENT", listener).replace("SASL_PLAINTEXT", "SSL");
    }
    for (variable, file, password) in [
        ("KEYSTORE_CREDENTIALS", "store_creds", "store-secret\n"),
        ("KEY_CREDENTIALS", "key_creds", "key-secret\r\n"),
        ("TRUSTSTORE_CREDENTIALS", "trust_creds", "trust-secret"),
    ] {
        node =
            node.with(&format!("KAFKA_SSL_{variable}"), file).with_file(&format!("etc/kafka/secrets/{file}"), password);
    }
    for (variable, file) in [("KEYSTORE", "ec.jks"), ("TRUSTSTORE", "trust.p12")] {
        fs::copy(format!("{STORES}/{file}"), node.dir.path().join("etc/kafka/secrets").join(file)).unwrap();
        node = node.with(&format!("KAFKA_SSL_{variable}_FILENAME"), file);
    }
    let advertised = node.variables["KAFKA_LISTENERS"].clone();
    node.with("KAFKA_ADVERTISED_LISTENERS", &advertised).with("KAFKA_SSL_CLIENT_AUTH", "required")
}

#[test]
fn the_images_variables_name_stores_and_password_files() {
    let anonymous = format!(
        "security.protocol=SSL\nssl.truststore.location={STORES}/trust.jks\nssl.endpoint.identification.algorithm=\n"
    );
    let identified = format!("{anonymous}ssl.keystore.location={STORES}/rsa.p12\nssl.keystore.password=store-secret");
    // The images prefer these variables to Kafka's keys, but only if a listener's name ends in SSL.
    let of_images = with_secrets("SSL").with("KAFKA_SSL_KEYSTORE_LOCATION", "gone");
    let of_kafka = with_secrets("OUT").with("KAFKA_SSL_KEYSTORE_FILENAME", "gone");
    for node in [of_images, of_kafka.with("KAFKA_SSL_KEYSTORE_LOCATION", &format!("{STORES}/ec.jks"))].map(Node::start)
    {
        assert!(node.client(STYLES[0], &identified).status.success(), "{}", node.log());
        assert!(stderr(&node.client(STYLES[0], &anonymous)).contains("requires a client certificate"));
        assert!(!node.log().contains("-secret") && !node.log().contains("unknown key"), "{}", node.log());
    }
    for (name, value) in [("KAFKA_SSL_KEYSTORE_FILENAME", "gone"), ("KAFKA_SSL_KEY_CREDENTIALS", "key-secret")] {
        with_secrets("SSL").with(name, value).assert_rejected(&format!("{name}: cannot read"));
    }
}

#[test]
fn both_command_styles_warn_about_a_client_files_other_keys() {
    let node = Node::new("KAFKA_").with("KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR", "1").start();
    let shared = login("a-secret")
        + "client.dns.lookup=use_all_dns_ips\nbasic.auth.user.info=u:b-secret\nc-secret\ncompression.type=lz4\n\
           value.serializer=a.AvroSerializer\npartitioner.class=\n";
    let producers = ["produce t", "tool kafka-console-producer --topic t"];
    let consumers = ["consume t --exit", "tool kafka-console-consumer --topic t"];
    assert!(node.client("topics create t --replication-factor 1", &shared).status.success());
    for line in STYLES.iter().chain(&producers) {
        let output = node.client(line, &shared);
        let text = stderr(&output);
        let is_named = |key: &str| text.lines().any(|line| line.contains("have no effect") && line.contains(key));
        assert!(
            ["client.dns.lookup", "compression.type", "value.serializer"].into_iter().all(is_named),
            "{line}: {text}"
        );
        assert!(output.status.success() && !text.contains("-secret") && !text.contains("sasl."), "{line}: {text}");
    }
    for (key, rejected) in [("interceptor.classes", consumers), ("partitioner.class", producers)] {
        let settings = format!("{shared}{key}=a.B");
        let is_rejected =
            |line: &&str| stderr(&node.client(line, &settings)).contains(&format!("'{key}' is not supported"));
        assert!(rejected.iter().all(is_rejected) && !STYLES.iter().any(is_rejected), "{key}");
    }
    let typed = node.client(&format!("{} --command-property client.dns.lookup=x", producers[1]), &login("a-secret"));
    assert!(!typed.status.success() && stderr(&typed).contains("'client.dns.lookup' is not supported"));
}

#[test]
fn a_single_underscore_in_a_listeners_name_is_pointed_out() {
    let mut node = Node::new("KAFKA_");
    let renamed =
        |(name, value): (&String, &String)| (name.replace("CLIENT", "MY_APP"), value.replace("CLIENT", "MY_APP"));
    node.variables = node.variables.iter().map(renamed).collect();
    node.assert_rejected("sets listener.name.my.app.plain.sasl.jaas.config. Write the underscore");
}
