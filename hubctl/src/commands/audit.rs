//! `hubctl audit`.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use anyhow::Result;
use api::hub::AuditEntry;

use crate::cli::Audit;
use crate::context::Context;
use crate::output::{self, Table, note};

/// The end of the year 9999, the last that RFC 3339 can express.
const LATEST_MS: u64 = 253_402_300_799_000;

pub(super) async fn run(context: &Context, options: &Audit) -> Result<u8> {
    // The log is short, and filtering here works with hubs of every release.
    let mut entries = context.hub()?.list_audit(u32::MAX).await?.entries;
    let now = SystemTime::now();
    entries.retain(|entry| matches(options, entry, now));
    if (1..entries.len()).contains(&options.limit) {
        note(&format!("showing the newest {} of {} entries; use --limit 0 to show all", options.limit, entries.len()));
        entries.truncate(options.limit);
    }
    let mut table = Table::new(&["TIME", "REVISION", "ACTOR", "ACTION"]);
    let mut rows = Vec::new();
    for entry in entries {
        rows.push(serde_json::json!({
            "atMs": entry.at_ms, "revision": entry.revision, "actor": entry.actor, "action": entry.action,
        }));
        let time = humantime::format_rfc3339_seconds(time_of(&entry)).to_string();
        table.row([time, entry.revision.to_string(), entry.actor, entry.action]);
    }
    output::print(context.output, &table, &rows)?;
    Ok(0)
}

fn time_of(entry: &AuditEntry) -> SystemTime {
    UNIX_EPOCH + Duration::from_millis(entry.at_ms.min(LATEST_MS))
}

fn matches(options: &Audit, entry: &AuditEntry, now: SystemTime) -> bool {
    let age = now.duration_since(time_of(entry)).unwrap_or_default();
    options.since.is_none_or(|seconds| age.as_secs() < seconds)
        && options.actor.as_ref().is_none_or(|text| entry.actor.contains(text))
        && options.action.as_ref().is_none_or(|text| entry.action.contains(text))
        && options.cluster.as_ref().is_none_or(|cluster| names_cluster(&entry.action, cluster.as_str()))
}

/// Actions say `cluster east` or `cluster/east`.
fn names_cluster(action: &str, cluster: &str) -> bool {
    let words = action.split([' ', '/', ',', ':']);
    words.clone().zip(words.skip(1)).any(|pair| pair == ("cluster", cluster))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_filter_must_match() {
        let options = Audit {
            cluster: Some("east".parse().unwrap()),
            actor: Some("operator".to_owned()),
            action: Some("delete".to_owned()),
            since: Some(60),
            limit: 0,
        };
        let shown = |at_ms, actor: &str, action: &str| {
            let entry = AuditEntry { revision: 1, at_ms, actor: actor.to_owned(), action: action.to_owned() };
            matches(&options, &entry, UNIX_EPOCH + Duration::from_secs(100))
        };
        assert!(shown(50_000, "sa/operator", "delete cluster/east, delete cluster/west"));
        assert!(!shown(30_000, "sa/operator", "delete cluster/east"));
        assert!(!shown(50_000, "hub", "delete cluster/east"));
        assert!(!shown(50_000, "sa/operator", "undrain cluster east"));
        assert!(!shown(50_000, "sa/operator", "delete cluster/east-2"));
    }
}
