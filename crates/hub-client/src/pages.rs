//! Answers that come in pages.

use api::hub::hub_client::HubClient as Rpc;
use api::hub::{ReadRequest, ReadResponse, WatchResponse};
use prost::Message as _;
use tonic::transport::Channel;
use tonic::{Response, Status};

/// Pages that never end must not take all memory.
const TOTAL_BYTES_MAX: usize = 1024 * 1024 * 1024;

/// The pages of an unfinished message of a watch.
#[derive(Default)]
pub(crate) struct WatchPages {
    merged: Option<WatchResponse>,
    bytes: usize,
}

impl WatchPages {
    /// Returns the whole message with its last page.
    pub(crate) fn push(&mut self, mut page: WatchResponse) -> Result<Option<WatchResponse>, Status> {
        count(&mut self.bytes, page.encoded_len())?;
        let more = std::mem::take(&mut page.more);
        match &mut self.merged {
            Some(merged) => {
                merged.put.append(&mut page.put);
                merged.deleted.append(&mut page.deleted);
            }
            None => self.merged = Some(page),
        }
        Ok(if more { None } else { std::mem::take(self).merged })
    }
}

/// Reads all pages from one node.
pub(crate) async fn read(mut rpc: Rpc<Channel>, request: ReadRequest) -> Result<Response<ReadResponse>, Status> {
    let mut pages = rpc.read_pages(request).await?.into_inner();
    let (mut merged, mut bytes) = (ReadResponse::default(), 0);
    while let Some(mut page) = pages.message().await? {
        count(&mut bytes, page.encoded_len())?;
        merged.revision = page.revision;
        merged.resources.append(&mut page.resources);
    }
    Ok(Response::new(merged))
}

fn count(total: &mut usize, bytes: usize) -> Result<(), Status> {
    *total += bytes;
    match *total <= TOTAL_BYTES_MAX {
        true => Ok(()),
        false => {
            Err(Status::resource_exhausted("the response exceeds 1 GiB; hint: lower quotas with `hubctl quota set`"))
        }
    }
}
