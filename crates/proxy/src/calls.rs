//! The client for the calls that a proxy makes for itself: for token keys, to authorizers and to collectors (ADR 24).

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use http::{Request, Response};
use http_body_util::{BodyExt, LengthLimitError, Limited};
use mesh::model::{CallTarget, Host, ProviderAddress, UrlServer, has_top_level_domain};
use mesh::request::{CallPurpose, OwnCall};

use crate::error::UpstreamError;
use crate::http::body::{self, Body};
use crate::io::stream::BoxFuture;
use crate::transport::resolve::{Resolve, ResolveFuture};

/// Maximum size of a fetched document in bytes.
const FETCH_MAX: usize = 1 << 20;

/// Sends the proxy's own calls; clones share their connections. `Outbound::own_calls` returns it.
#[derive(Clone)]
pub struct CallClient(Arc<dyn CallTransport>);

/// Routes a call and sends it.
pub(crate) trait CallTransport: Send + Sync + 'static {
    /// Waits for the head of the response. Without `host`, the name of the call is parsed as a workload would use it.
    fn send<'a>(
        &'a self,
        call: OwnCall<'a>,
        host: Option<&'a Host>,
        port: u16,
        request: Request<Body>,
    ) -> BoxFuture<'a, Result<Response<Body>, UpstreamError>>;
}

/// How the keys of a JWT rule are fetched.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct KeyFetch {
    /// The namespace of the rule.
    pub owner: String,
    /// What the agent resolved the URL's host to, if it did.
    pub target: Option<CallTarget>,
    /// The root namespace, if the agent reported it.
    pub root: Option<String>,
    /// The timeout of one document.
    pub timeout: Duration,
}

impl CallClient {
    pub(crate) fn new(transport: impl CallTransport) -> Self {
        Self(Arc::new(transport))
    }

    /// Sends a request to an extension provider and waits for the head of the response.
    pub async fn call(
        &self,
        provider: &ProviderAddress,
        request: Request<Body>,
        timeout: Duration,
    ) -> Result<Response<Body>, UpstreamError> {
        let name = &provider.host.text();
        let call = OwnCall { name, target: provider.target.as_ref(), purpose: CallPurpose::Provider };
        within(timeout, self.0.send(call, Some(&provider.host), provider.port, request)).await
    }

    /// Gets a key set or a discovery document from an `http` or `https` URL.
    pub async fn fetch(&self, url: &str, fetch: &KeyFetch) -> Result<Bytes, UpstreamError> {
        let failed = |why: &str| UpstreamError::connect(format!("{}: {why}", mesh::model::JwksSource::redact_url(url)));
        let UrlServer { host, port, https, absolute } =
            UrlServer::of(url).ok_or_else(|| failed("not an http or https URL"))?;
        let request = Request::get(url).header(http::header::ACCEPT, "application/json").body(body::empty());
        let request = request.map_err(|error| failed(&error.to_string()))?;
        let purpose = CallPurpose::Keys { owner: &fetch.owner, https, root: fetch.root.as_deref(), absolute };
        let document = async {
            let call = OwnCall { name: &host, target: fetch.target.as_ref(), purpose };
            let response = self.0.send(call, None, port, request).await?;
            if !response.status().is_success() {
                return Err(failed(&format!("the server responded with {}", response.status().as_u16())));
            }
            match Limited::new(response.into_body(), FETCH_MAX).collect().await {
                Ok(document) => Ok(document.to_bytes()),
                Err(error) if error.is::<LengthLimitError>() => Err(failed(&format!("longer than {FETCH_MAX} bytes"))),
                Err(error) => Err(failed(&format!("the response was interrupted: {error}"))),
            }
        };
        within(fetch.timeout, Box::pin(document)).await
    }
}

/// Keeps the system's resolver from trying the pod's search domains on external names. With them, `okta.com` and
/// `login.okta.com` are first looked up as a Service and a pod of a namespace `com`.
pub struct WithoutSearchDomains(pub Arc<dyn Resolve>);

impl Resolve for WithoutSearchDomains {
    fn resolve<'a>(&'a self, host: &'a str, port: u16) -> ResolveFuture<'a> {
        Box::pin(async move {
            let hosts = tokio::task::spawn_blocking(|| std::fs::read_to_string("/etc/hosts")).await?;
            self.0.resolve(&name_to_resolve(host, &hosts.unwrap_or_default()), port).await
        })
    }
}

/// Adds a trailing dot to an external name, unless the hosts file (`hostAliases`) has it: the C library would not find it there.
fn name_to_resolve(host: &str, hosts_file: &str) -> String {
    let mut aliases = hosts_file.lines().flat_map(|line| line.split('#').next().unwrap_or_default().split_whitespace());
    match has_top_level_domain(host) && !aliases.any(|alias| alias.eq_ignore_ascii_case(host)) {
        true => format!("{host}."),
        false => host.to_owned(),
    }
}

/// Fails a request that takes longer than `timeout`.
pub(crate) async fn within<T>(
    timeout: Duration,
    request: impl Future<Output = Result<T, UpstreamError>>,
) -> Result<T, UpstreamError> {
    let late = |_| {
        let message = format!("no response within {} ms", timeout.as_millis());
        Err(UpstreamError { message, ..UpstreamError::timeout(timeout) })
    };
    tokio::time::timeout(timeout, request).await.unwrap_or_else(late)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn external_names_are_resolved_without_search_domains() {
        let hosts = "10.0.0.1 pod SSO.corp # okta.com\n";
        let names = ["okta.com", "login.okta.com", "okta.com.", "sso.corp", "keycloak.auth", "com"];
        let expected = ["okta.com.", "login.okta.com.", "okta.com.", "sso.corp", "keycloak.auth", "com"];
        assert_eq!(names.map(|name| name_to_resolve(name, hosts)), expected);
    }
}
