//! The objects that the controller reads and writes, as the API server has them. Pure: watches and answers to writes feed it.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use federation_crds::{Kind, ManifestKey, parse_served};
use kube::api::DynamicObject;
use kube::runtime::watcher::Event;
use serde_json::{Value, json};

/// The most characters of an error in a condition. Errors quote the object, and the API server limits a message.
const MESSAGE_MAX: usize = 1024;

/// A kind of object that is deployed for a Gateway.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Part {
    ServiceAccount,
    Deployment,
    Service,
    HorizontalPodAutoscaler,
    PodDisruptionBudget,
}

/// The objects of one kind.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Collection {
    /// A kind of the Gateway API.
    Api(Kind),
    /// All Services, or the objects of another kind that have the controller's label.
    Part(Part),
    /// The ConfigMap that a Gateway names, as namespace and name.
    Parameters(String, String),
}

/// The objects of one watch.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Selection {
    pub(super) collection: Collection,
    /// Empty for the whole collection.
    pub(super) namespace: String,
}

/// One object of a collection.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Target {
    pub(super) collection: Collection,
    /// Empty for a GatewayClass.
    pub(super) namespace: String,
    pub(super) name: String,
}

/// An object, without the fields that the controller does not read.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Live {
    pub(super) object: Value,
    /// Why an object of the Gateway API cannot be parsed. The compiler never sees such an object.
    pub(super) unreadable: Option<String>,
}

/// Whether the objects of a collection are known.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) enum Progress {
    #[default]
    Waiting,
    /// The API server denied the first list, with this message.
    Forbidden(String),
    Listed,
}

/// All collections. A watch that fails keeps its objects.
#[derive(Debug, Default)]
pub(super) struct Mirror {
    selections: BTreeMap<Selection, Objects>,
    /// The only namespaces in which the agent may deploy; empty for all.
    namespaces: BTreeSet<String>,
    /// The releases of the Gateway API that its CRDs are from; `None` for a CRD that does not say.
    pub(super) releases: BTreeSet<Option<String>>,
    /// The objects of the Gateway API that have come or changed since somebody took this.
    pub(super) changed: BTreeSet<ManifestKey>,
}

#[derive(Debug, Default)]
struct Objects {
    known: BTreeMap<(String, String), Live>,
    /// What a new list contains so far.
    listing: BTreeMap<(String, String), Live>,
    progress: Progress,
}

impl Part {
    /// In the order of creation. Pods must not start before it is certain that their service account is the Gateway's.
    pub(super) const ALL: [Self; 5] = [
        Self::ServiceAccount,
        Self::Deployment,
        Self::Service,
        Self::HorizontalPodAutoscaler,
        Self::PodDisruptionBudget,
    ];

    pub(super) fn named(self, namespace: &str, name: &str) -> Target {
        Target::new(Collection::Part(self), namespace, name)
    }
}

impl Target {
    pub(super) fn new(collection: Collection, namespace: &str, name: &str) -> Self {
        Self { collection, namespace: namespace.to_owned(), name: name.to_owned() }
    }
}

/// `Service shop/web`.
impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.collection {
            Collection::Api(kind) => write!(f, "{} ", kind.as_str())?,
            Collection::Part(part) => write!(f, "{part:?} ")?,
            Collection::Parameters(..) => f.write_str("ConfigMap ")?,
        }
        if self.namespace.is_empty() { f.write_str(&self.name) } else { write!(f, "{}/{}", self.namespace, self.name) }
    }
}

impl Live {
    /// A text field of its metadata; empty if it is missing.
    pub(super) fn metadata(&self, field: &str) -> &str {
        self.object["metadata"][field].as_str().unwrap_or_default()
    }

    pub(super) fn generation(&self) -> Option<i64> {
        self.object["metadata"]["generation"].as_i64()
    }

    pub(super) fn is_being_deleted(&self) -> bool {
        !self.metadata("deletionTimestamp").is_empty()
    }

    pub(super) fn target(&self, collection: Collection) -> Target {
        Target::new(collection, self.metadata("namespace"), self.metadata("name"))
    }

    fn read(collection: &Collection, mut object: DynamicObject) -> Self {
        object.metadata.managed_fields = None;
        let mut object = json!(object);
        let unreadable = match collection {
            Collection::Api(kind) => parse_served(*kind, object.clone(), "kubernetes").err(),
            _ => None,
        };
        // Routes and Services can be many, and most Services belong to others.
        let unread: &[(&str, &str)] = match collection {
            Collection::Api(_) => &[("metadata", "annotations"), ("spec", "rules"), ("spec", "listeners")],
            Collection::Part(_) if owner(&object).is_none() => &[("metadata", "annotations"), ("spec", "ports")],
            _ => &[],
        };
        for (parent, field) in unread {
            if let Some(members) = object.get_mut(parent).and_then(Value::as_object_mut) {
                members.remove(*field);
            }
        }
        Self { object, unreadable: unreadable.map(|errors| shortened(&errors.to_string())) }
    }

    fn entry(self) -> ((String, String), Self) {
        ((self.metadata("namespace").to_owned(), self.metadata("name").to_owned()), self)
    }
}

/// The reference to the Gateway that controls an object.
pub(super) fn owner(object: &Value) -> Option<&Value> {
    let mut owners = object["metadata"]["ownerReferences"].as_array()?.iter();
    owners.find(|owner| owner["controller"] == true && owner["kind"] == "Gateway")
}

/// An error, cut to the length that fits into a condition.
pub(super) fn shortened(message: &str) -> String {
    message.chars().take(MESSAGE_MAX).collect()
}

impl Mirror {
    pub(super) fn new(namespaces: BTreeSet<String>, releases: BTreeSet<Option<String>>) -> Self {
        Self { selections: BTreeMap::new(), namespaces, releases, changed: BTreeSet::new() }
    }

    /// Whether it can have the objects that are deployed in a namespace.
    pub(super) fn covers(&self, namespace: &str) -> bool {
        self.namespaces.is_empty() || self.namespaces.contains(namespace)
    }

    /// The watch that reports a namespace's objects. The agent may always read all Services.
    pub(super) fn selection(&self, collection: &Collection, namespace: &str) -> Selection {
        let is_split =
            !self.namespaces.is_empty() && matches!(collection, Collection::Part(part) if *part != Part::Service);
        Selection { collection: collection.clone(), namespace: if is_split { namespace } else { "" }.to_owned() }
    }

    pub(super) fn handle_event(&mut self, selection: &Selection, event: Event<DynamicObject>) {
        let objects = self.selections.entry(selection.clone()).or_default();
        let entry = |object| Live::read(&selection.collection, object).entry();
        let mut note = |(namespace, name): &(String, String)| {
            if let Collection::Api(kind) = selection.collection {
                self.changed.insert(ManifestKey { kind, namespace: namespace.clone(), name: name.clone() });
            }
        };
        match event {
            Event::Init => objects.listing.clear(),
            Event::InitApply(object) => objects.listing.extend([entry(object)]),
            Event::InitDone => {
                objects.known = std::mem::take(&mut objects.listing);
                objects.known.keys().for_each(note);
                objects.progress = Progress::Listed;
            }
            Event::Apply(object) => {
                let (key, live) = entry(object);
                note(&key);
                objects.known.insert(key, live);
            }
            Event::Delete(object) => drop(objects.known.remove(&entry(object).0)),
        }
    }

    pub(super) fn handle_forbidden(&mut self, selection: &Selection, message: &str) {
        let progress = &mut self.selections.entry(selection.clone()).or_default().progress;
        if *progress != Progress::Listed {
            *progress = Progress::Forbidden(shortened(message));
        }
    }

    /// Forgets objects that are not watched any more.
    pub(super) fn remove(&mut self, selection: &Selection) {
        self.selections.remove(selection);
    }

    /// Whether it is known if an object exists.
    pub(super) fn progress(&self, target: &Target) -> Progress {
        self.around(target).map(|objects| objects.progress.clone()).unwrap_or_default()
    }

    pub(super) fn get(&self, target: &Target) -> Option<&Live> {
        self.around(target)?.known.get(&(target.namespace.clone(), target.name.clone()))
    }

    pub(super) fn all(&self, collection: &Collection) -> impl Iterator<Item = &Live> + use<'_> {
        let collection = collection.clone();
        let of_collection = self.selections.iter().filter(move |(it, _)| it.collection == collection);
        of_collection.flat_map(|(_, objects)| objects.known.values())
    }

    fn around(&self, target: &Target) -> Option<&Objects> {
        self.selections.get(&self.selection(&target.collection, &target.namespace))
    }
}
