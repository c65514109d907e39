//! Keeps an operator from evacuating every cluster that has an ingress gateway.
//!
//! The hub rejects only the evacuation of the last member, and it does not know which members take visitors.

use std::collections::BTreeMap;

use anyhow::Result;
use hint::Hint;
use hub_client::HubClient;

use super::times::ANSWER_TIMEOUT;
use crate::context::Context;
use crate::installation::Cluster;

/// Fails if `cluster` is the last cluster with an ingress gateway that is not evacuated. The check passes if the hub or
/// the clusters do not answer.
pub(super) async fn check_other_site(context: &Context, hub: &HubClient, cluster: &str) -> Result<()> {
    let asking = async {
        let evacuated = crate::commands::mesh::evacuated(hub).await.ok()?;
        evacuated.iter().find(|it| *it != cluster)?;

        let installation = context.installation().await.ok()?;
        let has_ingress = |it: &Cluster| (it.name.clone(), it.edges.iter().any(|edge| edge.role == "ingress"));
        evacuated_sites(cluster, &evacuated, &installation.clusters.iter().map(has_ingress).collect())
    };
    let Ok(Some(others)) = tokio::time::timeout(2 * ANSWER_TIMEOUT, Box::pin(asking)).await else { return Ok(()) };

    let message = format!("{cluster} is the last cluster with an ingress gateway that is not evacuated");
    Err(Hint::error(message, format!("undrain {} first, or pass --force", others.join(" or "))))
}

/// Returns the other sites (clusters with an ingress gateway) if all of them are evacuated and `cluster` is a site too.
///
/// `has_ingress` omits the clusters that cannot be inspected. Such a cluster may be an evacuated site, but does not
/// count as a remaining site.
fn evacuated_sites(cluster: &str, evacuated: &[String], has_ingress: &BTreeMap<String, bool>) -> Option<Vec<String>> {
    let remaining =
        has_ingress.iter().filter(|(name, is_site)| **is_site && (*name == cluster || !evacuated.contains(name)));
    let is_last = remaining.map(|(name, _)| name).eq([cluster]);

    let others = evacuated.iter().filter(|it| *it != cluster && has_ingress.get(*it) != Some(&false));
    Some(Vec::from_iter(others.cloned())).filter(|others| is_last && !others.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_last_of_several_sites_is_protected() {
        let protected = |cluster, evacuated: &[&str], sites: &[&str]| {
            let has_ingress = ["east", "west", "north"].map(|it| (it.to_owned(), sites.contains(&it))).into();
            evacuated_sites(cluster, &Vec::from_iter(evacuated.iter().map(ToString::to_string)), &has_ingress)
        };

        assert_eq!(protected("west", &["east"], &["east", "west"]), Some(vec!["east".to_owned()]));
        assert_eq!(protected("west", &["unseen"], &["west"]), Some(vec!["unseen".to_owned()]));
        assert_eq!(protected("west", &["east"], &["east", "west", "north"]), None, "a third site remains");
        assert_eq!(protected("north", &["east"], &["east", "west"]), None, "it takes no visitors");
        assert_eq!(protected("west", &["east"], &["west"]), None, "it has always been the only site");
        assert_eq!(protected("west", &["west"], &["east", "west"]), None, "the command is repeated");
    }
}
