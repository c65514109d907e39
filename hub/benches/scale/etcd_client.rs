//! An agent's calls in etcd's API. etcd has no projections: an export's audience is the prefix of its key.

use anyhow::{Context as _, Result, ensure};
use prost::Message;
use tokio_stream::{Stream, StreamExt as _};
use tonic::client::Grpc;
use tonic::codegen::http::uri::PathAndQuery;
use tonic::transport::Channel;
use tonic::{Request, Streaming};
use tonic_prost::ProstCodec;

use crate::clusters::{Audience, Change};
use crate::etcd_api as pb;
use crate::store::{Client, Digest, Mirror, TIMEOUT};

pub(crate) struct EtcdClient {
    pub(crate) cluster: usize,
    pub(crate) channel: Channel,
}

impl EtcdClient {
    pub(crate) async fn status(&self) -> Result<pb::StatusResponse> {
        self.call("/etcdserverpb.Maintenance/Status", ()).await
    }

    async fn call<A: Message + Default + 'static>(
        &self,
        path: &'static str,
        request: impl Message + 'static,
    ) -> Result<A> {
        let exchange = async {
            let mut answers = self.stream(path, tokio_stream::once(request)).await?;
            let answer = answers.message().await?.context("no answer")?;
            answers.trailers().await?;
            Ok(answer)
        };
        tokio::time::timeout(TIMEOUT, exchange).await.context(path)?
    }

    async fn stream<Q: Message + 'static, A: Message + Default + 'static>(
        &self,
        path: &'static str,
        requests: impl Stream<Item = Q> + Send + 'static,
    ) -> Result<Streaming<A>> {
        let mut grpc = Grpc::new(self.channel.clone()).max_decoding_message_size(usize::MAX);
        grpc.ready().await?;
        let path = PathAndQuery::from_static(path);
        Ok(grpc.streaming(Request::new(requests), path, ProstCodec::default()).await?.into_inner())
    }
}

#[tonic::async_trait]
impl Client for EtcdClient {
    async fn write(&self, changes: &[Change]) -> Result<()> {
        let mut success: Vec<_> = changes.iter().map(operation).collect();
        // A plain put is etcd's fastest write.
        if let [only] = &mut success[..]
            && let Some(put) = only.put.take()
        {
            return self.call("/etcdserverpb.KV/Put", put).await;
        }
        self.call("/etcdserverpb.KV/Txn", pb::TxnRequest { success }).await
    }

    /// etcd is spared this work: the comparison is about its writes and watches.
    async fn renew_lease(&self) -> Result<()> {
        Ok(())
    }

    async fn watch(&self, mirror: &mut Mirror, report: &(dyn Fn(Digest) + Sync)) -> Result<()> {
        // etcd numbers the watches of a stream from 0.
        let [of_group, of_everybody] = mirror.revisions;
        let requests =
            [watch_after(Audience::group_of(self.cluster), of_group), watch_after(Audience::Everybody, of_everybody)];
        let requests = tokio_stream::iter(requests).chain(tokio_stream::pending());
        let mut messages = self.stream("/etcdserverpb.Watch/Watch", requests).await?;
        loop {
            let message: pb::WatchResponse = messages.message().await?.context("the watch ended")?;
            ensure!(!message.canceled, "the watch was cancelled");
            for event in message.events {
                let kv = event.kv.context("an event has no key")?;
                mirror.set(&kv.key, (!event.is_delete).then_some(&kv.value[..]));
                mirror.revisions[usize::try_from(message.watch_id)?] = kv.mod_revision;
            }
            report(mirror.digest());
        }
    }
}

fn prefix(audience: Audience) -> String {
    match audience {
        Audience::Group(group) => format!("group-{group}"),
        Audience::Everybody => "everybody".to_owned(),
    }
}

fn operation(Change { export, value }: &Change) -> pb::RequestOp {
    let key = format!("{}/{}", prefix(export.audience), export.service()).into_bytes();
    match value {
        Some(value) => pb::RequestOp { put: Some(pb::PutRequest { key, value: value.clone() }), delete: None },
        None => pb::RequestOp { put: None, delete: Some(pb::DeleteRangeRequest { key }) },
    }
}

fn watch_after(audience: Audience, revision: u64) -> pb::WatchRequest {
    // '0' follows '/', and an empty etcd is at revision 1.
    let [key, range_end] = ['/', '0'].map(|last| format!("{}{last}", prefix(audience)).into_bytes());
    pb::WatchRequest { create: Some(pb::WatchCreateRequest { key, range_end, start_revision: revision.max(1) + 1 }) }
}
