//! DestinationRule.

pub(super) mod load_balancer;
mod pool;

use std::collections::BTreeSet;

use super::rules;
use super::traffic::{self, ExportToKind};
use crate::error::FieldErrors;
use crate::istio::DestinationRule;
use crate::istio::destination_rule::{
    ClientTls, ClientTlsMode, OutlierDetection, PortTrafficPolicy, RetryBudget, TrafficPolicy, Tunnel,
};

pub(super) use pool::check as check_pool;

pub(super) fn check(object: &DestinationRule, errors: &mut FieldErrors) {
    let spec = &object.spec;
    errors.check("spec.host", traffic::wildcard_domain(&spec.host));
    check_policy("spec.trafficPolicy", &spec.traffic_policy, errors);
    let mut names = BTreeSet::new();
    for (index, subset) in spec.subsets.iter().enumerate() {
        let path = format!("spec.subsets[{index}]");
        errors.check(format!("{path}.name"), rules::label_of_any_case(&subset.name));
        errors.check(format!("{path}.name"), rules::unique(&subset.name, &mut names));
        traffic::labels(&format!("{path}.labels"), &subset.labels, errors);
        check_policy(&format!("{path}.trafficPolicy"), &subset.traffic_policy, errors);
    }
    let exporter = if spec.workload_selector.is_some() { ExportToKind::Selective } else { ExportToKind::Other };
    let namespace = object.metadata.namespace.as_deref().unwrap_or("default");
    traffic::export_to(namespace, &spec.export_to, exporter, errors);
    if let Some(selector) = &spec.workload_selector {
        traffic::labels("spec.workloadSelector.matchLabels", &selector.match_labels, errors);
    }
}

fn check_policy(path: &str, policy: &Option<TrafficPolicy>, errors: &mut FieldErrors) {
    let Some(policy) = policy else { return };
    if *policy == TrafficPolicy::default() {
        let hint = "add loadBalancer, connectionPool, outlierDetection, tls or portLevelSettings, or remove the field";
        return errors.add(path, "must have at least one field", hint);
    }
    if policy.tunnel.is_some() && policy.proxy_protocol.is_some() {
        errors.add_conflict(path, "tunnel", "proxyProtocol");
    }
    load_balancer::check(&format!("{path}.loadBalancer"), &policy.load_balancer, errors);
    check_pool(&format!("{path}.connectionPool"), &policy.connection_pool, errors);
    check_outlier(&format!("{path}.outlierDetection"), &policy.outlier_detection, errors);
    check_tls(&format!("{path}.tls"), &policy.tls, errors);
    for (index, settings) in policy.port_level_settings.iter().enumerate() {
        check_port(&format!("{path}.portLevelSettings[{index}]"), settings, errors);
    }
    check_tunnel(&format!("{path}.tunnel"), &policy.tunnel, errors);
    check_budget(&format!("{path}.retryBudget"), &policy.retry_budget, errors);
}

fn check_port(path: &str, settings: &PortTrafficPolicy, errors: &mut FieldErrors) {
    match &settings.port {
        Some(port) => errors.check(format!("{path}.port.number"), rules::port(port.number)),
        None => errors.add(
            format!("{path}.port"),
            "is required",
            "add port: {number: …}; settings for all ports belong directly in trafficPolicy",
        ),
    }
    let without_port = PortTrafficPolicy { port: None, ..settings.clone() };
    if without_port == PortTrafficPolicy::default() {
        let hint = "add loadBalancer, connectionPool, outlierDetection or tls, or remove the entry";
        return errors.add(path, "must have at least one field other than port", hint);
    }
    load_balancer::check(&format!("{path}.loadBalancer"), &settings.load_balancer, errors);
    check_pool(&format!("{path}.connectionPool"), &settings.connection_pool, errors);
    check_outlier(&format!("{path}.outlierDetection"), &settings.outlier_detection, errors);
    check_tls(&format!("{path}.tls"), &settings.tls, errors);
}

fn check_outlier(path: &str, outlier: &Option<OutlierDetection>, errors: &mut FieldErrors) {
    let Some(outlier) = outlier else { return };
    errors.check_some(&format!("{path}.interval"), &outlier.interval, traffic::duration);
    errors.check_some(&format!("{path}.baseEjectionTime"), &outlier.base_ejection_time, traffic::duration);
    let counts = [
        ("consecutive5xxErrors", outlier.consecutive_5xx_errors),
        ("consecutiveGatewayErrors", outlier.consecutive_gateway_errors),
        ("consecutiveLocalOriginFailures", outlier.consecutive_local_origin_failures),
        ("consecutiveErrors", Some(outlier.consecutive_errors)),
    ];
    for (field, count) in counts {
        traffic::count(format!("{path}.{field}"), count.unwrap_or(0), errors);
    }
    if !outlier.split_external_local_origin_errors && outlier.consecutive_local_origin_failures.unwrap_or(0) > 0 {
        let message = "has no effect unless splitExternalLocalOriginErrors is true";
        let hint = "add splitExternalLocalOriginErrors: true";
        errors.add(format!("{path}.consecutiveLocalOriginFailures"), message, hint);
    }
    let percents = [
        ("maxEjectionPercent", outlier.max_ejection_percent),
        ("failurePercentageThreshold", outlier.failure_percentage_threshold),
        ("minHealthPercent", Some(outlier.min_health_percent)),
    ];
    for (field, percent) in percents {
        errors.check(format!("{path}.{field}"), rules::whole_percent(percent, "use a whole number, such as 50"));
    }
    let codes = &outlier.outlier_detection_http_error_codes;
    errors.check_each(&format!("{path}.outlierDetectionHttpErrorCodes"), codes, |status: &i64| {
        let message = format!("{status} must be an HTTP status from 100 to 599");
        rules::ensure((100..=599).contains(status), message, "use a status that the server returns, such as 503")
    });
}

fn check_tls(path: &str, tls: &Option<ClientTls>, errors: &mut FieldErrors) {
    let Some(tls) = tls else { return };
    if !matches!(tls.mode, ClientTlsMode::Simple | ClientTlsMode::Mutual) {
        return;
    }
    let mutual = tls.mode == ClientTlsMode::Mutual;
    if tls.insecure_skip_verify == Some(true) {
        let verified = [
            ("caCertificates", !tls.ca_certificates.is_empty()),
            ("subjectAltNames", !tls.subject_alt_names.is_empty()),
            ("credentialName", !mutual && !tls.credential_name.is_empty()),
        ];
        let hint = "remove it, or set insecureSkipVerify: false to verify the server";
        errors.add_where(path, &verified, "must not be set when insecureSkipVerify is true", hint);
    }
    let files = [
        ("clientCertificate", !tls.client_certificate.is_empty()),
        ("privateKey", !tls.private_key.is_empty()),
        ("caCertificates", !tls.ca_certificates.is_empty()),
        ("caCrl", !tls.ca_crl.is_empty()),
    ];
    if !tls.credential_name.is_empty() {
        let hint = "use either credentialName, with the certificates in its Secret, or the file paths";
        errors.add_where(path, &files, "cannot be set together with credentialName", hint);
    } else if mutual {
        let missing = files.map(|(field, is_set)| (field, !is_set));
        errors.add_where(path, &missing[..2], "is required with MUTUAL", "specify the file, or use credentialName");
    }
}

fn check_tunnel(path: &str, tunnel: &Option<Tunnel>, errors: &mut FieldErrors) {
    let Some(tunnel) = tunnel else { return };
    if tunnel.protocol == "POST" {
        let hint = "use CONNECT, which every HTTP proxy supports";
        errors.add(format!("{path}.protocol"), "POST is not implemented", hint);
    } else if !matches!(tunnel.protocol.as_str(), "" | "CONNECT") {
        errors.add(
            format!("{path}.protocol"),
            format!("{:?} must be CONNECT", tunnel.protocol),
            "set protocol: CONNECT, or omit the field",
        );
    }
    if tunnel.target_host.parse::<std::net::IpAddr>().is_err() {
        errors.check(format!("{path}.targetHost"), traffic::fqdn(&tunnel.target_host));
    }
    errors.check(format!("{path}.targetPort"), rules::port(tunnel.target_port));
}

fn check_budget(path: &str, budget: &Option<RetryBudget>, errors: &mut FieldErrors) {
    let Some(budget) = budget else { return };
    errors.check_some(&format!("{path}.percent"), &budget.percent, traffic::percent);
    traffic::count(format!("{path}.minRetryConcurrency"), budget.min_retry_concurrency, errors);
    errors.check_some(&format!("{path}.budgetInterval"), &budget.budget_interval, traffic::duration);
}
