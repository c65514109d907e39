//! The fleet: the same servers behind our sidecars and behind Envoys, in one cluster and in two.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use fleet::http::get_json;
use fleet::plan::port;
use multicluster_tests::{Certificates, ExternalServer, Scenario, eventually, network_file, python, require_tool};
use serde_json::{Value, json};
use tempfile::TempDir;

use super::arguments::{Arguments, Part};
use super::envoy;
use super::tracing;
use super::usage::Proxy;

/// The client behind our sidecar.
pub(crate) const OUR_CLIENT: &str = "east/web";
/// The client behind an Envoy.
pub(crate) const ENVOY_CLIENT: &str = "east/eweb";
/// The server of the other cluster, for our client.
pub(crate) const FAR: &str = "far.default.svc.clusterset.local:9080";

/// Our proxies on the way to it.
pub(crate) const OUR_WAN_PATH: [&str; 4] =
    ["east/web-1/sidecar", "east/gateway-1", "west/gateway-1", "west/far-1/sidecar"];
/// Programs beside the product's, in `examples` of its directory.
pub(crate) const EXAMPLES: [&str; 3] = ["raw_hickory", "raw_quinn", "subscribers"];

/// The policy of the workload `guarded`; and `plain` gets HTTP/1.1 without TLS from the client's sidecar.
const POLICY: &str = "
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: {name: guarded, namespace: default}
spec:
  selector: {matchLabels: {app: guarded}}
  rules:
    - from: [{source: {principals: [cluster.local/ns/default/sa/web]}}]
      to: [{operation: {methods: [GET], paths: ['/*']}}]
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: {name: plain, namespace: default}
spec: {host: plain, trafficPolicy: {tls: {mode: DISABLE}}}
";

/// The size of the response of `/`, in bytes.
pub(crate) const SMALL: usize = 1024;
/// The size of the response of `/big`, in bytes; a sparse file.
const BIG: u64 = 64 << 30;

/// The nginx directives for `/upload`, which make nginx read a whole body into memory before it answers.
const UPLOAD: &str = "client_max_body_size 0; client_body_buffer_size 16m; proxy_pass_request_body off; \
                      proxy_set_header content-length ''; proxy_pass http://127.0.0.1:9080/;";

/// The running Envoys.
pub(crate) struct EnvoySetup<'a> {
    pub(crate) scenario: &'a Scenario,
    envoys: Vec<(&'static str, KilledOnDrop)>,
    pub(crate) certificates: Certificates,
    workers: u8,
}

/// Fails before the long build if a tool is missing, and downloads the CRDs: the fleet's namespaces reach no registry.
pub(crate) fn prepare(arguments: &Arguments) {
    if arguments.profile {
        require_tool("perf");
    }

    if arguments.parts.contains(&Part::Dns) {
        for name in ["dnsperf", "unbound", "dig"] {
            require_tool(name);
        }
    }
    if arguments.parts.contains(&Part::Ingress) && arguments.needs_peers() {
        require_tool("haproxy");
    }
    if arguments.parts.contains(&Part::Fast) && arguments.needs_peers() {
        require_tool("ethtool");
    }
    if arguments.parts.contains(&Part::Databases) {
        multicluster_tests::require_postgresql();
        require_tool("redis-server");
        require_tool("setpriv");
    }
    if arguments.parts.contains(&Part::Wan) {
        require_tool("iperf3");
    }
    if arguments.parts.contains(&Part::Agent) || arguments.parts.contains(&Part::Routes) {
        require_tool("etcd");
        require_tool("kube-apiserver");
    }
    if arguments.parts.contains(&Part::Routes) {
        require_tool("go");
        super::route_objects::download_crds();
    }
    if arguments.parts.contains(&Part::Instructions) {
        require_tool("valgrind");
    }

    for name in ["wrk", "h2load", "nginx", "curl"] {
        require_tool(name);
    }
    if arguments.needs_peers() {
        require_tool("sysctl");
        python();
    }
}

/// The files of the servers, and their configuration.
pub(crate) fn files() -> TempDir {
    // In tmpfs the holes of a file are one page of zeros. Elsewhere the first to download a part would pay for its cache.
    let files = tempfile::tempdir_in("/dev/shm").expect("a directory in /dev/shm");
    let here = files.path().display();
    let small = "x".repeat(SMALL);
    // A gRPC message of that size: not compressed, and its length in four bytes.
    let message = format!("\0\0\0\x04\0{small}");
    let config = format!(
        "daemon off; master_process off; error_log stderr crit;\nevents {{ worker_connections 4096; }}\n\
         http {{ access_log off; keepalive_requests 1000000000; keepalive_timeout 300s; sendfile on; default_type text/plain;\n\
         server {{ listen 9080; listen 9000; listen 9081 http2; location = / {{ return 200 {small}; }} location = /big {{ alias {here}/big; }}\n\
         location /size/ {{ alias {here}/; }} location = /upload {{ {UPLOAD} }} }}\n\
         server {{ listen 9082 http2; default_type application/grpc; add_trailer grpc-status 0; return 200 '{message}'; }} }}\n"
    );
    std::fs::write(files.path().join("nginx.conf"), config).expect("written");

    let sizes = super::distance::SIZES.map(|(_, bytes)| (bytes.to_string(), bytes));
    for (name, bytes) in sizes.into_iter().chain([("big".to_owned(), BIG)]) {
        std::fs::File::create(files.path().join(name)).and_then(|file| file.set_len(bytes)).expect("a sparse file");
    }
    files
}

/// The fleet file. Pods whose names begin with `e` have no sidecar of ours.
pub(crate) fn fleet(files: &Path, part: Part) -> String {
    let here = files.display();
    let app = format!(
        "command: [nginx, -c, {here}/nginx.conf, -g, 'pid {here}/{{pod}}.pid;'], ports: [{{name: http, port: 9080, protocol: http}}, \
         {{name: http2, port: 9081, protocol: http2}}, {{name: grpc, port: 9082, protocol: grpc}}, {{name: tcp, port: 9000, protocol: tcp}}]"
    );
    let pair = format!(
        "
name: compare
mesh: demo
hub: {{nodes: 1}}
clusters:
  - name: east
    workloads:
      - {{name: web}}
      - {{name: near, {app}}}
      - {{name: collector, mesh: false, ports: [{{name: http, port: 4318, protocol: http}}]}}
"
    );
    let far = if part == Part::Databases { super::databases::servers::workload(files) } else { app.clone() };
    let west = format!("  - name: west\n    workloads:\n      - {{name: far, export: true, {far}}}\n");
    let others = format!(
        "      - {{name: guarded, labels: {{app: guarded}}, {app}}}
      - {{name: authenticated, labels: {{app: authenticated}}, {app}}}
      - {{name: plain, {app}}}
      - {{name: eweb, mesh: false}}
      - {{name: eother, mesh: false}}
      - {{name: enear, mesh: false, {app}}}
{west}      - {{name: egateway, mesh: false}}
      - {{name: efar, mesh: false, {far}}}
"
    );

    match part {
        // The server in the client's pod stands for the pods of large services, at one loopback address each.
        Part::Instructions => {
            let ingress = format!(
                "      - {{name: origin, mesh: false, {app}}}\n    ingress: [{{name: quiet}}, {{name: logging}}]\n"
            );
            let both = format!("      - {{name: both, export: true, {app}}}\n");
            pair.replace("name: web", &format!("name: web, {app}")) + &both + &ingress + &west + &both
        }
        Part::Sites => {
            pair + &west + &west.replace("west", "site\n    outboundOnly: true").replace("name: far", "name: inside")
        }
        Part::Distance => {
            let envoys = "      - {name: ecubic, mesh: false}\n      - {name: ebbr, mesh: false}\n";
            let wide = format!("      - {{name: wide, export: true, replicas: 16, {app}}}\n");
            format!("{pair}{envoys}{others}{envoys}{wide}wan: [{{between: [east, west], delay: 1ms}}]\n")
        }
        Part::Wan | Part::Long | Part::Databases => pair + &others + "wan: [{between: [east, west], delay: 40ms}]\n",
        _ => pair + &others,
    }
}

/// Configures the new network namespace of a part: starts its loopback interface, and gives it more addresses.
pub(crate) fn start_loopback(addresses: &[Ipv4Addr]) {
    let additions = addresses.iter().map(|address| format!("address add {address}/32 dev lo"));
    for command in additions.chain(["link set lo up".to_owned()]) {
        assert!(Command::new("ip").args(command.split(' ')).status().expect("ip runs").success());
    }
}

/// Starts a server outside the fleet that answers `/large` with 100 KiB, and other requests with [`SMALL`] bytes.
pub(crate) async fn start_nginx(scenario: &Scenario, at: SocketAddr) -> ExternalServer {
    let config = format!(
        "daemon off; master_process off; error_log stderr crit; pid {}; events {{ worker_connections 16384; }}\n\
         http {{ access_log off; keepalive_requests 1000000000; keepalive_timeout 300s; default_type text/plain;\n\
         server {{ listen {at}; location / {{ return 200 {}; }}\n\
         location = /large {{ sendfile on; tcp_nopush on; open_file_cache max=4; alias {}; }} }} }}\n",
        scenario.test_file("nginx.pid").display(),
        "x".repeat(SMALL),
        scenario.write_test_file("large", &"x".repeat(100 << 10))
    );
    ExternalServer::start(scenario, "nginx", &["nginx", "-c", &scenario.write_test_file("nginx.conf", &config)], at)
        .await
}

/// One of the [`EXAMPLES`].
pub(crate) fn example(name: &str) -> PathBuf {
    multicluster_tests::binaries().join("examples").join(name)
}

/// A command that runs its arguments in the network of a pod.
pub(crate) fn in_pod(scenario: &Scenario, pod: &str) -> Command {
    let (cluster, plan) = scenario.fleet.pod(pod).expect("a pod");
    let mut command = Command::new("nsenter");
    command.arg(format!("--net={}", network_file(&scenario.fleet, &format!("{}/{}", cluster.name, plan.name))));
    command.stdin(Stdio::null());
    command
}

/// Istio's topology needs sidecars that reach the other cluster's gateway themselves.
pub(crate) async fn admit_all_forwarding(scenario: &Scenario, clusters: &[&str]) {
    for cluster in clusters {
        let fabric = format!("{cluster}/fabric");
        scenario.ok(&["fleet", "exec", &fabric, "--", "nft", "insert rule inet fabric forward accept"]).await;
    }
}

impl<'a> EnvoySetup<'a> {
    pub(crate) async fn new(scenario: &'a Scenario, arguments: &Arguments) -> Self {
        Self::with_hops(scenario, arguments, "east/enear", &[]).await
    }

    /// Starts the Envoys, and waits until calls succeed. The client's Envoy reaches the Envoy of the pod `server`
    /// directly, at the [client ports](envoy::Hop::client_port). `more` are further hops to the other cluster.
    pub(crate) async fn with_hops(
        scenario: &'a Scenario,
        arguments: &Arguments,
        server: &str,
        more: &[envoy::Hop],
    ) -> Self {
        let certificates = Certificates::new(&["envoy=envoy.example"]);
        let mut setup = Self { scenario, envoys: Vec::new(), certificates, workers: arguments.workers };

        admit_all_forwarding(scenario, &["east", "west"]).await;

        let (near, far, gateway) =
            (setup.address("east/enear"), setup.address("west/efar"), setup.address("west/egateway"));
        let (certificates, collector) =
            (&setup.certificates, (setup.address(tracing::COLLECTOR), tracing::PORT).into());
        let configs = [
            ("east/eweb", envoy::client(certificates, setup.address(server), gateway, collector, more), None),
            ("east/enear", envoy::server(certificates, collector, &[]), Some(near)),
            ("west/efar", envoy::server(certificates, collector, more), Some(far)),
            ("west/egateway", envoy::gateway(far, more), Some(gateway)),
        ];

        for (name, resources, listens) in configs.into_iter().filter(|_| arguments.needs_peers()) {
            let child = setup.start(name, &resources, arguments.workers);
            setup.envoys.push((name, KilledOnDrop(child)));
            if let Some(address) = listens {
                let port = if name == "west/egateway" { envoy::GATEWAY } else { envoy::SERVER };
                eventually(&format!("the Envoy of {name} listens"), Duration::from_secs(20), async || {
                    let connected = tokio::net::TcpStream::connect((address, port)).await;
                    connected.map(drop).map_err(|error| error.to_string())
                })
                .await;
            }
        }

        // Only for the Envoys: the machine that records the profile may have neither `sysctl` nor a kernel that allows BBR in a namespace.
        for pod in [ENVOY_CLIENT, "west/egateway"].into_iter().filter(|_| arguments.needs_peers()) {
            scenario.ok(&["fleet", "exec", pod, "--", "sysctl", "-qw", "net.ipv4.tcp_congestion_control=bbr"]).await;
        }

        scenario.ok(&["fleet", "apply", "east", "-f", &scenario.write_test_file("policy.yaml", POLICY)]).await;
        let [far, guarded] = [envoy::FAR_PORT, envoy::GUARDED.client_port].map(|port| format!("127.0.0.1:{port}"));
        let theirs = arguments.needs_peers().then_some((ENVOY_CLIENT, far.as_str(), guarded.as_str()));
        for (client, far, guarded) in [(OUR_CLIENT, FAR, "guarded:9080")].into_iter().chain(theirs) {
            setup.answers(client, "GET", far, "200").await;
            setup.answers(client, "GET", guarded, "200").await;
            setup.answers(client, "PUT", guarded, "403").await;
        }
        setup
    }

    /// Starts an additional client Envoy and gateway Envoy, whose TCP connections across the link use the congestion
    /// controller `control`.
    pub(crate) async fn start_envoys_across(&self, client: &str, gateway: &str, control: &str) -> [KilledOnDrop; 2] {
        for pod in [client, gateway] {
            // Set the controller on the route. A route can have any controller, but a namespace's default must be one
            // that the host lists as allowed.
            let change = format!("ip route change $(ip route show default | cut -d' ' -f1-5) congctl {control}");
            self.scenario.ok(&["fleet", "exec", pod, "--", "sh", "-c", &change]).await;
        }

        let collector = (self.address(tracing::COLLECTOR), tracing::PORT).into();
        let of_client =
            envoy::client(&self.certificates, self.address("east/enear"), self.address(gateway), collector, &[]);
        let configs = [(gateway, envoy::gateway(self.address("west/efar"), &[])), (client, of_client)];
        let envoys = configs.map(|(pod, resources)| KilledOnDrop(self.start(pod, &resources, self.workers)));

        self.answers(client, "GET", &format!("127.0.0.1:{}", envoy::FAR_PORT), "200").await;

        for (pod, filter) in [(client, "dport"), (gateway, "sport")] {
            let sockets =
                super::load::exec(self.scenario, pod, &["ss", "-Hti", &format!("{filter} = {}", envoy::GATEWAY)]).await;
            assert!(sockets.split_whitespace().any(|word| word == control), "{pod} does not use {control}: {sockets}");
        }
        envoys
    }

    fn start(&self, pod: &str, resources: &Value, workers: u8) -> Child {
        let envoy = multicluster_tests::envoy();
        // Batches of about the size of ours. By default Envoy exports every five spans.
        let batches = json!({"name": "batches", "static_layer": {"tracing.opentelemetry.min_flush_spans": 128}});
        let config = json!({"static_resources": resources, "layered_runtime": {"layers": [batches]}}).to_string();
        let log = std::fs::File::options().create(true).append(true).open(self.log_of(pod)).expect("a log");
        let mut command = in_pod(self.scenario, pod);
        command.arg(envoy);
        command.args([
            "--use-dynamic-base-id",
            "--concurrency",
            &workers.to_string(),
            "--log-level",
            "error",
            "--config-yaml",
            &config,
        ]);
        command.stdout(log.try_clone().expect("a descriptor")).stderr(log);
        command.spawn().expect("nsenter runs")
    }

    fn log_of(&self, pod: &str) -> PathBuf {
        self.scenario.test_file(&format!("{}.log", pod.replace('/', "-")))
    }

    /// Keeps the disk from filling up, and from writing back one run's lines during the next.
    pub(crate) fn empty_access_logs(&self) {
        let ours = ["east/web", "east/near", "east/guarded", "east/authenticated", "east/plain", "west/far"]
            .map(|workload| self.scenario.fleet.layout.log(&format!("{workload}-1/sidecar")));
        // Gateways log the requests of unmeshed pods.
        let gateways = ["east/gateway-1", "west/gateway-1"].map(|name| self.scenario.fleet.layout.log(name));
        for log in ours.into_iter().chain(gateways).chain(self.envoys.iter().map(|(pod, _)| self.log_of(pod))) {
            std::fs::File::options().write(true).open(log).and_then(|log| log.set_len(0)).expect("a log");
        }
    }

    pub(crate) async fn answers(&self, client: &str, method: &str, authority: &str, status: &str) {
        let url = format!("http://{authority}/");
        let command = ["curl", "-sS", "--max-time", "5", "-o", "/dev/null", "-w", "%{http_code}", "-X", method, &url];
        eventually(&format!("{client} gets {status} for {method} {url}"), Duration::from_secs(30), async || {
            let output = super::load::exec(self.scenario, client, &command).await;
            if output == status { Ok(()) } else { Err(output) }
        })
        .await;
    }

    pub(crate) fn address(&self, pod: &str) -> Ipv4Addr {
        self.scenario.fleet.pod(pod).expect("a pod").1.ip
    }

    /// The local server, without a proxy.
    pub(crate) fn direct(&self) -> String {
        format!("{}:9080", self.address("east/enear"))
    }

    /// Processes of the fleet.
    pub(crate) fn ours(&self, names: &[&str]) -> Vec<Proxy> {
        names.iter().map(|name| ((*name).to_owned(), self.scenario.fleet.record(name).expect("it runs").pid)).collect()
    }

    /// The Envoys of these pods; none in a run without peers.
    pub(crate) fn envoys(&self, pods: &[&str]) -> Vec<Proxy> {
        let child = |pod: &&str| &self.envoys.iter().find(|(known, _)| known == pod).expect("it runs").1;
        let pods = pods.iter().filter(|_| !self.envoys.is_empty());
        pods.map(|pod| (format!("Envoy of {pod}"), child(pod).0.id().cast_signed())).collect()
    }

    /// Restarts our gateways with this section `tunnel`.
    pub(crate) async fn set_tunnels(&self, tunnel: &str) {
        self.scenario.set_tunnels(tunnel).await;
        // If QUIC is not available at once, new flows take TCP for a while, and keep it.
        let gateway = self.scenario.fleet.cluster("east").expect("east").gateways[0].ip;
        eventually("new flows take QUIC", Duration::from_secs(60), async || {
            let shown = get_json((gateway, port::ADMIN).into(), "/debug/paths", Duration::from_secs(5)).await;
            let shown = shown.map_err(|error| error.to_string())?;
            let rows = shown["paths"].as_array().or(shown.as_array()).cloned().unwrap_or_default();
            // A new path says `quic` for a moment although only TCP has connected.
            let is_quic = |it: &Value| it["transport"] == "quic" && it["usable"] == true;
            let has_quic = |row: &Value| row["connections"].as_array().is_some_and(|all| all.iter().any(is_quic));
            let all = !rows.is_empty() && rows.iter().all(|row| is_quic(row) && has_quic(row));
            if all { Ok(()) } else { Err(json!(rows).to_string()) }
        })
        .await;
        self.answers(OUR_CLIENT, "GET", FAR, "200").await;
    }
}

/// A process outside the fleet.
pub(crate) struct KilledOnDrop(pub(crate) Child);

impl Drop for KilledOnDrop {
    fn drop(&mut self) {
        let _gone = self.0.kill();
        let _reaped = self.0.wait();
    }
}
