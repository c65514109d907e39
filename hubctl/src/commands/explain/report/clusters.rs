//! How requests are divided between clusters, in one line.

use admin_api::proxy::{Division, LocalHealth, Spill};
use mesh::model::{ClusterMode, ClusterTraffic};

/// The configured division and the current one.
pub(super) fn render(rules: &ClusterTraffic, division: &Division) -> String {
    let by = rules.origin.as_ref().map_or("the default".to_owned(), ToString::to_string);
    let mut parts = vec![format!("{by}: {}", rules.mode.as_str())];
    parts.extend(rules.inheritance().map(|fields| format!("inherits {fields}")));
    if rules.mode == ClusterMode::LocalFirst {
        parts.push(overflow(rules));
    }
    if rules.max_share_percent < 100 {
        parts.push(format!("at most {} % spill over", rules.max_share_percent));
    }
    let under_way = division.remote_under_way;
    if let Some(limit) = rules.max_requests {
        parts.push(format!("{under_way} of at most {limit} requests to other clusters are in flight"));
    }
    if let (Some(share), Some(LocalHealth { healthy, known })) = (division.local_share, division.local) {
        let verb = if division.spill.is_some() { "try this cluster first" } else { "stay here" };
        parts.push(format!("now {:.0} % {verb}, {healthy} of {known} endpoints are healthy", share * 100.0));
    }
    match &division.spill {
        Some(Spill { why, requests, seconds_ago }) => parts
            .push(format!("pods are {why}: {requests} requests have spilled over, the last one {seconds_ago} s ago")),
        None if rules.on_load => parts.push("onLoad is set, and no request has spilled over lately".to_owned()),
        None => {}
    }
    parts.join("; ")
}

fn overflow(rules: &ClusterTraffic) -> String {
    let below = match rules.overflow_percent {
        0 => "requests leave when no local endpoint is healthy".to_owned(),
        percent => format!("requests spill over below {percent} % healthy local endpoints"),
    };
    format!("{below} and return after {} s at {} %", rules.return_after.as_secs_f64(), rules.return_percent)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_rules_and_what_holds_now_are_one_line() {
        let rules = ClusterTraffic { max_requests: Some(20), ..ClusterTraffic::default() };
        let division = Division {
            local_share: Some(0.5),
            local: Some(LocalHealth { healthy: 1, known: 4 }),
            remote_under_way: 3,
            spill: None,
        };
        assert_eq!(
            render(&rules, &division),
            "the default: local-first; requests spill over below 50 % healthy local endpoints and return after 5 s at 80 %; \
             3 of at most 20 requests to other clusters are in flight; now 50 % stay here, 1 of 4 endpoints are healthy"
        );
    }

    #[test]
    fn an_inherited_field_is_shown_with_its_policy() {
        let policy = |name: &str| {
            let kind = "ClusterTrafficPolicy".to_owned();
            std::sync::Arc::new(mesh::model::ObjectRef { kind, namespace: "shop".to_owned(), name: name.to_owned() })
        };
        let rules = ClusterTraffic {
            origin: Some(policy("pay")),
            inherited: [(ClusterTraffic::MODE.to_owned(), policy("all"))].into(),
            mode: ClusterMode::Weighted,
            ..ClusterTraffic::default()
        };
        assert_eq!(
            render(&rules, &Division::default()),
            "ClusterTrafficPolicy shop/pay: weighted; inherits mode from ClusterTrafficPolicy shop/all"
        );
    }
}
