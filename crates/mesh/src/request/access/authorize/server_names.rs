//! `connection.sni` of mesh mTLS.
//!
//! Istio opens connections for each destination, and names it in the SNI. Here all destinations at a pod share a connection,
//! so the server derives the name. The client reports only a name that cannot be derived.

use std::borrow::Cow;
use std::sync::Arc;

use crate::model::{Listener, Server, ServerTlsMode, ServiceName, View, Workload, WorkloadPort};
use crate::request::RouteDecision;

/// The name that a client's proxy reports: `tls.sni` of the DestinationRule, or Istio's name of a subset.
pub fn reported_server_name<'a>(view: &View, decision: &'a RouteDecision) -> Option<Cow<'a, str>> {
    if let Some(name) = &decision.policy.mesh_sni {
        return Some(name.into());
    }
    let subset = decision.subset.as_deref()?;
    Some(istio_name(view.workload.as_deref()?, decision.service.as_ref()?, decision.port, subset).into())
}

/// The names that a mesh peer may have used for a port of a sidecar. `authority` is that of its request or flow.
pub fn server_names_at_sidecar(
    workload: &Workload,
    port: &WorkloadPort,
    authority: &str,
    reported: Option<&str>,
) -> Arc<[String]> {
    if let Some(name) = reported {
        return [name.to_owned()].into();
    }
    let host = workload.parse_host(authority.rsplit_once(':').map_or(authority, |(host, _)| host));
    let named = host.service().filter(|service| port.services.contains(*service));
    let mut names = Vec::new();
    for service in port.services.iter().filter(|service| named.is_none_or(|named| named == *service)) {
        names.extend(port.service_ports.iter().map(|number| istio_name(workload, service, *number, "")));
    }
    // Istio sends no SNI to a port without a Service.
    if names.is_empty() { [String::new()].into() } else { names.into() }
}

/// The names that a mesh peer may have used at a gateway; `None` if the listener has no `ISTIO_MUTUAL` server. `host` is that
/// of a request. In Istio the SNI selects the server, so a reported name counts only for the hosts of its server.
pub fn server_names_at_gateway(
    listener: &Listener,
    host: Option<&str>,
    reported: Option<&str>,
) -> Option<Arc<[String]>> {
    let mut servers = listener.servers.iter().filter(|server| is_mesh(server)).peekable();
    servers.peek()?;
    let Some(host) = host else {
        let hosts = servers.flat_map(|server| &server.hosts).map(|own| &own.host);
        let names: Option<_> = hosts.map(|host| (!host.is_wildcard()).then(|| host.to_string())).collect();
        return Some(names.unwrap_or_default());
    };
    let server_of = |name: &str| mesh_server(listener, name).map(Arc::as_ptr);
    let reported = reported.filter(|name| server_of(name) == server_of(host));
    Some([reported.unwrap_or(host).to_owned()].into())
}

/// The server that an SNI selects, if it has the mode `ISTIO_MUTUAL`.
pub fn mesh_server<'a>(listener: &'a Listener, name: &str) -> Option<&'a Arc<Server>> {
    listener.servers_for(name).map(|found| found.server).next().filter(|server| is_mesh(server))
}

fn is_mesh(server: &Server) -> bool {
    server.tls.as_ref().is_some_and(|tls| tls.mode == ServerTlsMode::IstioMutual)
}

fn istio_name(workload: &Workload, service: &ServiceName, port: u16, subset: &str) -> String {
    let name = service.name();
    if service.is_service_entry() {
        return format!("outbound_.{port}_.{subset}_.{name}");
    }
    let domain = workload.config.cluster_domain.as_deref().unwrap_or("cluster.local");
    format!("outbound_.{port}_.{subset}_.{name}.{}.svc.{domain}", service.namespace())
}
