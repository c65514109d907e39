//! Allocating and releasing addresses.
//!
//! The age of an unused address is counted in sweeps, which the hub spaces by a monotonic clock. So no jump of a system
//! clock releases an address early, and no change of leader loses the count.

use std::collections::BTreeSet;

use mesh::model::{ClusterName, ServiceName};

use super::apply_context::{ApplyContext, CommandEffect};
use super::serials;
use crate::address::{ADDRESSES_MAX, AddressRecord, SWEEPS_UNTIL_RELEASE};
use crate::key::{Key, Kind};
use crate::record::{Record, RecordKey};
use crate::refusal::Refusal;
use crate::resource::Value;
use crate::state::State;

impl State {
    /// The number that the next sweep must have.
    pub fn next_sweep(&self) -> u64 {
        match self.records.get(&RecordKey::LastSweep) {
            Some(Record::LastSweep { sweep }) => sweep + 1,
            _ => 1,
        }
    }

    /// Whether a sweep has anything to do.
    pub fn needs_sweep(&self) -> bool {
        self.is_versioned() && !unexported_services(self).is_empty()
    }
}

/// Sees to it that an exported service has an address and keeps it.
pub(super) fn claim(
    context: &mut ApplyContext<'_>,
    service: &ServiceName,
    exporter: &ClusterName,
) -> Result<(), Refusal> {
    let key = Key::Address(service.clone());
    if context.state().resources.contains_key(&key) {
        context.delete_record(RecordKey::UnusedAddress(service.clone()));
        return Ok(());
    }
    let number = free_number(context.state()).ok_or(Refusal::AddressesExhausted)?;
    context.set_last_address(number);
    context.put(key, Value::Address(AddressRecord { number, first_exporter: exporter.clone() }));
    Ok(())
}

/// Goes round the range, so that a released address, which a partitioned cluster may still use, is reused late.
fn free_number(state: &State) -> Option<u32> {
    let last = state.meta.addresses.min(ADDRESSES_MAX);
    (last + 1..=ADDRESSES_MAX).chain(1..=last).find(|number| !state.indexes.addresses.contains(number))
}

pub(super) fn sweep(context: &mut ApplyContext<'_>, sweep: u64) -> CommandEffect {
    if sweep != context.state().next_sweep() {
        return CommandEffect::Replayed(context.revision() - 1);
    }
    context.put_record(Record::LastSweep { sweep });
    let unused = unexported_services(context.state());
    let mut released = BTreeSet::new();
    for service in &unused {
        let mark = RecordKey::UnusedAddress(service.clone());
        match context.state().records.get(&mark) {
            Some(Record::UnusedAddress { since_sweep, .. }) if since_sweep + SWEEPS_UNTIL_RELEASE <= sweep => {
                context.delete_record(mark);
                context.delete(Key::Address(service.clone()));
                released.insert(service);
            }
            Some(_) => {}
            None => context.put_record(Record::UnusedAddress { service: service.clone(), since_sweep: sweep }),
        }
    }
    serials::forget(context, |key| key.service().is_some_and(|service| released.contains(service)));
    CommandEffect::Changed(format!("sweep addresses: {} of {} unused ones released", released.len(), unused.len()))
}

fn unexported_services(state: &State) -> Vec<ServiceName> {
    let services = |kind| state.of_kind(kind).filter_map(|(key, _)| key.service());
    let exported: BTreeSet<_> = services(Kind::Export).collect();
    services(Kind::Address).filter(|service| !exported.contains(service)).cloned().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn released_numbers_are_reused_after_the_end_of_the_range() {
        let mut state = State::default();
        state.indexes.addresses.extend([1, 2, 4]);
        state.meta.addresses = ADDRESSES_MAX - 1;
        assert_eq!(free_number(&state), Some(ADDRESSES_MAX));
        state.meta.addresses = ADDRESSES_MAX;
        assert_eq!(free_number(&state), Some(3));
    }
}
