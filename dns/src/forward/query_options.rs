//! The header flags and the EDNS payload size of a forwarded query.

/// The EDNS payload size announced to upstreams and clients: not fragmented on common paths (DNS flag day 2020).
pub(crate) const UDP_PAYLOAD: u16 = 1232;

/// The client's header flags that are forwarded.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub(crate) struct Flags {
    pub(crate) recursion_desired: bool,
    pub(crate) checking_disabled: bool,
    pub(crate) dnssec_ok: bool,
}
