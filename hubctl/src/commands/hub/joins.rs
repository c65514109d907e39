//! `hubctl hub joins`.

use anyhow::Result;
use api::hub::ListJoinEntriesResponse;
use serde_json::{Value, json};

use crate::context::Context;
use crate::output::{self, Table, note};

pub(super) async fn run(context: &Context) -> Result<u8> {
    let listed = context.hub()?.list_join_entries().await?;

    let mut table = Table::new(&["CLUSTER", "STATE", "ISSUER", "SCOPE"]);
    for entry in &listed.entries {
        let scope = entry.scope.as_ref().map_or_else(|| "unrestricted".to_owned(), |it| it.rights().to_string());
        table.row([entry.cluster.clone(), entry.state.clone(), entry.issuer.clone(), scope]);
    }
    output::print(context.output, &table, &document(&listed))?;

    for entry in listed.entries.iter().filter(|entry| !entry.keys_error.is_empty()) {
        note(&format!(
            "warning: the hub may be unable to verify the tokens of {}: {}",
            entry.cluster, entry.keys_error
        ));
    }
    if !context.output.is_document() {
        note(&format!(
            "a listed cluster joins with these Helm values, which are not secret:\njoin:\n  hub: {}\n  caHash: {}",
            json!(listed.join_addresses),
            listed.hub_ca_hash
        ));
    }
    Ok(0)
}

fn document(listed: &ListJoinEntriesResponse) -> Value {
    let entries = listed.entries.iter().map(|entry| {
        json!({
            "cluster": entry.cluster,
            "state": entry.state,
            "issuer": entry.issuer,
            "scope": entry.scope.as_ref().map(api::trust::Scope::rights),
            "keysError": Some(&entry.keys_error).filter(|it| !it.is_empty()),
        })
    });

    json!({"entries": Vec::from_iter(entries), "joinAddresses": listed.join_addresses, "caHash": listed.hub_ca_hash})
}
