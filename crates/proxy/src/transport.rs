//! Connections between proxies and to applications: HBONE, the tunnel's messages, and the pools.

pub mod hbone;
pub mod health;
pub mod http2;
pub mod lane;
pub mod migration;
pub mod peers;
pub mod pool;
pub mod renewal;
pub mod resolve;
pub mod tunnel;
