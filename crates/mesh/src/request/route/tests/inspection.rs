//! What a sidecar reads of a captured stream, and whether it waits for a silent client.

use super::language::view;
use super::test_request::TestRequest;
use crate::request::{inspection, route};

#[test]
fn a_client_is_awaited_only_where_the_configuration_expects_it_to_speak_first() {
    let known = view(
        "service reviews v1 ports=80 protocol=http ip=10.96.0.1
        entry a.x.example none ports=8080,443,3306 protocol=http by=443:sni,3306:port
        entry net.x.example none ports=8443 net=198.51.100.0/24 by=8443:network-and-sni
        entry private.x.example none ports=25 by=25:sni in=other to=other
        vs reviews
          tcp -> a.x.example:3306",
    );
    let cases = [
        ("192.0.2.1:8080", "auto sni wait"),
        ("192.0.2.1:443", "tcp sni wait"),
        ("192.0.2.1:3306", "tcp sni"),
        ("192.0.2.1:25", "tcp"),
        ("192.0.2.1:80", "auto"),
        ("198.51.100.1:8443", "tcp sni wait"),
        ("192.0.2.1:8443", "tcp sni"),
        // A meshed pod.
        ("10.1.0.1:443", "auto sni"),
        // The TCP rule does not turn off the HTTP rules of the port.
        ("10.96.0.1:80", "http"),
    ];
    for (dialled, expected) in cases {
        let request = TestRequest::parse(&format!("tcp {dialled}"));
        let found = request.with_request(&known, |request| inspection(&known, request, &route(&known, request)));
        let words =
            [Some(found.protocol.as_str()), found.needs_sni.then_some("sni"), found.is_client_first.then_some("wait")];
        assert_eq!(Vec::from_iter(words.into_iter().flatten()).join(" "), expected, "{dialled}");
    }
}
