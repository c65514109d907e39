//! Decisions about requests, connections and DNS queries: where they go, who may make them, how often they are tried.
//!
//! Each is one function of the model and of facts about the request, and its result contains its reasons. Start reading
//! at [`route`].

mod address_family;
mod authorize;
mod backend_address;
mod balance;
mod blame;
mod check_format;
mod cluster_warmup;
mod detour;
mod external_auth;
mod facts;
mod failure;
mod fair_share;
mod format;
mod forwarded;
mod hash;
mod head;
mod header_values;
mod health;
mod http1_scanner;
mod http2_bounds;
mod mirror;
mod multiplexing;
mod outlier;
mod path;
mod pod_group;
mod priority;
mod rate_limit;
mod raw_target;
mod resolve;
mod response_policy;
mod retry;
mod route;
mod server_load;
mod session;
mod source_connection_cap;
mod spillover;
mod stale_target;
mod strftime;
mod telemetry;
mod token_keys;
mod udp_eviction;
mod upstream_wait;
mod weights;

pub use address_family::{in_other_family, order_addresses};
pub use authorize::{
    AccessDecision, AccessRequest, Doubts, Forwarder, InboundDecision, InboundPeer, PortScope, authorize,
    authorize_inbound, authorize_inbound_udp, authorize_locally, imitates_member, is_anonymous_in_istio, mesh_server,
    policy_for_peer, reauthorize_inbound, reported_server_name, select_authorizers, server_names_at_gateway,
    server_names_at_sidecar, trusts_forwarder,
};
pub use backend_address::is_in_backend_scope;
pub use balance::{HashRingLookup, Load, Pick, TieBreak, hash_ring, pick, pick_pod};
pub use blame::{Blame, Culprit, FailureFacts, Upload, UploadFailure, blame};
pub use check_format::{CheckFacts, render_check_header, unsupported_check_operators};
pub use cluster_warmup::ClusterWarmup;
pub use detour::{Detour, DetourFacts, SpillBudget};
pub use external_auth::{is_reserved_for_proxies, may_authorizer_edit, route_authorizer};
pub use facts::{Claims, ClientCertificate, ConnectionFacts, HttpRequest, query_parameter, query_parameter_name};
pub use failure::{Failure, ResponseStatus, http_of_grpc};
pub use fair_share::{
    FlowMemory, Holdings, MemoryLevel, RankedFlow, ShareVerdict, Source, fair_share, flows_to_shed, is_plentiful,
    memory_for_flows, next_window,
};
pub use format::{FormatFacts, render_format, unsupported_operators};
pub use forwarded::{EXTERNAL_ADDRESS, FORWARDED_FOR, FORWARDED_PROTO, client_scheme, remote_ip};
pub use hash::{HashMember, HashRing};
pub use head::{
    AdmittedRequest, HEAD_MAX, HEADERS_MAX, HeadRefusal, HeadRules, MESH_HEAD_MAX, MESH_HEADERS_MAX, RequestHead,
    TARGET_MAX, admit_request, authority_host, checked_authority, is_tunnel_response, needs_default_host,
};
pub use header_values::{cookie_values, list_contains, list_elements, parse_value};
pub use health::Health;
pub use http1_scanner::{HTTP2_PREFACE, Http1Scanner, Scanned};
pub use http2_bounds::{HTTP2_BOUNDS, Http2Bounds, PrematureResets, RESET_BURST_MAX};
pub use mirror::{mirror_authority, mirror_version};
pub use multiplexing::{
    CandidateConnection, MultiplexingLimits, RequestTraits, SelectionStep, ShortRequestHead, is_short_request,
    select_connection, select_shared_connection, should_dial_ahead,
};
pub use outlier::{Detector, EJECTION_MAX, Outcome, Outliers};
pub use path::{normalize_path, normalize_target};
pub use pod_group::{PODS_MAX, PODS_TRIED_MAX, ShunnedPods, best_pod};
pub use rate_limit::{ApplicableRateLimit, applicable_rate_limits, body_limit, with_route_limits};
pub use raw_target::{escape_target, restore_target};
pub(crate) use resolve::ip_to_label;
pub use resolve::{
    ALIASES_MAX, DNS_TTL, DnsData, DnsDecision, DnsOutcome, DnsReason, DnsRecord, Question, QuestionKind,
    WITHOUT_ENTRIES_OPTION, Zone, Zones, resolve,
};
pub use response_policy::{
    CachedTags, accepted_encoding, edit_response, edit_response_headers, is_never_compressed, mark_compressed,
    remove_digests,
};
pub use retry::{Attempt, FailedAttempt, RETRY_BODY_MAX, RetryDecision, counts_as_attempt, retry};
pub use route::{
    Affinity, CallPurpose, CorsDecision, CrossClusterRouting, Dependence, ENVOY_HEADER_PREFIX, EntryPoint,
    InjectedFault, Inspection, LocalTiers, OwnCall, REQUEST_OVERRIDE_HEADERS, RequestEdits, ResumedSession,
    RouteDecision, RouteOutcome, RouteRequest, ServiceScope, SetCookie, Target, Tier, abandoned_session, apply_cors,
    apply_headers, cors, dependence, gateway_obstacles, has_address, header_operations, inspection, must_reroute,
    retarget, rewrite, route, route_call, route_check, route_to, session_after, session_cookie, turns_visitors_away,
};
pub use server_load::{Answer, Decline, ServerLoad, Ticket};
pub use session::{Session, default_session_name};
pub use source_connection_cap::{SourceConnectionCap, SourceConnectionPermit, source_network};
pub use spillover::{LocalHealth, LocalShare, SpilloverDecision, decide_spillover};
pub use stale_target::{StaleTarget, pause_after_stale_target, propagation_time, skips_listed_pod};
pub use strftime::{rfc3339, rfc3339_ascii};
pub use telemetry::{AttributeValue, Attributes, write_json_entry, write_text_entry};
pub use token_keys::{KeyType, without_secret_keys};
pub use udp_eviction::udp_flows_to_evict;
pub use upstream_wait::{NoHealthyUpstream, UpstreamWait, wait_for_healthy_upstream};
