//! The names in a certificate.

use std::net::IpAddr;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use http::HeaderValue;
use identity::{hex, sha256};
use mesh::request::ClientCertificate;
use x509_parser::objects::{oid_registry, oid2abbrev};
use x509_parser::prelude::{FromDer, GeneralName, X509Certificate, X509Name};

/// The subject alternative names of a certificate.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct SubjectAltNames {
    dns: Vec<String>,
    uris: Vec<String>,
    ips: Vec<IpAddr>,
}

impl SubjectAltNames {
    /// Those of a certificate; none if it cannot be parsed.
    pub(super) fn of(der: &[u8]) -> Self {
        let mut names = Self::default();
        let Ok((_, certificate)) = X509Certificate::from_der(der) else { return names };
        let Ok(Some(extension)) = certificate.subject_alternative_name() else { return names };
        for name in &extension.value.general_names {
            match name {
                GeneralName::DNSName(name) => names.dns.push(name.to_ascii_lowercase()),
                GeneralName::URI(uri) => names.uris.push((*uri).to_owned()),
                GeneralName::IPAddress(bytes) => names.ips.extend(ip(bytes)),
                _ => {}
            }
        }
        names
    }

    /// Whether one of them is `wanted`: URIs and addresses exactly, DNS names also by the certificate's wildcard for
    /// one label.
    pub(super) fn matches(&self, wanted: &str) -> bool {
        if let Ok(ip) = wanted.parse::<IpAddr>() {
            return self.ips.contains(&ip);
        }
        let host = wanted.to_ascii_lowercase();
        self.uris.iter().any(|uri| uri == wanted) || self.dns.iter().any(|name| matches_dns_name(name, &host))
    }

    /// Whether one of them is one of `wanted`.
    pub(super) fn matches_any(&self, wanted: &[String]) -> bool {
        wanted.iter().any(|wanted| self.matches(wanted))
    }
}

/// Whether a certificate has no alternative names, and `host` as its common name (RFC 6125 §6.4.4).
pub(super) fn has_only_common_name(der: &[u8], host: &str) -> bool {
    let Ok((_, certificate)) = X509Certificate::from_der(der) else { return false };
    let name = certificate.subject().iter_common_name().last().and_then(|name| name.as_str().ok());
    let matches = |name: &str| match host.parse::<IpAddr>() {
        Ok(address) => name.parse() == Ok(address),
        Err(_) => matches_dns_name(&name.to_ascii_lowercase(), &host.to_ascii_lowercase()),
    };
    matches!(certificate.subject_alternative_name(), Ok(None)) && name.is_some_and(matches)
}

fn ip(bytes: &[u8]) -> Option<IpAddr> {
    match bytes.len() {
        4 => <[u8; 4]>::try_from(bytes).ok().map(IpAddr::from),
        16 => <[u8; 16]>::try_from(bytes).ok().map(IpAddr::from),
        _ => None,
    }
}

fn matches_dns_name(name: &str, host: &str) -> bool {
    match name.strip_prefix("*.") {
        Some(domain) => host.split_once('.').is_some_and(|(label, rest)| !label.is_empty() && rest == domain),
        None => name == host,
    }
}

/// Whether a certificate is one of the pinned ones, by its own SHA-256 (hexadecimal) or that of its key (base64).
pub(super) fn is_pinned(der: &[u8], certificates: &[String], keys: &[String]) -> bool {
    if certificates.contains(&hex(&sha256(der))) {
        return true;
    }
    let Ok((_, certificate)) = X509Certificate::from_der(der) else { return false };
    keys.contains(&STANDARD.encode(sha256(certificate.public_key().raw)))
}

/// The `x-forwarded-client-cert` element of a client's certificate, with the fields of Istio's gateways: hash,
/// certificate, subject, and the URI and DNS names.
pub fn client_cert_header(der: &[u8]) -> Option<HeaderValue> {
    let mut elements = vec![format!("Hash={}", hex(&sha256(der)))];
    elements.push(format!("Cert=\"{}\"", escaped_pem(der)));
    if let Ok((_, certificate)) = X509Certificate::from_der(der) {
        elements.push(format!("Subject=\"{}\"", subject(certificate.subject()).replace('"', "\\\"")));
    }
    let names = SubjectAltNames::of(der);
    elements.extend(names.uris.iter().map(|uri| format!("URI={}", quoted(uri))));
    elements.extend(names.dns.iter().map(|name| format!("DNS={}", quoted(name))));
    // Bytes, because a subject may have characters that are not ASCII.
    HeaderValue::from_bytes(elements.join(";").as_bytes()).ok()
}

/// The parts of a client's certificate that external authorizers can get.
pub fn client_certificate(der: &[u8]) -> Option<ClientCertificate> {
    let (_, certificate) = X509Certificate::from_der(der).ok()?;
    let names = SubjectAltNames::of(der);
    Some(ClientCertificate {
        uris: names.uris,
        dns_names: names.dns,
        subject: subject(certificate.subject()),
        issuer: subject(certificate.issuer()),
        serial: hex(&certificate.serial.to_bytes_be()),
        fingerprint: hex(&sha256(der)),
        pem: escaped_pem(der),
    })
}

/// A value that contains a separator is quoted.
fn quoted(value: &str) -> String {
    if value.contains([',', ';', '=', '"']) { format!("\"{}\"", value.replace('"', "\\\"")) } else { value.to_owned() }
}

/// RFC 2253: the most specific part first.
fn subject(name: &X509Name<'_>) -> String {
    let parts = name.iter_attributes().map(|part| {
        let kind = oid2abbrev(part.attr_type(), oid_registry()).unwrap_or("OID");
        format!("{kind}={}", part.as_str().unwrap_or_default())
    });
    let mut parts: Vec<_> = parts.collect();
    parts.reverse();
    parts.join(",")
}

fn escaped_pem(der: &[u8]) -> String {
    let pem = identity::files::certs_to_pem([&der]);
    let keep = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.~".contains(&byte);
    pem.bytes().map(|byte| if keep(byte) { char::from(byte).to_string() } else { format!("%{byte:02X}") }).collect()
}

#[cfg(test)]
mod tests {
    use rcgen::{CertificateParams, DnType, KeyPair};

    use super::*;

    #[test]
    fn the_header_keeps_subjects_that_are_not_ascii() {
        let mut params = CertificateParams::default();
        params.distinguished_name = rcgen::DistinguishedName::new();
        params.distinguished_name.push(DnType::OrganizationName, "Zürich");
        let certificate = params.self_signed(&KeyPair::generate().unwrap()).unwrap();
        let header = client_cert_header(certificate.der()).unwrap();
        let text = std::str::from_utf8(header.as_bytes()).unwrap();
        assert!(text.ends_with("Subject=\"O=Zürich\""), "{text}");
    }
}
