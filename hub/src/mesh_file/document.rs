//! The keys of the mesh file, and their conversion from and to the state's types. Pure.

use std::collections::BTreeSet;

use hub_state::{JoinEntry, MeshView, QuotaOverrides, WantedEntry, WantedMember, WantedMesh, WantedScope};
use mesh::CollectTree as _;
use mesh::model::{ClusterName, MeshId, Scope};
use serde::Deserialize;
use serde_json::{Value, json};
use settings::InvalidField;
use settings::joins::{self, ScopeEntry};

use crate::join_entry::{listed_cluster, stored_entry};

const KEYS_HINT: &str = "docs/tasks/mesh-file.md lists the keys, and `hubctl mesh get` prints a valid file";
/// The most elements of `members`.
const MEMBERS_MAX: usize = 20_000;
/// The word for a scope with all rights.
const UNRESTRICTED: &str = "unrestricted";
/// The word for a quota with the default limits.
const DEFAULT: &str = "default";

/// A file with known keys. Its values are not checked yet.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Document {
    mesh: String,
    joins: Option<Vec<joins::JoinEntry>>,
    members: Option<Vec<Member>>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Member {
    cluster: String,
    scope: Option<ScopeEntry>,
    quota: Option<Quota>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Quota {
    exports: Option<u64>,
    bytes: Option<u64>,
    addresses: Option<u64>,
}

impl Document {
    /// Reads a file that must describe the mesh `own`.
    pub(super) fn parse(json: &str, own: &MeshId) -> Result<Self, InvalidField> {
        let mut value: Value =
            serde_json::from_str(json).map_err(|error| InvalidField::new("the file", error.to_string(), KEYS_HINT))?;

        for list in ["joins", "members"] {
            let items = value.get_mut(list).and_then(Value::as_array_mut).into_iter().flatten();
            for (index, item) in items.enumerate() {
                expand(item).map_err(|error| error.below(&format!("{list}[{index}]")))?;
            }
        }

        let document: Self = settings::from_value(&value, KEYS_HINT)?;
        if document.mesh != own.as_str() {
            let why = format!("the file is for another mesh than {own}");
            return Err(InvalidField::new("mesh", why, "select the file's mesh, for example with --operator"));
        }
        if document.members.as_ref().is_some_and(|members| members.len() > MEMBERS_MAX) {
            let hint = "omit the members that a site credential has admitted; they stay members";
            return Err(InvalidField::new("members", format!("more than {MEMBERS_MAX} elements"), hint));
        }
        Ok(document)
    }

    /// Checks the values. `kept` are the entries of the state that stay unless the file replaces them.
    pub(super) fn check<'a>(&self, kept: impl Iterator<Item = &'a JoinEntry>) -> Result<WantedMesh, InvalidField> {
        let written = self.joins.as_deref().unwrap_or_default();
        let names: BTreeSet<&str> = written.iter().map(|entry| entry.cluster.as_str()).collect_tree();
        let kept = kept.filter(|entry| !names.contains(entry.cluster.as_str())).map(listed_cluster);

        let listed = joins::listed_beside(&Vec::from_iter(kept), written)?;
        let entry = |(listed, written): (&joins::ListedCluster, &joins::JoinEntry)| WantedEntry {
            entry: stored_entry(listed),
            scope: listed.scope.clone().zip(written.scope.as_ref()).map(|(scope, keys)| wanted_scope(scope, keys)),
        };

        Ok(WantedMesh { joins: listed.iter().zip(written).map(entry).collect(), members: self.check_members()? })
    }

    fn check_members(&self) -> Result<Vec<WantedMember>, InvalidField> {
        let mut members = Vec::new();
        let mut names = BTreeSet::new();

        for (index, member) in self.members.iter().flatten().enumerate() {
            let at = |error: InvalidField| error.below(&format!("members[{index}]"));
            let member = member.check().map_err(at)?;

            if !names.insert(member.cluster.clone()) {
                let why = format!("{} is listed twice", member.cluster);
                return Err(at(InvalidField::new("cluster", why, "keep one element for each member")));
            }
            members.push(member);
        }
        Ok(members)
    }
}

impl Member {
    fn check(&self) -> Result<WantedMember, InvalidField> {
        let cluster = ClusterName::new(self.cluster.as_str()).map_err(|error| {
            InvalidField::new("cluster", error.to_string(), "use a name that `hubctl clusters` lists")
        })?;
        let scope = self.scope.as_ref().map(|keys| keys.check().map(|scope| wanted_scope(scope, keys)));
        let scope = scope.transpose().map_err(|error| error.below("scope"))?;
        let quota = self.quota.as_ref().map(|&Quota { exports, bytes, addresses }| QuotaOverrides {
            exports,
            bytes,
            addresses,
        });

        Ok(WantedMember { cluster, scope, quota })
    }
}

fn wanted_scope(scope: Scope, keys: &ScopeEntry) -> WantedScope {
    WantedScope { scope, keeps_peers: keys.peers.is_none() }
}

/// Replaces the short forms in an element of a list with what they stand for.
fn expand(item: &mut Value) -> Result<(), InvalidField> {
    if let Some(scope) = item.get_mut("scope") {
        match scope {
            Value::Object(_) => {}
            Value::Null => {
                let hint = "write `{}` for no rights, or delete the key to keep the scope";
                return Err(InvalidField::new("scope", "the value is missing", hint));
            }
            Value::String(word) if word == UNRESTRICTED => *scope = json!(Scope::unrestricted()),
            _ => {
                let hint = format!("write `{UNRESTRICTED}`, or lists such as `{{mayImport: [shop]}}`");
                return Err(InvalidField::new("scope", "invalid value", hint));
            }
        }
    }

    if let Some(quota) = item.get_mut("quota") {
        match quota {
            Value::Object(_) => {}
            Value::String(word) if word == DEFAULT => *quota = json!({}),
            _ => {
                let hint = format!("write `{DEFAULT}`, or limits such as `{{exports: 5000}}`");
                return Err(InvalidField::new("quota", "invalid value", hint));
            }
        }
    }

    if let Some(bytes) = item.pointer_mut("/quota/bytes")
        && let Some(text) = bytes.as_str()
    {
        let invalid = |why| InvalidField::new("quota.bytes", why, "write a size such as 32Mi");
        *bytes = settings::size(text).map_err(invalid)?.into();
    }
    Ok(())
}

/// The file of a view. It states every scope and quota, so that a later change by a command shows as a difference.
pub(super) fn render(mesh: &MeshId, view: &MeshView) -> Value {
    let scope = |scope: &Option<Scope>| scope.as_ref().map_or_else(|| json!(UNRESTRICTED), |it| json!(it));
    let listed: BTreeSet<&ClusterName> = view.joins.iter().map(|entry| &entry.cluster).collect_tree();

    let joins = view.joins.iter().map(|entry| {
        without_nulls(json!({
            "cluster": entry.cluster, "issuer": entry.issuer, "keys": entry.keys, "issuer_ca": entry.issuer_ca,
            "trust_domain": entry.trust_domain, "scope": scope(&entry.scope),
        }))
    });

    let members = view.members.iter().map(|member| {
        let own_scope = (!listed.contains(&member.cluster)).then(|| scope(&member.scope));
        let is_default = member.quota == QuotaOverrides::default();
        let quota = if is_default { json!(DEFAULT) } else { without_nulls(json!(member.quota)) };

        without_nulls(json!({"cluster": member.cluster, "scope": own_scope, "quota": quota}))
    });

    json!({"mesh": mesh.as_str(), "joins": Vec::from_iter(joins), "members": Vec::from_iter(members)})
}

fn without_nulls(mut section: Value) -> Value {
    if let Value::Object(keys) = &mut section {
        keys.retain(|_, value| !value.is_null());
    }
    section
}
