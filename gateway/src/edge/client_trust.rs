//! When the certificate of a client with an open connection or WebSocket is no longer trusted.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::BoxFuture;
use mesh::model::{Denial, Reason, ServerTls, ServerTlsMode, View};
use proxy::policy::open_flow::{FlowDenial, UntilDenied};
use proxy::tls::ServerConfigs;

use super::Edge;
use super::connection_info::{ClientRoots, ConnectionInfo};
use super::servers::{listener, select_server};

/// Roots can be in files, whose changes nothing announces.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// How long requests in flight may take afterwards. A connection must be closed within 5 s.
const GRACE: Duration = Duration::from_secs(3);

pub(super) fn asks_for_certificate(tls: &ServerTls) -> bool {
    matches!(tls.mode, ServerTlsMode::Mutual | ServerTlsMode::OptionalMutual | ServerTlsMode::InsecureFallback)
}

fn client_roots(configs: &ServerConfigs, view: &View) -> ClientRoots {
    let servers = view.workload.iter().flat_map(|it| &it.config.gateway).flat_map(|gateway| gateway.servers());
    let asking = servers.filter_map(|it| Some((&it.hosts, it.tls.as_ref().filter(|tls| asks_for_certificate(tls))?)));
    asking.map(|(hosts, tls)| (hosts.clone(), configs.client_check(tls, view))).collect()
}

impl Edge {
    /// Wakes the connections when roots change, so that they need no timers of their own.
    pub(super) async fn follow_client_roots(self: Arc<Self>) {
        loop {
            let roots = client_roots(&self.tls, &self.view());
            self.client_roots.send_if_modified(|known| std::mem::replace(known, roots) != *known);
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Also resolves when the client is no longer trusted.
    pub(super) fn or_untrusted(&self, connection: &ConnectionInfo, denied: UntilDenied) -> UntilDenied {
        let Some(untrusted) = self.until_untrusted(connection) else { return denied };
        let directory = Arc::clone(&self.directory);
        Box::pin(async move {
            tokio::select! {
                denial = denied => denial,
                _ = untrusted => {
                    let reasons = vec![Reason::Note { text: "the client's certificate is no longer trusted".to_owned() }];
                    FlowDenial { denial: Denial::Policy, revision: directory.view().revision, reasons }
                }
            }
        })
    }

    /// Resolves to the time that requests in flight may still take. `None` if no server of the gateway terminated TLS.
    pub(super) fn until_untrusted(&self, connection: &ConnectionInfo) -> Option<BoxFuture<'static, Duration>> {
        connection.server.as_ref()?;
        if let Some(peer) = connection.peer.clone() {
            let credentials = self.credentials.clone();
            return Some(Box::pin(async move {
                let reason = credentials.wait_for_expiry(&peer).await;
                tracing::info!(peer = %peer.id, ?reason, "closing a peer connection");
                reason.grace_period(GRACE)
            }));
        }
        let client = connection.verified.clone();
        let mut verified = client.map(|client| Box::new((client.roots.clone(), client)));
        let mut roots = self.client_roots.subscribe();
        let configs = self.tls.clone();
        let directory = Arc::clone(&self.directory);
        let ConnectionInfo { port, source, sni, .. } = connection.clone();
        let mut is_trusted = move || {
            let view = directory.view();
            let server = listener(&view, port).and_then(|it| select_server(it, sni.as_deref()));
            let asking = server.and_then(|it| it.tls.as_ref()).filter(|tls| asks_for_certificate(tls));
            let Some((known, client)) = verified.as_deref_mut() else {
                return asking.is_none_or(|tls| tls.mode != ServerTlsMode::Mutual);
            };
            let Some(tls) = asking else { return false };
            let check = configs.client_check(tls, &view);
            known.replace(check.clone()).is_some_and(|known| known == check) || check.verifies(&client.chain)
        };
        Some(Box::pin(async move {
            if roots.wait_for(|_| !is_trusted()).await.is_ok() {
                tracing::info!(port, client = %source, "closing a connection whose client certificate is no longer trusted");
            }
            GRACE
        }))
    }
}
