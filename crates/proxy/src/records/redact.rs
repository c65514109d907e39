//! Hides the credentials of the mesh's operator from debug pages, which the application in the pod can read.

use std::sync::Arc;

use mesh::model::{JwksSource, LogOutput, TelemetrySettings, View, Workload};

/// The view without the shared secrets of token issuers, and without the values of collectors' headers, which are usually
/// API keys.
pub fn without_credentials(view: &View) -> View {
    let mut view = view.clone();
    if let Some(workload) = view.workload.as_mut().filter(|workload| may_have_credentials(workload)) {
        redact_workload(Arc::make_mut(workload));
    }
    for (name, pod) in view.unmeshed_workloads.clone().iter().filter(|(_, pod)| may_have_credentials(&pod.workload)) {
        let mut pod = Arc::clone(pod);
        redact_workload(&mut Arc::make_mut(&mut pod).workload);
        view.unmeshed_workloads.insert(name.clone(), pod);
    }
    view
}

fn may_have_credentials(workload: &Workload) -> bool {
    !workload.config.telemetry.is_default() || !workload.config.inbound.tokens.is_empty()
}

fn redact_workload(workload: &mut Workload) {
    let config = Arc::make_mut(&mut workload.config);
    config.telemetry.client.iter_mut().chain(&mut config.telemetry.server).map(Arc::make_mut).for_each(redact);
    for rule in config.inbound.tokens.iter_mut().map(Arc::make_mut) {
        if let JwksSource::Inline(keys) = &mut rule.keys {
            *keys = mesh::request::without_secret_keys(keys);
        }
    }
}

fn redact(settings: &mut TelemetrySettings) {
    let of_spans = settings.tracing.as_mut().map(|tracing| &mut Arc::make_mut(tracing).provider.collector);
    let of_logs = settings.access_logs.iter_mut().flatten().filter_map(|log| match &mut log.output {
        LogOutput::Collector { collector, .. } => Some(&mut **collector),
        _ => None,
    });
    for value in of_logs.chain(of_spans).flat_map(|collector| collector.headers.values_mut()) {
        "[redacted]".clone_into(value);
    }
}

#[cfg(test)]
mod tests {
    use mesh::model::{MtlsMode, UnmeshedWorkload};
    use serde_json::json;

    use super::*;

    #[test]
    fn shared_secrets_are_hidden_at_sidecars_and_at_the_gateways_of_unmeshed_pods() {
        let origin = json!({"object": {"kind": "RequestAuthentication", "namespace": "a", "name": "n"}, "path": "p"});
        let keys = json!({"inline": r#"{"keys": [{"kty": "oct", "kid": "first", "k": "c2VzYW1l"}]}"#});
        let rule = json!({"origin": origin, "issuer": "i", "keys": keys, "timeout": 5});
        let workload = Workload {
            namespace: "a".parse().unwrap(),
            name: "web".into(),
            service_account: "web".into(),
            labels: Default::default(),
            ports: Vec::new(),
            mtls: MtlsMode::Strict,
            global_number: None,
            locality: String::new(),
            config: serde_json::from_value(json!({"inbound": {"tokens": [rule]}})).unwrap(),
        };
        let mut view = View { workload: Some(Arc::new(workload.clone())), ..View::default() };
        let unmeshed = UnmeshedWorkload { address: [10, 0, 0, 1].into(), workload };
        view.unmeshed_workloads.insert("a/web".into(), Arc::new(unmeshed));
        let shown = serde_json::to_string(&without_credentials(&view)).unwrap();
        assert_eq!((shown.matches("first").count(), shown.matches("c2VzYW1l").count()), (2, 0), "{shown}");
    }
}
