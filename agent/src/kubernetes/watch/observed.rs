//! What the watches of the API server have said so far. Pure: [`super::follow`] feeds it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::SystemTime;

use config::{Outline, Unread};
use federation_crds::{Kind, Manifest, ManifestKey};
use mesh::CollectTree as _;

use super::lost;
use super::pods::PodRecord;
use super::target::{Watch, is_of_gateway_api};

/// What the mesh reads of an object.
#[derive(Debug, Clone, PartialEq)]
pub(super) enum Content {
    Manifest(Manifest),
    Pod(PodRecord),
    /// The locality of a node.
    Node(String),
    /// A CRD: the kind, the version in which it is read, and the release of the Gateway API that it is from.
    Definition(Kind, &'static str, Option<String>),
}

/// An event reported by a watch.
#[derive(Debug)]
pub(super) enum Change {
    /// A list of all objects begins.
    List,
    /// An object exists, with this content; `None`: the mesh has no use for it. Or it is rejected.
    Set(String, Result<Option<Content>, Refusal>),
    /// An object is gone.
    Remove(String),
    /// The list is complete.
    Listed,
    /// The watch failed, and will begin again with a list.
    Lost(Loss),
}

/// Why the content of an object is not in effect.
#[derive(Debug, Clone, Default, PartialEq)]
pub(super) struct Refusal {
    pub(super) error: String,
    /// An earlier content counts only if it had the same UID. Otherwise it is of an object that was deleted.
    pub(super) uid: Option<String>,
    pub(super) outline: Box<Outline>,
    /// What is in effect if the object has no valid version.
    pub(super) substitute: Option<Manifest>,
}

impl From<String> for Refusal {
    fn from(error: String) -> Self {
        Self { error, ..Self::default() }
    }
}

/// Why a watch failed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Loss {
    pub(super) error: String,
    /// The service account may not read these objects.
    pub(super) forbidden: bool,
}

/// The objects of all watches. An object that is rejected keeps its previous content, and a watch that fails keeps its
/// objects.
#[derive(Debug, Default)]
pub(super) struct Observed {
    watches: BTreeMap<Watch, Watched>,
    /// Grows whenever the content in effect changes.
    revision: u64,
    /// The objects of the watches that were removed since [`Observed::take_changed`].
    removed: BTreeMap<Watch, BTreeSet<String>>,
    /// The keys of the substitutes in the newest inventory.
    pub(super) substituted: Vec<ManifestKey>,
}

/// The objects of one watch.
#[derive(Debug, Default)]
pub(super) struct Watched {
    /// By `<namespace>/<name>`, or by name if they have no namespace.
    pub(super) objects: BTreeMap<String, Object>,
    /// The objects that are rejected. They are few, so that nobody has to search all objects for them.
    refused: BTreeSet<String>,
    /// Objects that the list in progress has not named yet.
    unconfirmed: BTreeSet<String>,
    /// Objects whose content has changed since [`Observed::take_changed`].
    changed: BTreeSet<String>,
    /// Whether a list was ever complete.
    pub(super) listed: bool,
    /// Set while the watch fails: since when, and the last reason.
    pub(super) lost: Option<(SystemTime, Loss)>,
    /// The agent went on without knowing these objects, and does not know them yet.
    pub(super) is_overdue: bool,
}

/// An object that the mesh uses, or would.
#[derive(Debug, Default)]
pub(super) struct Object {
    pub(super) in_force: Option<Content>,
    /// Why the newest content is not in effect. It is boxed because few of the many objects have one.
    pub(super) refused: Option<Box<Refusal>>,
}

impl Object {
    /// The rejection, if the object was in effect before this agent started and no version of it is in effect now.
    pub(super) fn lost(&self) -> Option<&Refusal> {
        self.refused.as_deref().filter(|refusal| self.in_force.is_none() && lost::is_marked(&refusal.error))
    }

    /// What is in effect instead of the object.
    pub(super) fn substitute(&self) -> Option<&Manifest> {
        self.refused.as_ref().filter(|_| self.in_force.is_none())?.substitute.as_ref()
    }

    fn uid(&self) -> Option<&String> {
        match (&self.in_force, &self.refused) {
            (Some(Content::Manifest(manifest)), _) => manifest.metadata().uid.as_ref(),
            (_, refused) => refused.as_ref()?.uid.as_ref(),
        }
    }

    fn was_in_force(&self) -> bool {
        self.in_force.is_some() || self.lost().is_some()
    }
}

impl Observed {
    /// Takes over a change; returns whether anything that readers see is different.
    pub(super) fn handle(&mut self, watch: &Watch, change: Change, now: SystemTime) -> bool {
        let watched = self.watches.entry(watch.clone()).or_default();
        let before = (watched.is_denied(watch), watched.listed);
        let (mut content, status) = watched.handle(change, now);
        content |= watch.is_secret() && (watched.is_denied(watch), watched.listed) != before;
        if watched.is_overdue && watched.is_known(watch) {
            (watched.is_overdue, content) = (false, true);
        }
        self.revision += u64::from(content);
        content || status
    }

    /// For rejected objects with no version in effect, restores the version that `find` returns for their key and UID.
    pub(super) fn restore(&mut self, find: impl Fn(&ManifestKey, &str) -> Option<Manifest>) {
        for (watch, watched) in &mut self.watches {
            let Watch::Manifests(kind) = *watch else { continue };
            for key in &watched.refused {
                let Some(object) = watched.objects.get_mut(key).filter(|it| it.in_force.is_none()) else { continue };
                let (Some(refusal), Some((namespace, name))) = (&mut object.refused, key.split_once('/')) else {
                    continue;
                };
                let wanted = ManifestKey { kind, namespace: namespace.to_owned(), name: name.to_owned() };
                let Some(manifest) = refusal.uid.as_ref().and_then(|uid| find(&wanted, uid)) else { continue };
                refusal.error = lost::marked(std::mem::take(&mut refusal.error));
                object.in_force = Some(Content::Manifest(manifest));
                watched.changed.insert(key.clone());
                self.revision += 1;
            }
        }
    }

    /// Lets those of these Secrets that are not known count as complete.
    pub(super) fn give_up_on_secrets(&mut self, watches: impl Iterator<Item = Watch>) {
        for watch in watches.filter(Watch::is_secret) {
            let watched = self.watches.entry(watch.clone()).or_default();
            watched.is_overdue = !watched.is_known(&watch);
            self.revision += 1;
        }
    }

    /// Forgets a watch that nobody needs any more, and its objects.
    pub(super) fn remove(&mut self, watch: &Watch) {
        if let Some(Watched { objects, changed, .. }) = self.watches.remove(watch) {
            self.removed.entry(watch.clone()).or_default().extend(objects.into_keys().chain(changed));
            self.revision += 1;
        }
    }

    /// The revision of the content in effect.
    pub(super) fn revision(&self) -> u64 {
        self.revision
    }

    pub(super) fn watches(&self) -> impl Iterator<Item = (&Watch, &Watched)> {
        self.watches.iter()
    }

    /// The content in effect for one watch, by object key.
    pub(super) fn contents(&self, watch: &Watch) -> impl Iterator<Item = (&str, &Content)> + use<'_> {
        self.watches.get(watch).into_iter().flat_map(Watched::contents)
    }

    /// The same for the objects whose key begins with `prefix`.
    pub(super) fn contents_below<'a>(
        &'a self,
        watch: &Watch,
        prefix: &'a str,
    ) -> impl Iterator<Item = (&'a str, &'a Content)> + use<'a> {
        let from =
            self.watches.get(watch).into_iter().flat_map(move |watched| watched.objects.range(prefix.to_owned()..));
        let below = from.take_while(move |(key, _)| key.starts_with(prefix));
        below.filter_map(|(key, object)| Some((key.as_str(), object.in_force.as_ref()?)))
    }

    /// The content in effect for one object.
    pub(super) fn content(&self, watch: &Watch, key: &str) -> Option<&Content> {
        self.watches.get(watch)?.objects.get(key)?.in_force.as_ref()
    }

    /// The keys of the objects that came, went or changed since the last call.
    pub(super) fn take_changed(&mut self) -> BTreeMap<Watch, BTreeSet<String>> {
        let mut all = std::mem::take(&mut self.removed);
        for (watch, watched) in self.watches.iter_mut().filter(|(_, watched)| !watched.changed.is_empty()) {
            all.entry(watch.clone()).or_default().append(&mut watched.changed);
        }
        all
    }

    /// Whether everything that these watches read is known. Secrets, Telemetry objects, ResponsePolicies and objects
    /// of the Gateway API that the agent may not read count as absent.
    pub(super) fn is_complete<'a>(&self, mut watches: impl Iterator<Item = &'a Watch>) -> bool {
        watches
            .all(|watch| self.watches.get(watch).is_some_and(|watched| watched.is_known(watch) || watched.is_overdue))
    }

    /// Why it is unknown whether a named Secret exists. An outage of the API server does not lift an earlier denial.
    pub(super) fn why_unread(&self, key: &ManifestKey, before: Option<Unread>) -> Option<Unread> {
        let watch = Watch::Secret(key.clone());
        match self.watches.get(&watch) {
            Some(watched) if watched.is_denied(&watch) => Some(Unread::Forbidden),
            Some(watched) if watched.listed => None,
            _ => before.or(config::resolve::secrets::has_fallback(key).then_some(Unread::Pending)),
        }
    }

    /// Since when the agent has lost sight of a part of the cluster.
    pub(super) fn lost_since(&self) -> Option<SystemTime> {
        let granted = self.watches.iter().filter(|(watch, watched)| !watched.is_denied(watch));
        granted.filter_map(|(_, watched)| Some(watched.lost.as_ref()?.0)).min()
    }
}

impl Watched {
    /// The content in effect, by object key.
    pub(super) fn contents(&self) -> impl Iterator<Item = (&str, &Content)> {
        self.objects.iter().filter_map(|(key, object)| Some((key.as_str(), object.in_force.as_ref()?)))
    }

    /// The objects whose newest content is rejected. Every other object is in effect.
    pub(super) fn refused(&self) -> impl Iterator<Item = (&String, &Object)> {
        self.refused.iter().filter_map(|key| self.objects.get_key_value(key))
    }

    /// Whether the content in effect changed, and whether the status did.
    fn handle(&mut self, change: Change, now: SystemTime) -> (bool, bool) {
        match change {
            Change::List => self.unconfirmed = self.objects.keys().cloned().collect_tree(),
            Change::Set(key, read) => {
                self.unconfirmed.remove(&key);
                return self.set(key, read);
            }
            Change::Remove(key) => return self.forget(&key),
            Change::Listed => {
                let gone = std::mem::take(&mut self.unconfirmed);
                let mut changed = false;
                for key in &gone {
                    changed |= self.forget(key).0;
                }
                let first = !std::mem::replace(&mut self.listed, true);
                let back = self.lost.take().is_some();
                return (changed, first || back || !gone.is_empty());
            }
            Change::Lost(loss) => {
                // Whoever may not read a Secret has lost nothing until the server is unavailable, too.
                let same = self.lost.as_ref().filter(|(_, previous)| previous.forbidden == loss.forbidden);
                let since = same.map_or(now, |(since, _)| *since);
                let next = Some((since, loss));
                let changed = self.lost != next;
                self.lost = next;
                return (false, changed);
            }
        }
        (false, false)
    }

    fn set(&mut self, key: String, read: Result<Option<Content>, Refusal>) -> (bool, bool) {
        let (content, mut refused) = match read {
            Ok(None) => return self.forget(&key),
            Ok(content) => (content, None),
            Err(error) => (None, Some(Box::new(error))),
        };
        let object = self.objects.entry(key.clone()).or_default();
        let was_in_force = object.was_in_force();
        let previous_substitute = object.substitute().cloned();
        let is_replaced = refused.as_ref().is_some_and(|refusal| refusal.uid.as_ref() != object.uid());
        if is_replaced {
            if std::mem::take(object).in_force.is_some() {
                self.changed.insert(key.clone());
            }
        } else if let Some(refusal) = refused.as_mut().filter(|_| was_in_force) {
            refusal.error = lost::marked(std::mem::take(&mut refusal.error));
        }
        let status = object.refused != refused;
        match refused {
            Some(_) => self.refused.insert(key.clone()),
            None => self.refused.remove(&key),
        };
        object.refused = refused;
        let changed = content.is_some() && object.in_force != content;
        if changed {
            object.in_force = content;
            self.changed.insert(key);
        }
        let has_other_substitute = object.substitute() != previous_substitute.as_ref();
        (
            changed || has_other_substitute || (is_replaced && was_in_force) || (status && object.lost().is_some()),
            status,
        )
    }

    fn forget(&mut self, key: &str) -> (bool, bool) {
        let Some((key, object)) = self.objects.remove_entry(key) else { return (false, false) };
        self.refused.remove(&key);
        self.changed.insert(key);
        (object.was_in_force() || object.substitute().is_some(), true)
    }

    fn is_known(&self, watch: &Watch) -> bool {
        self.listed || self.is_denied(watch)
    }

    fn is_denied(&self, watch: &Watch) -> bool {
        // A cluster may have the CRDs of these kinds, and a role from before Isthmus read them.
        let is_recent = |kind: Kind| matches!(kind, Kind::Telemetry | Kind::ResponsePolicy) || is_of_gateway_api(kind);
        let is_optional = watch.is_secret() || matches!(watch, Watch::Manifests(kind) if is_recent(*kind));
        is_optional && self.lost.as_ref().is_some_and(|(_, loss)| loss.forbidden)
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    const NOW: SystemTime = SystemTime::UNIX_EPOCH;

    fn set(name: &str, locality: &str) -> Change {
        Change::Set(name.to_owned(), Ok(Some(Content::Node(locality.to_owned()))))
    }

    fn lost(forbidden: bool) -> Change {
        Change::Lost(Loss { error: "refused".to_owned(), forbidden })
    }

    fn nodes(observed: &Observed) -> Vec<(&str, &str)> {
        let mut nodes = Vec::new();
        for (key, content) in observed.watches().flat_map(|(_, watched)| watched.contents()) {
            let Content::Node(locality) = content else { panic!("{content:?}") };
            nodes.push((key, locality.as_str()));
        }
        nodes
    }

    fn handle(observed: &mut Observed, changes: impl IntoIterator<Item = Change>) -> Vec<bool> {
        changes.into_iter().map(|change| observed.handle(&Watch::Nodes, change, NOW)).collect()
    }

    #[test]
    fn a_list_takes_away_what_it_does_not_name_once_it_is_complete() {
        let mut observed = Observed::default();
        handle(&mut observed, [Change::List, set("a", "eu"), set("b", "eu")]);
        assert!(!observed.is_complete([Watch::Nodes].iter()));
        handle(&mut observed, [Change::Listed]);
        assert!(observed.is_complete([Watch::Nodes].iter()));
        let revision = observed.revision();
        assert_eq!(handle(&mut observed, [Change::List, set("b", "eu")]), [false, false]);
        assert_eq!(nodes(&observed), [("a", "eu"), ("b", "eu")]);
        assert_eq!(handle(&mut observed, [Change::Listed, Change::Remove("c".to_owned())]), [true, false]);
        assert_eq!(nodes(&observed), [("b", "eu")]);
        assert_eq!(observed.revision(), revision + 1);
    }

    #[test]
    fn a_refused_object_keeps_its_previous_content() {
        let mut observed = Observed::default();
        let refuse = || Change::Set("a".to_owned(), Err("no".to_owned().into()));
        assert_eq!(handle(&mut observed, [set("a", "eu"), refuse(), refuse()]), [true, true, false]);
        assert_eq!((nodes(&observed), observed.revision()), (vec![("a", "eu")], 1));
        assert_eq!(handle(&mut observed, [set("a", "eu")]), [true], "it is no longer refused");
        assert_eq!(handle(&mut observed, [Change::Set("a".to_owned(), Ok(None))]), [true]);
        assert_eq!(nodes(&observed), []);
    }

    #[test]
    fn a_lost_watch_keeps_its_objects_and_the_time_of_its_loss() {
        let mut observed = Observed::default();
        handle(&mut observed, [Change::List, set("a", "eu"), Change::Listed, lost(false)]);
        assert!(!observed.handle(&Watch::Nodes, lost(false), NOW + Duration::from_secs(9)), "nothing is new");
        assert_eq!((nodes(&observed), observed.lost_since()), (vec![("a", "eu")], Some(NOW)));
        assert_eq!(handle(&mut observed, [Change::List, set("a", "eu"), Change::Listed]), [false, false, true]);
        assert_eq!((observed.lost_since(), observed.revision()), (None, 1));
    }

    #[test]
    fn only_secrets_and_recent_kinds_may_be_forbidden() {
        let secret =
            Watch::Secret(ManifestKey { kind: Kind::Secret, namespace: "shop".to_owned(), name: "tls".to_owned() });
        for (watch, complete) in [(Watch::Nodes, false), (secret, true), (Watch::Manifests(Kind::ResponsePolicy), true)]
        {
            let mut observed = Observed::default();
            observed.handle(&watch, lost(true), NOW);
            assert_eq!(observed.is_complete([watch].iter()), complete);
            assert_eq!(observed.lost_since().is_none(), complete);
        }
    }

    #[test]
    fn separate_roots_are_absent_only_when_the_server_says_so() {
        let key = ManifestKey { kind: Kind::Secret, namespace: "shop".to_owned(), name: "web-cacert".to_owned() };
        let mut observed = Observed::default();
        let mut unread = observed.why_unread(&key, None);
        for (change, expected) in [
            (lost(false), Some(Unread::Pending)),
            (lost(true), Some(Unread::Forbidden)),
            (lost(false), Some(Unread::Forbidden)),
            (Change::Listed, None),
        ] {
            let revision = observed.revision();
            observed.handle(&Watch::Secret(key.clone()), change, NOW);
            assert!(unread == expected || observed.revision() > revision);
            unread = observed.why_unread(&key, unread);
            assert_eq!(unread, expected);
        }
    }
}
