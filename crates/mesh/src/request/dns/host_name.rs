//! The `hostNames` of ClusterTrafficPolicies: aliases of clusterset names.

use super::records::ZoneQuery;
use super::{DnsDecision, DnsReason, Question, Zone};
use crate::model::View;

/// Answers a query for a name in `hostNames` with a CNAME to the service's clusterset name.
///
/// A query with `without_entries` gets no such answer. An agent sets it for a host that it exports, and so always gets
/// the host's real address.
pub(super) fn answer(view: &View, question: &Question<'_>) -> Option<DnsDecision> {
    let service = view.service_of_host_name(question.name).filter(|_| !question.without_entries)?;
    let alias = ZoneQuery { view, question, zone: Zone::Clusterset }.cname(&service.clusterset_host());
    Some(DnsDecision { zone: None, reasons: vec![DnsReason::HostName], ..alias })
}
