//! docs/operations/upgrades.md: from an earlier build and back, and revisions, under load.

use fleet::kind::{KindOptions, base_image, deploy};
use multicluster_tests::every_ground::load;
use multicluster_tests::{KindScenario, REVIEWS, Released, step};

use crate::support::{
    FROM_WEST, RATE, SMALL, assert_none_failed, curl, exported_service, shell_blocks, until_rolled_out,
};

const EARLIER: &str = Released::LATEST.commit;
const CURRENT_IMAGE: &str = concat!("isthmus:", env!("CARGO_PKG_VERSION"));

/// What is replaced in one go.
#[derive(Debug, Clone, Copy)]
enum Part<'a> {
    Hub,
    /// Agents, and then gateways and DNS shims.
    Member(&'a str),
    /// Before their agents.
    Gateways(&'a str),
    /// Those of west; the client's is replaced between two loads.
    Sidecars,
}

struct Build {
    hubctl: String,
    image: String,
}

#[tokio::test]
async fn a_mesh_is_upgraded_and_taken_back_without_a_failed_request() {
    use Part::{Gateways, Hub, Member, Sidecars};
    let scenario = KindScenario::up(SMALL, KindOptions { no_install: true, ..KindOptions::default() }).await;
    let (earlier, current) =
        (earlier_build(&scenario).await, Build { hubctl: "hubctl".into(), image: CURRENT_IMAGE.into() });
    step("the earlier build");
    let Build { hubctl, image } = &earlier;
    scenario.sh(&format!("{hubctl} install hub --context kind-east --voters 3 --image {image}")).await;
    for plan in &scenario.fleet.plan().clusters {
        let cluster = plan.name.as_str();
        let save = format!(
            "{hubctl} token create --cluster {cluster} | cut -d' ' -f2- | sed 's/ --image [^ ]*//' >$XDG_CONFIG_HOME/{cluster}.join"
        );
        scenario.sh(&save).await;
        replace(&scenario, Member(cluster), &earlier).await;
        deploy(&scenario.fleet, plan).await.expect("the workloads start");
    }
    scenario.until(&curl("web", "reviews"), FROM_WEST).await;

    let passes = [
        ("forth", &current, [Gateways("west"), Hub, Member("east"), Member("west"), Sidecars]),
        ("back", &earlier, [Member("west"), Sidecars, Gateways("east"), Member("east"), Hub]),
    ];
    for (name, build, parts) in passes {
        let running = load(&scenario, REVIEWS, RATE).await;
        for (index, part) in parts.into_iter().enumerate() {
            step(&format!("{name}: {part:?}"));
            replace(&scenario, part, build).await;
            if index == 1 {
                scenario.until("hubctl check 2>&1", "version skew").await;
            }
        }
        assert_none_failed(name, running).await;
        scenario.sh("east rollout restart deployment").await;
        until_rolled_out(&scenario, "east", "default").await;
        scenario.kubectl_apply("west", &exported_service(name)).await;
        scenario.until(&curl("web", name), FROM_WEST).await;
        for cluster in ["east", "west"] {
            let ours = r#"..spec['containers','initContainers'][?(@.name!=\"app\")].image"#;
            let images = scenario.sh(&format!(r#"{cluster} get pods -A -o "jsonpath={{{ours}}}""#)).await;
            let mut images = images.split(' ').filter(|image| image.starts_with("isthmus:")).peekable();
            assert!(images.peek().is_some() && images.all(|image| image == build.image), "{name}: {cluster}");
        }
    }
}

async fn earlier_build(scenario: &KindScenario) -> Build {
    step("build the earlier programs");
    // A first build takes longer than a script of the scenario may.
    let mut build = tokio::process::Command::new(concat!(env!("CARGO_MANIFEST_DIR"), "/earlier-build.sh"));
    let programs = fleet::kind::run(build.arg(EARLIER), "").await.expect("they are built").trim().to_owned();
    let (image, base) = (format!("isthmus:{EARLIER}"), base_image(&scenario.options).unwrap_or_default());
    let unpack = format!("git archive {EARLIER} deploy | tar -x -C $XDG_CONFIG_HOME");
    scenario.sh(&format!("{unpack}; BASE={base} $XDG_CONFIG_HOME/deploy/image.sh {image} {programs}")).await;
    for cluster in ["east", "west"] {
        scenario.cluster(cluster).load_images(&[&image]).await.expect("it is loaded");
    }
    Build { hubctl: format!("{programs}/hubctl"), image }
}

async fn replace(scenario: &KindScenario, part: Part<'_>, Build { hubctl, image }: &Build) {
    let script = match part {
        Part::Hub => format!("{hubctl} install hub --context kind-east --voters 3 --image {image}"),
        Part::Member(cluster) => format!("{hubctl} $(cat $XDG_CONFIG_HOME/{cluster}.join) --image {image}"),
        Part::Gateways(cluster) => format!(
            "{cluster} -n isthmus-system set image statefulset/gateway '*={image}'
            {cluster} -n isthmus-system rollout status statefulset/gateway"
        ),
        Part::Sidecars => "west rollout restart deployment".to_owned(),
    };
    scenario.sh(&script).await;
    match part {
        // An agent that ends still adds sidecars.
        Part::Member(cluster) => until_rolled_out(scenario, cluster, "isthmus-system").await,
        Part::Sidecars => until_rolled_out(scenario, "west", "default").await,
        Part::Hub | Part::Gateways(_) => {}
    }
}

#[tokio::test]
async fn a_namespace_moves_to_a_revision_and_back_without_a_failed_request() {
    let scenario = KindScenario::up(SMALL, KindOptions::default()).await;
    let blocks = shell_blocks(include_str!("../../../docs/operations/upgrades.md"), "Revisions");
    scenario.sh(&format!("docker tag {CURRENT_IMAGE} isthmus:canary")).await;
    scenario.cluster("west").load_images(&["isthmus:canary"]).await.expect("it is loaded");
    let sidecar = r"west get pods -o 'jsonpath={..initContainers[1].image} {..labels.isthmus\.dev/revision}'";
    let system = "west -n isthmus-system get pods -l 'app.kubernetes.io/name!=isthmus-agent-canary' -o 'jsonpath={..metadata.uid}'";
    let (before, running) = (scenario.sh(system).await, load(&scenario, REVIEWS, RATE).await);

    step("to the revision");
    scenario.sh(blocks[0]).await;
    until_rolled_out(&scenario, "west", "default").await;
    assert_eq!(scenario.sh(sidecar).await, "isthmus:canary canary");
    assert_eq!(scenario.sh(system).await, before, "nothing else was replaced");
    let clients =
        "for pod in $(west -n isthmus-system get pods -l app.kubernetes.io/name=isthmus-agent-canary -o name); do
        west -n isthmus-system exec $pod -- curl -sS localhost:15020/debug/clients; done";
    assert!(scenario.sh(clients).await.contains("sidecar~default/reviews-"));
    scenario.sh("hubctl proxy-status; hubctl verify-install --context kind-west").await;
    let remove = "hubctl uninstall -y --context kind-west --revision canary";
    let refused = scenario.try_sh(remove).await.expect_err("it is in use");
    assert!(refused.contains("namespace default, pod default/reviews-"), "{refused}");

    step("its agents take part in a rotation of the CA");
    scenario.sh("hubctl trust rotate --context kind-west --overlap 10s --timeout 5m").await;

    step("back to the default one");
    scenario.sh(blocks[1]).await;
    until_rolled_out(&scenario, "west", "default").await;
    assert_eq!(scenario.sh(sidecar).await.trim(), "isthmus:canary");
    scenario.sh(remove).await;
    scenario.until("west -n isthmus-system get all,configmaps,pdb -o name | grep -c canary || true", "0").await;
    assert_none_failed("between revisions", running).await;
}
