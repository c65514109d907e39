//! `hubctl quota`.

use anyhow::Result;
use api::hub::{ClusterQuota, QuotaAmounts, SetQuotaRequest};
use serde_json::{Value, json};

use crate::cli::{QuotaCommand, QuotaLimits};
use crate::context::Context;
use crate::output::{self, Table, note};

pub(super) async fn run(context: &Context, command: QuotaCommand) -> Result<u8> {
    let hub = context.hub()?;
    let quotas = match command {
        QuotaCommand::List => hub.list_quotas().await?,
        QuotaCommand::Set { cluster, limits: QuotaLimits { exports, bytes, addresses } } => {
            let request = SetQuotaRequest { cluster: cluster.to_string(), exports, bytes, addresses, reset: false };
            vec![hub.set_quota(request).await?]
        }
        QuotaCommand::Reset { cluster } => {
            let request = SetQuotaRequest { cluster: cluster.to_string(), reset: true, ..SetQuotaRequest::default() };
            vec![hub.set_quota(request).await?]
        }
    };
    print(context, quotas)?;
    Ok(0)
}

fn print(context: &Context, quotas: Vec<ClusterQuota>) -> Result<()> {
    let mut table = Table::new(&["CLUSTER", "EXPORTS", "BYTES", "ADDRESSES", "LIMITS"]);
    let mut rows = Vec::new();
    for ClusterQuota { cluster, used, limit, custom } in quotas {
        let (used, limit) = (used.unwrap_or_default(), limit.unwrap_or_default());
        if used.exports > limit.exports || used.bytes > limit.bytes || used.addresses > limit.addresses {
            note(&format!("{cluster} exceeds its quota: its existing data is kept, but it cannot add more"));
        }
        rows.push(json!({"cluster": cluster, "used": document(used), "limit": document(limit), "custom": custom}));
        table.row([
            cluster,
            format!("{} of {}", used.exports, limit.exports),
            format!("{} of {}", size(used.bytes), size(limit.bytes)),
            format!("{} of {}", used.addresses, limit.addresses),
            if custom { "custom" } else { "default" }.to_owned(),
        ]);
    }
    output::print(context.output, &table, &rows)
}

fn document(amounts: QuotaAmounts) -> Value {
    json!({"exports": amounts.exports, "bytes": amounts.bytes, "addresses": amounts.addresses})
}

/// Rounded down, with at least two digits.
fn size(bytes: u64) -> String {
    match [("MiB", bytes >> 20), ("KiB", bytes >> 10)].into_iter().find(|(_, count)| *count >= 10) {
        Some((unit, count)) => format!("{count} {unit}"),
        None => format!("{bytes} B"),
    }
}
