//! `docs/reference/configuration.md`.

use std::fmt::{Display, Write as _};
use std::path::Path;

use settings::Key;

const INTRODUCTION: &str = "\
# Configuration files

Each process reads one YAML file at startup, for example `isthmus-agent --config agent.yaml`. If the file has an unknown
key, a missing key or an invalid value, the process exits with an error that reports the key.

`hubctl fleet up` writes these files and the proxy credentials for every process of a fleet. Routing, security and
service exports are configured with [Kubernetes objects](../config/support.md), not in these files.

[Hub](#hub) · [Agent](#agent) · [Gateway](#gateway) · [Sidecar](#sidecar) · [DNS shim](#dns-shim) · [Environment variables](#environment-variables)

";

/// What one process reads.
struct Process {
    title: &'static str,
    introduction: &'static str,
    /// Files with the required keys, each with what it is for.
    examples: &'static [(&'static str, &'static str)],
    /// Reads a file as the process does.
    load: fn(&Path) -> Result<(), String>,
    keys: fn() -> Vec<Key>,
}

const PROCESSES: [Process; 5] = [
    Process {
        title: "Hub",
        introduction: "`isthmus-hub` runs one node of the hub, which replicates the state of the mesh. \
                       `hubctl hub init` creates `data_dir` and the certificates in it.",
        examples: &[(
            "",
            "node_id: 1
mesh_id: demo
data_dir: /var/lib/isthmus/hub-1
listen: {api: '10.0.0.1:7443', join: '10.0.0.1:7444', admin: '10.0.0.1:15020'}
members:
- {id: 1, api: '10.0.0.1:7443', join: '10.0.0.1:7444'}
- {id: 2, api: '10.0.0.2:7443', join: '10.0.0.2:7444'}
- {id: 3, api: '10.0.0.3:7443', join: '10.0.0.3:7444'}
",
        )],
        load: |path| outcome(hub::Config::load(path)),
        keys: hub::Config::reference,
    },
    Process {
        title: "Agent",
        introduction: "`isthmus-agent` is the control plane and certificate authority of one cluster. \
                       `hubctl join-cluster` adds the cluster to the mesh and writes `data_dir`.",
        examples: &[(
            "",
            "cluster: east
mesh_id: demo
data_dir: /var/lib/isthmus/agent
source: {directory: /etc/isthmus/manifests}
listen: {discovery: '10.1.0.1:15010', ca: '10.1.0.1:15012', admin: '10.1.0.1:15020'}
gateways:
- {name: gateway-1, hbone: '10.1.0.2:15008', quic: '203.0.113.2:15443'}
",
        )],
        load: |path| outcome(agent::Config::load(path)),
        keys: agent::Config::reference,
    },
    Process {
        title: "Gateway",
        introduction: "`isthmus-gateway` forwards flows between clusters, or serves Gateway objects at the edge of the mesh.",
        examples: &[
            (
                "An east-west gateway:",
                "name: gateway-1
credential: /etc/isthmus/credential.json
cache_dir: /var/lib/isthmus/cache
listen: {hbone: '10.1.0.2:15008', quic: '10.1.0.2:15443', admin: '10.1.0.2:15020'}
",
            ),
            (
                "An ingress gateway:",
                "name: istio-ingressgateway
role: ingress
credential: /etc/isthmus/credential.json
cache_dir: /var/lib/isthmus/cache
listen: {mtls: '10.1.0.3:15008', admin: '10.1.0.3:15020'}
",
            ),
        ],
        load: |path| outcome(gateway::Config::load(path)),
        keys: gateway::Config::reference,
    },
    Process {
        title: "Sidecar",
        introduction: "`isthmus-sidecar` is the proxy of one workload.",
        examples: &[
            (
                "With [transparent capture](../concepts/capture.md):",
                "credential: /etc/isthmus/credential.json
cache_dir: /var/lib/isthmus/cache
listen: {mtls: '[::]:15008', admin: '10.1.1.5:15020'}
bind: 10.1.1.5
ports: [{number: 9080, protocol: http}]
capture: {}
",
            ),
            (
                "With an explicit proxy, which the application uses through `http_proxy` or `all_proxy`:",
                "credential: /etc/isthmus/credential.json
cache_dir: /var/lib/isthmus/cache
listen: {outbound: '127.0.0.1:15001', mtls: '10.1.1.5:15008', admin: '10.1.1.5:15020'}
bind: 10.1.1.5
ports: [{number: 9080, protocol: http, app: '127.0.0.1:9080'}]
",
            ),
        ],
        load: |path| outcome(sidecar::Config::load(path)),
        keys: sidecar::Config::reference,
    },
    Process {
        title: "DNS shim",
        introduction: "`isthmus-dns` answers queries for mesh services and forwards all other queries. \
                       See [DNS](../concepts/dns.md).",
        examples: &[(
            "",
            "credential: /etc/isthmus/credential.json
cache_dir: /var/lib/isthmus/cache
listen: {dns: '10.1.0.4:53', admin: '10.1.0.4:15020'}
",
        )],
        load: |path| outcome(dns::Config::load(path)),
        keys: dns::Config::reference,
    },
];

fn outcome<C, E: Display>(loaded: Result<C, E>) -> Result<(), String> {
    loaded.map(drop).map_err(|error| error.to_string())
}

/// The page; fails if an example is not a valid file.
pub(crate) fn page() -> String {
    let file = tempfile::NamedTempFile::new().expect("a file");
    let mut page = INTRODUCTION.to_owned();
    for Process { title, introduction, examples, load, keys } in PROCESSES {
        write!(page, "## {title}\n\n{introduction}\n\n").expect("written");
        for (purpose, example) in examples {
            std::fs::write(&file, example).expect("written");
            load(file.path()).unwrap_or_else(|error| panic!("{title}: {error}"));
            let purpose = if purpose.is_empty() { String::new() } else { format!("{purpose}\n\n") };
            write!(page, "{purpose}```yaml\n{example}```\n\n").expect("written");
        }
        writeln!(page, "{}", settings::table(&keys())).expect("written");
    }
    writeln!(
        page,
        "## Environment variables\n\n\
         | variable | read by | meaning |\n|---|---|---|\n\
         | `{}` | all | Log filter for standard error, such as `info,gateway=debug`. The default is `info` |\n\
         | `{}` | sidecar, gateway | Number of worker threads, like Envoy's `concurrency`: 1 to 64. \
         A sidecar has 2 by default. A gateway follows its CPU limit, rounded up, or else takes half of the node's cores, \
         from 2 to 8 |\n\
         | `{}` | sidecar, gateway | The [memory that the proxy stays below](../concepts/overload.md#the-memory-limit), \
         such as `512Mi`. The default is the limit of its cgroup |\n\
         | `ISTHMUS_POD_MEMORY_SHARE` | sidecar | The default of `ISTHMUS_MEMORY_LIMIT` in a pod with pod-level \
         resources. The injector sets it |\n\
         | `ISTHMUS_DRAIN_SECONDS` | sidecar, gateway | Overrides `drain_seconds`. The agent sets it from \
         [`terminationDrainDuration`](../install/settings.md#drain-time) |\n\
         | `ISTHMUS_CLUSTER_PROFILES` | hub | Namespace in which the hub publishes member clusters as \
         [ClusterProfiles](../conformance/README.md#clusterprofiles) |\n\
         | `SSL_CERT_FILE`, `SSL_CERT_DIR` | sidecar, gateway | Root certificates for servers outside the mesh, \
         used instead of the system roots |\n\
         | `{}`, `{}` | sidecar, gateway, DNS shim | Namespace and name of the pod, used if the credential file has no \
         `workload` |\n\n\
         For the variables that `hubctl` reads, see the [hubctl reference](hubctl.md).\n\n\
         This page is generated from the code; {}.",
        telemetry::LOG_VARIABLE,
        telemetry::WORKERS_VARIABLE,
        telemetry::MEMORY_LIMIT_VARIABLE,
        identity::bootstrap::POD_NAMESPACE_VARIABLE,
        identity::bootstrap::POD_NAME_VARIABLE,
        crate::docs_reference::COMMAND
    )
    .expect("written");
    page
}
