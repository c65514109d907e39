//! Reads a kubeconfig as `kubectl` does. The client library is stricter, so it gets a context in a normalized form.

mod credentials;
mod token_file;

use std::io::ErrorKind;

use anyhow::{Result, anyhow};
use hint::Hint;
use kube::config::{AuthInfo, Cluster, Kubeconfig, KubeconfigError, NamedAuthInfo, NamedCluster};

pub(super) use credentials::explain_plugin;
pub(super) use token_file::TokenFile;

/// One context of a kubeconfig.
pub(super) struct Selection {
    /// A kubeconfig that contains only this context, as its current context.
    pub(super) kubeconfig: Kubeconfig,
    /// The cluster's `proxy-url`. As in `kubectl`, this proxy is used even for hosts in `NO_PROXY`.
    pub(super) proxy_url: Option<String>,
    /// The user's `tokenFile`. It is read here, because the client library would not trim the token.
    pub(super) token_file: Option<TokenFile>,
}

/// Merges the files in `KUBECONFIG`, or reads `~/.kube/config`.
pub(super) fn read() -> Result<Kubeconfig> {
    let unreadable = |what: String| {
        Hint::error(what, "check the file in KUBECONFIG, or ~/.kube/config, with `kubectl config get-contexts`")
    };
    let whole = |error| unreadable(format!("the kubeconfig cannot be read: {error}"));

    let variable = std::env::var_os("KUBECONFIG").unwrap_or_default();
    let paths: Vec<_> = std::env::split_paths(&variable).filter(|path| !path.as_os_str().is_empty()).collect();
    if paths.len() < 2 {
        return Kubeconfig::read().map_err(whole);
    }

    let mut merged = Kubeconfig::default();
    for path in paths {
        let mut file = match Kubeconfig::read_from(&path) {
            Ok(file) => file,
            Err(KubeconfigError::ReadConfig(error, _)) if error.kind() == ErrorKind::NotFound => continue,
            Err(error) => return Err(unreadable(format!("the kubeconfig {} cannot be read: {error}", path.display()))),
        };
        unset_empty([&mut file.current_context, &mut file.kind, &mut file.api_version]);
        merged = merged.merge(file).map_err(whole)?;
    }
    Ok(merged)
}

/// Takes a context out of a kubeconfig, and loads the files that the context names.
pub(super) fn select(all: Kubeconfig, name: &str) -> Result<Selection> {
    let named = all.contexts.into_iter().find(|it| it.name == name).unwrap_or_default();
    let context = named.context.clone().unwrap_or_default();
    let cluster = all.clusters.into_iter().find(|it| it.name == context.cluster).and_then(|it| it.cluster);
    let mut cluster = cluster.ok_or_else(|| {
        Hint::error(
            format!("there is no cluster {:?}", context.cluster),
            "list them with `kubectl config get-clusters`",
        )
    })?;
    let user_name = context.user.unwrap_or_default();
    let user = all.auth_infos.into_iter().find(|it| it.name == user_name).and_then(|it| it.auth_info);
    let mut user = user.unwrap_or_default();

    unset_empty([&mut cluster.server, &mut cluster.proxy_url, &mut cluster.tls_server_name]);
    unset_empty([&mut user.username, &mut user.impersonate, &mut user.impersonate_uid]);
    credentials::load_roots(&mut cluster)?;
    credentials::load_client_certificate(&mut user)?;
    complete_server(&mut cluster, &mut user)?;
    let token_file = credentials::load_token(&mut user)?;

    let proxy_url = cluster.proxy_url.clone();
    let kubeconfig = Kubeconfig {
        clusters: vec![NamedCluster { name: context.cluster, cluster: Some(cluster), ..NamedCluster::default() }],
        auth_infos: vec![NamedAuthInfo { name: user_name, auth_info: Some(user), ..NamedAuthInfo::default() }],
        contexts: vec![named],
        current_context: Some(name.to_owned()),
        ..Kubeconfig::default()
    };
    Ok(Selection { kubeconfig, proxy_url, token_file })
}

/// Completes `server` to a URL. A server without a scheme uses TLS if the context has TLS settings. Otherwise it uses
/// plain HTTP, and the user's credentials are dropped.
fn complete_server(cluster: &mut Cluster, user: &mut AuthInfo) -> Result<()> {
    let hint = "\nhint: use a URL such as https://api.example.com:6443";
    let written = cluster.server.as_deref().ok_or_else(|| anyhow!("server: it is missing{hint}"))?.trim();

    let has_tls_settings = cluster.certificate_authority_data.is_some()
        || cluster.insecure_skip_tls_verify == Some(true)
        || user.client_certificate_data.is_some();
    let url = if written.contains("://") {
        written.to_owned()
    } else if has_tls_settings {
        format!("https://{written}")
    } else {
        *user = AuthInfo::default();
        format!("http://{written}")
    };

    let is_usable = |uri: http::Uri| {
        matches!(uri.scheme_str(), Some("http" | "https")) && uri.host().is_some_and(|host| !host.is_empty())
    };
    if !url.parse().is_ok_and(is_usable) {
        return Err(anyhow!("server: invalid URL {written:?}{hint}"));
    }
    cluster.server = Some(url);
    Ok(())
}

/// Sets empty fields to `None`, because `kubectl` treats an empty field as a missing field.
fn unset_empty<const N: usize>(fields: [&mut Option<String>; N]) {
    for field in fields {
        field.take_if(|text| text.is_empty());
    }
}
