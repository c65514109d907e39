//! Rules and destinations that fail their traffic, in place of those that cannot be compiled.

use mesh::model::{Destination, HeaderOperations, Host, HttpAction, HttpRule, Origin, WeightedDestination};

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
