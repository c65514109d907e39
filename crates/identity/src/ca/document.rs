//! A whole CA as one PEM text: its key, then a section with everything else, which other readers of keys skip.

use std::time::SystemTime;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use mesh::model::TrustDomain;
use rustls_pki_types::CertificateDer;
use serde::{Deserialize, Serialize};

use super::ClusterCa;
use super::error::UnfitCa;
use crate::handover::Handover;
use crate::{files, versioned};

/// The label of the section.
pub(super) const LABEL: &str = "ISTHMUS CA";

/// Certificates and signatures are in base64.
#[derive(Serialize, Deserialize)]
struct Document {
    trust_domain: TrustDomain,
    root: String,
    not_after: SystemTime,
    provided: bool,
    intermediates: Vec<String>,
    handovers: Vec<StoredHandover>,
    cross_certificates: Vec<String>,
}

#[derive(Serialize, Deserialize)]
struct StoredHandover {
    root: String,
    signature: String,
}

impl ClusterCa {
    /// The CA with **its private key**, for private files and Secrets only.
    pub fn to_private_pem(&self) -> String {
        let handover = |it: &Handover| StoredHandover {
            root: STANDARD.encode(&it.root),
            signature: STANDARD.encode(&it.signature),
        };
        let document = Document {
            trust_domain: self.trust_domain.clone(),
            root: STANDARD.encode(&self.root),
            not_after: self.root_not_after,
            provided: self.is_provided,
            intermediates: self.intermediates.iter().map(|der| STANDARD.encode(der)).collect(),
            handovers: self.handovers.iter().map(handover).collect(),
            cross_certificates: self.cross_certificates.iter().map(|der| STANDARD.encode(der)).collect(),
        };
        // Texts and a time after 1970 always serialise.
        format!("{}\n{}", self.key_pem, files::pem(LABEL, &serde_json::to_vec(&document).unwrap_or_default()))
    }

    /// Reads what [`ClusterCa::to_private_pem`] wrote.
    pub fn from_private_pem(pem: &str) -> Result<Self, UnfitCa> {
        parse(pem).map_err(|why| UnfitCa { file: "ca.key", why, hint: "restore it from a backup" })
    }
}

fn parse(pem: &str) -> Result<ClusterCa, String> {
    let (key_pem, section) =
        pem.rsplit_once(&format!("-----BEGIN {LABEL}-----")).ok_or("it contains a key but no CA data")?;
    let section: String = section.split_whitespace().take_while(|line| !line.starts_with('-')).collect();
    let document: Document = versioned::decode(&bytes(&section)?).map_err(|error| error.to_string())?;
    let handover = |it: &StoredHandover| Ok(Handover { root: bytes(&it.root)?, signature: bytes(&it.signature)? });
    Ok(ClusterCa {
        root_not_after: document.not_after,
        is_provided: document.provided,
        intermediates: certificates(&document.intermediates)?,
        handovers: document.handovers.iter().map(handover).collect::<Result<_, String>>()?,
        cross_certificates: certificates(&document.cross_certificates)?,
        ..ClusterCa::new(document.trust_domain, bytes(&document.root)?.into(), key_pem)?
    })
}

fn certificates(texts: &[String]) -> Result<Vec<CertificateDer<'static>>, String> {
    texts.iter().map(|text| bytes(text).map(Into::into)).collect()
}

fn bytes(text: &str) -> Result<Vec<u8>, String> {
    STANDARD.decode(text).map_err(|error| error.to_string())
}
