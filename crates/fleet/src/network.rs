//! The network of a fleet with `ground: netns`: its namespaces, their links and firewall rules. Pure.
//!
//! ```text
//!   node ──m0── hub/fabric ──br0── hub-1 hub-2 …         node: where hubctl and the tests run; forwards nothing
//!     ├──m1── east/fabric ──br0── east/agent east/gateway-1 east/dns east/web-1 …
//!     └──m2── west/fabric ──br0── …
//!           fabric ══wan<k>══ fabric                      every pair; `rules::fabric` lists what may pass
//! ```
//!
//! Every network is `10.<block>.<k>.0/24` and `fd69:<block>:<k>::/64`, the hub's with k = 0; its router (`fabric`) is
//! `.254`. Links between routers are unnumbered: both ends use the address of their bridge.

mod rules;
mod script;
mod topology;

pub use script::{connect, disconnect, hosts, link, resolv_conf, setup};
pub(crate) use topology::fabric_address;
pub use topology::{
    NODE, NODE_ADDRESS, Namespace, NamespaceRole, fabric_of, ipv6, namespace_of, namespaces, node_ipv6, pause_process,
    wan_end_args, wan_name,
};
