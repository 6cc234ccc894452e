//! An identity provider on the loopback interface, with a JWKS at `/keys` and a token endpoint at `/token`.

use std::{
    io::{BufRead, BufReader, Read, Write},
    net::TcpListener,
    sync::{Arc, Mutex, MutexGuard},
    thread,
    time::{Duration, SystemTime},
};

use base64::{
    Engine,
    prelude::{BASE64_STANDARD, BASE64_URL_SAFE_NO_PAD as BASE64_URL},
};
use rcgen::{KeyPair, PublicKeyData, SigningKey};
use rustls::{ServerConfig, ServerConnection, StreamOwned, pki_types::PrivateKeyDer};
use serde_json::{Value, json};

/// The client secret of every client ID.
pub(crate) const SECRET: &str = "a-secret";

pub(crate) struct Provider {
    pub url: String,
    /// The self-signed certificate for HTTPS, in PEM format.
    pub certificate: String,
    state: Arc<Mutex<State>>,
}

pub(crate) struct State {
    pub lifetime: Duration,
    pub is_down: bool,
    pub key_requests: usize,
    pub token_requests: usize,
    /// The only published key, and its ID.
    key: (KeyPair, u32),
}

impl Provider {
    /// Starts a provider whose URL has the `scheme` http or https.
    #[allow(deprecated, reason = "ring has no post-quantum key exchange")]
    pub(crate) fn start(scheme: &str) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("{scheme}://{}", listener.local_addr().unwrap());
        let own = rcgen::generate_simple_self_signed(["127.0.0.1".into()]).unwrap();
        let tls = ServerConfig::builder_with_provider(rustls::crypto::ring::default_provider().into());
        let tls = tls.with_safe_default_protocol_versions().unwrap().with_no_client_auth();
        let key = PrivateKeyDer::Pkcs8(own.signing_key.serialize_der().into());
        let tls =
            (scheme == "https").then(|| Arc::new(tls.with_single_cert(vec![own.cert.der().clone()], key).unwrap()));
        let (key, lifetime) = ((new_key(), 1), Duration::from_secs(3600));
        let state = Arc::new(Mutex::new(State { lifetime, is_down: false, key_requests: 0, token_requests: 0, key }));
        let served = Arc::clone(&state);
        thread::spawn(move || {
            for socket in listener.incoming().flatten() {
                match tls.clone() {
                    Some(tls) => serve(StreamOwned::new(ServerConnection::new(tls).unwrap(), socket), &served),
                    None => serve(socket, &served),
                };
            }
        });
        Self { url, certificate: own.cert.pem(), state }
    }

    pub(crate) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap()
    }
}

fn serve(socket: impl Read + Write, state: &Mutex<State>) -> Option<()> {
    let mut socket = BufReader::new(socket);
    let head: Vec<String> = socket.by_ref().lines().map_while(Result::ok).take_while(|line| !line.is_empty()).collect();
    let header = |name: &str| {
        head.iter().find_map(|line| line.split_once(": ").filter(|(key, _)| key.eq_ignore_ascii_case(name)))
    };
    let mut body = vec![0; header("content-length").map_or(Some(0), |(_, len)| len.parse().ok())?];
    socket.read_exact(&mut body).ok()?;
    let login = header("authorization").and_then(|(_, text)| BASE64_STANDARD.decode(text.strip_prefix("Basic ")?).ok());
    let login = String::from_utf8(login.unwrap_or_default()).ok()?;
    let (status, json) = state.lock().unwrap().respond(head.first()?.strip_suffix(" HTTP/1.1")?, &login, &body);
    write!(socket.get_mut(), "HTTP/1.1 {status} Status\r\nConnection: close\r\n\r\n{json}").ok()?;
    socket.get_mut().flush().ok()
}

impl State {
    /// Replaces the key with one of another ID.
    pub(crate) fn rotate(&mut self) {
        self.key = (new_key(), self.key.1 + 1);
    }

    pub(crate) fn jwks(&self) -> Value {
        let (x, y) = self.key.0.der_bytes()[1..].split_at(32);
        let (kid, x, y) = (self.key.1.to_string(), BASE64_URL.encode(x), BASE64_URL.encode(y));
        json!({ "keys": [{ "kty": "EC", "crv": "P-256", "kid": kid, "x": x, "y": y }] })
    }

    pub(crate) fn token(&self, subject: &str) -> String {
        let now = SystemTime::UNIX_EPOCH.elapsed().unwrap();
        let claims = json!({ "sub": subject, "iat": now.as_secs(), "exp": (now + self.lifetime).as_secs_f64() });
        let header = json!({ "alg": "ES256", "kid": self.key.1.to_string() });
        let signed = [header, claims].map(|part| BASE64_URL.encode(part.to_string())).join(".");
        // A JWT has the two integers of the DER signature as 32 bytes each.
        let der = self.key.0.sign(signed.as_bytes()).unwrap();
        let (r, rest) = der[4..].split_at(der[3].into());
        let fixed = [r, &rest[2..]].map(|number| [&[0; 32], number].concat().split_off(number.len()));
        format!("{signed}.{}", BASE64_URL.encode(fixed.concat()))
    }

    fn respond(&mut self, request: &str, login: &str, body: &[u8]) -> (u16, Value) {
        self.key_requests += usize::from(request == "GET /keys");
        self.token_requests += usize::from(request == "POST /token");
        match (request, login.split_once(':')) {
            _ if self.is_down => (503, json!({})),
            ("GET /keys", _) => (200, self.jwks()),
            ("POST /token", Some((id, SECRET))) if body.starts_with(b"grant_type=client_credentials") => {
                (200, json!({ "access_token": self.token(id) }))
            }
            ("POST /token", _) => (401, json!({ "error": "invalid_client" })),
            _ => (200, json!({ "jwks_uri": "/keys" })),
        }
    }
}

fn new_key() -> KeyPair {
    KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap()
}
