//! Rules and destinations that fail their traffic, in place of those that cannot be compiled.

use std::collections::BTreeMap;
use std::sync::Arc;

use mesh::model::{
    ClientTls, Destination, DestinationRules, HeaderOperations, Host, HttpAction, HttpRule, Labels, Origin,
    OriginateTls, PortPolicies, TlsMaterial, TrafficPolicy, WeightedDestination,
};

/// A rule that answers 500.
pub(super) fn failing(origin: Origin, why: &str) -> HttpRule {
    HttpRule {
        origin,
        matches: Vec::new(),
        action: HttpAction::Route(nowhere(why)),
        rewrite: None,
        timeout: None,
        retry: None,
        fault: None,
        mirrors: Vec::new(),
        cors: None,
        external_auth: None,
        limits: None,
        sessions: None,
        unweighted: Vec::new(),
        headers: HeaderOperations::default(),
    }
}

pub(super) fn nowhere(why: &str) -> Vec<WeightedDestination> {
    vec![WeightedDestination {
        destination: invalid(why),
        weight: 1,
        headers: HeaderOperations::default(),
        rewrite: None,
    }]
}

/// A destination whose requests get 500, and whose connections are closed.
pub(super) fn invalid(why: &str) -> Destination {
    Destination::new(Host::Unresolved(why.to_owned()), None)
}

/// In place of a DestinationRule that has no room. Calls fail, because no Secret has such a name.
pub(super) fn failing_destination(lost: &DestinationRules) -> DestinationRules {
    let tls = OriginateTls {
        mutual: true,
        material: TlsMaterial::Secret("(the DestinationRule is too large)".to_owned()),
        sni: None,
        subject_alt_names: Vec::new(),
        insecure_skip_verify: false,
    };
    let policy = TrafficPolicy { tls: ClientTls::Originate(Box::new(tls)), ..TrafficPolicy::default() };
    DestinationRules {
        origin: lost.origin.clone(),
        visible_to: lost.visible_to.clone(),
        of_service: lost.of_service,
        workload_selector: Labels::new(),
        policy: PortPolicies { any: Arc::new(policy), ports: BTreeMap::new() },
        subsets: BTreeMap::new(),
    }
}
