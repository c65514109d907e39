//! Signs certificates with the issuer's name exactly as its own certificate has it. rcgen keeps one value for each type of
//! attribute, so it would turn `DC=example, DC=com` into another name, and no path would be found.

use rcgen::{CertificateParams, Error, Issuer, KeyIdMethod, KeyPair, PublicKeyData, SignatureAlgorithm, SigningKey};
use rustls_pki_types::CertificateDer;
use x509_parser::asn1_rs::{Any, FromDer};
use x509_parser::certificate::X509Certificate;
use x509_parser::extensions::ParsedExtension;

const BIT_STRING: u8 = 0x03;
const SEQUENCE: u8 = 0x30;

/// The key of a CA, and how certificates refer to it.
pub(super) struct Signer {
    pub(super) key: KeyPair,
    /// Its subject, DER.
    pub(super) name: Vec<u8>,
    /// Its subject key identifier.
    pub(super) key_id: Option<Vec<u8>>,
}

impl Signer {
    pub(super) fn new(certificate: &X509Certificate<'_>, key: KeyPair) -> Self {
        let key_id = certificate.iter_extensions().find_map(|extension| match extension.parsed_extension() {
            ParsedExtension::SubjectKeyIdentifier(id) => Some(id.0.to_vec()),
            _ => None,
        });
        Self { key, name: certificate.subject().as_raw().to_vec(), key_id }
    }

    /// Certifies `key`. `subject` (DER) replaces the name in `params`.
    pub(super) fn certify(
        &self,
        mut params: CertificateParams,
        key: &impl PublicKeyData,
        subject: Option<&[u8]>,
    ) -> Result<CertificateDer<'static>, Error> {
        let mut issuer = CertificateParams::default();
        issuer.key_identifier_method = KeyIdMethod::PreSpecified(self.key_id.clone().unwrap_or_default());
        params.use_authority_key_identifier_extension = self.key_id.is_some();
        let draft = params.signed_by(key, &Issuer::new(issuer, Unsigned(&self.key)))?;
        // RFC 5280 §4.1.
        let [body, algorithm, _signature] = elements(draft.der())?;
        let [version, serial, _algorithm, _issuer, validity, drafted, key, extensions] = elements(body)?;
        let subject = subject.unwrap_or(drafted);
        let body = encode(SEQUENCE, &[version, serial, algorithm, &self.name, validity, subject, key, extensions]);
        let signature = encode(BIT_STRING, &[&[0], &self.key.sign(&body)?]);
        Ok(encode(SEQUENCE, &[&body, algorithm, &signature]).into())
    }
}

/// Leaves the signature of a draft empty.
struct Unsigned<'a>(&'a KeyPair);

impl PublicKeyData for Unsigned<'_> {
    fn der_bytes(&self) -> &[u8] {
        self.0.der_bytes()
    }

    fn algorithm(&self) -> &'static SignatureAlgorithm {
        self.0.algorithm()
    }
}

impl SigningKey for Unsigned<'_> {
    fn sign(&self, _message: &[u8]) -> Result<Vec<u8>, Error> {
        Ok(Vec::new())
    }
}

/// The elements of a DER sequence, each with its header.
fn elements<const N: usize>(sequence: &[u8]) -> Result<[&[u8]; N], Error> {
    let parse = |der| Any::from_der(der).map_err(|_| Error::CouldNotParseCertificate);
    let mut rest = parse(sequence)?.1.data;
    let mut elements = Vec::new();
    while !rest.is_empty() {
        let after = parse(rest)?.0;
        elements.push(&rest[..rest.len() - after.len()]);
        rest = after;
    }
    elements.try_into().map_err(|_| Error::CouldNotParseCertificate)
}

/// One DER element (X.690 §8.1).
fn encode(tag: u8, parts: &[&[u8]]) -> Vec<u8> {
    let content = parts.concat();
    let digits: Vec<u8> = content.len().to_be_bytes().into_iter().skip_while(|byte| *byte == 0).collect();
    match content.len() {
        short @ 0..0x80 => [vec![tag, short as u8], content].concat(),
        _ => [vec![tag, 0x80 | digits.len() as u8], digits, content].concat(),
    }
}
