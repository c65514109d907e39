//! The requests to try: for each rule one request that it matches, and one for each additional value in its lists.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use http::{HeaderMap, HeaderName, HeaderValue};
use serde_json::{Map, Value};

use crate::CollectTree as _;
use crate::model::{
    AnyNot, AuthorizationRule, Condition, ConditionKey, ConditionValue, PathMatch, StringMatch, TemplateSegment,
};
use crate::request::{Claims, ConnectionFacts, HttpRequest};

/// A name that no rule mentions. It fills wildcards, and the attributes that a sample leaves open.
pub(super) const OTHER: &str = "isthmus-other";

/// Maximum number of samples that combine the values of two rules.
const COMBINED_MAX: usize = 1000;

/// An attribute of a request that does not depend on who calls.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Attribute {
    Method,
    Host,
    Path,
    Header(String),
    /// `<iss>/<sub>` of the token.
    RequestPrincipal,
    Claim(Vec<String>),
    /// The client that a trusted gateway reports.
    Visitor,
    Sni,
}

/// The values of some attributes.
type Sample = BTreeMap<Attribute, String>;

/// Builds the requests on which two sets of rules are compared. A sample that only one set has is also combined with
/// all others.
pub(super) fn requests(one: &[&AuthorizationRule], other: &[&AuthorizationRule]) -> Vec<SampleRequest> {
    let of = |rules: &[&AuthorizationRule]| -> BTreeSet<_> { rules.iter().flat_map(|it| of_rule(it)).collect_tree() };
    let one = of(one);
    let other = of(other);
    let mut samples: BTreeSet<_> = one.union(&other).cloned().chain([Sample::new()]).collect_tree();

    let pairs = one.symmetric_difference(&other).flat_map(|own| samples.iter().map(move |base| combine(base, own)));
    let combined = Vec::from_iter(pairs.take(COMBINED_MAX));
    samples.extend(combined);

    samples.iter().map(SampleRequest::of).collect()
}

fn combine(base: &Sample, over: &Sample) -> Sample {
    base.iter().chain(over).map(|(attribute, value)| (attribute.clone(), value.clone())).collect_tree()
}

/// Examples of the values in the two lists of one field.
struct Field {
    attribute: Attribute,
    examples: AnyNot<String>,
}

impl Field {
    fn of<T>(attribute: Attribute, lists: &AnyNot<T>, example: impl Fn(&T) -> Option<String>) -> Self {
        let [any, not] = [&lists.any, &lists.not].map(|list| list.iter().filter_map(&example).collect());
        Self { attribute, examples: AnyNot { any, not } }
    }

    fn of_condition(Condition { key, values }: &Condition) -> Option<Self> {
        let attribute = match key {
            ConditionKey::Header(name) => Attribute::Header(name.clone()),
            ConditionKey::RequestPrincipal => Attribute::RequestPrincipal,
            ConditionKey::Audiences => Attribute::Claim(vec!["aud".to_owned()]),
            ConditionKey::Presenter => Attribute::Claim(vec!["azp".to_owned()]),
            ConditionKey::Claim(path) => Attribute::Claim(path.clone()),
            ConditionKey::RemoteIp => Attribute::Visitor,
            ConditionKey::Sni => Attribute::Sni,
            ConditionKey::SourceIp
            | ConditionKey::SourceNamespace
            | ConditionKey::SourcePrincipal
            | ConditionKey::SourceServiceAccount
            | ConditionKey::SourceTrustDomain
            | ConditionKey::DestinationIp
            | ConditionKey::DestinationPort => return None,
        };
        Some(Self::of(attribute, values, |value| match value {
            ConditionValue::Text(text) => example_of(text),
            ConditionValue::Block(block) => Some(block.broadcast().to_string()),
            ConditionValue::Port(_) => None,
        }))
    }
}

/// Builds the samples for a rule. For each operation, a base sample has the first value of each field, and each other
/// sample differs from it in at most one field.
fn of_rule(rule: &AuthorizationRule) -> Vec<Sample> {
    let mut common = Vec::from_iter(rule.when.iter().filter_map(Field::of_condition));
    for source in &rule.from {
        common.push(Field::of(Attribute::RequestPrincipal, &source.request_principals, example_of));
        common.push(Field::of(Attribute::Visitor, &source.remote_ip_blocks, |it| Some(it.broadcast().to_string())));
    }

    let mut operations = Vec::from_iter(rule.to.iter().map(|operation| {
        vec![
            Field::of(Attribute::Method, &operation.methods, example_of),
            Field::of(Attribute::Host, &operation.hosts, example_of),
            Field::of(Attribute::Path, &operation.paths, example_path),
        ]
    }));
    if operations.is_empty() {
        operations.push(Vec::new());
    }

    let mut samples = Vec::new();
    for operation in &operations {
        let fields = || common.iter().chain(operation);
        let first = |field: &Field| Some((field.attribute.clone(), field.examples.any.first()?.clone()));
        let base: Sample = fields().filter_map(first).collect_tree();
        for Field { attribute, examples } in fields() {
            let with = |value: &String| combine(&base, &[(attribute.clone(), value.clone())].into());
            samples.extend(examples.any.iter().chain(&examples.not).map(with));
        }
        samples.push(base);
    }

    samples
}

/// Returns an example of a text that the value matches, or `None` for a regular expression.
pub(super) fn example_of(value: &StringMatch) -> Option<String> {
    match value {
        StringMatch::Exact(text) | StringMatch::Segments(text) | StringMatch::Contains(text) => Some(text.clone()),
        StringMatch::Prefix(prefix) => Some(format!("{prefix}{OTHER}")),
        StringMatch::Suffix(suffix) => Some(format!("{OTHER}{suffix}")),
        StringMatch::Present => Some(OTHER.to_owned()),
        StringMatch::Regex(_) => None,
    }
}

fn example_path(value: &PathMatch) -> Option<String> {
    let segment = |segment: &TemplateSegment| match segment {
        TemplateSegment::Literal(text) => text.clone(),
        TemplateSegment::One => OTHER.to_owned(),
        TemplateSegment::Many => format!("{OTHER}/{OTHER}"),
    };
    let path = match value {
        PathMatch::Text(text) => example_of(text)?,
        PathMatch::Template(segments) => Vec::from_iter(segments.iter().map(segment)).join("/"),
    };

    Some(if path.starts_with('/') { path } else { format!("/{path}") })
}

/// A request with the values of a sample.
pub(super) struct SampleRequest {
    method: String,
    host: String,
    path: String,
    headers: HeaderMap,
    claims: Claims,
    visitor: Option<IpAddr>,
    sni: Option<String>,
}

impl SampleRequest {
    fn of(sample: &Sample) -> Self {
        let value = |attribute| sample.get(&attribute).cloned();
        let mut request = Self {
            method: value(Attribute::Method).unwrap_or_else(|| OTHER.to_owned()),
            host: value(Attribute::Host).unwrap_or_else(|| OTHER.to_owned()),
            path: value(Attribute::Path).unwrap_or_else(|| format!("/{OTHER}")),
            headers: HeaderMap::new(),
            claims: Claims::default(),
            visitor: value(Attribute::Visitor).and_then(|address| address.parse().ok()),
            sni: value(Attribute::Sni),
        };

        for (attribute, value) in sample {
            match attribute {
                Attribute::Header(name) => {
                    request.headers.extend(HeaderName::try_from(name).ok().zip(HeaderValue::try_from(value).ok()));
                }
                Attribute::RequestPrincipal => {
                    let (issuer, subject) = value.rsplit_once('/').unwrap_or((value, value));
                    set_claim(&mut request.claims.all, &["iss"], issuer);
                    set_claim(&mut request.claims.all, &["sub"], subject);
                }
                Attribute::Claim(path) => set_claim(&mut request.claims.all, path, value),
                Attribute::Method | Attribute::Host | Attribute::Path | Attribute::Visitor | Attribute::Sni => {}
            }
        }

        request
    }

    pub(super) fn http(&self) -> HttpRequest<'_> {
        let Self { method, host, path, headers, .. } = self;
        HttpRequest { method, scheme: "http", authority: host, path_and_query: path, headers }
    }

    pub(super) fn claims(&self) -> Option<&Claims> {
        Some(&self.claims).filter(|claims| !claims.all.is_empty())
    }

    pub(super) fn connection(&self) -> ConnectionFacts<'_> {
        ConnectionFacts { remote_ip: self.visitor, sni: self.sni.as_deref(), ..ConnectionFacts::default() }
    }
}

fn set_claim(claims: &mut Map<String, Value>, path: &[impl AsRef<str>], value: &str) {
    match path {
        [] => {}
        [name] => _ = claims.insert(name.as_ref().to_owned(), value.into()),
        [name, rest @ ..] => {
            if let Value::Object(nested) = claims.entry(name.as_ref()).or_insert_with(|| Map::new().into()) {
                set_claim(nested, rest, value);
            }
        }
    }
}
