//! Limits how much of something one source may have.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv6Addr};
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};

/// The counts by source; clones share them.
#[derive(Debug, Clone, Default)]
pub struct SourceConnectionCap(Arc<Mutex<BTreeMap<IpAddr, usize>>>);

/// One permit; counts until it is dropped.
#[derive(Debug)]
pub struct SourceConnectionPermit {
    cap: SourceConnectionCap,
    address: IpAddr,
}

impl SourceConnectionCap {
    fn lock(&self) -> MutexGuard<'_, BTreeMap<IpAddr, usize>> {
        self.0.lock()
    }

    /// `None`: the address (of IPv6: its /64) has reached its cap.
    pub fn try_acquire(&self, address: IpAddr, most: usize) -> Option<SourceConnectionPermit> {
        let address = source_network(address);
        let mut counts = self.lock();
        let count = counts.entry(address).or_default();
        if *count >= most {
            return None;
        }
        *count += 1;
        Some(SourceConnectionPermit { cap: self.clone(), address })
    }
}

impl Drop for SourceConnectionPermit {
    fn drop(&mut self) {
        let mut counts = self.cap.lock();
        if let Some(count) = counts.get_mut(&self.address) {
            *count -= 1;
            if *count == 0 {
                counts.remove(&self.address);
            }
        }
    }
}

/// What counts as one source: an address; of IPv6 its /64, because a client with one address has the rest.
/// Unique local addresses are those of pods and machines of the own site, of which many share a /64.
pub fn source_network(address: IpAddr) -> IpAddr {
    match address.to_canonical() {
        IpAddr::V6(address) if !address.is_unique_local() => {
            IpAddr::V6(Ipv6Addr::from_bits(address.to_bits() >> 64 << 64))
        }
        address => address,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_address_has_so_many_connections_and_leaves_room_for_others() {
        let cap = SourceConnectionCap::default();
        let enter = |address: &str| cap.try_acquire(address.parse().unwrap(), 2);
        let mut held = vec![enter("10.0.0.1").unwrap(), enter("::ffff:10.0.0.1").unwrap()];
        assert!(enter("10.0.0.1").is_none());
        assert!(enter("10.0.0.2").is_some());
        held.pop();
        assert!(enter("10.0.0.1").is_some());
        let _six = [enter("2001:db8::1").unwrap(), enter("2001:db8::2").unwrap()];
        assert!(enter("2001:db8::3").is_none() && enter("2001:db8:0:1::3").is_some());
        assert!(["fd00::1", "fd00::2", "fd00::3"].map(enter).iter().all(Option::is_some), "pods of one node");
        drop(held);
        assert_eq!(cap.lock().len(), 1, "a source without connections is forgotten");
    }
}
