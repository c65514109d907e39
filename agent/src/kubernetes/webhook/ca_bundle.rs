//! Keeps the CA's root in the MutatingWebhookConfiguration, by which the API server verifies the webhook.

use std::time::Duration;

use backoff::Backoff;
use injection::WEBHOOK_CONFIGURATION;
use k8s_openapi::ByteString;
use k8s_openapi::api::admissionregistration::v1::MutatingWebhookConfiguration;
use kube::api::PostParams;
use kube::runtime::{WatchStreamExt as _, watcher};
use kube::{Api, Client};
use tokio_stream::StreamExt as _;

const FIELD_MANAGER: &str = "isthmus-agent";
/// Delays after the API server refused a write or did not answer.
const BACKOFF: Backoff = Backoff::new(Duration::from_secs(1), Duration::from_secs(60));

/// Writes `bundle` whenever the configuration has another one. The installer may create the configuration later.
pub(super) async fn keep(client: Client, bundle: Vec<u8>) {
    let api: Api<MutatingWebhookConfiguration> = Api::all(client);
    let changes = watcher::watch_object(api.clone(), WEBHOOK_CONFIGURATION).default_backoff();
    let mut changes = std::pin::pin!(changes);
    while let Some(change) = changes.next().await {
        if let Err(error) = change {
            tracing::warn!(%error, "the webhook's configuration cannot be watched");
            continue;
        }
        let mut backoff = BACKOFF;
        while let Err(error) = update(&api, &bundle).await {
            tracing::warn!(%error, "the webhook's configuration has not the CA's root: no pod gets a sidecar");
            let delay = backoff.next_delay(&mut rand::rng());
            tokio::time::sleep(delay).await;
        }
    }
}

async fn update(api: &Api<MutatingWebhookConfiguration>, bundle: &[u8]) -> kube::Result<()> {
    let Some(found) = api.get_opt(WEBHOOK_CONFIGURATION).await? else { return Ok(()) };
    if let Some(changed) = changed(&found, bundle) {
        let parameters = PostParams { field_manager: Some(FIELD_MANAGER.to_owned()), dry_run: false };
        api.replace(WEBHOOK_CONFIGURATION, &parameters, &changed).await?;
        tracing::info!("the webhook's configuration has the CA's root");
    }
    Ok(())
}

/// The configuration with the bundle in every webhook; `None` if it is so.
///
/// Server-side apply would make the agent an owner of each webhook, and the installer could remove none. Earlier agents
/// used it, so their claim is dropped.
fn changed(found: &MutatingWebhookConfiguration, bundle: &[u8]) -> Option<MutatingWebhookConfiguration> {
    let mut wanted = found.clone();
    for webhook in wanted.webhooks.iter_mut().flatten() {
        webhook.client_config.ca_bundle = Some(ByteString(bundle.to_vec()));
    }
    if let Some(owners) = &mut wanted.metadata.managed_fields {
        owners.retain(|it| (it.manager.as_deref(), it.operation.as_deref()) != (Some(FIELD_MANAGER), Some("Apply")));
    }
    (wanted != *found).then_some(wanted)
}
