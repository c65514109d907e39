//! The fields that an explanation reports for a denial.

use super::{Request, denying_conditions, inbound_policy};

#[test]
fn a_denial_is_explained_by_the_fields_that_cause_it() {
    let cases: [(&str, &str, &[&str]); 11] = [
        ("", "", &[]),
        ("ALLOW to methods=PUT; to methods=GET", "", &[]),
        ("ALLOW(dry) to methods=PUT\nDENY(dry) any", "", &[]),
        ("DENY any\nALLOW to methods=PUT", "", &["p0 spec.rules[0] matches every request"]),
        (
            "DENY to methods=PUT; from namespaces=default to paths=/admin*",
            "peer=default/web path=/admin",
            &["p0 spec.rules[1] matches the request by from.source.namespaces, to.operation.paths"],
        ),
        (
            "ALLOW from namespaces=default to methods=PUT paths=/",
            "peer=default/web",
            &["p0 spec.rules[0] fails on to.operation.methods"],
        ),
        (
            "ALLOW from namespaces=shop from namespaces=blog to methods=GET",
            "peer=default/web",
            &["p0 spec.rules[0] fails on from.source.namespaces"],
        ),
        (
            "ALLOW from namespaces=shop from namespaces=default when header:x-user=ada",
            "peer=default/web",
            &["p0 spec.rules[0] fails on when request.headers[x-user]"],
        ),
        (
            "ALLOW to ports=80\nALLOW when claim:realm/roles=admin",
            "",
            &[
                "p0 spec.rules[0] fails on to.operation.ports",
                "p1 spec.rules[0] fails on when request.auth.claims[realm][roles]",
            ],
        ),
        ("ALLOW to methods=GET", "tcp", &["p0 spec.rules[0] needs HTTP, and this connection is not HTTP"]),
        ("ALLOW", "", &[]),
    ];

    for (policies, request, expected) in cases {
        let policy = inbound_policy(policies);
        let sentences = Request::read(request).with(|request| denying_conditions(&policy, request));

        let expected: Vec<String> = expected.iter().map(|it| format!("AuthorizationPolicy default/{it}")).collect();
        assert_eq!(sentences, expected, "policies: {policies}\nrequest: {request}");
    }
}
