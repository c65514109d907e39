//! Reads of the caller's projection.

use api::hub as pb;
use hub_state::{Filter, Permission, Update};
use mesh::model::ClusterName;
use tonic::{Request, Status};

use super::HubService;
use crate::watch::{self, Pages};
use crate::wire;

impl HubService {
    /// Returns at least one page. All pages have the same revision.
    pub(super) async fn pages(
        &self,
        request: Request<pb::ReadRequest>,
        page_bytes: usize,
    ) -> Result<impl Iterator<Item = pb::ReadResponse> + use<>, Status> {
        let caller = self.node.authorize(&request, Permission::ReadResources).await?;
        let viewer = caller.viewer()?;
        let request = request.into_inner();
        let kind = wire::kind(request.kind)?;
        let cluster = (!request.cluster.is_empty()).then(|| ClusterName::new(request.cluster)).transpose();
        if !request.stale {
            self.node.barrier_for(&caller).await?;
        }
        self.feed.catch_up();
        let (revision, update) = self.feed.read(|published| {
            let update = match cluster {
                Ok(cluster) => watch::read(published, &viewer, &Filter { kind, cluster }),
                // No cluster has such a name.
                Err(_) => Ok(Update::default()),
            };
            (published.projections.revision(), update)
        });
        let pages = Pages::new(pb::WatchResponse::default(), update?, page_bytes);
        Ok(pages.map(move |page| pb::ReadResponse { revision, resources: page.put }))
    }
}
