//! A cluster with both families and one with IPv6 only.

use fleet::kind::{IpFamily, KindOptions};
use multicluster_tests::{KindScenario, step};

use crate::support::{EMPTY, FROM_WEST, curl, deploy_samples, manual};

#[tokio::test]
async fn a_dual_stack_cluster_and_one_without_ipv4_call_each_other() {
    let ip_families = [("east".to_owned(), IpFamily::Dual), ("west".to_owned(), IpFamily::Ipv6)].into();
    let scenario =
        KindScenario::up(EMPTY, KindOptions { no_install: true, ip_families, ..KindOptions::default() }).await;
    step("join");
    let addresses = scenario.sh("east get nodes -o 'jsonpath={..status.addresses[*].address}'").await;
    let east = addresses.split(' ').find(|address| address.contains(':')).expect("an address of IPv6");
    scenario.sh(&format!("hubctl install hub --context kind-east --voters 3 --address {east}")).await;
    scenario.sh(&format!(r#"sh -fc "$(hubctl token create --cluster east) --gateway-address {east}""#)).await;
    scenario.sh("hubctl token create --cluster west | sh").await;

    step("from IPv4 to IPv6");
    deploy_samples(&scenario).await;
    let pod = scenario.sh("west get pods -l app=reviews -o 'jsonpath={..status.podIPs[*].ip}'").await;
    assert!(pod.starts_with("fd00:") && !pod.contains(' '), "{pod}");

    step("from IPv6 to both");
    let dual = "sed 's/value: west/value: east/; s/reviews/dual/; s/^  selector: {app/  ipFamilyPolicy: RequireDualStack\\n&/'";
    scenario
        .sh(&format!("{dual} deploy/samples/reviews.yaml | east apply -f -; west apply -f deploy/samples/web.yaml"))
        .await;
    scenario.until(&curl("web", "dual").replacen("east", "west", 1), "spiffe://west.mesh/ns/default/sa/web").await;

    step("within each, under STRICT");
    let strict = "{apiVersion: security.istio.io/v1, kind: PeerAuthentication, metadata: {name: all}, spec: {mtls: {mode: STRICT}}}";
    for (cluster, family, service) in [("east", 4, "dual"), ("east", 6, "dual"), ("west", 6, "reviews")] {
        scenario.kubectl_apply(cluster, strict).await;
        scenario.sh(&format!("{cluster} wait --for=condition=Programmed peerauthentication/all --timeout=120s")).await;
        let call =
            format!("{cluster} exec deploy/web -- curl -{family} -sS --fail-with-body -m 10 http://{service}:9080/");
        scenario.until(&call, &format!("spiffe://{cluster}.mesh/ns/default/sa/web")).await;
    }

    step("a client without a sidecar");
    scenario.sh(manual("Pods without a sidecar")[0]).await;
    scenario.sh("west run plain --image isthmus:0.7.0 -l sidecar.istio.io/inject=false --command -- sleep 3600").await;
    scenario.sh("east delete peerauthentication/all").await;
    scenario
        .until(&curl("web", "dual").replacen("east exec deploy/web", "west exec plain", 1), r#""cluster":"east""#)
        .await;
    assert!(scenario.sh(&curl("web", "reviews")).await.contains(FROM_WEST));
    scenario.until("hubctl check >/dev/null && echo passed", "passed").await;
}
