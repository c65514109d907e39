use tokio::sync::watch;
use tokio::time::timeout;

use super::*;
use crate::testing::{HOUR, TestCa, bundles, id};
use crate::{EndReason, RenewalError, TrustBundles, peer_identity};

const WEB: &str = "spiffe://east.demo/ns/default/sa/web";
const API: &str = "spiffe://east.demo/ns/default/sa/api";

/// One end of a connection.
struct End {
    svid: watch::Sender<Option<Arc<Svid>>>,
    credentials: Credentials,
    peer: PeerIdentity,
    outbox: RenewalOutbox,
    inbox: RenewalInbox,
}

/// The client and the server of a connection whose exporter depends on `secret`.
fn connection(svids: [Svid; 2], bundles: &TrustBundles, secret: u8) -> [End; 2] {
    [(0, Side::Client), (1, Side::Server)].map(|(index, side)| {
        let svid = watch::Sender::new(Some(Arc::new(svids[index].clone())));
        let credentials = Credentials::new(svid.subscribe(), watch::channel(Arc::new(bundles.clone())).1);
        let mut peer = peer_identity(svids[1 - index].chain()).unwrap();
        let export = |output: &mut [u8], _: &[u8]| {
            output.iter_mut().zip(secret..).for_each(|(byte, value)| *byte = value);
            Ok::<_, ()>(())
        };
        let (outbox, inbox) = Renewal::prepare(&credentials).bind(side, &mut peer, export).unwrap();
        End { svid, credentials, peer, outbox, inbox }
    })
}

impl End {
    async fn renew(&mut self, svid: Svid) -> Vec<u8> {
        self.svid.send_replace(Some(Arc::new(svid)));
        self.outbox.next_proof().await
    }

    /// Why the connection ends within a minute.
    async fn end(&self) -> Option<EndReason> {
        timeout(Duration::from_secs(60), self.credentials.wait_for_expiry(&self.peer)).await.ok()
    }
}

#[tokio::test(start_paused = true)]
async fn a_proof_of_another_connection_or_direction_ends_the_connection() {
    let ca = TestCa::new("east.demo");
    // Replicas that call each other have one identity.
    let connect = |secret| connection([ca.svid(WEB), ca.svid(WEB)], &bundles([&ca]), secret);
    let ([mut client, server], [_, other_server]) = (connect(1), connect(2));
    let proof = client.renew(ca.svid(WEB)).await;
    [&server, &other_server, &client].iter().for_each(|end| end.inbox.receive(&proof));
    assert_eq!(server.end().await, None);
    for end in [other_server, client] {
        assert_eq!(end.end().await, Some(EndReason::InvalidRenewal(RenewalError::Signature)));
    }
}

#[tokio::test(start_paused = true)]
async fn only_the_first_proof_gets_a_response() {
    let ca = TestCa::new("east.demo");
    let [mut client, mut server] = connection([ca.svid(WEB), ca.svid(API)], &bundles([&ca]), 1);
    assert!(timeout(HOUR, server.outbox.next_proof()).await.is_err());
    server.inbox.receive(&client.renew(ca.svid(WEB)).await);
    client.inbox.receive(&server.outbox.next_proof().await);
    assert!(timeout(HOUR, client.outbox.next_proof()).await.is_err());
    server.inbox.receive(&client.renew(ca.svid(WEB)).await);
    assert!(timeout(HOUR, server.outbox.next_proof()).await.is_err());
}

#[tokio::test(start_paused = true)]
async fn a_connection_takes_requests_for_longer_only_if_its_peer_understands_renewals() {
    let ca = TestCa::new("east.demo");
    let lasting = |name, hours| ca.ca.issue_with_new_key(&id(name), HOUR * hours, SystemTime::now()).unwrap();
    for (is_understood, hours) in [(false, 0), (true, 3)] {
        let [mut client, mut server] = connection([lasting(WEB, 1), lasting(API, 5)], &bundles([&ca]), 1);
        let (credentials, peer) = (client.credentials.clone(), client.peer.clone());
        let began = tokio::time::Instant::now();
        let renew = async {
            server.inbox.receive(&client.renew(lasting(WEB, 10)).await);
            if is_understood {
                client.inbox.receive(&server.outbox.next_proof().await);
            }
            credentials.wait_for_expiry(&peer).await
        };
        tokio::select! {
            biased;
            () = credentials.wait_for_max_age(&peer) => {}
            reason = renew => panic!("{reason}"),
        }
        assert_eq!(began.elapsed().as_secs() / 3600, hours);
    }
}

#[test]
fn proofs_are_spread_over_a_small_part_of_what_is_left() {
    assert_eq!(delay(HOUR, 0), Duration::ZERO);
    assert_eq!(delay(HOUR, 128), SPREAD_MAX / 2);
    assert_eq!(delay(Duration::from_secs(8), 128), Duration::from_millis(500));
}
