//! The projections of all viewers at once, kept up to date change by change.
//!
//! Each change is routed once to the members whom it concerns. A reader keeps nothing but a revision, and its next
//! update costs what was routed to it since. The results equal those of [`crate::projection()`] and [`crate::diff`].

mod audiences;
mod routing;
mod sight;
mod timeline;

use std::collections::BTreeSet;
use std::sync::Arc;

use mesh::model::ClusterName;

use crate::command::Change;
use crate::key::{Key, Kind};
use crate::key_range;
use crate::projection::Viewer;
use crate::resource::Resources;
pub use audiences::Audience;
use audiences::Audiences;
use sight::Sight;
pub use timeline::Entry;
use timeline::Timeline;

/// What every viewer sees, and saw recently.
#[derive(Debug)]
pub struct Projections {
    timeline: Timeline,
    audiences: Audiences,
    past_bytes_max: usize,
}

/// A part of a projection; the default is all of it.
#[derive(Debug, Clone, Default)]
pub struct Filter {
    /// Only resources of this kind.
    pub kind: Option<Kind>,
    /// Only resources of this cluster.
    pub cluster: Option<ClusterName>,
}

/// What brings a reader to the present revision, in the order of keys.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Update {
    /// New or changed resources.
    pub put: Vec<Arc<Entry>>,
    /// Resources that are gone, or gone from view.
    pub deleted: Vec<Key>,
}

impl Update {
    fn compare(&mut self, before: Option<&Arc<Entry>>, after: Option<&Arc<Entry>>) {
        match (before, after) {
            (Some(before), Some(after)) if Arc::ptr_eq(before, after) => {}
            (_, Some(after)) => self.put.push(Arc::clone(after)),
            (Some(before), None) => self.deleted.push(before.key.clone()),
            (None, None) => {}
        }
    }
}

impl Projections {
    /// Starts at a revision. Later changes are remembered while they fit into about `past_bytes_max`.
    pub fn new(resources: Resources, revision: u64, past_bytes_max: usize) -> Self {
        let (mut timeline, mut audiences) = (Timeline::default(), Audiences::default());
        (timeline.oldest, audiences.revision) = (revision, revision);
        audiences.open(Audience::Everyone);
        for (key, resource) in resources {
            routing::apply(
                &mut audiences,
                &mut timeline,
                Change { revision, key, before: None, after: Some(resource) },
            );
            timeline.compact(0);
        }
        audiences.compact(revision);
        audiences.concerned.clear();
        Self { timeline, audiences, past_bytes_max }
    }

    /// The present revision.
    pub fn revision(&self) -> u64 {
        self.audiences.revision
    }

    /// Moves on to `revision` by all changes up to it. Returns the members whose projections may have changed.
    pub fn advance(&mut self, changes: Vec<Change>, revision: u64) -> BTreeSet<Audience> {
        for change in changes {
            routing::apply(&mut self.audiences, &mut self.timeline, change);
        }
        self.audiences.revision = revision;
        if self.timeline.past_bytes > self.past_bytes_max {
            // In steps, because it visits every member.
            self.timeline.compact(self.past_bytes_max - self.past_bytes_max / 16);
            self.audiences.compact(self.timeline.oldest);
        }
        std::mem::take(&mut self.audiences.concerned)
    }

    /// What the viewer sees, in the order of keys; `None` for a cluster that is not a member.
    pub fn read(&self, viewer: &Viewer, filter: &Filter) -> Option<Vec<Arc<Entry>>> {
        let sight = match viewer {
            Viewer::Operator => None,
            Viewer::Cluster(member) => Some(Sight::now(&self.audiences, &self.timeline, member)?),
        };
        let current = &self.timeline.current;
        let mut entries: Vec<&Arc<Entry>> = match (&filter.cluster, &sight, filter.kind) {
            (Some(cluster), ..) => key_range::of_cluster(current, cluster)
                .map(|(_, entry)| entry)
                .filter(|entry| sight.as_ref().is_none_or(|sight| sight.sees(entry)))
                .collect(),
            (None, Some(sight), _) => sight.entries(),
            (None, None, Some(kind)) => key_range::of_kind(current, kind).map(|(_, entry)| entry).collect(),
            (None, None, None) => current.values().collect(),
        };
        entries.retain(|entry| filter.kind.is_none_or(|kind| entry.key.kind() == kind));
        entries.sort_by(|a, b| a.key.cmp(&b.key));
        let entries = entries.into_iter().cloned();
        Some(match &sight {
            Some(sight) => entries.map(|entry| sight.shown(entry)).collect(),
            None => entries.collect(),
        })
    }

    /// What changed for the viewer after a revision; `None` if that is not known, and it has to read everything.
    pub fn update(&self, viewer: &Viewer, revision: u64) -> Option<Update> {
        match viewer {
            _ if revision > self.revision() => None,
            Viewer::Operator => (revision >= self.timeline.oldest).then(|| self.operator_update(revision)),
            Viewer::Cluster(member) => self.member_update(member, revision),
        }
    }

    fn operator_update(&self, revision: u64) -> Update {
        let mut update = Update::default();
        for key in self.timeline.changed_after(revision).collect::<BTreeSet<_>>() {
            update.compare(self.timeline.at(key, revision), self.timeline.current.get(key));
        }
        update
    }

    fn member_update(&self, member: &ClusterName, revision: u64) -> Option<Update> {
        let now = Sight::now(&self.audiences, &self.timeline, member)?;
        let then = now.at(revision)?;
        // None of the forgotten changes concerned this member, so it saw the same at the oldest revision.
        let revision = revision.max(self.timeline.oldest);
        let mut update = Update::default();
        for key in now.touched_after(revision) {
            let before = self.timeline.at(&key, revision).filter(|entry| then.sees(entry));
            update.compare(before, self.timeline.current.get(&key).filter(|entry| now.sees(entry)));
        }
        update.put = update.put.into_iter().map(|entry| now.shown(entry)).collect();
        Some(update)
    }
}
