//! `fault` and `mirrors`.

use federation_crds::OptionalField as _;
use federation_crds::istio::virtual_service as crd;
use mesh::model::{AbortFault, AbortStatus, DelayFault, FaultInjection, FractionalPercent, Mirror};

use crate::compile::istio::traffic::destination::{RuleContext, destination};
use crate::compile::istio::traffic::objects::Notes;
use crate::finding::codes;

/// Compiles faults. Without a percentage none is injected, as in Istio.
pub(super) fn fault(spec: &crd::HttpFault, path: &str, notes: &mut Notes<'_>) -> FaultInjection {
    FaultInjection {
        delay: spec.delay.as_ref().and_then(|found| delay(found, &format!("{path}.delay"), notes)),
        abort: spec.abort.as_ref().and_then(|found| abort(found, &format!("{path}.abort"), notes)),
    }
}

fn delay(spec: &crd::FaultDelay, path: &str, notes: &mut Notes<'_>) -> Option<DelayFault> {
    if spec.percent.is_some() {
        notes.add(codes::DEPRECATED, format!("{path}.percent"), "is deprecated", "use percentage: {value: …} instead");
    }
    let delay = spec.fixed_delay.value()?;
    #[expect(clippy::cast_precision_loss, reason = "0 to 100")]
    let percent = spec.percentage.as_ref().map(|it| it.value).or(spec.percent.map(|percent| percent as f64));
    Some(DelayFault { share: share(percent, path, notes)?, delay })
}

fn abort(spec: &crd::FaultAbort, path: &str, notes: &mut Notes<'_>) -> Option<AbortFault> {
    let http = spec.http_status.and_then(|status| u16::try_from(status).ok()).map(AbortStatus::Http);
    let Some(with) = http.or(spec.grpc_status.value()) else {
        notes.add(codes::WITHOUT_EFFECT, path, "specifies no status", "add httpStatus or grpcStatus");
        return None;
    };
    Some(AbortFault { share: share(spec.percentage.as_ref().map(|it| it.value), path, notes)?, with })
}

fn share(percent: Option<f64>, path: &str, notes: &mut Notes<'_>) -> Option<FractionalPercent> {
    let Some(percent) = percent else {
        let hint = "add percentage: {value: 100} to inject the fault into every request";
        notes.add(
            codes::WITHOUT_EFFECT,
            format!("{path}.percentage"),
            "is not set, so the fault is never injected",
            hint,
        );
        return None;
    };
    FractionalPercent::of_percent(percent)
}

/// `mirrors`, or `mirror` with its percentage; 100 % by default.
pub(super) fn mirrors(route: &crd::HttpRoute, path: &str, scope: &mut RuleContext<'_, '_>) -> Vec<Mirror> {
    let mut mirrors = Vec::new();
    if let Some(found) = &route.mirror {
        let old = route.mirror_percent.or(route.mirror_percent_snake);
        if old.is_some() {
            let path = format!("{path}.mirrorPercent");
            scope.notes.add(codes::DEPRECATED, path, "is deprecated", "use mirrorPercentage: {value: …} instead");
        }
        #[expect(clippy::cast_precision_loss, reason = "0 to 100")]
        let percent = route.mirror_percentage.as_ref().map(|it| it.value).or(old.map(|percent| percent as f64));
        mirrors.extend(mirror(found, percent, &format!("{path}.mirror"), scope));
    }
    for (index, found) in route.mirrors.iter().enumerate() {
        let path = format!("{path}.mirrors[{index}]");
        let Some(target) = &found.destination else { continue };
        mirrors.extend(mirror(target, found.percentage.as_ref().map(|it| it.value), &path, scope));
    }
    mirrors
}

fn mirror(
    target: &crd::Destination,
    percent: Option<f64>,
    path: &str,
    scope: &mut RuleContext<'_, '_>,
) -> Option<Mirror> {
    let share = FractionalPercent::of_percent(percent.unwrap_or(100.0)).filter(|share| share.percent() > 0.0)?;
    Some(Mirror { destination: destination(target, path, scope)?, keeps_authority: false, share })
}
