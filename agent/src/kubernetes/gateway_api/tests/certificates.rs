//! The status of a listener whose certificate is well-formed but unusable.

use rcgen::{CertificateParams, KeyPair, date_time_ymd};

use super::*;
use crate::kubernetes::certificate_checks::CertificateChecks;

#[test]
fn a_listener_reports_a_wrong_key_and_an_expired_certificate() {
    let own = KeyPair::generate().unwrap();
    let other = KeyPair::generate().unwrap();
    let mut params = CertificateParams::default();
    params.not_after = date_time_ymd(2022, 1, 1);
    let certificate = params.self_signed(&own).unwrap().pem();
    let mut gateway = gateway();
    gateway["spec"]["listeners"][0] =
        json!({"name": "https", "port": 443, "protocol": "HTTPS", "tls": {"certificateRefs": [{"name": "site"}]}});
    let mut checks = CertificateChecks::default();
    for (key, year, expected, message) in [
        (&own, 2021, "True ResolvedRefs", ""),
        (&other, 2021, "False InvalidCertificateRef", "Secret shop/site: its private key does not belong"),
        (&own, 2021, "True ResolvedRefs", ""),
        (&own, 2023, "False InvalidCertificateRef", "Secret shop/site: its certificate expired"),
    ] {
        let secret = json!({
            "apiVersion": "v1", "kind": "Secret", "metadata": {"namespace": "shop", "name": "site"},
            "stringData": {"tls.crt": certificate, "tls.key": key.serialize_pem()},
        });
        let mut cluster = Cluster::with(&[gateway.clone(), secret]);
        if let Some(reported) = checks.report(&cluster.in_force, date_time_ymd(year, 1, 1).into()) {
            cluster.in_force = reported;
        }
        let listener = &cluster.status("web")["listeners"][0];
        assert!(conditions(listener).contains(&format!("ResolvedRefs={expected}")), "{listener}");
        assert!(listener.to_string().contains(message), "{listener}");
    }
}
