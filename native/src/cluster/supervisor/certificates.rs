//! The certificate authority of a cluster created by `up --secure`, and the certificates that it issues to the nodes.

use std::time::{Duration, SystemTime};

use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair,
    KeyUsagePurpose,
};

const DAY: Duration = Duration::from_secs(24 * 60 * 60);
const VALID_DAYS: u32 = 3650;

/// Generates a certificate authority. Returns its certificate and its private key, in PEM format.
pub(super) fn new_authority(cluster_id: &str) -> Result<(String, String), rcgen::Error> {
    let key = KeyPair::generate()?;
    Ok((authority(cluster_id)?.self_signed(&key)?.pem(), key.serialize_pem()))
}

/// Issues a certificate with the common name `name`, valid for `host` and for the loopback interface. Returns a PEM
/// key store, which holds a new private key and the certificate.
pub(super) fn issue(cluster_id: &str, ca_key: &str, name: &str, host: &str) -> Result<String, rcgen::Error> {
    let issuer = Issuer::new(authority(cluster_id)?, KeyPair::from_pem(ca_key)?);
    let mut hosts = vec!["localhost", "127.0.0.1", "::1"];
    if !hosts.contains(&host) {
        hosts.push(host);
    }
    let mut params = params(name, &hosts)?;
    params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
    // A node presents the same certificate as a server, and as a client of the controllers.
    params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];
    params.use_authority_key_identifier_extension = true;
    let key = KeyPair::generate()?;
    Ok(key.serialize_pem() + &params.signed_by(&key, &issuer)?.pem())
}

fn authority(cluster_id: &str) -> Result<CertificateParams, rcgen::Error> {
    let mut params = params(&format!("Kafka Lab CA {cluster_id}"), &[])?;
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    Ok(params)
}

fn params(name: &str, hosts: &[&str]) -> Result<CertificateParams, rcgen::Error> {
    let mut params = CertificateParams::new(hosts.iter().map(ToString::to_string).collect::<Vec<_>>())?;
    params.distinguished_name = DistinguishedName::new();
    params.distinguished_name.push(DnType::CommonName, name);
    let now = rcgen::date_time_ymd(1970, 1, 1) + SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default();
    // A client's clock may be behind.
    (params.not_before, params.not_after) = (now - DAY, now + DAY * VALID_DAYS);
    Ok(params)
}
