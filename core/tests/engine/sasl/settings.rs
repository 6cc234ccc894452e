//! JAAS, client and listener settings, and the SCRAM computations.

use lab_protocol::{
    config::NodeConfig,
    security::{
        ClientSecurity, Login, Mechanism, Nonces, Secret,
        exchange::ClientExchange,
        jaas,
        scram::{self, ClientFirst},
    },
};
use lab_runtime::machine::{Listener, Now};
use lab_server::security::validate;

use super::{logins::login, server::config};

/// The example in section 3 of RFC 7677, from both sides.
#[test]
fn scram_matches_rfc_7677() {
    let salt = [0x5b, 0x6d, 0x99, 0x68, 0x9d, 0x12, 0x35, 0x8e, 0xec, 0xa0, 0x4b, 0x14, 0x12, 0x36, 0xfa, 0x81];
    let (mechanism, nonce) = (Mechanism::ScramSha256, "rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0");
    let (mut client, first) = ClientExchange::start(&login(mechanism, "user", "pencil"), &nonce[..20]);
    assert_eq!(first, "n,,n=user,r=rOprNGfwEbeRWgbNEkqO");
    let challenge = ClientFirst::parse(&first).unwrap().challenge(&nonce[20..], &salt, 4096);
    assert_eq!(challenge.message, format!("r={nonce},s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096"));
    for (from, to) in [("r=r", "r=x"), ("4096", "4095"), ("4096", "2000000000"), ("s=", "s=!")] {
        assert!(client.clone().step(challenge.message.replace(from, to).as_bytes()).is_err(), "{to}");
    }
    let proof = client.step(challenge.message.as_bytes()).unwrap().unwrap();
    assert_eq!(proof, format!("c=biws,r={nonce},p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ="));
    let stored = scram::credential("user", mechanism, "pencil", &salt, 4096).unwrap();
    let last = challenge.verify(mechanism, &proof, &stored.stored_key, &stored.server_key).unwrap();
    assert_eq!(last, "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=");
    for forged in ["", "e=other-error", &last.replace("6rri", "7rri")] {
        assert!(client.clone().step(forged.as_bytes()).is_err(), "{forged}");
    }
    assert_eq!(client.step(last.as_bytes()), Ok(None));
}

#[test]
fn scram_escapes_user_names() {
    let (_, first) = ClientExchange::start(&login(Mechanism::ScramSha256, "a,b=2C", "p"), "n");
    assert_eq!(ClientFirst::parse(&first).unwrap().username, "a,b=2C");
}

#[test]
fn nonces_depend_on_the_secret_key() {
    let first = |key: &str| {
        let config = NodeConfig { nonce_key: Secret::new(key), ..NodeConfig::default() };
        Nonces::of_node(&config, "broker").generate(Now::default())
    };
    assert_eq!(first("a"), first("a"));
    assert_ne!(first("a"), first("b"));
}

#[test]
fn jaas_is_read_as_java_reads_it() {
    let text = "/* a **/ a.B$c REQUIRED // d\n user_x-1=word \"user_y@z\" = 'q\"' e=\"\\101\\t\\\\\\\"\" f=\"\";";
    let module = jaas::parse(text).unwrap();
    let options: Vec<_> = module.options.iter().map(|(key, value)| (key.as_str(), value.expose())).collect();
    assert_eq!(module.class, "a.B$c");
    assert_eq!(options, [("e", "A\t\\\""), ("f", ""), ("user_x-1", "word"), ("user_y@z", "q\"")]);

    let awkward = login(Mechanism::Plain, "a\"b", "c\\d;\n");
    assert_eq!(Login::from_jaas(Mechanism::Plain, awkward.jaas_config().expose()), Ok(awkward));
}

#[test]
fn jaas_errors_quote_nothing() {
    for (text, expected) in [
        ("", "Login module not specified"),
        ("M hunter2;", "control flag"),
        ("M required password=hunter2", "semi-colon"),
        ("M required password=my hunter2;", "option 2"),
        ("M required password=2hunter2;", "option 1"),
        ("M required password=\"hunter2;", "does not end"),
        ("M required; hunter2 required;", "should be 1"),
        ("hunter2 required;", "this login module is not supported"),
    ] {
        let error = Login::from_jaas(Mechanism::Plain, text).unwrap_err();
        assert!(error.contains(expected) && !error.contains("hunter2"), "{text}: {error}");
    }
}

#[test]
fn a_jaas_file_has_sections_and_its_errors_name_the_line() {
    let file = jaas::parse_file("// a\r\nA {\n M required u=\"1\";\n N optional;\n};\n/* b */ \"b_c.D\" {};").unwrap();
    let classes = |name: &str| file[name].iter().map(|module| module.class.as_str()).collect::<Vec<_>>();
    assert_eq!((classes("A"), classes("b_c.D")), (vec!["M", "N"], vec![]));
    for (text, expected) in [
        ("A {\r\n M required\r\n p=\"hunter2\"\r\n};", "line 4: JAAS config entry not terminated"),
        ("A {\n M required p=\"hunter2\";\n}\n", "line 3: the section's closing brace"),
        ("A {\n M required p=\"hunter2;\n};", "line 2: JAAS config has a quoted value"),
        ("# hunter2\nA {};", "line 1: expected a section"),
        ("A {};\nA {};", "line 2: the section that ends here"),
        ("A {\n M required;\n", "line 2: expected a login module"),
    ] {
        let error = jaas::parse_file(text).unwrap_err();
        assert!(error.starts_with(expected) && !error.contains("hunter2"), "{text}: {error}");
    }
}

#[test]
fn clients_take_java_and_librdkafka_settings() {
    let read = |settings: &[(&str, &str)], token: Option<&str>| {
        let all = [("security.protocol", "sasl_ssl")].iter().chain(settings);
        let properties = all.map(|&(key, value)| (key.into(), value.into())).collect();
        ClientSecurity::from_properties(&properties, token.map(Secret::new)).map(|security| security.login)
    };
    let alice = login(Mechanism::ScramSha512, "alice", "pw");
    let (jaas, scram) = (alice.jaas_config(), ("sasl.mechanism", "SCRAM-SHA-512"));
    assert_eq!(read(&[scram, ("sasl.jaas.config", jaas.expose())], None), Ok(Some(alice.clone())));
    let librdkafka = [("sasl.mechanisms", "SCRAM-SHA-512"), ("sasl.username", "alice"), ("sasl.password", "pw")];
    assert_eq!(read(&librdkafka, None), Ok(Some(alice)));
    let oauth = [("sasl.mechanism", "OAUTHBEARER")];
    assert_eq!(read(&oauth, Some("a.b.c\n")), Ok(Some(login(Mechanism::OAuthBearer, "", "a.b.c"))));
    assert!(read(&oauth, None).unwrap_err().contains("needs a token"));
    assert!(read(&[], None).unwrap_err().contains("Kerberos"));
    assert!(read(&[scram], None).unwrap_err().contains("needs sasl.jaas.config"));
}

#[test]
fn unsupported_server_settings_stop_the_start() {
    let jaas = "listener.name.controller.plain.sasl.jaas.config";
    for (key, value, expected) in [
        ("sasl.enabled.mechanisms", "", "GSSAPI (Kerberos)"),
        ("listener.name.controller.sasl.enabled.mechanisms", "PLAIN,GSSAPI", "GSSAPI (Kerberos)"),
        ("sasl.enabled.mechanisms", "AWS_MSK_IAM", "AWS IAM"),
        ("sasl.enabled.mechanisms", "SCRAM-SHA-256", "must include PLAIN"),
        ("sasl.enabled.mechanisms", "PLAIN,OAUTHBEARER", "unsigned tokens are not supported"),
        ("sasl.mechanism.controller.protocol", "", "sasl.mechanism.controller.protocol is not set"),
        ("sasl.mechanism.controller.protocol", "OAUTHBEARER", "needs sasl.oauthbearer.token.endpoint.url"),
        ("delegation.token.secret.key", "hunter2", "delegation tokens are not supported"),
        ("listener.name.controller.plain.sasl.server.callback.handler.class", "x.Ldap", "cannot load Java classes"),
        ("principal.builder.class", "x.Builder", "cannot load Java classes"),
        ("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT", "no security protocol for CONTROLLER"),
        (jaas, "", "PLAIN needs listener.name.controller.plain.sasl.jaas.config"),
        (jaas, "com.sun.security.auth.module.Krb5LoginModule required;", "Kerberos is not supported"),
        (jaas, "org.apache.kafka.common.security.plain.PlainLoginModule required user_a=hunter2;", "no username"),
    ] {
        let error = validate(&config(&[(key, value)]), Listener::Controller).unwrap_err();
        assert!(error.contains(expected) && !error.contains("hunter2"), "{key}={value}: {error}");
    }
}

#[test]
fn a_custom_token_validator_stops_the_start() {
    let settings = [("sasl.enabled.mechanisms", "OAUTHBEARER"), ("sasl.oauthbearer.jwt.validator.class", "x.Strict")];
    assert!(validate(&config(&settings), Listener::Controller).unwrap_err().contains("cannot load Java classes"));
}

#[test]
fn controllers_can_use_scram_only_with_one_voter() {
    let jaas = login(Mechanism::ScramSha256, "alice", "pw").jaas_config();
    let mut config = config(&[
        ("sasl.mechanism.controller.protocol", "SCRAM-SHA-256"),
        ("listener.name.controller.scram-sha-256.sasl.jaas.config", jaas.expose()),
    ]);
    assert_eq!(validate(&config, Listener::Broker), Ok(()));
    config.voters.push(config.voters[0].clone());
    assert!(validate(&config, Listener::Broker).unwrap_err().contains("several voters"));
}
