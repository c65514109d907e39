//! What a record says about why its request left the cluster, was denied, or failed.

use mesh::model::{Denial, Reason};

use super::record::{ClosedBy, Record, Reporter};
use crate::error::flag;

/// A gateway does not tell another cluster which of its checks has failed.
const GATEWAY_RULE: &str =
    "east-west gateway: the client is outside its cluster's scope, or the export forbids the call";

impl Record {
    /// Why the request or connection left the client's cluster. `None` if it did not, and at the server's proxy.
    pub fn remote_reason(&self) -> Option<&'static str> {
        let (from, to) = (&self.reported_source().cluster, &self.destination.cluster);
        let is_remote = self.gateways.is_some() || (!from.is_empty() && !to.is_empty() && from != to);
        if self.reporter != Reporter::Source || !is_remote {
            return None;
        }
        if let Some(Reason::Spilled { why }) = self.reasons.last() {
            return Some(why);
        }
        let has = |wanted: &dyn Fn(&Reason) -> bool| self.reasons.iter().any(wanted);
        Some(if has(&|reason| matches!(reason, Reason::NoLocalEndpoint)) {
            "no-local-endpoint"
        } else if self.attempts > 1 {
            "retry"
        } else if has(&|reason| matches!(reason, Reason::Draining { cluster, .. } if cluster.as_str() != to)) {
            "draining"
        } else if has(&|reason| matches!(reason, Reason::ClusterPolicy { .. })) {
            "cluster-policy"
        } else {
            // Local endpoints are ejected or warming up, or a DestinationRule's locality settings prefer others.
            "failover"
        })
    }

    /// Notes that this proxy refused or shed the request or connection, because its source is over its share.
    pub(crate) fn set_overloaded(&mut self, error: String) {
        self.set_response_flag(flag::UPSTREAM_OVERFLOW);
        self.response_code_details = Denial::Overloaded.as_str().into();
        (self.error, self.closed_by) = (Some(error), ClosedBy::Us);
    }

    /// Whether a policy denied the request or connection, at this proxy or at a gateway on the way to the server.
    pub fn is_denied(&self) -> bool {
        self.denial().is_some()
    }

    /// The rule that denied the request or connection, such as
    /// `AuthorizationPolicy default/reviews spec.rules[0]`. It never quotes the request.
    pub fn denied_by(&self) -> Option<String> {
        let denial = self.denial()?;
        let rule = self.reasons.iter().rev().find_map(|reason| match reason {
            Reason::Rule { origin } => Some(origin.to_string()),
            _ => None,
        });
        let unmatched = self.reasons.iter().filter_map(|reason| match reason {
            Reason::NoRule { object } => Some(object.to_string()),
            _ => None,
        });
        let unmatched: Vec<String> = unmatched.collect();
        Some(match denial {
            _ if self.is_denied_by_gateway => GATEWAY_RULE.to_owned(),
            Denial::Policy if !unmatched.is_empty() => format!("no rule of {} matches", unmatched.join(", ")),
            Denial::Policy | Denial::RateLimited => rule.unwrap_or_else(|| denial.to_string()),
            Denial::TokenInvalid => "RequestAuthentication: the token is invalid".to_owned(),
            Denial::MtlsRequired => "PeerAuthentication: mode STRICT".to_owned(),
            Denial::MtlsDisabled => "PeerAuthentication: mode DISABLE".to_owned(),
            Denial::UnknownHost => "outboundTrafficPolicy: mode REGISTRY_ONLY".to_owned(),
            Denial::NotExported => "ServiceExport: not exported to the client's cluster".to_owned(),
            other => other.to_string(),
        })
    }

    fn denial(&self) -> Option<Denial> {
        if self.is_denied_by_gateway {
            return Some(Denial::Policy);
        }
        if self.closed_by == ClosedBy::Upstream {
            return None;
        }
        let decided = self.reasons.iter().find_map(|reason| match reason {
            Reason::Denied { denial } => Some(*denial),
            _ => None,
        });
        let denial = decided.or_else(|| match (self.flags, &*self.response_code_details) {
            (flag::UNAUTHORIZED_EXTERNAL_SERVICE, _) => Some(Denial::Policy),
            (flag::RATE_LIMITED, _) => Some(Denial::RateLimited),
            (_, "jwt_authn_access_denied") => Some(Denial::TokenInvalid),
            _ => None,
        });
        denial.filter(|denial| {
            matches!(
                denial,
                Denial::Policy
                    | Denial::RateLimited
                    | Denial::TokenInvalid
                    | Denial::MtlsRequired
                    | Denial::MtlsDisabled
                    | Denial::UnknownHost
                    | Denial::NotExported
            )
        })
    }
}

#[cfg(test)]
mod tests {
    use super::super::workload_metadata::WorkloadMetadata;
    use super::*;
    use crate::error::UpstreamError;

    fn between(from: &str, to: &str, reasons: Vec<Reason>) -> Record {
        let party = |cluster: &str| WorkloadMetadata { cluster: cluster.to_owned(), ..Default::default() }.into();
        let mut record = Record::begin(Reporter::Source, "http", String::new());
        (record.source, record.destination, record.reasons, record.attempts) = (party(from), party(to), reasons, 1);
        record
    }

    #[test]
    fn only_requests_to_another_cluster_have_a_remote_reason() {
        let local = Reason::LocalFirst { endpoints: 1 };
        let draining = Reason::Draining { cluster: "south".parse().unwrap(), percent: 0 };
        assert_eq!(between("east", "east", vec![local.clone()]).remote_reason(), None);
        assert_eq!(between("east", "", vec![Reason::NoLocalEndpoint]).remote_reason(), None);
        assert_eq!(between("east", "west", vec![Reason::NoLocalEndpoint]).remote_reason(), Some("no-local-endpoint"));
        assert_eq!(between("east", "west", vec![local.clone(), draining]).remote_reason(), Some("draining"));
        let mut record = between("east", "west", vec![local]);
        assert_eq!(record.remote_reason(), Some("failover"));
        record.attempts = 2;
        assert_eq!(record.remote_reason(), Some("retry"));
    }

    #[test]
    fn a_client_counts_the_denials_of_gateways_and_leaves_the_others_to_the_server() {
        let denied_by = |denial, is_from_gateway| {
            let mut record = between("east", "west", Vec::new());
            record.set_flow_error(&UpstreamError { is_from_gateway, ..UpstreamError::denied(denial, "denied") });
            record.denied_by()
        };

        assert_eq!(denied_by(Denial::Policy, true).as_deref(), Some(GATEWAY_RULE));
        assert_eq!(denied_by(Denial::Policy, false), None);
        assert_eq!(denied_by(Denial::NoEndpoint, true), None);
    }

    #[test]
    fn policies_deny_and_outages_do_not() {
        let denied_by = |denial| {
            let mut record = between("east", "east", vec![Reason::Denied { denial }]);
            record.closed_by = ClosedBy::Us;
            record.denied_by()
        };
        assert_eq!(denied_by(Denial::MtlsRequired).as_deref(), Some("PeerAuthentication: mode STRICT"));
        assert_eq!(denied_by(Denial::ClusterUnreachable), None);
    }
}
