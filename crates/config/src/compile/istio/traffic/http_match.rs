//! Conditions of HTTP rules.

use std::collections::BTreeMap;

use federation_crds::istio::virtual_service as crd;
use mesh::CollectTree as _;
use mesh::model::{ClaimMatch, HttpMatch, Namespace, StringMatch};

use super::objects::Notes;
use crate::finding::codes;

/// Compiles a match; `None` if a part of it does not compile, because without that part it would match too much.
pub(super) fn http_match(spec: &crd::HttpMatchRequest, path: &str, notes: &mut Notes<'_>) -> Option<HttpMatch> {
    let mut compiler = MatchCompiler { path, notes, complete: true };
    let compiled = HttpMatch {
        name: Some(spec.name.clone()).filter(|name| !name.is_empty()),
        uri: compiler.one(&spec.uri, "uri"),
        ignore_uri_case: spec.ignore_uri_case,
        scheme: compiler.one(&spec.scheme, "scheme"),
        method: compiler.one(&spec.method, "method"),
        authority: compiler.one(&spec.authority, "authority"),
        headers: compiler.headers(&spec.headers, "headers"),
        literal_headers: BTreeMap::new(),
        without_headers: compiler.headers(&spec.without_headers, "withoutHeaders"),
        claims: compiler.claims(&spec.headers, "headers"),
        without_claims: compiler.claims(&spec.without_headers, "withoutHeaders"),
        query_params: compiler.map(&spec.query_params, "queryParams", str::to_owned, crd::StringMatch::read),
        port: compiler.port(spec.port),
        source_labels: spec.source_labels.clone(),
        source_namespace: compiler.namespace(&spec.source_namespace),
        gateways: spec.gateways.iter().cloned().collect_tree(),
    };
    for name in HttpMatch::IGNORED_HEADERS.into_iter().filter(|name| compiled.headers.contains_key(*name)) {
        let message = format!("matches a header with the name {name:?}, not the {name} of the request");
        let hint = format!("to match the request's {name}, move the condition to {path}.{name}");
        compiler.notes.add(codes::SCHEMA_WARNING, format!("{path}.headers[{name:?}]"), message, hint);
    }
    compiler.complete.then_some(compiled)
}

/// Compiles a match. If a condition is invalid the whole match is left out, because it would match too much.
pub(super) struct MatchCompiler<'a, 'b> {
    pub(super) path: &'a str,
    pub(super) notes: &'a mut Notes<'b>,
    pub(super) complete: bool,
}

type ParseMatch = fn(&crd::StringMatch) -> Result<StringMatch, String>;

impl MatchCompiler<'_, '_> {
    pub(super) fn keep_valid<T>(&mut self, field: &str, result: Result<T, String>) -> Option<T> {
        self.complete &= result.is_ok();
        result.map_err(|why| self.notes.not_compiled(format!("{}.{field}", self.path), why)).ok()
    }

    fn one(&mut self, value: &Option<crd::StringMatch>, field: &str) -> Option<StringMatch> {
        // An empty StringMatch is no condition.
        let value = value.as_ref().filter(|value| **value != crd::StringMatch::default())?;
        self.keep_valid(field, value.read())
    }

    /// Conditions on headers, with lower-case names.
    fn headers(&mut self, map: &BTreeMap<String, crd::StringMatch>, field: &str) -> BTreeMap<String, StringMatch> {
        let headers = map.iter().filter(|(key, _)| !key.starts_with('@'));
        let headers = headers.map(|(key, value)| (key.clone(), value.clone())).collect_tree();
        self.map(&headers, field, |name| name.to_ascii_lowercase(), header_match)
    }

    /// Conditions on claims of the request's token: keys that begin with `@`.
    fn claims(&mut self, map: &BTreeMap<String, crd::StringMatch>, field: &str) -> Vec<ClaimMatch> {
        let mut compiled = Vec::new();
        for (key, value) in map.iter().filter(|(key, _)| key.starts_with('@')) {
            let path = ClaimMatch::path_of(key).ok_or_else(|| {
                format!("invalid key {key:?}: expected @request.auth.claims.<name> or @request.auth.claims[<name>]")
            });
            let read = path.and_then(|path| Ok(ClaimMatch { path, value: header_match(value)? }));
            compiled.extend(self.keep_valid(&format!("{field}[{key:?}]"), read));
        }
        compiled
    }

    fn map(
        &mut self,
        map: &BTreeMap<String, crd::StringMatch>,
        field: &str,
        name: fn(&str) -> String,
        read: ParseMatch,
    ) -> BTreeMap<String, StringMatch> {
        let mut compiled = BTreeMap::new();
        for (key, value) in map {
            if let Some(value) = self.keep_valid(&format!("{field}[{key:?}]"), read(value)) {
                compiled.insert(name(key), value);
            }
        }
        compiled
    }

    pub(super) fn port(&mut self, port: i64) -> Option<u16> {
        if port == 0 {
            return None;
        }
        self.keep_valid("port", u16::try_from(port).map_err(|_| format!("invalid port {port}")))
    }

    pub(super) fn namespace(&mut self, namespace: &str) -> Option<Namespace> {
        if namespace.is_empty() {
            return None;
        }
        self.keep_valid("sourceNamespace", Namespace::new(namespace).map_err(|error| error.to_string()))
    }
}

/// For a header, `*` and an empty prefix mean that it is present.
fn header_match(value: &crd::StringMatch) -> Result<StringMatch, String> {
    match (&value.exact, &value.prefix, &value.regex) {
        (None, Some(prefix), _) if prefix.is_empty() => Ok(StringMatch::Present),
        (None, None, Some(regex)) if &**regex == "*" => Ok(StringMatch::Present),
        _ => value.read(),
    }
}
