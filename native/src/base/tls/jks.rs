//! Reads Java's JKS stores. The `jks` crate verifies the digest and decrypts the key. The entries are split here,
//! because the crate cannot read a trust store without its password, and allocates whatever a damaged length says.

use bytes::Buf;
use jks::{
    common::{MAGIC, PRIVATE_KEY_TAG, TRUSTED_CERT_TAG, VERSION_02, WHITENER_MESSAGE},
    decoder::Decoder,
    keyprotector,
};
use rustls::pki_types::{CertificateDer, PrivatePkcs8KeyDer};

const DIGEST_BYTES: usize = 20;
const DAMAGED: &str = "it is a damaged JKS file";

/// A trusted certificate, or a private key with its certificate chain.
pub(super) struct Entry<'a> {
    pub(super) encrypted_key: Option<&'a [u8]>,
    pub(super) chain: Vec<CertificateDer<'static>>,
}

pub(super) fn is_jks(bytes: &[u8]) -> bool {
    bytes.starts_with(&MAGIC.to_be_bytes())
}

/// Returns the entries of a store. As in Java, its integrity is checked only if there is a `password`.
pub(super) fn entries<'a>(bytes: &'a [u8], password: Option<&str>) -> Result<Vec<Entry<'a>>, String> {
    let (body, mut digest) = bytes.split_at(bytes.len().checked_sub(DIGEST_BYTES).ok_or(DAMAGED)?);
    let entries = split(body).ok_or(DAMAGED)?;
    if let Some(password) = password {
        let mut decoder = Decoder::new(&mut digest);
        for part in [&utf16(password), WHITENER_MESSAGE, body] {
            decoder.update_digest(part);
        }
        decoder.verify_digest().map_err(|_| "the store's password is wrong, or the file is damaged")?;
    }
    Ok(entries)
}

pub(super) fn decrypt(encrypted_key: &[u8], password: &str) -> Option<PrivatePkcs8KeyDer<'static>> {
    keyprotector::decrypt(encrypted_key, &utf16(password), <[u8]>::to_vec).ok().map(Into::into)
}

fn utf16(password: &str) -> Vec<u8> {
    password.encode_utf16().flat_map(u16::to_be_bytes).collect()
}

fn split(mut rest: &[u8]) -> Option<Vec<Entry<'_>>> {
    let rest = &mut rest;
    let (_magic, version, count) = (rest.try_get_u32().ok()?, rest.try_get_u32().ok()?, rest.try_get_u32().ok()?);
    let mut entries = Vec::new();
    for _ in 0..count {
        let (tag, _alias, _created) = (rest.try_get_u32().ok()?, sized(rest, 2)?, rest.try_get_u64().ok()?);
        let (encrypted_key, certificates) = match tag {
            PRIVATE_KEY_TAG => (Some(sized(rest, 4)?), rest.try_get_u32().ok()?),
            TRUSTED_CERT_TAG => (None, 1),
            _ => return None,
        };
        let mut chain = Vec::new();
        for _ in 0..certificates {
            if version == VERSION_02 {
                let _certificate_type = sized(rest, 2)?;
            }
            chain.push(sized(rest, 4)?.to_vec().into());
        }
        entries.push(Entry { encrypted_key, chain });
    }
    rest.is_empty().then_some(entries)
}

/// Takes a field whose length precedes it in `prefix` bytes.
fn sized<'a>(rest: &mut &'a [u8], prefix: usize) -> Option<&'a [u8]> {
    let len = usize::try_from(rest.try_get_uint(prefix).ok()?).ok()?;
    rest.split_off(..len)
}
