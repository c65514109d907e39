//! `hubctl explain`: the decision that a proxy would make now, the policy verdicts of the chosen servers, and the paths
//! of the cluster's gateways.

mod destination;
mod name;
mod query;
pub(in crate::commands) mod report;

use std::collections::BTreeMap;

use anyhow::{Context as _, Result};
use hint::Hint;
use serde_json::{Value, json};

use crate::cli::Explain;
use crate::context::Context;
use crate::installation::{Cluster, Installation, Listener, Pod, Proxy};
use crate::output;
use destination::RequestDestination;
use query::{ADMIN_TIMEOUT, escape};
use report::ServerAuthorization;

/// The most servers that are queried.
const SERVERS_MAX: usize = 4;

pub(super) async fn run(context: &Context, options: Explain) -> Result<u8> {
    let installation = context.installation().await?;
    if let Some(name) = &options.name {
        return name::run(context, &installation, name, &options).await;
    }
    let (Some(caller), Some(to)) = (options.from.clone(), options.to.clone()) else {
        return Err(Hint::error("nothing to explain", "pass --from and --to, or --name"));
    };
    let from = installation.proxy(&caller)?;
    let destination = RequestDestination::parse(&installation, from.edge, &to)?;
    if from.edge && destination.udp {
        return Err(Hint::error("ingress and egress gateways do not forward UDP", "pass a workload to --from"));
    }
    let options = Explain { path: options.path.clone().or_else(|| destination.path.clone()), ..options };
    let host = &destination.host;
    let mut path = format!("/debug/explain?host={}&port={}", escape(host), destination.port);
    path.push_str(&request(&options));
    path.push_str(transport(&destination));
    let decision = from
        .admin
        .get_json(&path, ADMIN_TIMEOUT)
        .await
        .with_context(|| format!("the proxy of {caller} returned no explanation"))?;
    if let Some(error) = decision["error"].as_str() {
        let hint = decision["hint"].as_str().filter(|_| from.edge).unwrap_or("see hubctl explain --help");
        return Err(Hint::error(error, hint));
    }
    let mut servers = Vec::new();
    if let Some(admission) = decision.get("admission") {
        servers.push(ServerAuthorization { role: "gateway", name: caller.clone(), answer: Ok(admission.clone()) });
    }
    for target in targets(&installation, from.cluster, &decision).await {
        servers.push(ask(&from, &target, &destination, &options).await);
    }
    let gateways = gateways(from.cluster).await;
    if context.output.is_document() {
        let answers: BTreeMap<&str, Value> =
            servers.iter().map(|server| (server.name.as_str(), server.document())).collect();
        output::document(
            context.output,
            &json!({
                "from": caller, "to": to, "decision": decision, "servers": answers, "gateways": gateways,
            }),
        )?;
    } else {
        output::text(&report::render(&caller, &decision, &servers, &gateways)?)?;
    }
    Ok(0)
}

/// The parameter for the transport.
fn transport(destination: &RequestDestination) -> &'static str {
    if destination.udp { "&transport=udp" } else { "" }
}

/// The parameters that describe a request.
fn request(options: &Explain) -> String {
    let mut parameters = String::new();
    let mut add = |name: &str, value: &str| parameters.push_str(&format!("&{name}={}", escape(value)));
    if let Some(method) = &options.method {
        add("method", method);
    }
    if let Some(path) = &options.path {
        add("path", path);
    }
    if let Some(sni) = &options.sni {
        add("sni", sni);
    }
    if !options.headers.is_empty() {
        add("headers", &options.headers.join("\n"));
    }
    parameters
}

/// A server that the decision may choose.
struct ServerCandidate<'a> {
    name: String,
    admin: &'a Listener,
    port: u64,
    /// It is connected to with mTLS.
    mutual: bool,
}

/// The sidecars behind the decision's targets: of each local pod, and of the first one of each remote group.
async fn targets<'a>(installation: &'a Installation, own: &'a Cluster, explained: &Value) -> Vec<ServerCandidate<'a>> {
    let decision = &explained["decision"];
    let service = decision["service"].as_str().unwrap_or_default();
    let port = decision["port"].as_u64().unwrap_or_default();
    let tiers = decision["outcome"]["tiers"].as_array().into_iter().flatten();
    let targets = tiers.flat_map(|tier| tier["targets"].as_array().into_iter().flatten());
    let mutual =
        |target: &Value| target["expected"].as_array().map_or(target["expected"].is_string(), |ids| !ids.is_empty());
    let mut candidates = Vec::new();
    for target in targets {
        let found = match target["target"].as_str() {
            Some("local") => target["endpoint"].as_str().and_then(|name| Some((own, own.pod(service, name)?))),
            Some("remote") => remote_pod(installation, service, target).await,
            _ => None,
        };
        if let Some((cluster, pod)) = found
            && let Some(sidecar) = &pod.sidecar
        {
            let name = format!("{}/{}", cluster.name, pod.name);
            candidates.push(ServerCandidate { name, admin: &sidecar.admin, port, mutual: mutual(target) });
        }
        if candidates.len() == SERVERS_MAX {
            break;
        }
    }
    candidates
}

/// A pod of a remote group.
async fn remote_pod<'a>(
    installation: &'a Installation,
    service: &str,
    target: &Value,
) -> Option<(&'a Cluster, &'a Pod)> {
    let (name, group) = (target["cluster"].as_str()?, &target["group"]);
    let cluster = installation.clusters.iter().find(|cluster| cluster.name == name)?;
    let behind = installation.pods_behind(cluster, service).await;
    let pods = behind.iter().filter_map(|name| cluster.pod(service, name));
    let labels = group["labels"].as_object();
    let mut of_group = pods.filter(|pod| {
        let labelled =
            labels.into_iter().flatten().all(|(key, value)| value.as_str() == pod.labels.get(key).map(String::as_str));
        group["service_account"].as_str() == Some(&pod.service_account) && labelled
    });
    Some((cluster, of_group.next()?))
}

async fn ask(
    from: &Proxy<'_>,
    candidate: &ServerCandidate<'_>,
    destination: &RequestDestination,
    options: &Explain,
) -> ServerAuthorization {
    let peer = if candidate.mutual { from.identity.as_str() } else { "" };
    let mut path =
        format!("/debug/authorize?port={}&peer={}&host={}", candidate.port, escape(peer), escape(&destination.host));
    path.push_str(&request(options));
    path.push_str(transport(destination));
    let answer = candidate.admin.get_json(&path, ADMIN_TIMEOUT).await.map_err(|error| error.to_string());
    ServerAuthorization { role: "server", name: candidate.name.clone(), answer }
}

async fn gateways(cluster: &Cluster) -> serde_json::Map<String, Value> {
    let mut gateways = serde_json::Map::new();
    for gateway in &cluster.gateways {
        let paths = match gateway.admin.get_json("/debug/paths", ADMIN_TIMEOUT).await {
            Ok(paths) => paths,
            Err(error) => json!({"error": format!("{error:#}")}),
        };
        gateways.insert(format!("{}/{}", cluster.name, gateway.name), paths);
    }
    gateways
}
