//! A client of the cluster behind a context of the kubeconfig.

use std::time::Duration;

use anyhow::{Context as _, Result};
use hint::Hint;
use kube::client::ClientBuilder;
use kube::config::{ExecInteractiveMode, Kubeconfig};
use kube::{Client, Config};
use tower::util::MapRequestLayer;

use super::kubeconfig::{self, Selection};

/// An API server that cannot be reached is reported within this time.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);

/// A client of the cluster that a context names.
pub(crate) async fn connect(context: &str) -> Result<Client> {
    connect_with(kubeconfig::read()?, context)
}

/// Returns a client of the cluster that a context names, without prompting for a login. Use this for a cluster that the
/// command can do without.
///
/// The context's exec plugin runs non-interactively on a dedicated thread, so that a timeout can abandon it.
pub(crate) async fn connect_without_login(context: &str) -> Result<Client> {
    let mut kubeconfig = kubeconfig::read()?;
    for plugin in kubeconfig.auth_infos.iter_mut().filter_map(|user| user.auth_info.as_mut()?.exec.as_mut()) {
        plugin.interactive_mode = Some(ExecInteractiveMode::Never);
    }

    let (sender, receiver) = tokio::sync::oneshot::channel();
    let runtime = tokio::runtime::Handle::current();
    let context = context.to_owned();
    std::thread::spawn(move || {
        let _entered = runtime.enter();
        // Fails only if the caller has given up.
        let _ = sender.send(connect_with(kubeconfig, &context));
    });
    receiver.await?
}

fn connect_with(kubeconfig: Kubeconfig, context: &str) -> Result<Client> {
    let contexts = names(&kubeconfig);
    if !contexts.iter().any(|name| name == context) {
        return Err(no_context(context, &contexts));
    }
    let client = kubeconfig::select(kubeconfig, context).and_then(client_of);
    client.with_context(|| format!("context {context} of the kubeconfig is not usable"))
}

fn client_of(Selection { kubeconfig, proxy_url, token_file }: Selection) -> Result<Client> {
    let mut config = Config::try_from(kubeconfig)?;
    config.proxy_url = match proxy_url {
        Some(url) => Some(url.parse().context("proxy-url is not a URL")?),
        None => proxy_from_environment(&config.cluster_url),
    };
    config.connect_timeout = Some(CONNECT_TIMEOUT);

    let plugin = config.auth_info.exec.clone();
    let builder = ClientBuilder::try_from(config).map_err(|it| kubeconfig::explain_plugin(it, plugin.as_ref()))?;
    let authorize = move |request| match &token_file {
        Some(file) => file.authorize(request),
        None => request,
    };
    Ok(apiserver::build(builder.with_layer(&MapRequestLayer::new(authorize))))
}

/// The client library would also send loopback through the proxy, and rejects a proxy without a scheme.
fn proxy_from_environment(server: &http::Uri) -> Option<http::Uri> {
    http_proxy::ProxyRoute::to(server.authority()?.as_str()).filter(http_proxy::ProxyRoute::is_valid)?;
    let url =
        ["HTTPS_PROXY", "https_proxy"].iter().find_map(|name| std::env::var(name).ok().filter(|it| !it.is_empty()))?;
    if url.contains("://") { url } else { format!("http://{url}") }.parse().ok()
}

/// The names of all contexts; none if there is no kubeconfig.
pub(crate) fn contexts() -> Vec<String> {
    kubeconfig::read().map(|kubeconfig| names(&kubeconfig)).unwrap_or_default()
}

/// The context that `kubectl` would use.
pub(crate) fn current_context() -> Result<String> {
    let hint = "pass --context, or set a current context with `kubectl config use-context`";
    let current = kubeconfig::read()?.current_context.filter(|name| !name.is_empty());
    current.ok_or_else(|| Hint::error("the kubeconfig has no current context", hint))
}

fn names(kubeconfig: &Kubeconfig) -> Vec<String> {
    kubeconfig.contexts.iter().map(|context| context.name.clone()).collect()
}

fn no_context(context: &str, contexts: &[String]) -> anyhow::Error {
    let hint = match contexts {
        [] => "the kubeconfig has no contexts; set KUBECONFIG to use another file".to_owned(),
        _ => format!("available contexts: {}", contexts.join(", ")),
    };
    Hint::error(format!("the kubeconfig has no context {context:?}"), hint)
}

/// The context of a cluster: the one through which it was joined, the one with its name, or `kind-<name>`. A similar name does
/// not count, because it may be that of an unrelated cluster.
pub(crate) fn context_of_cluster<'a>(cluster: &str, recorded: Option<&str>, contexts: &'a [String]) -> Option<&'a str> {
    let of_kind = format!("kind-{cluster}");
    let mut candidates = [recorded, Some(cluster), Some(&of_kind)].into_iter().flatten();
    candidates.find_map(|name| contexts.iter().map(String::as_str).find(|context| *context == name))
}

/// What the API server said, without the words of the client library.
pub(crate) fn explain(error: kube::Error) -> anyhow::Error {
    match error {
        kube::Error::Api(status) if status.code == 403 => Hint::error(
            status.message.clone(),
            "installing requires permission to create ClusterRoles, for example as a member of the group \
             system:masters",
        ),
        kube::Error::Api(status) => anyhow::anyhow!("{}", status.message),
        kube::Error::Service(source) => Hint::error(
            format!("the API server does not respond: {}", innermost(source.as_ref())),
            "check that `kubectl --context … get nodes` works",
        ),
        other => other.into(),
    }
}

/// The deepest cause: those above it only say that something failed.
fn innermost(error: &(dyn std::error::Error + 'static)) -> String {
    let mut cause = error;
    while let Some(source) = cause.source() {
        cause = source;
    }
    cause.to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_context_of_a_cluster_is_found_by_its_name() {
        let contexts = |names: &[&str]| names.iter().map(|name| (*name).to_owned()).collect::<Vec<_>>();
        let cases = [
            (contexts(&["kind-west", "kind-east"]), None, Some("kind-east")),
            (contexts(&["kind-east", "east"]), None, Some("east")),
            (contexts(&["kind-east", "gke_shop_east"]), Some("gke_shop_east"), Some("gke_shop_east")),
            (contexts(&["east", "green"]), Some("green"), Some("green")),
            (contexts(&["other"]), Some("deleted"), None),
            (contexts(&["payments-prod-east"]), None, None),
            (contexts(&["arn:aws:eks:eu-west-1:123:cluster/east"]), None, None),
            (contexts(&[]), None, None),
        ];
        for (contexts, recorded, expected) in cases {
            assert_eq!(context_of_cluster("east", recorded, &contexts), expected, "{contexts:?}");
        }
    }

    #[test]
    fn a_context_that_is_not_there_is_answered_with_those_that_are() {
        let error = no_context("kind-eats", &["kind-east".to_owned(), "kind-west".to_owned()]);
        assert_eq!(
            crate::failure::describe(&error),
            "error: the kubeconfig has no context \"kind-eats\"\nhint: available contexts: kind-east, kind-west"
        );
    }
}
