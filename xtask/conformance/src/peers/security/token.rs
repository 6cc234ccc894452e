//! An OAuth token and the JWKS that verifies it, as an identity provider would issue them. `openssl` does the signing.

use std::{path::Path, time::SystemTime};

use anyhow::{Context, Result};
use base64::{Engine, prelude::BASE64_URL_SAFE_NO_PAD};
use serde_json::json;
use xshell::{Shell, cmd};

pub(super) const ISSUER: &str = "peers";
pub(super) const AUDIENCE: &str = "kafka";

/// Generates an RSA key in `dir`. Returns its JWKS, and a token for `subject` that is valid for two hours.
pub(super) fn issue(dir: &Path, subject: &str) -> Result<(String, String)> {
    let (sh, key) = (Shell::new()?, dir.join("issuer.key"));
    cmd!(sh, "openssl genrsa -out {key} 2048").quiet().ignore_stderr().run().context("this test needs openssl")?;
    let printed = cmd!(sh, "openssl rsa -in {key} -noout -modulus").quiet().read()?;
    let hex = printed.strip_prefix("Modulus=").context("openssl printed no modulus")?;
    let modulus = (0..hex.len()).step_by(2).map(|at| u8::from_str_radix(&hex[at..at + 2], 16));
    let modulus = encode(modulus.collect::<Result<Vec<u8>, _>>()?);
    let jwks = json!({"keys": [{"kty": "RSA", "kid": "1", "use": "sig", "alg": "RS256", "n": modulus, "e": "AQAB"}]});

    let now = SystemTime::UNIX_EPOCH.elapsed()?.as_secs();
    let header = json!({"alg": "RS256", "typ": "JWT", "kid": "1"});
    let claims = json!({"iss": ISSUER, "aud": AUDIENCE, "sub": subject, "iat": now, "exp": now + 7200});
    let signed = format!("{}.{}", encode(header.to_string()), encode(claims.to_string()));
    let signature = cmd!(sh, "openssl dgst -sha256 -sign {key}").quiet().stdin(&signed).output()?.stdout;
    Ok((jwks.to_string(), format!("{signed}.{}", encode(signature))))
}

fn encode(bytes: impl AsRef<[u8]>) -> String {
    BASE64_URL_SAFE_NO_PAD.encode(bytes)
}
