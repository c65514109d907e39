//! The `egress` listeners of a Sidecar.

use federation_crds::istio::sidecar as crd;
use mesh::model::{EgressHost, HostPattern, Namespace};

use crate::compile::istio::traffic::objects::Notes;
use crate::finding::codes;
use crate::resolve::hosts::Hosts;

/// The hosts for the workloads of `namespace`, which is what `.` stands for, also in the root namespace's Sidecar.
pub(super) fn egress_hosts(
    listeners: &[crd::EgressListener],
    namespace: &Namespace,
    known: &Hosts<'_>,
    notes: &mut Notes<'_>,
) -> Vec<EgressHost> {
    let mut hosts = Vec::new();
    for (index, listener) in listeners.iter().enumerate() {
        let path = format!("spec.egress[{index}]");
        if !listener.bind.is_empty() {
            let hint = "remove the field: outgoing traffic is captured regardless of its address";
            notes.add(codes::WITHOUT_EFFECT, format!("{path}.bind"), "has no effect in Isthmus", hint);
        }
        if listener.capture_mode == crd::CaptureMode::None {
            let hint = "remove the field: outgoing traffic is always captured";
            notes.add(codes::WITHOUT_EFFECT, format!("{path}.captureMode"), "NONE has no effect in Isthmus", hint);
        }
        if listener.port.as_ref().is_some_and(|port| !port.protocol.is_empty()) {
            let hint = "remove the field: the protocol comes from each host's own port";
            notes.add(codes::WITHOUT_EFFECT, format!("{path}.port.protocol"), "has no effect in Isthmus", hint);
        }
        let number = listener.port.as_ref().and_then(|port| u16::try_from(port.number).ok());
        let mut listed = Vec::new();
        let mut except = Vec::new();
        // `~/*` is how a Sidecar lists nothing. It takes nothing away from the hosts beside it.
        for (inner, text) in listener.hosts.iter().enumerate().filter(|(_, text)| *text != "~/*") {
            let list = if text.starts_with('~') { &mut except } else { &mut listed };
            // Services are known by their canonical name, and ServiceEntries by the name that they have.
            let written = text.trim_start_matches('~');
            let canonical = known.canonical(written);
            match egress_host(written, namespace) {
                Ok(host) => list.push(host),
                Err(why) => notes.not_compiled(format!("{path}.hosts[{inner}]"), why),
            }
            list.extend((canonical != written).then(|| egress_host(&canonical, namespace).ok()).flatten());
        }
        let port = number.filter(|port| *port > 0);
        // A listener that lists nothing still keeps its port from the listener without a port.
        if listed.is_empty() && port.is_some() {
            listed.extend(egress_host("*/*", namespace));
            except.clone_from(&listed);
        }
        hosts.extend(listed.into_iter().map(|host| EgressHost { port, except: except.clone(), ..host }));
    }
    hosts
}

/// `<namespace>/<host>`, at every port.
fn egress_host(text: &str, own: &Namespace) -> Result<EgressHost, String> {
    let (namespace, host) =
        text.split_once('/').ok_or_else(|| format!("invalid value {text:?}: expected <namespace>/<host>"))?;
    let namespace = match namespace {
        "" | "*" => None,
        "." => Some(own.clone()),
        other => Some(Namespace::new(other).map_err(|error| error.to_string())?),
    };
    let host: HostPattern = host.parse().map_err(|error: mesh::model::HostPatternError| error.to_string())?;
    Ok(EgressHost { namespace, host, port: None, except: Vec::new() })
}
