//! The fields of an X.509 certificate that Kafka uses: its subject, alternative names and validity.

use rustls::{CertificateError, pki_types::UnixTime};
use x509_parser::{
    asn1_rs::Tag,
    prelude::{ASN1Time, AttributeTypeAndValue, GeneralName, X509Certificate},
};

use super::der;

/// The attribute types that RFC 2253 gives a keyword.
const KEYWORDS: [(&str, &str); 9] = [
    ("2.5.4.3", "CN"),
    ("2.5.4.6", "C"),
    ("2.5.4.7", "L"),
    ("2.5.4.8", "ST"),
    ("2.5.4.9", "STREET"),
    ("2.5.4.10", "O"),
    ("2.5.4.11", "OU"),
    ("0.9.2342.19200300.100.1.1", "UID"),
    ("0.9.2342.19200300.100.1.25", "DC"),
];

pub(super) fn parse(der: &[u8]) -> Result<X509Certificate<'_>, String> {
    let parsed = x509_parser::parse_x509_certificate(der);
    parsed.map(|(_, certificate)| certificate).map_err(|error| format!("a certificate is damaged ({error})"))
}

/// Returns the subject's distinguished name in the form of RFC 2253, as Java's `X500Principal.getName` does.
pub(super) fn name(certificate: &X509Certificate<'_>) -> String {
    let parts = certificate.subject().iter().map(|part| part.iter().map(attribute).collect::<Vec<_>>().join("+"));
    let mut parts: Vec<String> = parts.collect();
    parts.reverse();
    parts.join(",")
}

pub(super) fn alternative_names<'a>(certificate: &'a X509Certificate<'a>) -> &'a [GeneralName<'a>] {
    let extension = certificate.subject_alternative_name().ok().flatten();
    extension.map_or(&[], |extension| &extension.value.general_names)
}

/// Whether the common name is `host` and there is no DNS alternative name, which Java's `HostnameChecker` accepts.
pub(super) fn has_only_common_name(certificate: &X509Certificate<'_>, host: &str) -> bool {
    let has_dns_name = alternative_names(certificate).iter().any(|name| matches!(name, GeneralName::DNSName(_)));
    let Some(name) = certificate.subject().iter_common_name().last().and_then(text).filter(|_| !has_dns_name) else {
        return false;
    };
    match (name.strip_prefix("*."), host.split_once('.')) {
        (Some(domain), Some((_, parent))) => domain.contains('.') && domain.eq_ignore_ascii_case(parent),
        _ => name.eq_ignore_ascii_case(host),
    }
}

pub(super) fn check_validity(certificate: &X509Certificate<'_>, time: UnixTime) -> Result<(), CertificateError> {
    let unix = |at: ASN1Time| {
        UnixTime::since_unix_epoch(std::time::Duration::from_secs(at.timestamp().try_into().unwrap_or_default()))
    };
    let (not_before, not_after) = (unix(certificate.validity().not_before), unix(certificate.validity().not_after));
    if time < not_before {
        Err(CertificateError::NotValidYetContext { time, not_before })
    } else if time > not_after {
        Err(CertificateError::ExpiredContext { time, not_after })
    } else {
        Ok(())
    }
}

/// Formats a time as in `2030-01-31 12:00:00 UTC`.
pub(super) fn date(unix_seconds: i64) -> String {
    let Ok(at) = ASN1Time::from_timestamp(unix_seconds).map(|at| at.to_datetime()) else {
        return format!("Unix time {unix_seconds}");
    };
    format!("{} {:02}:{:02}:{:02} UTC", at.date(), at.hour(), at.minute(), at.second())
}

/// Formats `TYPE=value`. A type without a keyword, such as an email address, has its encoded value in hexadecimal.
fn attribute(attribute: &AttributeTypeAndValue<'_>) -> String {
    let oid = attribute.attr_type().to_id_string();
    let keyword = KEYWORDS.iter().find(|(known, _)| *known == oid).map(|(_, keyword)| *keyword);
    if let (Some(keyword), Some(text)) = (keyword, text(attribute)) {
        return format!("{keyword}={}", escape(&text));
    }
    let value = attribute.attr_value();
    let tag = (value.class() as u8) << 6 | u8::from(value.header.is_constructed()) << 5 | value.tag().0 as u8;
    format!("{}=#{}", keyword.unwrap_or(&oid), hex::encode(der::element(tag, &[value.data])))
}

/// Decodes a string value. An invalid one gives `None`, so that two different subjects never have the same name.
fn text(attribute: &AttributeTypeAndValue<'_>) -> Option<String> {
    let value = attribute.attr_value();
    match value.tag() {
        Tag::Utf8String | Tag::PrintableString | Tag::Ia5String | Tag::GeneralString => {
            String::from_utf8(value.data.to_vec()).ok()
        }
        Tag::TeletexString => Some(value.data.iter().copied().map(char::from).collect()),
        Tag::BmpString => match value.data.as_chunks() {
            (pairs, []) => char::decode_utf16(pairs.iter().copied().map(u16::from_be_bytes)).map(Result::ok).collect(),
            _ => None,
        },
        _ => None,
    }
}

/// Escapes a value as Java's `AVA.toRFC2253String` does.
fn escape(text: &str) -> String {
    let blank = [' ', '\r'];
    let inner = text.len() - text.trim_start_matches(blank).len()..text.trim_end_matches(blank).len();
    let mut escaped = String::new();
    for (at, c) in text.char_indices() {
        match c {
            '\0' => escaped.push_str("\\00"),
            _ if ",=+<>#;\"\\".contains(c) || !inner.contains(&at) => escaped.extend(['\\', c]),
            _ => escaped.push(c),
        }
    }
    escaped
}
