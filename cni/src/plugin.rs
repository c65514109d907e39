//! The chained plugin, as the container runtime calls it (<https://www.cni.dev/docs/spec/>).

use std::fs::File;
use std::io::{self, Read as _, Write as _};
use std::os::fd::AsRawFd as _;
use std::os::unix::net::UnixStream;
use std::time::Duration;

use anyhow::{Context as _, Result};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

/// Where the node agent listens; its pod has the directory at the same path.
pub(crate) const SOCKET: &str = "/run/isthmus-cni/node.sock";
/// How long a pod's start waits for the node agent.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(5);
const VERSIONS: [&str; 5] = ["0.3.0", "0.3.1", "0.4.0", "1.0.0", "1.1.0"];

/// What the plugin sends, as one line. The node agent closes the connection when it is done.
#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct NewPod {
    pub(crate) namespace: String,
    pub(crate) name: String,
    /// The pod's UID; not every container runtime provides it.
    pub(crate) uid: Option<String>,
    /// The plugin's file descriptor of the network namespace: the runtime's path means nothing in another pod.
    pub(crate) descriptor: i32,
}

/// Answers one call.
pub(crate) fn run(command: &str) -> Result<()> {
    let config: Value = serde_json::from_reader(io::stdin()).unwrap_or_default();
    if command == "ADD"
        && let Err(error) = announce()
    {
        // Runtimes log this.
        let _ = writeln!(io::stderr(), "isthmus-cni: {error:#}");
    }
    Ok(result(command, config).map_or(Ok(()), |result| serde_json::to_writer(io::stdout(), &result))?)
}

/// What is printed. The plugin changes no address, so the result is that of the plugin before it.
fn result(command: &str, mut config: Value) -> Option<Value> {
    let version = config.get("cniVersion").cloned().unwrap_or_else(|| json!("1.0.0"));
    match command {
        "VERSION" => Some(json!({"cniVersion": version, "supportedVersions": VERSIONS})),
        "ADD" => {
            let mut result = config.get_mut("prevResult").map(Value::take).filter(Value::is_object).unwrap_or_default();
            result["cniVersion"] = version;
            Some(result)
        }
        _ => None,
    }
}

fn announce() -> Result<()> {
    let network = File::open(std::env::var("CNI_NETNS")?).context("CNI_NETNS")?;
    let Some(pod) = new_pod(&std::env::var("CNI_ARGS").unwrap_or_default(), network.as_raw_fd()) else { return Ok(()) };
    let mut stream = UnixStream::connect(SOCKET).context("the node agent is not running")?;
    stream.set_read_timeout(Some(TIMEOUT))?;
    stream.write_all(format!("{}\n", serde_json::to_string(&pod)?).as_bytes())?;
    stream.read_to_end(&mut Vec::new()).map(drop).context("the node agent does not respond")
}

/// `None` for a container that is no pod, and for pods that never get a sidecar.
fn new_pod(arguments: &str, descriptor: i32) -> Option<NewPod> {
    let value = |name: &str| {
        let mut pairs = arguments.split(';').filter_map(|pair| pair.split_once('='));
        pairs.find(|(key, value)| *key == name && !value.is_empty()).map(|(_, value)| value.to_owned())
    };
    let namespace = value("K8S_POD_NAMESPACE").filter(|name| !injection::SYSTEM_NAMESPACES.contains(&name.as_str()))?;
    Some(NewPod { namespace, name: value("K8S_POD_NAME")?, uid: value("K8S_POD_UID"), descriptor })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_result_of_the_network_is_passed_on() {
        let previous = json!({"cniVersion": "0.4.0", "ips": [{"address": "10.1.0.7/24"}]});
        let config = json!({"cniVersion": "0.4.0", "type": "isthmus-cni", "prevResult": previous});
        assert_eq!(result("ADD", config.clone()), Some(previous));
        assert_eq!(result("ADD", json!({"cniVersion": "1.0.0"})), Some(json!({"cniVersion": "1.0.0"})));
        assert_eq!(result("VERSION", Value::Null).unwrap()["supportedVersions"][2], "0.4.0");
        for command in ["DEL", "CHECK", "GC", "STATUS"] {
            assert_eq!(result(command, config.clone()), None);
        }
    }

    #[test]
    fn only_pods_that_may_have_a_sidecar_are_announced() {
        let pod = new_pod("IgnoreUnknown=1;K8S_POD_NAMESPACE=shop;K8S_POD_NAME=web-0;K8S_POD_UID=", 3);
        assert_eq!(pod, Some(NewPod { namespace: "shop".into(), name: "web-0".into(), uid: None, descriptor: 3 }));
        for arguments in ["", "K8S_POD_NAMESPACE=kube-system;K8S_POD_NAME=a", "K8S_POD_NAMESPACE=shop"] {
            assert_eq!(new_pod(arguments, 3), None, "{arguments}");
        }
    }
}
