//! One foreign trust domain: which bundle counts, and when to ask for the next. Pure.

use std::time::Duration;

use config::mesh_config::BundleSource;
use identity::spiffe_bundle::{REFRESH_HINT, SpiffeBundle, SpiffeBundleError};
use identity::{BundleError, TrustBundle};
use mesh::model::{MeshId, TrustDomain};
use serde::{Deserialize, Serialize};

/// An endpoint can neither keep the agent busy nor make it stop asking.
const MIN_REFRESH: Duration = Duration::from_secs(1);
const MAX_REFRESH: Duration = Duration::from_secs(3600);
/// The longest pause after a failure.
const MAX_RETRY: Duration = Duration::from_secs(60);

/// Why a bundle does not count.
#[derive(Debug, thiserror::Error)]
pub(super) enum BundleRefusal {
    #[error(transparent)]
    Format(#[from] SpiffeBundleError),
    #[error(transparent)]
    Roots(#[from] BundleError),
    #[error(
        "the bundle's spiffe_sequence is below {0}; hint: if the trust domain was recreated, set trustDomainBundle \
         to its new bundle"
    )]
    Older(u64),
}

/// The last good answer of an endpoint, as it is stored.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Fetched {
    /// The settings with which it was fetched.
    source: BundleSource,
    document: String,
}

impl Fetched {
    /// An endpoint that only moved must not bring back the configured bundle, whose roots may have been withdrawn.
    fn counts_for(&self, source: &BundleSource) -> bool {
        self.source == *source
            || (source.endpoint.is_some() && source.bundle.is_some() && source.bundle == self.source.bundle)
    }
}

/// What is known of a foreign trust domain.
#[derive(Debug, Clone)]
pub(super) struct ForeignDomain {
    pub(super) name: TrustDomain,
    pub(super) source: BundleSource,
    pub(super) bundle: SpiffeBundle,
    /// Why the newest bundle is not in effect.
    pub(super) error: Option<String>,
    /// Unix milliseconds of the last good answer since the agent started.
    pub(super) fetched_at_ms: Option<u64>,
    failures: u32,
}

impl ForeignDomain {
    /// Begins with what was fetched, else with the configured bundle.
    pub(super) fn new(name: TrustDomain, source: BundleSource, stored: Option<&Fetched>) -> Self {
        let text = stored.filter(|it| it.counts_for(&source)).map(|it| it.document.clone()).or(source.bundle.clone());
        let mut domain =
            Self { name, source, bundle: SpiffeBundle::default(), error: None, fetched_at_ms: None, failures: 0 };
        let read = text.map(|text| domain.replace(SpiffeBundle::parse_document_or_pem(&text)?));
        domain.error = read.and_then(Result::err).map(|error| format!("the configured bundle was rejected: {error}"));
        domain
    }

    /// Takes the answer of the endpoint, or why there is none. Returns what to store; `None`: the last good bundle stays.
    pub(super) fn handle_answer(&mut self, answer: Result<String, String>, now_ms: u64) -> Option<Fetched> {
        let accepted = answer.and_then(|document| {
            let bundle = SpiffeBundle::parse(document.as_bytes()).map_err(BundleRefusal::from);
            bundle
                .and_then(|bundle| self.replace(bundle))
                .map_err(|error| format!("the endpoint's response was rejected: {error}"))?;
            Ok(document)
        });
        self.error = accepted.as_ref().err().cloned();
        self.failures = if accepted.is_ok() { 0 } else { self.failures.saturating_add(1) };
        let document = accepted.ok()?;
        self.fetched_at_ms = Some(now_ms);
        Some(Fetched { source: self.source.clone(), document })
    }

    /// The pause before the next request.
    pub(super) fn refresh_after(&self) -> Duration {
        let usual = self.bundle.refresh_hint.unwrap_or(REFRESH_HINT).clamp(MIN_REFRESH, MAX_REFRESH);
        match self.failures {
            0 => usual,
            failures => (MIN_REFRESH * 2_u32.saturating_pow(failures - 1)).min(MAX_RETRY).min(usual),
        }
    }

    /// Its roots, if it has any.
    pub(super) fn trust_bundle(&self) -> Option<TrustBundle> {
        TrustBundle::new(self.name.clone(), 0, self.bundle.roots.clone()).ok()
    }

    fn replace(&mut self, bundle: SpiffeBundle) -> Result<(), BundleRefusal> {
        if let Some((seen, _)) = self.bundle.sequence.zip(bundle.sequence).filter(|(seen, next)| next < seen) {
            return Err(BundleRefusal::Older(seen));
        }
        if !bundle.roots.is_empty() {
            TrustBundle::new(self.name.clone(), 0, bundle.roots.clone())?;
        }
        self.bundle = bundle;
        Ok(())
    }
}

/// Whether policies or peers could take a name for a part of the mesh. `known` are the trust domains of this cluster and
/// of other members, and their aliases. `<name>.<mesh id>` covers the hub, and members that this cluster does not see.
pub(super) fn is_of_mesh(name: &TrustDomain, mesh: &MeshId, known: &[&str]) -> bool {
    let name = name.as_str();
    name == "cluster.local" || known.contains(&name) || name.split_once('.').is_some_and(|(_, id)| id == mesh.as_str())
}

#[cfg(test)]
mod tests {
    use config::mesh_config::{BundleEndpoint, EndpointProfile};
    use identity::{ClusterCa, spiffe_bundle};

    use super::*;

    fn document(trust_domain: &str, sequence: u64) -> String {
        let directory = tempfile::tempdir().unwrap();
        let ca = ClusterCa::create(directory.path(), &trust_domain.parse().unwrap()).unwrap();
        spiffe_bundle::document(&ca.bundle(sequence).unwrap()).unwrap().to_string()
    }

    fn configured(bundle: &str, stored: Option<&Fetched>) -> ForeignDomain {
        ForeignDomain::new(
            "a.org".parse().unwrap(),
            BundleSource { bundle: Some(bundle.into()), endpoint: None },
            stored,
        )
    }

    #[test]
    fn a_bad_or_older_answer_leaves_the_last_good_bundle() {
        let first = document("a.org", 1);
        let stored = configured(&first, None).handle_answer(Ok(document("a.org", 5)), 0);
        let mut restarted = configured(&first, stored.as_ref());
        let answers = [Ok(document("a.org", 4)), Ok(document("east.demo", 6)), Ok("{}".into()), Err("away".into())];
        for (answer, pause) in answers.into_iter().zip([1, 2, 4, 8]) {
            assert_eq!(restarted.handle_answer(answer, 0), None);
            assert_eq!((restarted.bundle.sequence, restarted.refresh_after().as_secs()), (Some(5), pause));
        }
        assert_eq!(
            configured(&document("a.org", 2), stored.as_ref()).bundle.sequence,
            Some(2),
            "new settings begin anew"
        );
    }

    #[test]
    fn a_bundle_without_keys_trusts_nobody_and_hints_have_bounds() {
        let mut domain = configured(&document("a.org", 1), None);
        for (hint, pause) in [(0, 1), (90, 90), (u64::MAX, 3600)] {
            domain.handle_answer(Ok(format!(r#"{{"keys": [], "spiffe_refresh_hint": {hint}}}"#)), 0).unwrap();
            assert_eq!((domain.trust_bundle(), domain.refresh_after().as_secs()), (None, pause));
        }
    }

    #[test]
    fn an_endpoint_that_moves_brings_no_withdrawn_root_back() {
        let mut domain = configured(&document("a.org", 1), None);
        let stored = domain.handle_answer(Ok(document("a.org", 5)), 0);
        let profile = EndpointProfile::HttpsWeb { ca_bundle: None };
        domain.source.endpoint = Some(BundleEndpoint { url: "https://moved.test".into(), profile });
        assert_eq!(ForeignDomain::new(domain.name, domain.source, stored.as_ref()).bundle.sequence, Some(5));
    }

    #[test]
    fn names_of_the_mesh_cannot_be_federated() {
        let refused = |name: &str| is_of_mesh(&name.parse().unwrap(), &"demo".parse().unwrap(), &["west.corp"]);
        assert!(["hub.demo", "north.demo", "west.corp", "cluster.local"].into_iter().all(refused));
        assert!(!refused("example.org"));
    }
}
