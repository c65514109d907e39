//! Chooses the one mesh that a command is about. Pure, except `known` and `clues`, which read the local files.
//!
//! **Guarantee:** the credential and the clusters of a command belong to one mesh, which the hub's root identifies. If
//! the command line, the environment and this machine's files leave two meshes possible, nothing is selected.

pub(crate) mod clues;
mod identity;
pub(crate) mod known;
#[cfg(test)]
mod tests;

use std::path::PathBuf;

use hint::Hint;

pub(crate) use self::identity::Identity;
use crate::installation::NamedContext;

/// A mesh, as far as this machine knows it.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct Mesh {
    pub(crate) identity: Identity,
    /// The operator's credential, or the hub directory if the operator acts with its root key.
    pub(crate) credential: Option<PathBuf>,
    pub(crate) clusters: Clusters,
    /// The contexts of the clusters in which its hub was installed from this machine.
    pub(crate) hub_contexts: Vec<String>,
}

/// Where the clusters of a mesh are.
#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) enum Clusters {
    #[default]
    Unknown,
    /// The fleet in this directory.
    Fleet(PathBuf),
    /// The processes in a file of `--installation`.
    File(PathBuf),
    /// The contexts that the user has named. It is an error if one turns out to be in another mesh.
    Named(Vec<NamedContext>),
    /// The contexts that were joined from this machine. One that turns out to be in another mesh is left out.
    Recorded(Vec<NamedContext>),
}

/// An option or a variable that says which mesh is meant.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Clue {
    /// As the user has written it, such as `--context east` or `ISTHMUS_FLEET`.
    pub(crate) source: String,
    pub(crate) origin: Origin,
    pub(crate) identity: Identity,
    pub(crate) part: Part,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Origin {
    CommandLine,
    Environment,
}

/// What a clue contributes to the mesh.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Part {
    Credential(PathBuf),
    Fleet(PathBuf),
    File(PathBuf),
    Context(NamedContext),
    /// Only its identity.
    Nothing,
}

/// Selects a mesh. What the clues leave open comes from the one of the `known` meshes that has their root.
pub(crate) fn select(clues: &[Clue], known: &[Mesh]) -> Result<Mesh, Hint> {
    let clues = Vec::from_iter(clues.iter().map(|clue| clue.with_former_roots(known)));
    let clues = Vec::from_iter(clues.iter().filter(|clue| !clues.iter().any(|other| other.overrides(clue))));
    for (index, clue) in clues.iter().enumerate() {
        clues[..index].iter().try_for_each(|earlier| earlier.check_agreement(clue))?;
    }

    let mut identity = Identity::default();
    clues.iter().for_each(|clue| identity.extend(&clue.identity));
    let named_clusters = named_clusters(&clues);

    let mut mesh = match known.iter().find(|mesh| mesh.identity.is_same(&identity)) {
        Some(mesh) => mesh.clone(),
        None if identity.is_known() || named_clusters.is_some() => Mesh::default(),
        None => only(known)?,
    };
    mesh.identity.extend(&identity);
    mesh.credential = clues.iter().find_map(|clue| clue.credential()).or(mesh.credential);
    mesh.clusters = named_clusters.unwrap_or_else(|| with_unattributed(mesh.clusters, known));
    Ok(mesh)
}

impl Clue {
    fn credential(&self) -> Option<PathBuf> {
        if let Part::Credential(path) = &self.part { Some(path.clone()) } else { None }
    }

    fn names_clusters(&self) -> bool {
        matches!(self.part, Part::Fleet(_) | Part::File(_) | Part::Context(_))
    }

    /// A file from before a rotation has only a root that the hub directory lists as retired.
    fn with_former_roots(&self, known: &[Mesh]) -> Self {
        let mut clue = self.clone();
        known.iter().filter(|it| it.identity.is_same(&self.identity)).for_each(|it| clue.identity.extend(&it.identity));
        clue
    }

    /// An option takes the place of a variable that is about another mesh, or that names clusters too.
    fn overrides(&self, other: &Self) -> bool {
        let competes = self.identity.is_other(&other.identity) || (self.names_clusters() && other.names_clusters());
        self.origin == Origin::CommandLine && other.origin == Origin::Environment && competes
    }

    fn check_agreement(&self, other: &Self) -> Result<(), Hint> {
        let are_contexts = matches!((&self.part, &other.part), (Part::Context(_), Part::Context(_)));
        let are_two_lists = self.names_clusters() && other.names_clusters() && !are_contexts;

        let problem = match (self.identity.is_other(&other.identity), are_two_lists) {
            (true, _) => "belong to different meshes",
            (false, true) if self.origin == Origin::Environment && self.identity.is_same(&other.identity) => {
                return Ok(());
            }
            (false, true) => "select different installations",
            (false, false) => return Ok(()),
        };
        let remedy = if self.origin == Origin::CommandLine { "omit one of them" } else { "unset one of them" };
        Err(Hint { message: format!("{} and {} {problem}", self.source, other.source), hint: remedy.to_owned() })
    }
}

fn named_clusters(clues: &[&Clue]) -> Option<Clusters> {
    let mut contexts = Vec::new();
    for clue in clues {
        match &clue.part {
            Part::Fleet(directory) => return Some(Clusters::Fleet(directory.clone())),
            Part::File(path) => return Some(Clusters::File(path.clone())),
            Part::Context(named) => contexts.push(named.clone()),
            Part::Credential(_) | Part::Nothing => {}
        }
    }
    (!contexts.is_empty()).then_some(Clusters::Named(contexts))
}

/// The mesh of a command that names none.
fn only(known: &[Mesh]) -> Result<Mesh, Hint> {
    // Clusters without a recorded root most likely belong to a hub that was installed from here.
    let is_installed = |mesh: &Mesh| mesh.identity.is_known() && !matches!(mesh.clusters, Clusters::Fleet(_));
    let is_candidate = |mesh: &&Mesh| !mesh.is_unattributed() || !known.iter().any(is_installed);

    match Vec::from_iter(known.iter().filter(is_candidate))[..] {
        [] => Ok(Mesh::default()),
        [only] => Ok(only.clone()),
        ref several => {
            let listed = String::from_iter(several.iter().map(|mesh| format!("\n  {}", mesh.describe())));
            Err(Hint {
                message: format!("this machine knows {} meshes, and the command names none:{listed}", several.len()),
                hint: "add one of these options, or set ISTHMUS_FLEET, ISTHMUS_OPERATOR or ISTHMUS_CONTEXT".to_owned(),
            })
        }
    }
}

/// Adds the recorded clusters that may belong to the mesh. Reading them shows whether they do.
///
/// These are the clusters without a recorded root. If the mesh has no recorded cluster, its root may have been rotated from
/// another machine, so the clusters without a known hub count too.
fn with_unattributed(clusters: Clusters, known: &[Mesh]) -> Clusters {
    let mut contexts = match clusters {
        Clusters::Unknown => Vec::new(),
        Clusters::Recorded(contexts) => contexts,
        other => return other,
    };

    let has_none = contexts.is_empty();
    let doubtful = known.iter().filter(|it| it.is_unattributed() || (has_none && it.credential.is_none()));
    for named in doubtful.flat_map(Mesh::recorded_contexts) {
        if contexts.iter().all(|it| it.cluster != named.cluster) {
            contexts.push(named.clone());
        }
    }
    if contexts.is_empty() { Clusters::Unknown } else { Clusters::Recorded(contexts) }
}

impl Mesh {
    pub(crate) fn recorded_contexts(&self) -> &[NamedContext] {
        if let Clusters::Recorded(contexts) = &self.clusters { contexts } else { &[] }
    }

    /// Whether the cluster of a context has nodes of its hub, or was joined to it from this machine.
    pub(crate) fn has_context(&self, name: &str) -> bool {
        self.hub_contexts.iter().chain(self.recorded_contexts().iter().map(|it| &it.context)).any(|it| it == name)
    }

    /// Whether this stands for the recorded clusters whose root is not known.
    fn is_unattributed(&self) -> bool {
        !self.identity.is_known() && !self.recorded_contexts().is_empty()
    }

    /// The option that selects it, and what it is.
    fn describe(&self) -> String {
        let contexts = Vec::from_iter(self.recorded_contexts().iter().map(|it| it.context.as_str())).join(",");
        let (option, place) = match (&self.clusters, &self.credential) {
            (Clusters::Fleet(directory), _) => {
                (format!("--fleet {}", directory.display()), "a running fleet".to_owned())
            }
            (_, Some(path)) if self.hub_contexts.is_empty() => {
                (format!("--operator {}", path.display()), "a hub".to_owned())
            }
            (_, Some(path)) => {
                (format!("--operator {}", path.display()), format!("the hub on {}", self.hub_contexts.join(", ")))
            }
            (_, None) => (format!("--context {contexts}"), "clusters that were joined from here".to_owned()),
        };

        let name = self.identity.mesh_id.as_ref().map(|id| format!("mesh {id}, ")).unwrap_or_default();
        format!("{option}  ({name}{place})")
    }
}
