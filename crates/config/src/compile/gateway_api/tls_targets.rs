//! What the target of a BackendTLSPolicy stands for.

use federation_crds::gateway_api::BackendTarget;
use federation_crds::{Kind, Manifest};
use mesh::model::{Namespace, ServiceName};

use super::problem::Problem;
use crate::object::key;
use crate::resolve::Resolved;

/// The ports of a target, in the order of precedence.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Ports {
    One(u16),
    All,
    /// It is unknown which ports are meant, so none may be used in plain text.
    Unknown,
}

pub(super) struct Targeted {
    /// The Service, or the hosts of the ServiceEntry. With a wrong kind, all that the name could mean.
    pub(super) backends: Vec<ServiceName>,
    pub(super) ports: Result<Ports, Problem>,
}

pub(super) fn resolve(resolved: &Resolved<'_>, namespace: &Namespace, to: &BackendTarget, path: &str) -> Targeted {
    let kind = Kind::find(&to.group, &to.kind);
    let service =
        ServiceName::new(namespace.clone(), to.name.as_str()).ok().filter(|_| kind != Some(Kind::ServiceEntry));
    let entry = resolved.object(&key(Kind::ServiceEntry, namespace.as_str(), &to.name)).and_then(|it| match it {
        Manifest::ServiceEntry(entry) if kind != Some(Kind::Service) => Some(&entry.spec),
        _ => None,
    });
    let ports = match kind {
        Some(Kind::Service) => {
            let found = service.as_ref().and_then(|name| resolved.services().get(name));
            select(found.map(|it| it.ports.iter().map(|port| (&port.name, Some(port.number)))), to, path)
        }
        Some(Kind::ServiceEntry) => {
            select(entry.map(|it| it.ports.iter().map(|port| (&port.name, port.number.try_into().ok()))), to, path)
        }
        _ => {
            let hint = "set group: \"\" and kind: Service, or group: networking.istio.io and kind: ServiceEntry";
            Err(Problem::new("Invalid", path, "the target must be a Service or a ServiceEntry", hint))
        }
    };
    // A route names the host, so that is an easy mistake in a policy.
    let hosts =
        entry.map_or(std::slice::from_ref(&to.name), |it| &it.hosts).iter().filter_map(|host| host.parse().ok());
    let hosts = hosts.map(|host| ServiceName::of_service_entry(namespace.clone(), &host));
    Targeted {
        backends: service.into_iter().chain(hosts.filter(|it| entry.is_some() || it.is_service_entry())).collect(),
        ports,
    }
}

/// `ports` are the names and numbers of the target, if it exists.
fn select<'a>(
    ports: Option<impl Iterator<Item = (&'a String, Option<u16>)>>,
    to: &BackendTarget,
    path: &str,
) -> Result<Ports, Problem> {
    let not_found =
        |what: &str, hint| Problem::new("TargetNotFound", path, format!("{} {} {what}", to.kind, to.name), hint);
    let mut ports = ports.ok_or_else(|| not_found("not found", "check the name"))?;
    let Some(section) = &to.section_name else { return Ok(Ports::All) };
    let number = ports.find(|(name, _)| *name == section).and_then(|(_, number)| number);
    number.map(Ports::One).ok_or_else(|| not_found(&format!("has no port {section:?}"), "use the name of a port"))
}
