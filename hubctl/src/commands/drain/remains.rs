//! The traffic that still reaches a drained cluster, and how `hubctl drain --wait` reports it.

use anyhow::Result;
use serde::Serialize;

use super::callers::{Caller, rows};
use super::open::{RelayedTunnel, Streams};
use super::times::WINDOW;
use crate::output::{self, Table};

/// The traffic and the open connections that still reach a drained cluster.
#[derive(Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Remains {
    pub(super) callers: Vec<Caller>,
    /// Open TCP connections. They are not cut, and an idle one does not count as traffic.
    pub(super) open_connections: Vec<Caller>,
    /// The cluster's own callers that the policies of other clusters deny.
    pub(super) denied_elsewhere: Vec<Caller>,
    /// Whether the drill ended before the cluster was idle.
    #[serde(skip)]
    pub(super) is_drill_over: bool,
    /// Why it is not known whether the cluster is idle.
    pub(super) problems: Vec<String>,
    /// Open WebSockets, gRPC streams and streamed responses. As with TCP connections, an idle one does not count as
    /// traffic.
    pub(super) open_streams: Vec<Caller>,
    /// The calls between other clusters that have no other relay.
    pub(super) relayed_calls: Vec<Caller>,
    pub(super) relayed_tunnels: Vec<RelayedTunnel>,
    /// The reasons why the lists of open connections, streams and tunnels may be incomplete.
    pub(super) incomplete: Vec<String>,
}

impl Remains {
    pub(super) fn is_idle(&self) -> bool {
        self.callers.is_empty() && self.relayed_calls.is_empty() && self.problems.is_empty() && !self.is_drill_over
    }

    /// Records the open streams, and adds the clients of busy streams to the callers.
    pub(super) fn add_streams(&mut self, streams: Streams) {
        for (caller, service) in streams.busy {
            if !self.callers.iter().any(|it| it.caller == caller && it.service == service) {
                self.callers.push(Caller { caller, service, count: 0 });
            }
        }
        self.open_streams = rows(streams.open);
    }

    /// Describes the recent traffic, for the progress line.
    pub(super) fn traffic(&self) -> String {
        let calls = self.callers.iter().fold(0, |sum: u64, it| sum.saturating_add(it.count));
        let traffic = match calls {
            0 if !self.callers.is_empty() => "only open connections, streams or requests were busy".to_owned(),
            0 if !self.relayed_calls.is_empty() => "it only relayed traffic".to_owned(),
            calls => format!("{calls} calls reached it"),
        };
        format!("{traffic} in the last {} s", WINDOW.as_secs())
    }

    pub(super) fn print(&self) -> Result<()> {
        for (rows, column) in [
            (&self.callers, "RECENT CALLS"),
            (&self.relayed_calls, "RELAYED CALLS"),
            (&self.denied_elsewhere, "DENIED BY OTHER CLUSTERS"),
            (&self.open_connections, "OPEN CONNECTIONS"),
            (&self.open_streams, "OPEN STREAMS"),
        ] {
            let mut table = Table::new(&["CALLER", "SERVICE", column]);
            for Caller { caller, service, count } in rows {
                let count = if *count == 0 { "data on an open connection".to_owned() } else { count.to_string() };
                table.row([caller.clone(), service.clone(), count]);
            }
            if !rows.is_empty() {
                output::text(&table.render())?;
            }
        }

        let mut table = Table::new(&["RELAYED FROM", "TO", "OTHER RELAY"]);
        for RelayedTunnel { from, to, has_other_relay } in &self.relayed_tunnels {
            let other = has_other_relay.map_or("unknown", |it| if it { "yes" } else { "no" });
            table.row([from.clone(), to.clone(), other.to_owned()]);
        }
        if !self.relayed_tunnels.is_empty() {
            output::text(&table.render())?;
        }
        Ok(())
    }

    pub(super) fn conclusion(&self, cluster: &str) -> String {
        let is_open =
            !(self.open_connections.is_empty() && self.open_streams.is_empty() && self.relayed_tunnels.is_empty());
        if self.is_drill_over {
            format!(
                "error: the drill has ended before {cluster} was idle\nhint: make --for at least 30 s longer than --over"
            )
        } else if !self.problems.is_empty() {
            let problems = self.problems.join("; ");
            format!(
                "error: cannot tell that {cluster} is idle: {problems}\nhint: the drain continues; run `hubctl check`"
            )
        } else if self.callers.iter().any(|it| it.count > 0) {
            format!(
                "error: callers remain in {cluster}\nhint: the drain continues; `hubctl drain {cluster} --dry-run` shows what cannot move"
            )
        } else if !self.callers.is_empty() {
            format!(
                "error: open connections or streams to {cluster} still carry data, or requests are unanswered\nhint: a drain does not close them; wait longer, or restart their clients or servers"
            )
        } else if !self.relayed_calls.is_empty() {
            format!(
                "error: {cluster} is the only relay for calls between other clusters\nhint: give them another relay"
            )
        } else if !self.denied_elsewhere.is_empty() {
            format!(
                "warning: the traffic has left {cluster}, but other clusters deny some of it\nhint: check their AuthorizationPolicies"
            )
        } else if is_open {
            format!(
                "warning: the traffic has left {cluster}, but connections, streams or relayed tunnels are open, and end when it is switched off"
            )
        } else if !self.incomplete.is_empty() {
            format!("the traffic has left {cluster}, except for any open connections that the incomplete lists omit")
        } else {
            format!("the traffic has left {cluster}")
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn callers(count: u64) -> Vec<Caller> {
        vec![Caller { caller: "west/shop/web".to_owned(), service: "shop/api".to_owned(), count }]
    }

    fn with_stream(is_busy: bool) -> Remains {
        let key = ("west/shop/web".to_owned(), "shop/api".to_owned());
        let mut remains = Remains::default();
        remains.add_streams(Streams {
            open: [(key.clone(), 1)].into(),
            busy: is_busy.then_some(key).into_iter().collect(),
        });
        remains
    }

    #[test]
    fn the_progress_and_the_conclusion_agree() {
        let none = Remains::default;
        for (remains, is_idle, traffic, conclusion) in [
            (none(), true, "0 calls", "the traffic has left east"),
            (Remains { callers: callers(3), ..none() }, false, "3 calls", "error: callers remain"),
            (Remains { callers: callers(0), ..none() }, false, "only open connections", "error: open connections"),
            (with_stream(true), false, "only open connections", "error: open connections"),
            (with_stream(false), true, "0 calls", "warning: the traffic has left east, but connections"),
            (
                Remains { relayed_calls: callers(3), ..none() },
                false,
                "it only relayed",
                "error: east is the only relay",
            ),
            (
                Remains { incomplete: vec![String::new()], ..none() },
                true,
                "0 calls",
                "the traffic has left east, except",
            ),
        ] {
            assert_eq!(remains.is_idle(), is_idle, "{remains:?}");
            assert!(remains.traffic().starts_with(traffic), "{}", remains.traffic());
            assert!(remains.conclusion("east").starts_with(conclusion), "{}", remains.conclusion("east"));
        }
    }
}
