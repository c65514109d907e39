//! `hubctl routes|policies|endpoints`: the configuration that one proxy reports.

mod endpoints;
pub(super) mod policies;
pub(super) mod routes;

use std::time::Duration;

use admin_api::proxy::{GetEndpoints, GetView};
use admin_api::view::View;
use anyhow::{Context as _, Result};
use serde_json::json;

use crate::context::Context;
use crate::installation::Listener;
use crate::output::{self, Table};

/// Timeout of a request to an admin listener.
pub(super) const ADMIN_TIMEOUT: Duration = Duration::from_secs(5);

async fn view(context: &Context, name: &str) -> Result<(Listener, View)> {
    let installation = context.installation().await?;
    let proxy = installation.proxy(name)?;
    let answer = proxy.admin.get_document(&GetView, ADMIN_TIMEOUT).await.and_then(|page| Ok(page.view.read()?));
    let view = answer.with_context(|| format!("cannot get the configuration of the proxy of {name}"))?;
    Ok((proxy.admin.clone(), view))
}

pub(super) async fn routes(context: &Context, name: &str) -> Result<u8> {
    let (_, view) = view(context, name).await?;
    let rows = routes::rows(&view);
    let mut table = Table::new(&["HOST", "RULE", "MATCH", "ACTION"]);
    for row in &rows {
        table.row([row.host.clone(), row.rule.clone(), row.matches.clone(), row.action.clone()]);
    }
    output::print(context.output, &table, &json!({"revision": view.revision, "routes": rows}))?;
    Ok(0)
}

pub(super) async fn policies(context: &Context, name: &str) -> Result<u8> {
    let (_, view) = view(context, name).await?;
    let rows = policies::rows(&view);
    let mut table = Table::new(&["POLICY", "OF", "SAYS"]);
    for row in &rows {
        table.row([row.policy.to_owned(), row.object.clone(), row.says.clone()]);
    }
    let raw = view.workload.as_ref().map(|workload| &workload.config);
    output::print(context.output, &table, &json!({"revision": view.revision, "policies": rows, "config": raw}))?;
    Ok(0)
}

pub(super) async fn endpoints(context: &Context, name: &str) -> Result<u8> {
    let (admin, view) = view(context, name).await?;
    let loads = admin.get_document(&GetEndpoints, ADMIN_TIMEOUT).await.unwrap_or_default();
    let rows = endpoints::rows(&view, &loads);
    let mut table = Table::new(&["SERVICE", "ENDPOINT", "ADDRESS", "READY", "ACTIVE", "STATE"]);
    for row in rows.iter().cloned() {
        table.row([row.service, row.endpoint, row.address, row.ready, row.active.to_string(), row.state]);
    }
    output::print(context.output, &table, &json!({"revision": view.revision, "endpoints": rows}))?;
    Ok(0)
}
