//! Metrics and warnings about certificates that end.

use std::sync::atomic::AtomicU64;
use std::time::SystemTime;

use hub_client::Expiry;
use identity::unix_ms;
use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use telemetry::Registry;

use super::files::Identity;

/// Labels of a certificate.
#[derive(Debug, Clone, PartialEq, Eq, Hash, EncodeLabelSet)]
struct CertificateLabels {
    /// `node`: this node's; `root`: the hub's root; `operator`: of the credentials that were used at the hub, the one that ends last.
    certificate: &'static str,
}

pub(super) struct CertificateMetrics {
    expiry: Family<CertificateLabels, Gauge<u64, AtomicU64>>,
    renewal: Gauge,
    roots: Gauge<u64, AtomicU64>,
}

/// A certificate that a node keeps an eye on.
struct Watched {
    name: &'static str,
    not_after: SystemTime,
    hint: &'static str,
}

impl CertificateMetrics {
    pub(super) fn register(registry: &Registry) -> Self {
        Self {
            expiry: registry.make(
                "isthmus_hub_certificate_expiry_timestamp_seconds",
                "Expiry time of a certificate, in Unix seconds",
            ),
            renewal: registry.make("isthmus_hub_certificate_renewal_enabled", "1 if this node can renew certificates"),
            roots: registry.make(
                "isthmus_hub_roots",
                "Number of hub root certificates that this node trusts; 2 during a rotation",
            ),
        }
    }

    pub(super) fn update(&self, own: &Identity, operator: Option<SystemTime>) {
        if operator.is_none() {
            self.expiry.remove(&CertificateLabels { certificate: "operator" });
        }
        for Watched { name, not_after, .. } in watched(own, operator) {
            self.expiry.get_or_create(&CertificateLabels { certificate: name }).set(unix_ms(not_after) / 1000);
        }
        self.renewal.set(i64::from(own.roots.key.is_some()));
        self.roots.set(own.roots.bundle.roots().len() as u64);
    }
}

/// What a person has to see to.
pub(super) fn warnings(own: &Identity, operator: Option<SystemTime>, now: SystemTime) -> Vec<String> {
    let ending = watched(own, operator).filter(|watched| Expiry::of(watched.not_after, now) >= Expiry::Near);
    let ending = ending.map(|Watched { name, not_after, hint }| match not_after.duration_since(now) {
        Ok(left) => format!("the {name} certificate expires in {} d; hint: {hint}", left.as_secs() / 86_400),
        Err(_) => format!("the {name} certificate has expired; hint: {hint}"),
    });
    let no_key = "this node cannot renew certificates; hint: run `hubctl hub enable-renewal`";
    ending.chain(own.roots.key.is_none().then(|| no_key.to_owned())).collect()
}

fn watched(own: &Identity, operator: Option<SystemTime>) -> impl Iterator<Item = Watched> {
    let node = Watched { name: "node", not_after: own.svid.not_after(), hint: "run `hubctl hub reissue --node`" };
    let root = Watched { name: "root", not_after: own.roots.not_after(), hint: "run `hubctl hub rotate-root`" };
    let hint = "run `hubctl hub certificates` with that credential, or run `hubctl hub reissue`";
    [node, root].into_iter().chain(operator.map(|not_after| Watched { name: "operator", not_after, hint }))
}
