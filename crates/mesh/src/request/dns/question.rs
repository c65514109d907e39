//! A DNS query.

use std::net::IpAddr;

/// The EDNS option with which a proxy asks the shim to ignore ServiceEntries, because any namespace can create one. The
/// shim then ignores `hostNames` too. The option's code is in the range for local use (RFC 6891, section 9).
pub const WITHOUT_ENTRIES_OPTION: u16 = 65_210;

/// The EDNS option with which a client that keeps its own last answer asks the shim for a failure instead of an expired
/// answer.
pub const FRESH_ONLY_OPTION: u16 = 65_211;

/// A query.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Question<'a> {
    /// Lower case, without the trailing dot.
    pub name: &'a str,
    /// The record type.
    pub kind: QuestionKind,
    /// The query has the option [`WITHOUT_ENTRIES_OPTION`].
    pub without_entries: bool,
}

/// The record types that our zones can answer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum QuestionKind {
    /// IPv4 addresses.
    A,
    /// IPv6 addresses.
    Aaaa,
    /// Ports and their targets.
    Srv,
    /// The schema version.
    Txt,
    /// The alias itself.
    Cname,
    /// The name of an address.
    Ptr,
    /// The zone's SOA record.
    Soa,
    /// Whatever there is: addresses (RFC 8482 leaves the choice).
    Any,
    /// Any other type: a name that exists has no such data.
    Other,
}

impl QuestionKind {
    /// Parses a type as in zone files, in upper case; `None` for those that our zones never have.
    pub fn from_text(text: &str) -> Option<Self> {
        Some(match text {
            "A" => Self::A,
            "AAAA" => Self::Aaaa,
            "SRV" => Self::Srv,
            "TXT" => Self::Txt,
            "CNAME" => Self::Cname,
            "PTR" => Self::Ptr,
            "SOA" => Self::Soa,
            "ANY" => Self::Any,
            _ => return None,
        })
    }

    pub(super) fn matches_address(self, address: &IpAddr) -> bool {
        match self {
            Self::A => address.is_ipv4(),
            Self::Aaaa => address.is_ipv6(),
            Self::Any => true,
            _ => false,
        }
    }

    pub(super) fn wants_addresses(self) -> bool {
        matches!(self, Self::A | Self::Aaaa | Self::Any)
    }
}
