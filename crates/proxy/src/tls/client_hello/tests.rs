use proptest::prelude::*;
use tokio::io::AsyncWriteExt;
use tokio::time::Instant;

use super::*;

const NAME: &str = "www.example.org";
const FIRST_BYTE_TIMEOUT: Duration = Duration::from_millis(100);

#[tokio::test(start_paused = true)]
async fn the_name_and_the_protocols_are_found() {
    let one = hello(&sni(&["WWW.example.org"]));
    let alpn = extension(16, &vector(b"\x02h2\x08http/1.1"));
    let protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
    let padding = extension(21, &vec![0; 20_000]);
    let unnamed = Some(ClientHelloInfo::default());
    let cases = [
        ("in one record", record(&one), named()),
        ("in records of one byte", one.chunks(1).flat_map(record).collect(), named()),
        ("large", hello(&[padding, sni(&[NAME])].concat()).chunks(16_384).flat_map(record).collect(), named()),
        ("a trailing dot", record(&hello(&sni(&["www.example.org."]))), named()),
        ("protocols", record(&hello(&alpn)), Some(ClientHelloInfo { sni: None, alpn: protocols })),
        ("without the extension", record(&hello(&[])), unnamed.clone()),
        ("an IP address", record(&hello(&sni(&["192.0.2.1"]))), unnamed),
        ("an empty name", record(&hello(&sni(&[""]))), None),
        ("an invalid name", record(&hello(&sni(&["a b"]))), None),
        ("two names", record(&hello(&sni(&[NAME, "other.example"]))), None),
        ("two extensions", record(&hello(&[sni(&[NAME]), sni(&["other.example"])].concat())), None),
        ("HTTP", b"GET / HTTP/1.1\r\n".to_vec(), None),
        ("one byte of something else", b"G".to_vec(), None),
        ("a server's hello", record(&[2, 0, 0, 0]), None),
        ("an empty record", record(&[]), None),
        ("a message that promises too much", record(&[1, 0xff, 0, 0]), None),
    ];
    for (case, bytes, expected) in cases {
        let (mut server, mut client) = tokio::io::duplex(HELLO_MAX);
        client.write_all(&bytes).await.unwrap();
        let start = Instant::now();
        let read = read_client_hello(&mut server, FIRST_BYTE_TIMEOUT).await.unwrap();
        assert_eq!(read, (expected, Bytes::from(bytes)), "{case}");
        assert!(start.elapsed() < FIRST_BYTE_TIMEOUT, "{case}: no more bytes are needed");
    }
}

#[tokio::test(start_paused = true)]
async fn a_stream_is_read_as_far_as_needed_and_its_bytes_are_returned() {
    let bytes = record(&hello(&sni(&[NAME])));
    let (mut server, mut client) = tokio::io::duplex(4096);
    let slowly = async {
        for byte in &bytes {
            client.write_u8(*byte).await.unwrap();
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
    };
    let (read, ()) = tokio::join!(read_client_hello(&mut server, FIRST_BYTE_TIMEOUT), slowly);
    assert_eq!(read.unwrap(), (named(), Bytes::from(bytes.clone())));
    for before_silence in [&bytes[..0], &bytes[..30]] {
        client.write_all(before_silence).await.unwrap();
        let read = read_client_hello(&mut server, FIRST_BYTE_TIMEOUT).await.unwrap();
        assert_eq!(read, (None, Bytes::copy_from_slice(before_silence)));
    }
}

#[tokio::test]
async fn reading_stops_at_the_limit() {
    let bytes: Vec<u8> = hello(&extension(21, &vec![0; 60_000])).chunks(1).flat_map(record).collect();
    let (hello, first) = read_client_hello(&mut &bytes[..], FIRST_BYTE_TIMEOUT).await.unwrap();
    assert!(hello.is_none() && first.len() <= 2 * HELLO_MAX, "{} bytes", first.len());
}

proptest! {
    #[test]
    fn no_bytes_make_it_panic(bytes in proptest::collection::vec(any::<u8>(), 0..600), at in 0_usize..80, change: u8) {
        ClientHelloInfo::parse(&bytes);
        let mut nearly = record(&hello(&sni(&[NAME])));
        if let Some(byte) = nearly.get_mut(at) {
            *byte = change;
        }
        for stream in (0..=nearly.len()).map(|end| &nearly[..end]).chain([&bytes[..]]) {
            if let Assembled::Whole(body) = Records::default().assemble(stream) {
                ClientHelloInfo::parse(body);
            }
        }
    }
}

fn named() -> Option<ClientHelloInfo> {
    Some(ClientHelloInfo { sni: Some(NAME.to_owned()), alpn: Vec::new() })
}

fn record(content: &[u8]) -> Vec<u8> {
    [&[HANDSHAKE, 3, 1][..], &vector(content)].concat()
}

/// A ClientHello of TLS 1.1 with these extensions.
fn hello(extensions: &[u8]) -> Vec<u8> {
    let body = [&[3, 2][..], &[7; 32], &[0, 0, 2, 0, 0x2f, 1, 0], &vector(extensions)].concat();
    [&[CLIENT_HELLO, 0][..], &vector(&body)].concat()
}

fn sni(names: &[&str]) -> Vec<u8> {
    let names: Vec<u8> = names.iter().flat_map(|name| [vec![0], vector(name.as_bytes())].concat()).collect();
    extension(0, &vector(&names))
}

fn extension(kind: u8, content: &[u8]) -> Vec<u8> {
    [&[0, kind][..], &vector(content)].concat()
}

fn vector(content: &[u8]) -> Vec<u8> {
    [&(content.len() as u16).to_be_bytes()[..], content].concat()
}
