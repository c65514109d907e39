//! `hubctl clusters|services|exports|gateways`: the state of the hub, read linearizably.

mod leases;
pub(super) mod member_state;
pub(super) mod reachability;
pub(super) mod standing;
pub(super) mod summaries;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::time::{Duration, SystemTime};

use ::mesh::model::{ClusterExport, ClusterName, MergedExport, Scope, merge_exports};
use admin_api::agent::{Condition, GetExports};
use admin_api::gateway::GetListeners;
use anyhow::{Context as _, Result};
use api::hub::{Address, Cluster, Drain, Kind, ReadRequest, Resource};
use api::trust::{Export, GatewaySet, Port, Signed};
use hint::Hint;
use hub_client::{HubClient, SignedBundle};
use mesh::CollectTree as _;
use prost::Message;
use serde::Serialize;
use serde_json::{Value, json};

use crate::context::Context;
use crate::installation::Installation;
use crate::output::{self, Table};
pub(super) use leases::Leases;
use member_state::MemberState;
use reachability::{ClusterReachability, Observations, Testimony};
use summaries::{Summaries, Summary};

static MEMBER_COLUMNS: [&str; 9] =
    ["CLUSTER", "TRUST DOMAIN", "STATE", "LEASE", "DRAIN", "GATEWAYS", "EXPORTS", "JOINED", "SCOPE"];

/// Everything the operator may see.
pub(super) async fn read(context: &Context) -> Result<Vec<Resource>> {
    let request = ReadRequest { kind: Kind::Unspecified.into(), cluster: String::new(), stale: false };
    Ok(context.hub()?.read(request).await?.resources)
}

/// The resources of one kind: owning cluster, name, decoded value.
fn of_kind<M: Message + Default>(resources: &[Resource], kind: Kind) -> Result<Vec<(String, String, M)>> {
    let of = resources.iter().filter_map(|resource| Some((resource.key.as_ref()?, &resource.value)));
    of.filter(|(key, _)| key.kind() == kind && !::mesh::model::is_marker(&key.name))
        .map(|(key, value)| {
            let decoded = M::decode(value.as_slice()).with_context(|| format!("the hub's {kind:?} is malformed"))?;
            Ok((key.cluster.clone(), key.name.clone(), decoded))
        })
        .collect()
}

/// The payloads of signed resources. Operators only display them; agents rely on them, and verify the signature.
fn signed<M: Message + Default>(resources: &[Resource], kind: Kind) -> Result<Vec<(String, M)>> {
    of_kind::<Signed>(resources, kind)?
        .into_iter()
        .map(|(cluster, name, signed)| {
            let payload = M::decode(signed.payload.as_slice());
            Ok((cluster.clone(), payload.with_context(|| format!("{cluster}'s {kind:?} {name} is malformed"))?))
        })
        .collect()
}

/// Whether a cluster's lease is live; one that is no member has none.
pub(super) async fn lease_is_live(client: Result<HubClient, String>, cluster: &str) -> Result<bool, String> {
    let request = ReadRequest { kind: Kind::Lease.into(), cluster: cluster.to_owned(), stale: false };
    let read = client?.with_deadline(Duration::from_secs(2)).read(request).await;
    let resources = read.map_err(|error| format!("its lease is not known: {error}"))?.resources;
    Ok(Leases::among(&resources).map_err(|error| format!("{error:#}"))?.is_valid(cluster))
}

/// The names of the member clusters.
pub(super) async fn members(client: &HubClient) -> Result<Vec<String>> {
    Ok(records(client).await?.into_iter().map(|cluster| cluster.name).collect())
}

/// The names of the members that are evacuated.
pub(super) async fn evacuated(client: &HubClient) -> Result<Vec<String>> {
    let request = ReadRequest { kind: Kind::Drain.into(), cluster: String::new(), stale: false };
    let drains = of_kind::<Drain>(&client.read(request).await?.resources, Kind::Drain)?;
    Ok(drains.into_iter().filter(|(.., drain)| drain.all).map(|(cluster, ..)| cluster).collect())
}

/// The trust bundles of the members, by name.
pub(super) async fn bundles(client: &HubClient) -> Result<BTreeMap<String, SignedBundle>> {
    let request = ReadRequest { kind: Kind::Bundle.into(), cluster: String::new(), stale: false };
    let named = |it: Resource| Some((it.key?.cluster, SignedBundle::decode(&it.value)?));
    Ok(client.read(request).await?.resources.into_iter().filter_map(named).collect_tree())
}

/// The record of one member among all.
pub(super) fn record_of<'a>(records: &'a [Cluster], name: &ClusterName) -> Result<&'a Cluster> {
    records
        .iter()
        .find(|it| it.name == name.as_str())
        .ok_or_else(|| Hint::error(format!("cluster {name} is not a member"), "`hubctl clusters` lists the members"))
}

/// The records of all members.
pub(super) async fn records(client: &HubClient) -> Result<Vec<Cluster>> {
    let request = ReadRequest { kind: Kind::Cluster.into(), cluster: String::new(), stale: false };
    let clusters = of_kind::<Cluster>(&client.read(request).await?.resources, Kind::Cluster)?;
    Ok(clusters.into_iter().map(|(.., cluster)| cluster).collect())
}

/// For commands that also work without the hub: `None` if it does not respond soon.
pub(super) async fn known_members(client: Result<HubClient, String>) -> Option<Vec<String>> {
    members(&client.ok()?.with_deadline(Duration::from_secs(2))).await.ok()
}

/// A member of the mesh.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct MemberRow {
    pub(super) cluster: String,
    trust_domain: String,
    #[serde(flatten)]
    reachability: ClusterReachability,
    /// For people.
    lease: String,
    lease_valid: bool,
    /// Unix milliseconds: now while the lease is valid, and otherwise when it expired.
    last_contact_at_ms: Option<u64>,
    drain: String,
    gateways: usize,
    exports: usize,
    joined_at_ms: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    scope: Option<Scope>,
    /// The fenced instances that are running.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    copies: Vec<String>,
    /// Why its Kubernetes API could not be read.
    #[serde(skip_serializing_if = "Option::is_none")]
    unreadable: Option<String>,
    summary: Option<Summary>,
}

pub(super) async fn clusters(context: &Context) -> Result<u8> {
    let installation = context.readable_clusters().await?;
    let (resources, summaries, observations) =
        tokio::join!(read(context), Box::pin(summaries::read(context)), reachability::observe(&installation.clusters));
    let mut rows = member_rows(&resources?, observations, &summaries::or_warn(summaries))?;
    for row in &mut rows {
        row.unreadable =
            installation.unreadable.iter().find(|it| it.cluster == row.cluster).map(|it| it.message.clone());
    }

    let has_scopes = rows.iter().any(|row| row.scope.is_some());
    let mut table = Table::new(match has_scopes {
        true => &MEMBER_COLUMNS,
        false => &MEMBER_COLUMNS[..MEMBER_COLUMNS.len() - 1],
    });
    for row in &rows {
        let cells: [&dyn Display; 7] =
            [&row.cluster, &row.trust_domain, &row.reachability, &row.lease, &row.drain, &row.gateways, &row.exports];
        let scope = has_scopes.then(|| row.scope.clone().unwrap_or_else(Scope::unrestricted).to_string());
        table.row(
            cells.map(ToString::to_string).into_iter().chain([format_relative_time(row.joined_at_ms)]).chain(scope),
        );
    }
    output::print(context.output, &table, &rows)?;

    installation.warn_of_unreadable(None);
    for row in &rows {
        standing::copies_problem(&row.cluster, &row.copies).inspect(|it| output::note(&format!("warning: {it}")));
    }
    if rows.iter().any(|row| row.reachability.state == MemberState::Unknown) {
        output::note(
            "hint: a state is `unknown` if recent summaries do not show it; `hubctl check` says what is missing",
        );
    }
    Ok(0)
}

pub(super) fn member_rows(
    resources: &[Resource],
    mut observations: Observations,
    summaries: &Summaries,
) -> Result<Vec<MemberRow>> {
    let leases = Leases::among(resources)?;
    let clusters = of_kind::<Cluster>(resources, Kind::Cluster)?;
    let drains = of_kind::<Drain>(resources, Kind::Drain)?;
    let drains: BTreeMap<_, _> = drains.into_iter().map(|(cluster, _, drain)| (cluster, drain)).collect_tree();
    let gateways = signed::<GatewaySet>(resources, Kind::Gateways)?;
    let gateways: BTreeMap<_, _> =
        gateways.into_iter().map(|(name, set)| (name, set.all_gateways().len())).collect_tree();
    let mut exports: BTreeMap<String, usize> = BTreeMap::new();
    for (cluster, _) in signed::<Export>(resources, Kind::Export)? {
        *exports.entry(cluster).or_default() += 1;
    }

    // A cluster that has left still observes, but reaches nothing.
    observations.retain(|from, _| clusters.iter().any(|(.., cluster)| cluster.name == *from));
    reachability::add_claims(&mut observations, summaries, |name| leases.is_valid(name));
    let testimony = Testimony::of(&observations);

    let now_ms = identity::now_ms();
    let row = |(.., record): (String, String, Cluster)| {
        let scope = record.restriction();
        let copies = record.copies().map(ToString::to_string).collect();
        let Cluster { name, trust_domain, joined_at_ms, .. } = record;
        let lease = leases.get(&name);
        MemberRow {
            reachability: testimony.evaluate(&name, leases.is_valid(&name)),
            lease: match lease {
                Some(lease) if lease.live => "live".to_owned(),
                Some(lease) => format!("stale since {}", format_relative_time(lease.changed_at_ms)),
                None => "never".to_owned(),
            },
            lease_valid: leases.is_valid(&name),
            last_contact_at_ms: lease.map(|lease| if lease.live { now_ms } else { lease.changed_at_ms }),
            drain: drains.get(&name).map(|drain| drain_status(drain, now_ms)).unwrap_or_default(),
            gateways: gateways.get(&name).copied().unwrap_or(0),
            exports: exports.get(&name).copied().unwrap_or(0),
            summary: summaries.get(&name).cloned(),
            cluster: name,
            trust_domain,
            joined_at_ms,
            scope,
            copies,
            unreadable: None,
        }
    };
    Ok(clusters.into_iter().map(row).collect())
}

pub(super) async fn services(context: &Context) -> Result<u8> {
    let resources = read(context).await?;
    let addresses: BTreeMap<String, Address> = of_kind::<Address>(&resources, Kind::Address)?
        .into_iter()
        .map(|(_, name, address)| (name, address))
        .collect_tree();
    let mut services: BTreeMap<String, Vec<Export>> = BTreeMap::new();
    for (_, export) in signed::<Export>(&resources, Kind::Export)? {
        services.entry(format!("{}/{}", export.namespace, export.name)).or_default().push(export);
    }
    let mut table = Table::new(&["SERVICE", "TYPE", "ADDRESS", "PORTS", "EXPORTED BY", "CONFLICT"]);
    let mut rows = Vec::new();
    for (service, exports) in services {
        let Some(merged) = merged(exports.iter()) else { continue };
        let clusters: Vec<_> = exports.iter().map(|export| export.cluster.clone()).collect();
        let ports: Vec<String> =
            merged.ports.iter().map(|port| format!("{}/{}", port.number, port.protocol.as_str())).collect();
        let address = addresses.get(&service).filter(|_| !merged.headless);
        let address = address.map(|address| address.ipv4.clone()).unwrap_or_default();
        rows.push(service_import(&service, &address, &merged, &clusters));
        let conflict = if merged.conflicts.is_empty() { String::new() } else { merged.reason() };
        table.row([service, merged.kind().to_owned(), address, ports.join(","), clusters.join(","), conflict]);
    }
    output::print(context.output, &table, &rows)?;
    Ok(0)
}

/// All exports of a service, merged like in a ServiceImport.
fn service_import(service: &str, address: &str, merged: &MergedExport, clusters: &[String]) -> Value {
    let affinity = if merged.session_affinity.is_some() { "ClientIP" } else { "None" };
    let ports: Vec<String> =
        merged.ports.iter().map(|port| format!("{}/{}", port.number, port.protocol.as_str())).collect();
    json!({
        "service": service, "type": merged.kind(), "address": address, "ports": ports.join(","), "clusters": clusters,
        "sessionAffinity": affinity, "sessionAffinitySeconds": merged.session_affinity,
        "labels": merged.labels, "annotations": merged.annotations, "oldest": merged.oldest.as_str(),
        "conflict": merged.reason(), "message": merged.message(),
    })
}

/// All exports of one service as one (KEP-1645); unreadable ones are ignored.
fn merged<'a>(exports: impl Iterator<Item = &'a Export>) -> Option<MergedExport> {
    let exports: Vec<ClusterExport> = exports.filter_map(|export| ClusterExport::try_from(export).ok()).collect();
    merge_exports(&exports)
}

pub(super) async fn exports(context: &Context) -> Result<u8> {
    let installation = context.readable_clusters().await?;
    let (resources, mut unready) = tokio::join!(read(context), unready_exports(&installation));
    let exports = signed::<Export>(&resources?, Kind::Export)?;
    installation.warn_of_unreadable(None);

    let mut by_service: BTreeMap<_, Vec<&Export>> = BTreeMap::new();
    exports.iter().for_each(|(_, it)| by_service.entry((&it.namespace, &it.name)).or_default().push(it));

    let mut table =
        Table::new(&["CLUSTER", "SERVICE", "PORTS", "HEALTHY", "GROUPS", "UNMESHED", "TO", "SERIAL", "CONFLICT"]);
    let mut rows: Vec<Value> = Vec::new();
    for (cluster, export) in &exports {
        let service = format!("{}/{}", export.namespace, export.name);
        // The hub may have an earlier content of an export that is rejected now.
        let refused = unready.remove(&(cluster.clone(), service.clone()));
        let all = merged(by_service[&(&export.namespace, &export.name)].iter().copied());
        let (reason, message) = all.map(|all| (all.reason(), all.message())).unwrap_or_default();
        let healthy: u32 = export.groups.iter().map(|group| group.healthy).sum();
        let to = if export.to_clusters.is_empty() { "every member".to_owned() } else { export.to_clusters.join(",") };
        let groups: Vec<Value> = export
            .groups
            .iter()
            .map(|group| {
                json!({
                    "serviceAccount": group.service_account, "labels": group.labels, "healthy": group.healthy,
                    "meshed": group.meshed,
                })
            })
            .collect();
        rows.push(json!({
            "cluster": cluster, "service": service, "ports": ports(&export.ports), "healthy": healthy,
            "groups": groups, "unmeshed": unmeshed(export), "to": export.to_clusters, "serial": export.serial,
            "labels": export.labels, "annotations": export.annotations,
            "conditions": refused.clone().unwrap_or_else(|| conditions(&reason, &message)),
        }));
        let (groups, serial) = (export.groups.len().to_string(), export.serial.to_string());
        let conflict = if message.is_empty() { String::new() } else { reason };
        let conflict = refused.as_deref().and_then(why_unready).unwrap_or(conflict);
        let (ports, unmeshed) = (ports(&export.ports), unmeshed(export));
        table.row([cluster.clone(), service, ports, healthy.to_string(), groups, unmeshed, to, serial, conflict]);
    }
    for ((cluster, service), conditions) in unready {
        let reason = why_unready(&conditions).unwrap_or_default();
        rows.push(json!({"cluster": cluster, "service": service, "conditions": conditions}));
        let nothing = || "-".to_owned();
        table.row([cluster, service, nothing(), nothing(), nothing(), nothing(), nothing(), nothing(), reason]);
    }
    output::print(context.output, &table, &rows)?;
    Ok(0)
}

/// The conditions of an export that the hub has: its cluster found it valid, and it is published.
fn conditions(conflict: &str, message: &str) -> Vec<Condition> {
    let status = if message.is_empty() { "False" } else { "True" };
    let all =
        [["Valid", "True", "Valid", ""], ["Ready", "True", "Exported", ""], ["Conflict", status, conflict, message]];
    let condition = |texts: [&str; 4]| {
        let [kind, status, reason, message] = texts.map(str::to_owned);
        Condition { kind, status, reason, message }
    };
    all.map(condition).into()
}

/// The reason of the first of `Valid` and `Ready` that does not hold.
fn why_unready(conditions: &[Condition]) -> Option<String> {
    conditions.iter().find(|it| it.kind != "Conflict" && it.is_false()).map(|failed| failed.reason.clone())
}

/// The conditions of invalid and rejected ServiceExports, by cluster and service. Only the clusters' agents know them, and
/// are queried if they can be reached.
async fn unready_exports(installation: &Installation) -> BTreeMap<(String, String), Vec<Condition>> {
    let asked = installation.clusters.iter().map(|it| it.agent.get_document(&GetExports, Duration::from_secs(2)));

    let mut found = BTreeMap::new();
    for (cluster, answer) in installation.clusters.iter().zip(futures_util::future::join_all(asked).await) {
        for export in answer.unwrap_or_default().exports {
            if why_unready(&export.conditions).is_some() {
                found.insert((cluster.name.clone(), export.service), export.conditions);
            }
        }
    }
    found
}

pub(super) async fn gateways(context: &Context) -> Result<u8> {
    let resources = read(context).await?;
    let mut table = Table::new(&["CLUSTER", "GATEWAY", "QUIC ADDRESS", "SERIAL"]);
    let mut rows: Vec<Value> = Vec::new();
    for (cluster, set) in signed::<GatewaySet>(&resources, Kind::Gateways)? {
        for gateway in set.all_gateways() {
            rows.push(json!({
                "cluster": cluster, "gateway": gateway.name, "quic": gateway.quic_address, "serial": set.serial,
                "outboundOnly": set.outbound_only, "relays": set.relays, "relayFor": set.relay_for,
            }));
            let address = if set.outbound_only { "outbound-only".to_owned() } else { gateway.quic_address };
            table.row([cluster.clone(), gateway.name, address, set.serial.to_string()]);
        }
    }
    output::print(context.output, &table, &rows)?;
    Ok(0)
}

/// How unmeshed endpoints of an export are served: `as <account>` where gateways act on their behalf.
fn unmeshed(export: &Export) -> String {
    let without: BTreeSet<&str> =
        export.groups.iter().filter(|group| !group.meshed).map(|group| group.service_account.as_str()).collect_tree();
    let descriptions = without.iter().map(|account| match *account {
        "" => "denied".to_owned(),
        account => format!("as {account}"),
    });
    if without.is_empty() { "none".to_owned() } else { descriptions.collect::<Vec<_>>().join(", ") }
}

/// Ports of the gateways at which unmeshed clients reach services of other clusters.
pub(super) async fn listeners(context: &Context) -> Result<u8> {
    let installation = context.installation().await?;
    let mut table = Table::new(&["CLUSTER", "GATEWAY", "SERVICE", "PORT", "LISTENER", "STATE"]);
    let mut rows: Vec<Value> = Vec::new();
    for cluster in &installation.clusters {
        for gateway in &cluster.gateways {
            let found = gateway.admin.get_document(&GetListeners, Duration::from_secs(2)).await;
            let found = found.with_context(|| format!("{}/{} does not respond", cluster.name, gateway.name))?;
            for row in found {
                rows.push(json!({
                    "cluster": cluster.name, "gateway": gateway.name, "service": row.service,
                    "port": row.port, "listener": row.address, "state": row.state, "error": row.error,
                }));
                let own = [cluster.name.clone(), gateway.name.clone()].into_iter();
                table.row(own.chain([row.service, row.port.to_string(), row.address, row.state]));
            }
        }
    }
    output::print(context.output, &table, &rows)?;
    Ok(installation.warn_of_unreadable(None).into())
}

fn ports(ports: &[Port]) -> String {
    let ports = ports.iter().map(|port| format!("{}/{}", port.number, port.protocol));
    ports.collect::<Vec<_>>().join(",")
}

/// The progress of a drain.
fn drain_status(drain: &Drain, now_ms: u64) -> String {
    if drain.leaving {
        return "leaving".to_owned();
    }
    let drained_at = format_relative_time(drain.started_at_ms.saturating_add(drain.over_ms));
    let over = format_duration(drain.over_ms / 1000);
    let progress = match (::mesh::model::drain_share(drain.started_at_ms, drain.over_ms, now_ms), drain.all) {
        (0, false) => format!("drained, since {drained_at}"),
        (0, true) => format!("evacuated, since {drained_at}"),
        (share, false) => format!("{share} % of its share, over {over}"),
        (share, true) => format!("evacuating: {share} % of its share, over {over}"),
    };
    let left_ms = drain.for_ms.map(|for_ms| drain.started_at_ms.saturating_add(for_ms).saturating_sub(now_ms));
    progress + &left_ms.map(|ms| format!(", ends in {}", format_duration(ms / 1000))).unwrap_or_default()
}

/// A time in Unix milliseconds, relative to now.
pub(super) fn format_relative_time(unix_ms: u64) -> String {
    let moment = SystemTime::UNIX_EPOCH + Duration::from_millis(unix_ms);
    match SystemTime::now().duration_since(moment) {
        Ok(ago) => format!("{} ago", format_duration(ago.as_secs())),
        Err(ahead) => format!("in {}", format_duration(ahead.duration().as_secs())),
    }
}

fn format_duration(seconds: u64) -> String {
    match seconds {
        0..120 => format!("{seconds} s"),
        120..7200 => format!("{} min", seconds / 60),
        7200..172_800 => format!("{} h", seconds / 3600),
        _ => format!("{} d", seconds / 86_400),
    }
}
