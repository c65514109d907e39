//! One query and its response, independent of the transport.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use hickory_proto::op::{Message, Query, ResponseCode};
use hickory_proto::rr::{DNSClass, Name, Record, RecordType};
use mesh::model::View;
use mesh::request::{Zone, Zones};
use tokio::sync::watch;

use crate::forward::{Flags, ForwardError, Forwarder};
use crate::lost::AnsweredView;
use crate::metrics::Metrics;
use crate::reply::{self, Reply, ZoneAnswer};

/// A query with the header flags that affect its response.
#[derive(Debug, Clone)]
pub(crate) struct ClientQuery {
    /// The only question, in the client's letter case.
    pub(crate) question: Query,
    /// Recursion desired.
    pub(crate) recursion_desired: bool,
    /// The client validates DNSSEC itself (CD).
    pub(crate) checking_disabled: bool,
    /// The client requests DNSSEC records (DO).
    pub(crate) dnssec_ok: bool,
    /// The client is a proxy that must not be given the address of a ServiceEntry.
    pub(crate) without_entries: bool,
    /// Whether the client wants a failure instead of an expired answer.
    pub(crate) fresh_only: bool,
}

/// Answers queries from the current view, or from upstreams.
#[derive(Debug)]
pub struct Shim {
    pub(crate) view: Arc<AnsweredView>,
    zones: Zones,
    pub(crate) forwarder: Forwarder,
    pub(crate) metrics: Metrics,
    /// Round-robin counter for responses with several addresses.
    rotation: AtomicUsize,
}

/// How a query is resolved.
#[derive(Debug)]
pub(crate) enum Resolution {
    /// The reply, with the metric label of its zone.
    Done(Reply, &'static str),
    /// Query upstreams.
    Forward,
    /// Query upstreams for the target of these aliases.
    Follow(Vec<Record>, Name),
}

impl Shim {
    /// Each query reads the current `view`; no state of it is kept in between.
    pub fn new(view: watch::Receiver<Arc<View>>, zones: Zones, forwarder: Forwarder, metrics: Metrics) -> Self {
        Self { view: Arc::new(view.into()), zones, forwarder, metrics, rotation: AtomicUsize::new(0) }
    }

    /// Resolves without I/O.
    pub(crate) fn resolve_locally(&self, query: &ClientQuery) -> Resolution {
        let view = self.view.current();
        let rotation = self.rotation.fetch_add(1, Ordering::Relaxed);
        match reply::answer_from_view(&view, self.zones, &query.question, query.without_entries, rotation) {
            ZoneAnswer::Reply(zone, reply) => Resolution::Done(reply, label(zone)),
            // Zone transfers and classes such as CHAOS are for the upstream's operators only.
            ZoneAnswer::Forward if !may_be_forwarded(&query.question) => {
                Resolution::Done(Reply::code(ResponseCode::Refused), "forward")
            }
            ZoneAnswer::Forward => Resolution::Forward,
            ZoneAnswer::Follow(aliases, to) => Resolution::Follow(aliases, to),
        }
    }

    /// The reply and the metric label of its zone.
    pub(crate) async fn resolve_upstream(&self, query: &ClientQuery, resolution: Resolution) -> (Reply, &'static str) {
        match resolution {
            Resolution::Done(reply, zone) => (reply, zone),
            Resolution::Forward => (self.forward(query, &query.question).await, "forward"),
            Resolution::Follow(aliases, to) => {
                let next = Query::query(to, query.question.query_type());
                let mut reply = self.forward(query, &next).await;
                reply.answers.splice(0..0, aliases);
                // The aliases are not signed.
                reply.authentic_data = false;
                (reply, label(Zone::Cluster))
            }
        }
    }

    async fn forward(&self, query: &ClientQuery, question: &Query) -> Reply {
        let flags = Flags {
            recursion_desired: query.recursion_desired,
            checking_disabled: query.checking_disabled,
            dnssec_ok: query.dnssec_ok,
        };
        let answer = match query.fresh_only {
            true => self.forwarder.ask_fresh(question, flags).await,
            false => self.forwarder.ask(question, flags).await,
        };

        match answer {
            // An upstream's FORMERR concerns the shim's query. The client would ask again without its EDNS options.
            Ok(answer) if answer.metadata.response_code == ResponseCode::FormErr => Reply::code(ResponseCode::ServFail),
            Ok(answer) => from_upstream(answer, question.name()),
            Err(ForwardError::NoUpstream) => Reply { recursion_available: false, ..Reply::code(ResponseCode::Refused) },
            Err(error) => {
                tracing::debug!(name = %question.name(), %error, "no upstream answered");
                Reply::code(ResponseCode::ServFail)
            }
        }
    }
}

fn may_be_forwarded(question: &Query) -> bool {
    let transfer = matches!(question.query_type(), RecordType::AXFR | RecordType::IXFR);
    question.query_class() == DNSClass::IN && !transfer
}

fn label(zone: Zone) -> &'static str {
    match zone {
        Zone::Clusterset => "clusterset",
        Zone::Cluster => "cluster",
    }
}

/// Restores the client's letter case: the response may have been cached for another client.
fn from_upstream(answer: Message, name: &Name) -> Reply {
    let named = |mut records: Vec<Record>| {
        records.iter_mut().filter(|record| record.name == *name).for_each(|record| record.name = name.clone());
        records
    };
    Reply {
        code: answer.metadata.response_code,
        authoritative: answer.metadata.authoritative,
        recursion_available: answer.metadata.recursion_available,
        authentic_data: answer.metadata.authentic_data,
        answers: named(answer.answers),
        authorities: answer.authorities,
        additionals: answer.additionals,
    }
}
