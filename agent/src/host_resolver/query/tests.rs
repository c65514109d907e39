//! The order of name servers, with mock servers on loopback.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use hickory_resolver::proto::op::OpCode;
use hickory_resolver::proto::rr::RData;
use hickory_resolver::system_conf::parse_resolv_conf;
use tokio::net::UdpSocket;
use tokio::task::JoinSet;

use super::*;

const PRIVATE: &str = "10.20.0.5";
const PUBLIC: &str = "192.0.2.5";
/// A timeout that a mock server always meets.
const AMPLE: Duration = Duration::from_secs(20);
/// The timeout in tests that wait for a silent server.
const SHORT: Duration = Duration::from_secs(1);

struct Server {
    address: SocketAddr,
    queries: Arc<AtomicUsize>,
    _task: JoinSet<()>,
}

impl Server {
    /// Starts a server, which ignores the queries for which `answer` returns `None`.
    async fn start(answer: impl Fn(&Message) -> Option<Message> + Send + 'static) -> Self {
        let socket = UdpSocket::bind("127.0.0.1:0").await.unwrap();
        let address = socket.local_addr().unwrap();
        let queries = Arc::new(AtomicUsize::new(0));

        let counted = Arc::clone(&queries);
        let mut task = JoinSet::new();
        task.spawn(async move {
            let mut buffer = [0; 512];
            while let Ok((length, client)) = socket.recv_from(&mut buffer).await {
                counted.fetch_add(1, Ordering::SeqCst);
                if let Some(answer) = answer(&Message::from_vec(&buffer[..length]).unwrap()) {
                    socket.send_to(&answer.to_vec().unwrap(), client).await.unwrap();
                }
            }
        });
        Self { address, queries, _task: task }
    }

    async fn with_address(address: &'static str) -> Self {
        Self::start(move |query| Some(with_address(query, address))).await
    }

    async fn with_code(code: ResponseCode) -> Self {
        Self::start(move |query| Some(with_code(query, code))).await
    }

    fn queries(&self) -> usize {
        self.queries.load(Ordering::SeqCst)
    }
}

fn with_code(query: &Message, code: ResponseCode) -> Message {
    let mut answer = Message::error_msg(query.metadata.id, OpCode::Query, code);
    answer.metadata.recursion_available = true;
    answer.add_queries(query.queries.iter().cloned());
    answer
}

fn with_address(query: &Message, address: &str) -> Message {
    let mut answer = with_code(query, ResponseCode::NoError);
    if is_for_ipv4(query) {
        answer.add_answer(Record::from_rdata(query.queries[0].name().clone(), 7, RData::A(address.parse().unwrap())));
    }
    answer
}

fn is_for_ipv4(query: &Message) -> bool {
    query.queries[0].query_type() == RecordType::A
}

fn found(address: &str) -> Responses {
    let ipv4 = Response::Addresses { addresses: vec![address.parse().unwrap()], ttl: Duration::from_secs(7) };
    Responses { ipv4, ipv6: Response::NoAddress }
}

async fn resolve(servers: [&Server; 2], timeout: Duration) -> Responses {
    let servers = NameServers { addresses: servers.map(|server| server.address).into(), timeout, attempts: 2 };
    servers.ask(&queries(&Name::from_ascii("erp.example.test.").unwrap())).await
}

#[tokio::test]
async fn the_answer_of_the_first_server_is_final() {
    let second = Server::with_address(PUBLIC).await;

    assert_eq!(resolve([&Server::with_address(PRIVATE).await, &second], AMPLE).await, found(PRIVATE));
    for code in [ResponseCode::NXDomain, ResponseCode::NoError] {
        let responses = resolve([&Server::with_code(code).await, &second], AMPLE).await;
        assert_eq!(responses, Responses { ipv4: Response::NoAddress, ipv6: Response::NoAddress }, "{code}");
    }

    assert_eq!(second.queries(), 0);
}

#[tokio::test]
async fn the_next_server_is_asked_after_a_failure() {
    let second = Server::with_address(PUBLIC).await;

    for code in [ResponseCode::ServFail, ResponseCode::Refused, ResponseCode::FormErr, ResponseCode::NotImp] {
        assert_eq!(resolve([&Server::with_code(code).await, &second], AMPLE).await, found(PUBLIC), "{code}");
    }

    let without_recursion = Server::start(|query| {
        let mut empty = with_code(query, ResponseCode::NoError);
        empty.metadata.recursion_available = false;
        Some(empty)
    });
    assert_eq!(resolve([&without_recursion.await, &second], AMPLE).await, found(PUBLIC));
    assert_eq!(resolve([&Server::start(|_| None).await, &second], SHORT).await, found(PUBLIC));
}

#[tokio::test]
async fn both_families_come_from_one_server() {
    let first = Server::start(|query| match is_for_ipv4(query) {
        true => Some(with_address(query, PRIVATE)),
        false => Some(with_code(query, ResponseCode::ServFail)),
    });
    let second = Server::with_address(PUBLIC).await;

    assert_eq!(resolve([&first.await, &second], AMPLE).await.ipv4, found(PRIVATE).ipv4);
    assert_eq!(second.queries(), 0);
}

#[tokio::test]
async fn a_server_that_rejects_the_options_is_asked_without_them() {
    let rejections: [fn(&Message) -> Message; 3] = [
        |query| with_code(query, ResponseCode::FormErr),
        |query| with_code(query, ResponseCode::FormErr).set_edns(Edns::new()).clone(),
        |query| Message::error_msg(query.metadata.id, OpCode::Query, ResponseCode::FormErr),
    ];
    let second = Server::with_address(PUBLIC).await;

    for reject in rejections {
        let first = Server::start(move |query| match query.edns {
            Some(_) => Some(reject(query)),
            None => Some(with_address(query, PRIVATE)),
        });
        assert_eq!(resolve([&first.await, &second], AMPLE).await, found(PRIVATE));
    }
}

#[tokio::test]
async fn a_failing_shim_is_never_asked_without_the_options() {
    let shim = |failure: Option<ResponseCode>| {
        Server::start(move |query| {
            let has = |code: u16| query.edns.as_ref().is_some_and(|edns| edns.option(code.into()).is_some());
            match has(WITHOUT_ENTRIES_OPTION) && has(FRESH_ONLY_OPTION) {
                true => failure.map(|code| with_code(query, code)),
                false => Some(with_address(query, "240.240.0.1")),
            }
        })
    };
    let failing = shim(Some(ResponseCode::ServFail)).await;
    let silent = shim(None).await;

    let why = format!("{} answers Server Failure, and {} does not answer: timed out", failing.address, silent.address);
    assert_eq!(resolve([&failing, &silent], SHORT).await, failed(why));
    assert_eq!(failing.queries(), 4, "two families in two attempts");
}

#[test]
fn resolv_conf_has_the_defaults_and_limits_of_glibc() {
    let read = |options: &str| {
        let servers = [9, 1, 5, 4].map(|last| format!("nameserver 10.0.0.{last}\n")).concat();
        let (config, options) = parse_resolv_conf(servers + options).unwrap();
        NameServers::new(&config, &options)
    };
    let limits = |servers: NameServers| (servers.timeout.as_secs(), servers.attempts);

    assert_eq!(format!("{:?}", read("").addresses), "[10.0.0.9:53, 10.0.0.1:53, 10.0.0.5:53]");
    assert_eq!(limits(read("")), (5, 2));
    assert_eq!(limits(read("options timeout:2 attempts:3")), (2, 3));
    assert_eq!(limits(read("options timeout:0 attempts:0")), (1, 1));
    assert_eq!(limits(read("options timeout:99 attempts:99")), (30, 5));
}
