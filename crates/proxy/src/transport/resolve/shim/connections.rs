//! Connections to the DNS shim that can add an EDNS option to every query.

use std::future::Future;
use std::net::IpAddr;
use std::pin::Pin;

use hickory_resolver::config::ConnectionConfig;
use hickory_resolver::net::runtime::RuntimeProvider;
use hickory_resolver::net::{DnsHandle, NetError};
use hickory_resolver::proto::op::{DnsRequest, Edns};
use hickory_resolver::proto::rr::rdata::opt::EdnsOption;
use hickory_resolver::{ConnectionProvider, PoolContext};

/// A provider of connections, or one of its connections.
#[derive(Clone)]
pub(super) struct WithOption<T> {
    pub(super) inner: T,
    /// The code of an option without data.
    pub(super) option: Option<u16>,
}

impl<P: RuntimeProvider> ConnectionProvider for WithOption<P> {
    type Conn = WithOption<<P as ConnectionProvider>::Conn>;
    type FutureConn = Pin<Box<dyn Future<Output = Result<Self::Conn, NetError>> + Send>>;
    type RuntimeProvider = P;

    fn new_connection(
        &self,
        ip: IpAddr,
        config: &ConnectionConfig,
        context: &PoolContext,
    ) -> Result<Self::FutureConn, NetError> {
        let (connecting, option) = (self.inner.new_connection(ip, config, context)?, self.option);
        Ok(Box::pin(async move { Ok(WithOption { inner: connecting.await?, option }) }))
    }

    fn runtime_provider(&self) -> &P {
        &self.inner
    }
}

impl<C: DnsHandle> DnsHandle for WithOption<C> {
    type Response = C::Response;
    type Runtime = C::Runtime;

    fn send(&self, mut request: DnsRequest) -> C::Response {
        if let Some(code) = self.option {
            request.edns.get_or_insert_with(Edns::new).options_mut().insert(EdnsOption::Unknown(code, Vec::new()));
        }
        self.inner.send(request)
    }
}
