//! SPIFFE federation: imports the bundles of trust domains outside the mesh, and serves the cluster's own.

mod domain;
mod endpoint;
mod fetch;
mod refresher;
mod store;

use std::net::IpAddr;

use admin_api::Raw;
use admin_api::agent::{BundleEndpoint, FederatedDomain};
use identity::Credentials;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use crate::state::StateError;
use endpoint::{Endpoint, own_bundle};
pub(crate) use refresher::FederationContext;
use refresher::Refresher;

/// The running tasks.
#[derive(Clone)]
pub(crate) struct Federation {
    credentials: Credentials,
    endpoint: watch::Receiver<Option<BundleEndpoint>>,
    trust_domains: watch::Receiver<Vec<FederatedDomain>>,
}

impl Federation {
    /// Starts both directions. The endpoint, if there is one, listens on `ip`.
    pub(crate) fn start(
        context: FederationContext,
        credentials: &Credentials,
        ip: IpAddr,
        stop: &CancellationToken,
    ) -> Result<Self, StateError> {
        let content = context.content.clone();
        let refresher = Refresher::load(context)?;
        let trust_domains = refresher.status.subscribe();
        let (status, endpoint) = watch::channel(None);
        let serving = Endpoint { ip, credentials: credentials.clone(), status }.run(content);
        telemetry::spawn(stop.clone().run_until_cancelled_owned(serving));
        telemetry::spawn(stop.clone().run_until_cancelled_owned(refresher.run()));
        Ok(Self { credentials: credentials.clone(), endpoint, trust_domains })
    }

    /// Returns the content of `/debug/federation`.
    pub(crate) fn describe(&self) -> admin_api::agent::Federation {
        admin_api::agent::Federation {
            bundle: own_bundle(&self.credentials).map(Raw::from_json),
            endpoint: self.endpoint.borrow().as_ref().map(Raw::new),
            trust_domains: self.trust_domains.borrow().iter().map(Raw::new).collect(),
        }
    }
}
