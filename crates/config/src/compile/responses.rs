//! Compiles ResponsePolicies into one set of rules for each gateway.

use std::collections::BTreeSet;
use std::sync::Arc;

use federation_crds::response_policy::{ResponseCompression, ResponseHeaders, ResponsePolicy};
use federation_crds::{Kind, Manifest};
use mesh::model::{Compression, Namespace, ResponseRules};

use crate::object;
use crate::resolve::policies::{Level, Selection};
use crate::resolve::policy_index::Policy;

/// How a policy selects its gateways, the most specific way first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Breadth {
    Gateway,
    Class,
    All,
}

/// The rules for a gateway of a namespace. Its policies come oldest first.
pub(crate) fn of_gateway(policies: &[Arc<Policy>], namespace: &Namespace) -> Option<Arc<ResponseRules>> {
    let mut own = Vec::from_iter(policies.iter().filter_map(|it| match &it.manifest {
        Manifest::ResponsePolicy(policy) => Some((policy.as_ref(), &it.selection)),
        _ => None,
    }));
    // The sort is stable, so the oldest of equally specific policies stays first.
    own.sort_by_key(|(policy, selection)| {
        (object::namespace(&policy.metadata) != namespace.as_str(), breadth(policy, selection))
    });
    let own: Vec<_> = own.into_iter().map(|(policy, _)| policy).collect();
    (!own.is_empty()).then(|| Arc::new(merge(&own)))
}

fn breadth(policy: &ResponsePolicy, selection: &Selection) -> Breadth {
    if selection.level() != Level::Workload {
        Breadth::All
    } else if policy.spec.target_refs.iter().any(|target| target.kind == Kind::GatewayClass.as_str()) {
        Breadth::Class
    } else {
        Breadth::Gateway
    }
}

/// The first policy that names a header decides on that header, and the first with `compression` on compression.
fn merge(policies: &[&ResponsePolicy]) -> ResponseRules {
    let mut rules = ResponseRules {
        origins: policies.iter().map(|it| object::reference(Kind::ResponsePolicy, &it.metadata).to_string()).collect(),
        compression: policies.iter().find_map(|it| it.spec.compression.as_ref()).and_then(compression),
        ..ResponseRules::default()
    };
    let mut decided = BTreeSet::new();
    for ResponseHeaders { set, add, remove } in policies.iter().filter_map(|it| it.spec.headers.as_ref()) {
        let open = |name: &String| Some(name.to_ascii_lowercase()).filter(|name| !decided.contains(name));
        let open_field = |(name, value): (&String, &String)| Some((open(name)?, value.clone()));
        rules.remove.extend(remove.iter().filter_map(open));
        rules.set.extend(set.iter().filter_map(open_field));
        rules.add.extend(add.iter().filter_map(open_field));
        decided.extend(set.keys().chain(add.keys()).chain(remove).map(|name| name.to_ascii_lowercase()));
    }
    rules
}

fn compression(written: &ResponseCompression) -> Option<Compression> {
    if written.disabled == Some(true) {
        return None;
    }
    let mut compression = Compression::default();
    if !written.encodings.is_empty() {
        compression.encodings = written.encodings.iter().filter_map(|name| name.read().ok()).collect();
    }
    if !written.content_types.is_empty() {
        compression.content_types.clone_from(&written.content_types);
    }
    if let Some(bytes) = written.min_bytes.and_then(|bytes| u64::try_from(bytes).ok()) {
        compression.min_bytes = bytes;
    }
    Some(compression)
}
