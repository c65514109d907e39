//! `hubctl hub issue`, `add`, `promote`, `remove` and `replace`.

use anyhow::Result;
use hint::Hint;
use serde_json::json;

use crate::cli::{AddNode, IssueNode, NamedNode, NodeAddress, NodeDirectories, ReplaceNode, Timeout};
use crate::context::Context;
use crate::hub_nodes::admin::Admin;
use crate::hub_nodes::membership::{Membership, Node, Nodes, even_voters, for_clients, role};
use crate::hub_nodes::platform::Platform;
use crate::hub_nodes::replacement::{Order, Replacement, Step};
use crate::output::{self, Table, note};

pub(super) async fn issue(context: &Context, options: IssueNode) -> Result<u8> {
    let mut platform = Platform::running(context, options.directories, Timeout::DEFAULT).await?;
    if !matches!(platform, Platform::Machines(_)) {
        return Err(Hint::error(
            "this command is only for a hub whose nodes are started manually",
            "use `hubctl hub add`, which also creates and starts the node",
        ));
    }
    let membership = Admin::new(context)?.membership().await?;
    let node = platform.place(&membership, options.address).await?;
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
    let mut platform = Platform::running(context, options.directories, timeout).await?;
    let admin = Admin::new(context)?;
    let membership = admin.membership().await?;
    let (id, node) = match (options.id, &platform) {
        (Some(id), Platform::Machines(machines)) if !membership.nodes.contains_key(&id) => (id, machines.issued(id)?),
        (Some(id), _) => (id, membership.get(id)?.clone()),
        (None, _) => new_node(&admin, &platform, &membership, options.address).await?,
    };
    match membership.nodes.get(&id) {
        Some(member) if member.voter && options.learner => {
            return Err(Hint::error(format!("--learner: node {id} is a voter"), "remove it, and add a new node"));
        }
        Some(member) => note(&format!("node {id} is already a {}", role(member))),
        None => {
            platform.prepare(id, &node, &membership).await?;
            admin.add_learner(id, &node).await?;
        }
    }
    platform.start(id).await?;
    if !options.learner {
        admin.promote(id, &node, timeout).await?;
    }
    report(context, &admin, &platform).await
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

pub(super) async fn promote(context: &Context, NamedNode { id, timeout }: NamedNode) -> Result<u8> {
    let admin = Admin::new(context)?;
    admin.promote(id, admin.membership().await?.get(id)?, timeout.duration()).await?;
    print(context, &admin.membership().await?.nodes)
}

pub(super) async fn remove(context: &Context, NamedNode { id, timeout }: NamedNode) -> Result<u8> {
    let mut platform = Platform::running(context, NodeDirectories::default(), timeout.duration()).await?;
    let admin = Admin::new(context)?;
    let membership = admin.membership().await?;
    if let Platform::Kubernetes(kubernetes) = &platform {
        kubernetes.check_removal(id)?;
    }
    match membership.get(id) {
        Ok(_) => admin.remove(id, &membership).await?,
        Err(_) if id <= membership.highest_id => note(&format!("node {id} has already been removed")),
        Err(unknown) => return Err(unknown),
    }
    platform.retire(id).await?;
    report(context, &admin, &platform).await
}

pub(super) async fn replace(context: &Context, options: ReplaceNode) -> Result<u8> {
    let timeout = options.node.timeout.duration();
    let mut platform = Platform::running(context, options.directories, timeout).await?;
    platform.check_address(&options.address)?;
    platform.files().check_root()?;
    let admin = Admin::new(context)?;
    let membership = admin.membership().await?;
    let replacement = match Replacement::load(&platform.files().home, options.node.id)? {
        Some(begun) if begun.can_resume(&membership) => resume(begun, options.address)?,
        _ => begin(&admin, &platform, &membership, options.node.id, options.address).await?,
    };
    let Replacement { old_id, new_id, ref node, order } = replacement;
    note(&format!("node {new_id} at {} replaces node {old_id}", node.addresses.api));
    if membership.nodes.get(&new_id).is_some_and(|new| !new.voter) {
        platform.start(new_id).await?;
    }
    for step in replacement.steps(&membership) {
        match step {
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
        platform.retire(old_id).await?;
    }
    report(context, &admin, &platform).await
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
    others.check_free(&node.addresses)?;
    let in_place = membership.at(&node.addresses).is_some();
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
    }
}

async fn report(context: &Context, admin: &Admin, platform: &Platform) -> Result<u8> {
    if matches!(platform, Platform::Machines(_)) {
        note("list these members in every node's hub.yaml: a node that loses its data contacts them before it starts");
    }
    print(context, &admin.membership().await?.nodes)
}

/// Prints members, and warns of an even number of voters.
pub(super) fn print(context: &Context, nodes: &Nodes) -> Result<u8> {
    let mut table = Table::new(&["NODE", "ROLE", "ADDRESS", "JOIN"]);
    for (id, node) in nodes {
        let addresses = for_clients(node).clone();
        table.row([id.to_string(), role(node).to_owned(), addresses.api, addresses.join]);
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
        json!({
            "node": id, "role": role(node), "address": addresses.api, "joinAddress": addresses.join,
            "peerAddress": node.addresses.api,
        })
    };
    nodes.iter().map(member).collect()
}
