//! Which CAs of an operator are fit.

use std::path::Path;
use std::time::{Duration, SystemTime};

use identity::{ClusterCa, PeerUsage, ProvidedCa, Svid, UnfitCa, validate_chain};

use crate::ca_rotation::corporate::{CA, Corporate, P256_SEC1, RSA_PKCS1};

fn check(directory: &Path, days_later: u64) -> Result<ClusterCa, UnfitCa> {
    let now = SystemTime::now() + Duration::from_secs(days_later * 24 * 3600);
    ProvidedCa::read(directory).unwrap().unwrap().check(&"east.demo".parse().unwrap(), now)
}

fn issue(ca: &ClusterCa) -> Svid {
    let id = "spiffe://east.demo/ns/default/sa/web".parse().unwrap();
    ca.issue_with_new_key(&id, Duration::from_secs(600), SystemTime::now()).unwrap()
}

fn trusts(ca: &ClusterCa, svid: &Svid) -> bool {
    validate_chain(svid.chain(), &ca.bundle(1).unwrap().into(), PeerUsage::Any, SystemTime::now()).is_ok()
}

#[test]
fn every_form_of_key_issues_what_openssl_verifies_and_follows_the_one_before() {
    let corporate = Corporate::new();
    let first = check(&corporate.intermediate("first", P256_SEC1, CA), 0).unwrap();
    let mut last = first.clone();
    let pkcs8 = ["RSA", "EC -pkeyopt group:P-256", "EC -pkeyopt group:P-384", "EC -pkeyopt group:P-521"];
    let pkcs8 = pkcs8.map(|algorithm| format!("openssl genpkey -algorithm {algorithm}"));
    let keys = [RSA_PKCS1, "cat ../0/ca-key.pem", P256_SEC1].into_iter().chain(pkcs8.iter().map(String::as_str));
    for (index, key) in keys.enumerate() {
        let directory = corporate.intermediate(&index.to_string(), key, CA);
        let next = last.hand_over(check(&directory, 0).unwrap(), SystemTime::now()).unwrap();
        last = ClusterCa::from_private_pem(&next.to_private_pem()).unwrap();
        std::fs::write(directory.join("web.pem"), issue(&last).chain_pem()).unwrap();
        corporate.sh(&format!("openssl verify -CAfile root.pem -untrusted {index}/web.pem {index}/web.pem"));
        assert!(identity::is_issued_by(&issue(&last).chain()[0], last.root_der()), "{key}");
        assert!(trusts(&first, &issue(&last.cross_certified(usize::MAX))), "{key}");
    }
}

#[test]
fn clusters_below_one_root_cannot_speak_for_each_other() {
    let corporate = Corporate::new();
    let [east, west] = ["east", "west"].map(|name| check(&corporate.intermediate(name, P256_SEC1, CA), 0).unwrap());
    assert!(trusts(&east, &issue(&east)) && !trusts(&east, &issue(&west)));
    assert!(identity::verify_signed(&west.sign("export", Vec::new()).unwrap(), &east.bundle(1).unwrap()).is_err());
}

#[test]
fn an_unfit_ca_is_refused_with_its_file_and_a_hint() {
    let corporate = Corporate::new();
    let foreign = format!("{CA}\nsubjectAltName=URI:spiffe://west.demo");
    let constrained = format!("{CA}\nnameConstraints=permitted;URI:example.com");
    let encrypt = "openssl pkey -in ca-key.pem -aes128 -passout pass:test -out k; mv k ca-key.pem";
    let cases = [
        (P256_SEC1, "basicConstraints=CA:FALSE", "", "ca-cert.pem: it is not a CA"),
        (P256_SEC1, "basicConstraints=CA:TRUE\nkeyUsage=digitalSignature", "", "keyCertSign"),
        (P256_SEC1, &foreign, "", "its URI SAN is spiffe://west.demo"),
        (P256_SEC1, &constrained, "", "name constraints"),
        ("openssl genrsa 1024", CA, "", "ca-key.pem: unsupported key"),
        ("openssl genpkey -algorithm ed25519", CA, "", "no ECDSA or RSA key"),
        (P256_SEC1, CA, "cp ../root.key ca-key.pem", "ca-key.pem: the key does not match"),
        (P256_SEC1, CA, encrypt, "ca-key.pem: it has no unencrypted"),
        (P256_SEC1, CA, "rm ca-key.pem", "ca-key.pem: it is missing"),
        (P256_SEC1, CA, "rm *", "or tls.crt is required"),
        (P256_SEC1, CA, "echo text > root-cert.pem", "root-cert.pem: it has no valid certificate"),
        (P256_SEC1, CA, "rm cert-chain.pem; cp ../1/ca-cert.pem root-cert.pem", "does not chain to"),
    ];
    for (index, (key, extensions, change, expected)) in cases.into_iter().enumerate() {
        let directory = corporate.intermediate(&index.to_string(), key, extensions);
        corporate.sh(&format!("cd {index}; {change}"));
        let error = check(&directory, 0).unwrap_err().to_string();
        assert!(error.contains(expected) && error.contains("\nhint: "), "{expected}: {error}");
    }
    assert!(check(&corporate.intermediate("old", P256_SEC1, CA), 21).unwrap_err().why.contains("valid only from"));
}
