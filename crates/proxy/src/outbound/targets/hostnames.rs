//! The addresses of a target that is a host name.

use std::net::SocketAddr;

use mesh::request::{RouteDecision, is_in_backend_scope};

use crate::directory::Lookup;
use crate::error::UpstreamError;
use crate::outbound::Engine;

/// The most addresses of a Gateway's backend that one attempt tries. Each takes a subscription at the agent.
const CHECKED_MAX: usize = 8;

impl Engine {
    /// The addresses to try, in order.
    pub(crate) async fn addresses_of(
        &self,
        decision: &RouteDecision,
        host: &str,
        port: u16,
        one_address: bool,
    ) -> Result<Vec<SocketAddr>, UpstreamError> {
        let mut addresses = self.dns_cache.addresses(&*self.config.resolver, host, port, one_address).await?;
        let Some(scope) = &decision.backend_scope else { return Ok(addresses) };
        addresses.truncate(CHECKED_MAX);
        for address in &addresses {
            let ip = address.ip().to_canonical();
            if self.config.directory.demand_address(ip).await == Lookup::Unanswered {
                return Err(UpstreamError::connect(format!("the agent cannot be reached to check {ip} of {host}")));
            }
            if !is_in_backend_scope(&self.view(), scope, ip) {
                return Err(UpstreamError::connect(format!(
                    "{host} resolves to {ip}, which is link-local or belongs to another namespace; hint: use the \
                     Service as the backend, with a ReferenceGrant"
                )));
            }
        }
        Ok(addresses)
    }
}
