//! UDP flows, and the ways in which their datagrams travel between proxies.

pub mod capsule;
pub mod datagram_protection;
pub mod drop_oldest;
pub mod flow;
pub mod flow_table;
pub mod side_channel;
