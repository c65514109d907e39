//! Istio's keys in a listener's `tls.options`. All of them restrict clients, so one that cannot be applied closes the listener.

use federation_crds::gateway_api::GatewayListener;
use federation_crds::istio::gateway::is_cipher_suite;
use mesh::model::ServerTlsMode;

use super::problem::Problem;
use crate::resolve::gateway_api::TERMINATE_MODE;

const CIPHER_SUITES: &str = "gateway.istio.io/tls-cipher-suites";
const KEYS: [&str; 2] = [TERMINATE_MODE, CIPHER_SUITES];
const MODES: [(&str, ServerTlsMode); 4] = [
    ("SIMPLE", ServerTlsMode::Simple),
    ("MUTUAL", ServerTlsMode::Mutual),
    ("OPTIONAL_MUTUAL", ServerTlsMode::OptionalMutual),
    ("ISTIO_MUTUAL", ServerTlsMode::IstioMutual),
];

#[derive(Default)]
pub(super) struct TlsOptions {
    pub(super) mode: Option<ServerTlsMode>,
    pub(super) cipher_suites: Vec<String>,
    /// What has no effect and admits no more clients for that, as messages.
    pub(super) ignored: Vec<String>,
}

impl TlsOptions {
    /// `path` is that of the listener.
    pub(super) fn read(listener: &GatewayListener, path: &str) -> Result<Self, Problem> {
        let mut options = Self::default();
        let Some(tls) = &listener.tls else { return Ok(options) };
        for (key, value) in &tls.options {
            let path = format!("{path}.tls.options[{key:?}]");
            match key.as_str() {
                _ if !is_meant_for_istio(key) => options.ignored.push(format!("Isthmus has no option {key:?}")),
                _ if tls.mode.as_deref() == Some("Passthrough") => {
                    let hint = "use the mode Terminate, or remove the option";
                    return Err(Problem::unsupported(path, "it cannot be enforced if TLS is passed through", hint));
                }
                TERMINATE_MODE => options.mode = Some(mode(listener, value, path)?),
                CIPHER_SUITES => options.read_cipher_suites(value, path)?,
                _ => return Err(Problem::unknown_word(path, key, &KEYS)),
            }
        }
        Ok(options)
    }

    pub(super) fn is_mesh(&self) -> bool {
        self.mode == Some(ServerTlsMode::IstioMutual)
    }

    fn read_cipher_suites(&mut self, list: &str, path: String) -> Result<(), Problem> {
        for suite in list.split(',').map(str::trim).filter(|suite| !suite.is_empty()) {
            match is_cipher_suite(suite) {
                true => self.cipher_suites.push(suite.to_owned()),
                false => self.ignored.push(format!("cipher suite {suite:?} is not supported")),
            }
        }
        // An empty list would allow all of them.
        if self.cipher_suites.is_empty() {
            let hint = "list cipher suites with ECDHE and an AEAD cipher, separated by commas";
            return Err(Problem::unsupported(path, "none of the cipher suites is supported", hint));
        }
        Ok(())
    }
}

/// Also true with a typo in either half of the key.
fn is_meant_for_istio(key: &str) -> bool {
    let key = key.to_ascii_lowercase();
    key.contains("istio.") || key.ends_with("tls-terminate-mode")
}

fn mode(listener: &GatewayListener, value: &str, path: String) -> Result<ServerTlsMode, Problem> {
    match MODES.into_iter().find(|(name, _)| *name == value) {
        Some((_, ServerTlsMode::IstioMutual)) if listener.protocol != "HTTPS" => {
            Err(Problem::unsupported(path, "ISTIO_MUTUAL needs the protocol HTTPS", "use a server of an Istio Gateway"))
        }
        Some((_, mode)) => Ok(mode),
        None => Err(Problem::unknown_word(path, value, &MODES.map(|(name, _)| name))),
    }
}
