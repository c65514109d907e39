//! Connections between proxies and to applications: lanes, moves, the tunnel's messages, and the pools.

pub mod health;
pub mod lane;
pub mod migration;
pub mod peers;
pub mod pool;
pub mod renewal;
pub mod resolve;
pub mod tunnel;
