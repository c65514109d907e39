//! The policy verdict of a server's sidecar on the request.

use admin_api::proxy::Authorization;
use admin_api::{Answer, Raw};
use serde_json::{Value, json};

/// A server and its response to `/debug/authorize`.
#[derive(Debug)]
pub(in crate::commands::explain) struct ServerAuthorization {
    /// `server`, or `gateway` for the queried gateway itself.
    pub(in crate::commands::explain) role: &'static str,
    /// `<cluster>/<pod>`.
    pub(in crate::commands::explain) name: String,
    /// Its response, or the error.
    pub(in crate::commands::explain) answer: Result<Raw<Answer<Authorization>>, String>,
}

impl ServerAuthorization {
    /// The server's answer as a JSON document.
    pub(in crate::commands::explain) fn document(&self) -> Value {
        match &self.answer {
            Ok(answer) => answer.clone().into_json(),
            Err(error) => json!({"error": error}),
        }
    }

    /// Whether a server denies the caller's identity. A gateway that is the caller decides on its own client instead.
    pub(in crate::commands::explain) fn denies_caller(&self) -> bool {
        self.role == "server" && self.read().is_ok_and(|answer| answer.denial().is_some())
    }

    pub(super) fn render(&self) -> String {
        let Self { role, name, .. } = self;
        let answer = match self.read() {
            Ok(answer) => answer,
            Err(error) => return format!("{role:<9} {name} gave no explanation: {error}\n"),
        };
        let verdict = answer.denial().map_or("allows it".to_owned(), |denial| format!("denies: {denial}"));
        let mut text = format!("{role:<9} {name} (revision {}) {verdict}\n", answer.revision);
        text.extend(answer.because.iter().map(|sentence| format!("  - {sentence}\n")));
        let providers = answer.authorization.read().unwrap_or_default().authorizers;
        text.extend(providers.iter().map(|it| format!("  - the provider {} is consulted first\n", json!(it.name))));
        for token in &answer.tokens {
            let issuer = if token.issuer.is_empty() { "any issuer" } else { &token.issuer };
            text.push_str(&format!("  - a token of {issuer} is verified ({})\n", token.rule));
        }
        text.extend(answer.counted.iter().map(|limit| format!("  - counted by {limit}\n")));
        text
    }

    /// The server's own error is quoted.
    fn read(&self) -> Result<Authorization, String> {
        let answer = self.answer.as_ref()?.read().map_err(|_| "cannot parse its response; view it with -o json")?;
        answer.into_result().map_err(|failure| json!(failure.error).to_string())
    }
}
