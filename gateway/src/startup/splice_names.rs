//! Reports names in `tunnel.splice_with` that have no effect. They cannot be rejected, because a cluster may join later.

use std::collections::BTreeSet;
use std::sync::Arc;

use mesh::model::{ClusterName, View};
use tokio::sync::watch;

/// Warns whenever a name becomes unknown, for as long as there are views.
pub(crate) async fn warn_of_unknown(names: BTreeSet<ClusterName>, mut views: watch::Receiver<Arc<View>>) {
    let mut reported = BTreeSet::new();
    views.mark_changed();
    while !names.is_empty() && views.changed().await.is_ok() {
        let view = Arc::clone(&views.borrow_and_update());
        let unknown = unknown(&names, &view);
        for name in unknown.difference(&reported) {
            let known = Vec::from_iter(view.clusters.keys().map(ClusterName::as_str)).join(", ");
            tracing::warn!(
                cluster = %name,
                known,
                "tunnel.splice_with names an unknown cluster; hint: check the spelling, and that the clusters share a service"
            );
        }
        reported = unknown;
    }
}

/// A gateway that knows no other cluster yet cannot tell. Its own cluster is allowed, so that all clusters can use one list.
fn unknown<'a>(names: &'a BTreeSet<ClusterName>, view: &View) -> BTreeSet<&'a ClusterName> {
    let Some(own) = view.mesh.as_ref().filter(|_| !view.clusters.is_empty()) else { return BTreeSet::new() };
    names.iter().filter(|name| **name != own.cluster && !view.clusters.contains_key(*name)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tests::world::{cluster, west_view};

    #[test]
    fn only_a_name_of_no_cluster_is_reported() {
        let names = ["east", "west", "esat"].map(cluster).into();
        assert_eq!(unknown(&names, &west_view()), [&cluster("esat")].into());
        assert!(unknown(&names, &View::default()).is_empty());
    }
}
