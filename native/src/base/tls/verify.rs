//! Verifies a peer's certificate. rustls checks the chain and the signatures. Two cases that Java accepts are added: a
//! certificate that is itself in the trust store, and a host name that appears only as the common name.

use std::sync::Arc;

use rustls::{
    CertificateError, DigitallySignedStruct, DistinguishedName, Error, RootCertStore, SignatureScheme,
    client::{
        danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier},
        verify_server_cert_signed_by_trust_anchor, verify_server_name,
    },
    crypto::{WebPkiSupportedAlgorithms, verify_tls12_signature, verify_tls13_signature},
    pki_types::{CertificateDer, ServerName, UnixTime},
    server::{
        ParsedCertificate, WebPkiClientVerifier,
        danger::{ClientCertVerified, ClientCertVerifier},
    },
};

use super::{certificate, config, store::Certificates};

/// The certificates of a trust store.
#[derive(Debug)]
pub(super) struct Trust {
    certificates: Certificates,
    roots: Arc<RootCertStore>,
    algorithms: WebPkiSupportedAlgorithms,
}

impl Trust {
    pub(super) fn new(certificates: Certificates) -> Result<Self, String> {
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(certificates.iter().cloned());
        if roots.is_empty() {
            return Err("there is no valid certificate to trust: check ssl.truststore.location".into());
        }
        let algorithms = config::provider().signature_verification_algorithms;
        Ok(Self { certificates, roots: Arc::new(roots), algorithms })
    }

    /// Checks a server's chain, without its host name.
    pub(super) fn verify_server(
        &self,
        own: &CertificateDer,
        rest: &[CertificateDer],
        now: UnixTime,
    ) -> Result<(), Error> {
        self.verify_listed(own, now).unwrap_or_else(|| {
            let own = ParsedCertificate::try_from(own)?;
            verify_server_cert_signed_by_trust_anchor(&own, &self.roots, rest, now, self.algorithms.all)
        })
    }

    /// Checks the dates of a certificate that is itself in the trust store, as a self-signed one must be. Returns `None`
    /// for any other certificate.
    fn verify_listed(&self, own: &CertificateDer, now: UnixTime) -> Option<Result<(), Error>> {
        let parsed = certificate::parse(self.certificates.iter().find(|listed| listed[..] == own[..])?).ok()?;
        Some(certificate::check_validity(&parsed, now).map_err(Error::from))
    }
}

/// How a client verifies servers.
#[derive(Debug)]
pub(super) struct ServerVerifier {
    pub(super) trust: Trust,
    pub(super) verifies_host_name: bool,
}

impl ServerCertVerifier for ServerVerifier {
    fn verify_server_cert(
        &self,
        own: &CertificateDer<'_>,
        rest: &[CertificateDer<'_>],
        host: &ServerName<'_>,
        _ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        self.trust.verify_server(own, rest, now)?;
        if self.verifies_host_name {
            let parsed = certificate::parse(own).map_err(|_| CertificateError::BadEncoding)?;
            if !matches!(host, ServerName::DnsName(name) if certificate::has_only_common_name(&parsed, name.as_ref())) {
                verify_server_name(&ParsedCertificate::try_from(own)?, host)?;
            }
        }
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(&self, message: &[u8], own: &CertificateDer, signed: &DigitallySignedStruct) -> Signed {
        verify_tls12_signature(message, own, signed, &self.trust.algorithms)
    }

    fn verify_tls13_signature(&self, message: &[u8], own: &CertificateDer, signed: &DigitallySignedStruct) -> Signed {
        verify_tls13_signature(message, own, signed, &self.trust.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.trust.algorithms.supported_schemes()
    }
}

type Signed = Result<HandshakeSignatureValid, Error>;

/// How a server verifies clients.
#[derive(Debug)]
pub(super) struct ClientVerifier {
    trust: Trust,
    chains: Arc<dyn ClientCertVerifier>,
    is_required: bool,
}

impl ClientVerifier {
    pub(super) fn new(trust: Trust, is_required: bool) -> Result<Self, String> {
        let builder = WebPkiClientVerifier::builder_with_provider(trust.roots.clone(), config::provider().into());
        Ok(Self { trust, chains: builder.build().map_err(|error| error.to_string())?, is_required })
    }
}

impl ClientCertVerifier for ClientVerifier {
    fn client_auth_mandatory(&self) -> bool {
        self.is_required
    }

    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        self.chains.root_hint_subjects()
    }

    fn verify_client_cert(
        &self,
        own: &CertificateDer<'_>,
        rest: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        match self.trust.verify_listed(own, now) {
            Some(result) => result.map(|()| ClientCertVerified::assertion()),
            None => self.chains.verify_client_cert(own, rest, now),
        }
    }

    fn verify_tls12_signature(&self, message: &[u8], own: &CertificateDer, signed: &DigitallySignedStruct) -> Signed {
        self.chains.verify_tls12_signature(message, own, signed)
    }

    fn verify_tls13_signature(&self, message: &[u8], own: &CertificateDer, signed: &DigitallySignedStruct) -> Signed {
        self.chains.verify_tls13_signature(message, own, signed)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.chains.supported_verify_schemes()
    }
}
