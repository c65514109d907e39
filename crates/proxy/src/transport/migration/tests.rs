//! A client and an echo server over pipes, in paused time.

use std::time::Duration;

use bytes::Bytes;
use mesh::timers::PARKED_MAX;
use mesh::transport::{Framing, LEAVE};
use tokio::io::{AsyncReadExt, AsyncWriteExt, DuplexStream, duplex};
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep, timeout};

use super::*;
use crate::io::detect::Rewind;
use crate::io::stream::BoxedIo;
use crate::overload::{Share, Shares};

const KEY: MoveKey = MoveKey { id: 7, secret: [1; 32] };
const RECORD: &[u8] = b"\x17\x03\x03\x00\x05-a-b-";

struct World {
    handle: MoveHandle<DuplexStream>,
    connections: MovableConnections,
    server: JoinHandle<std::io::Result<u64>>,
}

impl World {
    fn new() -> (Self, Movable<DuplexStream>) {
        let (near, far) = duplex(7);
        let (client, handle) = Movable::new(near, Framing::Tls);
        let (server, of_server) = Movable::new(Rewind::new(Bytes::new(), Box::new(far) as BoxedIo), Framing::Tls);
        let connections = MovableConnections::default();
        let registration =
            connections.register(KEY, "spiffe://east.demo/ns/default/sa/web".parse().unwrap(), of_server);
        let server = telemetry::spawn(async move {
            let _registration = registration;
            let (mut reader, mut writer) = tokio::io::split(server);
            let count = tokio::io::copy(&mut reader, &mut writer).await?;
            writer.shutdown().await.map(|()| count)
        });
        (Self { handle, connections, server }, client)
    }

    async fn present(&self, claim: Claim) -> (Verdict, DuplexStream) {
        let (mut near, far) = duplex(7);
        let connections = self.connections.clone();
        telemetry::spawn(async move {
            let Some(Opening::Move(flow, claim)) = read_opening(Box::new(far), PARKED_MAX).await else {
                panic!("no claim")
            };
            connections.accept(flow, &claim, &Shares::default(), &Share::default()).await;
        });
        near.write_all(claim.as_bytes()).await.unwrap();
        (Verdict::read(&mut near).await.unwrap(), near)
    }

    async fn move_with(&self, claim: Claim) {
        let (verdict, mut flow) = self.present(claim).await;
        assert_eq!(verdict, Verdict::Confirmed);
        flow.write_all(&ENTER).await.unwrap();
        self.handle.attach(flow);
    }
}

async fn echo(client: &mut Movable<DuplexStream>) -> std::io::Result<()> {
    let (mut reader, mut writer) = tokio::io::split(client);
    let mut echoed = [0; RECORD.len()];
    tokio::try_join!(writer.write_all(RECORD), reader.read_exact(&mut echoed))?;
    assert_eq!(echoed, RECORD);
    Ok(())
}

#[tokio::test(start_paused = true)]
async fn a_transfer_arrives_whole_through_moves_and_parking() {
    let (world, client) = World::new();
    let sent = RECORD.repeat(500);
    let (mut reader, mut writer) = tokio::io::split(client);
    let mut echoed = Vec::new();
    let write = async {
        for part in sent.chunks(13) {
            writer.write_all(part).await.unwrap();
            sleep(Duration::from_millis(1)).await;
        }
        writer.shutdown().await.unwrap();
    };
    let roll = async {
        for moves in 0..30 {
            if moves % 3 == 0 {
                world.handle.park();
            }
            sleep(Duration::from_millis(7)).await;
            world.move_with(KEY.claim(moves + 1, moves)).await;
        }
    };
    let all = async { tokio::join!(write, roll, reader.read_to_end(&mut echoed)) };
    timeout(Duration::from_secs(10), all).await.unwrap().2.unwrap();
    assert!(echoed == sent);
    world.server.await.unwrap().unwrap();
}

#[tokio::test(start_paused = true)]
async fn wrong_repeated_and_abandoned_claims_leave_the_connection_where_it_was() {
    let (world, mut client) = World::new();
    for key in [MoveKey { id: 8, ..KEY }, MoveKey { secret: [2; 32], ..KEY }] {
        assert_eq!(world.present(key.claim(9, 0)).await.0, Verdict::Unknown);
    }
    assert_eq!(world.present(KEY.claim(1, 0)).await.0, Verdict::Confirmed);
    assert_eq!(world.present(KEY.claim(1, 0)).await.0, Verdict::NotNow);
    let (_, mut stalled) = world.present(KEY.claim(2, 0)).await;
    echo(&mut client).await.unwrap();
    world.move_with(KEY.claim(3, 0)).await;
    assert_eq!(stalled.read(&mut [0]).await.unwrap(), 0, "the earlier attempt is closed");
    echo(&mut client).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn both_ends_of_a_parked_connection_fail_if_no_gateway_comes() {
    let (world, mut client) = World::new();
    let began = Instant::now();
    world.handle.park();
    assert!(echo(&mut client).await.unwrap_err().to_string().contains("no other has taken over"));
    world.server.await.unwrap().unwrap_err();
    assert_eq!(began.elapsed().as_secs(), PARKED_MAX.as_secs());
}

#[tokio::test(start_paused = true)]
async fn a_transfer_yields_to_its_old_flow_until_the_peer_has_read_it() {
    let (old, mut old_peer) = duplex(1 << 20);
    let (new, _new_peer) = duplex(1 << 20);
    let (mut client, handle) = Movable::new(old, Framing::Tls);
    handle.attach(new);
    old_peer.write_all(&LEAVE).await.unwrap();
    let second = Duration::from_secs(1);
    timeout(second, client.read(&mut [0])).await.unwrap_err();
    client.write_all(&RECORD.repeat(7000)).await.unwrap();
    timeout(second, client.write(RECORD)).await.unwrap_err();
    assert!(handle.was_cut(), "if it ended now");
    old_peer.shutdown().await.unwrap();
    timeout(second, client.write_all(RECORD)).await.unwrap().unwrap();
    assert!(!handle.was_cut());
}
