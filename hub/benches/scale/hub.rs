//! The hub with its default settings, through the client that agents use.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

use anyhow::{Result, ensure};
use api::hub as pb;
use api::hub::operation::Operation;
use hub_client::{HubClient, JoinConfig, OperatorCredential};
use mesh::model::ClusterName;
use serde_json::json;
use tempfile::TempDir;
use tokio::task::JoinSet;

use crate::clusters::{self, Change, Clusters, MESH};
use crate::processes::{NODES, Processes, free_addresses};
use crate::store::{Client, Digest, Mirror, Store, TIMEOUT, when_ready};

const JOINS_AT_ONCE: usize = 32;

pub(crate) struct Hub {
    processes: Processes,
    agent_files: TempDir,
    addresses: Vec<String>,
    operator: HubClient,
}

impl Hub {
    /// A new hub that all clusters have joined.
    pub(crate) async fn start(program: &Path, directory: &Path, clusters: &Clusters) -> Result<Self> {
        let processes = Processes::spawn(configure(program, directory)?, directory)?;
        let operator = OperatorCredential::load(&directory.join("operator.json"))?.client()?;
        let agent_files = clusters::directory_in_memory()?;
        let mut hub = Self { processes, agent_files, addresses: operator.addresses(), operator };
        hub.leader().await?;
        hub.processes.mark_empty()?;
        let started = Instant::now();
        for batch in Vec::from_iter(0..clusters.count()).chunks(JOINS_AT_ONCE) {
            let one =
                |&cluster: &usize| join(hub.operator.clone(), cluster, clusters.ca_dir(cluster), hub.data_dir(cluster));
            JoinSet::from_iter(batch.iter().map(one)).join_all().await.into_iter().collect::<Result<()>>()?;
        }
        eprintln!("  (joined in {:.1?})", started.elapsed());
        Ok(hub)
    }

    fn data_dir(&self, cluster: usize) -> PathBuf {
        self.agent_files.path().join(clusters::name(cluster))
    }
}

fn configure(program: &Path, directory: &Path) -> Result<Vec<Command>> {
    let addresses = free_addresses(3 * NODES)?;
    let nodes = || (1..).zip(addresses.as_chunks::<3>().0);
    let mut init = Command::new(program);
    init.args(["init", "--mesh-id", MESH, "--dir"]).arg(directory);
    init.args(nodes().map(|(id, [api, join, _])| format!("--member={id}={api},{join}")));
    ensure!(init.status()?.success(), "{init:?} failed");
    let members: Vec<_> = nodes().map(|(id, [api, join, _])| json!({"id": id, "api": api, "join": join})).collect();
    let mut commands = Vec::new();
    for (id, [api, join, admin]) in nodes() {
        let config = json!({
            "node_id": id,
            "mesh_id": MESH,
            "data_dir": directory.join(format!("hub-{id}")),
            "listen": {"api": api, "join": join, "admin": admin},
            "members": members,
        });
        let file = directory.join(format!("hub-{id}.yaml"));
        std::fs::write(&file, format!("{config:#}"))?;
        let mut command = Command::new(program);
        command.arg("--config").arg(file);
        commands.push(command);
    }
    Ok(commands)
}

async fn join(operator: HubClient, cluster: usize, ca_dir: PathBuf, data_dir: PathBuf) -> Result<()> {
    std::fs::create_dir(&data_dir)?;
    std::os::unix::fs::symlink(ca_dir, data_dir.join("ca"))?;
    let name = clusters::name(cluster);
    let token = operator.create_token(pb::CreateTokenRequest { cluster: name.clone(), ..Default::default() }).await?;
    let config = JoinConfig {
        hub: token.join_addresses,
        token: token.token,
        ca_hash: token.hub_ca_hash,
        cluster: ClusterName::new(name)?,
        trust_domain: None,
        data_dir,
    };
    hub_client::join(config).await?;
    Ok(())
}

#[tonic::async_trait]
impl Store for Hub {
    fn processes(&mut self) -> &mut Processes {
        &mut self.processes
    }

    async fn leader(&self) -> Result<usize> {
        when_ready(|| async {
            let mut leader = 0;
            for address in &self.addresses {
                leader = self.operator.status_of(address).await?.leader_id;
                ensure!(leader != 0, "{address} knows no leader");
            }
            Ok(usize::try_from(leader - 1)?)
        })
        .await
    }

    fn client(&self, cluster: usize, node: usize) -> Result<Arc<dyn Client>> {
        let client = hub_client::member_client(&self.data_dir(cluster))?.with_deadline(TIMEOUT);
        client.set_addresses(vec![self.addresses[node].clone()])?;
        Ok(Arc::new(client))
    }
}

#[tonic::async_trait]
impl Client for HubClient {
    async fn write(&self, changes: &[Change]) -> Result<()> {
        static NEXT: AtomicU64 = AtomicU64::new(0);
        let request_id = NEXT.fetch_add(1, Ordering::Relaxed).to_string();
        let operations = changes.iter().map(operation).collect();
        self.transact(pb::TransactRequest { request_id, operations, ..Default::default() }).await?;
        Ok(())
    }

    async fn renew_lease(&self) -> Result<()> {
        HubClient::renew_lease(self).await?;
        Ok(())
    }

    async fn watch(&self, mirror: &mut Mirror, report: &(dyn Fn(Digest) + Sync)) -> Result<()> {
        let mut watch = self.resume(mirror.position.clone()).await?;
        loop {
            let message = watch.next().await?;
            if message.snapshot {
                *mirror = Mirror::default();
            }
            let deleted = message.deleted.iter().map(|key| (key, None));
            let put = message.put.iter().filter_map(|put| Some((put.key.as_ref()?, Some(&put.value[..]))));
            for (key, value) in deleted.chain(put).filter(|(key, _)| key.kind() == pb::Kind::Export) {
                mirror.set(&key.name, value);
            }
            mirror.position.clone_from(watch.position());
            report(mirror.digest());
        }
    }
}

fn operation(Change { export, value }: &Change) -> pb::Operation {
    let key =
        pb::Key { kind: pb::Kind::Export.into(), cluster: clusters::name(export.cluster), name: export.service() };
    let operation = match value {
        Some(value) => Operation::Put(pb::Put { key: Some(key), value: value.clone() }),
        None => Operation::Delete(key),
    };
    pb::Operation { operation: Some(operation) }
}
