//! Servers with a certificate that is missing, expired, or renewed with the wrong key.

use super::*;

/// Makes a handshake for the host `shop` after the server has seen a view, as a client with a certificate of `ca`. Returns the
/// server's certificate.
async fn presented(configs: &ServerConfigs, tls: &ServerTls, secrets: &[&Secret], ca: &Ca) -> Option<Vec<u8>> {
    let served = view(secrets.iter().copied().cloned());
    configs.observe(&served);
    let originate = OriginateTls { insecure_skip_verify: true, ..client("ns/client", true) };
    let known = view([ca.secret("ns/client", &["client"])]);
    let result = handshake(configs, (tls, &served), (&originate, &known, "shop")).await;
    result.ok().map(|result| result.certificate)
}

fn leaf(secret: &Secret) -> Option<Vec<u8>> {
    Some(pem_der(&secret.certificate))
}

fn with_wrong_key(secret: Secret) -> Secret {
    Secret { private_key: KeyPair::generate().unwrap().serialize_pem().into_bytes(), ..secret }
}

fn valid_in(year: i32, ca: &Ca) -> Secret {
    let key = KeyPair::generate().unwrap();
    let mut params = CertificateParams::new(["shop".to_owned()]).unwrap();
    params.not_before = rcgen::date_time_ymd(year, 1, 1);
    params.not_after = rcgen::date_time_ymd(year, 12, 31);
    Secret {
        name: "ns/first".to_owned(),
        certificate: params.signed_by(&key, &ca.0).unwrap().pem().into_bytes(),
        private_key: key.serialize_pem().into_bytes(),
        ..Secret::default()
    }
}

#[tokio::test]
async fn a_usable_certificate_is_presented_whatever_is_wrong_with_another() {
    let ca = Ca::new("ca");
    let tls = server(ServerTlsMode::Simple, &["ns/first", "ns/second"]);
    let second = ca.secret("ns/second", &["shop"]);
    for (case, first) in [
        ("missing", Secret::default()),
        ("empty", Secret { name: "ns/first".to_owned(), ..Secret::default() }),
        ("wrong key", with_wrong_key(ca.secret("ns/first", &["shop"]))),
        ("expired", valid_in(2001, &ca)),
        ("not yet valid", valid_in(3001, &ca)),
    ] {
        assert_eq!(presented(&configs(), &tls, &[&first, &second], &ca).await, leaf(&second), "{case}");
    }
    let expired = valid_in(2001, &ca);
    let of_blog = ca.secret("ns/second", &["blog"]);
    assert_eq!(presented(&configs(), &tls, &[&expired, &of_blog], &ca).await, leaf(&expired), "the name comes first");
    assert_eq!(presented(&configs(), &server(ServerTlsMode::Simple, &[]), &[&second], &ca).await, None);
}

#[tokio::test]
async fn the_working_pair_outlives_only_a_key_that_does_not_fit() {
    let ca = Ca::new("ca");
    let tls = server(ServerTlsMode::Simple, &["ns/shop"]);
    let issue = || ca.secret("ns/shop", &["shop"]);
    let first = issue();
    let second = issue();
    let configs = configs();
    // No client has connected before the first renewal.
    configs.observe(&view([first.clone()]));
    for (step, secret, expected) in [
        ("wrong key", with_wrong_key(issue()), leaf(&first)),
        ("another wrong key", with_wrong_key(issue()), leaf(&first)),
        ("fixed", second.clone(), leaf(&second)),
        ("deleted", Secret::default(), None),
        ("created with a wrong key", with_wrong_key(issue()), None),
        ("fixed again", second.clone(), leaf(&second)),
        ("emptied", Secret { private_key: Vec::new(), ..second.clone() }, None),
        ("filled with a wrong key", with_wrong_key(issue()), None),
    ] {
        assert_eq!(presented(&configs, &tls, &[&secret], &ca).await, expected, "{step}");
    }
}

#[tokio::test]
async fn files_can_be_renewed_one_after_the_other() {
    let ca = Ca::new("ca");
    let directory = tempfile::tempdir().unwrap();
    let path = |name: &str| directory.path().join(name).display().to_string();
    let replace = |name: &str, content: &[u8]| {
        std::fs::write(path("new"), content).unwrap();
        std::fs::rename(path("new"), path(name)).unwrap();
    };
    let files =
        TlsMaterial::Files { certificate: Some(path("crt")), private_key: Some(path("key")), ca: None, crl: None };
    let tls = ServerTls { certificates: vec![files], ..server(ServerTlsMode::Simple, &[]) };
    let configs = configs();
    let mut previous = None;
    for secret in [ca.secret("old", &["shop"]), ca.secret("new", &["shop"])] {
        replace("crt", &secret.certificate);
        assert_eq!(presented(&configs, &tls, &[], &ca).await, previous);
        replace("key", &secret.private_key);
        previous = leaf(&secret);
        assert_eq!(presented(&configs, &tls, &[], &ca).await, previous);
    }
}

#[tokio::test]
async fn client_roots_are_neither_kept_nor_taken_from_another_certificate() {
    let partners = Ca::new("partners");
    let others = Ca::new("others");
    let tls = server(ServerTlsMode::Mutual, &["ns/first", "ns/second"]);
    let first = partners.secret("ns/first", &["shop"]);
    let second = others.secret("ns/second", &["blog"]);
    let renewed = |roots: &[u8]| Secret { ca: roots.to_vec(), ..with_wrong_key(first.clone()) };
    for (case, next, expected) in [
        ("unchanged", renewed(&first.ca), [true, false]),
        ("changed", renewed(&second.ca), [false, true]),
        ("corrupted", renewed(b"x"), [false, false]),
        ("removed", Secret { ca: Vec::new(), ..first.clone() }, [false, false]),
        ("deleted with their Secret", Secret::default(), [false, false]),
    ] {
        let configs = configs();
        assert_eq!(presented(&configs, &tls, &[&first, &second], &partners).await, leaf(&first));
        for (ca, is_admitted) in [&partners, &others].into_iter().zip(expected) {
            assert_eq!(presented(&configs, &tls, &[&next, &second], ca).await.is_some(), is_admitted, "{case}");
        }
    }
}
