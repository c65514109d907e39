//! Raising the feature level: the one place where data is migrated.

use super::apply_context::{ApplyContext, CommandEffect};
use super::former_members;
use crate::feature_level::{FeatureLevel, HistoryId};
use crate::key::Kind;
use crate::record::Record;
use crate::refusal::Refusal;
use crate::resource::Statement;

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
    delete_foreign_bundles(context);
    context.put_record(Record::Version { level, history_id });
    former_members::list_earlier_departures(context);
}

/// At level 1 a second join could store a bundle for a trust domain that is not the member's. It has to join again.
fn delete_foreign_bundles(context: &mut ApplyContext<'_>) {
    let state = context.state();
    let bundles = state.of_kind(Kind::Bundle).filter_map(|(_, resource)| Some(&resource.value.signed()?.content));
    let foreign = bundles.filter(|bundle| match &bundle.statement {
        Statement::Bundle { trust_domain } => state.cluster_of(trust_domain) != Some(&bundle.cluster),
        _ => false,
    });
    for key in foreign.map(|bundle| bundle.key()).collect::<Vec<_>>() {
        context.delete(key);
    }
}
