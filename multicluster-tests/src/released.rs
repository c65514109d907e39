//! A fleet that an earlier build left on disk, opened by this one.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, SystemTime};

use fleet::plan::ProcessKind;
use fleet::{Fleet, block};
use hub_client::OperatorCredential;
use identity::{ClusterCa, files};
use serde_json::Value;
use tokio::time::Instant;

use crate::registry::{RELEASED_BLOCKS, released_registry};
use crate::{Scenario, binaries, eventually};

/// The stored data of one released commit; see `data/released/README.md`.
#[derive(Debug, Clone, Copy)]
pub struct Released {
    /// The commit, as its directory is called.
    pub commit: &'static str,
    /// The feature level of its hub.
    pub feature_level: u32,
}

impl Released {
    /// The first release.
    pub const FIRST: Self = Self { commit: "1db5370", feature_level: 1 };
    /// The first release that runs on Kubernetes.
    pub const SECOND: Self = Self { commit: "8ce4727", feature_level: 2 };
    /// The first release whose CRDs have strict schemas.
    pub const THIRD: Self = Self { commit: "9a0535f1", feature_level: 2 };
    /// The last release at feature level 2.
    pub const FOURTH: Self = Self { commit: "5d682314", feature_level: 2 };
    /// The only release at feature level 3.
    pub const FIFTH: Self = Self { commit: "41017ec5", feature_level: 3 };
    /// The only release at feature level 4.
    pub const SIXTH: Self = Self { commit: "ed6c70d3", feature_level: 4 };
    /// The latest release, and the only one whose programs and interfaces are supported. Upgrade tests start from it.
    pub const LATEST: Self = Self { commit: "677123b2", feature_level: 5 };
    /// All releases, oldest first.
    pub const ALL: [Self; 7] =
        [Self::FIRST, Self::SECOND, Self::THIRD, Self::FOURTH, Self::FIFTH, Self::SIXTH, Self::LATEST];

    /// Unpacks the fleet and claims the addresses that its data name. Nothing runs yet.
    pub async fn open(self) -> Scenario {
        let directory = tempfile::Builder::new().prefix("isthmus-released-").tempdir().expect("a directory");
        let root = directory.path().join("fleet");
        std::fs::create_dir(&root).expect("a directory");
        let unpacked = Command::new("tar").arg("-xzf").arg(self.file("fleet.tgz")).arg("-C").arg(&root).status();
        assert!(unpacked.expect("tar runs").success(), "the archive does not unpack");
        // The first call reserves the block.
        crate::binaries();
        let registry = released_registry();
        for path in files_below(&root) {
            replace_placeholders(&path, &root, &registry);
        }
        renew_certificates(&root);
        let fleet = Fleet::open(&root).expect("fleet.json is read");
        let state = &fleet.state;
        assert!(RELEASED_BLOCKS.contains(&state.plan.block), "block {} is not reserved", state.plan.block);
        eventually("the fleet's address block is free", Duration::from_secs(300), async || {
            match block::claim_block(&registry, &root, &state.instance, state.plan.block) {
                Ok(Some(_)) => Ok(()),
                Ok(None) => Err("another fleet has it".to_owned()),
                Err(error) => panic!("{error:#}"),
            }
        })
        .await;
        Scenario { fleet, directory: Some(directory) }
    }

    /// What `hubctl <command> -o json` of the released build printed.
    pub fn printed(self, command: &str) -> Value {
        let text = std::fs::read(self.file(&format!("{command}.json"))).expect("the file is there");
        serde_json::from_slice(&text).expect("JSON")
    }

    /// A file or directory of the release's data.
    pub fn file(self, name: &str) -> PathBuf {
        Path::new(env!("CARGO_MANIFEST_DIR")).join("data/released").join(self.commit).join(name)
    }
}

impl Scenario {
    /// Has the `hubctl` of another build bring up a fleet of its own programs.
    pub async fn up_with(programs: &Path, file: &str) -> Self {
        let directory = tempfile::Builder::new().prefix("isthmus-released-").tempdir().expect("a directory");
        let (root, path) = (directory.path().join("fleet"), directory.path().join("fleet.yaml"));
        std::fs::write(&path, file).expect("written");
        let mut hubctl = tokio::process::Command::new(programs.join("hubctl"));
        hubctl.args(["fleet", "up", "-f"]).arg(path).arg("--dir").arg(&root).env("ISTHMUS_BIN_DIR", programs);
        let output = hubctl.output().await.expect("hubctl runs");
        let scenario = Fleet::open(&root).map(|fleet| Self { fleet, directory: Some(directory) });
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        scenario.expect("fleet.json is read")
    }

    /// Starts all processes of some kinds and waits until they serve.
    pub async fn start(&self, kinds: &[ProcessKind]) {
        let all = self.fleet.plan().processes();
        let chosen: Vec<_> = all.into_iter().filter(|process| kinds.contains(&process.kind)).collect();
        for process in &chosen {
            self.fleet.spawn(process).unwrap_or_else(|error| panic!("{error:#}"));
        }
        let ready =
            fleet::wait::until_all_ready(&self.fleet.layout, &chosen, Instant::now() + Duration::from_secs(90)).await;
        ready.unwrap_or_else(|error| panic!("{error:#}\n{}", self.logs()));
    }
}

fn files_below(directory: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(directory).expect("a directory");
    let paths = entries.map(|entry| entry.expect("an entry").path());
    paths.flat_map(|path| if path.is_dir() { files_below(&path) } else { vec![path] }).collect()
}

/// Inserts this machine's paths. Binary files have none.
fn replace_placeholders(path: &Path, root: &Path, registry: &Path) {
    let Ok(text) = std::fs::read_to_string(path) else { return };
    let root = root.to_str().expect("UTF-8");
    let binaries = binaries();
    let replaced = text.replace("@DIR@", root).replace("@BIN@", binaries.to_str().expect("UTF-8"));
    let replaced = replaced.replace("/tmp/isthmus-fleets-0", registry.to_str().expect("UTF-8"));
    if replaced != text {
        std::fs::write(path, replaced).expect("written");
    }
}

/// The certificates of hub nodes and operators last a year, the test longer: the stored root reissues them.
fn renew_certificates(root: &Path) {
    let ca = ClusterCa::load(&root.join("ca")).expect("the hub's root");
    let path = root.join("operator.json");
    let mut operator = OperatorCredential::load(&path).expect("the operator's credential is read");
    for id in 1..=3 {
        std::fs::remove_dir_all(root.join(format!("hub-{id}/tls"))).expect("the node had a certificate");
        hub_client::issue_node(root, &operator.mesh_id, id).expect("issued");
    }
    let chain = files::certs_from_pem(&operator.cert_pem).expect("a certificate");
    let id = identity::peer_identity(&chain).expect("an identity").id;
    let svid = ca.issue_with_new_key(&id, hub_client::NODE_TTL, SystemTime::now()).expect("issued");
    (operator.cert_pem, operator.key_pem) = (svid.chain_pem(), svid.private_key_pem().to_string());
    operator.save(&path).expect("written");
}
