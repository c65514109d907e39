//! etcd with its default settings, and mutual TLS for clients and peers.

use std::net::SocketAddr;
use std::path::Path;
use std::process::Command;
use std::sync::Arc;

use anyhow::{Context as _, Result, ensure};

use crate::etcd_client::EtcdClient;
use crate::etcd_tls::Tls;
use crate::processes::{NODES, Processes, free_addresses};
use crate::store::{Client, Store, when_ready};

pub(crate) struct Etcd {
    processes: Processes,
    addresses: Vec<SocketAddr>,
    tls: Tls,
}

impl Etcd {
    pub(crate) async fn start(program: &Path, directory: &Path) -> Result<Self> {
        let tls = Tls::create(directory)?;
        let mut addresses = free_addresses(2 * NODES)?;
        let peers = addresses.split_off(NODES);
        let members: Vec<_> = (0..NODES).map(|node| format!("node-{node}=https://{}", peers[node])).collect();
        let command = |node: usize| {
            let mut command = Command::new(program);
            command.current_dir(directory);
            command.args([format!("--name=node-{node}"), format!("--initial-cluster={}", members.join(","))]);
            command
                .args(["listen", "advertise"].map(|verb| format!("--{verb}-client-urls=https://{}", addresses[node])));
            command.args(
                ["listen", "initial-advertise"].map(|verb| format!("--{verb}-peer-urls=https://{}", peers[node])),
            );
            for flag in ["client-cert-auth", "trusted-ca-file=ca.crt", "cert-file=node.crt", "key-file=node.key"] {
                command.args([format!("--{flag}"), format!("--peer-{flag}")]);
            }
            command
        };
        let processes = Processes::spawn((0..NODES).map(command).collect(), directory)?;
        let mut etcd = Self { processes, addresses, tls };
        etcd.leader().await?;
        etcd.processes.mark_empty()?;
        Ok(etcd)
    }

    fn connect(&self, cluster: usize, node: usize) -> Result<EtcdClient> {
        Ok(EtcdClient { cluster, channel: self.tls.channel(self.addresses[node])? })
    }
}

#[tonic::async_trait]
impl Store for Etcd {
    fn processes(&mut self) -> &mut Processes {
        &mut self.processes
    }

    async fn leader(&self) -> Result<usize> {
        when_ready(|| async {
            let mut leader = None;
            for node in 0..NODES {
                let status = self.connect(0, node)?.status().await?;
                ensure!(status.leader != 0, "node {node} knows no leader");
                if status.header.is_some_and(|header| header.member_id == status.leader) {
                    leader = Some(node);
                }
            }
            leader.context("no node leads")
        })
        .await
    }

    fn client(&self, cluster: usize, node: usize) -> Result<Arc<dyn Client>> {
        Ok(Arc::new(self.connect(cluster, node)?))
    }
}
