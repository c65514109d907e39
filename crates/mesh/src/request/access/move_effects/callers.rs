//! The callers to try: the cluster's workloads, and those that only a rule names, such as a job that is not running.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use ipnet::IpNet;

use super::cluster_access::ClusterAccess;
use super::samples::{OTHER, example_of};
use crate::model::{
    AnyNot, AuthorizationRule, ConditionKey, ConditionValue, HOME_TRUST_DOMAIN, Namespace, SpiffeId, StringMatch,
};

/// One pod that calls.
pub(super) struct Caller {
    pub(super) id: SpiffeId,
    pub(super) address: Option<IpAddr>,
}

/// Callers that no rule tells apart.
pub(super) struct CallerGroup {
    pub(super) sample: Caller,
    /// The service accounts, as `<namespace>/<account>`.
    pub(super) names: BTreeSet<String>,
}

/// Groups the callers of a cluster by the rule values that they match. `usual_address` is used for callers whose
/// address is unknown.
pub(super) fn groups(
    cluster: &ClusterAccess,
    rules: &[&AuthorizationRule],
    usual_address: Option<IpAddr>,
) -> Vec<CallerGroup> {
    let values = SourceValues::of(rules);
    let usual_address = usual_address.or_else(|| cluster.callers.values().flatten().next().copied());
    let mut accounts = cluster.callers.clone();
    for account in values.named_accounts() {
        accounts.entry(account).or_default();
    }

    let mut groups = BTreeMap::new();
    for (account, addresses) in &accounts {
        let Some(id) = identity(cluster, account) else { continue };
        let unknown = addresses.is_empty().then_some(usual_address);
        for address in addresses.iter().copied().map(Some).chain(unknown) {
            let caller = Caller { id: id.clone(), address };
            let group = groups.entry(values.matched_by(&caller));
            let group = group.or_insert_with(|| CallerGroup { sample: caller, names: BTreeSet::new() });
            group.names.insert(account.replace(OTHER, "*"));
        }
    }

    groups.into_values().collect()
}

fn identity(cluster: &ClusterAccess, account: &str) -> Option<SpiffeId> {
    let (namespace, name) = account.split_once('/')?;
    SpiffeId::new(cluster.trust_domain.clone(), Namespace::new(namespace).ok()?, name).ok()
}

/// The values with which rules compare a caller. Trust domains are left out, because all callers have the same.
#[derive(Default)]
struct SourceValues<'a> {
    principals: Vec<&'a StringMatch>,
    namespaces: Vec<&'a StringMatch>,
    accounts: Vec<&'a StringMatch>,
    blocks: Vec<&'a IpNet>,
}

impl<'a> SourceValues<'a> {
    fn of(rules: &[&'a AuthorizationRule]) -> Self {
        fn all<T>(lists: &AnyNot<T>) -> impl Iterator<Item = &T> {
            lists.any.iter().chain(&lists.not)
        }

        let mut values = Self::default();
        for source in rules.iter().flat_map(|rule| &rule.from) {
            values.principals.extend(all(&source.principals));
            values.namespaces.extend(all(&source.namespaces));
            values.accounts.extend(all(&source.service_accounts));
            values.blocks.extend(all(&source.ip_blocks).chain(all(&source.remote_ip_blocks)));
        }

        for condition in rules.iter().flat_map(|rule| &rule.when) {
            for value in all(&condition.values) {
                match (&condition.key, value) {
                    (ConditionKey::SourcePrincipal, ConditionValue::Text(text)) => values.principals.push(text),
                    (ConditionKey::SourceNamespace, ConditionValue::Text(text)) => values.namespaces.push(text),
                    (ConditionKey::SourceServiceAccount, ConditionValue::Text(text)) => values.accounts.push(text),
                    (ConditionKey::SourceIp | ConditionKey::RemoteIp, ConditionValue::Block(block)) => {
                        values.blocks.push(block);
                    }
                    _ => {}
                }
            }
        }

        values
    }

    /// Returns an example service account for each value, and one account that no value names.
    fn named_accounts(&self) -> Vec<String> {
        let examples = |values: &[&StringMatch]| Vec::from_iter(values.iter().filter_map(|it| example_of(it)));
        let mut accounts = examples(&self.accounts);
        accounts.extend(examples(&self.namespaces).iter().map(|namespace| format!("{namespace}/{OTHER}")));
        accounts.extend(examples(&self.principals).iter().map(|principal| account_of(principal)));
        accounts.push(format!("{OTHER}/{OTHER}"));
        accounts
    }

    /// Returns whether each value matches the caller. No rule tells apart two callers with equal results.
    fn matched_by(&self, Caller { id, address }: &Caller) -> Vec<bool> {
        let namespace = id.namespace().as_str();
        let name = id.account();
        let principal = |domain: &str| format!("{domain}/ns/{namespace}/sa/{name}");
        let principals = [principal(id.trust_domain().as_str()), principal(HOME_TRUST_DOMAIN)];
        let account = format!("{namespace}/{name}");

        let mut matched = Vec::new();
        matched.extend(self.principals.iter().flat_map(|it| principals.each_ref().map(|text| it.matches(text))));
        matched.extend(self.namespaces.iter().map(|it| it.matches(namespace)));
        matched.extend(self.accounts.iter().map(|it| it.matches(&account)));
        matched.extend(self.blocks.iter().map(|it| address.is_some_and(|address| it.contains(&address))));
        matched
    }
}

/// Extracts `<namespace>/<account>` from a principal, whose start or end may be missing.
fn account_of(principal: &str) -> String {
    let after = |marker: &str| principal.split_once(marker).and_then(|(_, rest)| rest.split('/').next());
    let last = principal.rsplit('/').next().filter(|it| it.starts_with(OTHER) || principal.starts_with(OTHER));
    format!("{}/{}", after("/ns/").unwrap_or(OTHER), after("/sa/").or(last).unwrap_or(OTHER))
}
