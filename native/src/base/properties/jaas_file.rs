//! The JAAS file that `KAFKA_OPTS` names. Its sections stand in for the `sasl.jaas.config` keys that are not set (Kafka:
//! `JaasContext`).
//!
//! A section may have a module for each mechanism. As in Kafka, a node or client then logs in with the section's first
//! `username`. `${NAME}` in a value stands for `-DNAME=VALUE` in `KAFKA_OPTS`, and is an error without it. Other
//! sections are ignored. `format` does not need the file, and the nodes of `up` and `dev` do not read it.

use std::collections::BTreeMap;

use lab_common::sorted::SortedMap;
use lab_protocol::security::{
    Mechanism, Secret, file_path,
    jaas::{self, LoginModule},
};

use crate::base::{java_options::JavaOptions, text::Comments, tls::read_text};

const PROPERTY: &str = "java.security.auth.login.config";

pub(crate) struct JaasFile<'a> {
    path: &'a str,
    java: &'a JavaOptions,
    sections: BTreeMap<String, Vec<LoginModule>>,
}

impl<'a> JaasFile<'a> {
    /// Reads the file, or returns `None` if `java` names none.
    pub(crate) fn read(java: &'a JavaOptions) -> Result<Option<Self>, String> {
        // A second `=` tells Java to read no other file.
        let Some(named) = java.get(PROPERTY).map(|named| named.trim_start_matches('=')) else { return Ok(None) };
        let path = file_path(named).unwrap_or(named);
        let sections = read_text(path, Comments::Slashes).and_then(|text| jaas::parse_file(&text));
        let sections = sections.map_err(|why| format!("cannot read the JAAS file {path} (KAFKA_OPTS): {why}"))?;
        Ok(Some(Self { path, java, sections }))
    }

    /// Returns the `sasl.jaas.config` for `mechanism` from the first of the sections `names` that has a login module.
    pub(crate) fn entry(&self, names: &[&str], mechanism: Mechanism) -> Result<Secret, String> {
        let found = names.iter().find_map(|name| self.sections.get_key_value(*name).filter(|(_, all)| !all.is_empty()));
        let Some((name, modules)) = found else {
            return Err(format!("the JAAS file {} (KAFKA_OPTS) has no section {}", self.path, names.join(" or ")));
        };
        self.combine(modules, mechanism).map_err(|why| format!("section {name} of the JAAS file {}: {why}", self.path))
    }

    fn combine(&self, modules: &[LoginModule], mechanism: Mechanism) -> Result<Secret, String> {
        let is_supported = |class: &str| Mechanism::ALL.iter().any(|known| known.login_module() == class);
        if let Some(other) = modules.iter().find(|module| !is_supported(&module.class)) {
            // A stray semi-colon makes a class of the next word, so only a module's name is repeated.
            let name = if other.class.ends_with("Module") { &other.class } else { "one of its classes" };
            return Err(format!("{name} is not Kafka's login module for PLAIN, SCRAM or OAUTHBEARER"));
        }
        let class = mechanism.login_module();
        // The first value of an option wins (`JaasContext.configEntryOption`).
        let own = modules.iter().rev().filter(|module| module.class == class);
        let mut options: SortedMap<_, _> = own.flat_map(|module| &module.options).collect();
        // A Java client logs in as the section's first user, whatever its module (`SaslClientCallbackHandler`).
        if let Some(first) = modules.iter().find(|module| module.options.contains_key("username")) {
            options.extend(first.options.iter().filter(|(key, _)| ["username", "password"].contains(&key.as_str())));
        }
        let mut text = format!("{class} required");
        for (key, value) in options {
            text += &format!(" {}={}", jaas::quote(key), jaas::quote(&self.expand(value.expose())?));
        }
        Ok(Secret::new(text + ";"))
    }

    /// Replaces each `${NAME}` with that system property, as Java's `PropertyExpander` does.
    fn expand(&self, value: &str) -> Result<String, String> {
        let (mut expanded, mut rest) = (String::new(), value);
        while let Some((before, name, after)) = super::providers::next_placeholder(rest) {
            let why = "a value has a ${NAME} placeholder, and KAFKA_OPTS has no -DNAME=VALUE for it. Java expands \
                       system properties here, not environment variables";
            expanded.extend([before, self.java.get(name).ok_or(why)?]);
            rest = after;
        }
        Ok(expanded + rest)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry(text: &str, mechanism: Mechanism) -> Result<String, String> {
        let text = text.replace("PLAIN", Mechanism::Plain.login_module());
        let sections = jaas::parse_file(&text.replace("SCRAM", Mechanism::ScramSha256.login_module())).unwrap();
        let file = JaasFile { path: "f", java: &JavaOptions::parse("-Xmx1g -Dpw=old -Dpw=a=b"), sections };
        let module = jaas::parse(file.entry(&["a.KafkaServer", "KafkaServer"], mechanism)?.expose())?;
        Ok(module.options.iter().map(|(key, value)| format!("{key}:{} ", value.expose())).collect())
    }

    #[test]
    fn sections_and_modules_combine_as_in_kafka() {
        let text = r#"KafkaServer { SCRAM required username=s password="${pw}!";
            PLAIN required username=p password=p user_a="1"; PLAIN required user_a="2" "user_b@c"="\""; };
            Client { org.apache.zookeeper.server.auth.DigestLoginModule required; }; a.KafkaServer { };"#;
        assert_eq!(entry(text, Mechanism::Plain).unwrap(), "password:a=b! user_a:1 user_b@c:\" username:s ");
        assert_eq!(entry(text, Mechanism::ScramSha512).unwrap(), "password:a=b! username:s ");
        let own = text.replace("a.KafkaServer { }", "a.KafkaServer { PLAIN required user_d=d; }");
        assert_eq!(entry(&own, Mechanism::Plain).unwrap(), "user_d:d ");
        assert_eq!(entry("KafkaServer { SCRAM required user_a=a; };", Mechanism::Plain).unwrap(), "");
    }

    #[test]
    fn a_section_that_cannot_be_honoured_is_rejected() {
        for (text, cause) in [
            ("KafkaClient { PLAIN required; };", "has no section a.KafkaServer or KafkaServer"),
            ("KafkaServer { PLAIN required; com.sun.Krb5LoginModule required; };", "com.sun.Krb5LoginModule is not"),
            ("KafkaServer { PLAIN required user_a=\"${hunter2}\"; };", "placeholder"),
        ] {
            let error = entry(text, Mechanism::Plain).unwrap_err();
            assert!(error.contains(cause) && !error.contains("hunter2"), "{text}: {error}");
        }
    }
}
