//! The first bytes of a connection.
#![no_main]

use std::time::Duration;

use libfuzzer_sys::fuzz_target;
use proxy::tls::{ClientHelloInfo, read_client_hello};
use rustls::server::Acceptor;
use tokio::io::AsyncReadExt as _;

/// Below the reader's limit, near which the result depends on the sizes of the reads.
const INPUT_MAX: usize = 32 * 1024;

fuzz_target!(|bytes: &[u8]| {
    let bytes = &bytes[..bytes.len().min(INPUT_MAX)];
    let _protocol = proxy::io::detect::classify(bytes);
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().build().expect("a runtime");
    let read_in_two_parts = |cut: usize| {
        let mut reader = (&bytes[..cut]).chain(&bytes[cut..]);
        let (hello, first) = runtime.block_on(read_client_hello(&mut reader, Duration::from_secs(1))).expect("no I/O");
        assert!(bytes.starts_with(&first), "every byte is given back");
        hello
    };
    let whole = read_in_two_parts(bytes.len());
    for cut in [bytes.len() / 2, bytes.len().saturating_sub(1)] {
        assert_eq!(read_in_two_parts(cut), whole, "cut after {cut} of {} bytes", bytes.len());
    }
    // A gateway routes by this reader, and rustls then selects the certificate, so they must agree.
    if let Some(of_rustls) = read_with_rustls(bytes) {
        assert_eq!(whole, Some(of_rustls));
    }
});

fn read_with_rustls(mut bytes: &[u8]) -> Option<ClientHelloInfo> {
    let mut acceptor = Acceptor::default();
    while acceptor.read_tls(&mut bytes).ok()? > 0 {
        if let Some(accepted) = acceptor.accept().ok()? {
            let hello = accepted.client_hello();
            let sni = hello.server_name().map(|name| name.trim_end_matches('.').to_owned());
            return Some(ClientHelloInfo { sni, alpn: hello.alpn().into_iter().flatten().map(Vec::from).collect() });
        }
    }
    None
}
