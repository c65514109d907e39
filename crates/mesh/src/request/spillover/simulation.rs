//! The decisions of clients and servers together, around a queueing model of three clusters with three pods each.
//!
//! `world` is the model, and `conditions` its input. `benefit` checks that spillover helps where it should, and `harm` that it
//! is never worse than having none.

mod benefit;
mod conditions;
mod harm;
mod world;
