//! `hubctl bug-report`: what helps to understand a failure, in one archive that can be given away.
//!
//! **Invariant:** of each object, only the fields in [`fields`] are copied. Logs and pages come only from the programs of
//! Isthmus, and no page shows the configuration, whose headers and conditions can hold credentials.

mod fields;
mod listed;

use std::collections::BTreeSet;
use std::fs::OpenOptions;
use std::path::{Path, PathBuf};

use admin_api::Route as _;
use admin_api::agent::{GetClients, GetExports, GetImports, GetSource};
use anyhow::{Context as _, Result};
use federation_crds::Kind;
use federation_crds::descriptor::ApiOwner;
use flate2::Compression;
use flate2::write::GzEncoder;
use hint::Hint;
use k8s_openapi::api::apps::v1::{DaemonSet, Deployment, StatefulSet};
use k8s_openapi::api::core::v1::{ConfigMap, Event, Node, PersistentVolumeClaim, Pod, Secret, Service};
use kube::api::{Api, ListParams, LogParams};
use kube::{Client, ResourceExt as _};
use mesh::CollectTree as _;
use mesh::model::{Namespace, SYSTEM_NAMESPACE};
use serde_json::{Value, json};

use crate::cli::BugReport;
use crate::kubernetes::client::{connect, explain};
use crate::kubernetes::manifests::{CNI_NAMESPACE, EDGE_ROLE_LABEL, HUB_NAMESPACE, all_crds};
use crate::kubernetes::pod_admin;
use crate::kubernetes::removal::objects_of;
use crate::output::note;
use listed::{Field, copy};

/// Number of lines collected from the end of each log.
const LOG_LINES: i64 = 20_000;
/// The start of the name of each container that runs a program of Isthmus.
const CONTAINER_PREFIX: &str = "isthmus-";
/// Pages of every program, and those of the agent. Its snapshot has keys of gateways and is not among them.
const PAGES: [&str; 2] = ["/readyz", "/metrics"];
const AGENT_PAGES: [&str; 4] = [GetSource::PATH, GetExports::PATH, GetImports::PATH, GetClients::PATH];

pub(super) async fn run(options: BugReport) -> Result<u8> {
    let client = connect(&options.context).await?;
    let mut sidecars = Vec::new();
    for selected in &options.sidecars {
        sidecars.extend(pods_with_sidecars(&client, selected).await?);
    }
    let mut report = collect(&client).await?;
    add_gateways(&client, &mut report).await;
    add_proxies(&client, "sidecars", Ok(sidecars), &mut report).await;
    let path = options.file.unwrap_or_else(|| default_path(&options.context));
    write(&path, &report).with_context(|| format!("{} cannot be written", path.display()))?;
    note(&format!(
        "wrote {} with {} files, without the values of Secrets, environment variables or annotations, and without your \
         mesh configuration\nhint: review the logs before you share it, because they have the URLs of requests",
        path.display(),
        report.files.len()
    ));
    Ok(0)
}

fn default_path(context: &str) -> PathBuf {
    let plain = |c: char| if c.is_ascii_alphanumeric() || c == '-' { c } else { '_' };
    PathBuf::from(format!("isthmus-{}.tar.gz", context.chars().map(plain).collect::<String>()))
}

/// The files of the archive.
#[derive(Debug, Default)]
struct Report {
    files: Vec<(String, Vec<u8>)>,
}

impl Report {
    fn add(&mut self, name: impl Into<String>, content: impl Into<Vec<u8>>) {
        self.files.push((name.into(), content.into()));
    }

    /// Adds the listed fields of objects.
    fn add_objects<K: serde::Serialize>(&mut self, name: &str, objects: kube::Result<Vec<K>>, fields: &[Field]) {
        self.add_in_form(name, objects, |object| copy(object, fields));
    }

    /// Adds objects, or why there are none: half a report is better than none.
    fn add_in_form<K: serde::Serialize>(
        &mut self,
        name: &str,
        objects: kube::Result<Vec<K>>,
        form: impl Fn(&Value) -> Value,
    ) {
        let content = match objects {
            Ok(objects) => {
                let values = objects.iter().filter_map(|object| serde_json::to_value(object).ok());
                serde_json::to_vec_pretty(&values.map(|object| form(&object)).collect::<Vec<_>>()).unwrap_or_default()
            }
            Err(error) => format!("{:#}\n", explain(error)).into_bytes(),
        };
        self.add(format!("{name}.json"), content);
    }
}

async fn collect(client: &Client) -> Result<Report> {
    let mut report = Report::default();
    let server = client.apiserver_version().await.map_err(explain)?;
    let version = json!({"hubctl": env!("CARGO_PKG_VERSION"), "kubernetes": server.git_version});
    report.add("version.json", serde_json::to_vec_pretty(&version)?);

    let all = ListParams::default();
    for (directory, namespace) in [("", SYSTEM_NAMESPACE), ("hub/", HUB_NAMESPACE), ("cni/", CNI_NAMESPACE)] {
        add_namespace(client, directory, namespace, &mut report).await;
        for pod in Api::<Pod>::namespaced(client.clone(), namespace).list(&all).await.map_err(explain)? {
            add_pod(client, "", &pod, &mut report).await;
        }
    }

    let nodes: Api<Node> = Api::all(client.clone());
    report.add_objects("nodes", nodes.list(&all).await.map(|list| list.items), fields::NODE);
    add_custom_objects(client, &mut report).await;
    Ok(report)
}

/// The objects in a namespace of Isthmus.
async fn add_namespace(client: &Client, directory: &str, namespace: &str, report: &mut Report) {
    macro_rules! list {
        ($kind:ty) => {
            Api::<$kind>::namespaced(client.clone(), namespace).list(&ListParams::default()).await.map(|it| it.items)
        };
    }
    let file = |name: &str| [directory, name].concat();

    report.add_objects(&file("pods"), list!(Pod), fields::POD);
    report.add_objects(&file("deployments"), list!(Deployment), fields::WORKLOAD);
    report.add_objects(&file("statefulsets"), list!(StatefulSet), fields::WORKLOAD);
    report.add_objects(&file("daemonsets"), list!(DaemonSet), fields::WORKLOAD);
    report.add_objects(&file("services"), list!(Service), fields::SERVICE);
    report.add_in_form(&file("configmaps"), list!(ConfigMap), fields::config_map);
    report.add_objects(&file("volume-claims"), list!(PersistentVolumeClaim), fields::VOLUME_CLAIM);
    report.add_objects(&file("events"), list!(Event), fields::EVENT);
    report.add_objects(&file("secrets"), list!(Secret), fields::SECRET);
}

/// What the agent says about each object that it reads.
async fn add_custom_objects(client: &Client, report: &mut Report) {
    let read = Kind::ALL.iter().map(|kind| kind.descriptor()).filter(|it| it.api.owner != ApiOwner::Kubernetes);
    let installed = all_crds().into_iter().filter_map(|crd| crd.metadata.name);
    for name in read.map(|it| it.definition_name()).chain(installed).collect_tree::<BTreeSet<_>>() {
        let file = format!("objects/{name}");
        match objects_of(client, &name, &ListParams::default()).await {
            Ok(found) => {
                report.add_objects(
                    &file,
                    Ok(found.map(|(_, objects)| objects).unwrap_or_default()),
                    fields::USER_OBJECT,
                );
            }
            Err(error) => report.add(format!("{file}.json"), format!("{error:#}\n")),
        }
    }
}

/// Ingress and egress gateways, in all namespaces.
async fn add_gateways(client: &Client, report: &mut Report) {
    let labelled = ListParams::default().labels(EDGE_ROLE_LABEL);
    let deployments = Api::<Deployment>::all(client.clone()).list(&labelled).await;
    report.add_objects("gateways/deployments", deployments.map(|list| list.items), fields::USER_OBJECT);
    let services = Api::<Service>::all(client.clone()).list(&labelled).await;
    report.add_objects("gateways/services", services.map(|list| list.items), fields::SERVICE);
    let pods = Api::<Pod>::all(client.clone()).list(&labelled).await;
    add_proxies(client, "gateways", pods.map(|list| list.items), report).await;
}

/// `selected` is `<namespace>` or `<namespace>/<pod>`.
async fn pods_with_sidecars(client: &Client, selected: &str) -> Result<Vec<Pod>> {
    let (namespace, name) =
        selected.split_once('/').map_or((selected, None), |(namespace, name)| (namespace, Some(name)));
    let namespace = Namespace::new(namespace).context("--sidecars")?;
    let api = Api::<Pod>::namespaced(client.clone(), namespace.as_str());
    let mut pods = api.list(&ListParams::default()).await.map_err(explain)?.items;
    pods.retain(|pod| injection::has_sidecar(pod) && name.is_none_or(|name| pod.name_any() == name));
    if pods.is_empty() {
        return Err(Hint::error(
            format!("--sidecars: no pod with a sidecar matches {selected:?}"),
            "`hubctl proxy-status` lists them",
        ));
    }
    Ok(pods)
}

/// Pods in the namespaces of users.
async fn add_proxies(client: &Client, directory: &str, pods: kube::Result<Vec<Pod>>, report: &mut Report) {
    for pod in pods.iter().flatten() {
        add_pod(client, &format!("{directory}/{}/", pod.namespace().unwrap_or_default()), pod, report).await;
    }
    report.add_objects(&format!("{directory}/pods"), pods, fields::USER_OBJECT);
}

/// The logs and pages of the programs of Isthmus in a pod. Other containers may log credentials.
async fn add_pod(client: &Client, directory: &str, pod: &Pod, report: &mut Report) {
    let all = pod.spec.iter().flat_map(|spec| spec.init_containers.iter().flatten().chain(&spec.containers));
    let containers: Vec<&str> = all.map(|it| it.name.as_str()).filter(|it| it.starts_with(CONTAINER_PREFIX)).collect();
    if containers.is_empty() {
        return;
    }

    let name = pod.name_any();
    let pods: Api<Pod> = Api::namespaced(client.clone(), &pod.namespace().unwrap_or_default());
    for container in &containers {
        for (previous, suffix) in [(false, ""), (true, ".previous")] {
            let parameters = LogParams {
                container: Some((*container).to_owned()),
                previous,
                tail_lines: Some(LOG_LINES),
                ..LogParams::default()
            };
            // Most containers have no run before the present one.
            if let Ok(log) = pods.logs(&name, &parameters).await {
                report.add(format!("{directory}logs/{name}.{container}{suffix}.log"), log);
            }
        }
    }

    let agent_pages = if containers.contains(&"isthmus-agent") { AGENT_PAGES.as_slice() } else { &[] };
    for page in PAGES.iter().chain(agent_pages) {
        let response = pod_admin::get_page(client, pod, page).await;
        let content = response.map_or_else(|error| format!("{error:#}\n").into_bytes(), |(_, body)| body.to_vec());
        report.add(format!("{directory}pages/{name}/{}", page.trim_start_matches('/').replace('/', "-")), content);
    }
}

/// For its owner only: logs name hosts and addresses.
fn write(path: &Path, report: &Report) -> Result<()> {
    let file = identity::files::open_private(path, OpenOptions::new().write(true).create(true).truncate(true))?;
    let mut archive = tar::Builder::new(GzEncoder::new(file, Compression::default()));
    for (name, content) in &report.files {
        let mut header = tar::Header::new_gnu();
        header.set_size(content.len() as u64);
        header.set_mode(0o644);
        archive.append_data(&mut header, format!("isthmus/{name}"), content.as_slice())?;
    }
    archive.into_inner()?.finish()?.sync_all()?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::io::Read as _;

    use super::*;

    #[test]
    fn the_archive_has_every_file() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("report.tar.gz");
        let mut report = Report::default();
        report.add("version.json", "{}");
        report.add(format!("logs/{}.log", "a".repeat(150)), "line\n");
        write(&path, &report).unwrap();
        let file = std::fs::File::open(&path).unwrap();
        let mut archive = tar::Archive::new(flate2::read::GzDecoder::new(file));
        let mut found = Vec::new();
        for entry in archive.entries().unwrap() {
            let mut entry = entry.unwrap();
            let name = entry.path().unwrap().to_string_lossy().into_owned();
            let mut content = String::new();
            entry.read_to_string(&mut content).unwrap();
            found.push((name.len(), content));
        }
        assert_eq!(found, [(20, "{}".to_owned()), (167, "line\n".to_owned())]);
    }
}
