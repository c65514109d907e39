//! What gateways decide about the transport between clusters: which flows they forward, over which connection and
//! transport, which paths are healthy, and which flows are reset when readers are slow.

mod admit;
mod batching;
mod choice;
mod cleanness;
mod connection;
mod flow;
mod inner_connection;
mod inner_lifetime;
mod lane_switch;
mod link;
mod loss;
mod migration;
mod nearness;
mod open_flow;
mod outages;
mod path_health;
mod reachability;
mod reverse;
mod rivals;
mod selection;
mod sharing;
mod silence;
mod spread;
mod stalled;
mod takeover;
mod window;

pub use admit::{
    DestinationDecision, EndpointCandidate, SourceDecision, TunnelMode, TunnelRequest, admit_destination, admit_source,
};
pub use batching::{Batching, MinRttFilter};
pub use choice::{Transport, TransportChoice, TransportObservation};
pub use connection::{
    ConnectionLoad, STREAMS_PER_CONNECTION, max_queued_datagram_bytes, open_timeout, pick_connection, stream_limit,
    window_share,
};
pub use flow::{BULK_BYTES, ClassHints, DecayingByteCount, FlowClass};
pub use inner_connection::{Backlog, BestPath, GatewayRank, StallTimeouts, Uploads};
pub use inner_lifetime::{INNER_LIFETIME, NewInnerConnection, inner_lifetime_limit};
pub use lane_switch::{Carrier, LaneSwitch, LaneSwitchError, NextRead, SwitchOffset, Trailer};
pub use link::{Grade, Link, LinkSample};
pub use loss::HeavyLoss;
pub use migration::{ClaimOrder, Framing, LEAVE, Migration, ReadStep, TooManyFlows, WriteStep, time_until_parking};
pub use nearness::PacketCounts;
pub use open_flow::{exports_differ, withdrawn_export, withdrawn_import};
pub use outages::{LostClusters, Outages};
pub use path_health::{Observation, PathAction, PathHealth, ProbeReason};
pub use reachability::{Reachability, RemotePods};
pub use reverse::{accepts_relayed, may_relay, needs_reverse_connections};
pub use rivals::{Greeting, Rivals};
pub use selection::{Candidate, PodFit, PoolState, Selection, Waiter, select, should_dial_ahead};
pub use sharing::{Demand, PodRule, REMOTE_STREAMS_MAX, RemoteCall, Sharing, Traffic, sharing};
pub use silence::{DialDelay, Silence, overdue_after};
pub use spread::{PickPod, PodChoice, PodSearch, PodUse, PodUses, Spread, Steering};
pub use stalled::{STALL_MIN, STALL_URGENT, StalledFlow, stalled_to_reset};
pub use takeover::{Callers, TAKEOVER_WAIT_MAX, awaited_callers};
pub use window::{
    WindowAmongFlows, WindowDemand, initial_window_across_clusters, quic_stream_window, window_after_first_flight,
    window_for_path,
};
