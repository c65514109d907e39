//! Trace headers: [W3C Trace Context](https://www.w3.org/TR/trace-context/) and
//! [B3](https://github.com/openzipkin/b3-propagation).
//!
//! Both formats are read. A proxy writes its provider's format, and updates any other that the request arrived with, so
//! that an application finds the same parent whichever it reads.

use std::cell::RefCell;

use bytes::BytesMut;
use http::{HeaderMap, HeaderName, HeaderValue};
use mesh::model::{ContextFormat, Tracing};

use super::context::{SpanId, SpanIds, TraceId};

static TRACEPARENT: HeaderName = HeaderName::from_static("traceparent");
static TRACESTATE: HeaderName = HeaderName::from_static("tracestate");
static B3: HeaderName = HeaderName::from_static("b3");
static B3_TRACE_ID: HeaderName = HeaderName::from_static("x-b3-traceid");
static B3_SPAN_ID: HeaderName = HeaderName::from_static("x-b3-spanid");
static B3_PARENT_ID: HeaderName = HeaderName::from_static("x-b3-parentspanid");
static B3_SAMPLED: HeaderName = HeaderName::from_static("x-b3-sampled");
static B3_FLAGS: HeaderName = HeaderName::from_static("x-b3-flags");

/// The trace of a request at this proxy.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Joined {
    /// The proxy reports this span.
    Span(SpanIds),
    /// The trace is not sampled, or the proxy reports no spans.
    Unreported(TraceId),
}

/// What one format says about the caller.
#[derive(Debug, Clone, Copy, Default)]
struct Parent {
    ids: Option<(TraceId, SpanId)>,
    sampled: Option<bool>,
    /// W3C's flag that the trace id is random, which must be passed on.
    random: bool,
}

/// The formats that a request has headers of, valid or not.
#[derive(Debug, Clone, Copy, Default)]
struct Present {
    w3c: bool,
    b3_single: bool,
    b3_multiple: bool,
}

/// Continues the trace of a request or starts one, and sets the headers for the next hop.
pub(super) fn join(headers: &mut HeaderMap, tracing: &Tracing, mut random: impl FnMut() -> u64) -> Joined {
    let (present, format) = (Present::of(headers), tracing.provider.context);
    let w3c = if present.w3c { read_w3c(headers) } else { None };
    let b3 = read_b3(headers, present);
    let (first, second) = if format == ContextFormat::W3c { (w3c, b3) } else { (b3, w3c) };
    let parent = first.filter(|first| first.ids.is_some()).or(second).or(first).unwrap_or_default();
    let (trace, caller) = parent.ids.unzip();
    let trace = trace.unwrap_or_else(|| {
        let high = if tracing.provider.short_trace_ids { 0 } else { random() };
        TraceId::from_bits(u128::from(high) << 64 | u128::from(random()))
    });
    let sampled = parent.sampled.unwrap_or_else(|| trace.is_sampled_at(tracing.sampled_per_million));
    let reported = sampled && !tracing.disable_span_reporting;
    // Without a span of this proxy, the next hop's parent is the caller.
    let ids = match caller {
        Some(span) if !reported => SpanIds { trace, span, parent: None },
        parent => SpanIds { trace, span: SpanId::from_bits(random()), parent },
    };
    if tracing.disable_context_propagation {
        remove_all(headers);
    } else {
        let is_current = |read: Option<Parent>| {
            read.is_some_and(|read| read.ids == Some((trace, ids.span)) && read.sampled == Some(sampled))
        };
        if (present.w3c || format != ContextFormat::B3) && !is_current(w3c) {
            // The state belongs to the trace that `traceparent` named.
            if present.w3c && w3c.and_then(|w3c| w3c.ids).is_none_or(|(named, _)| named != trace) {
                headers.remove(&TRACESTATE);
            }
            write_w3c(headers, ids, u8::from(sampled) | u8::from(parent.random) << 1);
        }
        if !is_current(b3) {
            if present.b3_single {
                write_b3_single(headers, ids, sampled);
            }
            if present.b3_multiple || format != ContextFormat::W3c {
                write_b3_multiple(headers, ids, sampled);
            }
        }
    }
    if reported { Joined::Span(ids) } else { Joined::Unreported(trace) }
}

impl Present {
    /// One pass over the names is cheaper than hashing each name that may be there.
    fn of(headers: &HeaderMap) -> Self {
        let mut present = Self::default();
        for name in headers.keys() {
            match name.as_str() {
                "traceparent" => present.w3c = true,
                "b3" => present.b3_single = true,
                "x-b3-traceid" | "x-b3-sampled" | "x-b3-flags" => present.b3_multiple = true,
                _ => {}
            }
        }
        present
    }
}

fn read_w3c(headers: &mut HeaderMap) -> Option<Parent> {
    let http::header::Entry::Occupied(mut entry) = headers.entry(&TRACEPARENT) else { return None };
    let mut values = entry.iter_mut();
    let (Some(value), None) = (values.next(), values.next()) else { return None };
    // It may be forwarded as it is; see `unique_value`.
    value.set_sensitive(true);
    let (fixed, rest) = value.as_bytes().split_first_chunk::<55>()?;
    let digit = |at: usize| char::from(fixed[at]).to_digit(16).filter(|_| !fixed[at].is_ascii_uppercase());
    let (version, flags) = (digit(0)? << 4 | digit(1)?, digit(53)? << 4 | digit(54)?);
    // Later versions may append fields.
    let ends = rest.first().is_none_or(|next| version != 0 && *next == b'-');
    if version == 0xff || !ends || [fixed[2], fixed[35], fixed[52]] != *b"---" {
        return None;
    }
    let ids = (TraceId::parse(&fixed[3..35])?, SpanId::parse(&fixed[36..52])?);
    Some(Parent { ids: Some(ids), sampled: Some(flags & 1 != 0), random: flags & 2 != 0 })
}

fn read_b3(headers: &HeaderMap, present: Present) -> Option<Parent> {
    let get = |name: &HeaderName| headers.get(name).map(HeaderValue::as_bytes);
    let single = if present.b3_single { get(&B3).and_then(parse_b3_single) } else { None };
    if single.is_some() || !present.b3_multiple {
        return single;
    }
    let ids = match get(&B3_TRACE_ID) {
        Some(trace) => Some((TraceId::parse(trace)?, SpanId::parse(get(&B3_SPAN_ID)?)?)),
        None => None,
    };
    let sampled = if get(&B3_FLAGS) == Some(b"1") { Some(true) } else { get(&B3_SAMPLED).and_then(b3_decision) };
    Some(Parent { ids, sampled, random: false })
}

/// `{trace}-{span}[-{decision}[-{parent}]]`, or only a decision.
fn parse_b3_single(value: &[u8]) -> Option<Parent> {
    let mut fields = value.split(|byte| *byte == b'-');
    let first = fields.next()?;
    let Some(span) = fields.next() else {
        return Some(Parent { sampled: Some(b3_decision(first)?), ..Parent::default() });
    };
    let ids = (TraceId::parse(first)?, SpanId::parse(span)?);
    Some(Parent { ids: Some(ids), sampled: fields.next().and_then(b3_decision), random: false })
}

fn b3_decision(value: &[u8]) -> Option<bool> {
    match value {
        b"1" | b"d" | b"true" => Some(true),
        b"0" | b"false" => Some(false),
        _ => None,
    }
}

fn write_w3c(headers: &mut HeaderMap, ids: SpanIds, flags: u8) {
    let mut text = *b"00-................................-................-00";
    text[3..35].copy_from_slice(&ids.trace.hex());
    text[36..52].copy_from_slice(&ids.span.hex());
    text[54] += flags;
    headers.insert(&TRACEPARENT, unique_value(&text));
}

fn write_b3_single(headers: &mut HeaderMap, ids: SpanIds, sampled: bool) {
    let (trace, decision) = (ids.trace.hex(), if sampled { b"1" } else { b"0" });
    let text = [&trace[b3_start(ids.trace)..], &ids.span.hex(), decision].join(&b'-');
    headers.insert(&B3, unique_value(&text));
}

fn write_b3_multiple(headers: &mut HeaderMap, ids: SpanIds, sampled: bool) {
    headers.insert(&B3_TRACE_ID, unique_value(&ids.trace.hex()[b3_start(ids.trace)..]));
    headers.insert(&B3_SPAN_ID, unique_value(&ids.span.hex()));
    match ids.parent {
        Some(parent) => headers.insert(&B3_PARENT_ID, unique_value(&parent.hex())),
        None => headers.remove(&B3_PARENT_ID),
    };
    headers.insert(&B3_SAMPLED, HeaderValue::from_static(if sampled { "1" } else { "0" }));
}

/// Where the digits of a trace id begin in B3.
fn b3_start(trace: TraceId) -> usize {
    if trace.is_short() { 16 } else { 0 }
}

fn remove_all(headers: &mut HeaderMap) {
    for name in [&TRACEPARENT, &TRACESTATE, &B3, &B3_TRACE_ID, &B3_SPAN_ID, &B3_PARENT_ID, &B3_SAMPLED, &B3_FLAGS] {
        headers.remove(name);
    }
}

/// A value that is used once. As sensitive it stays out of HPACK's table, where it would displace the fields that repeat.
fn unique_value(text: &[u8]) -> HeaderValue {
    /// Values are cut from blocks of this size, which saves two allocations for each request.
    const BLOCK: usize = 1024;
    thread_local!(static SPARE: RefCell<BytesMut> = RefCell::default());
    let bytes = SPARE.with_borrow_mut(|spare| {
        if spare.capacity() < text.len() {
            *spare = BytesMut::with_capacity(BLOCK);
        }
        spare.extend_from_slice(text);
        spare.split().freeze()
    });
    let mut value = HeaderValue::from_maybe_shared(bytes).unwrap_or(HeaderValue::from_static(""));
    value.set_sensitive(true);
    value
}

#[cfg(test)]
mod tests;
