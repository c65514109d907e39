//! What users configured, compiled into one neutral form: the agent writes it (`config::compile`), decisions read it.
//!
//! Every rule contains its [`Origin`], so that a decision can cite the field and object behind it. Values are valid by
//! construction: invalid regular expressions and weights are rejected before.
//!
//! The types derive serde because they are sent as one document inside a discovery resource (ADR 9), which proxies of
//! other versions read as well:
//!
//! * A new field has a default and is not written while it has it (`skip_serializing_if`).
//! * Older proxies ignore it. If they must not, it belongs in a type with `deny_unknown_fields`, as all conditions do, or is
//!   a new variant of an enum: they leave out the rule or setting around what they do not know
//!   ([`read_document`](crate::model::read_document)).
//! * Whatever decides who gets in is a rule of `authorization`, or a field of one. They never let more in.
//!
//! Defaults and precedence follow Istio (<https://istio.io/latest/docs/reference/config/networking/>,
//! <https://istio.io/latest/docs/reference/config/security/>).

mod attribute;
mod clusters;
mod compact;
mod destination;
mod every_member;
mod expression;
mod gateway;
mod headers;
mod host_index;
mod http;
mod http_match;
mod inbound;
pub(crate) mod limit;
mod listener;
mod matching;
mod opaque;
mod operator;
mod origin;
mod outbound;
mod path_normalization;
mod pool;
mod response;
mod retry;
mod rewrite;
mod route_destination;
mod service_config;
mod session;
mod telemetry;
mod template;
mod tracing;
mod visibility;
mod workload_config;

pub use attribute::{AddressPart, Attribute, WorkloadField};
pub use clusters::*;
pub use destination::*;
pub(crate) use expression::{Arithmetic, Comparison, Function, Node};
pub use expression::{Expression, ExpressionError};
pub use gateway::*;
pub use headers::{HeaderEdits, HeaderOperations};
pub use http::*;
pub use http_match::HttpMatch;
pub use inbound::*;
pub(crate) use limit::optional_millis;
pub use limit::{BodyLimit, Descriptor, RateLimit, RouteLimits, SharedLimit};
pub use listener::*;
pub use matching::*;
pub use opaque::*;
pub(crate) use operator::{FormatSegment, Operator, format_segments};
pub use origin::{ObjectRef, Origin};
pub use outbound::{EgressHost, OutboundPolicy, UnknownHosts};
pub use path_normalization::*;
pub use pool::*;
pub use response::*;
pub use retry::*;
pub use rewrite::{RegexRewrite, Rewrite};
pub use route_destination::{Destination, WeightedDestination};
pub use service_config::{ConnectionMatch, HostnameEndpoint, Resolution, ServiceConfig, ServiceEntryConfig};
pub use session::{SessionCarrier, SessionPersistence};
pub use telemetry::*;
pub use template::Template;
pub(crate) use template::{Field, FieldSource, TemplatePart};
pub use tracing::*;
pub use visibility::Visibility;
pub use workload_config::WorkloadConfig;
