//! The workload at one end of a flow.

use mesh::model::{Labels, SpiffeId, View, Workload};
use serde::Serialize;

/// One end of a flow, as far as it is known. Empty texts are unknown.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct WorkloadMetadata {
    /// Name of the pod.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub workload: String,
    /// Namespace of the pod.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub namespace: String,
    /// The SPIFFE ID that the workload authenticated with.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub identity: String,
    /// Cluster of the workload.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub cluster: String,
    /// The pod's `app` label.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub app: String,
    /// The pod's `version` label.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub version: String,
    /// Istio's canonical service.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub canonical_service: String,
    /// Istio's canonical revision.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub canonical_revision: String,
}

/// Where Istio reads the canonical service, before it falls back to the workload's name.
const CANONICAL_SERVICE: [&str; 3] = ["service.istio.io/canonical-name", "app.kubernetes.io/name", "app"];
/// Where Istio reads the canonical revision, before it falls back to `latest`.
const CANONICAL_REVISION: [&str; 3] = ["service.istio.io/canonical-revision", "app.kubernetes.io/version", "version"];

impl WorkloadMetadata {
    /// The workload local to this proxy.
    pub fn local(
        workload: Option<&Workload>,
        cluster: Option<&mesh::model::ClusterName>,
        identity: Option<&SpiffeId>,
    ) -> Self {
        Self {
            namespace: workload.map(|own| own.namespace.to_string()).unwrap_or_default(),
            identity: identity.map(SpiffeId::to_string).unwrap_or_default(),
            cluster: cluster.map(ToString::to_string).unwrap_or_default(),
            ..workload.map(|own| Self::of_pod(&own.name, &own.labels)).unwrap_or_default()
        }
    }

    /// Derived from the name and the labels of a pod.
    pub fn of_pod(pod: &str, labels: &Labels) -> Self {
        let first = |names: &[&str]| names.iter().find_map(|name| labels.get(*name).filter(|value| !value.is_empty()));
        Self {
            workload: pod.to_owned(),
            app: first(&["app"]).cloned().unwrap_or_default(),
            version: first(&["version"]).cloned().unwrap_or_default(),
            canonical_service: first(&CANONICAL_SERVICE).map_or_else(|| workload_of(pod), String::as_str).to_owned(),
            canonical_revision: first(&CANONICAL_REVISION).map_or("latest", String::as_str).to_owned(),
            ..Self::default()
        }
    }

    /// An authenticated peer, in the cluster that owns its trust domain.
    pub(crate) fn of_peer(view: &View, identity: &SpiffeId) -> Self {
        let own = view.mesh.as_deref().filter(|mesh| mesh.trust_domain == *identity.trust_domain());
        let cluster = own.map(|mesh| &mesh.cluster).or_else(|| Some(&view.cluster_of(identity.trust_domain())?.name));
        Self { cluster: cluster.map(ToString::to_string).unwrap_or_default(), ..Self::of_identity(identity) }
    }

    /// Like `of_peer`, but with what the peer has claimed about itself.
    pub(crate) fn of_introduced_peer(view: &View, identity: &SpiffeId, claimed: Option<&Self>) -> Self {
        let Self { namespace, identity, cluster, .. } = Self::of_peer(view, identity);
        Self { namespace, identity, cluster, ..claimed.cloned().unwrap_or_default() }
    }

    /// A peer of which only the identity is known. Its cluster is the first label of its trust domain by default.
    pub fn of_identity(identity: &SpiffeId) -> Self {
        Self { namespace: identity.namespace().to_string(), identity: identity.to_string(), ..Self::default() }
    }
}

/// The workload of a pod, derived from the name that its controller gave it. A StatefulSet adds a number. Other
/// controllers add five random characters: a Deployment after a hash, and a CronJob after the time in minutes.
pub(crate) fn workload_of(pod: &str) -> &str {
    /// Kubernetes cuts a longer prefix here, before it adds the random characters.
    const PREFIX_MAX: usize = 58;
    let generated = |text: &str| text.bytes().all(|byte| b"bcdfghjklmnpqrstvwxz2456789".contains(&byte));
    let numeric = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    let random = pod.split_at_checked(pod.len().saturating_sub(5)).filter(|(_, random)| generated(random));
    // The owner, and the shortest hash and time that can end its name.
    let owner = random.and_then(|(prefix, _)| match prefix.strip_suffix('-') {
        Some(owner) => Some((owner, 6, 8)),
        None => (prefix.len() == PREFIX_MAX).then_some((prefix, 1, 1)),
    });
    let Some((owner, hash_min, time_min)) = owner else {
        return pod.rsplit_once('-').filter(|(_, number)| numeric(number)).map_or(pod, |(set, _)| set);
    };
    let is_added = |last: &str| {
        last.len() <= 10 && ((last.len() >= hash_min && generated(last)) || (last.len() >= time_min && numeric(last)))
    };
    owner.rsplit_once('-').filter(|(_, last)| is_added(last)).map_or(owner, |(workload, _)| workload)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn workloads_are_derived_from_pod_names() {
        let cases = [
            ("reviews-v1-5d4c7f9b8-x2k4p", "reviews-v1"),
            ("agent-x2k4p", "agent"),
            ("web-5d4c7f9b8-24567", "web"),
            ("backup-29012345-x2k4p", "backup"),
            ("migrate-2-x2k4p", "migrate-2"),
            ("db-0", "db"),
            ("db-12", "db"),
            ("reviews-v1", "reviews-v1"),
            ("load-tests", "load-tests"),
            ("web", "web"),
            ("web-", "web-"),
            ("", ""),
        ];
        for (pod, workload) in cases {
            assert_eq!(workload_of(pod), workload, "{pod}");
        }
        for length in 40..=63 {
            let deployment = "a".repeat(length);
            let pod = format!("{:.58}x2k4p", format!("{deployment}-5d4c7f9b8-"));
            assert_eq!(workload_of(&pod), &deployment[..length.min(58)], "{pod}");
        }
    }

    #[test]
    fn canonical_names_match_istio() {
        type Case<'a> = (&'a str, &'a [(&'a str, &'a str)], &'a str, &'a str);
        let cases: [Case<'_>; 4] = [
            (
                "reviews-1",
                &[
                    ("service.istio.io/canonical-name", "a"),
                    ("app.kubernetes.io/name", "b"),
                    ("service.istio.io/canonical-revision", "1"),
                    ("version", "3"),
                ],
                "a",
                "1",
            ),
            (
                "reviews-1",
                &[("app.kubernetes.io/name", "b"), ("app", "c"), ("app.kubernetes.io/version", "2")],
                "b",
                "2",
            ),
            ("reviews-1", &[("app", "c"), ("version", "3")], "c", "3"),
            ("reviews-1", &[("app", "")], "reviews", "latest"),
        ];
        for (pod, labels, service, revision) in cases {
            let labels: Labels = labels.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
            let metadata = WorkloadMetadata::of_pod(pod, &labels);
            assert_eq!(
                (metadata.canonical_service.as_str(), metadata.canonical_revision.as_str()),
                (service, revision)
            );
        }
    }
}
