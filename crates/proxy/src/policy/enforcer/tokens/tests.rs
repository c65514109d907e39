use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use aws_lc_rs::rand::SystemRandom;
use aws_lc_rs::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, Ed25519KeyPair, KeyPair};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use bytes::Bytes;
use mesh::model::{JwksSource, ObjectRef, Origin, TokenHeader};
use serde_json::json;

use super::*;

const NOW: u64 = 1_800_000_000;

/// A key that an issuer signs with.
enum Signer {
    P256(EcdsaKeyPair),
    Ed25519(Ed25519KeyPair),
}

impl Signer {
    fn p256() -> Self {
        let random = SystemRandom::new();
        let document = EcdsaKeyPair::generate_pkcs8(&ECDSA_P256_SHA256_FIXED_SIGNING, &random).unwrap();
        Self::P256(EcdsaKeyPair::from_pkcs8(&ECDSA_P256_SHA256_FIXED_SIGNING, document.as_ref()).unwrap())
    }

    fn ed25519() -> Self {
        let document = Ed25519KeyPair::generate_pkcs8(&SystemRandom::new()).unwrap();
        Self::Ed25519(Ed25519KeyPair::from_pkcs8(document.as_ref()).unwrap())
    }

    fn jwk(&self, id: &str) -> Value {
        match self {
            Self::P256(key) => {
                let point = key.public_key().as_ref();
                let (x, y) = (URL_SAFE_NO_PAD.encode(&point[1..33]), URL_SAFE_NO_PAD.encode(&point[33..]));
                json!({"kty": "EC", "crv": "P-256", "kid": id, "x": x, "y": y})
            }
            Self::Ed25519(key) => {
                json!({"kty": "OKP", "crv": "Ed25519", "kid": id, "x": URL_SAFE_NO_PAD.encode(key.public_key().as_ref())})
            }
        }
    }

    fn token(&self, id: &str, payload: &Value) -> String {
        let name = if matches!(self, Self::P256(_)) { "ES256" } else { "EdDSA" };
        let encode = |value: &Value| URL_SAFE_NO_PAD.encode(value.to_string());
        let signed = format!("{}.{}", encode(&json!({"alg": name, "kid": id})), encode(payload));
        let signature = match self {
            Self::P256(key) => key.sign(&SystemRandom::new(), signed.as_bytes()).unwrap().as_ref().to_vec(),
            Self::Ed25519(key) => key.sign(signed.as_bytes()).as_ref().to_vec(),
        };
        format!("{signed}.{}", URL_SAFE_NO_PAD.encode(signature))
    }
}

fn rule(issuer: &str, keys: JwksSource) -> TokenRule {
    let object = ObjectRef { kind: "RequestAuthentication".into(), namespace: "default".into(), name: "x".into() };
    TokenRule {
        origin: Origin { object: Arc::new(object), path: "spec.jwtRules[0]".into(), name: None },
        issuer: issuer.into(),
        audiences: Vec::new(),
        keys,
        from_headers: Vec::new(),
        from_params: Vec::new(),
        from_cookies: Vec::new(),
        forward: false,
        payload_to_header: None,
        claims_to_headers: Vec::new(),
        timeout: Duration::from_secs(5),
        space_delimited_claims: Vec::new(),
        required: false,
    }
}

fn inline(keys: &[Value]) -> JwksSource {
    JwksSource::Inline(json!({ "keys": keys }).to_string())
}

fn nothing() -> KeyStore {
    KeyStore::new(Arc::new(|_, _| Box::pin(async { Err("no network".into()) })))
}

fn bearer(token: &str) -> Request<()> {
    Request::get("/").header("authorization", format!("Bearer {token}").into_bytes()).body(()).unwrap()
}

async fn check(rules: Vec<TokenRule>, request: &mut Request<()>) -> Result<Option<Arc<Claims>>, TokenError> {
    let rules: Vec<_> = rules.into_iter().map(Arc::new).collect();
    authenticate(&nothing(), &rules, request, NOW).await.map(|accepted| accepted.map(|accepted| accepted.claims))
}

#[tokio::test]
async fn only_the_signature_of_a_token_is_remembered_and_only_for_its_key_set() {
    let key = Signer::p256();
    let store = nothing();
    let trusting = rule("iss", inline(&[key.jwk("one")]));
    let token = key.token("one", &json!({"iss": "iss", "aud": "shop", "exp": NOW}));
    let error = async |rule: &TokenRule, token: &str, now| {
        let accepted = authenticate(&store, &[Arc::new(rule.clone())], &mut bearer(token), now).await;
        accepted.err().map(|error| error.text).unwrap_or_default()
    };

    assert_eq!(error(&trusting, &token, NOW).await, "");
    let keys = store.keys(&trusting, None).await.unwrap();
    assert!(store.signatures().parse(&token).unwrap().is_verified_by(&keys));

    let with_new_key = rule("iss", inline(&[Signer::p256().jwk("one")]));
    let for_bank = TokenRule { audiences: vec!["bank".to_owned()], ..trusting.clone() };
    let forged = Signer::p256().token("one", &json!({"iss": "iss", "aud": "shop", "exp": NOW}));
    assert_eq!(error(&with_new_key, &token, NOW).await, "Jwt verification fails");
    assert_eq!(error(&for_bank, &token, NOW).await, "Audiences in Jwt are not allowed");
    assert_eq!(error(&trusting, &token, NOW + 61).await, "Jwt is expired");
    assert_eq!(error(&trusting, &forged, NOW).await, "Jwt verification fails");
    assert_eq!(store.signatures().bytes(), token.len());
}

#[tokio::test]
async fn remembered_tokens_take_bounded_memory() {
    let key = Signer::ed25519();
    let store = nothing();
    let rules = [Arc::new(rule("iss", inline(&[key.jwk("one")])))];

    for number in 0..200 {
        let token = key.token("one", &json!({"iss": "iss", "jti": format!("{number:010000}")}));
        assert!(authenticate(&store, &rules, &mut bearer(&token), NOW).await.is_ok());
        assert!((token.len()..=1 << 20).contains(&store.signatures().bytes()));
    }
}

#[tokio::test]
async fn a_required_token_is_not_replaced_by_another() {
    let key = Signer::p256();
    let optional = |issuer| rule(issuer, inline(&[key.jwk("one")]));
    let rules = || vec![optional("other"), optional("iss"), TokenRule { required: true, ..optional("iss") }];
    let of = |issuer: &str| bearer(&key.token("one", &json!({"iss": issuer})));
    assert!(check(rules(), &mut of("iss")).await.is_ok());
    for mut request in [of("other"), Request::new(())] {
        assert_eq!(check(rules(), &mut request).await.unwrap_err(), TokenError::new("Jwt is missing"));
    }
}

#[tokio::test]
async fn a_token_is_valid_or_the_client_reads_why_not() {
    let (key, other) = (Signer::p256(), Signer::ed25519());
    let keys = inline(&[key.jwk("one"), other.jwk("two")]);
    let api = || TokenRule { audiences: vec!["api".into()], ..rule("iss", keys.clone()) };
    let token = |payload: Value| key.token("one", &payload);
    let ok = token(json!({"iss": "iss", "sub": "s", "aud": ["x", "https://api/"], "exp": NOW}));
    let swapped = format!("{}.{}", ok.rsplit_once('.').unwrap().0, token(json!({})).rsplit_once('.').unwrap().1);
    let none =
        format!("{}.{}.AA", URL_SAFE_NO_PAD.encode(r#"{"alg":"none"}"#), URL_SAFE_NO_PAD.encode(r#"{"iss":"iss"}"#));
    let cases = [
        ("valid", ok, ""),
        ("another algorithm", other.token("two", &json!({"iss": "iss", "aud": "api"})), ""),
        ("within the leeway", token(json!({"iss": "iss", "aud": "api", "exp": NOW - 60, "nbf": NOW + 60})), ""),
        ("expired", token(json!({"iss": "iss", "aud": "api", "exp": NOW - 61})), "Jwt is expired"),
        ("too early", token(json!({"iss": "iss", "aud": "api", "nbf": NOW + 61})), "Jwt not yet valid"),
        ("another issuer", token(json!({"iss": "evil", "aud": "api"})), "Jwt issuer is not configured"),
        ("no issuer", token(json!({"aud": "api"})), "Jwt issuer is not configured"),
        ("another audience", token(json!({"iss": "iss", "aud": "web"})), "Audiences in Jwt are not allowed"),
        ("no audience", token(json!({"iss": "iss"})), "Audiences in Jwt are not allowed"),
        ("another signature", swapped, "Jwt verification fails"),
        ("another key", Signer::p256().token("one", &json!({"iss": "iss", "aud": "api"})), "Jwt verification fails"),
        (
            "an unknown key",
            key.token("three", &json!({"iss": "iss", "aud": "api"})),
            "Jwks doesn't have key to match kid or alg from Jwt",
        ),
        ("a key of another kind", key.token("two", &json!({"iss": "iss", "aud": "api"})), "Jwt verification fails"),
        ("no signature", none, "Jwt header [alg] is not supported"),
        ("no token", "abc".into(), "Jwt is not in the form of Header.Payload.Signature with two dots and 3 sections"),
        ("not encoded", "a.b.c".into(), "Jwt header is an invalid Base64url encoded"),
    ];
    for (name, token, expected) in cases {
        let error = check(vec![api()], &mut bearer(&token)).await.err();
        let status = error.as_ref().map(|error| error.status.as_u16());
        assert_eq!(error.map(|error| error.text).unwrap_or_default(), expected, "{name}");
        let audience = expected.starts_with("Audiences");
        assert_eq!(status, (!expected.is_empty()).then_some(if audience { 403 } else { 401 }), "{name}");
    }
    assert_eq!(check(vec![api()], &mut Request::new(())).await, Ok(None), "no token is no error");
    let basic = &mut Request::get("/").header("authorization", "Basic abc").body(()).unwrap();
    assert_eq!(check(vec![api()], basic).await, Ok(None));
}

#[tokio::test]
async fn tokens_are_extracted_removed_and_forwarded() {
    let key = Signer::p256();
    let keys = inline(&[key.jwk("one")]);
    let payload = json!({"iss": "iss", "sub": "ann", "n": 7, "ok": true, "a": {"b": "c"}, "scope": "read write"});
    let token = key.token("one", &payload);
    let locations = TokenRule {
        from_headers: vec![TokenHeader { name: "x-jwt".into(), prefix: "Token ".into() }],
        from_params: vec!["jwt".into()],
        from_cookies: vec!["session".into()],
        payload_to_header: Some("x-payload".into()),
        claims_to_headers: [("x-sub", "sub"), ("x-n", "n"), ("x-ok", "ok"), ("x-b", "a.b"), ("x-none", "none")]
            .map(|(header, claim)| (header.to_owned(), claim.to_owned()))
            .to_vec(),
        ..rule("iss", keys.clone())
    };
    let requests = [
        Request::get("/a?b=1").header("x-jwt", format!("Token {token}")),
        Request::get(format!("/a?jwt={token}&b=1")),
        Request::get("/a?b=1").header("cookie", format!("x=1; session={token}")),
    ];
    for request in requests {
        let mut request = request.header("x-sub", "forged").header("x-none", "forged").body(()).unwrap();
        let claims = check(vec![locations.clone()], &mut request).await.unwrap().unwrap();
        assert_eq!(claims.texts(&["scope"]), ["read", "write"]);
        let header =
            |name: &str| request.headers().get(name).map(|value| str::from_utf8(value.as_bytes()).unwrap().to_owned());
        assert_eq!(
            [header("x-sub"), header("x-n"), header("x-ok"), header("x-b")],
            ["ann", "7", "true", "c"].map(|text| Some(text.into()))
        );
        assert_eq!((header("x-none"), header("x-jwt")), (None, None));
        assert_eq!(header("x-payload"), Some(URL_SAFE_NO_PAD.encode(payload.to_string())));
        assert_eq!(request.uri(), "/a?b=1");
        assert!(header("cookie").is_none_or(|cookie| cookie == format!("x=1; session={token}")));
    }
    let mut forged = Request::get("/").header("x-sub", "forged").body(()).unwrap();
    assert_eq!(check(vec![locations.clone()], &mut forged).await, Ok(None));
    assert!(!forged.headers().contains_key("x-sub"), "it is removed without a token too");
    let mut kept = bearer(&token);
    let forwarding = TokenRule { forward: true, ..rule("iss", keys) };
    assert!(check(vec![rule("other", inline(&[])), forwarding], &mut kept).await.is_ok());
    assert!(kept.headers().contains_key("authorization"));
}

/// A key server whose document can be replaced, and its number of requests.
fn server() -> (KeyStore, tokio::sync::watch::Sender<Result<Value, String>>, Arc<AtomicU32>) {
    let (document, current) = tokio::sync::watch::channel(Err("down".to_owned()));
    let fetches = Arc::new(AtomicU32::new(0));
    let count = fetches.clone();
    let fetch: Fetch = Arc::new(move |_, _| {
        count.fetch_add(1, Ordering::Relaxed);
        let answer = current.borrow().clone();
        Box::pin(async move {
            tokio::time::sleep(Duration::from_millis(10)).await;
            answer.map(|keys| Bytes::from(json!({ "keys": [keys] }).to_string()))
        })
    });
    (KeyStore::new(fetch), document, fetches)
}

#[tokio::test(start_paused = true)]
async fn keys_are_fetched_kept_and_rotated() {
    let (store, document, fetches) = server();
    let (old, new) = (Signer::p256(), Signer::p256());
    let rules = [Arc::new(rule("iss", JwksSource::Uri("http://keys/".into())))];
    let payload = json!({"iss": "iss"});
    let (with_old, with_new) = (old.token("old", &payload), new.token("new", &payload));
    let check = async |token: &str| {
        let accepted = authenticate(&store, &rules, &mut bearer(token), NOW).await;
        accepted.err().map(|error| error.text).unwrap_or_default()
    };
    assert_eq!(check(&with_old).await, "Jwks remote fetch is failed", "before keys are known");
    let _ = document.send_replace(Ok(old.jwk("old")));
    assert_eq!(check(&with_old).await, "Jwks remote fetch is failed", "not fetched again at once");
    tokio::time::sleep(Duration::from_secs(1)).await;
    let together = tokio::join!(check(&with_old), check(&with_old), check(&with_old));
    assert_eq!((together, fetches.load(Ordering::Relaxed)), ((String::new(), String::new(), String::new()), 2));
    let _ = document.send_replace(Ok(new.jwk("new")));
    assert_eq!(
        check(&with_new).await,
        "Jwks doesn't have key to match kid or alg from Jwt",
        "clients cannot force a fetch"
    );
    tokio::time::sleep(Duration::from_secs(5)).await;
    assert_eq!((check(&with_new).await, fetches.load(Ordering::Relaxed)), (String::new(), 3), "rotated");
    let _ = document.send_replace(Err("down".into()));
    tokio::time::sleep(Duration::from_secs(3600)).await;
    assert_eq!(check(&with_new).await, "", "old keys are better than none");
    tokio::time::sleep(Duration::from_secs(1)).await;
    assert_eq!(
        (check(&with_new).await, fetches.load(Ordering::Relaxed)),
        (String::new(), 4),
        "fetched in the background"
    );
}

#[tokio::test(start_paused = true)]
async fn an_issuers_configuration_names_its_keys() {
    let signer = Signer::p256();
    let key = signer.jwk("one");
    let fetch: Fetch = Arc::new(move |url, _| {
        let answer = match url.as_str() {
            "https://good/.well-known/openid-configuration" => {
                json!({"issuer": "https://good/", "jwks_uri": "https://keys/here"})
            }
            "https://other/.well-known/openid-configuration" => {
                json!({"issuer": "https://good", "jwks_uri": "https://keys/here"})
            }
            "https://empty/.well-known/openid-configuration" => json!({"issuer": "https://empty"}),
            "https://keys/here" => json!({"keys": [key]}),
            url => panic!("{url}"),
        };
        Box::pin(async move { Ok(Bytes::from(answer.to_string())) })
    });
    let store = KeyStore::new(fetch);
    for (issuer, good) in
        [("https://good", true), ("https://good/", true), ("https://other", false), ("https://empty", false)]
    {
        let rules = [Arc::new(rule(issuer, JwksSource::Issuer(issuer.into())))];
        let token = signer.token("one", &json!({"iss": issuer}));
        let accepted = authenticate(&store, &rules, &mut bearer(&token), NOW).await;
        let error = accepted.err().map(|error| error.text);
        assert_eq!(error, (!good).then(|| "Jwks remote fetch is failed".to_owned()), "{issuer}");
    }
}

#[test]
fn is_valid_token_verifies_like_requests() {
    let key = Signer::p256();
    let keys = json!({"keys": [key.jwk("one")]}).to_string();
    let token = key.token("one", &json!({"aud": "anybody", "exp": NOW}));
    let cases = [
        ("signed", token.as_str(), keys.as_str(), NOW, true),
        ("signed, too late", &token, &keys, NOW + 61, false),
        ("other bytes", &token[..token.len() - 4], &keys, NOW, false),
        ("no keys", &token, "{}", NOW, false),
        ("no token", "", &keys, NOW, false),
    ];
    for (name, token, keys, now, expected) in cases {
        assert_eq!(is_valid_token(token, keys.as_bytes(), now), expected, "{name}");
    }
}

#[tokio::test]
async fn es512_is_verified() {
    let key = EcdsaKeyPair::generate(&aws_lc_rs::signature::ECDSA_P521_SHA512_FIXED_SIGNING).unwrap();
    let (x, y) = key.public_key().as_ref()[1..].split_at(66);
    let [x, y] = [x, y].map(|number| URL_SAFE_NO_PAD.encode(number.strip_prefix(&[0]).unwrap_or(number)));
    let keys = inline(&[json!({"kty": "EC", "crv": "P-521", "alg": "ES512", "x": x, "y": y})]);
    let signed = [r#"{"alg":"ES512"}"#, r#"{"iss":"iss"}"#].map(|part| URL_SAFE_NO_PAD.encode(part)).join(".");
    for (message, valid) in [(signed.as_str(), true), ("something else", false)] {
        let signature = URL_SAFE_NO_PAD.encode(key.sign(&SystemRandom::new(), message.as_bytes()).unwrap());
        let checked = check(vec![rule("iss", keys.clone())], &mut bearer(&format!("{signed}.{signature}"))).await;
        assert_eq!(checked.ok().map(|claims| claims.is_some()), valid.then_some(true));
    }
}

#[tokio::test]
async fn the_whole_value_after_the_prefix_is_the_token() {
    let key = Signer::p256();
    let token = key.token("one", &json!({"iss": "iss"}));
    for (before, after) in [("", " more"), ("", ",Bearer other"), ("", "###"), ("", "é"), ("'", "'")] {
        let request = &mut bearer(&format!("{before}{token}{after}"));
        let refused = check(vec![rule("iss", inline(&[key.jwk("one")]))], request).await.unwrap_err();
        assert_eq!(refused.status, 401, "{after}");
    }
}

fn signed_with_secret(algorithm: &str, hash: aws_lc_rs::hmac::Algorithm, secret: &[u8]) -> String {
    let parts = [json!({"alg": algorithm}), json!({"iss": "iss"})].map(|part| URL_SAFE_NO_PAD.encode(part.to_string()));
    let signed = parts.join(".");
    let signature = aws_lc_rs::hmac::sign(&aws_lc_rs::hmac::Key::new(hash, secret), signed.as_bytes());
    format!("{signed}.{}", URL_SAFE_NO_PAD.encode(signature))
}

#[test]
fn only_a_secret_key_verifies_a_token_with_a_shared_secret() {
    use aws_lc_rs::hmac::{HMAC_SHA256, HMAC_SHA384, HMAC_SHA512};
    let public = Signer::ed25519().jwk("one");
    let public_bytes = URL_SAFE_NO_PAD.decode(public["x"].as_str().unwrap()).unwrap();
    let secret = |text: &str| json!({"kty": "oct", "k": text});
    let mut disguised = public.clone();
    disguised["k"] = public["x"].clone();
    for (algorithm, hash) in [("HS256", HMAC_SHA256), ("HS384", HMAC_SHA384), ("HS512", HMAC_SHA512)] {
        for (key, signer, expected) in [
            (&secret("AP__"), &[0, 255, 255][..], true),
            (&secret("AP//"), &[0, 255, 255], true),
            (&secret("AP__"), &[255, 255], false),
            (&secret(""), &[], false),
            (&secret("=="), &[], false),
            (&public, &public_bytes, false),
            (&disguised, &public_bytes, false),
        ] {
            let (token, keys) = (signed_with_secret(algorithm, hash, signer), json!({"keys": [key]}).to_string());
            assert_eq!(is_valid_token(&token, keys.as_bytes(), NOW), expected, "{algorithm} {key}");
            assert!(!is_valid_token(&token[..token.len() - 4], keys.as_bytes(), NOW), "a part of the signature");
        }
    }
}

#[tokio::test]
async fn a_rule_without_an_issuer_can_require_a_token() {
    let key = Signer::p256();
    let rules = || vec![TokenRule { required: true, ..rule("", inline(&[key.jwk("one")])) }];
    assert!(check(rules(), &mut bearer(&key.token("one", &json!({"iss": "tenant-7"})))).await.is_ok());
    assert_eq!(check(rules(), &mut Request::new(())).await, Err(TokenError::missing()));
}

#[tokio::test]
async fn the_rule_that_names_the_issuer_says_why_a_token_is_rejected() {
    let key = Signer::p256();
    let named = TokenRule { audiences: vec!["api".into()], ..rule("iss", inline(&[key.jwk("one")])) };
    let rules = vec![named, rule("", inline(&[Signer::p256().jwk("one")]))];
    let token = key.token("one", &json!({"iss": "iss", "aud": "web"}));
    assert_eq!(check(rules, &mut bearer(&token)).await, Err(jwt::TokenError::Audience.into()));
}

#[tokio::test]
async fn a_valid_token_does_not_hide_a_forged_one() {
    let key = Signer::p256();
    let [valid, forged] = [&key, &Signer::p256()].map(|key| key.token("one", &json!({"iss": "iss"})));
    let rule = TokenRule {
        from_headers: vec![TokenHeader { name: "x-t".into(), prefix: "Bearer ".into() }],
        from_params: vec!["t".into()],
        from_cookies: vec!["s".into()],
        ..rule("iss", inline(&[key.jwk("one")]))
    };
    let with = |name: &str, value: String| Request::get("/").header(name, value);
    for (request, is_accepted) in [
        (with("cookie", format!("s={valid}; s={valid}; s=; st=other")), true),
        (with("cookie", format!("s={valid}; s={forged}")), false),
        (with("cookie", format!("s={valid}; s = {forged}")), false),
        (with("cookie", format!("s=; s={forged}")), false),
        (with("cookie", format!("s={valid}")).header("cookie", format!("s={forged}")), false),
        (Request::get(format!("/?t={valid}&t={valid}")), true),
        (Request::get(format!("/?t={valid}&%74={forged}")), false),
        (Request::get(format!("/?t=&t={forged}")), false),
        (with("x-t", format!("Basic x, Bearer {forged}")), false),
        (with("x-t", format!("{forged}, Bearer {valid}")), false),
    ] {
        let mut request = request.body(()).unwrap();
        assert_eq!(check(vec![rule.clone()], &mut request).await.is_ok(), is_accepted, "{request:?}");
    }
}

#[tokio::test]
async fn each_rule_splits_the_claims_of_a_remembered_token_in_its_own_way() {
    let key = Signer::p256();
    let token = key.token("one", &json!({"iss": "iss", "roles": "a b"}));
    let usual = rule("iss", inline(&[key.jwk("one")]));
    let splitting = TokenRule { space_delimited_claims: vec!["roles".into()], ..usual.clone() };
    let store = nothing();

    for (rule, roles) in [(&splitting, 2), (&usual, 1), (&splitting, 2), (&usual, 1)] {
        let accepted = authenticate(&store, &[Arc::new(rule.clone())], &mut bearer(&token), NOW).await;
        assert_eq!(accepted.unwrap().unwrap().claims.texts(&["roles"]).len(), roles);
    }
}
