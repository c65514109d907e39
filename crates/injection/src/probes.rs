//! Probes that the sidecar takes over.
//!
//! The kubelet has no certificate, so a workload that requires mTLS rejects its probes. It therefore asks the sidecar's
//! admin port, which nothing captures, and the sidecar asks the application. Paths are Istio's.

use k8s_openapi::api::core::v1::{Container, ContainerPort, GRPCAction, HTTPGetAction, PodSpec, Probe};
use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use serde_json::{Map, Value, json};

use crate::names::{ADMIN_PORT, PROBES_VARIABLE, SIDECAR_CONTAINER};
use crate::patch::PatchBuilder;
use crate::probe_fields::first_unsupported;

/// The result of redirecting a pod's probes to the sidecar.
#[derive(Debug, Default)]
pub(crate) struct Takeover {
    /// The original probes, by the URL path at which the sidecar serves each of them.
    pub(crate) taken: Map<String, Value>,
    /// One warning for each probe that stays as it is because the sidecar does not support one of its fields.
    pub(crate) warnings: Vec<String>,
}

/// Points all probes of the pod's containers to the sidecar. `written` is the pod as JSON.
/// The kubelet reaches ports that are not captured by itself, so their probes stay as they are.
///
/// `native_at` is the sidecar's position among the init containers, or `None` if it starts after all of them.
pub(crate) fn take_over(
    spec: &PodSpec,
    written: &Value,
    native_at: Option<usize>,
    capture: &capture_options::Options,
    patch: &mut PatchBuilder,
) -> Takeover {
    let Takeover { mut taken, mut warnings } = Takeover::default();
    let init = spec.init_containers.iter().flatten().enumerate().map(|found| ("initContainers", found));

    for (list, (index, container)) in spec.containers.iter().enumerate().map(|found| ("containers", found)).chain(init)
    {
        if container.name == SIDECAR_CONTAINER {
            continue;
        }

        let mut requests = requests(container);
        requests.retain(|request| request.port().is_none_or(|port| capture.captures_inbound(port)));
        // The sidecar cannot answer a request that must succeed before the sidecar starts.
        if list == "initContainers" && native_at.is_none_or(|sidecar| index < sidecar) {
            requests.retain(|request| !request.delays_later_containers());
        }

        let index = index.to_string();
        let written = written_container(written, list, &container.name);
        for request in requests {
            if let Some(warning) = request.unsupported_warning(written, &container.name) {
                warnings.push(warning);
                continue;
            }

            let path = format!("/{}/{}/{}", request.prefix, container.name, request.name);
            let member = [["spec", list, &index].as_slice(), request.member].concat();
            if request.handler != "httpGet" {
                patch.remove(&[&member[..], &[request.handler]].concat());
            }
            let to_sidecar = json!({"path": path, "port": ADMIN_PORT, "scheme": "HTTP"});
            patch.set(&[&member[..], &["httpGet"]].concat(), to_sidecar);
            taken.insert(path, request.original);
        }
    }

    Takeover { taken, warnings }
}

/// Returns the container called `name` from a list of containers in a pod's JSON, or `null` if there is none.
pub(crate) fn written_container<'a>(pod: &'a Value, list: &str, name: &str) -> &'a Value {
    let mut containers = pod["spec"][list].as_array().into_iter().flatten();
    containers.find(|container| container["name"] == name).unwrap_or(&Value::Null)
}

/// The environment variable that gives the original probes to the sidecar.
pub(crate) fn to_variable(taken: Map<String, Value>) -> Value {
    // Kubernetes expands `$(…)` in values, and `$$` to one `$`.
    json!({"name": PROBES_VARIABLE, "value": Value::from(taken).to_string().replace('$', "$$")})
}

/// Reads the value of [`to_variable`].
pub(crate) fn from_variable(value: &str) -> Option<Map<String, Value>> {
    serde_json::from_str(&value.replace("$$", "$")).ok()
}

/// Undoes [`take_over`] for one container. A port that had a name keeps its number.
pub(crate) fn restore(container: &mut Value, taken: &Map<String, Value>) {
    for member in ["/livenessProbe", "/readinessProbe", "/startupProbe", "/lifecycle/postStart", "/lifecycle/preStop"] {
        let Some(probe) = container.pointer_mut(member).and_then(Value::as_object_mut) else { continue };
        let path = probe.get("httpGet").and_then(|get| get["path"].as_str());
        let Some(original) = path.and_then(|path| taken.get(path)) else { continue };
        probe.shift_remove("httpGet");
        for handler in ["httpGet", "tcpSocket", "grpc"] {
            probe.extend(original.get(handler).map(|action| (handler.to_owned(), action.clone())));
        }
    }
}

/// A request that the kubelet makes to a container.
struct KubeletRequest {
    /// Path of the field within the container.
    member: &'static [&'static str],
    /// How the kubelet asks: `httpGet`, `tcpSocket` or `grpc`.
    handler: &'static str,
    prefix: &'static str,
    name: &'static str,
    /// The handler and its timeout, with the port's number.
    original: Value,
}

impl KubeletRequest {
    fn delays_later_containers(&self) -> bool {
        matches!(self.member, ["startupProbe"] | ["lifecycle", "postStart"])
    }

    fn unsupported_warning(&self, container: &Value, name: &str) -> Option<String> {
        let field = first_unsupported(self.member.iter().fold(container, |parent, key| &parent[key]), self.handler)?;
        let member = self.member.join(".");
        Some(format!(
            "container {name}: the sidecar does not support {member}.{field} as written, so {member} is not rewritten \
             and fails under STRICT mTLS; hint: add its port to traffic.sidecar.istio.io/excludeInboundPorts"
        ))
    }

    fn port(&self) -> Option<u16> {
        self.original[self.handler]["port"].as_u64()?.try_into().ok()
    }
}

fn requests(container: &Container) -> Vec<KubeletRequest> {
    let probes: [(&'static [&'static str], _, _); 3] = [
        (&["livenessProbe"], "livez", &container.liveness_probe),
        (&["readinessProbe"], "readyz", &container.readiness_probe),
        (&["startupProbe"], "startupz", &container.startup_probe),
    ];
    let ports = container.ports.as_deref().unwrap_or_default();
    let probes = probes.into_iter().filter_map(|(member, name, probe)| {
        let (handler, original) = probe_handler(probe.as_ref()?, ports)?;
        Some(KubeletRequest { member, handler, prefix: "app-health", name, original })
    });
    let hooks = container.lifecycle.as_ref();
    let hooks: [(&'static [&'static str], _, _); 2] = [
        (&["lifecycle", "postStart"], "poststartz", hooks.and_then(|hooks| hooks.post_start.as_ref())),
        (&["lifecycle", "preStop"], "prestopz", hooks.and_then(|hooks| hooks.pre_stop.as_ref())),
    ];
    let hooks = hooks.into_iter().filter_map(|(member, name, hook)| {
        let original = json!({"httpGet": http_get(hook?.http_get.as_ref()?, ports)?});
        Some(KubeletRequest { member, handler: "httpGet", prefix: "app-lifecycle", name, original })
    });
    probes.chain(hooks).collect()
}

/// `None` for probes that do not use the pod's network, and those that the kubelet itself will reject.
fn probe_handler(probe: &Probe, ports: &[ContainerPort]) -> Option<(&'static str, Value)> {
    let (handler, action) = if let Some(get) = &probe.http_get {
        ("httpGet", json!(http_get(get, ports)?))
    } else if let Some(socket) = &probe.tcp_socket {
        let port = port_number(&socket.port, ports).filter(|_| is_pod(socket.host.as_deref()))?;
        ("tcpSocket", json!({"port": port}))
    } else {
        let grpc = probe.grpc.as_ref()?;
        ("grpc", json!(GRPCAction { service: Some(grpc.service.clone().unwrap_or_default()), ..grpc.clone() }))
    };
    Some((handler, json!({handler: action, "timeoutSeconds": probe.timeout_seconds.unwrap_or(1)})))
}

fn http_get(get: &HTTPGetAction, ports: &[ContainerPort]) -> Option<HTTPGetAction> {
    let port = port_number(&get.port, ports).filter(|port| is_pod(get.host.as_deref()) && *port != ADMIN_PORT)?;
    Some(HTTPGetAction { host: None, port: IntOrString::Int(port.into()), ..get.clone() })
}

/// Without a host the kubelet asks the pod. With one it asks from its node, so the sidecar cannot do it instead.
fn is_pod(host: Option<&str>) -> bool {
    host.unwrap_or_default().is_empty()
}

/// As the kubelet finds it: by name among the container's ports, else by a number.
fn port_number(port: &IntOrString, ports: &[ContainerPort]) -> Option<u16> {
    match port {
        IntOrString::Int(number) => u16::try_from(*number).ok(),
        IntOrString::String(name) => {
            let named = ports.iter().find(|port| port.name.as_ref() == Some(name));
            named.map_or_else(|| name.parse().ok(), |port| u16::try_from(port.container_port).ok())
        }
    }
    .filter(|port| *port != 0)
}
