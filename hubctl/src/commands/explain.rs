//! `hubctl explain`: the decision that a proxy would make now, the policy verdicts of the chosen servers, and the paths
//! of the cluster's gateways.

mod destination;
mod name;
pub(in crate::commands) mod report;
mod scope;
mod unmeshed;

use std::collections::BTreeMap;

use admin_api::agent::GetMembership;
use admin_api::gateway::{AuthorizeUnmeshed, GetPaths, GetView};
use admin_api::proxy::{self, Decision, RemoteTarget, RequestQuery, Target};
use admin_api::sidecar::Authorize;
use admin_api::{Answer, Failure, Raw};
use anyhow::{Context as _, Result};
use hint::Hint;
use mesh::CollectTree as _;
use mesh::model::SYSTEM_NAMESPACE;
use serde_json::{Value, json};

use super::proxy::ADMIN_TIMEOUT;
use crate::cli::Explain;
use crate::context::Context;
use crate::installation::{Cluster, Installation, Listener, Pod, Proxy, UnmeshedPod};
use crate::output;
use destination::RequestDestination;
use report::{GatewayPaths, ServerAuthorization};
use unmeshed::UnmeshedClient;

/// The most servers that are queried.
const SERVERS_MAX: usize = 4;

pub(super) async fn run(context: &Context, options: Explain) -> Result<u8> {
    let installation = context.installation().await?;
    if let Some(name) = &options.name {
        return name::run(context, &installation, name, &options).await;
    }
    let explained = Box::pin(explain(&installation, options)).await?;
    if context.output.is_document() {
        output::document(context.output, &explained.document())?;
    } else {
        output::text(&explained.text()?)?;
    }
    Ok(0)
}

/// What the proxies say about one request.
pub(super) struct Explained {
    caller: String,
    /// The SPIFFE ID that servers authenticate.
    identity: String,
    to: String,
    answer: Raw<Answer<proxy::Explanation>>,
    explanation: proxy::Explanation,
    /// The details of a caller without a sidecar; `None` for any other caller.
    client: Option<UnmeshedClient>,
    servers: Vec<ServerAuthorization>,
    gateways: GatewayPaths,
    /// The scope of the caller's cluster, which hides the services outside it.
    scope: Option<mesh::model::Scope>,
    /// Other clusters deny this caller, even those whose proxies cannot be asked.
    is_outside_scope: bool,
    /// The scope hides the service, and `explanation` says so in place of the proxy's reason.
    is_service_hidden: bool,
}

impl Explained {
    pub(super) fn document(&self) -> Value {
        let Self { caller, to, answer, servers, gateways, .. } = self;
        let servers: BTreeMap<&str, Value> = servers.iter().map(|it| (it.name.as_str(), it.document())).collect_tree();
        let mut document =
            json!({"from": caller, "to": to, "decision": answer, "servers": servers, "gateways": gateways});
        document["callerIdentity"] = json!(self.identity);

        if self.is_service_hidden {
            document["decision"]["because"] = json!(self.explanation.because);
        }
        if let Some(client) = &self.client {
            document["unmeshedClient"] = client.document();
        }
        if let Some(scope) = &self.scope {
            document["scope"] = json!(scope);
            document["callerOutsideScope"] = json!(self.is_outside_scope);
        }
        document
    }

    pub(super) fn text(&self) -> Result<String> {
        let verdict =
            if self.is_outside_scope { "other clusters deny this caller, which is outside may-call-as: " } else { "" };
        let scope = self.scope.as_ref().map(|scope| format!("scope     {verdict}{scope}\n")).unwrap_or_default();
        let client = self.client.as_ref().map(UnmeshedClient::render).unwrap_or_default();
        let is_denied = self.servers.iter().any(ServerAuthorization::denies_caller);
        let identity = if is_denied { format!("identity  {}\n", self.identity) } else { String::new() };

        let report = report::render(&self.caller, &client, &self.explanation, &self.servers, &self.gateways)?;
        Ok(report + &identity + &scope)
    }
}

/// Explains the request from `--from` to `--to`.
pub(super) async fn explain(installation: &Installation, options: Explain) -> Result<Explained> {
    let (Some(caller), Some(to)) = (options.from.clone(), options.to.clone()) else {
        return Err(Hint::error("nothing to explain", "pass --from and --to, or --name"));
    };
    let caller_pod = match installation.proxy(&caller) {
        Ok(proxy) => Caller::Proxy(proxy),
        Err(error) => Caller::Unmeshed(installation.unmeshed_pod(&caller).await?.ok_or(error)?),
    };
    let is_edge = matches!(&caller_pod, Caller::Proxy(proxy) if proxy.edge);
    let destination = RequestDestination::parse(installation, is_edge, &to)?;
    let options = Explain { path: options.path.clone().or_else(|| destination.path.clone()), ..options };
    let query = request(&destination, &options);

    let Routed { from, answer, client, claim } = route(caller_pod, &caller, &query).await?;
    // A response that cannot be read is still printed with `-o json`.
    let mut explained = match answer.read() {
        Ok(Answer::Failure(Failure { error, hint })) => {
            let hint = hint.as_deref().filter(|_| from.edge).unwrap_or("see hubctl explain --help");
            return Err(Hint::error(error, hint));
        }
        Ok(Answer::Document(explained)) => explained,
        Err(_) => proxy::Explanation::default(),
    };
    let mut servers = Vec::new();
    if let Some(admission) = explained.admission.clone() {
        servers.push(ServerAuthorization {
            role: "gateway",
            name: caller.clone(),
            answer: Ok(admission.into_answer()),
        });
    }
    let decision = explained.decision.read().unwrap_or_default();

    let targets = targets(installation, from.cluster, &decision).await;
    let reports = Reports { home: explained.home.as_deref(), claim: claim.as_deref() };
    // Several at once, so that the timeouts of stalled servers do not add up.
    for some in targets.chunks(16) {
        let asked = some.iter().map(|target| ask(&from, target, &query, reports));
        servers.extend(futures_util::future::join_all(asked).await);
    }

    let (gateways, membership) =
        tokio::join!(gateways(from.cluster), from.cluster.agent.get_document(&GetMembership, ADMIN_TIMEOUT));
    let scope = membership.ok().and_then(|it| it.scope);
    let is_outside_scope =
        scope.as_ref().zip(from.identity.parse().ok()).is_some_and(|(it, id)| !it.allows_caller(&id));
    let is_service_hidden =
        scope.as_ref().is_some_and(|it| scope::name_as_reason(it, &from.cluster.name, &mut explained));

    Ok(Explained {
        caller,
        identity: from.identity,
        to,
        answer,
        explanation: explained,
        client,
        servers,
        gateways,
        scope,
        is_outside_scope,
        is_service_hidden,
    })
}

/// The source of the explained call: a proxy, or a pod without a sidecar.
enum Caller<'a> {
    Proxy(Proxy<'a>),
    Unmeshed(UnmeshedPod<'a>),
}

/// The routing decision on a call.
struct Routed<'a> {
    /// The proxy that made the decision. Servers authenticate this proxy's identity.
    from: Proxy<'a>,
    answer: Raw<Answer<proxy::Explanation>>,
    /// The details of the calling pod if it has no sidecar, in which case `from` is a gateway.
    client: Option<UnmeshedClient>,
    /// The claim with which the gateway identifies an unmeshed caller to servers.
    claim: Option<String>,
}

async fn route<'a>(caller: Caller<'a>, name: &str, query: &RequestQuery) -> Result<Routed<'a>> {
    match caller {
        Caller::Proxy(from) => {
            let answer = from.admin.get_raw(&proxy::Explain(query.clone()), ADMIN_TIMEOUT).await;
            let answer = answer.with_context(|| format!("the proxy of {name} returned no explanation"))?;
            Ok(Routed { from, answer, client: None, claim: None })
        }
        Caller::Unmeshed(pod) => {
            let verdict = unmeshed::ask_gateway(&pod, query).await?;
            let identity = pod.cluster.identity(SYSTEM_NAMESPACE, "gateway");
            Ok(Routed {
                from: Proxy { cluster: pod.cluster, admin: &verdict.gateway.admin, edge: false, identity },
                client: Some(UnmeshedClient::new(&pod, &verdict)),
                answer: Raw::new(&Answer::Document(verdict.answer.route)),
                claim: verdict.answer.claim,
            })
        }
    }
}

/// The request that the options describe.
fn request(destination: &RequestDestination, options: &Explain) -> RequestQuery {
    RequestQuery {
        host: destination.host.clone(),
        port: Some(destination.port),
        method: options.method.clone(),
        path: options.path.clone(),
        sni: options.sni.clone(),
        headers: (!options.headers.is_empty()).then(|| options.headers.join("\n")),
        udp: destination.udp,
        ..RequestQuery::default()
    }
}

/// A server that the decision may choose.
struct ServerCandidate<'a> {
    name: String,
    admin: &'a Listener,
    port: u16,
    /// It is connected to with mTLS.
    mutual: bool,
    /// Whether the server is in a different cluster from the caller.
    is_remote: bool,
    /// The `<namespace>/<name>` of a server without a sidecar. `admin` then belongs to a gateway that serves it.
    unmeshed: Option<String>,
}

/// What the caller's proxy tells servers in addition to the request.
#[derive(Clone, Copy)]
struct Reports<'a> {
    /// The value of `x-isthmus-home`, which is sent only to servers in other clusters.
    home: Option<&'a str>,
    /// The value of `x-isthmus-client-pod`.
    claim: Option<&'a str>,
}

/// Returns the proxies that authorize calls to the decision's targets: one for each local pod, and one for the first
/// pod of each remote group.
async fn targets<'a>(
    installation: &'a Installation,
    own: &'a Cluster,
    decision: &Decision,
) -> Vec<ServerCandidate<'a>> {
    let service = decision.service.as_deref().unwrap_or_default();
    let mut candidates = Vec::new();

    for target in decision.targets() {
        let (found, mutual) = match target {
            Target::Local(local) => (own.pod(service, &local.endpoint).map(|pod| (own, pod)), local.expected.is_some()),
            Target::Remote(remote) if remote.unmeshed => {
                candidates.extend(unmeshed_server(installation, decision, remote).await);
                (None, true)
            }
            Target::Remote(remote) => (remote_pod(installation, service, remote).await, !remote.expected.is_empty()),
            Target::Named(_) | Target::Unknown { .. } => continue,
        };
        if let Some((cluster, pod)) = found
            && let Some(sidecar) = &pod.sidecar
        {
            let name = format!("{}/{}", cluster.name, pod.name);
            let is_remote = cluster.name != own.name;
            let admin = &sidecar.admin;
            let port = decision.port;
            candidates.push(ServerCandidate { name, admin, port, mutual, is_remote, unmeshed: None });
        }
        if candidates.len() == SERVERS_MAX {
            break;
        }
    }
    candidates
}

/// Finds a server in a remote group without sidecars, and a gateway that applies the server's policies.
async fn unmeshed_server<'a>(
    installation: &'a Installation,
    decision: &Decision,
    target: &RemoteTarget,
) -> Option<ServerCandidate<'a>> {
    let cluster = installation.clusters.iter().find(|cluster| cluster.name == target.cluster)?;
    let service = decision.service.as_deref()?;

    for gateway in &cluster.gateways {
        let Ok(view) = gateway.admin.get_document(&GetView, ADMIN_TIMEOUT).await else { continue };
        let endpoints = view.read().ok()?.services.get(service)?.endpoints.clone();
        let endpoint = endpoints.into_iter().find(|endpoint| {
            let labelled = target.group.labels.iter().all(|(key, value)| endpoint.labels.get(key) == Some(value));
            labelled && endpoint.unmeshed_identity.as_ref().is_some_and(|it| target.expected.contains(it))
        })?;
        return Some(ServerCandidate {
            name: format!("{}/{}", cluster.name, endpoint.name),
            admin: &gateway.admin,
            port: decision.port,
            mutual: true,
            is_remote: true,
            unmeshed: Some(format!("{}/{}", service.split('/').next()?, endpoint.name)),
        });
    }
    None
}

/// A pod of a remote group.
async fn remote_pod<'a>(
    installation: &'a Installation,
    service: &str,
    target: &RemoteTarget,
) -> Option<(&'a Cluster, &'a Pod)> {
    let cluster = installation.clusters.iter().find(|cluster| cluster.name == target.cluster)?;
    let behind = installation.pods_behind(cluster, service).await;
    let pod = behind.iter().filter_map(|name| cluster.pod(service, name)).find(|pod| {
        let labelled = target.group.labels.iter().all(|(key, value)| pod.labels.get(key) == Some(value));
        target.group.service_account == pod.service_account && labelled
    });
    Some((cluster, pod?))
}

/// Asks a server for its verdict.
async fn ask(
    from: &Proxy<'_>,
    candidate: &ServerCandidate<'_>,
    request: &RequestQuery,
    Reports { home, claim }: Reports<'_>,
) -> ServerAuthorization {
    let peer = candidate.mutual.then(|| from.identity.clone());
    let mut headers = if from.edge { Some(headers_after_gateway(request)) } else { request.headers.clone() };
    if let Some(home) = home.filter(|_| candidate.is_remote) {
        headers.get_or_insert_default().push_str(&format!("\nx-isthmus-home: {home}"));
    }
    if let Some(claim) = claim {
        headers.get_or_insert_default().push_str(&format!("\nx-isthmus-client-pod: {claim}"));
    }

    let request = RequestQuery { port: Some(candidate.port), peer, headers, ..request.clone() };
    let answer = match candidate.unmeshed.clone() {
        Some(pod) => candidate.admin.get_raw(&AuthorizeUnmeshed { pod, request }, ADMIN_TIMEOUT).await,
        None => candidate.admin.get_raw(&Authorize(request), ADMIN_TIMEOUT).await,
    };
    let answer = answer.map_err(|error| error.to_string());
    ServerAuthorization { role: "server", name: candidate.name.clone(), answer }
}

/// The headers with those that a gateway adds. The last address of `x-forwarded-for` stands for the gateway's client.
fn headers_after_gateway(request: &RequestQuery) -> String {
    let given = request.headers.as_deref().unwrap_or_default();
    let mut fields = given.lines().filter_map(|line| line.split_once(':'));
    let forwarded = fields.rfind(|(name, _)| name.eq_ignore_ascii_case("x-forwarded-for"));
    let client = forwarded.and_then(|(_, list)| list.rsplit(',').next()).unwrap_or("0.0.0.0");
    format!("{given}\nx-isthmus-gateway: http\nx-envoy-external-address: {client}")
}

async fn gateways(cluster: &Cluster) -> GatewayPaths {
    let mut gateways = Vec::new();
    for gateway in &cluster.gateways {
        let paths = match gateway.admin.get_raw(&GetPaths::default(), ADMIN_TIMEOUT).await {
            Ok(paths) => paths.into_answer(),
            Err(error) => Raw::new(&Answer::Failure(Failure { error: format!("{error:#}"), hint: None })),
        };
        gateways.push((format!("{}/{}", cluster.name, gateway.name), paths));
    }
    gateways.into_iter().collect()
}
