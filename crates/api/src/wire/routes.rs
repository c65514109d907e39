//! The routes of one host of a gateway's server.

use mesh::model::{HostPattern, VirtualHost, read_document};
use serde::{Deserialize, Serialize};

use super::{WireError, error};
use crate::discovery;

/// The list has the name that it has in a server, so that a reader leaves out the same parts as there.
#[derive(Serialize, Deserialize)]
struct Document<T> {
    routes: T,
}

impl discovery::VirtualHost {
    /// Encodes the routes of one host of a server, or with `None` of all its hosts.
    pub fn new(server: &str, host: Option<&HostPattern>, routes: &[VirtualHost]) -> Self {
        // All map keys are strings or numbers, so this cannot fail; the reader would reject an empty document.
        let config = serde_json::to_vec(&Document { routes }).unwrap_or_default();
        Self { server: server.to_owned(), host: host.map(ToString::to_string).unwrap_or_default(), config }
    }

    /// The routes, and the parts of them that this version does not know.
    pub fn read(&self) -> Result<(Vec<VirtualHost>, Vec<String>), WireError> {
        let (Document { routes }, unknown) = read_document(&self.config).map_err(|why| error("config", why))?;
        Ok((routes, unknown))
    }
}
