//! Bounds the work of compiling and matching the regular expressions of one object, which every proxy that uses the object does.

use std::collections::BTreeMap;

use mesh::model::{Expression, Pattern, PatternCost, PatternError};

use crate::gateway_api::{GrpcRouteRule, HttpRouteRule, ValueMatch};
use crate::istio::telemetry::TelemetrySpec;
use crate::istio::virtual_service::{HttpRoute, StringMatch, VirtualServiceSpec};
use crate::manifest::Manifest;
use crate::parsed::Parsed;
use crate::rate_limit_policy::{Limit, RateLimitPolicySpec};

/// The highest total cost of the regular expressions of one object with rules.
const OBJECT_COST_MAX: u64 = 10 * mesh::model::PATTERN_COST_MAX;
/// The most steps of them together, because one request can be compared with all of them.
const OBJECT_STEPS_MAX: u64 = 4 * mesh::model::PATTERN_STEPS_MAX;

/// A field whose regular expression exceeds a limit.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CostlyPattern {
    /// The path of the field.
    pub path: String,
    /// Which limit it exceeds.
    pub message: &'static str,
}

impl CostlyPattern {
    /// How to make it cheaper.
    pub const HINT: &str = "use smaller repetition counts, or + and * instead of counts, `.` instead of a class of all \
                            characters, and no (?i) with large classes; or match a prefix instead";
}

const ONE: &str = "the regular expression is too costly to compile";
const ALL: &str = "together with the earlier ones of this object, the regular expression is too costly to compile";
const ONE_SLOW: &str = "the regular expression is too costly to match";
const ALL_SLOW: &str = "together with the earlier ones of this object, the regular expression is too costly to match";
const IN_EXPRESSION: &str = "the regular expression is too costly to compile or to match";

/// The first field of an object that exceeds the limit of one regular expression, or of all of the object's together.
pub fn costly_pattern(manifest: &Manifest) -> Option<CostlyPattern> {
    let mut budget = Budget::default();
    match manifest {
        Manifest::VirtualService(object) => budget.virtual_service(&object.spec).err(),
        Manifest::RateLimitPolicy(object) => budget.rate_limit_policy(&object.spec).err(),
        Manifest::HttpRoute(object) => budget.http_route(&object.spec.rules).err(),
        Manifest::GrpcRoute(object) => budget.grpc_route(&object.spec.rules).err(),
        Manifest::Telemetry(object) => telemetry(&object.spec).err(),
        _ => None,
    }
}

impl VirtualServiceSpec {
    /// The positions of the HTTP rules without whose expressions the others stay within the limits.
    pub fn costly_rules(&self) -> Vec<usize> {
        over_budget(&self.http, Budget::route)
    }
}

impl RateLimitPolicySpec {
    /// Like [`VirtualServiceSpec::costly_rules`].
    pub fn costly_limits(&self) -> Vec<usize> {
        over_budget(&self.limits, Budget::limit)
    }
}

fn over_budget<T>(rules: &[T], charge: fn(&mut Budget, usize, &T) -> Checked) -> Vec<usize> {
    let mut budget = Budget::default();
    let mut costly = Vec::new();
    for (position, rule) in rules.iter().enumerate() {
        let before = budget.used;
        if charge(&mut budget, position, rule).is_err() {
            budget.used = before;
            costly.push(position);
        }
    }
    costly
}

fn is_expression(kind: Option<&str>) -> bool {
    kind == Some("RegularExpression")
}

type Checked = Result<(), CostlyPattern>;

#[derive(Default)]
struct Budget {
    used: PatternCost,
}

impl Budget {
    fn virtual_service(&mut self, spec: &VirtualServiceSpec) -> Checked {
        spec.http.iter().enumerate().try_for_each(|(rule, it)| self.route(rule, it))
    }

    fn route(&mut self, rule: usize, route: &HttpRoute) -> Checked {
        for (index, it) in route.matches.iter().enumerate() {
            let fields =
                [("uri", &it.uri), ("scheme", &it.scheme), ("method", &it.method), ("authority", &it.authority)];
            let maps = [&it.headers, &it.without_headers, &it.query_params];
            self.conditions(&fields, maps, || format!("spec.http[{rule}].match[{index}]"))?;
        }
        if let Some(rewrite) = route.rewrite.as_ref().and_then(|rewrite| rewrite.uri_regex_rewrite.as_ref()) {
            let cost = rewrite.pattern.get().map_err(Clone::clone).and_then(Pattern::rewrite_cost);
            self.add(cost, || format!("spec.http[{rule}].rewrite.uriRegexRewrite.match"))?;
        }
        for (index, origin) in route.cors_policy.iter().flat_map(|cors| &cors.allow_origins).enumerate() {
            let path = || format!("spec.http[{rule}].corsPolicy.allowOrigins[{index}].regex");
            self.charge(origin.regex.as_ref(), path)?;
        }
        Ok(())
    }

    fn rate_limit_policy(&mut self, spec: &RateLimitPolicySpec) -> Checked {
        spec.limits.iter().enumerate().try_for_each(|(rule, it)| self.limit(rule, it))
    }

    fn limit(&mut self, rule: usize, limit: &Limit) -> Checked {
        for (index, it) in limit.matches.iter().enumerate() {
            let fields = [("uri", &it.uri), ("method", &it.method), ("authority", &it.authority)];
            let maps = [&it.headers, &it.without_headers, &it.query_params];
            self.conditions(&fields, maps, || format!("spec.limits[{rule}].match[{index}]"))?;
        }
        Ok(())
    }

    fn http_route(&mut self, rules: &[HttpRouteRule]) -> Checked {
        for (rule, written) in rules.iter().enumerate() {
            for (index, it) in written.matches.iter().enumerate() {
                let path = || format!("spec.rules[{rule}].matches[{index}]");
                let of_path = it.path.as_ref().filter(|path| is_expression(path.kind.as_deref()));
                self.charge_text(of_path.and_then(|path| path.value.as_ref()), path)?;
                self.values(it.headers.iter().chain(&it.query_params), path)?;
            }
        }
        Ok(())
    }

    fn grpc_route(&mut self, rules: &[GrpcRouteRule]) -> Checked {
        for (rule, written) in rules.iter().enumerate() {
            for (index, it) in written.matches.iter().enumerate() {
                let path = || format!("spec.rules[{rule}].matches[{index}]");
                if let Some(method) = it.method.as_ref().filter(|method| is_expression(method.kind.as_deref())) {
                    self.charge_text(method.service.as_ref(), path)?;
                    self.charge_text(method.method.as_ref(), path)?;
                }
                self.values(it.headers.iter(), path)?;
            }
        }
        Ok(())
    }

    fn values<'a>(&mut self, values: impl Iterator<Item = &'a ValueMatch>, path: impl Fn() -> String) -> Checked {
        values
            .filter(|it| is_expression(it.kind.as_deref()))
            .try_for_each(|it| self.charge_text(Some(&it.value), &path))
    }

    fn conditions(
        &mut self,
        fields: &[(&str, &Option<StringMatch>)],
        maps: [&BTreeMap<String, StringMatch>; 3],
        path: impl Fn() -> String,
    ) -> Checked {
        for (field, value) in fields {
            self.charge(value.as_ref().and_then(|it| it.regex.as_ref()), || format!("{}.{field}.regex", path()))?;
        }
        for (field, map) in ["headers", "withoutHeaders", "queryParams"].into_iter().zip(maps) {
            for (name, value) in map {
                self.charge(value.regex.as_ref(), || format!("{}.{field}[{name:?}].regex", path()))?;
            }
        }
        Ok(())
    }

    /// In the Gateway API, another field says whether a text is a regular expression.
    fn charge_text(&mut self, source: Option<&String>, path: impl FnOnce() -> String) -> Checked {
        self.charge(source.map(Parsed::new).as_ref(), path)
    }

    fn charge(&mut self, source: Option<&Parsed<Pattern>>, path: impl FnOnce() -> String) -> Checked {
        source.map_or(Ok(()), |source| self.add(source.get().map(Pattern::cost).map_err(Clone::clone), path))
    }

    fn add(&mut self, cost: Result<PatternCost, PatternError>, path: impl FnOnce() -> String) -> Checked {
        if let Ok(cost) = &cost {
            self.used.states += cost.states;
            self.used.steps += cost.steps;
        }
        let message = match cost {
            Err(error) if error.is_too_slow() => ONE_SLOW,
            Err(error) if error.is_too_costly() => ONE,
            _ if self.used.states > OBJECT_COST_MAX => ALL,
            _ if self.used.steps > OBJECT_STEPS_MAX => ALL_SLOW,
            _ => return Ok(()),
        };
        Err(CostlyPattern { path: path(), message })
    }
}

/// The number of a namespace's regular expressions in Telemetry objects is limited when they are compiled.
fn telemetry(spec: &TelemetrySpec) -> Checked {
    let check = |expression: &str, path: &dyn Fn() -> String| match Expression::has_costly_pattern(expression) {
        true => Err(CostlyPattern { path: path(), message: IN_EXPRESSION }),
        false => Ok(()),
    };
    for (rule, tracing) in spec.tracing.iter().enumerate() {
        for (name, tag) in &tracing.custom_tags {
            let Some(formatter) = &tag.formatter else { continue };
            check(&formatter.value, &|| format!("spec.tracing[{rule}].customTags[{name:?}].formatter.value"))?;
        }
    }
    for (rule, metrics) in spec.metrics.iter().enumerate() {
        for (index, it) in metrics.overrides.iter().enumerate() {
            for (name, tag) in &it.tag_overrides {
                check(&tag.value, &|| format!("spec.metrics[{rule}].overrides[{index}].tagOverrides[{name:?}].value"))?;
            }
        }
    }
    for (rule, logging) in spec.access_logging.iter().enumerate() {
        let Some(filter) = &logging.filter else { continue };
        check(&filter.expression, &|| format!("spec.accessLogging[{rule}].filter.expression"))?;
    }
    Ok(())
}
