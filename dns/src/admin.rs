//! What the shim shows under `/debug`.

use std::future::ready;
use std::sync::Arc;

use admin_api::Failure;
use admin_api::dns::{Cache, DnsView, Explain, Explanation, GetCache, GetView};
use discovery::Client;
use mesh::request::{Question, QuestionKind, Zones};
use telemetry::Admin;

use crate::forward::Forwarder;
use crate::lost::AnsweredView;

const NAME_HINT: &str = "/debug/explain?name=reviews.default.svc.clusterset.local&type=A";
const TYPE_HINT: &str = "use A, AAAA, SRV, TXT, CNAME, PTR, SOA or ANY";

/// Adds the routes that show the view, its answers and the cache.
pub(crate) fn routes(
    admin: Admin,
    client: &Client,
    answered: Arc<AnsweredView>,
    zones: Zones,
    forwarder: Forwarder,
) -> Admin {
    let client = client.clone();
    admin
        .document(move |GetView| ready(view(&client)))
        .document(move |query: Explain| ready(explain(&answered, zones, query).into()))
        .document(move |GetCache| {
            let (entries, bytes) = forwarder.cache_size();
            ready(Cache { entries, bytes })
        })
}

fn view(client: &Client) -> DnsView {
    let view = Arc::clone(&client.view().borrow());
    DnsView {
        revision: view.revision,
        cluster: view.cluster().map(ToString::to_string),
        age_ms: client.age().map(|age| age.as_millis() as u64),
        hosts: view.hosts.iter().map(|(name, entry)| (name, entry.as_ref().into())).collect(),
    }
}

/// The current response to a question, and the reasons for it.
fn explain(answered: &AnsweredView, zones: Zones, query: Explain) -> Result<Explanation, Failure> {
    let name = query.name.ok_or_else(|| Failure::new("name: the parameter is required", NAME_HINT))?;
    let record_type = query.record_type.as_deref().unwrap_or("A").to_ascii_uppercase();
    let kind = QuestionKind::from_text(&record_type)
        .ok_or_else(|| Failure::new(format!("type: unsupported query type {record_type:?}"), TYPE_HINT))?;
    let name = name.trim_end_matches('.').to_ascii_lowercase();

    let view = answered.current();
    let question = Question { name: &name, kind, without_entries: false };
    let decision = mesh::request::resolve(&view, zones, &question);
    let mut because: Vec<String> = decision.reasons.iter().map(ToString::to_string).collect();
    if decision != mesh::request::resolve(&answered.of_agent(), zones, &question) {
        let lost: Vec<String> = answered.lost_clusters().iter().map(ToString::to_string).collect();
        because.push(format!("pods are omitted because no gateway reaches their cluster: {}", lost.join(", ")));
    }

    Ok(Explanation {
        name,
        record_type,
        revision: view.revision,
        cluster: view.cluster().map(ToString::to_string),
        decision: (&decision).into(),
        because,
    })
}
