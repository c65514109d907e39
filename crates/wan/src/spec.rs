//! What a user may set: one parser for the command line, the control socket and the fleet file.

mod conditions;
mod link;
mod problem;
mod units;
mod wan_spec;
mod words;

pub use conditions::{BurstLoss, Conditions, SETTINGS, Setting};
pub use link::{LinkSpec, NatSpec, Side};
pub use problem::{Problem, Problems};
pub use units::{Delay, Percent, Rate, Size};
pub use wan_spec::WanSpec;
pub use words::parse_change;
