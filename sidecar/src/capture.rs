//! Transparent capture: which connections of a network namespace go through the sidecar.
//!
//! [`Options`] are the settings of Istio's annotations. `chains` turns them into rules, which `nft` and `iptables` write
//! in their syntax; all three are pure. [`apply`] and [`remove`] change the current network namespace.
//!
//! **Invariant:** a failure leaves the earlier rules in place, applying rules twice changes nothing, and removing them
//! leaves nothing. With nftables no connection is ever subject to half of the rules.

mod backends;
mod chains;
mod iptables;
mod nft;
mod program;
mod routes;
mod rule;
mod validation;

pub use backends::{CaptureError, apply, print, remove};
pub use capture_options::{Backend, Options, Setting, name_server_addresses, name_servers, read_annotations};
pub use rule::UDP_MARK;
pub use validation::wait_until_applied;
