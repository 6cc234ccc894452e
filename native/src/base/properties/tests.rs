//! Tests of reading and validating a whole `server.properties`.

use super::*;

const GOOD: &str = "process.roles=broker\nnode.id = 1\ncontroller.quorum.voters=101@localhost:9192\n\
    listeners=PLAINTEXT://127.0.0.1:9092\nlog.dirs=/tmp/x\n";

fn config(extra: &str) -> Result<ServerConfig, BadValue> {
    read(&parse(&format!("{GOOD}{extra}")))
}

#[test]
fn a_property_file_is_read_as_java_does() {
    let text = "# a comment\n! another\n\na=1\n  b : two words \nc\\=d\nlong=x,\\\n   y\na=3\nurl=http\\://h\n";
    let pairs = parse(text);
    let get = |key: &str| pairs.iter().find(|(k, _)| k == key).map(|(_, v)| v.as_str());
    assert_eq!(get("a"), Some("3"));
    assert_eq!(get("b"), Some("two words"));
    assert_eq!(get("long"), Some("x,y"));
    assert_eq!(get("url"), Some("http://h"));
}

#[test]
fn keys_set_their_fields() {
    let config =
        config("num.partitions=6\nauto.create.topics.enable=FALSE\nlog.retention.hours=2\nbroker.rack=r1").unwrap();
    assert_eq!((config.node.num_partitions, config.node.auto_create_topics_enable), (6, false));
    assert_eq!(config.node.log_retention_ms, 7_200_000);
    assert_eq!(config.node.rack.as_deref(), Some("r1"));
    assert_eq!(config.node.advertised.to_string(), "127.0.0.1:9092");
    assert_eq!(config.warnings, Vec::<String>::new());
    assert!(config.broker && !config.controller);
}

#[test]
fn an_unknown_key_is_a_warning_that_names_the_nearest() {
    let config = config("num.partition=6\nwhatever.is.this.about=1\nssl.provider=x").unwrap();
    assert_eq!(config.warnings[0], "unknown key num.partition has no effect: did you mean num.partitions?");
    assert_eq!(config.warnings[1], "unknown key whatever.is.this.about has no effect");
    assert!(config.warnings[2].contains("does not act on"));
}

#[test]
fn a_bad_value_names_key_value_and_what_is_allowed() {
    for (extra, message) in [
        ("num.partitions=zero", "num.partitions=zero is not allowed: a whole number from 1 to 2147483647"),
        ("num.partitions=0", "num.partitions=0 is not allowed: a whole number from 1 to 2147483647"),
        ("log.cleanup.policy=shred", "log.cleanup.policy=shred is not allowed: a list of compact, delete"),
        (
            "log.retention.ms=0",
            "log.retention.ms=0 is not allowed: log.retention.ms must be unlimited (-1) or, greater than or equal to 1",
        ),
        ("broker.id=7", "broker.id=7 is not allowed: the same as node.id=1, or leave it out"),
        ("auto.create.topics.enable=1", "auto.create.topics.enable=1 is not allowed: true or false"),
        ("process.roles=zookeeper", "process.roles=zookeeper is not allowed: a list of broker, controller"),
        ("node.id=-3", "node.id=-3 is not allowed: a whole number from 0 to 2147483647"),
        ("controller.quorum.voters=1", "controller.quorum.voters=1 is not allowed: a list of ID@HOST:PORT"),
        (
            "delegation.token.secret.key=hunter2",
            "delegation.token.secret.key=[hidden] is not allowed: delegation tokens are not supported. Remove the key to run without them",
        ),
    ] {
        assert_eq!(config(extra).unwrap_err().to_string(), message);
    }
}

const COMBINED: &str = "process.roles=broker,controller\nnode.id=101\ncontroller.listener.names=CONTROLLER\n\
    listeners=PLAINTEXT://h:1,CONTROLLER://h:2\n";

/// Parses a test configuration for a node that is both broker and controller. `settings` adds `key=value` pairs,
/// separated by semicolons, in which `MAP` abbreviates `listener.security.protocol.map`.
fn combined(settings: &str) -> Result<ServerConfig, BadValue> {
    config(&format!("{COMBINED}{}", settings.replace(';', "\n").replace("MAP", PROTOCOL_MAP)))
}

#[test]
fn security_that_cannot_be_enforced_is_rejected() {
    let (ssl, sasl) = ("MAP=PLAINTEXT:ssl,CONTROLLER:PLAINTEXT", "MAP=PLAINTEXT:SASL_SSL,CONTROLLER:PLAINTEXT");
    for (listeners, settings, cause) in [
        (sasl, "", "Kerberos"),
        (sasl, "sasl.enabled.mechanisms=AWS_MSK_IAM", "AWS IAM"),
        (sasl, "sasl.enabled.mechanisms=OAUTHBEARER;sasl.oauthbearer.jwks.endpoint.url=h/keys", "not an http"),
        (sasl, "sasl.enabled.mechanisms=SCRAM-SHA-256;sasl.server.callback.handler.class=a.B", "Java classes"),
        (ssl, "ssl.enabled.protocols=TLSv1.1", "lists only TLSv1.1, and the lab supports TLSv1.3, TLSv1.2"),
        (ssl, "ssl.enabled.protocols=TLSv1.2;ssl.cipher.suites=TLS_AES_128_GCM_SHA256", "no suite"),
        (ssl, "listener.name.plaintext.ssl.client.auth=yes", "required"),
        (ssl, "ssl.principal.mapping.rules=RULE:x", "ssl.principal.mapping.rules is invalid"),
        (ssl, "ssl.endpoint.identification.algorithm=none", "use https"),
        (ssl, "ssl.engine.factory.class=a.B", "cannot load"),
        ("", "listeners=SSL://h:1,CONTROLLER://h:2", "CONTROLLER has no security protocol"),
        ("", "MAP=PLAINTEXT:SSL,plaintext:PLAINTEXT,CONTROLLER:PLAINTEXT", "has two"),
        ("", "security.inter.broker.protocol=SSL", "an advertised listener (PLAINTEXT); the default is SSL"),
        ("", "authoriser.class.name=a.B", "did you mean authorizer.class.name"),
        (
            ssl,
            "listener.name.plaintext.ssl.client_auth=required",
            "did you mean listener.name.plaintext.ssl.client.auth",
        ),
        ("", "authorizer.class.name = a.B", "authorizer.class.name"),
        ("", "create.topic.policy.class.name=a.B", "topic creation policies"),
        ("", "listener.name.plaintext.principal.builder.class=a.B", "principal builders"),
    ] {
        let error = combined(&format!("{listeners};{settings}")).unwrap_err();
        assert!(error.allowed.contains(cause), "{settings}: {error}");
    }
    let warnings = combined("ssl.keystore.location=/x").unwrap().warnings;
    assert_eq!(warnings, ["ssl.keystore.location has no effect, because no listener of this node uses TLS"]);
    let open = combined("authorizer.class.name= ;super.users=User:a").unwrap();
    assert!(open.warnings.last().unwrap().starts_with("super.users has no effect without an authorizer"));
}

#[test]
fn an_authorizer_that_rejects_the_other_controllers_is_a_warning() {
    let authorizer = format!("authorizer.class.name={}", lab_protocol::acl::STANDARD_AUTHORIZER);
    let quorum = format!("{authorizer};controller.quorum.voters=101@h:2,102@i:2,103@j:2");
    let advice = |settings: &str| {
        let mut config = combined(settings).unwrap();
        let warning = config.quorum_deadlock()?;
        assert_eq!(config.warnings.pop().as_ref(), Some(&warning));
        Some(warning.split_once(": ")?.1.to_owned())
    };

    for settings in ["", "allow.everyone.if.no.acl.found=true", "super.users=User:admin"] {
        assert_eq!(advice(&format!("{quorum};{settings}")).unwrap(), "add User:ANONYMOUS to super.users");
    }
    assert_eq!(advice(&format!("{quorum};super.users=User:ANONYMOUS")), None);
    // One controller elects itself.
    assert_eq!(advice(&authorizer), None);

    // Only the JAAS entries and certificates of the other controllers tell their principals.
    let mut config = combined(&quorum).unwrap();
    config.node.properties.insert(PROTOCOL_MAP.into(), "PLAINTEXT:PLAINTEXT,CONTROLLER:SSL".into());
    assert!(config.quorum_deadlock().unwrap().ends_with("add their principals to super.users"));
    config.node.properties.insert("super.users".into(), "User:node".into());
    assert_eq!(config.quorum_deadlock(), None);
}

#[test]
fn a_security_key_that_no_listener_reads_is_a_warning() {
    for (name, cause) in [("external", "no listener named"), ("PLAINTEXT", "lower case"), ("controller", "use TLS")] {
        let key = format!("listener.name.{name}.ssl.client.auth");
        let warnings = combined(&format!("MAP=PLAINTEXT:SSL,CONTROLLER:PLAINTEXT;{key}=required")).unwrap().warnings;
        assert!(matches!(&warnings[..], [one] if one.starts_with(&key) && one.contains(cause)), "{warnings:?}");
    }
}

/// Checks that each invalid listener configuration is rejected with a message that names the cause. `KafkaConfig`
/// of Kafka 4.3.1 rejects each of these too.
#[test]
fn invalid_listeners_name_the_cause() {
    for (settings, cause) in [
        ("advertised.listeners=PLAINTEXT://${HOST}:1", "variables are not expanded"),
        ("advertised.listeners=PLAINTEXT://<your ip>:1", "not a host name"),
        ("advertised.listeners=PLAINTEXT://http://h:1", "not a host name"),
        ("advertised.listeners=PLAINTEXT://0.0.0.0:1", "routable"),
        ("advertised.listeners=PLAINTXT://h:1", "PLAINTXT has no security protocol"),
        ("advertised.listeners=CONTROLLER://h:2", "must include a broker listener"),
        ("advertised.listeners=A://h:1;MAP=A:PLAINTEXT,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT", "A is not one"),
        ("listeners=PLAINTEXT://h:1,plaintext://h:3,CONTROLLER://h:2", "different name"),
        ("listeners=PLAINTEXT://127.0.0.1:1,CONTROLLER://127.0.0.2:1", "different port"),
        ("listeners=A://h:1,CONTROLLER://h:2;MAP=A:PLAINTEXT,CONTROLLER:PLAINTEXT", "an advertised listener (A)"),
        ("MAP=PLAINTEXT:PLAINTEXT", "CONTROLLER has no security protocol"),
        ("MAP=PLAINTEXT:TLS,CONTROLLER:PLAINTEXT", "\"TLS\" is not one of"),
        ("controller.listener.names=CONTROLLER,OTHER", "OTHER is not one"),
        ("inter.broker.listener.name=PLAINTEXT;security.inter.broker.protocol=PLAINTEXT", "not both"),
        ("process.roles=broker;listeners=PLAINTEXT://h:1", "must not be a voter"),
    ] {
        let error = combined(settings).unwrap_err();
        assert!(error.allowed.contains(cause), "{settings}: {error}");
    }
}

#[test]
fn every_listener_is_advertised_and_brokers_use_the_inter_broker_listener() {
    let node = combined(
        "listeners=OUT://:1,IN://:3,CONTROLLER://h:2;advertised.listeners=OUT://public:7,IN://private:3;\
         inter.broker.listener.name=in;MAP=OUT:PLAINTEXT,IN:PLAINTEXT,CONTROLLER:PLAINTEXT",
    );
    let node = node.unwrap().node;
    let all: Vec<_> = node.advertised_listeners.iter().map(|one| format!("{}={}", one.name, one.endpoint)).collect();
    assert_eq!(all, ["OUT=public:7", "IN=private:3"]);
    assert_eq!((node.inter_broker_listener_name.as_str(), node.advertised.port), ("IN", 3));
}

#[test]
fn only_a_controller_that_bootstraps_from_itself_is_a_quorum_of_one() {
    let with = |servers: &str| combined(&format!("controller.quorum.voters=;{BOOTSTRAP_SERVERS}={servers}"));
    for servers in ["h:2", "localhost:2"] {
        let voters = with(servers).unwrap().node.voters;
        assert_eq!((voters.len(), voters[0].id.0, voters[0].endpoint.to_string().as_str()), (1, 101, servers));
    }
    assert_eq!(with(":2").unwrap().node.voters[0].endpoint.to_string(), "localhost:2");
    for servers in ["other:2", "h:3", "h:2,other:2"] {
        let node = with(servers).unwrap().node;
        assert!(node.voters.is_empty() && node.supports_dynamic_quorum, "{servers}");
    }
    for servers in ["", "h"] {
        assert_eq!(with(servers).unwrap_err().key, BOOTSTRAP_SERVERS, "{servers}");
    }
}

#[test]
fn valid_listeners_are_advertised() {
    for (settings, advertised) in [
        ("listeners=plaintext://h:1 , controller://h:2;controller.listener.names=controller", "h:1"),
        ("listeners=PLAINTEXT://[::1]:1,CONTROLLER://127.0.0.1:1", "[::1]:1"),
        ("listeners=PLAINTEXT://h:0,CONTROLLER://0.0.0.0:0", "h:0"),
        ("advertised.listeners=CONTROLLER://c:7,PLAINTEXT://b:7 ", "b:7"),
        ("MAP=controller:plaintext, PLAINTEXT: PLAINTEXT,SSL:SSL,", "h:1"),
    ] {
        assert_eq!(combined(settings).unwrap().node.advertised.to_string(), advertised, "{settings}");
    }
}
