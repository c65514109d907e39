//! `hubctl verify-install`: whether what was installed is there and ready. `hubctl check` sends probes over it.

use anyhow::Result;
use k8s_openapi::api::admissionregistration::v1::{MutatingWebhookConfiguration, ValidatingWebhookConfiguration};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::rbac::v1::ClusterRole;
use kube::Client;
use kube::api::Api;
use mesh::model::{CLUSTERSET_ZONE, SYSTEM_NAMESPACE};
use serde::Serialize;

use super::join::recorded_member;
use crate::cli::VerifyInstall;
use crate::context::Context;
use crate::kubernetes::client::{connect, explain};
use crate::kubernetes::cluster_dns::{self, ZoneState};
use crate::kubernetes::manifests::HUB_NAMESPACE;
use crate::kubernetes::{crds, gateway_address, wait};
use crate::output::{self, Table};

/// The result of one check.
#[derive(Debug, Serialize)]
struct Finding {
    what: String,
    ok: bool,
    detail: String,
}

/// Exit code 1 if something is missing.
pub(super) async fn run(context: &Context, options: VerifyInstall) -> Result<u8> {
    let client = connect(&options.context).await?;
    let findings = findings(&client).await?;
    let mut table = Table::new(&["WHAT", "OK", "DETAIL"]);
    for Finding { what, ok, detail } in &findings {
        table.row([what.clone(), if *ok { "yes" } else { "no" }.to_owned(), detail.clone()]);
    }
    output::print(context.output, &table, &findings)?;
    Ok(u8::from(findings.iter().any(|finding| !finding.ok)))
}

async fn findings(client: &Client) -> Result<Vec<Finding>> {
    let sets: Api<StatefulSet> = Api::namespaced(client.clone(), SYSTEM_NAMESPACE);
    let optional = recorded_member(client).await?.map(|member| member.optional_components()).unwrap_or_default();
    let mut components = vec!["agent", "gateway", "dns"];
    components.extend(optional.iter().map(String::as_str));
    if Api::<StatefulSet>::namespaced(client.clone(), HUB_NAMESPACE).get_opt("hub").await.map_err(explain)?.is_some() {
        components.insert(0, "hub");
    }
    let states = wait::states(client, &components).await?;
    let mut findings = Vec::new();
    for state in states {
        let reasons = if state.ready { String::new() } else { wait::reasons(client, &state.name).await? };
        findings.push(Finding { what: state.name, ok: state.ready, detail: state.detail + &reasons });
    }
    if let Some(gateways) = sets.get_opt("gateway").await.map_err(explain)? {
        findings.push(gateway_addresses(client, &gateways).await?);
    }
    findings.push(crds(client).await?);
    findings.push(webhook(client).await?);
    findings.extend(validator(client).await?);
    findings.push(zone(client).await?);
    Ok(findings)
}

async fn gateway_addresses(client: &Client, gateways: &StatefulSet) -> Result<Finding> {
    let replicas = u16::try_from(gateways.spec.replicas.unwrap_or(1))?;
    let missing = gateway_address::missing(&gateway_address::services(client).await?, replicas);
    let detail = if missing.is_empty() { "each gateway has one".to_owned() } else { missing.join("; ") };
    Ok(Finding { what: "addresses".to_owned(), ok: missing.is_empty(), detail })
}

async fn crds(client: &Client) -> Result<Finding> {
    let names = crds::absent(client).await?;
    let detail =
        if names.is_empty() { "all are installed".to_owned() } else { format!("missing: {}", names.join(", ")) };
    Ok(Finding { what: "CRDs".to_owned(), ok: names.is_empty(), detail })
}

/// Without the certificate of the agent in it, the API server cannot call the webhook.
async fn webhook(client: &Client) -> Result<Finding> {
    let configurations: Api<MutatingWebhookConfiguration> = Api::all(client.clone());
    let configuration = configurations.get_opt(injection::WEBHOOK_CONFIGURATION).await.map_err(explain)?;
    let (ok, detail) = match configuration {
        None => (false, "is not installed: no pod gets a sidecar"),
        Some(found) => match found.webhooks.iter().flatten().all(|webhook| webhook.client_config.ca_bundle.is_some()) {
            true => (true, "adds sidecars to pods"),
            false => (false, "has no caBundle yet: the agent writes it"),
        },
    };
    Ok(Finding { what: "webhook".to_owned(), ok, detail: detail.to_owned() })
}

/// `None` if an earlier release is installed, which has neither this webhook nor the roles for users.
async fn validator(client: &Client) -> Result<Option<Finding>> {
    let configurations: Api<ValidatingWebhookConfiguration> = Api::all(client.clone());
    let configuration = configurations.get_opt(injection::VALIDATOR_CONFIGURATION).await.map_err(explain)?;
    let role = Api::<ClusterRole>::all(client.clone()).get_metadata_opt("isthmus-edit").await.map_err(explain)?;
    let (ok, detail) = match configuration {
        None if role.is_none() => return Ok(None),
        None => (false, "is not installed: the API server stores invalid objects"),
        Some(found) => match found.webhooks.iter().flatten().all(|webhook| webhook.client_config.ca_bundle.is_some()) {
            true => (true, "rejects invalid objects"),
            false => (false, "has no caBundle yet: the default revision's agent writes it"),
        },
    };
    Ok(Some(Finding { what: "validation".to_owned(), ok, detail: detail.to_owned() }))
}

async fn zone(client: &Client) -> Result<Finding> {
    let (ok, detail) = match cluster_dns::state(client).await {
        Ok(ZoneState::Shim) => (true, "is forwarded to the Service dns".to_owned()),
        Ok(ZoneState::Elsewhere) => (false, "is not forwarded to the Service dns".to_owned()),
        // Another DNS server may well forward it.
        Ok(ZoneState::Unknown) => (true, "cannot be checked: the cluster's DNS is not CoreDNS".to_owned()),
        Err(error) => (false, format!("{error:#}")),
    };
    Ok(Finding { what: CLUSTERSET_ZONE.to_owned(), ok, detail })
}
