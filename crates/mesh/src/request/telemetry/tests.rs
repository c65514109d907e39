use std::time::Duration;

use proptest::prelude::*;
use serde_json::{Value, json};

use super::*;
use crate::model::{AddressPart, Attribute, Expression, TelemetrySettings, Template, WorkloadField};

/// A failed gRPC request.
struct Request;
/// A TCP connection, which has no HTTP attributes.
struct Connection;

impl Attributes for Request {
    fn attribute(&self, attribute: &Attribute) -> Option<AttributeValue<'_>> {
        let text = |text: &'static str| AttributeValue::Text(text.into());
        Some(match attribute {
            Attribute::Method => text("GET"),
            Attribute::Path => text("/books/12"),
            Attribute::PathAndQuery => text("/books/12?key=1"),
            Attribute::UserAgent => text("kube-probe/1.30"),
            Attribute::Error => text("one\n\"two\""),
            Attribute::RequestHeader(name) if name == "x-team" => text("Größe?a"),
            Attribute::Source(WorkloadField::App) => text("web"),
            Attribute::Local(WorkloadField::Pod) => text("web-0"),
            Attribute::Status => AttributeValue::Int(503),
            Attribute::GrpcStatus => AttributeValue::Int(4),
            Attribute::Duration => AttributeValue::Duration(Duration::from_millis(250)),
            Attribute::StartTime => AttributeValue::Duration(Duration::new(1_700_000_000, 123_456_789)),
            _ => return Connection.attribute(attribute),
        })
    }
}

impl Attributes for Connection {
    fn attribute(&self, attribute: &Attribute) -> Option<AttributeValue<'_>> {
        match attribute {
            Attribute::MutualTls => Some(AttributeValue::Bool(true)),
            Attribute::DestinationAddress(AddressPart::Port) => Some(AttributeValue::Int(9080)),
            Attribute::UpstreamCluster => Some(AttributeValue::Text("BlackHoleCluster".into())),
            _ => None,
        }
    }
}

#[test]
fn filters_select_requests_and_connections() {
    let cases = [
        ("response.code >= 400", true, false),
        ("!(response.code < 400)", true, false),
        ("!has(response.code) || response.code >= 504", false, true),
        ("response.code >= 600 || xds.cluster_name == 'BlackHoleCluster'", true, true),
        ("!(response.code == 503 && !connection.mtls)", true, true),
        ("connection.mtls && request.url_path.contains('books')", true, false),
        ("!has(request.useragent) || !request.useragent.startsWith(\"kube-probe\")", false, true),
        ("request.duration > duration('100ms') && request.duration <= duration('0.2s50ms')", true, false),
        ("request.method in ['GET', 'HEAD',] && !(response.code in [200, 204u])", true, false),
        ("'X-Team' in request.headers && !('x-other' in request.headers)", true, false),
        ("request.headers['x-other'] != 'a'", false, false),
        (r"request.path.matches(r'^/books/\d+\?') && request.path.endsWith('=1')", true, false),
        ("true || false && false", true, true),
        ("request.method != null && response.code >= 400", true, false),
        ("response.code == null", false, true),
        ("xds.node.metadata['NAME'] == 'web-0'", true, false),
    ];
    for (source, request, connection) in cases {
        let filter = Expression::condition(source).unwrap();
        assert_eq!((filter.is_true(&Request), filter.is_true(&Connection)), (request, connection), "{source}");
    }
}

#[test]
fn expressions_compute_label_values() {
    let cases = [
        ("string(destination.port)", Some("9080")),
        ("string(response.code / 100) + 'xx'", Some("5xx")),
        ("1 + 2 * 3 - -4 % 3 - 0x10", Some("-8")),
        ("has(request.headers.other) ? request.headers.other : request.method.lowerAscii()", Some("get")),
        ("filter_state.downstream_peer.app + downstream_peer.labels['app'].value", Some("webweb")),
        ("size(request.headers['x-team']) + int('3')", Some("10")),
        ("request.duration", Some("0.25s")),
        ("request.host", None),
        ("1 / 0", None),
        ("9223372036854775807 + 1", None),
    ];
    for (source, expected) in cases {
        let expression = Expression::new(source).unwrap();
        assert_eq!(expression.evaluate(&Request).map(AttributeValue::into_text).as_deref(), expected, "{source}");
    }
}

#[test]
fn an_unsupported_expression_is_rejected_with_its_reason() {
    let cases = [
        ("", "unexpected end of the expression: expected a value"),
        ("response.code", "the expression has type int: expected bool"),
        ("response.code = 400", "unexpected character '='"),
        ("response.code >= '400'", ">= cannot be applied to int and string"),
        ("response.code > 1.5", "unexpected \".\": expected an operator"),
        ("response.status == 1", "unsupported attribute \"response.status\""),
        ("request.path.split('/')", "unsupported function split(string, string)"),
        ("request.path == 'a", "a string has no closing quote"),
        ("request.path.matches('(')", "invalid regular expression \"(\": unclosed group"),
        ("request.duration > duration('1')", "invalid duration \"1\""),
        ("response.code in [1, 'a']", "an element of the list has type string: expected int"),
        ("(true", "unexpected end of the expression: expected \")\""),
        (&"(".repeat(100), "the expression is nested more than 24 levels deep"),
        (&"!".repeat(600), "the expression has more than 512 tokens"),
        (&" ".repeat(5000), "the expression is longer than 4096 bytes"),
        (&["'a'.matches('a')"; 9].join("||"), "the expression has more than 8 regular expressions"),
    ];
    for (source, expected) in cases {
        let error = Expression::condition(source).unwrap_err().to_string();
        assert!(error.starts_with(expected), "{source}: {error}");
    }
}

#[test]
fn text_formats_replace_operators() {
    let cases = [
        ("[%START_TIME%] %REQ(:METHOD)% %RESPONSE_CODE% %DURATION%", "[2023-11-14T22:13:20.123Z] GET 503 250"),
        ("%REQ(X-ENVOY-ORIGINAL-PATH?:PATH)% %REQ_WITHOUT_QUERY(:PATH)%", "/books/12?key=1 /books/12"),
        ("%PATH(NQ:ORIG_OR_PATH)% %REQ_WITHOUT_QUERY(x-team)% %REQ(X-TEAM):3%", "/books/12 Größe Grö"),
        ("%START_TIME(%d/%b/%Y:%T.%6f %z %s %q)%", "14/Nov/2023:22:13:20.123456 +0000 1700000000 %q"),
        ("%GRPC_STATUS% %GRPC_STATUS(SNAKE_STRING)% %GRPC_STATUS_NUMBER%", "DeadlineExceeded DEADLINE_EXCEEDED 4"),
        ("%UPSTREAM_TRANSPORT_FAILURE_REASON%", "one \"two\""),
        ("%RESP(server)% %MOON% 100%% %CEL(response.code > 1)%", "- - 100% true"),
    ];
    for (format, expected) in cases {
        assert_eq!(Template::new(format).render(&Request, "-"), expected);
    }
    assert_eq!(Template::new("%RESPONSE_CODE%|%PROTOCOL%|").render(&Connection, ""), "0||");
    let template = Template::new("%MOON% %DURATION% %REQ(a b)%");
    assert_eq!(template.unsupported_operators().collect::<Vec<_>>(), ["%MOON%", "%REQ(a b)%"]);
}

#[test]
fn json_formats_keep_types_and_can_omit_empty_values() {
    let format = json!({"a": "%PROTOCOL%", "code": "%RESPONSE_CODE%", "list": ["%RESPONSE_CODE%:%PROTOCOL%", 1, true],
        "nested": {"error": "%UPSTREAM_TRANSPORT_FAILURE_REASON%", "z": "%MOON%"}});
    let render = |omit_empty| {
        let mut line = Vec::new();
        write_json_entry(&serde_json::from_value(format.clone()).unwrap(), &Request, omit_empty, &mut line).unwrap();
        serde_json::from_slice::<Value>(&line).unwrap()
    };
    let error = "one\n\"two\"";
    let complete = json!({"a": null, "code": 503, "list": ["503:-", 1, true], "nested": {"error": error, "z": null}});
    assert_eq!(render(false), complete);
    assert_eq!(render(true), json!({"code": 503, "list": ["503:", 1, true], "nested": {"error": error}}));
}

#[test]
fn only_the_headers_that_settings_read_are_kept() {
    let settings = |filter: &str, format: &str| -> TelemetrySettings {
        let log = json!({"output": "stdout", "filter": filter, "format": {"text": format}});
        serde_json::from_value(json!({"access_logs": [log]})).unwrap()
    };
    assert_eq!(settings("has(request.useragent)", "%REQ_WITHOUT_QUERY(:PATH)%").request_parts(), None);
    let settings = settings("'a' in request.headers", "%REQ(A?B)% %RESP(C)% %REQ(:PATH)%");
    let parts = settings.request_parts().unwrap();
    assert_eq!(parts.request_headers, ["a", "b"]);
    assert_eq!(parts.response_headers, ["c"]);
    assert!(parts.query);
}

proptest! {
    #[test]
    fn no_text_makes_the_parsers_panic(
        text in r#"(request\.path|response\.code|in|has|size|%START_TIME\(|%REQ\(|\)%|[-!?:.,%+<()\[\]'"\\ 0-9rfé]){0,16}"#,
    ) {
        if let Ok(expression) = Expression::new(text.as_str()) {
            prop_assert_eq!(expression.evaluate(&Request), expression.evaluate(&Request));
        }
        prop_assert!(!Template::new(text).render(&Request, "-").contains('\n'));
    }
}
