//! The hash that sends equal requests to the same endpoint.

use std::net::IpAddr;
use std::sync::Arc;

use super::context::Context;
use super::decision::{Affinity, RouteDecision, SetCookie};
use super::draw::{DrawPurpose, draw};
use super::lookup::ResolvedService;
use super::matching::{header, parameter};
use crate::model::{Balancer, HashKey, HashTable, Reason, TrafficPolicy};
use crate::request::{HttpRequest, cookie_values};

/// Istio's default for consistent hashing.
const DEFAULT_TABLE: HashTable = HashTable::Ring { minimum_size: 1024 };

/// Where no policy sets a load balancer, applies the consistent hashing of the exporters, or `sessionAffinity: ClientIP`.
/// A hash has no timeout: a client keeps its endpoint as long as that is usable, so longer than any timeout requires.
pub(super) fn apply_default(resolved: &ResolvedService<'_>, decision: &mut RouteDecision) {
    if decision.policy.balancer != Balancer::default() {
        return;
    }
    let (key, text) = match (exported_key(resolved, decision), resolved.service.config.session_affinity) {
        (Some(key), _) => (key.clone(), "the exporter's consistentHash chooses the endpoint".to_owned()),
        (None, Some(seconds)) => {
            let how = "the endpoint is chosen by a hash of the client's address";
            (HashKey::SourceIp, format!("the Service has sessionAffinity ClientIP ({seconds} s): {how}"))
        }
        (None, None) => return,
    };
    let balancer = Balancer::ConsistentHash { key, table: DEFAULT_TABLE };
    decision.policy = Arc::new(TrafficPolicy { balancer, ..TrafficPolicy::clone(&decision.policy) });
    decision.reasons.push(Reason::Note { text });
}

/// The key that every exporter of the port asks for. One cluster must not decide how the pods of another are balanced.
fn exported_key<'a>(resolved: &ResolvedService<'a>, decision: &RouteDecision) -> Option<&'a HashKey> {
    if !resolved.local_endpoints().is_empty() {
        return None;
    }
    let udp = decision.protocol.is_udp();
    let with_port = resolved.service.imports.values().filter(|import| import.port_over(decision.port, udp).is_some());
    let mut keys = with_port.map(|import| import.route(decision.port, udp)?.hash_key.as_ref());
    let first = keys.next()??;
    keys.all(|key| key == Some(first)).then_some(first)
}

/// `None` when the policy has no consistent hashing, or the request has nothing to hash: then any endpoint is used.
pub(super) fn of(context: &Context<'_>, balancer: &Balancer) -> Option<Affinity> {
    let Balancer::ConsistentHash { key, .. } = balancer else { return None };
    let (http, connection) = (context.request.http, &context.request.connection);
    let hash = match key {
        HashKey::Header(name) => hash(header(http?, name)?.as_bytes()),
        HashKey::QueryParameter(name) => hash(parameter(http?, name)?.as_bytes()),
        HashKey::SourceIp => match connection.remote_ip.or(connection.source_ip)? {
            IpAddr::V4(address) => hash(&address.octets()),
            IpAddr::V6(address) => hash(&address.octets()),
        },
        HashKey::Cookie { name, .. } => match cookie(http?, name) {
            Some(value) => hash(value),
            None => return new_cookie(key, draw(context.request.entropy, DrawPurpose::Cookie)),
        },
    };
    Some(Affinity { hash, set_cookie: None })
}

/// A new cookie, when the policy gives it a lifetime.
fn new_cookie(key: &HashKey, random: u64) -> Option<Affinity> {
    let HashKey::Cookie { name, path, ttl, attributes } = key else { return None };
    let value = format!("{random:016x}");
    let mut cookie = format!("{name}=\"{value}\"");
    match (*ttl)?.as_secs() {
        0 => {}
        seconds => cookie.push_str(&format!("; Max-Age={seconds}")),
    }
    if let Some(path) = path {
        cookie.push_str(&format!("; Path={path}"));
    }
    for (attribute, setting) in attributes {
        cookie.push_str("; ");
        cookie.push_str(attribute);
        if !setting.is_empty() {
            cookie.push('=');
            cookie.push_str(setting);
        }
    }
    cookie.push_str("; HttpOnly");
    Some(Affinity { hash: hash(value.as_bytes()), set_cookie: Some(SetCookie { value: cookie }) })
}

fn cookie<'a>(http: &HttpRequest<'a>, name: &str) -> Option<&'a [u8]> {
    let value = cookie_values(http.headers, name).next()?;
    Some(value.strip_prefix(b"\"").and_then(|value| value.strip_suffix(b"\"")).unwrap_or(value))
}

/// FNV-1a, 64 bits, the same on every machine, with a final mix so that short texts differ in every bit.
fn hash(bytes: &[u8]) -> u64 {
    let step = |state: u64, byte: &u8| (state ^ u64::from(*byte)).wrapping_mul(0x0000_0100_0000_01b3);
    let state = bytes.iter().fold(0xcbf2_9ce4_8422_2325, step);
    let mixed = (state ^ (state >> 33)).wrapping_mul(0xff51_afd7_ed55_8ccd);
    mixed ^ (mixed >> 33)
}
