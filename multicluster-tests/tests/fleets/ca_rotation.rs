//! A cluster's CA is replaced, by a generated one or by the operator's.

mod corporate;
mod fleets;
mod provided;
