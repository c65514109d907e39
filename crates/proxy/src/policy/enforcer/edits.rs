//! The changes that authorizers and rate limits make to a request and its response.

use http::header::{CONNECTION, CONTENT_LENGTH, COOKIE, HOST, TE, TRANSFER_ENCODING, UPGRADE};
use http::{HeaderMap, HeaderName, HeaderValue, Request};

use crate::http::headers::set_path_and_query;

/// Changes to a request.
#[derive(Debug, Default)]
pub(super) struct RequestEdits {
    pub(super) set: Vec<HeaderEdit>,
    pub(super) remove: Vec<HeaderName>,
    pub(super) query_set: Vec<(String, String)>,
    pub(super) query_remove: Vec<String>,
    pub(super) response: Vec<HeaderEdit>,
}

/// Changes of a response's headers.
#[derive(Debug, Default)]
pub struct ResponseHeaders(Vec<HeaderEdit>);

/// One header that is set.
#[derive(Debug)]
pub(super) struct HeaderEdit {
    pub(super) name: HeaderName,
    pub(super) value: HeaderValue,
    pub(super) action: AppendAction,
}

/// What happens if the message already has the header.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum AppendAction {
    /// The value becomes an additional header.
    Append,
    /// The value extends the existing header.
    Join,
    AddIfAbsent,
    Overwrite,
    OverwriteIfPresent,
}

impl RequestEdits {
    /// Applies the changes. After an error the request must be rejected, because it has only some of them.
    pub(super) fn apply<B>(&self, request: &mut Request<B>) -> Result<(), &'static str> {
        let headers = request.headers_mut();
        self.set.iter().for_each(|edit| edit.apply(headers));
        for name in self.remove.iter().filter(|name| !is_framing(name)) {
            headers.remove(name);
        }
        if self.query_set.is_empty() && self.query_remove.is_empty() {
            return Ok(());
        }
        let target = self.edited_target(request.uri().path(), request.uri().query().unwrap_or_default());
        let edited = if target.contains('#') { None } else { set_path_and_query(request, &target) };
        edited.ok_or("the authorizer set a query parameter that is not percent-encoded")
    }

    fn edited_target(&self, path: &str, query: &str) -> String {
        // Names are compared as the application reads them, so that an escape does not hide a parameter.
        let edited = self.query_set.iter().map(|(name, _)| name).chain(&self.query_remove);
        let edited: Vec<String> = edited.map(|name| mesh::request::query_parameter_name(name)).collect();
        let stays = |pair: &&str| !pair.is_empty() && !edited.contains(&mesh::request::query_parameter_name(pair));
        let kept = query.split('&').filter(stays).map(str::to_owned);
        let pairs: Vec<String> =
            kept.chain(self.query_set.iter().map(|(name, value)| format!("{name}={value}"))).collect();
        if pairs.is_empty() { path.to_owned() } else { format!("{path}?{}", pairs.join("&")) }
    }
}

impl ResponseHeaders {
    /// Makes the changes.
    pub fn apply(&self, headers: &mut HeaderMap) {
        self.0.iter().for_each(|edit| edit.apply(headers));
    }

    pub(super) fn extend(&mut self, edits: impl IntoIterator<Item = HeaderEdit>) {
        self.0.extend(edits);
    }

    pub(super) fn set_all(&mut self, headers: HeaderMap) {
        let named = headers.into_iter().filter_map(|(name, value)| Some((name?, value)));
        self.extend(named.map(|(name, value)| HeaderEdit { name, value, action: AppendAction::Overwrite }));
    }
}

impl HeaderEdit {
    /// Makes the change, unless the header frames the message or names its target.
    pub(super) fn apply(&self, headers: &mut HeaderMap) {
        let (name, value) = (self.name.clone(), self.value.clone());
        match self.action {
            _ if is_framing(&name) => {}
            AppendAction::Append => {
                headers.append(name, value);
            }
            AppendAction::Join => {
                let joined = join_values(&name, headers.get_all(&name).iter().chain([&value]));
                headers.insert(name, joined);
            }
            AppendAction::AddIfAbsent if headers.contains_key(&name) => {}
            AppendAction::OverwriteIfPresent if !headers.contains_key(&name) => {}
            AppendAction::AddIfAbsent | AppendAction::Overwrite | AppendAction::OverwriteIfPresent => {
                headers.insert(name, value);
            }
        }
    }
}

/// The values of a repeated request header as one value.
pub(super) fn join_values<'a>(name: &HeaderName, values: impl IntoIterator<Item = &'a HeaderValue>) -> HeaderValue {
    let separator: &[u8] = if name == COOKIE { b"; " } else { b"," };
    let values: Vec<&[u8]> = values.into_iter().map(HeaderValue::as_bytes).collect();
    // Valid values and separators give a valid value.
    HeaderValue::from_bytes(&values.join(separator)).unwrap_or(HeaderValue::from_static(""))
}

/// Headers that an authorizer cannot change.
pub(super) fn is_framing(name: &HeaderName) -> bool {
    [HOST, CONTENT_LENGTH, TRANSFER_ENCODING, CONNECTION, TE, UPGRADE].contains(name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_authorizer_cannot_change_the_length_of_a_response() {
        let mut edits = ResponseHeaders::default();
        edits.extend([HeaderEdit { name: CONTENT_LENGTH, value: 0.into(), action: AppendAction::Append }]);
        let mut headers = HeaderMap::from_iter([(CONTENT_LENGTH, HeaderValue::from(7))]);
        edits.apply(&mut headers);
        assert_eq!(Vec::from_iter(headers.values()), ["7"]);
    }

    #[test]
    fn a_query_gets_all_changes_or_is_an_error() {
        for (value, expected) in [("ann", Some("/?a=1&user=ann")), ("a b", None), ("a#b", None)] {
            let (query_set, query_remove) = (vec![("user".into(), value.into())], vec!["admin".into()]);
            let mut request = Request::get("/?%75ser=root&a=1&%61dmin").body(()).unwrap();
            let applied = RequestEdits { query_set, query_remove, ..RequestEdits::default() }.apply(&mut request);
            assert_eq!(applied.ok().map(|()| request.uri().to_string()).as_deref(), expected);
        }
    }
}
