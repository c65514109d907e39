//! A CA that the operator provides, in Istio's layout or in cert-manager's.
//!
//! Peers trust the issuing certificate itself and never a root above it, so clusters below one corporate root cannot
//! speak for each other.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::{Duration, SystemTime};

use mesh::model::{SpiffeId, TrustDomain};
use rustls_pki_types::CertificateDer;

use super::ClusterCa;
use super::error::UnfitCa;
use crate::chain::{PeerUsage, validate_chain};
use crate::files::{self, FileError};
use crate::leaf;
use crate::rotation::is_issued_by;
use crate::signed::verify_signed;

/// Certificates between a workload's and the topmost root.
const MAX_INTERMEDIATES: usize = 4;
/// Bytes of the CA's certificate: two of them and eight handovers must fit into one fact of 64 KiB.
const MAX_CERTIFICATE: usize = 5 * 1024;

/// The names of the files.
struct Layout {
    certificate: &'static str,
    key: &'static str,
    /// What is above the CA; optional.
    chain: &'static [&'static str],
}

const LAYOUTS: [Layout; 2] = [
    Layout { certificate: "ca-cert.pem", key: "ca-key.pem", chain: &["cert-chain.pem", "root-cert.pem"] },
    Layout { certificate: "tls.crt", key: "tls.key", chain: &["ca.crt"] },
];

/// The files of a CA by name, not checked yet. One of them is **a private key**.
#[derive(Clone, PartialEq, Eq)]
pub struct ProvidedCa(pub BTreeMap<String, String>);

impl std::fmt::Debug for ProvidedCa {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_set().entries(self.0.keys()).finish()
    }
}

impl ProvidedCa {
    /// The directory in an agent's data directory, and the Secret in `isthmus-system`.
    pub const NAME: &str = "cacerts";

    /// Reads a directory; `None` if there is none.
    pub fn read(directory: &Path) -> Result<Option<Self>, FileError> {
        let mut found = BTreeMap::new();
        for layout in &LAYOUTS {
            for name in [layout.certificate, layout.key].iter().chain(layout.chain) {
                let path = directory.join(name);
                match std::fs::read(&path) {
                    // Decode lossily, because the text around the PEM blocks can be in any encoding.
                    Ok(bytes) => drop(found.insert((*name).to_owned(), text_file::decode_lossy(&bytes).into_owned())),
                    Err(error) if error.kind() == std::io::ErrorKind::NotFound => {}
                    Err(source) => return Err(FileError { action: "read", path, source }),
                }
            }
        }
        Ok(directory.symlink_metadata().is_ok().then_some(Self(found)))
    }

    /// The CA, if it can issue certificates and sign facts for `trust_domain` at `now`.
    pub fn check(&self, trust_domain: &TrustDomain, now: SystemTime) -> Result<ClusterCa, UnfitCa> {
        let layout = self.layout()?;
        let path = self.path(layout)?;
        let not_after = valid_until(layout.certificate, &path, now)?;
        check_purpose(layout.certificate, &path[0], trust_domain)?;
        let hint = "provide the certificate's unencrypted RSA or ECDSA key in PKCS #1, SEC 1 or PKCS #8 format";
        let key = self.0.get(layout.key).ok_or_else(|| unfit(layout.key, "it is missing", hint))?;
        let ca =
            ClusterCa::new(trust_domain.clone(), path[0].clone(), key).map_err(|why| unfit(layout.key, why, hint))?;
        let intermediates = path.into_iter().filter(|der| !is_issued_by(der, der)).take(MAX_INTERMEDIATES).collect();
        let ca = ClusterCa { is_provided: true, root_not_after: not_after, intermediates, ..ca };
        let hint = "use a CA with an RSA or ECDSA key and without name constraints on URIs or directory names";
        try_out(&ca, now).map_err(|why| {
            unfit(layout.certificate, format!("certificates signed by this CA would be rejected: {why}"), hint)
        })?;
        Ok(ca)
    }

    fn layout(&self) -> Result<&'static Layout, UnfitCa> {
        let hint = "provide either ca-cert.pem and ca-key.pem (as for Istio) or tls.crt and tls.key (as written by \
             cert-manager)";
        let mut found = LAYOUTS.iter().filter(|layout| self.0.contains_key(layout.certificate));
        match (found.next(), found.next()) {
            (Some(layout), None) => Ok(layout),
            (Some(_), Some(_)) => Err(unfit("ca-cert.pem", "cannot be combined with tls.crt", hint)),
            (None, _) => Err(unfit("ca-cert.pem", "either ca-cert.pem or tls.crt is required", hint)),
        }
    }

    /// The CA's certificate, then each one's issuer as far as they are given. Never empty.
    fn path(&self, layout: &Layout) -> Result<Vec<CertificateDer<'static>>, UnfitCa> {
        let mut given = self.certificates(layout.certificate)?;
        for name in layout.chain.iter().filter(|name| self.0.get(**name).is_some_and(|text| !text.trim().is_empty())) {
            given.extend(self.certificates(name)?);
        }
        let mut path = vec![given[0].clone()];
        while let Some(top) = path.last().filter(|top| !is_issued_by(top, top)) {
            given.retain(|der| der != top);
            match given.iter().find(|issuer| is_issued_by(top, issuer)) {
                Some(issuer) => path.push(issuer.clone()),
                None if given.is_empty() => break,
                None => {
                    let why = "the certificate does not chain to the other certificates provided";
                    return Err(unfit(
                        layout.certificate,
                        why,
                        "provide the complete chain up to the root, or only the CA's own certificate",
                    ));
                }
            }
        }
        Ok(path)
    }

    fn certificates(&self, file: &'static str) -> Result<Vec<CertificateDer<'static>>, UnfitCa> {
        files::certs_from_pem(self.0.get(file).map_or("", String::as_str)).map_err(|error| match error.why.hint() {
            Some(hint) => unfit(file, format!("it {}", error.why), hint),
            None => malformed(file),
        })
    }
}

/// When the first certificate of the path ends.
fn valid_until(file: &'static str, path: &[CertificateDer<'_>], now: SystemTime) -> Result<SystemTime, UnfitCa> {
    let mut ends = Vec::new();
    for der in path {
        let certificate = leaf::parse(der).map_err(|_| malformed(file))?;
        let (not_before, not_after) = leaf::validity(&certificate);
        if !(not_before..not_after).contains(&now) {
            let (name, times) = (certificate.subject(), certificate.validity());
            let why = format!("\"{name}\" is valid only from {} to {}", times.not_before, times.not_after);
            return Err(unfit(file, why, "renew it, or check the clock"));
        }
        ends.push(not_after);
    }
    ends.into_iter().min().ok_or_else(|| malformed(file))
}

fn check_purpose(file: &'static str, der: &CertificateDer<'_>, trust_domain: &TrustDomain) -> Result<(), UnfitCa> {
    let certificate = leaf::parse(der).map_err(|_| malformed(file))?;
    if !certificate.is_ca() {
        return Err(unfit(
            file,
            "it is not a CA certificate",
            "issue it with basicConstraints CA:TRUE; for cert-manager, set `isCA: true`",
        ));
    }
    if certificate.key_usage().map_err(|_| malformed(file))?.is_some_and(|usage| !usage.value.key_cert_sign()) {
        return Err(unfit(file, "it is not allowed to sign certificates", "issue it with keyCertSign in its keyUsage"));
    }
    if der.len() > MAX_CERTIFICATE {
        return Err(unfit(
            file,
            format!("it is larger than {MAX_CERTIFICATE} bytes"),
            "issue it with fewer extensions",
        ));
    }
    let uris = leaf::uri_names(&certificate).map_err(|_| malformed(file))?;
    match uris.iter().find(|uri| leaf::trust_domain_of(uri) != Some(trust_domain.as_str())) {
        Some(uri) => Err(unfit(
            file,
            format!("its URI SAN is {uri}, expected spiffe://{trust_domain}"),
            "issue a dedicated CA for each cluster, with the expected URI SAN or without one",
        )),
        None => Ok(()),
    }
}

/// Verifies a certificate and a fact of the CA as peers will.
fn try_out(ca: &ClusterCa, now: SystemTime) -> Result<(), Box<dyn std::error::Error>> {
    let bundle = ca.bundle(0)?;
    verify_signed(&ca.sign("trial", Vec::new())?, &bundle)?;
    let svid =
        ca.issue_with_new_key(&SpiffeId::system(ca.trust_domain.clone(), "agent")?, Duration::from_secs(1), now)?;
    validate_chain(svid.chain(), &bundle.into(), PeerUsage::Any, now)?;
    Ok(())
}

fn malformed(file: &'static str) -> UnfitCa {
    unfit(
        file,
        "it has no valid certificate",
        "provide the certificates in PEM format, with the CA's own certificate first",
    )
}

fn unfit(file: &'static str, why: impl Into<String>, hint: &'static str) -> UnfitCa {
    UnfitCa { file, why: why.into(), hint }
}
