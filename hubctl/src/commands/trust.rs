//! `hubctl trust`. It changes the cluster itself and never goes through the hub, which must not be able to replace a cluster.

mod accept;
pub(super) mod ca_store;
mod member;
mod rotate;
mod select;
mod status;

use anyhow::{Context as _, Result};
use identity::files;
use serde_json::json;

use self::member::member;
use crate::cli::TrustCommand;
use crate::context::Context;
use crate::output;

pub(super) async fn run(context: &Context, command: TrustCommand) -> Result<u8> {
    let (cluster, fingerprint) = match command {
        TrustCommand::Status(own) => return status::run(context, &own).await,
        TrustCommand::Rotate(options) => return rotate::run(context, options).await,
        TrustCommand::Peers(command) => return super::peer_trust::run(context, command).await,
        TrustCommand::Fingerprint(own) => {
            let own = member(select::one(context, &own).await?).await?;
            let roots = files::certs_from_pem(&own.root_pem)?;
            let fingerprint = identity::root_hash(roots.first().context("the CA has no root")?);
            if !context.output.is_document() {
                output::text(&format!("{fingerprint}\n"))?;
            }
            (own.name, fingerprint)
        }
        TrustCommand::Accept(options) => Box::pin(accept::run(context, options)).await?,
    };
    if context.output.is_document() {
        output::document(context.output, &json!({"cluster": cluster, "fingerprint": fingerprint}))?;
    }
    Ok(0)
}
