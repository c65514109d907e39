//! The certificates, keys and tokens of a context. An error names the field that is wrong.

use anyhow::{Context as _, Result, anyhow};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use hint::Hint;
use identity::files::{any_key_to_pem, certs_to_pem};
use kube::client::AuthError;
use kube::config::{AuthInfo, Cluster, ExecConfig};
use secrecy::ExposeSecret as _;

use super::token_file::{TokenFile, bearer};

const PEM_HINT: &str = "use a PEM file, or its content in base64";

/// The content of a field, or of the file that it names.
struct Loaded {
    /// The name of the field, and the path of the file if there is one, for error messages.
    source: String,
    content: Vec<u8>,
}

pub(super) fn load_roots(cluster: &mut Cluster) -> Result<()> {
    let data = cluster.certificate_authority_data.take();
    let path = cluster.certificate_authority.take();
    if let Some(roots) = load("certificate-authority", data.as_deref(), path)? {
        cluster.certificate_authority_data = Some(roots.certificates()?);
    }
    Ok(())
}

pub(super) fn load_client_certificate(user: &mut AuthInfo) -> Result<()> {
    let chain_data = user.client_certificate_data.take();
    let key_data = user.client_key_data.take();
    let key_path = user.client_key.take();
    let Some(chain) = load("client-certificate", chain_data.as_deref(), user.client_certificate.take())? else {
        return Ok(());
    };
    let key = load("client-key", key_data.as_ref().map(|data| data.expose_secret()), key_path)?;
    let key = key.ok_or_else(|| Hint::error(format!("{} has no key", chain.source), "set client-key"))?;

    user.client_certificate_data = Some(chain.certificates()?);
    let der = pem_blocks::private_key(&key.content).map_err(|error| key.invalid(&error))?;
    user.client_key_data = Some(STANDARD.encode(any_key_to_pem(&der)).into());

    identity::load_key_pair(&chain.content, &key.content).map(drop).map_err(|error| {
        let what = format!("{} and {} cannot be used: {error}", chain.source, key.source);
        Hint::error(what, "use a certificate and the key for which it was issued")
    })
}

/// Loads the user's bearer token. A readable `tokenFile` takes precedence, and is returned. Otherwise `token` is
/// trimmed in place.
pub(super) fn load_token(user: &mut AuthInfo) -> Result<Option<TokenFile>> {
    let token = user.token.take().map(|token| token.expose_secret().trim().to_owned()).filter(|it| !it.is_empty());
    let file = user.token_file.take().filter(|path| names_file(path)).map(|path| TokenFile::open(path.into()));
    match (file, token) {
        (Some(Ok(file)), _) => {
            user.exec = None;
            Ok(Some(file))
        }
        (_, Some(token)) => {
            bearer(&token).context("token")?;
            user.token = Some(token.into());
            Ok(None)
        }
        (file, None) => file.transpose(),
    }
}

/// Names the exec plugin in an error that the plugin caused.
pub(crate) fn explain_plugin(error: kube::Error, plugin: Option<&ExecConfig>) -> anyhow::Error {
    let (kube::Error::Auth(cause), Some(ExecConfig { command: Some(command), install_hint, .. })) = (&error, plugin)
    else {
        return error.into();
    };
    let log_in = "log in again, and check that `kubectl --context … get nodes` works";
    match cause {
        AuthError::AuthExecStart(why) => {
            let given = install_hint.as_deref().map(str::trim).filter(|hint| !hint.is_empty());
            let hint = given.unwrap_or("install it in a directory of PATH, or correct exec.command");
            Hint::error(format!("cannot run the exec plugin {command:?}: {why}"), hint)
        }
        // Report only standard error, because the plugin's standard output can contain a credential.
        AuthError::AuthExecRun { out, .. } => {
            let said = String::from_utf8_lossy(&out.stderr);
            let what = format!("the exec plugin {command:?} failed ({}) {}", out.status, said.trim());
            Hint::error(what.trim_end().to_owned(), log_in)
        }
        AuthError::AuthExecParse(_) | AuthError::ExecPluginFailed => {
            Hint::error(format!("the exec plugin {command:?} printed no valid ExecCredential"), log_in)
        }
        _ => error.into(),
    }
}

/// Reads `<field>-data`, or else the file in `<field>`.
fn load(field: &str, data: Option<&str>, path: Option<String>) -> Result<Option<Loaded>> {
    // `base64` wraps its output into lines.
    let data: String = data.unwrap_or_default().split_ascii_whitespace().collect();
    if !data.is_empty() {
        let source = format!("{field}-data");
        let content = STANDARD.decode(data).map_err(|_| Hint::error(format!("{source} is not base64"), PEM_HINT))?;
        return Ok(Some(Loaded { source, content }));
    }

    let Some(path) = path.filter(|path| names_file(path)) else { return Ok(None) };
    let source = format!("{field} {path}");
    let content = std::fs::read(&path).map_err(|error| {
        anyhow!("cannot read {source}: {error}\nhint: a relative path starts at the directory of the kubeconfig")
    })?;
    Ok(Some(Loaded { source, content }))
}

/// Returns true if `path` refers to a file. The client library turns an empty path into the directory of the
/// kubeconfig, so a path that ends with a separator counts as empty.
fn names_file(path: &str) -> bool {
    !path.is_empty() && !path.ends_with(std::path::is_separator)
}

impl Loaded {
    /// Returns the certificates in the content, without any other PEM blocks, encoded as the value of a `-data` field.
    fn certificates(&self) -> Result<String> {
        let certificates = identity::decode_certificates(&self.content).map_err(|error| self.invalid(&error))?;
        Ok(STANDARD.encode(certs_to_pem(&certificates)))
    }

    fn invalid(&self, error: &pem_blocks::Error) -> anyhow::Error {
        Hint::error(format!("{} {error}", self.source), error.hint().unwrap_or(PEM_HINT))
    }
}
