//! Tables of decisions: a configuration in a small language, requests, and the results; see [`language`].

mod affinity;
mod between_clusters;
mod calls;
mod captured;
mod clusters;
mod destinations;
mod edits;
mod entries;
mod exported;
mod gateways;
mod http_rules;
mod inspection;
pub(super) mod language;
mod localities;
mod newer_view;
mod opaque;
mod origination;
mod overlaps;
mod pods;
mod properties;
pub(super) mod test_request;
mod traffic;

use test_request::check;

/// A name, a request, and the decision.
type Case<'a> = (&'a str, &'a str, &'a str);

/// Decides on each request with one configuration.
#[track_caller]
fn table(config: &str, cases: &[Case<'_>]) {
    let view = language::view(config);
    for (name, request, expected) in cases {
        assert_eq!(check(&view, request), *expected, "{name}: {request}\n{config}");
    }
}
