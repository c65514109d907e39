//! `docs/reference/access-log.md`.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use syn::{Item, ItemEnum, Type};

use crate::docs_reference::source::{doc, items, name_of, serde_options, structs, text};

const INTRODUCTION: &str = "\
# Access log

Sidecars and gateways write one JSON object per line to standard output when a request, connection or UDP flow ends. The
log can be [disabled, filtered and formatted](../observability/access-logs.md). All other log messages go to standard
error.

In a fleet, both streams are stored under `logs/` in the fleet's directory. To print them, pass a process name from
`hubctl fleet status`, for example `hubctl fleet logs east/web-1/sidecar`.

Lines are written in batches, about every 10 ms. If standard output is read too slowly and 2 MiB of lines are waiting,
the proxy drops new lines instead of delaying requests. It also drops lines longer than 16 KiB. The metric
`isthmus_access_log_dropped_total` counts both cases.

## Istio's keys

Set `isthmus: {accessLogKeys: istio}` in [MeshConfig](../migrate/differences.md#meshconfig) to make sidecars, ingress
gateways and egress gateways write the keys of Istio's `accessLogEncoding: JSON` instead of the fields below. The change
needs no restart. In this format:

- `path` does not include the query string.
- `route_name` has the value of `route`, and `upstream_transport_failure_reason` has the value of `error`.
- `connection_termination_details`, `downstream_local_address`, `requested_server_name`, `upstream_local_address` and
  `upstream_service_time` are always null.

";
const REQUESTS: &str = "\
## Requests and connections

Sidecars, ingress gateways and egress gateways write these fields. East-west gateways also write them for
[unmeshed workloads](../concepts/unmeshed.md). A request between two sidecars is logged by both.

The duration of a request includes the time spent on policies, such as external authorization. If the client disconnects
during that time, the request is logged with the flag `DC`. Fields marked *optional* are omitted when they are empty or
do not apply.

";
const FLOWS: &str = "\
## Flows between clusters

Both east-west gateways of a flow write these fields. The gateways forward mutual TLS traffic that they cannot decrypt,
so there are no request fields.

";
const FLAGS: &str = "\
## Response flags

The `flags` field contains Envoy's response flags. For causes and fixes, see
[Troubleshooting by response flag](../troubleshooting/response-flags.md).

An injected delay is combined with the flag of the response, as in `DI,FI` or `UT,DI`. The `response_code_details` field
gives more detail, such as [why a request was rejected as invalid](http-validation.md).

| flag | meaning |
|---|---|
";
const REASONS: &str = "\
## Reasons

The `reasons` field explains the decision for a request or flow, as `hubctl explain` does. Each element has a `reason`
key with the name of the reason, plus the fields listed here.

| reason | fields | meaning |
|---|---|---|
";
const DENIALS: &str = "\
## Denials

A denial says why a proxy rejected a request or flow. It appears in the `result` field of a flow, and in the `denial`
field of the reason `denied`.

| denial | meaning |
|---|---|
";

/// The files that define the log.
const FILES: [&str; 4] = [
    "crates/proxy/src/records/access/record.rs",
    "crates/proxy/src/records/access/workload_metadata.rs",
    "gateway/src/records/flow_record.rs",
    "crates/mesh/src/model/reason.rs",
];

pub(crate) fn page() -> String {
    let all: Vec<Item> = FILES.iter().flat_map(|file| items(file)).collect();
    let mut page = INTRODUCTION.to_owned();
    for (introduction, name) in [(REQUESTS, "Record"), (FLOWS, "FlowRecord")] {
        page.push_str(introduction);
        page.push_str("| field | type or values | meaning |\n|---|---|---|\n");
        add_fields(&all, name, "", &mut page);
        page.push('\n');
    }
    page.push_str(FLAGS);
    add_flags(&mut page);
    page.push_str(&format!("\n{REASONS}"));
    for variant in &enumeration(&all, "Reason").expect("the reasons").variants {
        let fields: Vec<_> = variant.fields.iter().filter_map(|field| field.ident.as_ref()).collect();
        let fields: Vec<_> = fields.iter().map(|name| format!("`{name}`")).collect();
        let name = kebab(&variant.ident.to_string());
        writeln!(page, "| `{name}` | {} | {} |", fields.join(", "), doc(&variant.attrs)).expect("written");
    }
    page.push_str(&format!("\n{DENIALS}"));
    for variant in &enumeration(&all, "Denial").expect("the denials").variants {
        writeln!(page, "| `{}` | {} |", kebab(&variant.ident.to_string()), doc(&variant.attrs)).expect("written");
    }
    page.push_str(&format!("\nThis page is generated from the code; {}.\n", crate::docs_reference::COMMAND));
    page
}

/// Adds the fields that `serde` writes of a struct, and once those of the structs in it.
fn add_fields(all: &[Item], name: &str, prefix: &str, page: &mut String) {
    for field in &structs(all)[name].fields {
        let options = serde_options(&field.attrs);
        if options.contains_key("skip") {
            continue;
        }
        let own = field.ident.as_ref().expect("a name").to_string();
        let path = format!("{prefix}{}", options.get("rename").unwrap_or(&own));
        let mut values = values(&field.ty);
        let mut meaning = doc(&field.attrs);
        let inner = innermost(&field.ty);
        if let Some(choices) = enumeration(all, &inner).filter(|_| values == "object") {
            let name = |variant: &syn::Variant| format!("`{}`", kebab(&variant.ident.to_string()));
            let described =
                choices.variants.iter().map(|variant| format!("{}: {}", name(variant), doc(&variant.attrs)));
            meaning = format!("{meaning}. {}", described.collect::<Vec<_>>().join("; "));
            values = choices.variants.iter().map(name).collect::<Vec<_>>().join(", ");
        }
        let optional = if options.contains_key("skip_serializing_if") { "; optional" } else { "" };
        writeln!(page, "| `{path}` | {values}{optional} | {meaning} |").expect("written");
        // `destination` has the fields of `source`, and says so.
        if values == "object" && path != "destination" {
            add_fields(all, &inner, &format!("{path}."), page);
        }
    }
}

/// What JSON has for a type.
fn values(wanted: &Type) -> String {
    let (name, arguments) = name_of(wanted);
    match name.as_str() {
        "Option" | "Arc" | "Cow" => values(arguments[0]),
        "str" | "String" | "ServiceName" | "Method" | "SocketAddr" | "Timestamp" | "TraceId" => "text".to_owned(),
        // A span is written as whether it exists.
        "bool" | "OpenSpan" => "`true`, `false`".to_owned(),
        "u16" | "u32" | "u64" | "MoveCount" => "number".to_owned(),
        "Vec" => "list".to_owned(),
        _ => "object".to_owned(),
    }
}

fn innermost(wanted: &Type) -> String {
    match name_of(wanted) {
        (name, arguments) if name == "Option" || name == "Arc" => innermost(arguments[0]),
        (name, _) if name == "Party" => "WorkloadMetadata".to_owned(),
        (name, _) => name,
    }
}

fn enumeration<'a>(all: &'a [Item], name: &str) -> Option<&'a ItemEnum> {
    all.iter().find_map(|item| match item {
        Item::Enum(item) if item.ident == name => Some(item),
        _ => None,
    })
}

/// The constants of the module `flag`, by value.
fn add_flags(page: &mut String) {
    let mut flags = BTreeMap::new();
    for item in items("crates/proxy/src/error.rs") {
        let Item::Mod(module) = item else { continue };
        let (_, content) = module.content.filter(|_| module.ident == "flag").unwrap_or_default();
        for item in content {
            if let Item::Const(flag) = item {
                flags.insert(text(&flag.expr).expect("a literal"), doc(&flag.attrs));
            }
        }
    }
    for (flag, meaning) in flags {
        writeln!(page, "| `{flag}` | {meaning} |").expect("written");
    }
}

/// As `serde` renames variants with `rename_all = "kebab-case"`.
fn kebab(name: &str) -> String {
    let mut text = String::new();
    for (index, letter) in name.char_indices() {
        if index > 0 && letter.is_ascii_uppercase() {
            text.push('-');
        }
        text.push(letter.to_ascii_lowercase());
    }
    text
}
