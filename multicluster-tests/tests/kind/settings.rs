//! The pages on installation, production and joins run twice, on an installation with internal load balancers.

use std::convert::Infallible;
use std::time::Duration;

use fleet::kind::KindOptions;
use multicluster_tests::{KindScenario, require_tool, step};
use serde_json::{Value, json};

use crate::support::{EMPTY, FROM_WEST, curl, deploy_samples, in_home, write_production_values};

const INSTALLATION: &str = include_str!("../../../docs/install/kubernetes.md");
const PRODUCTION: &str = include_str!("../../../docs/install/production.md");
const JOINS: &str = include_str!("../../../docs/tasks/join-without-a-token.md");

/// The first installation. The pages name none of these settings.
const INTERNAL: &str = r#"
service='{annotations: {service.beta.kubernetes.io/azure-load-balancer-internal: "true"},
  loadBalancerSourceRanges: [10.0.0.0/8, 172.16.0.0/12, 192.168.0.0/16]}'
echo "service: $service" >hub.yaml
echo "gatewayService: $service" >member.yaml
hubctl install hub --context kind-east --voters 3 --service-type load-balancer --values hub.yaml
for cluster in east west; do
  sh -c "$(hubctl token create --cluster $cluster) --gateway-service-type load-balancer --gateways 1 --values member.yaml"
done
"#;
const WRITE_JOINS: &str = r#"jq -n --arg keys "$(west get --raw /openid/v1/jwks)" \
  '{config: {joins: [{cluster: "west", issuer: "https://kubernetes.default.svc.cluster.local", keys: $keys}]}}' >joins.yaml"#;
const ADD_JOINS: &str = "hubctl install hub --context kind-east --values joins.yaml";

#[tokio::test]
async fn the_pages_change_no_setting_that_their_commands_do_not_name() {
    require_tool("jq");
    let scenario = &KindScenario::up(EMPTY, KindOptions { no_install: true, ..KindOptions::default() }).await;

    tokio::select! {
        () = Box::pin(follow_the_pages(scenario)) => {}
        never = assign_addresses(scenario) => match never {},
    }
}

async fn follow_the_pages(scenario: &KindScenario) {
    step("an installation with internal load balancers");
    in_home(scenario, INTERNAL).await;
    deploy_samples(scenario).await;
    write_production_values(scenario);
    let mut expected = settings(scenario).await;
    assert_eq!(expected.to_string().matches(r#""type":"LoadBalancer""#).count(), 5, "{expected:#}");

    assert!(JOINS.contains(ADD_JOINS));
    for round in 1..=2 {
        step(&format!("round {round}: the installation"));
        run(scenario, &blocks(INSTALLATION, "Install the hub and join clusters")).await;
        assert_eq!(settings(scenario).await, expected);

        step(&format!("round {round}: production"));
        run(scenario, &blocks(PRODUCTION, "Apply the settings")).await;
        for cluster in ["east", "west"] {
            expected[cluster]["values"]["settings"]["config"] = json!({"agent": {"acceptance": "manual"}});
        }
        assert_eq!(settings(scenario).await, expected);

        step(&format!("round {round}: joins"));
        run(scenario, &[WRITE_JOINS, ADD_JOINS]).await;
        let joins: Value = serde_saphyr::from_str(&in_home(scenario, "cat joins.yaml").await).expect("YAML");
        expected["hub"]["values"]["settings"]["config"] = joins["config"].clone();
        assert_eq!(settings(scenario).await, expected);
    }

    step("a change that exposes something is shown, and needs consent");
    for command in [
        "install --context kind-west --values <(echo 'gatewayService: null')",
        "install hub --context kind-east --values <(echo 'service: {loadBalancerSourceRanges: null}')",
        "install hub --context kind-east --reset-values",
    ] {
        let shown = in_home(scenario, &format!("hubctl {command} --dry-run >/dev/null")).await;
        assert!(shown.contains("exposes the Service"), "{command}: {shown}");
        scenario.assert_fails(&format!("hubctl {command}"), &["pass -y"]).await;
    }
    assert_eq!(settings(scenario).await, expected);
    scenario.until(&curl("web", "reviews"), FROM_WEST).await;

    step("with consent, null removes one key");
    let open = "<(echo 'gatewayService: {loadBalancerSourceRanges: null}')";
    in_home(scenario, &format!("hubctl install --context kind-west -y --values {open}")).await;
    let west = settings(scenario).await["west"].to_string();
    assert!(!west.contains("10.0.0.0/8") && west.contains("load-balancer-internal"), "{west}");
}

/// The shell blocks of a section, also those in lists, for the contexts and the image of this test.
fn blocks(page: &str, heading: &str) -> Vec<String> {
    let section = page.split("\n## ").find(|section| section.starts_with(heading)).expect("the heading is there");
    let adapt = |block: &str| {
        let block = block.replace("--context east", "--context kind-east");
        block.replace("--context west", "--context kind-west").replace("registry.example.com/", "")
    };
    section.split("```sh\n").skip(1).filter_map(|rest| rest.split("```").next()).map(adapt).collect()
}

async fn run(scenario: &KindScenario, blocks: &[impl AsRef<str>]) {
    assert!(!blocks.is_empty());
    for block in blocks {
        in_home(scenario, block.as_ref()).await;
    }
}

/// The recorded values of the hub and of both members, and the Services that they have led to.
async fn settings(scenario: &KindScenario) -> Value {
    let read = async |cluster: &str, namespace: &str| {
        let get = format!("{cluster} -n {namespace} get -o json");
        let values = format!("{get} configmap installation | jq '{{values: (.data[] | fromjson)}}'");
        let services = format!("{get} services | jq '{{services: [.items[] | [.metadata.annotations, .spec]]}}'");
        let printed = scenario.sh(&format!("{{ {values}; {services}; }} | jq --slurp add")).await;
        serde_json::from_str::<Value>(&printed).expect("JSON")
    };
    json!({
        "hub": read("east", "isthmus-hub").await,
        "east": read("east", "isthmus-system").await,
        "west": read("west", "isthmus-system").await,
    })
}

/// Acts as a cloud's controller: each load balancer gets an address at its node, where kube-proxy serves it.
async fn assign_addresses(scenario: &KindScenario) -> Infallible {
    const PENDING: &str = r#"get services -A -o json | jq -r '.items[]
        | select(.spec.type == "LoadBalancer" and .status.loadBalancer == {}) | "\(.metadata.namespace) \(.metadata.name)"'"#;

    for cluster in ["east", "west"] {
        scenario.cluster(cluster).on_node("nft delete table ip isthmus-fleet").await.expect("all ports are open");
    }
    let [a, b, ..] = scenario.cluster("east").node_address_and_pid().expect("it runs").0.octets();
    let mut addresses = (1..).map(|host| format!("{a}.{b}.251.{host}"));

    loop {
        for cluster in ["east", "west"] {
            for (service, address) in scenario.sh(&format!("{cluster} {PENDING}")).await.lines().zip(&mut addresses) {
                let add = format!("ip address add {address}/32 dev eth0");
                scenario.cluster(cluster).on_node(&add).await.expect("the node has the address");

                let status = json!({"status": {"loadBalancer": {"ingress": [{"ip": address}]}}});
                let (namespace, name) = service.split_once(' ').expect("two words");
                let patch = format!("patch service {name} --subresource status --type merge -p '{status}'");
                scenario.sh(&format!("{cluster} -n {namespace} {patch}")).await;
            }
        }
        tokio::time::sleep(Duration::from_secs(3)).await;
    }
}
