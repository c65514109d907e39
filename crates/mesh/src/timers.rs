//! The times by which proxies and gateways judge each other. Many depend on others, and the test lists how.

use std::time::Duration;

// Silence

/// The shortest time after which an answer is overdue.
pub const OVERDUE_MIN: Duration = Duration::from_millis(100);
/// What an answer may take beyond the round trip. QUIC delays an acknowledgement by up to 25 ms.
pub const OVERDUE_SLACK: Duration = Duration::from_millis(40);
/// New calls avoid a silent hop after this time or four round trips, whichever is longer.
pub const DOUBT_WITHIN: Duration = Duration::from_millis(500);
/// How long slow dials make a proxy more patient, unless a fast one follows.
pub const DELAY_MEMORY: Duration = Duration::from_secs(2);
/// How often a tunnel that owes no answer is looked at, for its metrics and its routine probes.
pub const HOUSEKEEPING: Duration = Duration::from_secs(1);
/// The pause in a wait for something that announces no change.
pub const TICK: Duration = Duration::from_millis(100);
/// How late a check may be. Beyond that, the process was stopped or had no CPU.
pub const OBSERVATION_SLACK: Duration = Duration::from_millis(200);
/// Interval between probes of a path that does not answer.
pub const PROBE_UNANSWERED: Duration = Duration::from_millis(500);
/// The same for a busy path. The answer has the loss of the other direction, and says whether the remote gateway drains.
pub const PROBE_BUSY: Duration = Duration::from_secs(2);
/// Interval between the probes of a gateway that only dials. A NAT that has forgotten its connection lets nothing in meanwhile.
pub const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(2);
/// Interval between packets on an idle tunnel of a gateway that only dials. They cost a quarter of the probes that they replace.
pub const SITE_KEEP_ALIVE: Duration = Duration::from_millis(4500);
/// A path is probed when it has answered nothing for this long.
pub const PROBE_IDLE: Duration = Duration::from_secs(5);
/// Interval between probes of a quiet path on which heartbeats or other answers keep arriving.
pub const PROBE_IDLE_HEARD: Duration = Duration::from_secs(120);
/// Interval between packets on an idle tunnel or lane. NATs may forget a silent flow after 30 s.
pub const NAT_KEEP_ALIVE: Duration = Duration::from_secs(10);
/// The shortest silence after which a tunnel or an inner connection gets no new streams.
pub const EJECT_MIN: Duration = Duration::from_secs(1);
/// How long a connection may be ejected before a second one is tried: its gateway may have been replaced.
pub const REPLACE_AFTER: Duration = Duration::from_secs(2);
/// After this silence, another process may take the place of a gateway that only dials.
pub const VACANT_SILENCE: Duration = Duration::from_secs(4);
/// How long a new gateway waits for the holder of a name to dial, before it uses an instance that the hub has not confirmed.
pub const HOLDER_WAIT: Duration = Duration::from_secs(10);
/// How long an instance that has lost its name serves on, so that callers can move and their requests can end.
pub const HANDOVER_GRACE: Duration = Duration::from_secs(10);
/// When the callers' gateways end the flows to such an instance, in case it has not heard of the handover.
pub const HANDOVER_DEADLINE: Duration = Duration::from_secs(15);
/// After this silence, a gateway that was removed or replaced is taken to be dead and not draining.
pub const GONE_SILENCE: Duration = Duration::from_secs(3);
/// The silence after which the flows on an HTTP/2 connection or a lane end.
pub const LONG_SILENCE: Duration = Duration::from_secs(120);

// Connecting

/// The head start of QUIC.
pub const TCP_DELAY: Duration = Duration::from_millis(300);
/// How long a peer may take to connect, to send its first message, or to answer a probe.
pub const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(5);
/// How long a flow waits for a first connection to a cluster that has none.
pub const FIRST_WAIT: Duration = Duration::from_secs(1);
/// How long a flow waits in total: for an unresponsive connection to be ejected, and for TCP to replace UDP.
pub const FLOW_WAIT: Duration = Duration::from_millis(2900);
/// How long new flows wait for either transport after both were lost.
pub const RECOVERY_WAIT: Duration = Duration::from_secs(3);
/// After this time and four round trips without an answer, flows avoid a remote gateway. One that cannot reach its pods takes
/// several seconds to say so.
pub const SLOW_ANSWER: Duration = Duration::from_secs(1);
/// How long a declined request waits for a connection to another cluster, besides four round trips. It has a place to return to.
pub const DETOUR_WAIT: Duration = Duration::from_secs(1);
/// How long a gateway waits for one of its pods to accept a connection.
pub const POD_DIAL_TIMEOUT: Duration = Duration::from_secs(2);
/// How long a remote gateway may take to answer a flow: its dials of three pods, and a round trip.
pub const ANSWER_TIMEOUT: Duration = Duration::from_secs(8);
/// How long a client waits for one local gateway before it also tries another.
pub const GATEWAY_HEDGE_DELAY: Duration = Duration::from_secs(2);
/// The same for a gateway that has failed lately, so that finding out whether it is back costs little.
pub const DOUBTFUL_HEDGE_DELAY: Duration = Duration::from_millis(250);

// Failures and recovery

/// The time without a path after which a gateway counts a cluster as lost. Flows wait out shorter outages.
pub const LOST_AFTER: Duration = Duration::from_secs(10);
/// How long a connection waits for a server that does not answer. Linux retransmits a SYN for the same time.
pub const CONNECT_WITHOUT_ANSWER: Duration = Duration::from_secs(127);
/// How long an upstream is avoided after a failure to connect. Each failure in a row doubles it.
pub const BACKOFF_FIRST: Duration = Duration::from_secs(1);
/// The limit of that backoff.
pub const BACKOFF_LONGEST: Duration = Duration::from_secs(10);
/// An upstream that was not tried for this long may have recovered and failed again meanwhile.
pub const SERIES_GAP: Duration = Duration::from_secs(2);
/// How long an upstream counts as failing after one error, which the request may have caused.
pub const AFTER_ERROR: Duration = Duration::from_secs(1);
/// The same after several errors in a row.
pub const AFTER_ERRORS: Duration = Duration::from_secs(10);
/// The time after a server's first bytes within which a close by the server makes a TCP connection count as an error.
pub const EARLY_CLOSE: Duration = Duration::from_secs(1);
/// The shortest time without any answer after which an application counts as silent.
pub const SILENT_MIN: Duration = Duration::from_secs(1);
/// How long an application counts as silent after the last request to it. The next request then shows whether it is
/// back.
pub const SILENCE_MEMORY: Duration = Duration::from_secs(10);
/// How long a failure is remembered after it has stopped counting.
pub const FAILURE_MEMORY: Duration = Duration::from_secs(60);
/// How long a client remembers that the pods of another cluster have declined its requests.
pub const DECLINE_MEMORY: Duration = Duration::from_secs(3);
/// How long a client avoids a pod that has refused a connection. Refusals are retried, so an early try costs little.
pub const AVOIDED_FOR_TCP: Duration = Duration::from_secs(3);
/// The same for datagrams. A StatsD client sends every 10 seconds, and its next datagram must avoid the pod.
pub const AVOIDED_FOR_UDP: Duration = Duration::from_secs(30);
/// How long a gateway tries a pod last that it could not reach.
pub const AVOIDED_BY_GATEWAY: Duration = Duration::from_secs(5);
/// How long a client believes that a remote group has no further pods.
pub const POD_SEARCH_INTERVAL: Duration = Duration::from_secs(2);
/// How long a client remembers the health of an unused remote pod.
pub const POD_MEMORY: Duration = Duration::from_secs(35);
/// The pause between two checks of a remote gateway that cannot reach some pods.
pub const GATEWAY_CHECK_INTERVAL: Duration = Duration::from_secs(3);
/// How long flows to those pods avoid that gateway, if no other reaches them.
pub const GATEWAY_AVOIDED_FOR: Duration = Duration::from_secs(30);
/// How long it is avoided and checked after another gateway last reached them.
pub const GATEWAY_CHECKED_FOR: Duration = Duration::from_secs(300);
/// How long a returned path takes to its full share.
pub const SLOW_START: Duration = Duration::from_secs(5);
/// How long QUIC must be usable before new flows return to it.
pub const RETURN_AFTER: Duration = Duration::from_secs(2);
/// The longest that [`RETURN_AFTER`] grows to while QUIC flaps.
pub const RETURN_AFTER_MAX: Duration = Duration::from_secs(16);
/// If QUIC fails within this time after flows have returned to it, the next return takes longer.
pub const FLAP_WINDOW: Duration = Duration::from_secs(60);

// Moves

/// How long an attempt to move a connection may take, besides its round trips.
pub const MOVE_TIMEOUT: Duration = Duration::from_secs(2);
/// The time that a connection gets to leave a gateway if there is no other.
pub const PARKING_TIME: Duration = Duration::from_secs(5);
/// How long a parked connection waits for a gateway: as long as a tunnel survives an outage by default.
pub const PARKED_MAX: Duration = Duration::from_secs(90);

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::CONNECT_TIMEOUT;

    #[test]
    fn timers_that_depend_on_each_other_ascend() {
        let orders: &[(&str, &[Duration])] = &[
            ("a pause of the process alone causes no doubt", &[OVERDUE_SLACK, OVERDUE_MIN, OBSERVATION_SLACK]),
            ("a write, a probe and an alarm fit into half a second", &[3 * OVERDUE_MIN, DOUBT_WITHIN]),
            (
                "a silence has ever larger effects",
                &[2 * OVERDUE_MIN, EJECT_MIN, GONE_SILENCE, PARKED_MAX, LONG_SILENCE],
            ),
            ("an ejected tunnel is probed before it is replaced", &[PROBE_UNANSWERED, REPLACE_AFTER]),
            ("a gateway that runs keeps its place", &[HEARTBEAT_INTERVAL, VACANT_SILENCE, HOLDER_WAIT]),
            ("a replaced instance ends its flows itself", &[HANDOVER_GRACE, HANDOVER_DEADLINE]),
            ("probes keep a NAT open", &[HEARTBEAT_INTERVAL, PROBE_IDLE + HOUSEKEEPING, NAT_KEEP_ALIVE]),
            ("an idle site needs few probes", &[SITE_KEEP_ALIVE + OVERDUE_MIN, PROBE_IDLE, PROBE_IDLE_HEARD]),
            ("the first flow waits for TCP", &[TCP_DELAY + TICK, FIRST_WAIT]),
            ("a flow waits for an ejection", &[OVERDUE_MIN + EJECT_MIN + TCP_DELAY, FLOW_WAIT, RECOVERY_WAIT]),
            (
                "a gateway tries another before its client does",
                &[DOUBTFUL_HEDGE_DELAY, SLOW_ANSWER, GATEWAY_HEDGE_DELAY],
            ),
            ("each hop waits for the next", &[3 * POD_DIAL_TIMEOUT, ANSWER_TIMEOUT, CONNECT_TIMEOUT]),
            (
                "a cluster is lost only when waiting has not helped",
                &[RECOVERY_WAIT, CONNECT_TIMEOUT, LOST_AFTER + TICK],
            ),
            ("a move can try a second gateway", &[SLOW_ANSWER, MOVE_TIMEOUT, PARKING_TIME / 2]),
            ("a drain is known in time", &[PROBE_BUSY + HOUSEKEEPING, PARKING_TIME]),
            ("repeated failures add up", &[BACKOFF_FIRST, SERIES_GAP, BACKOFF_LONGEST, FAILURE_MEMORY]),
            ("a failing pod is not forgotten", &[AFTER_ERROR, AFTER_ERRORS, POD_MEMORY]),
            ("a silent pod is not forgotten", &[SILENT_MIN, SILENCE_MEMORY, POD_MEMORY]),
            ("an avoided pod is not forgotten", &[AVOIDED_FOR_TCP, AVOIDED_BY_GATEWAY, AVOIDED_FOR_UDP, POD_MEMORY]),
            (
                "a check ends in time",
                &[GATEWAY_CHECK_INTERVAL + ANSWER_TIMEOUT, GATEWAY_AVOIDED_FOR, GATEWAY_CHECKED_FOR],
            ),
            ("flapping is recognised", &[RETURN_AFTER, RETURN_AFTER_MAX, FLAP_WINDOW]),
        ];
        for (why, times) in orders {
            assert!(times.is_sorted_by(|shorter, longer| shorter < longer), "{why}: {times:?}");
        }
    }
}
