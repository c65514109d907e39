//! `hubctl hub backup`, and `hubctl hub verify` with a file.

use std::path::Path;
use std::time::{Duration, UNIX_EPOCH};

use anyhow::{Context as _, Result};
use api::hub::BackupRequest;
use hint::Hint;
use hub_state::backup::{Backup, Metadata};
use hub_state::{Key, Kind, State};
use mesh::CollectTree as _;
use serde_json::json;

use super::members;
use crate::backup_file;
use crate::cli::TakeBackup;
use crate::context::Context;
use crate::failure::{describe_hub_error, unreadable_file};
use crate::hub_nodes::admin::Admin;
use crate::hub_nodes::membership::{Nodes, for_clients, role};
use crate::output::{self, note};
use crate::selection::Identity;

/// The end of the year 9999, after which RFC 3339 has no dates.
const LAST_DATE_MS: u64 = 253_402_300_799_000;

/// Formats a time in Unix milliseconds as an RFC 3339 date.
pub(super) fn date(at_ms: u64) -> String {
    humantime::format_rfc3339_seconds(UNIX_EPOCH + Duration::from_millis(at_ms.min(LAST_DATE_MS))).to_string()
}

/// Returns the nodes that the hub had when the backup was taken.
pub(super) fn nodes(metadata: &Metadata) -> Nodes {
    metadata.nodes.clone().into_iter().map(|(id, node)| (id, node.into())).collect_tree()
}

/// A file that is there is replaced only by a backup that loads.
pub(super) async fn take(context: &Context, options: TakeBackup) -> Result<u8> {
    if std::fs::metadata(&options.file).is_ok_and(|metadata| !metadata.is_file()) {
        return Err(Hint::error(
            format!("{} is not a regular file", options.file.display()),
            "pass the path of a file",
        ));
    }
    let file = download(&Admin::new(context)?, BackupRequest { stale: options.stale }).await?;
    let mut backup = Backup::decode(&file, identity::sha256).context("the hub sent an invalid backup")?;
    backup.hub_roots = Identity::of_credential(&context.operator()?).roots.into_iter().collect();

    let file = backup.encode(identity::sha256);
    backup_file::save(&options.file, &file, |earlier| {
        Backup::decode(earlier, identity::sha256).is_ok_and(|earlier| supersedes(&backup.state, &earlier.state))
    })?;

    print(context, &backup)?;
    note(&format!("wrote {}, {} bytes", options.file.display(), file.len()));
    note("the backup contains no keys: a restore also needs a copy of the directory with operator.json and ca/");
    Ok(0)
}

/// Whether `earlier` is the same history at the same or an earlier point. A restored hub, and one that has started empty,
/// have a new history.
fn supersedes(state: &State, earlier: &State) -> bool {
    state.history_id().is_some() && state.history_id() == earlier.history_id() && state.revision() >= earlier.revision()
}

pub(super) fn verify(context: &Context, path: &Path) -> Result<u8> {
    print(context, &read(path)?)?;
    note(&format!("{} is complete, and its state is valid", path.display()));
    Ok(0)
}

/// Reads and checks a file.
pub(super) fn read(path: &Path) -> Result<Backup> {
    let file = std::fs::read(path).map_err(|error| unreadable_file(path, &error))?;
    Backup::decode(&file, identity::sha256).with_context(|| format!("{} cannot be used", path.display()))
}

/// The names of the member clusters.
pub(super) fn clusters(state: &State) -> Vec<String> {
    keys(state, Kind::Cluster).filter_map(Key::cluster).map(ToString::to_string).collect()
}

/// Downloads from the most up-to-date node that provides a backup.
pub(super) async fn download(admin: &Admin, request: BackupRequest) -> Result<Vec<u8>> {
    let survey = admin.survey().await.accepted()?;
    let mut failure = Hint::error("no hub node responds", "run `hubctl hub status` for details");
    // A node that knows no members is empty.
    for answer in survey.answers().iter().filter(|answer| !answer.status.members.is_empty()) {
        let error = match admin.hub.backup_from(answer.address, request).await {
            Ok(file) => return Ok(file),
            Err(error) => error,
        };
        let hint = match error.code() {
            Some(tonic::Code::PermissionDenied) => "use the credential of an administrator",
            None if !request.stale => "if quorum is lost, use --stale to back up the state of the remaining nodes",
            _ => "see the node's log for details",
        };
        let message =
            format!("cannot get a backup from node {}: {}", answer.status.node_id, describe_hub_error(&error));
        failure = Hint::error(message, hint);
    }
    Err(failure)
}

fn keys(state: &State, kind: Kind) -> impl Iterator<Item = &Key> {
    state.resources().keys().filter(move |key| key.kind() == kind)
}

fn print(context: &Context, Backup { metadata, state, hub_roots }: &Backup) -> Result<()> {
    let created = date(metadata.created_at_ms);
    let nodes = nodes(metadata);
    let history = state.history_id().map(|id| id.to_string());
    let exports = keys(state, Kind::Export).count();
    let source = json!(metadata.source);

    if context.output.is_document() {
        let document = json!({
            "meshId": metadata.mesh_id, "createdAt": created, "source": source, "revision": state.revision(),
            "featureLevel": state.feature_level(), "historyId": history, "clusters": clusters(state),
            "exports": exports, "tokens": state.tokens().len(), "nodes": members::document(&nodes),
            "hubRoots": hub_roots,
        });
        return output::document(context.output, &document);
    }

    let nodes = nodes.iter().map(|(id, node)| format!("{id} ({}, {})", role(node), for_clients(node).api));
    let lines = [
        ("mesh", metadata.mesh_id.to_string()),
        ("created", format!("{created}, {}", source.as_str().unwrap_or_default())),
        ("revision", state.revision().to_string()),
        ("feature level", state.feature_level().to_string()),
        ("history", history.unwrap_or_else(|| "-".to_owned())),
        ("clusters", clusters(state).join(", ")),
        ("exports", exports.to_string()),
        ("tokens", state.tokens().len().to_string()),
        ("nodes", nodes.collect::<Vec<_>>().join(", ")),
    ];
    output::text(&lines.map(|(name, value)| format!("{name:15}{value}\n")).concat())
}
