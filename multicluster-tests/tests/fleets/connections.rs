//! What applications see of their connections through a fleet. The tests are the applications, at both ends.

mod balancing;
mod bulk;
mod byte_streams;
mod endings;
mod groups;
mod lanes;
mod rollouts;
mod silence;
