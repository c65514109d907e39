//! The part of the agent's admission policy that describes the objects of a Gateway, in CEL.
//!
//! It lists what is allowed, so that a new field of Kubernetes is forbidden until it is added here. A field that an update
//! leaves unchanged always passes, because somebody else may have set it.

use serde_json::{Value, json};

use super::parts::OF_GATEWAYS;
use crate::kubernetes::settings::{MemberSettings, OWN_NAMESPACES};

/// The groups and resources that the agent writes only for Gateways.
pub(super) const RESOURCES: [(&str, &str); 4] = [
    ("apps", "deployments"),
    ("", "serviceaccounts"),
    ("autoscaling", "horizontalpodautoscalers"),
    ("policy", "poddisruptionbudgets"),
];
/// The fields that can have any value. The API server adds some of them.
const FREE_IN_POD: [&str; 12] = [
    "affinity",
    "dnsConfig",
    "dnsPolicy",
    "enableServiceLinks",
    "imagePullSecrets",
    "nodeSelector",
    "restartPolicy",
    "schedulerName",
    "serviceAccount",
    "terminationGracePeriodSeconds",
    "tolerations",
    "topologySpreadConstraints",
];
const FREE_IN_CONTAINER: [&str; 3] = ["imagePullPolicy", "resources", "terminationMessagePolicy"];

/// Helm replaces the first two.
pub(super) fn variables(image: &str, settings: &MemberSettings) -> Vec<Value> {
    let old_container = "dyn(variables.oldContainers.filter(it, it.name == 'isthmus-gateway')[?0].orValue({}))";
    let all = [
        ("image", json!(image).to_string()),
        ("namespaces", format!("dyn({})", json!(settings.managed_gateways_in))),
        ("old", "oldObject == null ? dyn({}) : dyn(oldObject)".to_owned()),
        ("pod", "dyn(object).spec.template.spec".to_owned()),
        ("oldPod", "dyn(variables.old.?spec.template.spec.orValue({}))".to_owned()),
        ("oldContainers", "dyn(variables.oldPod.?containers.orValue([]))".to_owned()),
        ("oldContainer", old_container.to_owned()),
    ];
    all.map(|(name, expression)| json!({"name": name, "expression": expression})).into()
}

/// `of_imports` is the expression for the agent's other writes.
pub(super) fn validations(of_imports: &str) -> Vec<Value> {
    let (container, volumes) = injection::gateway_container(&injection::Options::new(""));
    let of = |resource: &str, shape: &str| {
        format!("object == null || request.resource.resource != '{resource}' || ({shape})")
    };
    let selects_gateways =
        |labels: &str| format!("dyn(object).spec.{labels}[?'{}'].hasValue()", config::gateway_api::MANAGED_LABEL);
    let service = format!(
        "size(dyn(object).spec.?externalIPs.orValue([])) == 0 && dyn(object).spec.type != 'ExternalName' && {}",
        selects_gateways("?selector")
    );
    let target =
        "[dyn(object).spec.scaleTargetRef].all(it, it.kind == 'Deployment' && it.name == object.metadata.name)";
    let all = [
        (
            "it does not belong to a Gateway of an allowed namespace",
            format!("({of_imports}) || ({} && ({}))", is_of_a_gateway(), of("services", &service)),
        ),
        ("its image is not the installed image", of("deployments", &each_new_container(IMAGE))),
        (
            "its container differs from a gateway's",
            of("deployments", &each_new_container(&container_shape(&container))),
        ),
        ("its pod differs from a gateway's", of("deployments", &pod_shape(&volumes))),
        ("its pod has other metadata than a gateway's", of("deployments", &pod_metadata())),
        ("it differs from a gateway's service account", of("serviceaccounts", &account_shape())),
        ("it scales another workload", of("horizontalpodautoscalers", target)),
        ("it selects other pods", of("deployments", &selects_gateways("?selector.matchLabels"))),
        ("it protects other pods", of("poddisruptionbudgets", &selects_gateways("?selector.matchLabels"))),
    ];
    let validation = |(why, expression): (&str, String)| {
        let message =
            format!("the agent may write only the objects of imports, and unprivileged objects of Gateways: {why}");
        json!({"expression": expression, "message": message, "reason": "Forbidden"})
    };
    all.map(validation).into()
}

fn is_of_a_gateway() -> String {
    let (label, value) = OF_GATEWAYS;
    let is_marked = |it: &str| {
        format!(
            "({it} == null || ({it}.metadata.?labels[?'{label}'].orValue('') == '{value}' \
             && dyn({it}).metadata.?ownerReferences.orValue([]).exists(it, it.kind == 'Gateway')))"
        )
    };
    let conditions = [
        "request.resource.resource != 'endpointslices'".to_owned(),
        is_marked("oldObject"),
        is_marked("object"),
        format!("!(request.namespace in {})", json!(OWN_NAMESPACES)),
        "(size(variables.namespaces) == 0 || request.namespace in variables.namespaces)".to_owned(),
    ];
    conditions.join(" && ")
}

/// Other admission controllers may add the digest.
const IMAGE: &str = "container.image == variables.image || container.image.startsWith(variables.image + '@') \
    || container.image == variables.oldContainer.?image.orValue('')";

/// A CEL rule that allows only one lifecycle hook: a `sleep` before the container stops, for as long as the load
/// balancer needs.
const SLEEPS_BEFORE_STOP: &str = "size(value) == 1 && size(value.preStop) == 1 && size(value.preStop.exec.command) == 2 \
    && value.preStop.exec.command[0] == 'sleep' && value.preStop.exec.command[1].matches('^[0-9]{1,3}$')";

fn each_new_container(shape: &str) -> String {
    format!("variables.pod.containers.all(container, container in variables.oldContainers || ({shape}))")
}

fn container_shape(template: &Value) -> String {
    let mut names = column(&template["env"], "name");
    names.push(json!(injection::DRAIN_VARIABLE));
    let variable = format!("it.name in {} && (!has(it.valueFrom) || has(it.valueFrom.fieldRef))", json!(names));
    // A volume on any other path could replace the binary or a library.
    let mount = format!("it.mountPath in {}", json!(column(&template["volumeMounts"], "mountPath")));
    let mut security = template["securityContext"].clone();
    if let Some(fields) = security.as_object_mut() {
        fields.retain(|field, _| !["runAsUser", "runAsGroup"].contains(&field.as_str()));
    }
    let same = |field: &'static str| (field, format!("value == {}", literal(&template[field])));
    let each = |field: &'static str, shape: &str| {
        (field, format!("value.all(it, ({shape}) || it in variables.oldContainer.?{field}.orValue([]))"))
    };
    let rules = [
        same("name"),
        same("command"),
        same("args"),
        ("lifecycle", SLEEPS_BEFORE_STOP.to_owned()),
        ("securityContext", format!("value == {}", literal(&security))),
        ("terminationMessagePath", "value == '/dev/termination-log'".to_owned()),
        ("readinessProbe", "has(value.httpGet) && !has(value.httpGet.host)".to_owned()),
        each("env", &variable),
        each("volumeMounts", &mount),
        each("ports", "!has(it.hostPort)"),
    ];
    let fields = only("container", "variables.oldContainer", &[&FREE_IN_CONTAINER[..], &["image"]].concat(), &rules);
    format!("has(container.command) && has(container.securityContext) && {fields}")
}

fn pod_shape(volumes: &[Value]) -> String {
    let source = format!(
        "has(source.downwardAPI) || source.?configMap.name.orValue('') == '{}' \
         || source.?serviceAccountToken.?audience.orValue('') == 'isthmus'",
        injection::PROXY_CONFIG_MAP
    );
    let volumes = format!(
        "value.all(it, it in variables.oldPod.?volumes.orValue([]) || (it.name in {} \
         && (has(it.emptyDir) || (has(it.projected) && it.projected.sources.all(source, {source})))))",
        json!(column(&json!(volumes), "name"))
    );
    let security = [
        ("sysctls", "value.all(it, it.name == 'net.ipv4.ip_unprivileged_port_start')".to_owned()),
        ("seccompProfile", "value.type == 'RuntimeDefault'".to_owned()),
    ];
    let rules = [
        ("volumes", volumes),
        ("securityContext", only("variables.pod.securityContext", "dyn({})", &["fsGroup", "runAsNonRoot"], &security)),
    ];
    let checked_elsewhere = ["automountServiceAccountToken", "containers", "serviceAccountName"];
    format!(
        "variables.pod.?serviceAccountName.orValue('') == object.metadata.name \
         && variables.pod.?automountServiceAccountToken.orValue(true) == false && {}",
        only("variables.pod", "variables.oldPod", &[&FREE_IN_POD[..], &checked_elsewhere].concat(), &rules)
    )
}

/// An injector would add a container of its choice.
fn pod_metadata() -> String {
    format!(
        "dyn(object).spec.template.metadata.labels[?'sidecar.istio.io/inject'].orValue('') == 'false' && {}",
        has_harmless_annotations("spec.template.metadata")
    )
}

fn account_shape() -> String {
    let no_token = ("automountServiceAccountToken", "value == false".to_owned());
    let fields = only("dyn(object)", "variables.old", &["apiVersion", "kind", "metadata"], &[no_token]);
    format!("{fields} && {}", has_harmless_annotations("metadata"))
}

fn has_harmless_annotations(metadata: &str) -> String {
    let domains = json!([&injection::HARMLESS_ANNOTATION_DOMAINS[..], &["gateway.isthmus.dev"]].concat());
    format!(
        "[dyn(object).{metadata}.?annotations.orValue({{}})].all(added, added.all(key, !key.contains('/') \
         || key.split('/')[0] in {domains} || added[?key] == variables.old.?{metadata}.?annotations[?key]))"
    )
}

/// Each field of `new` is free, is as in `old`, or passes its rule, which calls it `value`.
fn only(new: &str, old: &str, free: &[&str], rules: &[(&str, String)]) -> String {
    let rules = rules.iter().map(|(field, rule)| format!(" || (key == '{field}' && ({rule}))"));
    format!(
        "{new}.all(key, [{new}[key]].all(value, key in {} || (key in {old} && {old}[key] == value){}))",
        json!(free),
        String::from_iter(rules)
    )
}

/// Kubernetes allows values of different types in one map only with `dyn`.
fn literal(value: &Value) -> String {
    let Some(members) = value.as_object() else { return value.to_string() };
    let members: Vec<_> = members.iter().map(|(key, value)| format!("'{key}': dyn({})", literal(value))).collect();
    format!("{{{}}}", members.join(", "))
}

fn column(list: &Value, field: &str) -> Vec<Value> {
    list.as_array().into_iter().flatten().map(|entry| entry[field].clone()).collect()
}
