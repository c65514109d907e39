//! Asks the agent's own name servers for a host's addresses, without a cache and without the search path.

use std::sync::Arc;
use std::time::Duration;

use hickory_resolver::config::ResolverOpts;
use hickory_resolver::net::runtime::TokioRuntimeProvider;
use hickory_resolver::net::xfer::FirstAnswer as _;
use hickory_resolver::net::{DnsHandle as _, NetError};
use hickory_resolver::proto::op::{DnsRequest, DnsRequestOptions, Edns, Query};
use hickory_resolver::proto::rr::rdata::opt::EdnsOption;
use hickory_resolver::proto::rr::{Name, Record, RecordType};
use hickory_resolver::system_conf::read_system_conf;
use hickory_resolver::{Hosts, NameServerPool, PoolContext, TlsConfig};
use mesh::request::{FRESH_ONLY_OPTION, WITHOUT_ENTRIES_OPTION};

use super::answer::{Response, Responses};

/// Timeout of one query, for all name servers together.
const TIMEOUT: Duration = Duration::from_secs(2);

/// Queries the A and AAAA records of a host at the same time.
pub(super) async fn both_families(host: &str) -> Responses {
    let failed = |error: String| Responses { ipv4: Response::Failed(error.clone()), ipv6: Response::Failed(error) };
    let name = match Name::from_ascii(format!("{host}.")) {
        Ok(name) => name,
        Err(error) => return failed(error.to_string()),
    };
    let [ipv4, ipv6] = [RecordType::A, RecordType::AAAA].map(|kind| Query::query(name.clone(), kind));

    // `/etc/hosts` and `/etc/resolv.conf` are read for every query, because a machine may move to another network while
    // its agent runs.
    let hosts = Hosts::from_system().unwrap_or_default();
    let listed = [&ipv4, &ipv6].map(|query| hosts.lookup_static_host(query));
    if listed.iter().any(Option::is_some) {
        let [ipv4, ipv6] = listed.map(|found| found.map_or(Response::NoAddress, |found| response(found.answers())));
        return Responses { ipv4, ipv6 };
    }

    match name_servers() {
        Ok(servers) => {
            let (ipv4, ipv6) = tokio::join!(ask(&servers, ipv4), ask(&servers, ipv6));
            Responses { ipv4, ipv6 }
        }
        Err(error) => failed(format!("cannot use /etc/resolv.conf: {error}")),
    }
}

fn name_servers() -> Result<NameServerPool<TokioRuntimeProvider>, NetError> {
    let (config, _) = read_system_conf()?;
    let mut options = ResolverOpts::default();
    options.timeout = TIMEOUT;

    let context = Arc::new(PoolContext::new(options, TlsConfig::new()?));
    Ok(NameServerPool::from_config(config.name_servers().to_vec(), context, TokioRuntimeProvider::default()))
}

async fn ask(servers: &NameServerPool<TokioRuntimeProvider>, query: Query) -> Response {
    // If the name server is the cluster's DNS shim, no ServiceEntry and no `hostNames` may answer for the host, and
    // its cache must not hide that the name servers fail.
    let mut request = DnsRequest::from_query(query, DnsRequestOptions::default());
    for code in [WITHOUT_ENTRIES_OPTION, FRESH_ONLY_OPTION] {
        request.edns.get_or_insert_with(Edns::new).options_mut().insert(EdnsOption::Unknown(code, Vec::new()));
    }

    match servers.send(request).first_answer().await {
        Ok(message) => response(&message.answers),
        Err(error) if error.is_no_records_found() => Response::NoAddress,
        Err(error) => Response::Failed(error.to_string()),
    }
}

/// Reads the answer section. The TTL of an alias counts too, because a failover often changes only the alias.
fn response(records: &[Record]) -> Response {
    let addresses: Vec<_> = records.iter().filter_map(|record| record.data.ip_addr()).collect();
    match records.iter().map(|record| record.ttl).min() {
        Some(ttl) if !addresses.is_empty() => Response::Addresses { addresses, ttl: Duration::from_secs(ttl.into()) },
        _ => Response::NoAddress,
    }
}
