//! The fields of etcd's `rpc.proto` and `kv.proto` that are used here, in types with the same encoding.

use prost::Message;

#[derive(Clone, Message)]
pub(crate) struct ResponseHeader {
    #[prost(uint64, tag = "2")]
    pub(crate) member_id: u64,
}

#[derive(Clone, Message)]
pub(crate) struct StatusResponse {
    #[prost(message, optional, tag = "1")]
    pub(crate) header: Option<ResponseHeader>,
    #[prost(uint64, tag = "4")]
    pub(crate) leader: u64,
}

#[derive(Clone, Message)]
pub(crate) struct PutRequest {
    #[prost(bytes, tag = "1")]
    pub(crate) key: Vec<u8>,
    #[prost(bytes, tag = "2")]
    pub(crate) value: Vec<u8>,
}

#[derive(Clone, Message)]
pub(crate) struct DeleteRangeRequest {
    #[prost(bytes, tag = "1")]
    pub(crate) key: Vec<u8>,
}

#[derive(Clone, Message)]
pub(crate) struct RequestOp {
    #[prost(message, optional, tag = "2")]
    pub(crate) put: Option<PutRequest>,
    #[prost(message, optional, tag = "3")]
    pub(crate) delete: Option<DeleteRangeRequest>,
}

#[derive(Clone, Message)]
pub(crate) struct TxnRequest {
    #[prost(message, repeated, tag = "2")]
    pub(crate) success: Vec<RequestOp>,
}

#[derive(Clone, Message)]
pub(crate) struct WatchRequest {
    #[prost(message, optional, tag = "1")]
    pub(crate) create: Option<WatchCreateRequest>,
}

#[derive(Clone, Message)]
pub(crate) struct WatchCreateRequest {
    #[prost(bytes, tag = "1")]
    pub(crate) key: Vec<u8>,
    #[prost(bytes, tag = "2")]
    pub(crate) range_end: Vec<u8>,
    #[prost(uint64, tag = "3")]
    pub(crate) start_revision: u64,
}

#[derive(Clone, Message)]
pub(crate) struct WatchResponse {
    #[prost(uint64, tag = "2")]
    pub(crate) watch_id: u64,
    #[prost(bool, tag = "4")]
    pub(crate) canceled: bool,
    #[prost(message, repeated, tag = "11")]
    pub(crate) events: Vec<Event>,
}

#[derive(Clone, Message)]
pub(crate) struct Event {
    #[prost(bool, tag = "1")]
    pub(crate) is_delete: bool,
    #[prost(message, optional, tag = "2")]
    pub(crate) kv: Option<KeyValue>,
}

#[derive(Clone, Message)]
pub(crate) struct KeyValue {
    #[prost(bytes, tag = "1")]
    pub(crate) key: Vec<u8>,
    #[prost(uint64, tag = "3")]
    pub(crate) mod_revision: u64,
    #[prost(bytes, tag = "5")]
    pub(crate) value: Vec<u8>,
}
