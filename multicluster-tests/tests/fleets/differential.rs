//! Sends the same requests through an ingress gateway and through an Envoy that is configured as Istio configures it, and
//! compares what the client, the authorizer and the application see.
//!
//! The table is the files in `differential/table`. A scenario has a `name`, its `requests`, and any of:
//!
//! | Key | Contents |
//! |---|---|
//! | `http` | The `http` rules of a VirtualService. By default, all requests go to `app.test` |
//! | `jwtRules` | The rules of a RequestAuthentication. `${keys.<name>}` is a key set of `credentials.py` |
//! | `policies` | The specs of AuthorizationPolicies |
//! | `provider` | The entry of `extensionProviders` that CUSTOM policies use, without its name and port |
//! | `numTrustedProxies` | The number of proxies in front of the gateway |
//! | `proxyProtocol`, `httpsRedirect` | The gateway requires the PROXY protocol, or redirects to HTTPS |
//!
//! A request has a `name`, the `status` that Isthmus must give the client (`null` to close the connection), and any of:
//!
//! | Key | Contents |
//! |---|---|
//! | `method`, `path`, `headers`, `body` | The request, by default `GET /` |
//! | `http2`, `tls` | Use HTTP/2, or TLS with a client certificate |
//! | `grpc` | Make a unary gRPC call |
//! | `connection`, `pauseMs` | `slow`, `aborted` or `reused` (see `connections.rs`), or `all` for a POST in each way |
//! | `preamble` | Bytes to send before the request, possibly none. Each character of it and of the headers is one byte |
//! | `token`, `otherToken` | The arguments of `token` in `credentials.py`, for `${token}` and `${otherToken}` |
//! | `authorizer`, `application` | Their responses: `status`, `headers` and `body`, a gRPC `error`, a CheckResponse, or `raw` parts before a close. A list has a response for each attempt |
//! | `differs` | An intended difference: `{<topic>: {<observation>: [<Envoy's value>, <Isthmus's value>]}}` |
//!
//! The scripts in `scripts/differential` translate a scenario for both proxies, and fail for a field that they do not
//! know. To compare another field of a VirtualService, translate it in `envoy_routes.py`.

mod bench;
mod connections;
mod differences;
mod observe;
mod table;

use bench::Bench;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn isthmus_and_envoy_treat_requests_alike() {
    let bench = Bench::start(&table::scenarios()).await;
    let mut failures = Vec::new();
    for scenario in &bench.scenarios {
        bench.apply(table::text(scenario, "objects")).await;
        let envoy = table::text(scenario, "envoy").parse().expect("an address");
        for request in table::list(scenario, "requests") {
            let of_envoy = observe::send(envoy, request, &bench.files, &bench.certificates).await;
            let of_isthmus = observe::send(bench.gateway, request, &bench.files, &bench.certificates).await;
            if let Err(why) = differences::check(request, of_envoy, of_isthmus) {
                failures.push(format!("{}: {}: {why}", table::text(scenario, "name"), table::text(request, "name")));
            }
        }
    }
    assert!(failures.is_empty(), "{} requests failed:\n{}\n{}", failures.len(), failures.join("\n"), bench.logs());
}
