//! The parameters of the console's requests.

use std::collections::BTreeMap;
use std::time::Duration;

use admin_api::live::{HISTORY_SECONDS, TapFilter, TapOptions, TapRequest};
use hint::Hint;
use mesh::CollectTree as _;

use super::refusal::Refusal;
use crate::cli::Explain;

const DEFAULT_WINDOW: Duration = Duration::from_secs(60);

/// An empty parameter counts as absent.
pub(super) struct Query(BTreeMap<String, String>);

fn invalid(message: String, hint: impl Into<String>) -> Refusal {
    Refusal::invalid(Hint::error(message, hint))
}

impl Query {
    pub(super) fn parse(query: &str) -> Self {
        Self(url::form_urlencoded::parse(query.as_bytes()).into_owned().filter(|(_, it)| !it.is_empty()).collect_tree())
    }

    pub(super) fn optional(&self, name: &str) -> Option<&str> {
        self.0.get(name).map(String::as_str)
    }

    pub(super) fn required(&self, name: &str) -> Result<&str, Refusal> {
        self.optional(name).ok_or_else(|| invalid(format!("`{name}` is missing"), format!("fill in `{name}`")))
    }

    pub(super) fn window(&self) -> Result<Duration, Refusal> {
        let Some(text) = self.optional("window") else { return Ok(DEFAULT_WINDOW) };
        let seconds = text.parse().ok().filter(|seconds| (1..=HISTORY_SECONDS).contains(seconds));
        let hint = format!("use a number of seconds from 1 to {HISTORY_SECONDS}");
        seconds.map(Duration::from_secs).ok_or_else(|| invalid(format!("invalid `window` {text:?}"), hint))
    }

    pub(super) fn tap(&self) -> Result<TapRequest, Refusal> {
        let text = |name| self.0.get(name).cloned();
        let status = self.optional("status").map(str::parse).transpose();
        let filter = TapFilter {
            service: text("service"),
            method: text("method"),
            path: text("path"),
            status: status.map_err(|error| invalid(error, "correct or clear `status`"))?,
            denied: self.optional("denied") == Some("true"),
            reporter: None,
        };
        Ok(TapRequest {
            cluster: text("cluster"),
            namespace: text("namespace"),
            workload: text("workload"),
            pod: text("pod"),
            options: TapOptions { filter, ..TapOptions::default() },
        })
    }

    pub(super) fn explain(&self) -> Result<Explain, Refusal> {
        let headers = self.optional("header").unwrap_or_default().lines().filter(|line| !line.trim().is_empty());
        Ok(Explain {
            from: Some(self.required("from")?.to_owned()),
            to: Some(self.required("url")?.to_owned()),
            method: self.0.get("method").cloned(),
            headers: headers.map(str::to_owned).collect(),
            ..Explain::default()
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_invalid_parameter_is_named() {
        for window in ["0", "901", "-1", "1m", "99999999999999999999"] {
            let refusal = Query::parse(&format!("window={window}")).window().unwrap_err();
            assert!(refusal.failure.error.contains("`window`") && refusal.failure.hint.is_some(), "{refusal:?}");
        }
        assert!(Query::parse("status=6xx").tap().unwrap_err().failure.error.contains("invalid status"));
        assert_eq!(Query::parse("from=east/web&url=").explain().unwrap_err().failure.error, "`url` is missing");
    }

    #[test]
    fn values_are_decoded_and_empty_ones_are_absent() {
        let request = Query::parse("path=/a%26b%3Dc&cluster=&denied=true").tap().unwrap();
        let filter = request.options.filter;
        assert_eq!((request.cluster, filter.path.as_deref(), filter.denied), (None, Some("/a&b=c"), true));
        let options = Query::parse("from=a/b&url=c&header=x:+1%0D%0A%0Ay:+2").explain().unwrap();
        assert_eq!(options.headers, ["x: 1", "y: 2"]);
    }
}
