//! The section `joins` of a mesh file, and of a hub node: the clusters that may join without a secret (ADR 51).

use std::collections::{BTreeMap, BTreeSet};

use mesh::model::{ClusterName, Scope, ScopeList, TrustDomain, UrlServer};
use mesh::request::KeyType;
use schemars::JsonSchema;
use serde::{Deserialize, Deserializer};
use serde_json::Value;

use crate::invalid_field::InvalidField;

const ENTRIES_MAX: usize = 1000;
const KEYS_HINT: &str = "use the output of `kubectl get --raw /openid/v1/jwks` in that cluster, as a string";

/// An element of `joins`.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct JoinEntry {
    /// Name under which the cluster may join.
    #[schemars(pattern(r"^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$"))]
    pub cluster: String,
    /// Issuer of the cluster's service account tokens: the field `issuer` of
    /// `kubectl get --raw /.well-known/openid-configuration`.
    #[schemars(length(min = 1))]
    pub issuer: String,
    /// The issuer's public keys, for a cluster that does not publish them: the output of
    /// `kubectl get --raw /openid/v1/jwks`. By default, the hub fetches them from the issuer.
    #[schemars(pattern(r#""keys""#))]
    pub keys: Option<String>,
    /// CA certificates (PEM) of the issuer's HTTPS server. Defaults to the system's.
    pub issuer_ca: Option<String>,
    /// Trust domain of the cluster. Defaults to `<cluster>.<mesh>`.
    pub trust_domain: Option<String>,
    /// Rights of the cluster when it joins. Without a scope it has all rights. In a scope, an omitted `may` list is empty.
    #[serde(default, deserialize_with = "empty_if_null")]
    #[schemars(with = "Option<ScopeEntry>")]
    pub scope: Option<ScopeEntry>,
}

/// Deserializes a key without a value as empty instead of absent. It is for keys whose absence gives all rights, so
/// that commenting out their items does not give all rights.
fn empty_if_null<'de, T: Deserialize<'de> + Default, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Option<T>, D::Error> {
    Ok(Some(Option::deserialize(deserializer)?.unwrap_or_default()))
}

/// The section `scope` of an entry.
#[derive(Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct ScopeEntry {
    /// Namespaces, or services such as `shop/api`, that the cluster may export.
    pub may_export: Option<Vec<String>>,
    /// Namespaces or services that it may call.
    pub may_import: Option<Vec<String>>,
    /// Namespaces, or service accounts such as `shop/web`, that its callers may have.
    pub may_call_as: Option<Vec<String>>,
    /// The only members that it can see or exchange traffic with. Defaults to all.
    #[serde(default, deserialize_with = "empty_if_null")]
    #[schemars(with = "Option<Vec<String>>")]
    pub peers: Option<Vec<String>>,
}

/// A cluster that may join, from a valid entry.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ListedCluster {
    /// The name under which the cluster may join.
    pub cluster: ClusterName,
    /// The claim `iss` of the cluster's service account tokens.
    pub issuer: String,
    /// The keys that sign the cluster's service account tokens.
    pub keys: IssuerKeys,
    /// The cluster's trust domain; `None` for `<cluster>.<mesh>`.
    pub trust_domain: Option<TrustDomain>,
    /// The cluster's rights when it joins; `None` for all rights.
    pub scope: Option<Scope>,
}

/// Where the keys of an issuer come from.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum IssuerKeys {
    /// The entry contains the keys, as a JSON Web Key Set.
    Inline(String),
    /// The issuer publishes the keys, and the hub fetches them.
    Published {
        /// The CA certificates (PEM) of the issuer's HTTPS server; `None` for the system's.
        ca: Option<String>,
    },
}

/// Checks the entries, each by itself and against the others.
pub fn listed_clusters(entries: &[JoinEntry]) -> Result<Vec<ListedCluster>, InvalidField> {
    listed_beside(&[], entries)
}

/// Checks entries that are added to the `kept` ones, which have other names. Returns only the added entries.
pub fn listed_beside(kept: &[ListedCluster], entries: &[JoinEntry]) -> Result<Vec<ListedCluster>, InvalidField> {
    if kept.len() + entries.len() > ENTRIES_MAX {
        let hint =
            "move clusters that have joined from `joins` to `members` in the mesh file, and apply it with --prune";
        return Err(InvalidField::new("joins", format!("more than {ENTRIES_MAX} entries"), hint));
    }

    let mut signers = Signers::default();
    kept.iter().try_for_each(|cluster| signers.add(cluster))?;

    let mut listed = Vec::new();
    let mut names = BTreeSet::new();
    for (index, entry) in entries.iter().enumerate() {
        let at = |error: InvalidField| error.below(&format!("joins[{index}]"));
        let cluster = entry.check().map_err(at)?;

        if !names.insert(cluster.cluster.clone()) {
            let why = format!("{} is listed twice", cluster.cluster);
            return Err(at(InvalidField::new("cluster", why, "keep one entry for each cluster")));
        }
        signers.add(&cluster).map_err(at)?;

        listed.push(cluster);
    }

    Ok(listed)
}

/// The cluster that each key admits, by issuer and by the result of [`signers_of`].
#[derive(Default)]
struct Signers(BTreeMap<String, BTreeMap<Option<String>, ClusterName>>);

impl Signers {
    /// Rejects an entry that accepts the tokens of another: either cluster could join under the other's name, and with
    /// its scope. Published keys may be any of the issuer's keys, so they overlap with all of them.
    fn add(&mut self, listed: &ListedCluster) -> Result<(), InvalidField> {
        let of_issuer = self.0.entry(listed.issuer.clone()).or_default();
        let own = signers_of(listed)?;

        let overlapping = own.iter().find_map(|signer| match signer {
            None => of_issuer.values().next(),
            Some(_) => of_issuer.get(signer).or(of_issuer.get(&None)),
        });
        if let Some(other) = overlapping {
            let why = format!("the entry of {other} accepts the same tokens");
            return Err(InvalidField::new("issuer", why, "give each entry the issuer or keys of its own cluster"));
        }

        of_issuer.extend(own.into_iter().map(|signer| (signer, listed.cluster.clone())));
        Ok(())
    }
}

impl JoinEntry {
    fn check(&self) -> Result<ListedCluster, InvalidField> {
        let cluster = ClusterName::new(self.cluster.as_str())
            .map_err(|error| InvalidField::new("cluster", error.to_string(), "use a name such as prod-eu"))?;
        let trust_domain = self.trust_domain.as_deref().map(TrustDomain::new).transpose().map_err(|error| {
            InvalidField::new("trust_domain", error.to_string(), "remove the field to use <cluster>.<mesh>")
        })?;
        let scope = self.scope.as_ref().map(ScopeEntry::check).transpose().map_err(|error| error.below("scope"))?;

        Ok(ListedCluster { cluster, issuer: self.issuer.clone(), keys: self.issuer_keys()?, trust_domain, scope })
    }

    fn issuer_keys(&self) -> Result<IssuerKeys, InvalidField> {
        let hint = "use the field `issuer` of `kubectl get --raw /.well-known/openid-configuration`";
        if self.issuer.is_empty() {
            return Err(InvalidField::new("issuer", "it is empty", hint));
        }

        match (&self.keys, &self.issuer_ca) {
            (Some(_), Some(_)) => Err(InvalidField::new(
                "issuer_ca",
                "the hub does not contact an issuer with `keys`",
                "remove one of them",
            )),
            (Some(keys), None) => Ok(IssuerKeys::Inline(keys.clone())),
            (None, ca) => match UrlServer::of(&self.issuer).filter(|server| server.https) {
                None => Err(InvalidField::new("issuer", "it is not an https URL", hint)),
                Some(server) if server.host.split('.').take(2).eq(["kubernetes", "default"]) => {
                    Err(InvalidField::new("keys", "many clusters have this issuer, so it identifies none", KEYS_HINT))
                }
                Some(_) if ca.as_ref().is_some_and(|pem| !pem.contains("-----BEGIN CERTIFICATE-----")) => Err(
                    InvalidField::new("issuer_ca", "it has no certificate", "use the PEM text, not the path of a file"),
                ),
                Some(_) => Ok(IssuerKeys::Published { ca: ca.clone() }),
            },
        }
    }
}

impl ScopeEntry {
    /// The rights that the section gives.
    pub fn check(&self) -> Result<Scope, InvalidField> {
        let list = |field: &str, entries: &Option<Vec<String>>| {
            let list = entries.as_ref().map(|entries| ScopeList::new(entries.iter().map(String::as_str)));
            list.transpose().map_err(|_| {
                let hint = format!("list at most {} names such as shop or shop/api, or \"*\"", ScopeList::ENTRIES_MAX);
                InvalidField::new(field, "the list is not valid", hint)
            })
        };

        Ok(Scope {
            may_export: list("mayExport", &self.may_export)?.unwrap_or_default(),
            may_import: list("mayImport", &self.may_import)?.unwrap_or_default(),
            may_call_as: list("mayCallAs", &self.may_call_as)?.unwrap_or_default(),
            peers: list("peers", &self.peers)?.unwrap_or_else(ScopeList::everything),
        })
    }
}

/// Returns a string for each inline key of an entry, which is equal for equal keys. `None` stands for all keys that the
/// issuer publishes.
fn signers_of(listed: &ListedCluster) -> Result<Vec<Option<String>>, InvalidField> {
    let IssuerKeys::Inline(document) = &listed.keys else { return Ok(vec![None]) };
    let invalid = |why: &str| InvalidField::new("keys", why, KEYS_HINT);

    let set: Value = serde_json::from_str(document).map_err(|_| invalid("it is not JSON"))?;
    let keys = set["keys"].as_array().filter(|keys| !keys.is_empty()).ok_or_else(|| invalid("it has no `keys`"))?;

    let signer = |key: &Value| match KeyType::of_key(key) {
        Ok(KeyType::Secret) => Err(invalid("it has a shared secret")),
        Ok(_) => Ok(Some(format!("{} {}", key["n"], key["x"]))),
        Err(why) => Err(invalid(&format!("a key is not usable: {why}"))),
    };
    keys.iter().map(signer).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    const PRIVATE: &str = "https://kubernetes.default.svc.cluster.local";

    fn check(entries: &Value) -> Result<Vec<ListedCluster>, InvalidField> {
        listed_clusters(&serde_json::from_value::<Vec<JoinEntry>>(entries.clone()).unwrap())
    }

    fn keys(letter: &str) -> String {
        let x = letter.repeat(42) + "A";
        json!({"keys": [{"kty": "OKP", "crv": "Ed25519", "x": x}]}).to_string()
    }

    #[test]
    fn a_scope_has_only_the_rights_that_it_names() {
        let listed = check(&json!([
            {"cluster": "a", "issuer": "https://a.example", "scope": {"mayExport": ["shop"]}},
            {"cluster": "b", "issuer": PRIVATE, "keys": keys("b")},
            {"cluster": "c", "issuer": PRIVATE, "keys": keys("c"), "scope": null},
        ]))
        .unwrap();

        let scope = listed[0].scope.as_ref().unwrap().to_string();
        assert_eq!(scope, "may-export shop; may-import (none); may-call-as (none); peers *");
        assert_eq!(listed[1].scope, None);
        assert_eq!(listed[2].scope, Some(Scope { peers: ScopeList::everything(), ..Scope::default() }));
    }

    #[test]
    fn a_list_of_peers_without_a_value_allows_none() {
        let listed = check(&json!([{"cluster": "a", "issuer": "https://a.example", "scope": {"peers": null}}]));
        assert_eq!(listed.unwrap()[0].scope, Some(Scope::default()));
    }

    #[test]
    fn an_entry_that_identifies_no_single_cluster_is_refused() {
        let first = json!({"cluster": "a", "issuer": "https://a.example"});
        let private = json!({"cluster": "p", "issuer": PRIVATE, "keys": keys("p")});
        let secret = json!({"keys": [{"kty": "oct", "k": "c2VjcmV0"}]}).to_string();

        for (entry, field) in [
            (json!({"cluster": "a", "issuer": "https://b.example"}), "cluster"),
            (json!({"cluster": "B", "issuer": "https://b.example"}), "cluster"),
            (json!({"cluster": "b", "issuer": "https://a.example"}), "issuer"),
            (json!({"cluster": "b", "issuer": "https://a.example", "keys": keys("b")}), "issuer"),
            (json!({"cluster": "b", "issuer": "http://b.example"}), "issuer"),
            (json!({"cluster": "b", "issuer": PRIVATE, "keys": keys("p")}), "issuer"),
            (json!({"cluster": "b", "issuer": PRIVATE}), "keys"),
            (json!({"cluster": "b", "issuer": PRIVATE, "keys": "keys.json"}), "keys"),
            (json!({"cluster": "b", "issuer": PRIVATE, "keys": secret}), "keys"),
            (json!({"cluster": "b", "issuer": "https://b.example", "issuer_ca": "ca.crt"}), "issuer_ca"),
            (json!({"cluster": "b", "issuer": "https://b.example", "scope": {"peers": ["A"]}}), "scope.peers"),
        ] {
            let error = check(&json!([first, private, entry])).unwrap_err();
            assert_eq!(error.field, format!("joins[2].{field}"), "{entry}: {error}");
        }
    }
}
