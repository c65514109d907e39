//! One ingress gateway that a platform shares with the teams `shop` and `blog`, through Istio's API and the Gateway API.

mod backends;
mod cluster;
mod hosts;
mod objects;
mod ports;
mod properties;
mod sizes;
