//! ServiceEntries that share a name, an address or a port.

use super::table;

#[test]
fn a_more_specific_entry_hides_only_what_it_can_serve() {
    let config = "
        sidecar unknown=refuse hosts=./*
        entry *.x.example none ports=80,443 by=443:sni
        entry port.x.example static ports=80 v1!
        entry unlisted.x.example static ports=80 in=other v1!
        entry routed.x.example none portless
        vs routed.x.example
          -> direct";
    table(
        config,
        &[
            ("its port", "GET port.x.example/", "port.x.example:80 v1-1!"),
            ("another port", "tcp port.x.example:443", "pass *.x.example:443"),
            ("another port, by SNI", "tcp 192.0.2.1:443 sni=port.x.example", "pass *.x.example:443"),
            ("not in the Sidecar", "GET unlisted.x.example/", "pass *.x.example:80"),
            ("its rule", "GET routed.x.example/", "direct"),
            ("no rule for TLS", "tcp 192.0.2.1:443 sni=routed.x.example", "pass *.x.example:443"),
        ],
    );
}

#[test]
fn of_other_namespaces_the_oldest_listed_entry_has_the_host() {
    let entries = "
        entry a.x.example dns in=aaa hosts=new.example created=2
        entry a.x.example dns in=zzz hosts=old.example created=1";
    table(entries, &[("the oldest", "GET a.x.example/", "a.x.example:80 old.example:80")]);
    let listed = format!("sidecar hosts=aaa/*\n{entries}");
    table(&listed, &[("the listed one", "GET a.x.example/", "a.x.example:80 new.example:80")]);
}

#[test]
fn a_tcp_port_without_addresses_takes_what_nothing_else_takes() {
    let entries = "
        service reviews v1 ports=5432 ip=10.96.0.1
        entry any.x.example none ports=5432,22 by=5432:port,22:port
        entry net.x.example none ports=5432 net=198.51.100.0/24 by=5432:network
        entry tls.x.example none ports=443 by=443:sni
        entry private.x.example none ports=25 by=25:port in=other to=other
        entry dns.x.example dns ports=3306 by=3306:port";
    table(
        &format!("sidecar unknown=refuse\n{entries}"),
        &[
            ("any address", "tcp 192.0.2.1:5432", "pass any.x.example:5432"),
            ("a network", "tcp 198.51.100.1:5432", "pass net.x.example:5432"),
            ("a network without the port", "tcp 198.51.100.1:22", "pass any.x.example:22"),
            ("a Service", "tcp 10.96.0.1:5432", "reviews:5432 v1-1"),
            ("UDP", "udp 192.0.2.1:5432", "refuse unknown-host"),
            ("a port for TLS", "tcp 192.0.2.1:443", "refuse unknown-host"),
            ("not exported", "tcp 192.0.2.1:25", "refuse unknown-host"),
            ("with endpoints", "tcp 192.0.2.1:3306", "dns.x.example:3306 dns.x.example:3306"),
        ],
    );
    table(
        entries,
        &[
            ("another server is not diverted", "tcp 192.0.2.1:3306", "pass"),
            ("a pod keeps its mTLS", "tcp 10.1.0.1:22", " v1-1"),
        ],
    );
}

#[test]
fn a_sidecar_listener_with_a_port_replaces_the_others_at_that_port() {
    table(
        "sidecar unknown=refuse hosts=shop/*:80,./*\nservice mine v1 ports=80,81",
        &[("its port", "GET mine/", "refuse unknown-host"), ("another port", "GET mine:81/", "mine:81 v1-1")],
    );
}

#[test]
fn a_tcp_port_with_tls_is_not_bypassed_by_a_client_that_resolves_the_host() {
    let config = "
        entry any.x.example none ports=5432 by=5432:port
        entry db.x.example dns ports=5432 by=5432:port
        dr db.x.example tls=simple";
    table(config, &[("any address", "tcp 192.0.2.1:5432", "db.x.example:5432 db.x.example:5432")]);
}

#[test]
fn a_host_header_does_not_open_a_tcp_port_for_other_addresses() {
    table(
        "sidecar unknown=refuse\nentry db.x.example none ports=80 net=198.51.100.0/24 by=80:network",
        &[
            ("its network", "GET db.x.example/ to=198.51.100.1", "pass db.x.example:80"),
            ("another server", "GET db.x.example/ to=192.0.2.1", "refuse unknown-host"),
        ],
    );
}
