use std::sync::Arc;

use parking_lot::Mutex;

use super::*;

type Deliveries = Arc<Mutex<Vec<Vec<u8>>>>;

/// A queue whose deliveries are kept, while there are fewer than `capacity`.
fn queue(capacity: usize) -> (mpsc::Sender<Bytes>, LocalEndpoint, Deliveries) {
    let (to, from) = mpsc::channel(QUEUE_CAPACITY);
    let delivered = Deliveries::default();
    let kept = Arc::clone(&delivered);
    let deliver = move |payload: &[u8]| {
        let mut kept = kept.lock();
        let fits = kept.len() < capacity;
        if fits {
            kept.push(payload.to_vec());
        }
        fits
    };
    (to, LocalEndpoint::Queue(from, Box::new(deliver)), delivered)
}

#[tokio::test]
async fn datagrams_go_both_ways_and_the_end_is_the_end() {
    let (local, remote) = tokio::io::duplex(4096);
    let (a, mut left, _) = queue(9);
    let (b, mut right, delivered) = queue(9);
    let sent = DatagramCounters::default();
    let counted = DatagramCounters::default();
    for size in [0, 1, 1200, 9000] {
        a.send(Bytes::from(vec![7; size])).await.unwrap();
    }
    drop(a);
    let one = relay(&mut left, local, IDLE, &sent, |_| {});
    let two = relay(&mut right, remote, IDLE, &counted, |_| {});
    let (one, two) = tokio::join!(one, two);
    assert!(matches!((&one, &two), (FlowEnd::Local(None), FlowEnd::Stream(None))), "{one:?} {two:?}");
    let sizes: Vec<usize> = delivered.lock().iter().map(Vec::len).collect();
    assert_eq!(sizes, [0, 1, 1200, 9000]);
    assert_eq!((sent.sent(), sent.sent_bytes(), counted.received()), (4, 10_201, 4));
    assert!(!b.is_closed());
}

#[tokio::test]
async fn protected_datagrams_that_came_before_the_end_are_delivered() {
    use crate::udp::datagram_protection::{KEYING_MATERIAL_LEN, TlsRole as Side, derive_keys};
    let export = |mut material: [u8; KEYING_MATERIAL_LEN], label: &[u8]| {
        material[..label.len().min(KEYING_MATERIAL_LEN)]
            .copy_from_slice(&label[..label.len().min(KEYING_MATERIAL_LEN)]);
        Ok(material)
    };
    // The order in which the two ends are polled is random.
    for _ in 0..64 {
        let (mut client, _) = derive_keys(Side::Client, export).unwrap();
        let (sealer, opener) = derive_keys(Side::Server, export).unwrap();
        let outgoing = Arc::new(DropOldestQueue::new(QUEUE_CAPACITY));
        let incoming = Arc::new(DropOldestQueue::new(QUEUE_CAPACITY));
        for number in 0..9 {
            incoming.put(client.seal(&[number]).unwrap());
        }
        let mut datagrams = DatagramChannel { sealer, opener, outgoing, incoming };
        let (_a, mut local, delivered) = queue(9);
        let counts = DatagramCounters::default();
        let end = relay_protected(&mut local, (tokio::io::empty(), &mut datagrams), IDLE, &counts, |_| {}).await;
        assert!(matches!(end, FlowEnd::Stream(None)));
        assert_eq!(delivered.lock().len(), 9);
    }
}

#[tokio::test]
async fn a_slow_reader_loses_datagrams_and_stalls_nobody() {
    let (local, remote) = tokio::io::duplex(4096);
    let (a, mut left, _) = queue(9);
    let (_b, mut right, delivered) = queue(5);
    let counted = DatagramCounters::default();
    let flood = async {
        for _ in 0..10_000 {
            a.send(Bytes::from_static(&[7; 1200])).await.unwrap();
        }
        drop(a);
    };
    let sent = DatagramCounters::default();
    let one = relay(&mut left, local, IDLE, &sent, |_| {});
    let two = relay(&mut right, remote, IDLE, &counted, |_| {});
    tokio::join!(flood, one, two);
    assert_eq!((delivered.lock().len(), counted.dropped()), (5, 9_995));
}

#[tokio::test(start_paused = true)]
async fn an_idle_flow_ends_and_an_active_one_goes_on() {
    let (local, remote) = tokio::io::duplex(4096);
    let (a, mut left, _) = queue(99);
    let (_b, mut right, _) = queue(99);
    let begun = Instant::now();
    let talk = async {
        for _ in 0..10 {
            tokio::time::sleep(IDLE / 2).await;
            a.send(Bytes::from_static(b"x")).await.unwrap();
        }
    };
    let sent = DatagramCounters::default();
    let counted = DatagramCounters::default();
    let one = relay(&mut left, local, IDLE, &sent, |_| {});
    let two = relay(&mut right, remote, IDLE, &counted, |_| {});
    let ((), one, _) = tokio::join!(talk, one, two);
    assert!(matches!(one, FlowEnd::Idle | FlowEnd::Stream(None)), "{one:?}");
    let took = begun.elapsed();
    assert!(took >= IDLE * 6 && took <= IDLE * 7, "{took:?}");
}

#[tokio::test]
async fn a_clean_end_is_clean_even_if_a_datagram_was_about_to_be_sent() {
    // The order in which the two ends are polled is random.
    for _ in 0..64 {
        let (stream, _) = tokio::io::duplex(64);
        let (sender, mut local, _) = queue(9);
        sender.send(Bytes::new()).await.unwrap();
        let end = relay(&mut local, stream, IDLE, &DatagramCounters::default(), |_| {}).await;
        assert!(matches!(end, FlowEnd::Stream(None)), "{end:?}");
    }
}

#[tokio::test]
async fn garbage_ends_the_flow() {
    let (local, mut remote) = tokio::io::duplex(64);
    let (_a, mut left, _) = queue(9);
    remote.write_all(&[0, 0]).await.unwrap();
    let counts = DatagramCounters::default();
    let end = relay(&mut left, local, IDLE, &counts, |_| {}).await;
    assert!(matches!(&end, FlowEnd::Stream(Some(error)) if error.kind() == io::ErrorKind::InvalidData), "{end:?}");
}
