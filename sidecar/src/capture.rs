//! Transparent capture: which connections of a network namespace go through the sidecar, as one nftables ruleset.
//!
//! [`Options`] are the settings of Istio's annotations; [`ruleset`] turns them into text for `nft -f -`, and does
//! nothing else; [`apply`] and [`remove`] pass text to `nft` in the current network namespace. Where datagrams are
//! captured, they also route those that the ruleset marks to the loopback interface, through `ip`.
//!
//! **Invariant:** the whole ruleset is one table that is replaced in one transaction: no connection is ever subject to
//! half of it, applying it twice changes nothing, and removing the table leaves nothing.

mod nft;
mod ruleset;
mod validation;

pub use capture_options::{Options, Setting, read_annotations};
pub use nft::{NftError, apply, remove};
pub use ruleset::{TABLE, UDP_MARK, removal, ruleset};
pub use validation::wait_until_applied;
