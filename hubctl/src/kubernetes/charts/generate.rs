//! The generated files of the charts.

use std::path::PathBuf;

use schemars::generate::SchemaSettings;
use serde_json::{Map, json};

use super::*;
use crate::cli::IMAGE;
use crate::kubernetes::manifests::{Hub, JoinSecret, MANAGED_BY, all_crds, gateway_manager, tests::hub};
use crate::kubernetes::object::Object;
use crate::kubernetes::profile::{Autoscaling, EdgeGateway};
use crate::kubernetes::values::without_nulls;

const COMMAND: &str = "ISTHMUS_WRITE_DOCS=1 cargo test --workspace --lib charts";

pub(super) fn directory(chart: &str) -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../deploy/charts").join(chart)
}

/// As Helm labels it.
pub(super) fn for_helm(object: &Object) -> Value {
    let mut content = object.content.clone();
    content["metadata"]["labels"][MANAGED_BY.0] = json!("Helm");
    content
}

/// Whether a chart has it. Helm is told the namespace of its release, and the record is for `hubctl install`.
pub(super) fn is_in_chart(object: &Object) -> bool {
    let is_of_hubctl = ["Namespace isthmus-system", "Namespace isthmus-hub", "ConfigMap installation"];
    let is_key = object.resource.kind == "Secret" && object.name.ends_with("-tls");
    !is_of_hubctl.contains(&object.title().as_str()) && !is_key
}

pub(super) fn plain_member() -> Member {
    Member::new("the-cluster".parse().unwrap(), IMAGE.to_owned())
}

/// One of everything that a chart can have, by title. Names that begin with `the-` are replaced by the templates.
fn prototypes(objects: impl IntoIterator<Item = Object>) -> Map<String, Value> {
    objects.into_iter().filter(is_in_chart).map(|object| (object.title(), for_helm(&object))).collect()
}

fn member_prototypes() -> Map<String, Value> {
    let mut member = plain_member();
    member.gateways.replicas = 1;
    member.revisions.insert("the-revision".parse().unwrap(), IMAGE.to_owned());
    let join = JoinSecret { hub: Vec::new(), token: String::new(), ca_hash: String::new(), trust_domain: None };
    member.secrets_in = vec!["the-namespace".parse().unwrap()];
    let mut objects = [member.control_plane(Some(&join)).unwrap(), member.proxies().unwrap()].concat();
    // The objects of a revision differ from the default revision's objects only in their names.
    objects.retain(|object| {
        !object.resource.kind.ends_with("WebhookConfiguration") && !object.title().ends_with(" agent-the-revision")
    });
    member.profile.cni.enabled = true;
    member.profile.mesh_config.insert("key".to_owned(), json!("value"));
    member.profile.edge_gateways.push(EdgeGateway {
        name: "the-gateway".to_owned(),
        namespace: "the-namespace".parse().unwrap(),
        role: mesh::model::EdgeRole::Ingress,
        labels: [].into(),
        pods: Default::default(),
        autoscaling: Some(Autoscaling { min_replicas: 1, max_replicas: 1, metrics: None }),
        service: Default::default(),
        service_annotations: [].into(),
        host_ports: [].into(),
    });
    let mut all = prototypes(objects.into_iter().chain(member.profile_objects().unwrap()));
    for (suffix, beside_istio) in [("", false), (" beside Istio", true)] {
        let member = Member { beside_istio, ..member.clone() };
        let roles = member.record_and_roles().unwrap().into_iter();
        let for_users = roles.filter(|role| ["isthmus-view", "isthmus-edit"].contains(&role.name.as_str()));
        for object in member.webhooks().unwrap().into_iter().chain(for_users) {
            all.insert(object.title() + suffix, for_helm(&object));
        }
    }
    all.extend(prototypes(gateway_manager("the-namespace").unwrap()));
    member.settings.managed_gateways = true;
    for object in member.record_and_roles().unwrap() {
        if ["ClusterRole isthmus-agent", "ValidatingAdmissionPolicy isthmus-agent"].contains(&object.title().as_str()) {
            all.insert(object.title() + " with managed gateways", for_helm(&object));
        }
    }
    all
}

/// All versions of one of Istio's kinds have one schema, so only the first has it here.
fn crds() -> Value {
    let all = all_crds().into_iter().map(|crd| for_helm(&Object::new(&crd).unwrap()));
    let (mut istio, others): (Vec<_>, Vec<_>) =
        all.partition(|crd| crd["spec"]["group"].as_str().unwrap().ends_with(".istio.io"));
    for version in istio.iter_mut().flat_map(|crd| crd["spec"]["versions"].as_array_mut().unwrap().iter_mut().skip(1)) {
        version.as_object_mut().unwrap().remove("schema");
    }
    json!({"istio": istio, "others": others})
}

/// A misspelt key is an error, and each key that the defaults have is documented with its value.
fn schema<T: JsonSchema>(defaults: &Value) -> Value {
    fn complete(schema: &mut Value, defaults: &Value) {
        let Some(members) = schema.as_object_mut() else { return };
        members.remove("format");
        members.remove("default");
        if members.contains_key("properties") {
            members.insert("additionalProperties".to_owned(), json!(false));
        }
        let properties = members.get_mut("properties").and_then(Value::as_object_mut).into_iter().flatten();
        for (name, property) in properties {
            complete(property, &defaults[name]);
            if !defaults[name].is_null() && !defaults[name].is_object() {
                property["default"] = defaults[name].clone();
            }
        }
        members.get_mut("items").into_iter().for_each(|items| complete(items, &Value::Null));
        if let Some(required) = members.get_mut("required").and_then(Value::as_array_mut) {
            required.retain(|name| defaults[name.as_str().unwrap()].is_null());
        }
    }
    let settings = SchemaSettings::draft07().for_deserialize().with(|settings| settings.inline_subschemas = true);
    let mut schema = settings.into_generator().into_root_schema_for::<T>().to_value();
    complete(&mut schema, defaults);
    schema
}

/// The files of one chart; `required` are the values without a default.
fn files<T: JsonSchema + Serialize>(
    chart: &str,
    about: &str,
    values: &T,
    required: &[&str],
) -> Vec<(&'static str, String)> {
    let mut defaults = without_nulls(values).unwrap();
    defaults.as_object_mut().unwrap().retain(|key, _| !required.contains(&key.as_str()));
    // The templates must see whether it is omitted.
    defaults.as_object_mut().unwrap().shift_remove("managedGateways");
    let mut schema = schema::<T>(&defaults);
    // Pods are described once, and configuration files have their own reference.
    let mut keys = settings::keys_of_schema(&schema);
    keys.retain(|key| !key.path.to_lowercase().contains("pods.") && !key.path.starts_with("config."));
    // Helm adds it to the values of a subchart.
    schema["properties"]["global"] = json!({"type": "object"});
    let version = env!("CARGO_PKG_VERSION");
    let description = json!({"apiVersion": "v2", "name": chart, "description": about, "type": "application",
        "version": version, "appVersion": version, "kubeVersion": ">=1.29.0-0"});
    let readme = format!(
        "# {chart}\n\n{about}. See [Install with Helm](../../../docs/install/helm.md).\n\n{}\nThis file is \
         generated from the values schema. To regenerate it, run `{COMMAND}`.\n",
        settings::table(&keys)
    );
    vec![
        ("Chart.yaml", yaml(&description)),
        ("values.yaml", format!("# README.md describes all values.\n{}", yaml(&defaults))),
        ("values.schema.json", format!("{schema:#}\n")),
        ("README.md", readme),
    ]
}

fn yaml(value: &impl Serialize) -> String {
    format!("# Generated file. To regenerate it, run `{COMMAND}`.\n{}", serde_saphyr::to_string(value).unwrap())
}

#[test]
fn the_generated_files_of_the_charts_are_current() {
    let about = "A member cluster of an Isthmus mesh: agent, east-west gateways and DNS shim";
    let mut of_member = files("isthmus", about, &ClusterValues::of(&plain_member()), &["cluster"]);
    of_member.extend([("files/objects.yaml", yaml(&member_prototypes())), ("files/crds.yaml", yaml(&crds()))]);

    let mut hub = Hub { mesh_id: "the-mesh".parse().unwrap(), image: IMAGE.to_owned(), ..hub(2) };
    let mut of_hub =
        files("isthmus-hub", "The hub of an Isthmus mesh", &HubValues::for_helm(&hub, None), &["meshId", "nodes"]);
    let mut objects = prototypes(hub.objects().unwrap());
    hub.voters.truncate(1);
    objects.extend(prototypes(hub.objects().unwrap()));
    objects.remove("Service hub-2");
    of_hub.push(("files/objects.yaml", yaml(&objects)));
    let shared = std::fs::read_to_string(directory("isthmus").join("templates/_shared.tpl")).unwrap();
    of_hub.push(("templates/_shared.tpl", shared));

    for (chart, files) in [("isthmus", of_member), ("isthmus-hub", of_hub)] {
        for (name, text) in files {
            let path = directory(chart).join(name);
            if std::env::var_os("ISTHMUS_WRITE_DOCS").is_some() {
                std::fs::write(&path, &text).unwrap();
            }
            let is_current = std::fs::read_to_string(&path).is_ok_and(|stored| stored == text);
            assert!(is_current, "{chart}/{name} is outdated; regenerate it with {COMMAND}");
        }
    }
}
