//! Decides whether a fact is accepted.

use std::net::IpAddr;
use std::sync::Arc;

use api::hub::{Key, Kind, Resource};
use api::trust::{Bundle, Export, GatewaySet, Signed};
use hub_client::SignedBundle;
use identity::{SignedPayload, TrustBundle, verify_signed};
use mesh::model::is_marker;
use mesh::model::{
    ClusterExport, ClusterName, EVERY_CLUSTER, ExportedRoute, Group, HASHED_PODS_MAX, Namespace, RELAY_CLIENTS_MAX,
    RELAYS_MAX, SPLITS_MAX, ServiceName, TrustDomain,
};
use prost::Message;

use super::succession::{Lineage, fingerprints};
use super::{AcceptancePolicy, AcceptedFact, AcceptedFacts, AcceptedMember, FactKind, FactRefusal, Reason};
use crate::config::is_host_port;
use crate::exports::{MAX_GROUPS, MAX_PODS, MAX_TARGET_PORTS};

/// Ports of one export.
const MAX_PORTS: usize = 64;
/// The longest session affinity, in seconds (Kubernetes: a day).
const MAX_AFFINITY: u32 = 86_400;
/// Bytes in the name of a network or of a traffic distribution.
const MAX_NAME: usize = 63;
/// Enough for the kind, namespace, name and field of a rule.
const MAX_ROUTING_NAME: usize = 512;
/// Gateways of one cluster.
const MAX_GATEWAYS: usize = 64;
/// Roots in one bundle.
const MAX_ROOTS: usize = 16;

/// Accepts a resource of the hub or returns why not. Resources that are no signed facts of another cluster change
/// nothing. A member is copied only if it changes and somebody else holds it, so that thousands of known facts cost
/// little.
pub fn accept(accepted: &mut AcceptedFacts, policy: &AcceptancePolicy, resource: &Resource) -> Result<(), FactRefusal> {
    let Some((kind, key)) = fact_key(resource.key.as_ref()) else { return Ok(()) };
    let refuse = |reason| FactRefusal { kind, cluster: key.cluster.clone(), name: key.name.clone(), reason };
    let cluster: ClusterName = key.cluster.parse().map_err(|error| refuse(malformed(&error)))?;
    if cluster == policy.own {
        return Ok(());
    }
    let signed = Signed::decode(resource.value.as_slice()).map_err(|error| refuse(malformed(&error)))?;
    if signed.kind != kind.as_str() {
        return Err(refuse(Reason::KeyMismatch));
    }
    let done = match kind {
        FactKind::Scope => Ok(()),
        FactKind::Bundle => accept_bundle(accepted, policy, cluster, signed),
        FactKind::Gateways | FactKind::Export => match accepted.members.get_mut(&cluster) {
            None => Err(Reason::UnknownCluster),
            Some(member) if kind == FactKind::Gateways => accept_gateways(member, &cluster, signed),
            Some(member) => accept_export(member, key, &cluster, signed),
        },
    };
    done.map_err(refuse)
}

/// Withdraws a fact. The fact is no longer in effect, but its serial is remembered.
pub fn withdraw(accepted: &mut AcceptedFacts, key: &Key) {
    let Some((kind, key)) = fact_key(Some(key)) else { return };
    let member = key.cluster.parse().ok().and_then(|cluster: ClusterName| accepted.members.get_mut(&cluster));
    let Some(member) = member.map(Arc::make_mut) else { return };
    match kind {
        FactKind::Scope => {}
        FactKind::Bundle => member.bundle.present = false,
        FactKind::Gateways => member.gateways.iter_mut().for_each(|fact| fact.present = false),
        FactKind::Export => {
            let name: Option<ServiceName> = key.name.parse().ok();
            let fact = name.and_then(|name| member.exports.get_mut(&name));
            fact.into_iter().for_each(|fact| *fact = AcceptedFact::withdrawn(fact.value.serial));
        }
    }
}

fn fact_key(key: Option<&Key>) -> Option<(FactKind, &Key)> {
    let key = key?;
    match key.kind() {
        Kind::Bundle => Some((FactKind::Bundle, key)),
        Kind::Gateways => Some((FactKind::Gateways, key)),
        Kind::Export if !is_marker(&key.name) => Some((FactKind::Export, key)),
        _ => None,
    }
}

fn accept_bundle(
    accepted: &mut AcceptedFacts,
    policy: &AcceptancePolicy,
    cluster: ClusterName,
    signed: Signed,
) -> Result<(), Reason> {
    if let Some(known) = accepted.members.get_mut(&cluster)
        && known.bundle.signed.payload == signed.payload
    {
        if !known.bundle.present {
            Arc::make_mut(known).bundle.present = true;
        }
        return Ok(());
    }
    let bundle = Bundle::decode(signed.payload.as_slice()).map_err(|error| malformed(&error))?;
    if bundle.cluster != cluster.as_str() {
        return Err(Reason::KeyMismatch);
    }
    let trust = parse_bundle(&bundle)?;
    let parts = signed_parts(&signed);
    let offered = SignedBundle::decode(&signed.encode_to_vec()).ok_or_else(|| malformed(&"it is not a bundle"))?;
    let lineage = Lineage::of(&offered);
    let mut seen = accepted.members.get(&cluster).map(|known| fingerprints(&known.trust)).unwrap_or_default();
    seen.extend(accepted.retired.get(&cluster).into_iter().flatten().cloned());
    let begins_anew = lineage.begins_anew(&seen, policy.fingerprints.get(&cluster));
    let mut earlier = lineage.endorsers.clone();
    match accepted.members.get_mut(&cluster).filter(|_| !begins_anew) {
        Some(known) => {
            check_serial(bundle.serial, known.bundle.value.serial)?;
            if known.trust.trust_domain() != trust.trust_domain() {
                return Err(Reason::TrustDomainChanged);
            }
            if let Err(error) = verify_signed(&parts, &known.trust)
                && !offered.follows(&known.trust)
            {
                return Err(Reason::Signature(error));
            }
            earlier.extend(seen);
            let known = Arc::make_mut(known);
            known.bundle = AcceptedFact { signed, value: bundle, present: true };
            known.trust = trust;
        }
        None => {
            check_new_member(accepted, policy, &cluster, &trust, &lineage)?;
            verify_signed(&parts, &trust).map_err(Reason::Signature)?;
            let bundle = AcceptedFact { signed, value: bundle, present: true };
            let member = AcceptedMember { bundle, trust, gateways: None, exports: Default::default(), scope: None };
            accepted.members.insert(cluster.clone(), Arc::new(member));
        }
    }
    for root in earlier.difference(&lineage.roots) {
        accepted.retired.entry(cluster.clone()).or_default().insert(root.clone());
    }
    Ok(())
}

/// Reads a bundle's roots.
pub(super) fn parse_bundle(bundle: &Bundle) -> Result<TrustBundle, Reason> {
    if bundle.roots.len() > MAX_ROOTS {
        return Err(Reason::Malformed(format!("it has more than {MAX_ROOTS} roots")));
    }
    let trust_domain: TrustDomain = bundle.trust_domain.parse().map_err(|error| malformed(&error))?;
    let roots = bundle.roots.iter().map(|der| der.clone().into()).collect();
    TrustBundle::new(trust_domain, bundle.serial, roots).map_err(|error| malformed(&error))
}

/// The rules for a cluster that was not known before, or with another CA.
fn check_new_member(
    accepted: &AcceptedFacts,
    policy: &AcceptancePolicy,
    cluster: &ClusterName,
    trust: &TrustBundle,
    lineage: &Lineage,
) -> Result<(), Reason> {
    let trust_domain = trust.trust_domain();
    let taken =
        accepted.members.iter().any(|(name, member)| name != cluster && member.trust.trust_domain() == trust_domain);
    if taken || policy.reserved.contains(trust_domain) {
        return Err(Reason::TrustDomain(trust_domain.to_string()));
    }
    if !policy.manual && !accepted.members.contains_key(cluster) {
        return Ok(());
    }
    if lineage.is_accepted_by(policy.fingerprints.get(cluster)) {
        return Ok(());
    }
    Err(Reason::NotAccepted(lineage.roots.iter().cloned().collect::<Vec<_>>().join(" ")))
}

fn accept_gateways(member: &mut Arc<AcceptedMember>, cluster: &ClusterName, signed: Signed) -> Result<(), Reason> {
    if let Some(current) = member.gateways.as_ref().filter(|current| current.signed.payload == signed.payload) {
        if !current.present {
            Arc::make_mut(member).gateways.iter_mut().for_each(|fact| fact.present = true);
        }
        return Ok(());
    }
    verify_signed(&signed_parts(&signed), &member.trust).map_err(Reason::Signature)?;
    let value = GatewaySet::decode(signed.payload.as_slice()).map_err(|error| malformed(&error))?;
    if value.cluster != cluster.as_str() {
        return Err(Reason::KeyMismatch);
    }
    if value.gateways.len() + value.outbound_gateways.len() > MAX_GATEWAYS {
        return Err(Reason::Malformed(format!("it lists more than {MAX_GATEWAYS} gateways")));
    }
    let named_clients = value.relay_for.iter().filter(|name| *name != EVERY_CLUSTER);
    if value.relays.len() > RELAYS_MAX || named_clients.count() > RELAY_CLIENTS_MAX {
        return Err(Reason::Malformed(format!(
            "it lists more than {RELAYS_MAX} relays or {RELAY_CLIENTS_MAX} clients"
        )));
    }
    let over_tcp = value.gateways.iter().map(|gateway| &gateway.tcp_address).filter(|address| !address.is_empty());
    let mut addresses = value.gateways.iter().map(|gateway| &gateway.quic_address).chain(over_tcp);
    if let Some(bad) = addresses.find(|address| !is_host_port(address)) {
        return Err(Reason::Malformed(format!("the address {bad:?} is not host:port")));
    }
    if let Some(current) = &member.gateways {
        check_serial(value.serial, current.value.serial)?;
    }
    Arc::make_mut(member).gateways = Some(AcceptedFact { signed, value, present: true });
    Ok(())
}

fn accept_export(
    member: &mut Arc<AcceptedMember>,
    key: &Key,
    cluster: &ClusterName,
    signed: Signed,
) -> Result<(), Reason> {
    let name: ServiceName = key.name.parse().map_err(|error| malformed(&error))?;
    if member.exports.get(&name).is_some_and(|current| current.present && current.signed.payload == signed.payload) {
        return Ok(());
    }

    verify_signed(&signed_parts(&signed), &member.trust).map_err(Reason::Signature)?;
    let value = Export::decode(signed.payload.as_slice()).map_err(|error| malformed(&error))?;
    if value.cluster != cluster.as_str() || value.namespace != name.namespace().as_str() || value.name != name.name() {
        return Err(Reason::KeyMismatch);
    }
    check_export(&value)?;

    match member.exports.get(&name) {
        // A withdrawn export may return with the same serial, because the hub may only have hidden it.
        Some(known) if !known.present && known.value.serial == value.serial => {}
        Some(known) => check_serial(value.serial, known.value.serial)?,
        None => {}
    }
    if value.serial < member.export_floor() {
        return Err(Reason::Replayed { serial: value.serial, seen: member.export_floor() });
    }

    if value.routes.iter().any(|route| !route.hash_key.is_empty() && ExportedRoute::from(route).hash_key.is_none()) {
        tracing::warn!(
            %cluster,
            service = %name,
            hint = "upgrade this cluster, or set consistentHash in it",
            "an export has an unknown hash key, so sessions from this cluster are not sticky"
        );
    }
    Arc::make_mut(member).exports.insert(name, Arc::new(AcceptedFact { signed, value, present: true }));
    Ok(())
}

/// The rules for the content of an export. Its own cluster applies them too, before it sends one.
pub(crate) fn check_export(export: &Export) -> Result<(), Reason> {
    if export.groups.len() > MAX_GROUPS || export.ports.len().max(export.sctp_ports.len()) > MAX_PORTS {
        return Err(Reason::Malformed(format!("it has more than {MAX_GROUPS} groups or {MAX_PORTS} ports")));
    }
    if export.target_ports.len() > MAX_TARGET_PORTS {
        return Err(Reason::Malformed(format!("it lists more than {MAX_TARGET_PORTS} target ports")));
    }
    if export.pods.len().max(export.unmeshed_pods.len()).max(export.global_positions.len()) > MAX_PODS {
        return Err(Reason::Malformed(format!("it lists more than {MAX_PODS} pods")));
    }
    federation_crds::mcs::check_exported_size(&export.labels, &export.annotations)
        .map_err(|excess| Reason::Malformed(format!("{}: {}", excess.field, excess.message)))?;
    if export.session_affinity_seconds > MAX_AFFINITY {
        return Err(Reason::Malformed(format!("its session affinity is longer than {MAX_AFFINITY} s")));
    }
    for pod in &export.pods {
        let group = usize::try_from(pod.group).ok().filter(|index| *index < export.groups.len());
        // A hostname becomes part of a name in DNS.
        let label = pod.hostname.is_empty() || Namespace::new(pod.hostname.as_str()).is_ok();
        if group.is_none() || !label || pod.name.is_empty() || pod.name.len() > 253 {
            return Err(Reason::Malformed(format!("the pod {:?} has no group or no name", pod.name)));
        }
    }
    if let Some(pod) = export.unmeshed_pods.iter().find(|pod| !is_usable(pod)) {
        return Err(Reason::Malformed(format!(
            "the pod at {:?} has an invalid name or address",
            pod.addresses.first()
        )));
    }
    if export.traffic_distribution.len().max(export.network.len()) > MAX_NAME {
        return Err(Reason::Malformed(format!("its traffic distribution or network has more than {MAX_NAME} bytes")));
    }
    check_routing(export)?;
    ClusterExport::try_from(export).map_err(|error| malformed(&error))?;
    export.groups.iter().try_for_each(|group| Group::try_from(group).map(drop)).map_err(|error| malformed(&error))
}

fn check_routing(export: &Export) -> Result<(), Reason> {
    if export.routes.len() > MAX_PORTS || export.routes.iter().any(|route| route.splits.len() > SPLITS_MAX) {
        return Err(Reason::Malformed(format!("it has more than {MAX_PORTS} routes or {SPLITS_MAX} splits in one")));
    }
    let pods = export.groups.iter().flat_map(|group| &group.hashed_pods);
    if pods.clone().count() > HASHED_PODS_MAX {
        return Err(Reason::Malformed(format!("it lists more than {HASHED_PODS_MAX} pods")));
    }
    let splits = export.routes.iter().flat_map(|route| &route.splits).map(|split| &split.name);
    let mut names = export.routes.iter().map(|route| &route.rule).chain(splits).chain(pods);
    // They appear in access logs and on terminals.
    if names.any(|name| name.len() > MAX_ROUTING_NAME || name.contains(char::is_control)) {
        return Err(Reason::Malformed("a rule, split or pod has an invalid name".to_owned()));
    }
    Ok(())
}

fn is_usable(pod: &api::trust::UnmeshedPod) -> bool {
    let has_label = pod.hostname.is_empty() || Namespace::new(pod.hostname.as_str()).is_ok();
    has_label && (1..=2).contains(&pod.addresses.len()) && pod.addresses.iter().all(|it| it.parse::<IpAddr>().is_ok())
}

/// A different payload must have a higher serial.
fn check_serial(serial: u64, seen: u64) -> Result<(), Reason> {
    match serial.cmp(&seen) {
        std::cmp::Ordering::Less => Err(Reason::Replayed { serial, seen }),
        std::cmp::Ordering::Equal => Err(Reason::Equivocated(serial)),
        std::cmp::Ordering::Greater => Ok(()),
    }
}

pub(crate) fn signed_parts(signed: &Signed) -> SignedPayload {
    SignedPayload {
        kind: signed.kind.clone(),
        payload: signed.payload.clone(),
        signature: signed.signature.clone(),
        signer: signed.signer.clone(),
    }
}

fn malformed(error: &impl ToString) -> Reason {
    Reason::Malformed(error.to_string())
}
