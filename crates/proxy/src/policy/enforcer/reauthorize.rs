//! Applies changes of a workload's policies to its open connections, UDP flows and tunnels.

use std::sync::Arc;

use http::{HeaderValue, Request};
use mesh::model::{AuthorizationAction, Denial, InboundPolicy, Reason, TokenRule, View, Workload, WorkloadPort};
use mesh::request::{Claims, InboundPeer, UnmeshedClient};
use tokio::sync::watch;

use super::{DownstreamInfo, PolicyEnforcer, PolicyEvaluation, clone_head, evades_authorizer, with_access_request};
use crate::directory::Directory;
use crate::policy::open_flow::{FlowDenial, UntilDenied, relevant_changes};

/// What is needed to authorize a flow again.
pub struct OpenFlow {
    /// The client of the request or connection.
    pub downstream: DownstreamInfo,
    /// At a sidecar: the port that was opened, and the number by which the peer requested it.
    pub port: Option<(WorkloadPort, u16)>,
    /// What it carries.
    pub content: FlowContent,
}

/// What a flow carries.
pub enum FlowContent {
    /// HTTP requests. Each is authorized when it arrives, so only the transport is checked again.
    Requests,
    /// Bytes or datagrams, on a port that declares such a protocol.
    Opaque,
    /// Bytes that were found not to be HTTP, on a port without a declared protocol.
    Undeclared,
    /// An upgraded connection or a CONNECT tunnel, which is authorized as the request that opened it.
    Tunnel(Box<Request<()>>, Option<Arc<Claims>>),
}

impl FlowContent {
    /// The tunnel that an admitted request opens, with the claims of its verified token.
    pub fn tunnel<B>(request: &Request<B>, claims: Option<Arc<Claims>>) -> Self {
        // The parts of a parsed head point into the connection's read buffer, which the tunnel would keep for days.
        let mut head = clone_head(request);
        for value in head.headers_mut().values_mut() {
            if let Ok(mut copy) = HeaderValue::from_bytes(value.as_bytes()) {
                copy.set_sensitive(value.is_sensitive());
                *value = copy;
            }
        }
        if let Ok(copy) = head.uri().to_string().parse() {
            *head.uri_mut() = copy;
        }
        Self::Tunnel(Box::new(head), claims)
    }
}

/// Watches the policies of one workload; clones share it.
#[derive(Clone)]
pub struct Reauthorizer {
    enforcer: PolicyEnforcer,
    directory: Arc<dyn Directory>,
    changes: watch::Receiver<()>,
}

type Denied = (Denial, Vec<Reason>);

impl Reauthorizer {
    /// Starts to watch the workload in the views of a directory.
    pub fn start(enforcer: PolicyEnforcer, directory: Arc<dyn Directory>) -> Self {
        let watched = Arc::clone(&directory);
        let changes = relevant_changes(directory.changes(), move || watched.view(), policies_differ);
        Self { enforcer, directory, changes }
    }

    /// Resolves when the policies deny a flow that was admitted on `view`.
    pub fn until_denied(&self, view: &Arc<View>, mut flow: OpenFlow) -> UntilDenied {
        let mut this = self.clone();
        this.changes.mark_unchanged();
        // The policies may have changed while the flow was being opened.
        let mut is_due = !Arc::ptr_eq(view, &this.directory.view());
        let mut previous = view.workload.clone();
        Box::pin(async move {
            while std::mem::take(&mut is_due) || this.changes.changed().await.is_ok() {
                let view = this.directory.view();
                if let Err((denial, reasons)) = Box::pin(this.check(&view, previous.as_deref(), &mut flow)).await {
                    return FlowDenial { denial, revision: view.revision, reasons };
                }
                previous = view.workload.clone().or(previous);
            }
            std::future::pending().await
        })
    }

    async fn check(&self, view: &View, previous: Option<&Workload>, flow: &mut OpenFlow) -> Result<(), Denied> {
        // A terminating pod may lose its workload while it still serves.
        let Some(workload) = &view.workload else { return Ok(()) };

        check_unmeshed_client(view, workload, flow)?;
        let peer = flow.downstream.peer.as_ref().map(|peer| &peer.id);
        if let Some((opened, requested)) = &flow.port {
            let peer = peer.map_or(InboundPeer::Plain, InboundPeer::Mutual);
            let decision = mesh::request::reauthorize_inbound(view, peer, opened, *requested);
            decision.outcome.map_err(|denial| (denial, decision.reasons))?;
        } else if let Some(cluster) =
            peer.and_then(|id| view.cluster_of(id.trust_domain()).filter(|it| !it.may_call_as(id)))
        {
            return Err((
                Denial::Policy,
                vec![Reason::OutsideScope { cluster: cluster.name.clone(), list: "may-call-as" }],
            ));
        }

        let mut policy = mesh::request::policy_for_peer(view, &workload.config.inbound, peer).into_owned();
        if let Some(previous) = previous {
            skip_consulted_authorizers(&mut policy, &previous.config.inbound, flow);
        }
        if let FlowContent::Tunnel(_, claims) = &mut flow.content {
            let before = previous.map_or(&[][..], |previous| &previous.config.inbound.tokens);
            claims.take_if(|claims| !is_issuer_still_configured(claims, before, &policy.tokens));
        }

        match &mut flow.content {
            FlowContent::Requests => Ok(()),
            FlowContent::Undeclared if evades_authorizer(&policy, &flow.downstream) => {
                Err((Denial::Policy, vec![Reason::Note { text: super::EVADES_AUTHORIZER.into() }]))
            }
            FlowContent::Opaque | FlowContent::Undeclared => {
                let admitted = self.enforcer.admit_connection(&policy, &flow.downstream).await;
                admitted.map(drop).map_err(|refusal| (refusal.denial, refusal.reasons))
            }
            FlowContent::Tunnel(head, claims) => self.check_tunnel(&policy, &flow.downstream, head, claims).await,
        }
    }

    /// A token that was verified stays valid for the tunnel while its issuer is configured. Rate limits count requests,
    /// and are not applied again.
    async fn check_tunnel(
        &self,
        policy: &InboundPolicy,
        downstream: &DownstreamInfo,
        head: &mut Request<()>,
        claims: &mut Option<Arc<Claims>>,
    ) -> Result<(), Denied> {
        let downstream = &downstream.with_remote_ip(policy, head.headers());
        let (mut request, mut evaluation) =
            (head.clone().map(|()| crate::http::body::empty()), PolicyEvaluation::default());
        let checked = async {
            if claims.is_none() {
                super::tokens::remove_claim_headers(&policy.tokens, request.headers_mut());
            }
            self.enforcer.ask_authorizers(policy, downstream, &mut request, &mut evaluation).await?;
            if claims.is_none() {
                *claims = self.enforcer.authenticate(policy, &mut request, &mut evaluation).await?;
            }
            evaluation.authorize(policy, downstream, &request, claims.as_deref())
        };
        if let Err(reason) = checked.await {
            let refusal = reason.into_refusal(evaluation, &request, downstream, false);
            return Err((refusal.denial, refusal.reasons));
        }
        *head = clone_head(&request);
        Ok(())
    }
}

/// Checks a gateway's claim about a client without a sidecar again, against the current export of the flow's port. If
/// the pod has left its Services, the last known settings of the port still apply.
fn check_unmeshed_client(view: &View, workload: &Workload, flow: &mut OpenFlow) -> Result<(), Denied> {
    let Some(((opened, _), peer)) = flow.port.as_ref().zip(flow.downstream.peer.as_ref()) else { return Ok(()) };
    let client = &mut flow.downstream.doubts.unmeshed_client;

    let current = workload.port_over(opened.number, opened.protocol.is_udp());
    if let Some(port) =
        current.filter(|port| port.number == opened.number && !port.services.is_disjoint(&opened.services))
    {
        *client = UnmeshedClient::at_port(view, &peer.id, client.as_ref().and_then(UnmeshedClient::identity), port);
    }

    let mut reasons = Vec::new();
    let checked = client.as_ref().map_or(Ok(()), |client| client.check(view, &mut reasons));
    checked.map_err(|denial| (denial, reasons))
}

/// Removes the CUSTOM policies whose authorizer has already allowed the flow. Asking again at every unrelated change would
/// flood the authorizer, and end allowed flows whenever it is unavailable.
fn skip_consulted_authorizers(policy: &mut InboundPolicy, previous: &InboundPolicy, flow: &OpenFlow) {
    let (head, claims) = match &flow.content {
        FlowContent::Tunnel(head, claims) => (Some(&**head), claims.as_deref()),
        _ => (None, None),
    };
    let downstream = head.map(|head| flow.downstream.with_remote_ip(previous, head.headers()));
    let consulted = with_access_request(downstream.as_ref().unwrap_or(&flow.downstream), head, claims, |access| {
        mesh::request::authorize(previous, access).external_authorizers
    });
    policy.authorization.retain(|rules| match &rules.action {
        AuthorizationAction::Custom(authorizer) => consulted.iter().all(|asked| asked.name != authorizer.name),
        _ => true,
    });
}

/// Whether the rule that verified a token still exists. A rule without an issuer does not stand in for a removed rule that
/// named the issuer, nor for one with other keys.
fn is_issuer_still_configured(claims: &Claims, before: &[Arc<TokenRule>], after: &[Arc<TokenRule>]) -> bool {
    let issuer = claims.all.get("iss").and_then(|issuer| issuer.as_str()).unwrap_or_default();
    let names_it = |rule: &Arc<TokenRule>| !issuer.is_empty() && rule.issuer == issuer;
    let remains = |old: &Arc<TokenRule>| after.iter().any(|new| new.issuer.is_empty() && new.keys == old.keys);
    let mut without_issuer = before.iter().filter(|rule| rule.issuer.is_empty()).peekable();
    match (before.iter().any(names_it), without_issuer.peek().is_some()) {
        (false, true) => without_issuer.all(remains),
        _ => after.iter().any(names_it),
    }
}

fn policies_differ(before: &View, after: &View) -> bool {
    let is_shared = before.workload.as_ref().map(Arc::as_ptr) == after.workload.as_ref().map(Arc::as_ptr);
    (!is_shared && before.workload != after.workload)
        || before.federated.keys().ne(after.federated.keys())
        || before.scopes_differ(after)
        || before.revocations != after.revocations
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_tunnel_keeps_its_claims_while_the_rule_of_its_token_exists() {
        let origin = json!({"object": {"kind": "RequestAuthentication", "namespace": "a", "name": "n"}, "path": "p"});
        let rule = |issuer: &str, uri: &str| -> Arc<TokenRule> {
            serde_json::from_value(json!({"origin": origin, "issuer": issuer, "keys": {"uri": uri}, "timeout": 5}))
                .unwrap()
        };
        let claims = Claims { all: serde_json::from_value(json!({"iss": "tenant"})).unwrap() };
        for (before, after, expected) in [
            (vec![rule("tenant", "a")], vec![rule("tenant", "b")], true),
            (vec![rule("tenant", "a"), rule("", "b")], vec![rule("", "b")], false),
            (vec![rule("", "a")], vec![rule("", "a"), rule("other", "b")], true),
            (vec![rule("", "a"), rule("", "b")], vec![rule("", "b")], false),
            (vec![rule("", "a")], vec![], false),
        ] {
            assert_eq!(is_issuer_still_configured(&claims, &before, &after), expected, "{before:?} {after:?}");
        }
    }
}
