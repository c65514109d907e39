//! `hubctl analyze`: what is wrong with a configuration as a whole, before or after it is applied.

mod from_istio;
mod imports;
mod snapshot;

use anyhow::Result;
use config::analyze::ClusterManifests;
use federation_crds::{Purpose, Reading};
use hint::Hint;
use mesh::model::ClusterName;

use crate::cli::Analyze;
use crate::context::Context;
use crate::findings;
use crate::manifests;
use crate::output::{self, note};

/// Exit code 1 if there is an error among the findings, or if an object is rejected. The others are analyzed all the same.
pub(super) async fn run(context: &Context, options: &Analyze) -> Result<u8> {
    if options.from_istio {
        return from_istio::run(context, options.namespace.as_deref()).await;
    }
    let mut read = manifests::parse_each(&manifests::read(&options.files)?, Purpose::Analyze);
    let refused = std::mem::take(&mut read.errors);
    read.rejected.iter().filter_map(config::analyze::substituted).for_each(|effect| note(&effect.to_string()));
    if read.manifests.is_empty() && !refused.is_empty() {
        return Err(manifests::refusal(&refused));
    }
    if read.manifests.is_empty() && read.others.is_empty() && !options.files.is_empty() {
        let hint = "a manifest needs apiVersion: and kind:; if the input came from a command, check whether that \
                    command failed";
        return Err(Hint::error("there is nothing to analyze: the input contains no objects", hint));
    }
    let (clusters, only) = clusters(context, options, read).await?;
    let found = findings::of_clusters(&clusters);
    let shown = found.iter().filter(|(cluster, _)| only.as_ref().is_none_or(|only| only == *cluster));
    let shown: Vec<_> =
        shown.flat_map(|(cluster, found)| found.iter().map(move |finding| (cluster, finding))).collect();
    if context.output.is_document() {
        let documents: Vec<_> = shown.iter().map(|(cluster, finding)| findings::document(cluster, finding)).collect();
        output::document(context.output, &documents)?;
    } else {
        output::text(&findings::render(shown.iter().copied(), only.is_none() && clusters.len() > 1))?;
        if shown.is_empty() && refused.is_empty() {
            note("no findings");
        }
    }
    if !refused.is_empty() {
        return Err(manifests::refusal(&refused));
    }

    // The findings about one cluster do not need the others.
    let has_clusters = options.all_clusters || options.cluster.is_some();
    let lacks_cluster = has_clusters && context.installation().await?.warn_of_unreadable(None);
    let is_incomplete = lacks_cluster && options.all_clusters;
    Ok(u8::from(is_incomplete || findings::has_error(shown.iter().map(|(_, finding)| *finding))))
}

/// The clusters to analyze, and the only one whose findings are reported, if there is one.
async fn clusters(
    context: &Context,
    options: &Analyze,
    read: Reading,
) -> Result<(Vec<ClusterManifests>, Option<ClusterName>)> {
    if options.cluster.is_none() && !options.all_clusters {
        if options.files.is_empty() {
            let hint = "pass files, select a cluster with --cluster, or select all clusters with --all-clusters";
            return Err(Hint::error("there is nothing to analyze", hint));
        }
        if context.has_installation() {
            note(
                "these files are analyzed on their own; use --cluster <NAME> to analyze them on top of a cluster's \
                 configuration",
            );
        }
        let alone = manifests::single_cluster(read.manifests, &read.others)?;
        let name = alone.mesh.cluster.clone();
        return Ok((vec![alone], Some(name)));
    }
    let installation = context.installation().await?;
    let only = options.cluster.as_ref().map(|name| installation.cluster(name)).transpose()?;
    let only = only.map(|cluster| ClusterName::new(&cluster.name)).transpose()?;
    let mut clusters = installation.manifests(&read.manifests, only.as_ref()).await?;
    for cluster in clusters.iter_mut().filter(|cluster| only.as_ref().is_none_or(|only| *only == cluster.mesh.cluster))
    {
        cluster.add_pods(&read.others);
    }
    imports::check(&installation, &mut clusters, only.as_ref()).await;
    Ok((clusters, only))
}
