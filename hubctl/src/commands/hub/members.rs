//! `hubctl hub issue`, `add`, `promote`, `remove` and `replace`.

use anyhow::Result;
use hint::Hint;
use serde_json::json;

use crate::cli::{
    AddNode, IssueNode, NamedNode, NodeAddress, NodeDirectories, PromoteNode, RemoveNode, ReplaceNode, Timeout,
};
use crate::commands::mesh::records;
use crate::consent::{Consent, Proposal};
use crate::context::Context;
use crate::hub_nodes::admin::Admin;
use crate::hub_nodes::departure;
use crate::hub_nodes::kubernetes::Kubernetes;
use crate::hub_nodes::machines::Machines;
use crate::hub_nodes::membership::{Membership, Node, Nodes, even_voters, for_clients, role};
use crate::hub_nodes::places::Places;
use crate::hub_nodes::platform::Platform;
use crate::hub_nodes::replacement::{Order, Replacement, Step};
use crate::hub_nodes::tolerance::{LocationNames, Tolerance};
use crate::kubernetes::member_record::member_name;
use crate::output::{self, Table, note};

pub(super) async fn issue(context: &Context, options: IssueNode) -> Result<u8> {
    let mut platform = Places::find(context, options.directories, Timeout::DEFAULT)?.machines()?;
    let is_for_machine = |machines: &Machines| !machines.is_beside_clusters || options.address.address.is_some();
    if !matches!(&platform, Platform::Machines(machines) if is_for_machine(machines)) {
        return Err(Hint::error(
            "this command is only for a hub whose nodes are started manually",
            "use `hubctl hub add`, which also creates and starts the node",
        ));
    }
    let membership = Admin::new(context)?.membership().await?;
    let node = platform.place(&membership, options.address).await?;
    check_location(&node, &membership)?;
    let id = platform.next_id(&membership, &node);
    platform.prepare(id, &node, &membership).await?;
    platform.start(id).await?;
    note(&format!("run `hubctl hub add {id}` to add the node to the hub"));
    let directory = platform.files().directory(id);
    let mut table = Table::new(&["NODE", "DIRECTORY"]);
    table.row([id.to_string(), directory.display().to_string()]);
    output::print(context.output, &table, &json!({"node": id, "directory": directory}))?;
    Ok(0)
}

pub(super) async fn add(context: &Context, options: AddNode) -> Result<u8> {
    let timeout = options.timeout.duration();
    let places = Places::find(context, options.directories, timeout)?;
    let admin = Admin::new(context)?;
    let membership = admin.membership().await?;

    let mut platform = match (&options.on, options.id) {
        (Some(name), _) => places.cluster(name, &membership, &options.cluster).await?,
        (None, Some(id)) if let Some(member) = membership.nodes.get(&id) => places.of_node(member, &membership).await?,
        (None, Some(_)) => places.machines()?,
        (None, None) => places.for_new_node(&membership, options.address.address.is_some()).await?,
    };
    if options.on.is_none() {
        options.cluster.check_absent("the hub's place")?;
    }
    if let Platform::Kubernetes(cluster) = &platform {
        check_cluster(&admin, cluster, &membership).await?;
    }
    let change = format!("+ a {}", if options.learner { "learner" } else { "voter" });
    if !platform.proposal(change, None).is_approved(options.consent)? {
        return Ok(0);
    }

    let (id, node) = match (options.id, &platform) {
        (Some(id), Platform::Machines(machines)) if !membership.nodes.contains_key(&id) => (id, machines.issued(id)?),
        (Some(id), _) => (id, membership.get(id)?.clone()),
        (None, Platform::Kubernetes(cluster))
            if options.on.is_some()
                && let Some(learner) = last_learner(cluster, &membership) =>
        {
            learner
        }
        (None, _) => new_node(&admin, &platform, &membership, options.address).await?,
    };
    match membership.nodes.get(&id) {
        Some(member) if member.voter && options.learner => {
            return Err(Hint::error(format!("--learner: node {id} is a voter"), "remove it, and add a new node"));
        }
        Some(member) => note(&format!("node {id} is already a {}", role(member))),
        None => {
            check_location(&node, &membership)?;
            platform.prepare(id, &node, &membership).await?;
            admin.add_learner(id, &node).await?;
        }
    }
    platform.start(id).await?;
    // Share the member list before the node votes, so that a node elsewhere that loses its volume does not form a
    // separate hub.
    places.share_members(&admin.membership().await?).await?;

    match &platform {
        _ if !options.learner => admin.promote(id, &node, timeout).await?,
        Platform::Kubernetes(cluster) => cluster.until_ready().await?,
        _ => {}
    }
    if node.is_pod() {
        admin.until_it_answers(id, &node).await;
    }
    report(context, &admin, &places).await
}

/// Returns the last node in a cluster if that node is a learner. Such a node was left by an interrupted command, or is
/// a learner that should now become a voter.
fn last_learner(cluster: &Kubernetes, membership: &Membership) -> Option<(u64, Node)> {
    let id = cluster.installation().node_ids().pop()?;
    membership.nodes.get(&id).filter(|node| !node.voter).map(|node| (id, node.clone()))
}

fn check_location(node: &Node, membership: &Membership) -> Result<()> {
    if node.location.is_some() { membership.check_locations() } else { Ok(()) }
}

/// Fails if the cluster must not get a hub node: the hub's feature level is too low, or the cluster is a member with a
/// scope.
///
/// A node gets the hub's root key, and with it more rights than a scope could limit.
async fn check_cluster(admin: &Admin, cluster: &Kubernetes, membership: &Membership) -> Result<()> {
    let installation = cluster.installation();
    check_location(&installation.pod(1, None), membership)?;
    if installation.has_members(membership) {
        return Ok(());
    }

    let Some(name) = member_name(cluster.client()).await? else { return Ok(()) };
    if records(&admin.hub).await?.iter().any(|member| member.name == name && member.restriction().is_some()) {
        return Err(Hint::error(
            format!("--on: {} is the cluster of {name}, a member with a scope", installation.context),
            "choose a cluster that you trust fully: whoever can read a node's volume controls the hub",
        ));
    }
    Ok(())
}

/// A learner at the same address is what an interrupted command left.
async fn new_node(
    admin: &Admin,
    platform: &Platform,
    membership: &Membership,
    address: NodeAddress,
) -> Result<(u64, Node)> {
    let node = platform.place(membership, address).await?;
    let learner = Node { voter: false, ..node.clone() };
    let earlier = membership.nodes.iter().find(|(_, member)| **member == learner).map(|(id, _)| *id);
    match earlier {
        Some(id) => Ok((id, node)),
        None => Ok((new_id(admin, platform, membership, &node).await, node)),
    }
}

/// The operator may have issued and started the node before.
async fn new_id(admin: &Admin, platform: &Platform, membership: &Membership, node: &Node) -> u64 {
    let next = platform.next_id(membership, node);
    match platform {
        Platform::Machines(_) => admin.waiting_at(node).await.filter(|id| *id > membership.highest_id).unwrap_or(next),
        _ => next,
    }
}

pub(super) async fn promote(context: &Context, PromoteNode { node, dry_run }: PromoteNode) -> Result<u8> {
    let NamedNode { id, timeout } = node;
    let admin = Admin::new(context)?;
    let membership = admin.membership().await?;
    let node = membership.get(id)?;

    let proposal = Proposal { changes: vec![format!("~ node {id} gets a vote")], ..Proposal::default() };
    if !proposal.is_approved(Consent { dry_run, ..Consent::default() })? {
        return Ok(0);
    }
    admin.promote(id, node, timeout.duration()).await?;
    print(context, &admin.membership().await?.nodes)
}

pub(super) async fn remove(context: &Context, RemoveNode { node, consent }: RemoveNode) -> Result<u8> {
    let NamedNode { id, timeout } = node;
    let places = Places::find(context, NodeDirectories::default(), timeout.duration())?;
    let admin = Admin::new(context)?;
    let membership = admin.membership().await?;
    let is_recorded = places.home.installations()?.iter().any(|cluster| cluster.node_ids().contains(&id));
    if id > membership.highest_id && !is_recorded {
        membership.get(id)?;
    }

    let platform = places.of_leaving(id, &membership, consent.dry_run).await?;
    if let Some(Platform::Kubernetes(kubernetes)) = &platform {
        kubernetes.check_removal(id, &membership)?;
    }
    let change = format!("- node {id}");
    let proposal = match &platform {
        Some(platform) => platform.proposal(change, Some(format!("deletes the pod and the volume of node {id}"))),
        None => Proposal { changes: vec![change], ..Proposal::default() },
    };
    if !proposal.is_approved(consent)? {
        return Ok(0);
    }

    if membership.nodes.contains_key(&id) {
        departure::remove(&admin, id, &membership).await?;
    } else {
        note(&format!("node {id} has already been removed"));
    }

    if let Some(mut platform) = platform {
        platform.retire(id, &admin.membership().await?).await?;
    }
    report(context, &admin, &places).await
}

pub(super) async fn replace(context: &Context, options: ReplaceNode) -> Result<u8> {
    let timeout = options.node.timeout.duration();
    let places = Places::find(context, options.directories, timeout)?;
    let admin = Admin::new(context)?;
    let membership = admin.membership().await?;
    let begun = Replacement::load(places.home.path(), options.node.id)?.filter(|it| it.can_resume(&membership));

    let old = begun.as_ref().map_or_else(|| membership.get(options.node.id), |begun| Ok(&begun.node))?;
    let mut platform = places.of_node(old, &membership).await.inspect_err(|_| {
        if membership.is_spread() {
            note("hint: if the node's cluster is lost, use `hubctl hub remove` and `hubctl hub add --on CONTEXT`");
        }
    })?;
    platform.check_address(&options.address)?;
    platform.files().check_root()?;

    let id = options.node.id;
    let loss = format!("deletes the volume of node {id}");
    if !platform.proposal(format!("~ a new node replaces node {id}"), Some(loss)).is_approved(options.consent)? {
        return Ok(0);
    }

    let replacement = match begun {
        Some(begun) => resume(begun, options.address)?,
        None => begin(&admin, &platform, &membership, options.node.id, options.address).await?,
    };

    let Replacement { old_id, new_id, ref node, order } = replacement;
    note(&format!("node {new_id} at {} replaces node {old_id}", node.addresses.api));
    if membership.nodes.get(&new_id).is_some_and(|new| !new.voter) {
        platform.start(new_id).await?;
    }

    for step in replacement.steps(&membership) {
        match step {
            Step::RemoveOld if order == Order::AddFirst => {
                departure::remove(&admin, old_id, &admin.membership().await?).await?
            }
            Step::RemoveOld => admin.remove(old_id, &admin.membership().await?).await?,
            Step::AddLearner => {
                platform.prepare(new_id, node, &admin.membership().await?).await?;
                admin.add_learner(new_id, node).await?;
                platform.start(new_id).await?;
            }
            Step::Promote => admin.promote(new_id, node, timeout).await?,
        }
    }

    if order == Order::AddFirst {
        platform.retire(old_id, &admin.membership().await?).await?;
    }
    report(context, &admin, &places).await
}

fn resume(begun: Replacement, wanted: NodeAddress) -> Result<Replacement> {
    if moved(&begun.node, wanted) == begun.node {
        return Ok(begun);
    }
    let Replacement { old_id, new_id, node, .. } = begun;
    let message = format!("--address: node {new_id} at {} already replaces node {old_id}", node.addresses.api);
    Err(Hint::error(message, format!("omit the addresses, or move the new node with `hubctl hub replace {new_id}`")))
}

async fn begin(
    admin: &Admin,
    platform: &Platform,
    membership: &Membership,
    old_id: u64,
    wanted: NodeAddress,
) -> Result<Replacement> {
    let node = moved(membership.get(old_id)?, wanted);
    let mut others = membership.clone();
    others.nodes.remove(&old_id);
    others.check_free(&node)?;

    let in_place = membership.at(&node).is_some();
    let probed = admin.hub.probe_members().await?.members;
    let runs = probed.iter().any(|member| member.id == old_id && member.reachable);
    if in_place && !others.nodes.values().any(|other| other.voter) {
        return Err(Hint::error(
            format!("node {old_id} is the only voter"),
            "add another voter first with `hubctl hub add`",
        ));
    }
    if runs && in_place && matches!(platform, Platform::Machines(_)) {
        let message = format!("node {old_id} is still running at {}", node.addresses.api);
        return Err(Hint::error(message, "stop it, or give the new node another --address"));
    }

    let order = if runs && !in_place { Order::AddFirst } else { Order::RemoveFirst };
    let replacement = Replacement { old_id, new_id: new_id(admin, platform, membership, &node).await, node, order };
    replacement.save(&platform.files().home)?;
    Ok(replacement)
}

/// What the operator does not name stays as it was.
fn moved(node: &Node, wanted: NodeAddress) -> Node {
    Node {
        voter: node.voter,
        addresses: wanted.address.unwrap_or_else(|| node.addresses.clone()),
        advertised: wanted.advertise.or_else(|| node.advertised.clone()),
        location: node.location.clone(),
    }
}

async fn report(context: &Context, admin: &Admin, places: &Places) -> Result<u8> {
    let membership = admin.membership().await?;
    places.share_members(&membership).await?;
    if !places.is_fleet() && !membership.nodes.values().all(Node::is_pod) {
        note("list these members in every node's hub.yaml: a node that loses its data contacts them before it starts");
    }

    let code = print(context, &membership.nodes)?;
    Tolerance::of_hub(context, &admin.hub, &membership).await.warn();
    Ok(code)
}

/// Prints members, and warns of an even number of voters.
pub(super) fn print(context: &Context, nodes: &Nodes) -> Result<u8> {
    let names = LocationNames::of(context);
    let has_locations = nodes.values().any(|node| node.location.is_some());
    let columns = ["NODE", "ROLE", "ADDRESS", "JOIN", "LOCATION"];
    let shown = columns.len() - usize::from(!has_locations);

    let mut table = Table::new(&columns[..shown]);
    for (id, node) in nodes {
        let addresses = for_clients(node).clone();
        let location = names.of_node(node).unwrap_or_default();
        table.row(
            [id.to_string(), role(node).to_owned(), addresses.api, addresses.join, location].into_iter().take(shown),
        );
    }
    output::print(context.output, &table, &document(nodes))?;
    if let Some(warning) = even_voters(nodes) {
        note(&warning);
    }
    Ok(0)
}

/// Members as `-o json` has them.
pub(super) fn document(nodes: &Nodes) -> serde_json::Value {
    let member = |(id, node): (&u64, &Node)| {
        let addresses = for_clients(node);
        let mut member = json!({
            "node": id, "role": role(node), "address": addresses.api, "joinAddress": addresses.join,
            "peerAddress": node.addresses.api,
        });
        if let Some(location) = &node.location {
            member["location"] = json!(location);
        }
        member
    };
    nodes.iter().map(member).collect()
}
