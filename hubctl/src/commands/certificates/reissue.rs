//! `hubctl hub reissue --node`: new files for a node that has missed a rotation or a renewal.

use std::path::PathBuf;

use anyhow::Result;

use super::authority::Authority;
use crate::hub_nodes::machines;
use crate::kubernetes::home::Home;
use crate::kubernetes::manifests::hub_pod_name;
use crate::output::note;

/// A directory with the files of a node.
#[derive(Debug, PartialEq, Eq)]
struct NodeFiles {
    directory: PathBuf,
    /// The instruction that tells the operator how to get the files to the node.
    next_step: String,
}

pub(super) fn of_node(authority: &Authority, id: u64) -> Result<()> {
    for NodeFiles { directory, next_step } in node_files(&Home::at(authority.directory.path().to_owned()), id)? {
        authority.directory.issue_node(&directory)?;
        note(&format!("wrote {}/tls: {next_step}", directory.display()));
    }
    Ok(())
}

/// Returns the directories that `--node <id>` can refer to: the directory of the node with this ID, and the directory
/// of the pod with this number in the hub's first cluster.
fn node_files(home: &Home, id: u64) -> Result<Vec<NodeFiles>> {
    let mut files = Vec::new();
    for cluster in home.installations()? {
        let is_meant = |(pod, node): &(u64, u64)| *node == id || (*pod == id && cluster.location.is_none());
        for (pod, _) in (1..).zip(cluster.node_ids()).filter(is_meant) {
            let pod = hub_pod_name(pod);
            let next_step = format!("run `hubctl install hub --context {}`, and delete the pod {pod}", cluster.context);
            files.push(NodeFiles { directory: home.directory_of(&cluster).join(pod), next_step });
        }
    }

    let name = format!("hub-{id}");
    let next_step = format!("copy it into the data directory of node {id}");
    let beside_clusters = home.path().join(machines::LOCATION).join(&name);
    if beside_clusters.exists() {
        files.push(NodeFiles { directory: beside_clusters, next_step });
    } else if files.is_empty() {
        files.push(NodeFiles { directory: home.path().join(name), next_step });
    }
    Ok(files)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::kubernetes::home::HubInstallation;
    use crate::kubernetes::hub_address;
    use crate::kubernetes::manifests::ServiceType;

    fn cluster(context: &str, location: Option<&str>, node_id: u64) -> HubInstallation {
        HubInstallation {
            context: context.to_owned(),
            cluster_uid: context.to_owned(),
            mesh_id: "mesh".parse().unwrap(),
            image: "isthmus:1".to_owned(),
            service_type: ServiceType::NodePort,
            storage_class: None,
            voters: hub_address::given(&["hub.example".to_owned()], 1).unwrap(),
            location: location.map(str::to_owned),
            node_ids: [(1, node_id)].into(),
            other_nodes: [].into(),
            settings: Default::default(),
            defaults: Default::default(),
        }
    }

    #[test]
    fn a_node_gets_its_files_where_the_next_installation_reads_them() {
        let directory = tempfile::tempdir().unwrap();
        let home = Home::at(directory.path().to_owned());
        home.save(&cluster("east", None, 4)).unwrap();
        home.save(&cluster("west", Some("west"), 2)).unwrap();
        std::fs::create_dir_all(home.path().join("machines/hub-3")).unwrap();

        let cases = [(1, "hub-1"), (4, "hub-1"), (2, "clusters/west/hub-1"), (3, "machines/hub-3"), (9, "hub-9")];
        for (id, expected) in cases {
            let found = node_files(&home, id).unwrap().into_iter().map(|files| files.directory);
            assert_eq!(Vec::from_iter(found), [home.path().join(expected)], "{id}");
        }
    }
}
