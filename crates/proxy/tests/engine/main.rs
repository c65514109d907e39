//! The engine with real sockets: sidecars, applications and a gateway that pipes, all in one process.

#![cfg_attr(test, expect(clippy::disallowed_methods, reason = "tests act as clients, which are not captured"))]

#[cfg(test)]
mod blame;
#[cfg(test)]
mod callers;
#[cfg(test)]
mod changes;
#[cfg(test)]
mod destinations;
#[cfg(test)]
mod early_data;
#[cfg(test)]
mod early_responses;
#[cfg(test)]
mod envoy;
#[cfg(test)]
mod forward_proxy;
#[cfg(test)]
mod framing;
#[cfg(test)]
mod grpc;
#[cfg(test)]
mod head_limits;
#[cfg(test)]
mod high_latency;
#[cfg(test)]
mod http;
#[cfg(test)]
mod http1_clients;
#[cfg(test)]
mod idle;
#[cfg(test)]
mod inbound;
#[cfg(test)]
mod ingress;
#[cfg(test)]
mod interim;
#[cfg(test)]
mod kept_connections;
#[cfg(test)]
mod late_clients;
#[cfg(test)]
mod odd_responses;
#[cfg(test)]
mod origin;
#[cfg(test)]
mod policy;
#[cfg(test)]
mod remote;
#[cfg(test)]
mod renewal;
#[cfg(test)]
mod request_smuggling;
#[cfg(test)]
mod request_smuggling_h2;
#[cfg(test)]
mod security;
#[cfg(test)]
mod tcp;
#[cfg(test)]
mod unanswered;
#[cfg(test)]
mod wire;

#[cfg(test)]
mod udp;
#[cfg(test)]
mod world;
