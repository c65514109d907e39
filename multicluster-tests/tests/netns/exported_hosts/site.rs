//! The servers that `west` reaches outside its cluster: two PostgreSQL servers with TLS, and a name server for their
//! host name.

use std::net::{IpAddr, SocketAddr};
use std::os::unix::fs::{PermissionsExt as _, chown};

use multicluster_tests::{Certificates, ExternalServer, Scenario, eventually};
use rustix::process::{Pid, Signal, kill_process};
use tempfile::TempDir;

use super::{HOST, SOON};

/// The user as which `postgres.sh` runs the server.
const NOBODY: u32 = 65_534;

/// A PostgreSQL server with a certificate for [`HOST`]. It logs every connection.
pub(super) struct Database {
    pub(super) address: IpAddr,
    server: ExternalServer,
    _directory: TempDir,
}

impl Database {
    /// Starts the server in the network namespace of a workload that has no Service, so that the agent does not know
    /// the server as a pod.
    pub(super) async fn start(scenario: &Scenario, workload: &str, certificates: &Certificates) -> Self {
        let directory = tempfile::Builder::new().permissions(std::fs::Permissions::from_mode(0o755)).tempdir().unwrap();
        for file in ["db.crt", "db.key"] {
            let copy = directory.path().join(file);
            std::fs::copy(certificates.file(file), &copy).unwrap();
            std::fs::set_permissions(&copy, std::fs::Permissions::from_mode(0o600)).unwrap();
            chown(&copy, Some(NOBODY), None).unwrap();
        }

        let script = concat!(env!("CARGO_MANIFEST_DIR"), "/scripts/postgres.sh");
        let path = directory.path().display().to_string();
        let tls = ["--ssl=on", "--ssl_cert_file=../db.crt", "--ssl_key_file=../db.key"];
        let enter = scenario.fleet.enter(&format!("west/{workload}-1")).unwrap();
        let command =
            enter.iter().map(String::as_str).chain(["sh", script, &path, "*", "5432", "--log_connections=on"]);

        let address = IpAddr::from(scenario.fleet.pod(&format!("west/{workload}")).unwrap().1.ip);
        let command = Vec::from_iter(command.chain(tls));
        let server = ExternalServer::start(scenario, workload, &command, SocketAddr::new(address, 5432)).await;
        eventually("PostgreSQL is ready", SOON, async || {
            server.log().find("ready to accept").ok_or_else(|| server.log())
        })
        .await;

        Self { address, server, _directory: directory }
    }

    /// Returns the number of TCP connections that the server has accepted.
    pub(super) fn connections(&self) -> usize {
        self.server.log().matches("connection received").count()
    }
}

/// A running dnsmasq, to which the DNS shim of `west` forwards. Dropping this value stops dnsmasq.
pub(super) struct NameServer<'a> {
    scenario: &'a Scenario,
    server: ExternalServer,
}

impl<'a> NameServer<'a> {
    /// Starts dnsmasq, and waits until it has read `records`, which have the format of `/etc/hosts`.
    pub(super) async fn start(scenario: &'a Scenario, ttl_seconds: u32, records: &str) -> Self {
        let hosts = format!("--addn-hosts={}", scenario.write_test_file("records", records));
        let ttl = format!("--local-ttl={ttl_seconds}");
        let options = "dnsmasq --no-daemon --conf-file=/dev/null --no-resolv --no-hosts --local=/example.test/ \
                       --bind-interfaces --listen-address=127.0.0.1 --port=5300";
        let enter = scenario.fleet.enter("west/dns").unwrap();
        let command = enter.iter().map(String::as_str).chain(options.split_whitespace()).chain([&*hosts, &*ttl]);

        let server = ExternalServer::spawn(scenario, "dnsmasq", &Vec::from_iter(command));
        let name_server = Self { scenario, server };
        name_server.until_read(1).await;
        name_server
    }

    /// Makes a database the only address of [`HOST`].
    pub(super) async fn point_at(&self, database: &Database) {
        let reads = self.reads();
        self.scenario.write_test_file("records", &record_of(database));
        kill_process(Pid::from_raw(self.server.pid()).unwrap(), Signal::HUP).unwrap();
        self.until_read(reads + 1).await;
    }

    fn reads(&self) -> usize {
        self.server.log().matches("dnsmasq: read ").count()
    }

    async fn until_read(&self, times: usize) {
        let has_read = async || (self.reads() >= times).then_some(()).ok_or_else(|| self.server.log());
        eventually("dnsmasq reads its records", SOON, has_read).await;
    }
}

/// The record that gives [`HOST`] the address of a database.
pub(super) fn record_of(database: &Database) -> String {
    format!("{} {HOST}\n", database.address)
}
