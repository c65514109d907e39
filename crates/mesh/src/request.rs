//! Decisions about requests, connections and DNS queries: where they go, who may make them, how often they are tried.
//!
//! Each is one function of the model and of facts about the request, and its result contains its reasons. Start reading
//! at [`route`].

mod access;
mod balance;
mod dns;
mod facts;
mod http;
mod overload;
mod retry;
mod route;
mod spillover;
mod telemetry;

pub use access::authorize::{
    AccessDecision, AccessRequest, Doubts, Forwarder, Home, HomeReport, InboundDecision, InboundPeer, PortScope,
    UnmeshedClient, authorize, authorize_inbound, authorize_inbound_udp, authorize_locally, denying_conditions,
    imitates_member, is_anonymous_in_istio, mesh_server, policy_for_peer, reauthorize_inbound, reported_server_name,
    select_authorizers, server_names_at_gateway, server_names_at_sidecar, trusts_forwarder,
};
pub use access::check_format::{CheckFacts, render_check_header, unsupported_check_operators};
pub use access::external_auth::{is_reserved_for_proxies, may_authorizer_edit, route_authorizer};
pub use access::move_effects::{CallerNames, ClusterAccess, Move, MoveEffects};
pub use access::rate_limit::{ApplicableRateLimit, applicable_rate_limits, body_limit, with_route_limits};
pub use access::token_keys::{KeyType, without_secret_keys};
pub use access::unmeshed_source::{admit_unmeshed_client, needs_client_pod, unmeshed_access_differs};
pub use balance::address_family::{in_other_family, order_addresses};
pub use balance::backend_address::is_in_backend_scope;
pub use balance::cluster_reach::{ClusterReach, GatewayReport, cluster_reach};
pub use balance::cluster_warmup::ClusterWarmup;
pub use balance::condition::{Condition, Evidence, Obstacle, condition};
pub use balance::hash::{HashMember, HashRing};
pub use balance::health::{Fault, FlowEnd, Health};
pub use balance::nearest::{Distance, DistanceFacts, Placement, describe_distances, orders_by_distance, place};
pub use balance::outlier::{Detector, EJECTION_MAX, Outcome, Outliers};
pub use balance::pick::{HashRingLookup, Load, Pick, TieBreak, has_better_target, hash_ring, pick, pick_pod};
pub use balance::pod_group::{PODS_MAX, PODS_TRIED_MAX, ShunnedPods, best_pod};
pub use balance::session::{Session, default_session_name};
pub(crate) use dns::ip_to_label;
pub use dns::{
    ALIASES_MAX, DNS_TTL, DnsData, DnsDecision, DnsOutcome, DnsReason, DnsRecord, FRESH_ONLY_OPTION, Question,
    QuestionKind, WITHOUT_ENTRIES_OPTION, Zone, Zones, resolve, without_lost_pods,
};
pub use facts::{Claims, ClientCertificate, ConnectionFacts, HttpRequest, query_parameter, query_parameter_name};
pub use http::format::{FormatFacts, render_format, unsupported_operators};
pub use http::forwarded::{EXTERNAL_ADDRESS, FORWARDED_FOR, FORWARDED_PROTO, client_scheme, remote_ip};
pub use http::head::{
    AdmittedRequest, HEAD_MAX, HEADERS_MAX, HeadRefusal, HeadRules, MESH_HEAD_MAX, MESH_HEADERS_MAX, RequestHead,
    TARGET_MAX, admit_request, authority_host, checked_authority, is_tunnel_response, needs_default_host,
};
pub use http::header_values::{cookie_values, list_contains, list_elements, parse_value};
pub use http::http1_scanner::{HTTP2_PREFACE, Http1Scanner, Scanned};
pub use http::http2_bounds::{HTTP2_BOUNDS, Http2Bounds, PrematureResets, RESET_BURST_MAX};
pub use http::mirror::{mirror_authority, mirror_version};
pub use http::path::{normalize_path, normalize_target};
pub use http::raw_target::{escape_target, restore_target};
pub use http::response_policy::{
    CachedTags, accepted_encoding, edit_response, edit_response_headers, is_never_compressed, mark_compressed,
    remove_digests,
};
pub use http::short_request::{ShortRequestHead, is_short_request};
pub use http::strftime::{rfc3339, rfc3339_ascii};
pub use overload::fair_share::{
    FlowMemory, Holdings, MemoryLevel, RankedFlow, ShareVerdict, Source, fair_share, flows_to_shed, is_plentiful,
    memory_for_flows, next_window,
};
pub use overload::source_connection_cap::{SourceConnectionCap, SourceConnectionPermit, source_network};
pub use overload::udp_eviction::udp_flows_to_evict;
pub use retry::blame::{Blame, Culprit, FailureFacts, Upload, UploadFailure, blame};
pub use retry::decision::{Attempt, FailedAttempt, RETRY_BODY_MAX, RetryDecision, counts_as_attempt, retry};
pub use retry::failure::{Failure, ResponseStatus, http_of_grpc};
pub use retry::pod_client::is_pod_unreachable;
pub use retry::postgres::{NO_ENCRYPTION, PostgresHello, cannot_connect_now};
pub use retry::stale_target::{StaleTarget, pause_after_stale_target, propagation_time, skips_listed_pod};
pub use retry::upstream_wait::{ClusterLoss, NoHealthyUpstream, UpstreamWait, wait_for_healthy_upstream};
pub use route::{
    Affinity, CallPurpose, ClientChoice, CorsDecision, CrossClusterRouting, Dependence, ENVOY_HEADER_PREFIX,
    EntryPoint, GatewayBackends, InjectedFault, Inspection, LocalTiers, OwnCall, REQUEST_OVERRIDE_HEADERS,
    RequestEdits, ResumedSession, RouteDecision, RouteOutcome, RouteRequest, ServiceScope, SetCookie, Target, Tier,
    Visitors, WhyVisitorsStay, abandoned_session, apply_cors, apply_headers, cors, dependence, gateway_obstacles,
    has_address, header_operations, inspection, is_number_of, must_reroute, retarget, rewrite, route, route_call,
    route_check, route_to, session_after, session_cookie, traffic_policy,
};
pub use spillover::account::DetourAccount;
pub use spillover::detour::{Detour, DetourFacts, SpillBudget};
pub use spillover::distance_account::{DistanceAccount, Strain};
pub use spillover::local_share::{LocalHealth, LocalShare, SpilloverDecision, decide_spillover};
pub use spillover::server_load::{Answer, Caller, Decline, ServerLoad, Ticket, Visit};
pub use spillover::sick_cluster::passes_over;
pub use telemetry::{AttributeValue, Attributes, write_json_entry, write_text_entry};
