//! What is added to a pod, as Kubernetes reads it.

use k8s_openapi::api::core::v1::PodSpec;
use serde_json::{Map, Value, json};

use crate::names::{
    ADMIN_PORT, CAPTURE_CONTAINER, CAPTURE_DNS_VARIABLE, EXPLICIT_PORT, EXPLICIT_PORT_VARIABLE, PROXY_CONFIG_MAP,
    SIDECAR_CONTAINER, VALIDATION_CONTAINER,
};
use crate::options::{Capture, Options};
use crate::patch::PatchBuilder;
use crate::probes;
use crate::revision::agent_host;

/// Configuration, roots and addresses from the agent; the pod's annotations.
const CONFIG_VOLUME: &str = "isthmus-proxy";
/// The token by which the agent knows the pod.
const TOKEN_VOLUME: &str = "isthmus-token";
/// The last configuration that the agent sent.
const STATE_VOLUME: &str = "isthmus-state";
/// The names of all injected volumes.
pub(crate) const VOLUMES: [&str; 3] = [CONFIG_VOLUME, TOKEN_VOLUME, STATE_VOLUME];

const CONFIG_FILE: &str = "/etc/isthmus/sidecar.yaml";
/// The configuration of every sidecar. `capture.mark` is 0 because a sidecar has no capability; the kernel exempts it by its
/// user. Pods that earlier versions injected read it too, so new pods get their other settings from the environment.
pub const SIDECAR_CONFIG: &str = "\
credential: /etc/isthmus/credential.json
cache_dir: /var/lib/isthmus
listen: {outbound: '127.0.0.1:15002', mtls: '[::]:15008', admin: '[::]:15020'}
# Each pod has its own address: the flag --bind.
bind: 0.0.0.0
capture: {mark: 0}
";
/// The Service of the DNS shim.
const DNS_SHIM: &str = "dns.isthmus-system.svc:53";

/// Sends SIGUSR1 to the sidecar in the same container, which it recognizes by the mount namespace. With `hostPID` the
/// sidecars of all pods on the node are visible, and with `shareProcessNamespace` the sidecar is not process 1.
pub const SIGNAL_OWN_SIDECAR: &str = "for pid in $(pidof isthmus-sidecar); do if [ /proc/$pid/ns/mnt -ef /proc/self/ns/mnt ]; then kill -USR1 $pid; fi; done";

/// How the sidecar runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum SidecarKind {
    /// An init container that keeps running. It ends after the application, so that Jobs end.
    Native,
    /// A container beside those of the application, for clusters without native sidecars.
    Ordinary,
}

/// The options of `isthmus-sidecar capture` for a pod, with the files of [`SIDECAR_CONFIG`] and of its annotations.
pub fn capture_arguments(config: &str, annotations: &str, proxy_user: i64) -> [String; 6] {
    ["--config", config, "--annotations", annotations, "--proxy-uid", &proxy_user.to_string()].map(str::to_owned)
}

/// The init container that configures the kernel, or that waits until the CNI plugin has.
pub(crate) fn capture(by: Capture, options: &Options, resources: &Value) -> Value {
    let mut container = json!({
        "name": CAPTURE_CONTAINER,
        "image": options.image,
        "command": ["isthmus-sidecar", "capture", "apply"],
        "args": capture_arguments(CONFIG_FILE, "/etc/isthmus/annotations", options.proxy_user),
        "resources": resources,
        "securityContext": {
            "allowPrivilegeEscalation": false,
            // Legacy iptables reaches the kernel through a raw socket.
            "capabilities": {"add": ["NET_ADMIN", "NET_RAW"], "drop": ["ALL"]},
            "privileged": false,
            "readOnlyRootFilesystem": true,
            "runAsGroup": 0,
            "runAsNonRoot": false,
            "runAsUser": 0,
            "seccompProfile": {"type": "RuntimeDefault"},
        },
        // `kubectl describe pod` then shows which annotation is rejected.
        "terminationMessagePolicy": "FallbackToLogsOnError",
        "volumeMounts": [{"name": CONFIG_VOLUME, "mountPath": "/etc/isthmus", "readOnly": true}],
    });
    if by == Capture::Cni {
        container["name"] = json!(VALIDATION_CONTAINER);
        container["command"][2] = json!("wait");
        container["securityContext"] = unprivileged(options.proxy_user);
    }
    set_pull_policy(&mut container, options);
    container
}

/// As the Pod Security Standard `restricted` asks.
fn unprivileged(user: i64) -> Value {
    json!({
        "allowPrivilegeEscalation": false,
        "capabilities": {"drop": ["ALL"]},
        "privileged": false,
        "readOnlyRootFilesystem": true,
        "runAsGroup": user,
        "runAsNonRoot": true,
        "runAsUser": user,
        "seccompProfile": {"type": "RuntimeDefault"},
    })
}

/// Builds the sidecar's container.
pub(crate) fn sidecar(kind: SidecarKind, options: &Options, resources: &Value, probes: Map<String, Value>) -> Value {
    let from_pod = |name: &str, field: &str| json!({"name": name, "valueFrom": {"fieldRef": {"fieldPath": field}}});
    let mut environment = vec![
        from_pod("POD_NAME", "metadata.name"),
        from_pod("POD_NAMESPACE", "metadata.namespace"),
        from_pod("POD_IP", "status.podIP"),
        json!({"name": EXPLICIT_PORT_VARIABLE, "value": EXPLICIT_PORT.to_string()}),
    ];
    if !probes.is_empty() {
        environment.push(probes::to_variable(probes));
    }
    let ready = json!({"path": "/readyz", "port": ADMIN_PORT, "scheme": "HTTP"});
    let mut container = json!({
        "name": SIDECAR_CONTAINER,
        "image": options.image,
        "command": ["isthmus-sidecar"],
        "args": ["--config", CONFIG_FILE, "--bind", "$(POD_IP)"],
        "env": environment,
        "ports": [{"name": "isthmus-admin", "containerPort": ADMIN_PORT, "protocol": "TCP"}],
        "readinessProbe": {"httpGet": ready, "periodSeconds": 5, "timeoutSeconds": 3, "failureThreshold": 4},
        "resources": resources,
        "securityContext": unprivileged(options.proxy_user),
        "terminationMessagePolicy": "FallbackToLogsOnError",
        "volumeMounts": [
            {"name": CONFIG_VOLUME, "mountPath": "/etc/isthmus", "readOnly": true},
            {"name": TOKEN_VOLUME, "mountPath": "/var/run/secrets/isthmus", "readOnly": true},
            {"name": STATE_VOLUME, "mountPath": "/var/lib/isthmus"},
        ],
    });
    if options.revision.is_some() {
        add_arguments(&mut container, &["--agent", &agent_host(options.revision.as_ref())]);
    }
    if kind == SidecarKind::Native {
        container["restartPolicy"] = json!("Always");
        // The hook runs when the pod begins to terminate, long before SIGTERM.
        container["lifecycle"] = json!({"preStop": {"exec": {"command": ["sh", "-c", SIGNAL_OWN_SIDECAR]}}});
    }
    set_pull_policy(&mut container, options);
    container
}

/// Lets the application start only when the sidecar is ready.
pub(crate) fn hold_application(kind: SidecarKind, container: &mut Value) {
    match kind {
        SidecarKind::Native => {
            let ready = container["readinessProbe"]["httpGet"].clone();
            // The agent may come after the pod: it has ten minutes before the kubelet restarts the sidecar.
            container["startupProbe"] =
                json!({"httpGet": ready, "periodSeconds": 1, "timeoutSeconds": 3, "failureThreshold": 600});
        }
        // The kubelet starts the next container when this command ends.
        SidecarKind::Ordinary => {
            let wait = ["isthmus-sidecar", "wait", "--config", CONFIG_FILE];
            container["lifecycle"] = json!({"postStart": {"exec": {"command": wait}}});
        }
    }
}

/// Enables UDP capture.
pub(crate) fn capture_udp(capture: &mut Value, sidecar: &mut Value) {
    add_arguments(capture, &["--capture-udp"]);
    add_arguments(sidecar, &["--capture-udp"]);
}

/// Enables DNS capture.
pub(crate) fn capture_dns(capture: &mut Value, sidecar: &mut Value) {
    for container in [capture, sidecar] {
        list(container, "env").push(json!({"name": CAPTURE_DNS_VARIABLE, "value": DNS_SHIM}));
    }
}

/// Adds the pull secrets that the pod does not have yet.
pub(crate) fn add_pull_secrets(spec: &PodSpec, options: &Options, patch: &mut PatchBuilder) {
    let present = spec.image_pull_secrets.as_deref().unwrap_or_default();
    let missing = options.image_pull_secrets.iter().filter(|name| present.iter().all(|secret| secret.name != **name));
    let missing: Vec<Value> = missing.map(|name| json!({"name": name})).collect();
    if !missing.is_empty() {
        patch.append(&["spec", "imagePullSecrets"], present.is_empty(), missing);
    }
}

/// Has the sidecar connect to the application from the addresses of clients. The init container reads the annotation itself.
pub(crate) fn use_client_addresses(sidecar: &mut Value) {
    add_arguments(sidecar, &["--interception-mode", "TPROXY"]);
}

/// Lets the sidecar send from the addresses of others, and with `udp` also from their ports below 1024. Kubernetes gives
/// capabilities to root alone, so the kernel then knows the sidecar by its group, as in Istio's mode TPROXY.
pub(crate) fn allow_foreign_addresses(capture: &mut Value, sidecar: &mut Value, udp: bool, group: i64) {
    add_arguments(capture, &["--proxy-gid", &group.to_string()]);
    let security = &mut sidecar["securityContext"];
    security["capabilities"]["add"] = if udp { json!(["NET_BIND_SERVICE", "NET_RAW"]) } else { json!(["NET_RAW"]) };
    security["runAsUser"] = json!(0);
    security["runAsNonRoot"] = json!(false);
}

fn add_arguments(container: &mut Value, more: &[&str]) {
    list(container, "args").extend(more.iter().map(|word| json!(word)));
}

/// A field of an object that is a list. It becomes an empty list if it is anything else.
pub(crate) fn list<'a>(object: &'a mut Value, field: &str) -> &'a mut Vec<Value> {
    let value = &mut object[field];
    loop {
        match value {
            Value::Array(elements) => return elements,
            _ => *value = Value::Array(Vec::new()),
        }
    }
}

fn set_pull_policy(container: &mut Value, options: &Options) {
    if let Some(policy) = &options.image_pull_policy {
        container["imagePullPolicy"] = json!(policy);
    }
}

/// The volumes of both containers.
pub(crate) fn volumes() -> Vec<Value> {
    let annotations = json!({"path": "annotations", "fieldRef": {"fieldPath": "metadata.annotations"}});
    let sources = json!([{"configMap": {"name": PROXY_CONFIG_MAP}}, {"downwardAPI": {"items": [annotations]}}]);
    let token = json!({"audience": "isthmus", "expirationSeconds": 3600, "path": "token"});
    vec![
        json!({"name": CONFIG_VOLUME, "projected": {"sources": sources}}),
        json!({"name": TOKEN_VOLUME, "projected": {"sources": [{"serviceAccountToken": token}]}}),
        // In memory, because the cluster autoscaler evicts no pod that has files on its node's disk.
        json!({"name": STATE_VOLUME, "emptyDir": {"medium": "Memory"}}),
    ]
}
