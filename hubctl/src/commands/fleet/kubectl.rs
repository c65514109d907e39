//! Changes the objects of a cluster of kind. The API server tries all changes first, so that it takes all or none.

use anyhow::{Result, ensure};
use federation_crds::parse_untyped;
use fleet::kind::KindCluster;
use fleet::manifests::{Applied, describe};
use mesh::CollectTree as _;
use serde_json::Value;

use super::acknowledge::{Expectations, Expected};

/// The agent reads only some objects of these kinds, so it cannot be waited for.
const READ_ON_DEMAND: [&str; 3] = ["Secret", "ConfigMap", "ServiceImport"];

pub(super) async fn apply(cluster: &KindCluster, objects: &[Value]) -> Result<(Vec<Applied>, Expectations)> {
    let tried = cluster.with_objects(&["apply", "--dry-run=server"], objects).await?;
    let action = |line: &str| {
        ["created", "configured", "unchanged"].into_iter().find(|word| line.split(' ').nth(1) == Some(word))
    };
    let actions = tried.lines().filter_map(action).zip(objects);
    let applied: Vec<_> = actions.map(|(action, object)| Applied { object: describe(object), action }).collect();
    ensure!(applied.len() == objects.len(), "kubectl did not report a result for each object:\n{tried}");
    let stored = parse_untyped(&cluster.with_objects(&["apply", "--output=json"], objects).await?, "kubectl")?;
    let generation = |object: &Value| Expected::Generation(object["metadata"]["generation"].as_i64().unwrap_or(0));
    Ok((applied, expectations(&stored, generation)))
}

pub(super) async fn delete(cluster: &KindCluster, objects: &[Value]) -> Result<(Vec<Applied>, Expectations)> {
    cluster.with_objects(&["delete", "--dry-run=server"], objects).await?;
    cluster.with_objects(&["delete"], objects).await?;
    let deleted = objects.iter().map(|object| Applied { object: describe(object), action: "deleted" });
    Ok((deleted.collect(), expectations(objects, |_| Expected::Gone)))
}

/// By the agent's names for the objects, `Kind namespace/name`.
fn expectations(objects: &[Value], expected: impl Fn(&Value) -> Expected) -> Expectations {
    let watched = objects.iter().filter(|object| READ_ON_DEMAND.iter().all(|kind| object["kind"] != *kind));
    watched.map(|object| (describe(object).replacen('/', " ", 1), expected(object))).collect_tree()
}
