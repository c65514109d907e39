//! `hubctl cluster backup`.

use anyhow::Result;
use hint::Hint;
use serde_json::json;

use super::trust::ca_store::CaStore;
use crate::backup_file;
use crate::cli::BackUpCluster;
use crate::context::Context;
use crate::installation::StateLocation;
use crate::kubernetes::backup::Backup;
use crate::kubernetes::client::connect;
use crate::output::{self, note};

pub(super) async fn run(context: &Context, options: BackUpCluster) -> Result<u8> {
    let path = options.file.display();
    if std::fs::metadata(&options.file).is_ok_and(|metadata| !metadata.is_file()) {
        return Err(Hint::error(format!("{path} is not a regular file"), "pass the path of a file"));
    }

    let client = connect(&options.context).await?;
    let backup = Backup::take(&client).await?;
    let earlier = std::fs::read(&options.file).ok().and_then(|file| Backup::decode(&file).ok());
    if let Some(other) = earlier.filter(|it| it.cluster != backup.cluster || it.mesh_id != backup.mesh_id) {
        return Err(Hint::error(
            format!("{path} is the backup of {} in the mesh {}, and was not replaced", other.cluster, other.mesh_id),
            "choose another file, or check --context",
        ));
    }

    let fingerprint = backup.ca()?.fingerprint();
    backup_file::save(&options.file, backup.encode()?.as_bytes(), |earlier| {
        Backup::decode(earlier).is_ok_and(|earlier| earlier.ca().is_ok_and(|ca| ca.fingerprint() == fingerprint))
    })?;

    let has_settings = backup.member()?.is_some();
    if context.output.is_document() {
        let document = json!({
            "cluster": backup.cluster, "meshId": backup.mesh_id, "createdAt": backup.created_at,
            "fingerprint": fingerprint, "secrets": backup.secret_names(), "hasSettings": has_settings,
        });
        output::document(context.output, &document)?;
    }
    note(&format!("wrote {path}; keep it private, because anyone who has it can impersonate {}", backup.cluster));

    if !has_settings {
        note(
            "warning: the backup has no settings, because hubctl did not install the cluster\nhint: keep its Helm values too",
        );
    }
    let status = CaStore::from(StateLocation::Kubernetes(client)).status().await;
    if status.is_ok_and(|status| status.rotation.is_some()) {
        note("warning: the CA is being rotated, which outdates this backup\nhint: back up again after the rotation");
    }
    Ok(0)
}
