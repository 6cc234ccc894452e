//! Validates OAUTHBEARER tokens, which are JSON Web Tokens signed by a key in a JWKS (RFC 7515, RFC 7517, RFC 7519,
//! KIP-768; Kafka: `BrokerJwtValidator`). Signatures need the feature `jwks`, which the page is built without.

use base64::{Engine, engine::general_purpose::URL_SAFE_NO_PAD};
use lab_protocol::security::Secret;
use serde_json::Value;

use super::quoted;

/// The keys and expected claims of one listener.
#[derive(Clone, Debug)]
pub(super) struct Validator {
    /// The text of the JWKS, which the driver may renew.
    pub(super) jwks: Secret,
    pub(super) audiences: Vec<String>,
    pub(super) issuer: Option<String>,
    pub(super) subject_claim: String,
    pub(super) clock_skew_ms: i64,
}

pub(super) struct Claims {
    pub(super) subject: String,
    pub(super) expires_ms: i64,
}

/// A public key from a JWKS.
#[derive(Clone, Debug)]
pub(super) struct Key {
    id: Option<String>,
    /// The only algorithm that the key may be used with, if the JWKS names one.
    algorithm: Option<String>,
    /// `RSA`, or the name of an elliptic curve.
    kind: String,
    /// The modulus and exponent of an RSA key, or the coordinates of a point.
    numbers: [Vec<u8>; 2],
}

/// Returns the RSA, P-256 and P-384 signature keys in a JWKS. As RFC 7517 requires, other keys are ignored.
pub(super) fn parse_keys(jwks: &str) -> Result<Vec<Key>, &'static str> {
    if !cfg!(feature = "jwks") {
        return Err("this build cannot verify tokens. Use OAUTHBEARER on a real cluster");
    }
    let jwks: Value = serde_json::from_str(jwks).map_err(|_| "the file is not JSON")?;
    let keys: Vec<Key> = jwks["keys"].as_array().into_iter().flatten().filter_map(Key::parse).collect();
    if keys.is_empty() { Err("its \"keys\" has no RSA, P-256 or P-384 signature key") } else { Ok(keys) }
}

impl Validator {
    /// Checks a token's signature and then its claims. The error names the cause without quoting the token.
    pub(super) fn validate(&self, token: &str, now_ms: i64) -> Result<Claims, String> {
        let malformed = "the token is not a signed JWT";
        let (signed, signature) = token.rsplit_once('.').ok_or(malformed)?;
        let (header, claims) = signed.split_once('.').ok_or(malformed)?;
        let (header, signature) = json_object(header).zip(decode(signature)).ok_or(malformed)?;
        if header.get("crit").is_some() {
            return Err("the token has a critical header parameter, and none is supported".into());
        }
        let algorithm = header["alg"].as_str().ok_or(malformed)?;
        let keys = parse_keys(self.jwks.latest().expose()).unwrap_or_default();
        let fits = |key: &&Key| {
            header.get("kid").is_none_or(|id| id.as_str() == key.id.as_deref())
                && key.algorithm.as_deref().is_none_or(|only| only == algorithm)
        };
        let mut results =
            keys.iter().filter(fits).filter_map(|key| key.verify(algorithm, signed, &signature)).peekable();
        if results.peek().is_none() {
            // This login fails, and a later one may find the key (Kafka: `RefreshingHttpsJwks.maybeExpediteRefresh`).
            if let Some((source, id)) = self.jwks.source().zip(header["kid"].as_str()) {
                source.report_unknown_key(id);
            }
            return Err(format!("the JWKS has no key for the token's kid and its algorithm, {}", quoted(algorithm)));
        }
        if !results.any(|is_valid| is_valid) {
            return Err("the token's signature is invalid".into());
        }
        self.check_claims(&json_object(claims).ok_or(malformed)?, now_ms)
    }

    fn check_claims(&self, claims: &Value, now_ms: i64) -> Result<Claims, String> {
        let time_ms = |name: &str| {
            let seconds = claims[name].as_f64().filter(|seconds| *seconds >= 0.0);
            seconds
                .map(|seconds| (seconds * 1000.0) as i64)
                .ok_or_else(|| format!("the token has no valid {name} claim"))
        };
        let expires_ms = time_ms("exp")?;
        time_ms("iat")?;
        if now_ms.saturating_sub(self.clock_skew_ms) >= expires_ms {
            return Err(format!("the token expired {} s ago", now_ms.saturating_sub(expires_ms) / 1000));
        }
        if claims.get("nbf").is_some() && now_ms.saturating_add(self.clock_skew_ms) < time_ms("nbf")? {
            return Err("the token is not valid yet (nbf)".into());
        }
        if !self.audiences.is_empty() {
            let audiences = claims["aud"].as_array().map_or(std::slice::from_ref(&claims["aud"]), Vec::as_slice);
            if !audiences.iter().any(|audience| self.audiences.iter().any(|expected| audience == expected)) {
                return Err("the token's audience is not in sasl.oauthbearer.expected.audience".into());
            }
        }
        if self.issuer.as_ref().is_some_and(|expected| claims["iss"] != *expected) {
            return Err("the token's issuer is not sasl.oauthbearer.expected.issuer".into());
        }
        let subject = claims[&self.subject_claim].as_str().map(str::trim).filter(|subject| !subject.is_empty());
        let subject = subject.ok_or_else(|| format!("the token has no {} claim", self.subject_claim))?;
        Ok(Claims { subject: subject.into(), expires_ms })
    }
}

impl Key {
    fn parse(key: &Value) -> Option<Self> {
        let text = |name: &str| key[name].as_str();
        let number = |name: &str| decode(text(name)?);
        // Some providers write Java's sign byte in front of the modulus.
        let unsigned = |name: &str| Some(number(name)?.into_iter().skip_while(|&byte| byte == 0).collect());
        let (kind, numbers) = match (text("kty")?, text("crv")) {
            ("RSA", _) => ("RSA", [unsigned("n")?, unsigned("e")?]),
            ("EC", Some(curve @ ("P-256" | "P-384"))) => (curve, [number("x")?, number("y")?]),
            _ => return None,
        };
        let id = text("kid").map(Into::into);
        let algorithm = text("alg").map(Into::into);
        text("use").is_none_or(|purpose| purpose == "sig").then(|| Self { id, algorithm, kind: kind.into(), numbers })
    }

    /// Returns whether the signature is valid, or `None` if `algorithm` does not apply to this key. `none` and the HMAC
    /// algorithms apply to no key.
    #[cfg(feature = "jwks")]
    fn verify(&self, algorithm: &str, signed: &str, signature: &[u8]) -> Option<bool> {
        use ring::signature as ring;
        let [first, second] = &self.numbers;
        let rsa = |parameters| {
            ring::RsaPublicKeyComponents { n: first, e: second }.verify(parameters, signed.as_bytes(), signature)
        };
        // The 4 marks an uncompressed point (SEC 1).
        let ecdsa = |curve: &'static ring::EcdsaVerificationAlgorithm| {
            ring::UnparsedPublicKey::new(curve, [&[4], first.as_slice(), second].concat())
                .verify(signed.as_bytes(), signature)
        };
        let result = match (self.kind.as_str(), algorithm) {
            ("RSA", "RS256") => rsa(&ring::RSA_PKCS1_2048_8192_SHA256),
            ("RSA", "RS384") => rsa(&ring::RSA_PKCS1_2048_8192_SHA384),
            ("RSA", "RS512") => rsa(&ring::RSA_PKCS1_2048_8192_SHA512),
            ("RSA", "PS256") => rsa(&ring::RSA_PSS_2048_8192_SHA256),
            ("RSA", "PS384") => rsa(&ring::RSA_PSS_2048_8192_SHA384),
            ("RSA", "PS512") => rsa(&ring::RSA_PSS_2048_8192_SHA512),
            ("P-256", "ES256") => ecdsa(&ring::ECDSA_P256_SHA256_FIXED),
            ("P-384", "ES384") => ecdsa(&ring::ECDSA_P384_SHA384_FIXED),
            _ => return None,
        };
        Some(result.is_ok())
    }

    #[cfg(not(feature = "jwks"))]
    fn verify(&self, _algorithm: &str, _signed: &str, _signature: &[u8]) -> Option<bool> {
        let _ = (&self.kind, &self.numbers);
        None
    }
}

fn decode(text: &str) -> Option<Vec<u8>> {
    URL_SAFE_NO_PAD.decode(text.trim_end_matches('=')).ok()
}

fn json_object(text: &str) -> Option<Value> {
    serde_json::from_slice(&decode(text)?).ok().filter(Value::is_object)
}
