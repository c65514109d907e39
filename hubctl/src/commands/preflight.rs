//! `hubctl preflight`: the check that `install` and `join-cluster` run first, by itself.

use anyhow::Result;

use super::join::{self, recorded_member};
use crate::cli::{GatewayOptions, IMAGE, Preflight};
use crate::context::Context;
use crate::kubernetes::client::connect;
use crate::kubernetes::manifests::Member;
use crate::kubernetes::preflight::{self, Facts, Severity};
use crate::kubernetes::values_file;
use crate::output::{self, Table, note};

/// Exit code 1 if a join would fail.
pub(super) async fn run(context: &Context, options: Preflight) -> Result<u8> {
    let given = options.platform.read()?;
    let client = connect(&options.context).await?;
    let facts = Facts::gather(&client).await?;
    let mut member = match recorded_member(&client).await? {
        Some(member) => member,
        None => Member {
            gateways: join::gateways(&facts, GatewayOptions::default())?,
            defaults: facts.platform.defaults(),
            ..Member::new("new".parse()?, IMAGE.to_owned())
        },
    };
    values_file::apply(given, &mut member.settings)?;
    options.platform.set_pull_secrets(&mut member.settings.workloads);
    member.settings.check()?;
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
