//! Captured DNS queries. Queries for `clusterset.local` and for `hostNames` go to the DNS shim, so that the application
//! does not depend on the cluster's DNS for those names. All other queries go to the name server that they were sent
//! to. Messages are relayed unchanged.

mod exchange;
mod listeners;
mod message;
mod relay;
mod shim;

pub use relay::DnsRelay;

#[cfg(test)]
mod tests;
