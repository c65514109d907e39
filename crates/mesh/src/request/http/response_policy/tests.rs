use super::*;
use crate::model::read_document;

const HTML: &str = "content-type: text/html";

fn compressing() -> ResponseRules {
    ResponseRules { compression: Some(Compression::default()), ..ResponseRules::default() }
}

/// Fields in the form `a: 1 | b: 2`.
fn fields(text: &str) -> HeaderMap {
    let pairs = text.split(" | ").filter_map(|field| field.split_once(": "));
    pairs.map(|(name, value)| (name.parse().unwrap(), HeaderValue::from_bytes(value.as_bytes()).unwrap())).collect()
}

#[test]
fn the_encoding_is_the_clients_best_and_then_the_policys_first() {
    for (accepted, expected) in [
        ("gzip, deflate, br, zstd", "zstd"),
        ("gzip, br", "br"),
        ("GZIP", "gzip"),
        ("é, zstd;q=0 | accept-encoding: *", "br"),
        ("x-gzip", "gzip"),
        ("deflate | accept-encoding: gzip", "gzip"),
        ("zstd;q=0.5, gzip ; Q=0.501", "gzip"),
        ("br;q=1.000, gzip;q=1", "br"),
        ("*", "zstd"),
        ("*, zstd;q=0", "br"),
        ("*;q=0, gzip;q=0.001", "gzip"),
        ("gzip, identity", "gzip"),
        ("gzip;q=0.5, identity", ""),
        ("gzip;q=0.5, br;q=0, zstd;q=0, *", ""),
        ("gzip;q=0.000", ""),
        ("gzip;q=1.5, br;q=-1, zstd;q=0.1234", ""),
        ("gzip;level=1", ""),
        ("identity;q=0", ""),
        ("", ""),
    ] {
        let found = accepted_encoding(&compressing(), &Method::GET, &fields(&format!("accept-encoding: {accepted}")));
        assert_eq!(found.map_or("", ContentEncoding::as_str), expected, "{accepted}");
    }
    assert_eq!(accepted_encoding(&compressing(), &Method::GET, &HeaderMap::new()), None);
}

#[test]
fn some_requests_never_get_an_encoding() {
    for (method, more) in [
        (Method::HEAD, ""),
        (Method::GET, "upgrade: websocket"),
        (Method::GET, "cache-control: no-transform"),
        (Method::POST, "content-type: application/grpc-web+proto"),
    ] {
        let request = fields(&format!("accept-encoding: * | {more}"));
        assert_eq!(accepted_encoding(&compressing(), &method, &request), None, "{method} {more}");
    }
    assert_eq!(accepted_encoding(&ResponseRules::default(), &Method::GET, &fields("accept-encoding: *")), None);
}

#[test]
fn only_whole_unencoded_bodies_of_listed_types_are_compressible() {
    let mut rules = compressing();
    let streams = ["text/event-stream", "application/grpc", "application/grpc-web-text"];
    rules.compression.as_mut().unwrap().content_types.extend(streams.map(str::to_owned));
    let check = |status: u16, head: &str, length, expected: bool| {
        let mut headers = fields(head);
        let found = edit_response(&rules, status.try_into().unwrap(), &mut headers, length);
        assert_eq!((found, headers.contains_key(VARY)), (expected, expected), "{status} {head} {length:?}");
    };
    check(200, "content-type: Text/HTML ; charset=utf-8", None, true);
    check(404, HTML, Some(30), true);
    check(200, HTML, Some(29), false);
    check(200, "content-type: text/html | content-length: 30", Some(0), true);
    check(200, "content-type: image/png", None, false);
    check(200, "", None, false);
    for status in [101, 204, 205] {
        check(status, HTML, None, false);
    }
    for media_type in streams {
        check(200, &format!("content-type: {media_type}"), None, false);
    }
    for more in ["content-encoding: br", "content-range: bytes */9", "cache-control: public, No-Transform"] {
        check(200, &format!("{HTML} | {more}"), None, false);
    }
}

#[test]
fn parts_and_revalidations_vary_like_the_whole_response() {
    for (status, head, varies) in [
        (206, "content-type: text/html | content-range: bytes 0-1/99 | content-length: 2", true),
        (206, "content-type: multipart/byteranges; boundary=a", true),
        (206, "content-type: video/mp4", false),
        (304, "", true),
        (304, "cache-control: no-transform", false),
    ] {
        let mut headers = fields(head);
        assert!(!edit_response(&compressing(), status.try_into().unwrap(), &mut headers, Some(0)));
        assert_eq!(headers.contains_key(VARY), varies, "{status} {head}");
    }
}

#[test]
fn vary_is_extended_once() {
    for (status, vary, expected) in
        [(200, "origin", 2), (200, "a, Accept-Encoding", 1), (200, "*", 1), (304, "origin", 2)]
    {
        let mut headers = fields(&format!("{HTML} | vary: {vary}"));
        edit_response(&compressing(), status.try_into().unwrap(), &mut headers, None);
        assert_eq!(headers.get_all(VARY).iter().count(), expected, "{status} {vary}");
    }
}

#[test]
fn header_rules_can_forbid_compression_but_not_allow_it() {
    for (server, policy) in [("no-transform", "public"), ("public", "no-transform")] {
        let rules = ResponseRules { set: [("cache-control".into(), policy.into())].into(), ..compressing() };
        assert!(!edit_response(
            &rules,
            StatusCode::OK,
            &mut fields(&format!("{HTML} | cache-control: {server}")),
            None
        ));
    }
}

#[test]
fn headers_are_removed_then_set_then_added() {
    let rules = ResponseRules {
        remove: vec!["a".into(), "c".into()],
        set: [("b".into(), "%REQ(a)%".into())].into(),
        add: [("b".into(), "3".into()), ("c".into(), "3".into()), ("d".into(), "3".into())].into(),
        ..ResponseRules::default()
    };
    let mut headers = fields("a: 1 | b: 1 | b: 2 | c: 1 | d: 1");
    edit_response_headers(&rules, &mut headers);
    assert_eq!(headers, fields("b: %REQ(a)% | b: 3 | c: 3 | d: 1 | d: 3"));
}

#[test]
fn a_compressed_head_says_nothing_about_the_original_bytes() {
    for tag in ["\"1\"", "W/\"1\""] {
        let original = "content-length: 99 | accept-ranges: bytes | content-md5: a | repr-digest: a";
        let mut headers = fields(&format!("{original} | etag: {tag}"));
        mark_compressed(&mut headers, ContentEncoding::Brotli);
        assert_eq!(headers, fields("content-encoding: br | etag: W/\"1\""));
    }
}

#[test]
fn an_encoding_of_a_newer_agent_is_left_out() {
    let document = br#"{"compression": {"encodings": ["new", "br"], "content_types": [], "min_bytes": 1}}"#;
    let (rules, unknown) = read_document::<ResponseRules>(document).unwrap();
    assert_eq!((rules.compression.unwrap().encodings, unknown.len()), (vec![ContentEncoding::Brotli], 1));
}
