//! Mistakes that leave MeshConfig valid YAML, but turn a restriction into an unknown key: a typo, a missing space, or the
//! wrong indentation.

use federation_crds::nearest;
use serde_json::{Map, Value};

/// The place of each field that restricts, or on which DENY rules depend.
const RESTRICTING: &[&[&str]] = &[
    &["outboundTrafficPolicy"],
    &["outboundTrafficPolicy", "mode"],
    &["outboundTrafficPolicy", "tls"],
    &["pathNormalization"],
    &["pathNormalization", "normalization"],
    &["serviceEntryVisibility"],
    &["serviceEntryVisibility", "applyToSidecars"],
    &["serviceEntryVisibility", "defaultVisibility"],
    &["serviceEntryVisibility", "policies"],
    &["defaultServiceExportTo"],
    &["defaultVirtualServiceExportTo"],
    &["defaultDestinationRuleExportTo"],
    &["discoverySelectors"],
    &["rootNamespace"],
    &["trustDomain"],
    &["trustDomainAliases"],
    &["defaultConfig"],
    &["defaultConfig", "gatewayTopology"],
    &["defaultConfig", "gatewayTopology", "numTrustedProxies"],
    &["defaultConfig", "gatewayTopology", "proxyProtocol"],
    &["isthmus", "unmeshedClientsWithoutApiServer"],
];

/// Fields with the keys that belong below them. These keys have other meanings elsewhere, so they are a slip only next to
/// their field.
const MEMBERS: &[(&str, &[&str])] = &[
    ("outboundTrafficPolicy", &["mode", "tls"]),
    ("pathNormalization", &["normalization"]),
    ("serviceEntryVisibility", &["policies"]),
    ("discoverySelectors", &["matchLabels", "matchExpressions"]),
    ("isthmus", &super::isthmus::FIELDS),
];

/// How many objects deep slips are looked for. Deeper keys can be the user's own, such as the names of trace tags.
const DEPTH_MAX: usize = 2;

/// A key that no version of Istio can have in its place.
pub(crate) struct Slip {
    /// The keys from the top level down to this one.
    pub(crate) path: Vec<String>,
    pub(crate) meant: Meant,
    pub(super) message: &'static str,
    pub(super) hint: String,
}

/// What the key of a [`Slip`] was meant to set.
pub(crate) enum Meant {
    /// The field at this place. The key has its value.
    Place(&'static [&'static str]),
    /// Something in this top-level field.
    Within(String),
}

impl Slip {
    /// The top-level field that it was meant to set.
    pub(crate) fn field(&self) -> &str {
        match &self.meant {
            Meant::Place(place) => place[0],
            Meant::Within(field) => field,
        }
    }

    /// Removes the key from the MeshConfig in which it was found, and returns its value.
    pub(crate) fn take_from(&self, members: &mut Map<String, Value>) -> Option<Value> {
        let (name, outer) = self.path.split_last()?;
        let parent = outer.iter().try_fold(members, |members, key| members.get_mut(key)?.as_object_mut())?;
        parent.shift_remove(name)
    }
}

/// The slips in MeshConfig. The values of slips, and lists, are not searched.
pub(crate) fn slips(members: &Map<String, Value>) -> Vec<Slip> {
    below(&[], members)
}

fn below(outer: &[&str], members: &Map<String, Value>) -> Vec<Slip> {
    let mut found = Vec::new();
    for (name, value) in members {
        let key = Key { outer, name, siblings: members };
        let slip = key.joined_to_value().or_else(|| key.unindented()).or_else(|| key.misplaced());

        match (slip.or_else(|| key.misspelled()), value) {
            (Some(slip), _) => found.push(slip),
            (None, Value::Object(inner)) if outer.len() < DEPTH_MAX => found.extend(below(&key.path(), inner)),
            (None, _) => {}
        }
    }
    found
}

/// A key with its surroundings.
struct Key<'a> {
    outer: &'a [&'a str],
    name: &'a str,
    siblings: &'a Map<String, Value>,
}

impl Key<'_> {
    fn path(&self) -> Vec<&str> {
        [self.outer, &[self.name]].concat()
    }

    fn slip(&self, meant: Meant, message: &'static str, hint: String) -> Slip {
        Slip { path: self.path().into_iter().map(str::to_owned).collect(), meant, message, hint }
    }

    /// The restricting fields that belong where this key is.
    fn neighbours(&self) -> impl Iterator<Item = &'static [&'static str]> {
        RESTRICTING.iter().copied().filter(|place| place[..place.len() - 1] == *self.outer)
    }

    /// YAML reads `a:{b: c}` as the key `a:{b`, and `{a:b}` as the key `a:b`. Other objects may have keys of any form.
    fn joined_to_value(&self) -> Option<Slip> {
        let has_fields = self.neighbours().next().is_some() || matches!(self.outer, ["isthmus" | "discoverySelectors"]);
        let (name, _) = self.name.split_once([':', ' ', '=', '{', '[']).filter(|_| has_fields)?;

        let meant = Meant::Within((*self.outer.first().unwrap_or(&name)).to_owned());
        Some(self.slip(meant, "is not a field name", format!("put a colon and a space after {name}")))
    }

    /// A key that is next to the field that it belongs below.
    fn unindented(&self) -> Option<Slip> {
        let owns =
            |(field, members): &&(&str, &[&str])| members.contains(&self.name) && self.siblings.contains_key(*field);
        let (field, _) = MEMBERS.iter().find(owns).filter(|_| self.outer.is_empty())?;

        Some(self.slip(Meant::Within((*field).to_owned()), "is not indented", format!("indent it below {field}")))
    }

    /// The name of a restricting field, below the wrong keys.
    fn misplaced(&self) -> Option<Slip> {
        let is_ambiguous = MEMBERS.iter().any(|(_, members)| members.contains(&self.name));
        let place = RESTRICTING.iter().find(|place| place.ends_with(&[self.name]) && **place != self.path())?;

        let hint = format!("move it to data.mesh.{}", place.join("."));
        (!is_ambiguous).then(|| self.slip(Meant::Place(place), "is in the wrong place", hint))
    }

    /// A typo of a restricting field that belongs here.
    fn misspelled(&self) -> Option<Slip> {
        // A key may be closer to another field, as `inboundTrafficPolicy` is to itself.
        let others = super::fields::names().filter(|_| self.outer.is_empty());
        let others = others.chain(super::isthmus::FIELDS.into_iter().filter(|_| self.outer == ["isthmus"]));
        let names = self.neighbours().filter_map(|place| place.last().copied()).chain(others);
        let meant = nearest(self.name, names).filter(|meant| *meant != self.name)?;

        let place = self.neighbours().find(|place| place.ends_with(&[meant]))?;
        Some(self.slip(Meant::Place(place), "unknown field", format!("did you mean {meant}?")))
    }
}
