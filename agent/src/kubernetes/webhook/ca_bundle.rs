//! Keeps the CA's root in the configurations of both webhooks, by which the API server verifies them.

use std::fmt::Debug;
use std::time::Duration;

use backoff::Backoff;
use injection::{VALIDATOR_CONFIGURATION, WEBHOOK_CONFIGURATION};
use k8s_openapi::ByteString;
use k8s_openapi::api::admissionregistration::v1::{
    MutatingWebhookConfiguration, ValidatingWebhookConfiguration, WebhookClientConfig,
};
use kube::api::PostParams;
use kube::runtime::{WatchStreamExt as _, watcher};
use kube::{Api, Client, Resource};
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio_stream::StreamExt as _;

const FIELD_MANAGER: &str = "isthmus-agent";
/// Delays after the API server rejected a write or did not answer.
const BACKOFF: Backoff = Backoff::new(Duration::from_secs(1), Duration::from_secs(60));

trait Configuration:
    Resource<DynamicType = ()> + Clone + Debug + PartialEq + Serialize + DeserializeOwned + Send + 'static
{
    const NAME: &str;
    fn clients(&mut self) -> impl Iterator<Item = &mut WebhookClientConfig>;
}

impl Configuration for MutatingWebhookConfiguration {
    const NAME: &str = WEBHOOK_CONFIGURATION;
    fn clients(&mut self) -> impl Iterator<Item = &mut WebhookClientConfig> {
        self.webhooks.iter_mut().flatten().map(|webhook| &mut webhook.client_config)
    }
}

impl Configuration for ValidatingWebhookConfiguration {
    const NAME: &str = VALIDATOR_CONFIGURATION;
    fn clients(&mut self) -> impl Iterator<Item = &mut WebhookClientConfig> {
        self.webhooks.iter_mut().flatten().map(|webhook| &mut webhook.client_config)
    }
}

/// Writes `bundle` whenever a configuration has another one. The installer may create them later.
pub(super) async fn keep(client: Client, bundle: Vec<u8>) {
    let injector = Box::pin(keep_in::<MutatingWebhookConfiguration>(client.clone(), &bundle));
    tokio::join!(injector, Box::pin(keep_in::<ValidatingWebhookConfiguration>(client, &bundle)));
}

async fn keep_in<K: Configuration>(client: Client, bundle: &[u8]) {
    let api: Api<K> = Api::all(client);
    let changes = watcher::watch_object(api.clone(), K::NAME).default_backoff();
    let mut changes = std::pin::pin!(changes);
    while let Some(change) = changes.next().await {
        if let Err(error) = change {
            tracing::warn!(%error, name = K::NAME, "cannot watch the webhook configuration");
            continue;
        }
        let mut backoff = BACKOFF;
        while let Err(error) = update(&api, bundle).await {
            tracing::warn!(
                %error,
                name = K::NAME,
                "the API server cannot call the webhook: the webhook configuration lacks the CA's root"
            );
            let delay = backoff.next_delay(&mut rand::rng());
            tokio::time::sleep(delay).await;
        }
    }
}

async fn update<K: Configuration>(api: &Api<K>, bundle: &[u8]) -> kube::Result<()> {
    let Some(found) = api.get_opt(K::NAME).await? else { return Ok(()) };
    if let Some(changed) = changed(&found, bundle) {
        let parameters = PostParams { field_manager: Some(FIELD_MANAGER.to_owned()), dry_run: false };
        api.replace(K::NAME, &parameters, &changed).await?;
        tracing::info!(name = K::NAME, "the webhook configuration contains the CA's root");
    }
    Ok(())
}

/// The configuration with the bundle in every webhook; `None` if it is so.
///
/// Server-side apply would make the agent an owner of each webhook, and the installer could remove none. Earlier agents
/// used it, so their claim is dropped.
fn changed<K: Configuration>(found: &K, bundle: &[u8]) -> Option<K> {
    let mut wanted = found.clone();
    for client in wanted.clients() {
        client.ca_bundle = Some(ByteString(bundle.to_vec()));
    }
    if let Some(owners) = &mut wanted.meta_mut().managed_fields {
        owners.retain(|it| (it.manager.as_deref(), it.operation.as_deref()) != (Some(FIELD_MANAGER), Some("Apply")));
    }
    (wanted != *found).then_some(wanted)
}
