//! Certificates as tutorials make them, which Java accepts and the web's rules do not, and the limits on who may issue.

use std::fs;

use rcgen::{
    BasicConstraints, CertificateParams, ExtendedKeyUsagePurpose, GeneralSubtree, IsCa, Issuer, KeyPair,
    KeyUsagePurpose, NameConstraints,
};

use super::{Authority, Node, PEM, STORES, params, presenting};

fn fixture(name: &str) -> String {
    fs::read_to_string(format!("{STORES}/{name}.pem")).unwrap()
}

/// Returns a key store for `localhost` whose certificate has `CA:TRUE` unless `change` removes it, and its issuer form.
fn issue(by: &Issuer<KeyPair>, name: &str, change: fn(&mut CertificateParams)) -> (String, Issuer<'static, KeyPair>) {
    let (key, mut params) = (KeyPair::generate().unwrap(), params(name, &["localhost"]));
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    change(&mut params);
    (key.serialize_pem() + &params.signed_by(&key, by).unwrap().pem(), Issuer::new(params, key))
}

fn certificate_of(store: &str) -> &str {
    &store[store.find("-----BEGIN CERTIFICATE").unwrap()..]
}

#[test]
fn version_1_and_ca_certificates_identify_servers_and_clients() {
    let settings = format!(
        "{PEM}ssl.keystore.location=v1.pem\nssl.client.auth=required\nlistener.name.b.ssl.keystore.location=flag.pem\n\
         listener.name.c.ssl.enabled.protocols=TLSv1.2\nlistener.name.d.ssl.keystore.location=v1-expired.pem\n\
         authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\n\
         super.users=User:O=v1,CN=localhost;User:O=by-v1-root,CN=localhost;User:CN=flag,O=Shop;User:CN=deep,O=Shop"
    );
    let node = Node::new(&["A:SSL", "B:SSL", "C:SSL", "D:SSL"], "SSL", &settings);
    node.write("ca.pem", &(node.authority.0.pem() + &fixture("root") + &fixture("v1-root")));
    let (flag, intermediate) = issue(&node.authority.0, "flag", |_| {});
    node.write("flag.pem", &flag);
    node.write("deep.pem", &(issue(&intermediate, "deep", |_| {}).0 + certificate_of(&flag)));
    let node = node.start();
    for (n, file) in ["v1.pem", "by-v1-root.pem", "flag.pem", "deep.pem"].into_iter().enumerate() {
        for index in 0..3 {
            node.succeeds(index, &presenting(file), &format!("topics create t{n}-{index} --replication-factor 1"), "");
        }
    }
    assert!(!node.log().contains("would reject"), "{}", node.log());

    let client = presenting("v1.pem");
    node.fails(3, &client, "topics list", "expired on");
    for index in 0..2 {
        node.fails(index, &format!("{client}# by address"), "topics list", "does not match the host name 127.0.0.1");
        node.fails(index, &client.replace("ca.pem", "aes.pem"), "topics list", "untrusted issuer");
    }
    node.fails(0, &presenting("p521.pem"), "topics list", "P-521, which is not supported");
}

#[test]
fn such_certificates_are_still_verified_and_only_a_ca_may_issue() {
    let node =
        Node::new(&["A:SSL"], "PLAINTEXT", &format!("{PEM}ssl.keystore.location=node.pem\nssl.client.auth=required"));
    let ca = &node.authority.0;
    let end = |params: &mut CertificateParams| params.is_ca = IsCa::ExplicitNoCa;
    let (listed, by_listed) = issue(&Authority::new("Other").0, "listed", end);
    node.write("ca.pem", &[ca.pem(), fixture("root"), fixture("v1"), listed.clone()].concat());
    let (plain, by_plain) = issue(ca, "plain", end);
    let (narrow, by_narrow) = issue(ca, "narrow", |params| {
        let permitted_subtrees = vec![GeneralSubtree::DnsName("shop.example".into())];
        params.name_constraints = Some(NameConstraints { permitted_subtrees, excluded_subtrees: Vec::new() });
    });
    let for_servers =
        |params: &mut CertificateParams| params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
    let (signer, by_signer) = issue(ca, "signer", |params| params.key_usages = vec![KeyUsagePurpose::DigitalSignature]);
    let for_encryption = |params: &mut CertificateParams| {
        (params.is_ca, params.key_usages) = (IsCa::ExplicitNoCa, vec![KeyUsagePurpose::KeyEncipherment]);
    };
    let rejected = [
        (issue(&by_signer, "a", end).0 + certificate_of(&signer), "CN=signer,O=Shop may not issue"),
        (issue(ca, "a", for_encryption).0, "lacks digitalSignature"),
        (fixture("v1-expired"), "expired on"),
        (fixture("by-v1"), "O=v1,CN=localhost may not issue"),
        // A version 1 root counts only in the trust store.
        (fixture("by-v1-root") + certificate_of(&fixture("v1-root")), "untrusted issuer"),
        (issue(&by_plain, "a", end).0 + certificate_of(&plain), "CN=plain,O=Shop may not issue"),
        (issue(&by_listed, "a", end).0, "CN=listed,O=Shop may not issue"),
        (issue(&by_narrow, "a", |_| {}).0 + certificate_of(&narrow), "NameConstraintViolation"),
        // This issuer has the name of the trusted one.
        (issue(&Authority::new("CA").0, "a", |_| {}).0, "untrusted issuer"),
        (issue(ca, "a", |params| params.not_after = rcgen::date_time_ymd(2001, 1, 1)).0, "expired on 2001-01-01"),
        (issue(ca, "a", |params| params.key_usages = vec![KeyUsagePurpose::KeyCertSign]).0, "lacks digitalSignature"),
        (issue(ca, "a", for_servers).0, "extendedKeyUsage"),
    ];
    let node = node.start();
    node.write("client.pem", &listed);
    node.succeeds(0, &presenting("client.pem"), "topics list", "");
    for (store, logged) in rejected {
        node.write("client.pem", &store);
        node.fails(0, &presenting("client.pem"), "topics list", "TLS alert");
        node.logs(logged);
    }
}
