//! Serials only grow. From feature level 2 on that holds across a deletion too.

use super::apply_context::ApplyContext;
use crate::key::Key;
use crate::record::{Record, RecordKey};
use crate::refusal::Refusal;
use crate::state::State;

/// Rejects a serial below the last one of the key. The same one is a fact that is sent or signed again.
pub(super) fn accept(context: &mut ApplyContext<'_>, key: &Key, offered: u64) -> Result<(), Refusal> {
    let withdrawn = RecordKey::WithdrawnSerial(key.clone());
    let stored = match context.state().records.get(&withdrawn) {
        Some(Record::WithdrawnSerial { serial, .. }) => *serial,
        _ => stored(context.state(), key).unwrap_or_default(),
    };
    if offered < stored {
        return Err(Refusal::Serial { key: key.clone(), stored, offered });
    }
    context.delete_record(withdrawn);
    Ok(())
}

/// Deletes a fact and remembers its serial.
pub(super) fn withdraw(context: &mut ApplyContext<'_>, key: &Key) {
    if context.state().is_versioned()
        && let Some(serial) = stored(context.state(), key)
    {
        context.put_record(Record::WithdrawnSerial { key: key.clone(), serial });
    }
    context.delete(key.clone());
}

/// Forgets serials of deleted facts.
pub(super) fn forget(context: &mut ApplyContext<'_>, which: impl Fn(&Key) -> bool) {
    let records = context.state().records.keys();
    let forgotten = records.filter(|record| matches!(record, RecordKey::WithdrawnSerial(key) if which(key)));
    for record in forgotten.cloned().collect::<Vec<_>>() {
        context.delete_record(record);
    }
}

fn stored(state: &State, key: &Key) -> Option<u64> {
    Some(state.resources.get(key)?.value.signed()?.content.serial)
}
