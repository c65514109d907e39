//! Raising the feature level: the one place where data is migrated.

use super::apply_context::{ApplyContext, CommandEffect};
use crate::feature_level::{FeatureLevel, HistoryId};
use crate::record::Record;
use crate::refusal::Refusal;

pub(super) fn apply(
    context: &mut ApplyContext<'_>,
    level: FeatureLevel,
    history_id: HistoryId,
) -> Result<CommandEffect, Refusal> {
    let current = context.state().feature_level();
    if level <= current {
        return Ok(CommandEffect::Replayed(context.revision() - 1));
    }
    if level > FeatureLevel::LATEST {
        return Err(Refusal::Invalid { why: format!("feature level {level} is not known") });
    }
    let history_id = context.state().history_id().unwrap_or(history_id);
    migrate(context, level, history_id);
    Ok(CommandEffect::Changed(format!("raise feature level from {current} to {level}")))
}

/// Brings the data to `level`. The changed version makes the context write every row again.
pub(super) fn migrate(context: &mut ApplyContext<'_>, level: FeatureLevel, history_id: HistoryId) {
    context.put_record(Record::Version { level, history_id });
}
