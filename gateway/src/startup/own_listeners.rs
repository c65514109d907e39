//! The listeners of a gateway that routes and endpoints must not lead to.

use std::net::SocketAddr;

use dial::{Access, OwnListener};

/// Protects the admin listener, the status listener next to it, and the listeners for other proxies.
pub(crate) fn protect(admin: SocketAddr, of_mesh: &[SocketAddr]) -> Vec<OwnListener> {
    let status = SocketAddr::new(admin.ip(), telemetry::STATUS_PORT);
    let public = of_mesh.iter().chain([&status]).map(|address| OwnListener::new(*address, Access::Public));
    public.chain([OwnListener::new(admin, Access::Local)]).collect()
}
