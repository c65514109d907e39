//! `hubctl preflight`: the check that `install` and `join-cluster` run first, by itself.

use anyhow::Result;

use super::configure::{self, Request};
use crate::cli::Preflight;
use crate::context::Context;
use crate::kubernetes::client::connect;
use crate::kubernetes::member_record::recorded_member;
use crate::kubernetes::preflight::{self, Facts, Severity};
use crate::kubernetes::values::{Installer, Part, Patch};
use crate::output::{self, Table, note};

/// Exit code 1 if a join would fail.
pub(super) async fn run(context: &Context, options: Preflight) -> Result<u8> {
    let mut patches = options.platform.read()?;
    patches.push(Patch::of_flags(serde_json::json!({"imagePullSecrets": options.platform.image_pull_secrets})));
    let reset = if options.platform.reset_values { &[Part::Gateways, Part::Settings][..] } else { &[] };
    let request = Request { patches: &patches, reset, installer: Installer::Helm };

    let client = connect(&options.context).await?;
    let facts = Facts::gather(&client).await?;
    let base = match recorded_member(&client).await? {
        Some(member) => member,
        None => request.default_member(request.cluster().unwrap_or("new").parse()?, &facts),
    };
    let mut member = request.values(&base, &facts)?.member(&base);
    configure::check_settings(&mut member)?;

    let obstacles = preflight::of_member(&facts, &member);
    note(&format!("the cluster is {}", facts.platform));
    let mut table = Table::new(&["SEVERITY", "WHAT", "HINT"]);
    for obstacle in &obstacles {
        let severity = if obstacle.severity == Severity::Error { "error" } else { "warning" };
        table.row([severity.to_owned(), obstacle.what.clone(), obstacle.hint.clone()]);
    }
    if obstacles.is_empty() && !context.output.is_document() {
        note("no obstacles found");
    } else {
        output::print(context.output, &table, &obstacles)?;
    }
    Ok(u8::from(obstacles.iter().any(|obstacle| obstacle.severity == Severity::Error)))
}
