//! MTU, filters, outages and translation, seen by sockets.

use std::io::{ErrorKind, Read, Write};
use std::net::{TcpListener, TcpStream, UdpSocket};

use wan::{DropReason, Rebind, Side};

use crate::link::fixture::{LEFT, LinkFixture, NAT, RIGHT, eventually};

/// Two sockets, the left one connected to the right one.
fn pair(fixture: &LinkFixture) -> (UdpSocket, UdpSocket) {
    let (left, right) = (fixture.udp(Side::Left, "10.9.0.1:0"), fixture.udp(Side::Right, "10.9.0.2:0"));
    left.connect(right.local_addr().unwrap()).unwrap();
    (left, right)
}

/// The content and the sender of the next datagram; `None` if none arrives.
fn heard(socket: &UdpSocket) -> Option<(String, std::net::SocketAddr)> {
    let mut buffer = [0; 2_000];
    let (length, from) = socket.recv_from(&mut buffer).ok()?;
    Some((String::from_utf8_lossy(&buffer[..length]).into_owned(), from))
}

#[test]
fn large_datagrams_are_dropped_or_refused_with_the_size_that_fits() {
    let fixture = LinkFixture::new("mtu=1380 icmp=off");
    let (left, right) = pair(&fixture);
    left.send(&[b'x'; 1_400]).unwrap();
    left.send(&[b'y'; 1_300]).unwrap();
    assert_eq!(heard(&right).unwrap().0.len(), 1_300);
    left.send(&[b'x'; 1_400]).expect("the sender knows nothing");
    let counters = fixture.status().left_to_right;
    assert_eq!((counters.dropped(DropReason::Mtu).packets, counters.icmp_sent), (2, 0));

    fixture.set("icmp=on");
    // EMSGSIZE, once the kernel has learnt the MTU of the path.
    let refused = eventually("a refusal", || left.send(&[b'x'; 1_400]).err());
    assert_eq!(refused.raw_os_error(), Some(90), "{refused}");
    assert!(fixture.status().left_to_right.icmp_sent > 0);
    let route = fixture.exec(Side::Left, &format!("ip route get {RIGHT}"));
    assert!(route.contains("mtu 1380"), "{route}");
}

#[test]
fn tcp_of_both_families_adapts_to_the_reported_mtu() {
    for (address, mtu) in [("10.9.0.2:0", 1_380), ("[fd09::2]:0", 1_280)] {
        let fixture = LinkFixture::new(&format!("mtu={mtu}"));
        let listener = fixture.inside(Side::Right, || TcpListener::bind(address)).unwrap();
        let to = listener.local_addr().unwrap();
        let mut client = fixture.inside(Side::Left, || TcpStream::connect(to)).unwrap();
        let (mut server, _) = listener.accept().unwrap();
        let reader = std::thread::spawn(move || {
            let mut all = Vec::new();
            server.read_to_end(&mut all).map(|_| all.len())
        });
        client.write_all(&vec![7; 300_000]).unwrap();
        drop(client);
        assert_eq!(reader.join().unwrap().unwrap(), 300_000);
        assert!(fixture.status().left_to_right.icmp_sent > 0, "{address}");
    }
}

#[test]
fn a_blackhole_drops_one_direction_only_and_can_be_removed() {
    let fixture = LinkFixture::new("left-to-right blackhole=on");
    let (left, right) = pair(&fixture);
    left.send(b"lost").unwrap();
    assert_eq!(heard(&right), None);
    right.send_to(b"heard", left.local_addr().unwrap()).unwrap();
    assert_eq!(heard(&left).unwrap().0, "heard");
    fixture.set("left-to-right blackhole=off right-to-left blackhole=on");
    left.send(b"heard").unwrap();
    assert_eq!(heard(&right).unwrap().0, "heard");
    right.send_to(b"lost", left.local_addr().unwrap()).unwrap();
    assert_eq!(heard(&left), None);
    let status = fixture.status();
    for side in Side::BOTH {
        assert_eq!(status.counters(side).dropped(DropReason::Blackhole).packets, 1);
    }
}

#[test]
fn udp_is_blocked_while_tcp_passes_and_the_other_way_round() {
    let fixture = LinkFixture::new("block-udp=on");
    let (left, right) = pair(&fixture);
    let listener = fixture.inside(Side::Right, || TcpListener::bind("10.9.0.2:0")).unwrap();
    let to = listener.local_addr().unwrap();
    left.send(b"x").unwrap();
    assert_eq!(heard(&right), None);
    fixture.inside(Side::Left, || TcpStream::connect(to)).expect("TCP passes");
    fixture.set("block-udp=off block-tcp=on");
    left.send(b"x").unwrap();
    assert!(heard(&right).is_some());
    let limit = std::time::Duration::from_millis(300);
    let refused = fixture.inside(Side::Left, || TcpStream::connect_timeout(&to, limit)).unwrap_err();
    assert_eq!(refused.kind(), ErrorKind::TimedOut);
}

#[test]
fn a_nat_hides_the_left_side_and_rebinds_port_and_address() {
    let fixture = LinkFixture::new(&format!("nat=left:{NAT}"));
    let (left, right) = pair(&fixture);
    let source = |text: &str| {
        left.send(text.as_bytes()).unwrap();
        let (heard, from) = heard(&right).unwrap();
        assert_eq!(heard, text);
        from
    };
    let first = source("one");
    assert_eq!(first.ip().to_string(), "198.51.100.1");
    assert_ne!(first.port(), left.local_addr().unwrap().port());
    right.send_to(b"answer", first).unwrap();
    assert_eq!(heard(&left).unwrap().0, "answer");

    fixture.rebind(Rebind::Port);
    let second = source("two");
    assert_eq!(second.ip(), first.ip());
    assert_ne!(second.port(), first.port());
    right.send_to(b"too late", first).unwrap();
    assert_eq!(heard(&left), None);
    right.send_to(b"answer", second).unwrap();
    assert_eq!(heard(&left).unwrap().0, "answer");

    fixture.rebind(Rebind::Address);
    assert_eq!(source("three").ip().to_string(), "198.51.100.2");
    assert_eq!(fixture.status().right_to_left.dropped(DropReason::Nat).packets, 1);
}

#[test]
fn through_a_nat_tcp_and_ping_work_and_the_other_side_still_reaches_in() {
    let fixture = LinkFixture::new(&format!("nat=left:{NAT} delay=1ms"));
    let mut text = String::new();
    for (server, client, address) in [(Side::Right, Side::Left, RIGHT), (Side::Left, Side::Right, LEFT)] {
        let listener = fixture.inside(server, || TcpListener::bind((address, 0))).unwrap();
        let to = listener.local_addr().unwrap();
        let mut stream = fixture.inside(client, || TcpStream::connect(to)).unwrap();
        let (mut accepted, from) = listener.accept().unwrap();
        let expect = if client == Side::Left { "198.51.100.1" } else { RIGHT };
        assert_eq!(from.ip().to_string(), expect);
        stream.write_all(b"to and ").unwrap();
        stream.shutdown(std::net::Shutdown::Write).unwrap();
        accepted.read_to_string(&mut text).unwrap();
        accepted.write_all(b"fro; ").unwrap();
        drop(accepted);
        stream.read_to_string(&mut text).unwrap();
    }
    assert_eq!(text, "to and fro; to and fro; ");
    fixture.exec(Side::Left, &format!("ping -c 1 -W 2 {RIGHT}"));
    fixture.exec(Side::Right, &format!("ping -c 1 -W 2 {LEFT}"));
    // There is no listener: the error about the translated datagram reaches its sender.
    let left = fixture.udp(Side::Left, "10.9.0.1:0");
    left.connect((RIGHT, 9)).unwrap();
    left.send(b"x").unwrap();
    assert_eq!(left.recv(&mut [0; 10]).unwrap_err().kind(), ErrorKind::ConnectionRefused);
}
