//! A CA on disk: `ca.crt` and `ca.key` (0600) in a directory (0700).

use std::path::Path;
use std::time::SystemTime;

use mesh::model::TrustDomain;
use rcgen::KeyPair;

use super::error::CaError;
use super::provided::ProvidedCa;
use super::{ClusterCa, document, root_params};
use crate::{files, leaf};

impl ClusterCa {
    /// Makes a root for `trust_domain` in `directory`. A CA that is there already is an error and stays as it is. A key
    /// without a certificate is what an interrupted call leaves; the root is then made with that key.
    pub fn create(directory: &Path, trust_domain: &TrustDomain) -> Result<Self, CaError> {
        files::create_private_dir(directory)?;
        let certificate_path = directory.join("ca.crt");
        if certificate_path.exists() {
            return Err(CaError::Exists(directory.display().to_string()));
        }
        let key = Self::new_or_orphaned_key(directory)?;
        let root = root_params(trust_domain, SystemTime::now()).and_then(|params| params.self_signed(&key));
        let root = root.map_err(CaError::Generation)?;
        match files::write_private_new(&certificate_path, files::certs_to_pem([root.der()]).as_bytes()) {
            Err(error) if error.is_already_there() => Err(CaError::Exists(directory.display().to_string())),
            Err(error) => Err(error.into()),
            Ok(()) => Self::load(directory),
        }
    }

    /// Loads the CA of a directory. The root's URI SAN says whose it is.
    pub fn load(directory: &Path) -> Result<Self, CaError> {
        let pem = files::read_text(&directory.join("ca.crt"))?;
        let key_pem = files::read_text(&directory.join("ca.key"))?;
        Self::parse(&pem, &key_pem, &directory.display().to_string())
    }

    /// As [`ClusterCa::load`], from the texts of `ca.crt` and `ca.key`.
    pub fn from_pem(certificate: &str, key: &str) -> Result<Self, CaError> {
        Self::parse(certificate, key, "the given CA")
    }

    fn parse(pem: &str, key_pem: &str, origin: &str) -> Result<Self, CaError> {
        let invalid = |file, why: String| CaError::Invalid { file, directory: origin.to_owned(), why };
        if key_pem.contains(document::LABEL) {
            return Self::from_private_pem(key_pem).map_err(|error| invalid("ca.key", error.why));
        }
        let root = files::certs_from_pem(pem).map_err(|error| invalid("ca.crt", error.to_string()))?;
        let root = root.into_iter().next().ok_or_else(|| invalid("ca.crt", "it is empty".to_owned()))?;
        let certificate = leaf::parse(&root).map_err(|error| invalid("ca.crt", error.to_string()))?;
        if !certificate.is_ca() {
            return Err(invalid("ca.crt", "it is not a CA certificate".to_owned()));
        }
        let uris = leaf::uri_names(&certificate).map_err(|error| invalid("ca.crt", error.to_string()))?;
        let trust_domain = match uris.as_slice() {
            [uri] => leaf::trust_domain_of(uri).and_then(|name| TrustDomain::new(name).ok()),
            _ => None,
        };
        let no_domain = || invalid("ca.crt", "it has no URI SAN spiffe://<trust domain>".to_owned());
        let trust_domain = trust_domain.ok_or_else(no_domain)?;
        Self::new(trust_domain, root, key_pem).map_err(|why| invalid("ca.key", why))
    }

    /// Replaces the CA of a directory. `ca.key` comes first and has everything, so a crash leaves one CA or the other.
    pub fn save(&self, directory: &Path) -> Result<(), CaError> {
        files::create_private_dir(directory)?;
        files::write_private(&directory.join("ca.key"), self.to_private_pem().as_bytes())?;
        Ok(files::write_private(&directory.join("ca.crt"), files::certs_to_pem([&self.root]).as_bytes())?)
    }

    /// As [`ClusterCa::load_or_create`] for `ca` in an agent's data directory. A cluster without a CA takes the one that
    /// its operator has put into `cacerts`, if there is one.
    pub fn of_cluster(data_dir: &Path, trust_domain: &TrustDomain) -> Result<Self, CaError> {
        let directory = data_dir.join("ca");
        if !directory.join("ca.crt").exists()
            && let Some(provided) = ProvidedCa::read(&data_dir.join(ProvidedCa::NAME))?
        {
            provided.check(trust_domain, SystemTime::now())?.save(&directory)?;
        }
        Self::load_or_create(&directory, trust_domain)
    }

    /// Loads the CA of a directory, or makes it if there is none. Another trust domain's CA is an error.
    pub fn load_or_create(directory: &Path, trust_domain: &TrustDomain) -> Result<Self, CaError> {
        let ca = match Self::load(directory) {
            Err(CaError::File(error)) if error.is_not_found() && !directory.join("ca.crt").exists() => {
                Self::create(directory, trust_domain)?
            }
            other => other?,
        };
        if ca.trust_domain != *trust_domain {
            let directory = directory.display().to_string();
            return Err(CaError::WrongTrustDomain { directory, found: ca.trust_domain, wanted: trust_domain.clone() });
        }
        Ok(ca)
    }

    fn new_or_orphaned_key(directory: &Path) -> Result<KeyPair, CaError> {
        let path = directory.join("ca.key");
        if path.exists() {
            let invalid = |why| CaError::Invalid { file: "ca.key", directory: directory.display().to_string(), why };
            return load_key(&path)?.map_err(invalid);
        }
        let key = crate::crypto::generate_key().map_err(CaError::Generation)?;
        files::write_private_new(&path, files::key_to_pem(key.serialized_der()).as_bytes())?;
        Ok(key)
    }
}

/// The outer result says whether the file could be read, the inner one whether it holds a P-256 key.
fn load_key(path: &Path) -> Result<Result<KeyPair, String>, CaError> {
    let pem = files::read_text(path)?;
    let key = files::key_from_pem(&pem).map_err(|error| error.to_string());
    Ok(key.and_then(|der| {
        KeyPair::from_der_and_sign_algo(&der, &rcgen::PKCS_ECDSA_P256_SHA256)
            .map_err(|_| "it is not an ECDSA P-256 key".to_owned())
    }))
}
