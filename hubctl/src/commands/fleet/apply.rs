//! `fleet apply` and `fleet delete`: everything is read, checked and analyzed before the first object changes.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use anyhow::Result;
use config::Finding;
use config::analyze::ClusterManifests;
use federation_crds::Manifest;
use fleet::kind::KindCluster;
use fleet::manifests::{self as directory, Applied, SliceChanges};
use fleet::plan::ClusterPlan;
use fleet::{Fleet, NetworkMode};
use hint::Hint;
use mesh::CollectTree as _;
use serde_json::Value;

use super::acknowledge::{self, Expectations, Expected};
use super::kubectl;
use crate::cli::{Apply, Manifests};
use crate::context::Context;
use crate::findings;
use crate::installation::Installation;
use crate::manifests::{self, SourceText};
use crate::output::{self, Table, note};

/// Applies. Findings are warnings, as with `kubectl apply` and `istioctl analyze`; with `--strict` an error rejects the manifests.
pub(super) async fn apply(context: &Context, options: &Apply) -> Result<u8> {
    let fleet = context.fleet()?;
    let cluster = fleet.cluster(&options.manifests.cluster)?;
    let texts = manifests::read(&options.manifests.file)?;
    let mut parsed = manifests::parse(&texts)?;
    let objects = objects(&texts)?;
    let slices = slices_after(&fleet, cluster, &objects);
    let generated: Vec<String> = slices.wanted.iter().map(Value::to_string).collect();
    let generated = SourceText { source: "the generated EndpointSlices".to_owned(), text: generated.join("\n---\n") };
    if !slices.wanted.is_empty() {
        parsed.extend(manifests::parse(&[generated])?);
    }
    let installation = Context::clusters_of(&fleet).await?;
    let found = new_findings(&installation, cluster, &parsed).await?;
    if !found.is_empty() {
        note(findings::render(found.iter().map(|finding| (&cluster.name, finding)), false).trim_end());
    }
    if options.strict && findings::has_error(&found) {
        return Err(Hint::error("nothing was applied: analysis found errors", "fix the errors, or omit --strict"));
    }
    let (applied, expected) = match fleet.plan().ground {
        NetworkMode::Kind => kubectl::apply(&KindCluster::of(&fleet, cluster.name.as_str()), &objects).await?,
        _ => with_slices(&fleet.layout.manifests(cluster.name.as_str()), &slices, |path| write_files(path, &objects))?,
    };
    for service in slices.unmatched.iter().filter(|service| applied.iter().any(|row| row.object == **service)) {
        note(&format!(
            "warning: {service} has no endpoints: no workload in its namespace matches its selector and target ports\n\
             hint: compare spec.selector and spec.ports[].targetPort with the labels and ports in the fleet file"
        ));
    }
    print(context, &applied)?;
    if !options.no_wait {
        acknowledge::wait(installation.cluster(cluster.name.as_str())?, &expected).await?;
    }
    Ok(0)
}

/// Deletes objects, which are identified by kind, namespace and name only.
pub(super) async fn delete(context: &Context, options: &Manifests) -> Result<u8> {
    let fleet = context.fleet()?;
    let cluster = fleet.cluster(&options.cluster)?;
    let objects = objects(&manifests::read(&options.file)?)?;
    let (deleted, expected) = match fleet.plan().ground {
        NetworkMode::Kind => kubectl::delete(&KindCluster::of(&fleet, cluster.name.as_str()), &objects).await?,
        _ => {
            let path = fleet.layout.manifests(cluster.name.as_str());
            let removed = remove_files(&path, &objects)?;
            with_slices(&path, &slices_after(&fleet, cluster, &[]), |_| Ok(removed))?
        }
    };
    print(context, &deleted)?;
    acknowledge::wait(Context::clusters_of(&fleet).await?.cluster(&options.cluster)?, &expected).await?;
    Ok(0)
}

/// The EndpointSlices of Services with a selector, once `applied` is in the directory. Kubernetes writes its own.
fn slices_after(fleet: &Fleet, cluster: &ClusterPlan, applied: &[Value]) -> SliceChanges {
    if fleet.plan().ground == NetworkMode::Kind {
        return SliceChanges::default();
    }
    let present = directory::read_directory(&fleet.layout.manifests(cluster.name.as_str()));
    let all = present.into_iter().chain(applied.iter().cloned());
    let by_name: BTreeMap<String, Value> = all.map(|object| (directory::describe(&object), object)).collect_tree();
    directory::selected_slices(cluster, &by_name.into_values().collect::<Vec<_>>())
}

/// Makes a change between adding and removing slices, so that a Service is never without endpoints.
fn with_slices(
    path: &Path,
    slices: &SliceChanges,
    change: impl FnOnce(&Path) -> Result<(Vec<Applied>, Expectations)>,
) -> Result<(Vec<Applied>, Expectations)> {
    let (_, mut expected) = write_files(path, &slices.wanted)?;
    let (applied, of_change) = change(path)?;
    expected.extend(of_change);
    expected.extend(remove_files(path, &slices.obsolete)?.1);
    Ok((applied, expected))
}

fn write_files(path: &Path, objects: &[Value]) -> Result<(Vec<Applied>, Expectations)> {
    let applied = directory::apply(path, objects)?;
    let files = objects.iter().map(directory::file_name).collect::<Result<BTreeSet<_>>>()?;
    Ok((applied, files.into_iter().map(|file| (file.clone(), Expected::of_file(&path.join(&file)))).collect_tree()))
}

fn remove_files(path: &Path, objects: &[Value]) -> Result<(Vec<Applied>, Expectations)> {
    let gone = objects.iter().map(|object| Ok((directory::file_name(object)?, Expected::Gone)));
    Ok((directory::delete(path, objects)?, gone.collect::<Result<_>>()?))
}

fn objects(texts: &[SourceText]) -> Result<Vec<Value>> {
    let mut objects = Vec::new();
    for text in texts {
        objects.extend(directory::documents(&text.source, &text.text)?);
    }
    if objects.is_empty() {
        return Err(Hint::error(
            "the files contain no object that configures the mesh",
            "a manifest needs apiVersion: and kind:",
        ));
    }
    Ok(objects)
}

/// The findings that the new objects cause in the cluster: about themselves, and newly about other objects.
async fn new_findings(installation: &Installation, cluster: &ClusterPlan, parsed: &[Manifest]) -> Result<Vec<Finding>> {
    let of =
        |clusters: Vec<ClusterManifests>| findings::of_clusters(&clusters).remove(&cluster.name).unwrap_or_default();
    let before: BTreeSet<Finding> =
        of(installation.manifests(&[], Some(&cluster.name)).await?).into_iter().collect_tree();
    let applied: BTreeSet<String> = parsed.iter().map(|manifest| manifest.key().to_string()).collect_tree();
    let mut found = of(installation.manifests(parsed, Some(&cluster.name)).await?);
    found.retain(|finding| applied.contains(&finding.object.to_string()) || !before.contains(finding));
    Ok(found)
}

fn print(context: &Context, applied: &[Applied]) -> Result<()> {
    let mut table = Table::new(&["OBJECT", "ACTION"]);
    for row in applied {
        table.row([row.object.clone(), row.action.to_owned()]);
    }
    output::print(context.output, &table, &applied)
}
