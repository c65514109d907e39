//! The certificates, keys and roots that objects of the Gateway API refer to.

use federation_crds::gateway_api::Reference;
use federation_crds::{Kind, Manifest, ManifestKey};

use super::problem::Problem;
use crate::compile::secrets::{CredentialKind, check_secret, material};
use crate::resolve::Resolved;
use crate::resolve::gateway_api::{GatewayApi, ROOT_KINDS, ReferenceError, separate_roots};
use crate::resolve::secrets::ResolvedSecret;

/// The most bytes of roots in one list of references. The public web's roots fit.
const ROOTS_BYTES_MAX: usize = 256 << 10;
const INVALID_ROOTS: &str = "InvalidCACertificateRef";

/// A Secret with a certificate and its key. `invalid` is the reason if the reference is allowed but leads to none.
pub(super) fn key_pair<'a>(
    resolved: &'a Resolved<'a>,
    (from, to): (&Manifest, &Reference),
    path: &str,
    invalid: &'static str,
) -> Result<ResolvedSecret<'a>, Problem> {
    let invalid = |message: String, hint: &str| Problem::new(invalid, path, message, hint);
    let key = GatewayApi::of(resolved).follow(from, to, &[Kind::Secret]).map_err(|error| match error {
        ReferenceError::WrongKind => invalid("a certificate must be in a Secret".to_owned(), "remove group and kind"),
        ReferenceError::NotGranted(key) => not_granted(from, &key, path),
    })?;
    let found = resolved.secrets.named(&key.namespace, &key.name);
    if let Some(unread) = found.unread {
        return Err(invalid(unread.message(), &unread.hint()));
    }
    let hint = "create a Secret of type kubernetes.io/tls";
    let secret = found.secret.ok_or_else(|| invalid(format!("{key} not found"), hint))?;
    match check_secret(&material(&found.key, secret), CredentialKind::KeyPair) {
        Some(wrong) => Err(invalid(format!("{key} {wrong}"), "put a certificate and its key in PEM format into it")),
        None => Ok(found),
    }
}

/// The root certificates of some references.
#[derive(Default)]
pub(super) struct Roots {
    /// Those of the valid references, as PEM.
    pub(super) pem: Vec<u8>,
    /// What is wrong with the others.
    pub(super) unresolved: Vec<Problem>,
}

impl Roots {
    /// `path` is that of the list. `wrong_kind` is the reason for a kind that holds no roots.
    pub(super) fn read(
        resolved: &Resolved<'_>,
        (from, references): (&Manifest, &[Reference]),
        path: &str,
        wrong_kind: &'static str,
    ) -> Self {
        let mut roots = Self::default();
        for (index, to) in references.iter().enumerate() {
            let path = format!("{path}[{index}]");
            let key = GatewayApi::of(resolved).follow(from, to, &ROOT_KINDS).map_err(|error| match error {
                ReferenceError::WrongKind => {
                    Problem::new(wrong_kind, &path, "roots must be in a ConfigMap or a Secret", "set kind: ConfigMap")
                }
                ReferenceError::NotGranted(key) => not_granted(from, &key, &path),
            });
            match key.and_then(|key| pem_of(resolved, &key, ROOTS_BYTES_MAX.saturating_sub(roots.pem.len()), &path)) {
                Ok(pem) => roots.pem.extend(pem.into_iter().chain(*b"\n")),
                Err(problem) => roots.unresolved.push(problem),
            }
        }
        roots
    }

    /// Why nothing can be verified with them, if that is so.
    pub(super) fn rejection(&self, path: &str) -> Option<Problem> {
        let hint = "name a ConfigMap with root certificates under the key ca.crt";
        self.pem.is_empty().then(|| Problem::new("NoValidCACertificate", path, "no reference leads to roots", hint))
    }
}

/// The roots and revocation list that Istio takes for the clients of a listener: from the Secret `<name>-cacert`, or else
/// from the certificate's own Secret. The issuer of a server's certificate may be trusted less, so a `-cacert` Secret that
/// cannot be read is an error.
pub(super) fn roots_beside(
    resolved: &Resolved<'_>,
    from: &Manifest,
    certificate: &Reference,
    path: &str,
) -> Result<mesh::model::Secret, Problem> {
    let follow = |to: &Reference| {
        GatewayApi::of(resolved).follow(from, to, &[Kind::Secret]).map_err(|error| match error {
            ReferenceError::WrongKind => {
                Problem::new(INVALID_ROOTS, path, "roots must be in a Secret", "remove group and kind")
            }
            ReferenceError::NotGranted(key) => not_granted(from, &key, path),
        })
    };
    let find = |key: &ManifestKey| resolved.secrets.named(&key.namespace, &key.name);
    let own = follow(certificate)?;
    let separate = follow(&separate_roots(certificate))?;
    let key = match find(&separate) {
        ResolvedSecret { secret: None, unread: None, .. } => own,
        _ => separate,
    };
    Ok(mesh::model::Secret {
        name: format!("{}/{}:client-roots", key.namespace, key.name),
        ca: pem_of(resolved, &key, ROOTS_BYTES_MAX, path)?,
        crl: find(&key).secret.map(|it| material("", it).crl).unwrap_or_default(),
        ..mesh::model::Secret::default()
    })
}

fn pem_of(resolved: &Resolved<'_>, key: &ManifestKey, room: usize, path: &str) -> Result<Vec<u8>, Problem> {
    let found = match key.kind {
        Kind::Secret => resolved.secrets.named(&key.namespace, &key.name).secret.map(|it| material("", it).ca),
        _ => resolved.secrets.config_map(key).map(|map| {
            let text = map.data.as_ref().and_then(|data| data.get("ca.crt"));
            pem_blocks::without_keys(text.map(|it| it.clone().into_bytes()).unwrap_or_default())
        }),
    };
    let invalid = |wrong: &str, hint| Problem::new(INVALID_ROOTS, path, format!("{key} {wrong}"), hint);
    let ca = found.ok_or_else(|| match resolved.secrets.unread(key) {
        Some(unread) => Problem::new(INVALID_ROOTS, path, unread.message(), unread.hint()),
        None => invalid("not found", "create it"),
    })?;
    if ca.len() > room {
        return Err(invalid("brings the roots to more than 256 KiB", "list only the roots that are needed"));
    }
    let secret = mesh::model::Secret { ca, ..mesh::model::Secret::default() };
    match check_secret(&secret, CredentialKind::Roots) {
        Some(wrong) => Err(invalid(&wrong, "put certificates in PEM format under the key ca.crt")),
        None => Ok(secret.ca),
    }
}

fn not_granted(from: &Manifest, to: &ManifestKey, path: &str) -> Problem {
    let kind = from.kind().as_str();
    let own = from.namespace();
    let hint = format!("create a ReferenceGrant in {} from the kind {kind} in {own} to the {}", to.namespace, to.kind);
    Problem::new("RefNotPermitted", path, format!("no ReferenceGrant allows the {to}"), hint)
}
