//! Asks the agent's own name servers for a host's addresses, in the order and with the timeouts of glibc, but without
//! the search path.

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use dns_exchange::{UDP_PAYLOAD, exchange};
use hickory_resolver::Hosts;
use hickory_resolver::config::{ResolverConfig, ResolverOpts};
use hickory_resolver::proto::op::{Edns, Message, Query, ResponseCode};
use hickory_resolver::proto::rr::rdata::opt::EdnsOption;
use hickory_resolver::proto::rr::{DNSClass, Name, Record, RecordType};
use hickory_resolver::system_conf::read_system_conf;
use mesh::request::{FRESH_ONLY_OPTION, WITHOUT_ENTRIES_OPTION};

use super::answer::{Response, Responses};

const DNS_PORT: u16 = 53;
/// The number of name servers that count. This limit and the next two are those of resolv.conf(5).
const SERVERS_MAX: usize = 3;
const TIMEOUT_MAX: Duration = Duration::from_secs(30);
const ATTEMPTS_MAX: usize = 5;
/// The timeout that replaces `timeout:0`.
const TIMEOUT_MIN: Duration = Duration::from_secs(1);

/// Queries the A and AAAA records of a host at the same time.
pub(super) async fn both_families(host: &str) -> Responses {
    let queries = match Name::from_ascii(format!("{host}.")) {
        Ok(name) => queries(&name),
        Err(error) => return failed(error.to_string()),
    };

    // `/etc/hosts` and `/etc/resolv.conf` are read for every query, because a machine may move to another network while
    // its agent runs.
    let hosts = Hosts::from_system().unwrap_or_default();
    let listed = queries.each_ref().map(|query| hosts.lookup_static_host(query));
    if listed.iter().any(Option::is_some) {
        let [ipv4, ipv6] = listed.map(|found| found.map_or(Response::NoAddress, |found| addresses(found.answers())));
        return Responses { ipv4, ipv6 };
    }

    match read_system_conf() {
        Ok((config, options)) => NameServers::new(&config, &options).ask(&queries).await,
        Err(error) => failed(format!("cannot use /etc/resolv.conf: {error}")),
    }
}

fn queries(name: &Name) -> [Query; 2] {
    [RecordType::A, RecordType::AAAA].map(|kind| Query::query(name.clone(), kind))
}

fn failed(error: String) -> Responses {
    Responses { ipv4: Response::Failed(error.clone()), ipv6: Response::Failed(error) }
}

/// The name servers of a `resolv.conf`.
struct NameServers {
    addresses: Vec<SocketAddr>,
    /// How long each server has to answer.
    timeout: Duration,
    /// How often the list is gone through.
    attempts: usize,
}

impl NameServers {
    fn new(config: &ResolverConfig, options: &ResolverOpts) -> Self {
        let servers = config.name_servers().iter().take(SERVERS_MAX);
        Self {
            addresses: servers.map(|server| SocketAddr::new(server.ip, DNS_PORT)).collect(),
            timeout: options.timeout.clamp(TIMEOUT_MIN, TIMEOUT_MAX),
            attempts: options.attempts.clamp(1, ATTEMPTS_MAX),
        }
    }

    /// Asks one server at a time, until one answers for either family. Sites list a private server before a public one,
    /// so a later server must neither overtake the first nor add the addresses of the other family.
    async fn ask(&self, [ipv4, ipv6]: &[Query; 2]) -> Responses {
        let mut failures = Vec::new();
        for _ in 0..self.attempts {
            failures.clear();
            for &server in &self.addresses {
                match tokio::join!(self.ask_one(server, ipv4), self.ask_one(server, ipv6)) {
                    (Response::Failed(why), Response::Failed(_)) => failures.push(why),
                    (ipv4, ipv6) => return Responses { ipv4, ipv6 },
                }
            }
        }
        failed(failures.join(", and "))
    }

    async fn ask_one(&self, server: SocketAddr, query: &Query) -> Response {
        let exchanged = exchange(server, request(query), self.timeout).await;
        interpret(server, exchanged.map(|exchanged| exchanged.answer))
    }
}

/// The query with the options for the cluster's DNS shim, which may be the name server: no ServiceEntry and no
/// `hostNames` may answer for the host, and its cache must not hide that the name servers fail. [`exchange`] drops the
/// options only after FORMERR, which the shim never answers to a valid query.
fn request(query: &Query) -> Message {
    let mut edns = Edns::new();
    edns.set_max_payload(UDP_PAYLOAD);
    for code in [WITHOUT_ENTRIES_OPTION, FRESH_ONLY_OPTION] {
        edns.options_mut().insert(EdnsOption::Unknown(code, Vec::new()));
    }

    let mut request = Message::query();
    request.metadata.recursion_desired = true;
    request.add_query(query.clone()).set_edns(edns);
    request
}

fn interpret(server: SocketAddr, answer: io::Result<Message>) -> Response {
    let answer = match answer {
        Ok(answer) => answer,
        Err(error) => return Response::Failed(format!("{server} does not answer: {error}")),
    };

    let header = &answer.metadata;
    let may_know = header.authoritative || header.recursion_available || !answer.answers.is_empty();
    match header.response_code {
        ResponseCode::NoError if may_know => addresses(&answer.answers),
        ResponseCode::NoError => Response::Failed(format!("{server} does not resolve names outside its own zones")),
        ResponseCode::NXDomain => Response::NoAddress,
        code => Response::Failed(format!("{server} answers {code}")),
    }
}

/// Reads the answer section. The TTL of an alias counts too, because a failover often changes only the alias.
fn addresses(records: &[Record]) -> Response {
    let records = || records.iter().filter(|record| record.dns_class == DNSClass::IN);
    let addresses: Vec<_> = records().filter_map(|record| record.data.ip_addr()).collect();
    match records().map(|record| record.ttl).min() {
        Some(ttl) if !addresses.is_empty() => Response::Addresses { addresses, ttl: Duration::from_secs(ttl.into()) },
        _ => Response::NoAddress,
    }
}

#[cfg(test)]
mod tests;
