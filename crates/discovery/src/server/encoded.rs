//! A resource in the forms in which it is sent.

use std::ops::Deref;
use std::sync::{Arc, OnceLock};

use api::discovery as wire;
use api::wire::to_document;
use mesh::model::{Workload, WorkloadConfig};
use prost::Message;

use crate::endpoints;
use crate::kind::Kind;
use crate::routes::SplitWorkload;
use crate::types::version_of;

/// The most bytes of one resource. Proxies of all versions end the stream at a message of 16 MiB, which also has the name.
pub(crate) const RESOURCE_BYTES_MAX: usize = (16 << 20) - 4096;

/// One resource, encoded once for all clients.
#[derive(Debug)]
pub struct EncodedResource(Content);

#[derive(Debug)]
enum Content {
    Encoded(Encoding),
    /// A workload is encoded only when somebody asks for it. One policy can change thousands, whose proxies may be
    /// connected to other agents.
    Workload {
        /// The message without its configuration.
        outline: Arc<[u8]>,
        config: Arc<WorkloadConfig>,
        encoding: OnceLock<Box<Encoding>>,
    },
}

impl EncodedResource {
    pub(super) fn new(kind: Kind, bytes: Vec<u8>) -> Self {
        Self(Content::Encoded(Encoding::new(kind, bytes)))
    }

    /// Of a gateway's routes, it encodes only those that `previous` does not have.
    pub(super) fn of_workload(mut workload: Workload, previous: Option<&Self>) -> Self {
        if let Some(split) = SplitWorkload::new(&workload, previous.and_then(Self::routes)) {
            return Self(Content::Encoded(Encoding::of_gateway(split)));
        }
        let config = std::mem::take(&mut workload.config);
        let outline = wire::Workload::from(&workload).encode_to_vec().into();
        Self(Content::Workload { outline, config, encoding: OnceLock::new() })
    }

    /// The same workload with another configuration; `None` if routes of a gateway are involved.
    pub(super) fn with_config(&self, config: &Arc<WorkloadConfig>) -> Option<Self> {
        let (Content::Workload { outline, .. }, None) = (&self.0, &config.gateway) else { return None };
        Some(Self(Content::Workload {
            outline: Arc::clone(outline),
            config: Arc::clone(config),
            encoding: OnceLock::new(),
        }))
    }

    /// The encoded message, which for a workload may lack the configuration.
    pub fn outline(&self) -> &[u8] {
        match &self.0 {
            Content::Encoded(encoding) => &encoding.bytes,
            Content::Workload { outline, .. } => outline,
        }
    }

    pub(super) fn routes(&self) -> Option<&SplitWorkload> {
        let Content::Encoded(encoding) = &self.0 else { return None };
        encoding.routes.as_deref()
    }
}

impl Deref for EncodedResource {
    type Target = Encoding;

    fn deref(&self) -> &Encoding {
        match &self.0 {
            Content::Encoded(encoding) => encoding,
            Content::Workload { outline, config, encoding } => encoding.get_or_init(|| {
                let rest = wire::Workload::decode(&**outline).unwrap_or_default();
                let whole = wire::Workload { config: to_document(&**config), ..rest };
                Box::new(Encoding::new(Kind::Workload, whole.encode_to_vec()))
            }),
        }
    }
}

/// The bytes of a resource.
#[derive(Debug)]
pub struct Encoding {
    /// Depends on the content alone.
    pub version: String,
    /// The encoded message, without the routes of a gateway. [`Self::whole`] has them too.
    pub bytes: Vec<u8>,
    /// Only its endpoints, if its kind has any.
    pub(super) endpoints: Option<Vec<u8>>,
    /// Set for a gateway's workload that has routes.
    pub(super) routes: Option<Box<SplitWorkload>>,
}

impl Encoding {
    fn new(kind: Kind, bytes: Vec<u8>) -> Self {
        let (version, endpoints) = endpoints::split(kind, &bytes).unzip();
        let version = version.unwrap_or_else(|| version_of(&bytes));
        Self { version, bytes, endpoints, routes: None }
    }

    fn of_gateway(workload: SplitWorkload) -> Self {
        let (version, bytes) = (workload.version(), workload.without_routes());
        Self { version, bytes, endpoints: None, routes: Some(Box::new(workload)) }
    }

    /// The encoded message with all of its parts.
    pub fn whole(&self) -> &[u8] {
        self.routes.as_ref().map_or(&self.bytes, |workload| workload.whole())
    }

    /// The encoded [`api::discovery::RouteChanges`] for a client that has `base`; `None` unless both have routes.
    pub(super) fn changes_since(&self, base: &Self) -> Option<Vec<u8>> {
        Some(self.routes.as_ref()?.changes_since(base.routes.as_ref()?, &base.version).encode_to_vec())
    }
}

/// All else follows from the bytes, and the version covers the routes.
impl PartialEq for EncodedResource {
    fn eq(&self, other: &Self) -> bool {
        match (&self.0, &other.0) {
            (Content::Workload { config: own, .. }, Content::Workload { config, .. }) => {
                self.outline() == other.outline() && (Arc::ptr_eq(own, config) || own == config)
            }
            _ => self.version == other.version && self.bytes == other.bytes,
        }
    }
}

impl Eq for EncodedResource {}
