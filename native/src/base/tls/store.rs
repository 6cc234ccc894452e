//! Key stores and trust stores in the formats PEM, PKCS12 and JKS (Kafka: `DefaultSslEngineFactory`).
//!
//! An error names the key and the file, and never quotes a password or the content of a store.

use std::{fs::File, io::Read, path::Path, sync::Arc};

use base64::{Engine, prelude::BASE64_STANDARD};
use p12_keystore::{CertificateBag, Pkcs12Archive, PrivateKeyBag};
use rustls::{
    crypto::ring::sign::any_supported_type,
    pki_types::{CertificateDer, PrivateKeyDer},
    sign::CertifiedKey,
};
use x509_parser::oid_registry::OID_NIST_EC_P521;

use super::{Settings, certificate, der, jks};
use crate::base::{
    java_options::JavaOptions,
    text::{Comments, decode},
};

/// The size limit for a store, so that naming a device or a log segment by mistake does not exhaust memory.
const MAX_FILE_BYTES: u64 = 16 << 20;
/// Where Debian, Red Hat and macOS keep the certificates of the public authorities.
const SYSTEM_BUNDLES: [&str; 3] =
    ["/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/cert.pem"];

pub(super) type Certificates = Vec<CertificateDer<'static>>;
type KeyAndChain = (PrivateKeyDer<'static>, Certificates);

/// The content of a key store and a trust store, each of which may be absent.
pub(super) struct Stores {
    pub(super) identity: Option<Arc<CertifiedKey>>,
    pub(super) trusted: Option<Certificates>,
}

impl Stores {
    pub(super) fn load(settings: &Settings) -> Result<Self, String> {
        Ok(Self { identity: key_store(settings)?.map(Arc::new), trusted: trust_store(settings)? })
    }
}

/// Reads a store, token or properties file, up to a size limit.
pub(crate) fn read_file(path: impl AsRef<Path>) -> Result<Vec<u8>, String> {
    let mut bytes = Vec::new();
    match File::open(path).and_then(|file| file.take(MAX_FILE_BYTES + 1).read_to_end(&mut bytes)) {
        Ok(len) if len as u64 <= MAX_FILE_BYTES => Ok(bytes),
        Ok(_) => Err(format!("it is larger than {} MiB", MAX_FILE_BYTES >> 20)),
        Err(error) => Err(error.to_string()),
    }
}

/// Like [`read_file`], for text in a format with these `comments`.
pub(crate) fn read_text(path: impl AsRef<Path>, comments: Comments) -> Result<String, String> {
    decode(&read_file(path)?).checked(comments).map_err(|error| error.to_string())
}

/// Returns the certificates to trust if there is no trust store: those of `javax.net.ssl.trustStore` in `KAFKA_OPTS`, or
/// else the system's authorities, which take the place of Java's `cacerts`.
pub(super) fn default_certificates() -> Result<Certificates, String> {
    let options = JavaOptions::of_process();
    if let Some(path) = options.get("javax.net.ssl.trustStore") {
        let password = options.get("javax.net.ssl.trustStorePassword");
        let read = read_file(path).and_then(|bytes| binary_certificates(&bytes, password));
        return read.map_err(|why| format!("cannot load -Djavax.net.ssl.trustStore={path} of KAFKA_OPTS: {why}"));
    }
    let paths = std::env::var("SSL_CERT_FILE").map_or(SYSTEM_BUNDLES.map(String::from).into(), |path| vec![path]);
    let read = |path| pem_certificates(&read_text(path, Comments::Pem).ok()?).ok();
    Ok(paths.iter().find_map(read).unwrap_or_default())
}

/// Whether the store has the type PEM. The other two types are told apart by content, as Java does.
fn is_pem(settings: &Settings, type_key: &str) -> Result<bool, String> {
    match settings.get(type_key).map(str::to_uppercase).as_deref() {
        Some("PEM") => Ok(true),
        None | Some("JKS" | "PKCS12") => Ok(false),
        Some(other) => Err(format!("{type_key}={other} is not supported: use PEM, PKCS12 or JKS")),
    }
}

fn key_store(settings: &Settings) -> Result<Option<CertifiedKey>, String> {
    let is_pem = is_pem(settings, "ssl.keystore.type")?;
    let (path, password) = (settings.get("ssl.keystore.location"), settings.get("ssl.keystore.password"));
    let key_password = settings.get("ssl.key.password");
    if is_pem && password.is_some() {
        return Err("a PEM key store has no ssl.keystore.password: use ssl.key.password for an encrypted key".into());
    }
    match (settings.get("ssl.keystore.key"), settings.get("ssl.keystore.certificate.chain"), path) {
        (None, None, None) if password.is_none() => Ok(None),
        (None, None, None) => Err("ssl.keystore.password is set, but ssl.keystore.location is not".into()),
        (None, None, Some(path)) => {
            let read = match is_pem {
                true => read_text(path, Comments::Pem).and_then(|text| pem_key_and_chain(&text, key_password)),
                false => read_file(path).and_then(|bytes| binary_key_and_chain(&bytes, password, key_password)),
            };
            read.and_then(identity).map(Some).map_err(|why| format!("cannot load ssl.keystore.location={path}: {why}"))
        }
        (Some(_), None, _) | (None, Some(_), _) => {
            Err("ssl.keystore.key and ssl.keystore.certificate.chain must be set together".into())
        }
        (Some(_), Some(_), Some(_)) => Err("set either ssl.keystore.key or ssl.keystore.location, not both".into()),
        (Some(_), Some(_), None) if !is_pem => Err("ssl.keystore.key requires ssl.keystore.type=PEM".into()),
        (Some(key), Some(chain), None) => {
            let chain =
                pem_certificates(chain).map_err(|why| format!("cannot load ssl.keystore.certificate.chain: {why}"))?;
            let loaded = pem_key(key, key_password).and_then(|key| identity((key, chain)));
            loaded.map(Some).map_err(|why| format!("cannot load ssl.keystore.key: {why}"))
        }
    }
}

fn trust_store(settings: &Settings) -> Result<Option<Certificates>, String> {
    let is_pem = is_pem(settings, "ssl.truststore.type")?;
    let password = settings.get("ssl.truststore.password");
    if is_pem && password.is_some() {
        return Err("a PEM trust store has no ssl.truststore.password: remove the key".into());
    }
    match (settings.get("ssl.truststore.certificates"), settings.get("ssl.truststore.location")) {
        (None, None) if password.is_none() => Ok(None),
        (None, None) => Err("ssl.truststore.password is set, but ssl.truststore.location is not".into()),
        (Some(_), Some(_)) => Err("set either ssl.truststore.certificates or ssl.truststore.location, not both".into()),
        (Some(_), None) if !is_pem => Err("ssl.truststore.certificates requires ssl.truststore.type=PEM".into()),
        (Some(text), None) => {
            pem_certificates(text).map(Some).map_err(|why| format!("cannot load ssl.truststore.certificates: {why}"))
        }
        (None, Some(path)) => {
            let read = match is_pem {
                true => read_text(path, Comments::Pem).and_then(|text| pem_certificates(&text)),
                false => read_file(path).and_then(|bytes| binary_certificates(&bytes, password)),
            };
            read.map(Some).map_err(|why| format!("cannot load ssl.truststore.location={path}: {why}"))
        }
    }
}

/// Pairs a private key with its chain, after checking that the first certificate is the key's own.
fn identity((key, chain): KeyAndChain) -> Result<CertifiedKey, String> {
    let certificate = certificate::parse(chain.first().ok_or("the private key has no certificate")?)?;
    let public_key = certificate.public_key();
    let curve = public_key.algorithm.parameters().and_then(|parameters| parameters.as_oid().ok());
    if curve == Some(OID_NIST_EC_P521) {
        return Err("its key is on the curve P-521, which is not supported: use P-256, P-384 or RSA".into());
    }
    let completed = || {
        let sec1 = der::with_public_key(key.secret_der(), &public_key.subject_public_key.data)?;
        any_supported_type(&PrivateKeyDer::Sec1(sec1.into())).ok()
    };
    let key = any_supported_type(&key).ok().or_else(completed).ok_or(
        "the private key does not belong to the certificate, or is not one of RSA (2048 to 4096 bits), ECDSA (P-256 \
         or P-384) and Ed25519",
    )?;
    if key.public_key().is_some_and(|own| *own != *public_key.raw) {
        return Err(format!("the private key does not belong to the certificate {}", certificate::name(&certificate)));
    }
    Ok(CertifiedKey::new(chain, key))
}

/// Returns the label and the text of each PEM block. Line breaks are optional, because a properties file joins lines.
fn pem_blocks(text: &str) -> impl Iterator<Item = (&str, &str)> {
    text.split("-----BEGIN ").skip(1).filter_map(|block| block.split_once("-----"))
}

fn decode_block(label: &str, block: &str) -> Result<Vec<u8>, String> {
    let base64 = block.split_once("-----END ").map(|(body, _)| body.split_whitespace().collect::<String>());
    let bytes = base64.and_then(|base64| BASE64_STANDARD.decode(base64).ok());
    bytes.ok_or_else(|| format!("its {label} block is incomplete or damaged"))
}

fn pem_certificates(text: &str) -> Result<Certificates, String> {
    let blocks = pem_blocks(text).filter(|(label, _)| *label == "CERTIFICATE");
    let all = blocks.map(|(label, block)| decode_block(label, block).map(CertificateDer::from));
    let all = all.collect::<Result<Certificates, _>>()?;
    if all.is_empty() { Err("it contains no PEM certificate (-----BEGIN CERTIFICATE-----)".into()) } else { Ok(all) }
}

fn pem_key_and_chain(text: &str, password: Option<&str>) -> Result<KeyAndChain, String> {
    Ok((pem_key(text, password)?, pem_certificates(text)?))
}

fn pem_key(text: &str, password: Option<&str>) -> Result<PrivateKeyDer<'static>, String> {
    const LABELS: [&str; 4] = ["PRIVATE KEY", "ENCRYPTED PRIVATE KEY", "RSA PRIVATE KEY", "EC PRIVATE KEY"];
    let keys: Vec<_> = pem_blocks(text).filter(|(label, _)| LABELS.contains(label)).collect();
    let [(label, block)] = keys[..] else {
        return Err(format!("it must contain one PEM private key, and contains {}", keys.len()));
    };
    if block.trim_start().starts_with("Proc-Type:") {
        return Err("the key has OpenSSL's traditional encryption: convert it with `openssl pkcs8 -topk8`".into());
    }
    let bytes = decode_block(label, block)?;
    match label {
        "RSA PRIVATE KEY" => Ok(PrivateKeyDer::Pkcs1(bytes.into())),
        "EC PRIVATE KEY" => Ok(PrivateKeyDer::Sec1(bytes.into())),
        "PRIVATE KEY" => Ok(PrivateKeyDer::Pkcs8(bytes.into())),
        _ => {
            let password = password.ok_or("the private key is encrypted, and ssl.key.password is not set")?;
            let store = Pkcs12Archive::from_pkcs12(&der::pkcs12_with_key(&bytes), password).unwrap_or_default();
            let why = "ssl.key.password is wrong, or the key's cipher is neither AES nor 3DES";
            store.keys.first().map(pkcs12_key).ok_or_else(|| why.into())
        }
    }
}

/// Returns the first private key of a JKS or PKCS12 store, with its chain.
fn binary_key_and_chain(
    bytes: &[u8],
    password: Option<&str>,
    key_password: Option<&str>,
) -> Result<KeyAndChain, String> {
    const NO_KEY: &str = "it contains no private key";
    if jks::is_jks(bytes) {
        let password = password.ok_or("ssl.keystore.password is not set")?;
        let mut entries = jks::entries(bytes, Some(password))?.into_iter();
        let (encrypted, chain) = entries.find_map(|entry| Some((entry.encrypted_key?, entry.chain))).ok_or(NO_KEY)?;
        let key = jks::decrypt(encrypted, key_password.unwrap_or(password));
        return Ok((key.ok_or("ssl.key.password is wrong or missing")?.into(), chain));
    }
    let store = pkcs12(bytes, password, "ssl.keystore")?;
    let key = store.keys.first().ok_or(NO_KEY)?;
    let mut chain: Vec<&CertificateBag> = store.certs.iter().filter(|bag| belongs_to(bag, key)).take(1).collect();
    while let Some(last) = chain.last().filter(|last| last.cert.subject() != last.cert.issuer())
        && let Some(issuer) = store.certs.iter().find(|bag| bag.cert.subject() == last.cert.issuer())
        && !chain.contains(&issuer)
    {
        chain.push(issuer);
    }
    Ok((pkcs12_key(key), chain.into_iter().map(pkcs12_certificate).collect()))
}

/// Returns the trusted certificates of a JKS or PKCS12 store. As in Java, a private key's own certificate counts, and
/// the rest of its chain does not.
fn binary_certificates(bytes: &[u8], password: Option<&str>) -> Result<Certificates, String> {
    let all: Certificates = if jks::is_jks(bytes) {
        jks::entries(bytes, password)?.into_iter().filter_map(|entry| entry.chain.into_iter().next()).collect()
    } else {
        let Pkcs12Archive { keys, certs, .. } = pkcs12(bytes, password, "ssl.truststore")?;
        // `openssl pkcs12 -export -nokeys` does not mark certificates as trusted.
        let is_trusted = |bag: &_| keys.is_empty() || keys.iter().any(|key| belongs_to(bag, key));
        certs.iter().filter(|bag| bag.trusted || is_trusted(bag)).map(pkcs12_certificate).collect()
    };
    if all.is_empty() { Err("it contains no certificate".into()) } else { Ok(all) }
}

/// Decrypts a PKCS12 store. `store` is the start of its keys, such as `ssl.keystore`.
fn pkcs12(bytes: &[u8], password: Option<&str>, store: &str) -> Result<Pkcs12Archive, String> {
    if pem_blocks(&decode(bytes).unchecked()).next().is_some() {
        return Err(format!("it is a PEM file: set {store}.type=PEM"));
    }
    Pkcs12Archive::from_pkcs12(bytes, password.unwrap_or_default()).map_err(|error| match error {
        p12_keystore::error::Error::MacError(_) if password.is_none() => format!("{store}.password is not set"),
        p12_keystore::error::Error::MacError(_) => "the store's password is wrong, or the file is damaged".into(),
        other => format!("it is not a readable PKCS12 or JKS file ({other})"),
    })
}

fn belongs_to(certificate: &CertificateBag, key: &PrivateKeyBag) -> bool {
    certificate.local_key_id.as_ref() == key.local_key_id.as_ref().map(|id| &id.0)
}

fn pkcs12_key(bag: &PrivateKeyBag) -> PrivateKeyDer<'static> {
    PrivateKeyDer::Pkcs8(bag.key.as_der().to_vec().into())
}

fn pkcs12_certificate(bag: &CertificateBag) -> CertificateDer<'static> {
    bag.cert.as_der().to_vec().into()
}
