//! The condition `SupportedVersion` of a GatewayClass. Other releases are served as far as their objects can be read.

use std::collections::BTreeSet;

use config::gateway_api::Condition;

/// The minor number of the newest release whose fields are all known.
const NEWEST_MINOR: u32 = 7;

/// `releases` are those that the CRDs name.
pub(super) fn condition(releases: &BTreeSet<Option<String>>) -> Condition {
    const KIND: &str = "SupportedVersion";
    let minor = |release: &str| release.strip_prefix("v1.")?.split('.').next()?.parse::<u32>().ok();
    let is_true = releases.iter().all(|it| it.as_deref().and_then(minor).is_some_and(|minor| minor <= NEWEST_MINOR));
    let found: Vec<&str> = releases.iter().map(|it| it.as_deref().unwrap_or("an unknown release")).collect();
    Condition {
        kind: KIND,
        is_true,
        reason: if is_true { KIND } else { "UnsupportedVersion" },
        message: format!("the CRDs are from {}; Isthmus supports v1.0 to v1.{NEWEST_MINOR}", found.join(" and ")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_crd_must_be_from_a_known_release() {
        let beside_a_known_one =
            |other: Option<&str>| condition(&[Some("v1.7.0"), other].map(|it| it.map(str::to_owned)).into()).is_true;
        let others = [Some("v1.0.0"), Some("v1.10.0"), Some("v0.8.1"), None];
        assert_eq!(others.map(beside_a_known_one), [true, false, false, false]);
    }
}
