//! `hubctl verify-install`: whether what was installed is ready, and whether pods get sidecars and resolve names.
//! `hubctl check` sends probes over it.

use admin_api::agent::GetImports;
use admin_api::sidecar::GetDnsCapture;
use anyhow::Result;
use config::Severity;
use k8s_openapi::api::admissionregistration::v1::{MutatingWebhookConfiguration, ValidatingWebhookConfiguration};
use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::Pod;
use kube::api::Api;
use kube::{Client, ResourceExt as _};
use mesh::model::{CLUSTERSET_ZONE, SYSTEM_NAMESPACE};
use serde::Serialize;

use crate::cli::{IMAGE, VerifyInstall};
use crate::context::Context;
use crate::gateway_health::{self, GatewayHealth};
use crate::kubernetes::admission_probe::{self, Admission};
use crate::kubernetes::client::{connect, explain};
use crate::kubernetes::cluster_dns::{self, Forwarders, Resolution};
use crate::kubernetes::manifests::{Gateways, HUB_NAMESPACE, Member};
use crate::kubernetes::member_record::recorded_member;
use crate::kubernetes::{components, crds, gateway_address, pod_admin, wait};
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
    let findings = Box::pin(findings(&client)).await?;
    let mut table = Table::new(&["WHAT", "OK", "DETAIL"]);
    for Finding { what, ok, detail } in &findings {
        table.row([what.clone(), if *ok { "yes" } else { "no" }.to_owned(), detail.clone()]);
    }
    output::print(context.output, &table, &findings)?;
    Ok(u8::from(findings.iter().any(|finding| !finding.ok)))
}

async fn findings(client: &Client) -> Result<Vec<Finding>> {
    let sets: Api<StatefulSet> = Api::namespaced(client.clone(), SYSTEM_NAMESPACE);
    let member = recorded_member(client).await?;
    let optional = optional_components(client, member.as_ref()).await?;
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
    let gateways = sets.get_opt("gateway").await.map_err(explain)?;
    if let Some(gateways) = &gateways {
        findings.push(gateway_addresses(client, gateways).await?);
    }
    findings.push(crds(client).await?);
    // The cluster's policies may admit only images from its own registry.
    let image = gateways.and_then(|set| set.spec.template.spec?.containers.into_iter().next()?.image);
    let image = member.as_ref().map(|member| member.image.as_str()).or(image.as_deref());
    findings.push(webhook(client, image.unwrap_or(IMAGE)).await?);
    findings.push(validator(client).await?);
    findings.push(zone(client, member.is_some_and(|member| member.no_dns)).await?);
    findings.extend(unaccepted(client).await);
    let configured = Box::pin(gateway_health::on_kubernetes(client)).await;
    for it in configured.unwrap_or_else(|error| vec![GatewayHealth::unchecked(&error)]) {
        findings.push(Finding { what: it.name, ok: it.severity != Some(Severity::Error), detail: it.detail });
    }
    Ok(findings)
}

/// Returns a warning about the members that the cluster has not accepted, or `None` if there are none. This is not a
/// failure, because members are first accepted after the installation.
async fn unaccepted(client: &Client) -> Option<Finding> {
    let imports = pod_admin::ask_agents(client, &GetImports).await.into_iter().max_by_key(|it| it.hub_revision)?;
    let names = Vec::from_iter(imports.unaccepted()).join(", ");
    let detail = format!("warning: no calls cross to or from {names}; hint: run `hubctl trust accept` for each");
    (!names.is_empty()).then(|| Finding { what: "acceptance".to_owned(), ok: true, detail })
}

/// The recorded components, followed by those that only their objects show.
async fn optional_components(client: &Client, member: Option<&Member>) -> Result<Vec<String>> {
    let recorded = member.map(Member::optional_components).unwrap_or_default();
    let mut found = match Box::pin(components::optional(client)).await {
        // With a record, the operator needs no permission to list objects in all namespaces.
        Err(_) if member.is_some() => return Ok(recorded),
        found => found?,
    };
    found.retain(|name| !recorded.contains(name));
    Ok(recorded.into_iter().chain(found).collect())
}

async fn gateway_addresses(client: &Client, gateways: &StatefulSet) -> Result<Finding> {
    let annotations = gateways.spec.template.metadata.as_ref().and_then(|pod| pod.annotations.as_ref());
    if annotations.is_some_and(|all| all.contains_key(Gateways::OUTBOUND_ONLY_ANNOTATION)) {
        let detail = "none is needed: the cluster is outbound-only".to_owned();
        return Ok(Finding { what: "addresses".to_owned(), ok: true, detail });
    }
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

/// Only a pod that passes through the API server shows that the API server reaches the webhook.
async fn webhook(client: &Client, image: &str) -> Result<Finding> {
    let configurations: Api<MutatingWebhookConfiguration> = Api::all(client.clone());
    let configuration = configurations.get_opt(injection::WEBHOOK_CONFIGURATION).await.map_err(explain)?;
    let (ok, detail) = match configuration.map(|found| found.webhooks.unwrap_or_default()) {
        None => (false, "is not installed: no pod gets a sidecar".to_owned()),
        Some(webhooks) if webhooks.iter().any(|webhook| webhook.client_config.ca_bundle.is_none()) => {
            (false, "has no caBundle yet: the agent writes it".to_owned())
        }
        Some(webhooks) => {
            // There, Isthmus leaves Istio's labels to Istio.
            let beside_istio = !webhooks.iter().any(|webhook| webhook.name.starts_with("istio-namespace."));
            match admission_probe::sidecar_injection(client, image, beside_istio).await? {
                Admission::Injected(namespace) => {
                    (true, format!("adds sidecars to pods: tried in {namespace} as a dry run"))
                }
                Admission::Blocked(why) => (false, why),
                Admission::Unknown(why) => (true, format!("cannot be checked with a pod: {why}")),
            }
        }
    };
    Ok(Finding { what: "webhook".to_owned(), ok, detail })
}

async fn validator(client: &Client) -> Result<Finding> {
    let configurations: Api<ValidatingWebhookConfiguration> = Api::all(client.clone());
    let configuration = configurations.get_opt(injection::VALIDATOR_CONFIGURATION).await.map_err(explain)?;
    let (ok, detail) = match configuration {
        None => (false, "is not installed: the API server stores invalid objects"),
        Some(found) => match found.webhooks.iter().flatten().all(|webhook| webhook.client_config.ca_bundle.is_some()) {
            true => (true, "rejects invalid objects"),
            false => (false, "has no caBundle yet: the default revision's agent writes it"),
        },
    };
    Ok(Finding { what: "validation".to_owned(), ok, detail: detail.to_owned() })
}

/// `no_dns`: the operator chose not to forward the zone.
async fn zone(client: &Client, no_dns: bool) -> Result<Finding> {
    let (ok, detail) = match cluster_dns::resolution(client).await? {
        Resolution::Works => (true, "resolves through a pod's own name server".to_owned()),
        Resolution::Unknown(why) => (true, format!("cannot be checked: {why}")),
        Resolution::Fails(why) if no_dns || Forwarders::detect(client).await?.is_empty() => {
            match sidecar_problem(client).await? {
                None => (true, format!("resolves only in pods with a sidecar: {why}")),
                Some(problem) => (false, format!("does not resolve: {why}, and {problem}")),
            }
        }
        Resolution::Fails(why) => {
            let hint = "run `hubctl install dns`; if only pods with a sidecar need the names, join with --no-dns";
            (false, format!("does not resolve in pods without a sidecar: {why}; hint: {hint}"))
        }
    };
    Ok(Finding { what: CLUSTERSET_ZONE.to_owned(), ok, detail })
}

/// Why some pod with a sidecar depends on the cluster's DNS after all. Only one pod is asked.
async fn sidecar_problem(client: &Client) -> Result<Option<String>> {
    let mut pods = pod_admin::ready_pods(client, None, injection::MESHED_LABEL).await?;
    pods.retain(injection::has_sidecar);
    let name = |pod: &Pod| format!("{}/{}", pod.namespace().unwrap_or_default(), pod.name_any());
    if let Some(pod) =
        pods.iter().find(|pod| injection::sidecar_variable(pod, injection::CAPTURE_DNS_VARIABLE).is_none())
    {
        return Ok(Some(format!("the sidecar of {} does not capture DNS; hint: recreate the pod", name(pod))));
    }
    let Some(pod) = pods.first() else { return Ok(None) };
    let page = pod_admin::get(client, pod, &GetDnsCapture).await?;
    let hint = "NetworkPolicies must allow port 15053 of the DNS shim";
    Ok((!page.reaches_shim).then(|| format!("{} does not reach the DNS shim; hint: {hint}", name(pod))))
}
