//! Lanes and moves change a connection's streams independently. A client talks to an echo server through gateways, and takes
//! both steps at any time, also in the middle of a record and of each other.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use mesh::transport::Framing;
use proptest::collection::vec;
use proptest::prelude::*;
use tokio::io::{AsyncReadExt, AsyncWriteExt, DuplexStream, duplex, split};
use tokio::net::TcpListener;
use tokio::sync::{mpsc, oneshot};
use tokio_util::sync::CancellationToken;
use tokio_util::task::AbortOnDropHandle;

use super::*;
use crate::hbone::{self, H2Client, Incoming, Settings};
use crate::io::batch::ReadAhead;
use crate::io::copy::copy_flow;
use crate::overload::Share;
use crate::transport::lane::{Lane, LaneOffers};
use crate::transport::migration::Movable;

/// A connection holds no more old flows.
const MOVES_MAX: usize = 7;

/// Lanes that have carried the end of a flow that a connection left.
static LANES_LEFT: AtomicUsize = AtomicUsize::new(0);

#[derive(Debug, Clone)]
enum Step {
    Write(usize),
    /// Connects the lane of the flow that is so many moves old.
    Lane(usize),
    Move {
        parks_first: bool,
    },
    /// Lets the other tasks run so many times.
    Yield(usize),
}

fn step() -> impl Strategy<Value = Step> {
    prop_oneof![
        (1..20_usize).prop_map(Step::Write),
        (1..50_000_usize).prop_map(Step::Write),
        (0..2_usize).prop_map(Step::Lane),
        any::<bool>().prop_map(|parks_first| Step::Move { parks_first }),
        (1..20_usize).prop_map(Step::Yield),
    ]
}

struct Coverage;

impl LaneObserver for Coverage {
    fn moved(&mut self) {}
    fn cannot_connect(&mut self) {}
    fn received(&mut self, _: Carrier, _: usize) {}
    fn sent(&mut self, carrier: Carrier, bytes: usize) {
        let is_leave = carrier == Carrier::Lane && bytes == mesh::transport::LEAVE.len();
        LANES_LEFT.fetch_add(is_leave.into(), Ordering::Relaxed);
    }
}

/// Both ends of an HTTP/2 stream.
async fn stream() -> [Laned<H2Io>; 2] {
    let (near, far) = duplex(1 << 14);
    let (sender, mut accepted) = mpsc::unbounded_channel();
    let accept = move |incoming: Incoming| {
        sender.send(incoming.accept(Vec::new()).unwrap()).unwrap();
        std::future::ready(())
    };
    telemetry::spawn(async move { hbone::serve(far, &Settings::default(), CancellationToken::new(), accept).await });
    let client = H2Client::handshake(near, &Settings::default()).await.unwrap();
    let opened = client.connect("a:1", Vec::new()).await.unwrap().io;
    [opened, accepted.recv().await.unwrap()].map(|io| Laned::new(io, LaneSwitch::after(0, 0)))
}

/// The two ends of a flow through a gateway, and what makes the client connect its lane.
async fn flow() -> (Laned<H2Io>, DuplexStream, CancellationToken) {
    let [mut client, mut gateway] = stream().await;
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let sockets =
        [TcpStream::connect(listener.local_addr().unwrap()).await.unwrap(), listener.accept().await.unwrap().0];
    let [dialled, accepted] = sockets.map(|socket| Lane::new(ReadAhead::new(socket), Share::default()));

    let trigger = CancellationToken::new();
    let is_busy = trigger.clone();
    let connecting = telemetry::spawn(async move {
        is_busy.cancelled().await;
        Ok(dialled)
    });
    client.phase = Phase::Negotiating(Box::new(Negotiation::Connecting(AbortOnDropHandle::new(connecting))));
    client.observe(Coverage);

    let id = "spiffe://east.demo/ns/default/sa/web".parse().unwrap();
    let mut offer = LaneOffers::default().offer(&id, &id);
    let (claim, claimed) = oneshot::channel();
    offer.claimed = claimed;
    gateway.await_claim(offer);
    telemetry::spawn(async move { accepted.receive_offset().await.map(|claimed| claim.send(claimed).is_ok()) });
    let (mut to_server, server) = duplex(1 << 12);
    telemetry::spawn(async move { copy_flow(&mut gateway, &mut to_server, &Share::default()).await });
    (client, server, trigger)
}

async fn let_others_run(turns: usize) {
    for _ in 0..turns {
        tokio::task::yield_now().await;
    }
}

async fn echo(mut unsent: &[u8], steps: &[Step]) -> io::Result<Vec<u8>> {
    let (near, far, trigger) = flow().await;
    let (client, of_client) = Movable::new(near, Framing::Tls);
    let (server, of_server) = Movable::new(far, Framing::Tls);
    let server = telemetry::spawn(async move {
        let (mut reader, mut writer) = split(server);
        let (mut queue, mut queued) = duplex(usize::MAX);
        let read = async move { tokio::io::copy(&mut reader, &mut queue).await };
        tokio::try_join!(read, tokio::io::copy(&mut queued, &mut writer))?;
        writer.shutdown().await
    });
    // Opened in advance, so that nothing else runs between two steps.
    let mut next_flows = Vec::new();
    for _ in steps.iter().filter(|step| matches!(step, Step::Move { .. })).take(MOVES_MAX) {
        next_flows.push(flow().await);
    }
    let mut triggers = vec![trigger];
    let (mut reader, mut writer) = split(client);
    let write = async {
        for step in steps {
            match *step {
                Step::Write(count) => writer.write_all(unsent.split_off(..count.min(unsent.len())).unwrap()).await?,
                Step::Lane(age) => triggers[triggers.len().saturating_sub(age + 1)].cancel(),
                Step::Yield(turns) => let_others_run(turns).await,
                Step::Move { parks_first } => {
                    let Some((near, far, trigger)) = next_flows.pop() else { continue };
                    if parks_first {
                        of_client.park();
                        let_others_run(5).await;
                    }
                    of_client.attach(near);
                    of_server.attach(far);
                    triggers.push(trigger);
                }
            }
        }
        writer.write_all(unsent).await?;
        writer.shutdown().await
    };
    let mut echoed = Vec::new();
    tokio::try_join!(write, reader.read_to_end(&mut echoed))?;
    server.await?.map(|()| echoed)
}

#[test]
fn every_byte_arrives_once_and_in_order_through_lanes_and_moves() {
    proptest!(|(records in vec(prop_oneof![0..20_u16, 0..17_000_u16], 1..50), steps in vec(step(), 1..30))| {
        let mut sent = Vec::new();
        for length in records {
            sent.extend([0x17, 3, 3]);
            sent.extend(length.to_be_bytes());
            sent.extend((sent.len()..).take(length.into()).map(|offset| u8::try_from(offset % 251).unwrap()));
        }
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        let echoed = runtime.block_on(async { tokio::time::timeout(Duration::from_secs(15), echo(&sent, &steps)).await });
        prop_assert!(echoed?? == sent);
    });
    assert!(LANES_LEFT.load(Ordering::Relaxed) > 10, "too few cases have combined a lane with a move");
}
