//! The cluster's DNS domain. It is a setting of the kubelet, which shows only in the search list of a pod.

use std::sync::LazyLock;

use mesh::model::{CLUSTER_ZONE, SYSTEM_NAMESPACE};

static DETECTED: LazyLock<Option<String>> =
    LazyLock::new(|| from_search_list(&std::fs::read_to_string("/etc/resolv.conf").ok()?));

/// The domain of the cluster in which this process runs, unless it is `cluster.local`.
pub(super) fn detected() -> Option<String> {
    DETECTED.clone()
}

fn from_search_list(resolv_conf: &str) -> Option<String> {
    let own = format!("{SYSTEM_NAMESPACE}.svc.");
    let lists = resolv_conf.lines().filter_map(|line| line.strip_prefix("search"));
    let domain = lists.flat_map(str::split_whitespace).find_map(|name| name.strip_prefix(&own))?;
    Some(domain.trim_end_matches('.').to_ascii_lowercase()).filter(|domain| domain != CLUSTER_ZONE)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_domain_follows_the_namespace_in_the_search_list() {
        let of = |list: &str| from_search_list(&format!("nameserver 10.0.0.10\nsearch {list}\noptions ndots:5\n"));
        assert_eq!(of("isthmus-system.svc.k8s.example. svc.k8s.example").as_deref(), Some("k8s.example"));
        assert_eq!(of("isthmus-system.svc.cluster.local svc.cluster.local"), None);
        assert_eq!(of("svc.corp.example"), None);
    }
}
