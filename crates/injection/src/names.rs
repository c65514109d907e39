//! Names that others rely on: the agent, the proxies, operators.

/// The container of the sidecar.
pub const SIDECAR_CONTAINER: &str = "isthmus-sidecar";
/// The init container that has the kernel hand the pod's connections to the sidecar.
pub const CAPTURE_CONTAINER: &str = "isthmus-capture";
/// The init container that takes its place where the CNI plugin does that, and waits for it.
pub const VALIDATION_CONTAINER: &str = "isthmus-validation";
/// The container that replaces the placeholder in a pod of Istio's gateway chart.
pub(crate) const GATEWAY_CONTAINER: &str = "isthmus-gateway";
/// On a pod whose sidecar is of another revision than the default one: its name.
pub const REVISION_LABEL: &str = "isthmus.dev/revision";
/// `"true"` on a pod with a sidecar.
pub const MESHED_LABEL: &str = "isthmus.dev/meshed";
/// `enabled` or `disabled` on a namespace; takes precedence over `istio-injection`.
pub const INJECTION_LABEL: &str = "isthmus.dev/injection";
/// What was added to a pod, as JSON.
pub const INJECTED_ANNOTATION: &str = "isthmus.dev/injected";
/// The ConfigMap of each namespace with the configuration of its sidecars.
pub const PROXY_CONFIG_MAP: &str = "isthmus-proxy";
/// Environment variable of the sidecar with the probes that it takes over, as JSON: from the path that the kubelet asks
/// for to the original probe, with its port as a number.
pub const PROBES_VARIABLE: &str = "ISTHMUS_APP_PROBES";
/// Environment variable of the sidecar with the port and path of the application's metrics, as JSON.
pub(crate) const APP_METRICS_VARIABLE: &str = "ISTHMUS_APP_METRICS";

/// The key of that ConfigMap with the cluster's DNS domain, unless it is `cluster.local`.
pub const CLUSTER_DOMAIN_KEY: &str = "cluster-domain";
/// Environment variable of both containers that enables DNS capture. Images that lack the feature ignore a variable,
/// whereas they would reject a flag.
pub const CAPTURE_DNS_VARIABLE: &str = "ISTHMUS_CAPTURE_DNS";
/// Environment variable of the sidecar with the port of its explicit proxy.
pub const EXPLICIT_PORT_VARIABLE: &str = "ISTHMUS_EXPLICIT_PROXY_PORT";
/// That port in new pods. Istio reserves it, so applications leave it free.
pub(crate) const EXPLICIT_PORT: u16 = 15004;

/// Istio's label of namespaces.
pub(crate) const ISTIO_INJECTION_LABEL: &str = "istio-injection";
/// Istio's label for the revision that injects.
pub const ISTIO_REVISION_LABEL: &str = "istio.io/rev";
/// Istio's label, earlier annotation, of single pods.
pub(crate) const ISTIO_INJECT: &str = "sidecar.istio.io/inject";
/// Istio's annotation that chooses between a native sidecar and an ordinary container.
pub(crate) const ISTIO_NATIVE_SIDECAR: &str = "sidecar.istio.io/nativeSidecar";
/// Istio's annotation that leaves probes as they are.
pub(crate) const ISTIO_REWRITE_PROBES: &str = "sidecar.istio.io/rewriteAppHTTPProbers";
/// Istio's annotation that overrides `enablePrometheusMerge`.
pub(crate) const ISTIO_MERGE_METRICS: &str = "prometheus.istio.io/merge-metrics";
/// Istio's annotation with a ProxyConfig, as YAML or JSON.
pub const ISTIO_PROXY_CONFIG: &str = "proxy.istio.io/config";
/// Istio's annotation that lets the application see the addresses of its clients.
pub(crate) const ISTIO_INTERCEPTION_MODE: &str = "sidecar.istio.io/interceptionMode";
/// Istio's annotation with volumes to add to the pod, as JSON.
pub(crate) const ISTIO_USER_VOLUME: &str = "sidecar.istio.io/userVolume";
/// Istio's annotation with volumes to mount in the sidecar, as JSON.
pub(crate) const ISTIO_USER_VOLUME_MOUNT: &str = "sidecar.istio.io/userVolumeMount";
/// The container of Istio's sidecar.
pub(crate) const ISTIO_SIDECAR_CONTAINER: &str = "istio-proxy";
/// The annotation that enables UDP capture.
pub(crate) const CAPTURE_UDP: &str = "isthmus.dev/capture-udp";
/// The annotation that disables DNS capture.
pub(crate) const CAPTURE_DNS: &str = "isthmus.dev/capture-dns";
/// Port of the sidecar's admin listener, also in Istio.
pub(crate) const ADMIN_PORT: u16 = 15020;
