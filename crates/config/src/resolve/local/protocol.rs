//! The protocols of Kubernetes ports.

use mesh::model::Protocol;

/// Whether the mesh supports the protocol of a Kubernetes port.
pub(super) fn is_supported_protocol(protocol: Option<&str>) -> bool {
    protocol.is_none_or(|protocol| protocol == "TCP") || is_udp(protocol)
}

pub(super) fn is_udp(protocol: Option<&str>) -> bool {
    protocol == Some("UDP")
}

/// The application protocol of a port: UDP by its transport protocol, else selected as in Istio.
pub(super) fn protocol_of(protocol: Option<&str>, name: Option<&str>, app_protocol: Option<&str>) -> Protocol {
    if is_udp(protocol) { Protocol::Udp } else { Protocol::declared(name, app_protocol) }
}
