//! Bounds the work of compiling the regular expressions of one object, which every proxy that uses the object does.

use std::collections::BTreeMap;

use mesh::model::{Expression, Pattern};

use crate::istio::telemetry::TelemetrySpec;
use crate::istio::virtual_service::{StringMatch, VirtualServiceSpec};
use crate::manifest::Manifest;
use crate::rate_limit_policy::RateLimitPolicySpec;

/// The highest total cost of the regular expressions of one VirtualService or RateLimitPolicy.
const OBJECT_COST_MAX: u64 = 10 * mesh::model::PATTERN_COST_MAX;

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
    pub const HINT: &str = "use smaller repetition counts, `.` instead of a class of all characters, and no (?i) with \
                            large classes; or match a prefix instead";
}

const ONE: &str = "the regular expression is too costly to compile";
const ALL: &str = "together with the earlier ones of this object, the regular expression is too costly to compile";

/// The first field of an object that exceeds the limit of one regular expression, or of all of the object's together.
pub fn costly_pattern(manifest: &Manifest) -> Option<CostlyPattern> {
    let mut budget = Budget { used: 0 };
    match manifest {
        Manifest::VirtualService(object) => budget.virtual_service(&object.spec).err(),
        Manifest::RateLimitPolicy(object) => budget.rate_limit_policy(&object.spec).err(),
        Manifest::Telemetry(object) => telemetry(&object.spec).err(),
        _ => None,
    }
}

type Checked = Result<(), CostlyPattern>;

struct Budget {
    used: u64,
}

impl Budget {
    fn virtual_service(&mut self, spec: &VirtualServiceSpec) -> Checked {
        for (rule, route) in spec.http.iter().enumerate() {
            for (index, it) in route.matches.iter().enumerate() {
                let fields =
                    [("uri", &it.uri), ("scheme", &it.scheme), ("method", &it.method), ("authority", &it.authority)];
                let maps = [&it.headers, &it.without_headers, &it.query_params];
                self.conditions(&fields, maps, || format!("spec.http[{rule}].match[{index}]"))?;
            }
            if let Some(rewrite) = route.rewrite.as_ref().and_then(|rewrite| rewrite.uri_regex_rewrite.as_ref()) {
                self.charge(Some(&rewrite.pattern), || format!("spec.http[{rule}].rewrite.uriRegexRewrite.match"))?;
            }
            for (index, origin) in route.cors_policy.iter().flat_map(|cors| &cors.allow_origins).enumerate() {
                let path = || format!("spec.http[{rule}].corsPolicy.allowOrigins[{index}].regex");
                self.charge(origin.regex.as_ref(), path)?;
            }
        }
        Ok(())
    }

    fn rate_limit_policy(&mut self, spec: &RateLimitPolicySpec) -> Checked {
        for (rule, limit) in spec.limits.iter().enumerate() {
            for (index, it) in limit.matches.iter().enumerate() {
                let fields = [("uri", &it.uri), ("method", &it.method), ("authority", &it.authority)];
                let maps = [&it.headers, &it.without_headers, &it.query_params];
                self.conditions(&fields, maps, || format!("spec.limits[{rule}].match[{index}]"))?;
            }
        }
        Ok(())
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

    fn charge(&mut self, source: Option<&String>, path: impl FnOnce() -> String) -> Checked {
        match source.map(|source| Pattern::new(source.as_str())) {
            Some(Ok(pattern)) => self.used += pattern.cost(),
            Some(Err(error)) if error.is_too_costly() => return Err(CostlyPattern { path: path(), message: ONE }),
            _ => {}
        }
        if self.used > OBJECT_COST_MAX { Err(CostlyPattern { path: path(), message: ALL }) } else { Ok(()) }
    }
}

/// The number of a namespace's regular expressions in Telemetry objects is limited when they are compiled.
fn telemetry(spec: &TelemetrySpec) -> Checked {
    let check = |expression: &str, path: &dyn Fn() -> String| match Expression::has_costly_pattern(expression) {
        true => Err(CostlyPattern { path: path(), message: ONE }),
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
