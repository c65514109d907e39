//! Faults, mirrors and retries.

use mesh::model::AbortStatus;

use crate::error::{FieldErrors, ValidationError};
use crate::istio::GRPC_STATUSES;
use crate::istio::virtual_service::{FaultAbort, FaultDelay, HttpFault, HttpRetry, HttpRoute};
use crate::parsed::{Parsed, Syntax};
use crate::validate::{rules, traffic};

const RETRY_ON: [&str; 16] = [
    "5xx",
    "gateway-error",
    "reset",
    "reset-before-request",
    "connect-failure",
    "retriable-4xx",
    "refused-stream",
    "retriable-status-codes",
    "retriable-headers",
    "envoy-ratelimited",
    "http3-post-connect-failure",
    "cancelled",
    "deadline-exceeded",
    "internal",
    "resource-exhausted",
    "unavailable",
];

pub(super) fn check_fault(path: &str, fault: &Option<HttpFault>, errors: &mut FieldErrors) {
    let Some(fault) = fault else { return };
    if fault.delay.is_none() && fault.abort.is_none() {
        errors.add(path, "delay or abort is required", "add one of them, or remove fault");
    }
    if let Some(delay) = &fault.delay {
        check_delay(&format!("{path}.delay"), delay, errors);
    }
    if let Some(abort) = &fault.abort {
        check_abort(&format!("{path}.abort"), abort, errors);
    }
}

fn check_delay(path: &str, delay: &FaultDelay, errors: &mut FieldErrors) {
    errors.check_some(&format!("{path}.percentage.value"), &delay.percentage, traffic::percentage);
    let hint = "use an integer; for fractions of a percent, use percentage.value";
    errors.check(format!("{path}.percent"), rules::whole_percent(delay.percent, hint));
    errors.check_some(&format!("{path}.fixedDelay"), &delay.fixed_delay, traffic::duration);
    if delay.exponential_delay.is_some() {
        errors.add(format!("{path}.exponentialDelay"), "is not supported", "use fixedDelay instead");
    } else if delay.fixed_delay.is_none() {
        errors.add(format!("{path}.fixedDelay"), "is required", "add fixedDelay, such as 2s");
    }
}

fn check_abort(path: &str, abort: &FaultAbort, errors: &mut FieldErrors) {
    errors.check_some(&format!("{path}.percentage.value"), &abort.percentage, traffic::percentage);
    errors.check_some(&format!("{path}.httpStatus"), &abort.http_status, rules::response_status);
    errors.check_some(&format!("{path}.grpcStatus"), &abort.grpc_status, Parsed::validate);
    if abort.http2_error.is_some() {
        let hint = "use httpStatus or grpcStatus instead";
        errors.add(format!("{path}.http2Error"), "is not supported", hint);
    }
    if abort.http_status.is_some() && abort.grpc_status.is_some() {
        errors.add(
            path,
            "only one of httpStatus and grpcStatus may be set",
            "keep httpStatus for HTTP, or grpcStatus for gRPC",
        );
    }
}

/// A gRPC status by name.
impl Syntax for AbortStatus {
    type Error = ValidationError;

    fn from_text(text: &str) -> Result<Self, ValidationError> {
        let found = (0..).zip(GRPC_STATUSES).find_map(|(code, name)| (name == text).then_some(Self::Grpc(code)));
        let hint = || format!("use one of {}", GRPC_STATUSES.join(", "));
        found.ok_or_else(|| ValidationError::new(format!("unknown gRPC status {text:?}"), hint()))
    }
}

pub(super) fn check_mirrors(path: &str, route: &HttpRoute, errors: &mut FieldErrors) {
    if let Some(mirror) = &route.mirror {
        traffic::destination(&format!("{path}.mirror"), mirror, errors);
        if !route.mirrors.is_empty() {
            errors.add(format!("{path}.mirrors"), "cannot be set together with mirror", "move mirror into mirrors");
        }
    }
    let old = [("mirrorPercent", route.mirror_percent), ("mirror_percent", route.mirror_percent_snake)];
    for (field, percent) in old {
        let hint = "use an integer; for fractions of a percent, use mirrorPercentage.value";
        errors.check(format!("{path}.{field}"), rules::whole_percent(percent, hint));
    }
    errors.check_some(&format!("{path}.mirrorPercentage.value"), &route.mirror_percentage, traffic::percentage);
    for (index, mirror) in route.mirrors.iter().enumerate() {
        let path = format!("{path}.mirrors[{index}]");
        traffic::required_destination(&path, &mirror.destination, errors);
        errors.check_some(&format!("{path}.percentage.value"), &mirror.percentage, traffic::percentage);
    }
}

pub(super) fn check_retries(path: &str, retries: &Option<HttpRetry>, errors: &mut FieldErrors) {
    let Some(retries) = retries else { return };
    traffic::count(format!("{path}.attempts"), retries.attempts, errors);
    let more =
        retries.per_try_timeout.is_some() || !retries.retry_on.is_empty() || retries.retry_remote_localities.is_some();
    if retries.attempts == 0 && more {
        let hint = "set attempts to 1 or more, or remove the other fields";
        errors.add(format!("{path}.attempts"), "0 disables retries, so no other retry field may be set", hint);
    }
    errors.check_some(&format!("{path}.perTryTimeout"), &retries.per_try_timeout, traffic::duration);
    errors.check_some(&format!("{path}.backoff"), &retries.backoff, traffic::duration);
    if retries.retry_on.is_empty() {
        return;
    }
    for word in retries.retry_on.split(',') {
        let status = word.parse::<u16>().is_ok_and(is_status);
        if !status && !RETRY_ON.contains(&word) {
            let message = format!("unknown retry condition {word:?}");
            let hint = format!("use HTTP status codes or {}, separated by commas without spaces", RETRY_ON.join(", "));
            errors.add(format!("{path}.retryOn"), message, hint);
        }
    }
}

/// Status codes registered with IANA, as in Go's `http.StatusText`.
fn is_status(status: u16) -> bool {
    matches!(status, 100..=103 | 200..=208 | 226 | 300..=305 | 307 | 308 | 400..=418 | 421..=426 | 428 | 429 | 431 | 451
        | 500..=508 | 510 | 511)
}
