//! Replays the recorded answers of Istio against the compiler and the pure decisions.
//!
//! `multicluster-tests/istio-oracle` has the recordings, and replays all of them on a fleet. This test takes the requests
//! whose answer needs no socket, token or timer.

mod cluster;
mod files;
mod journey;

use std::path::PathBuf;

use cluster::Cluster;
use files::{Kept, recordings, situations};

/// No explanation excuses these differences.
fn lost_protection(request: &files::Request, isthmus: &files::Answer) -> Option<&'static str> {
    let has = |answer: &files::Answer, field: &str| answer.get(field).is_some_and(|value| !value.is_null());
    let is_encrypted = |answer| has(answer, "tls") || has(answer, "mtls");
    if !has(isthmus, "backends") {
        None
    } else if request.istio["status"] == 403 {
        Some("admitted, but Istio denies it")
    } else {
        let is_plain = !request.url.starts_with("https:") && !is_encrypted(isthmus);
        (is_plain && is_encrypted(&request.istio)).then_some("plain text, but Istio encrypts it")
    }
}

/// Compares the answers, and fails if fewer than this percentage of the requests can be decided.
fn replay(paths: &[PathBuf], min_percent: usize) {
    let kept = Kept::read();
    let mut differences = Vec::new();
    let mut compiler = None;
    let mut total = 0;
    let mut decided = 0;
    for (name, situation) in paths.iter().flat_map(|path| situations(path)) {
        let cluster = Cluster::with(&situation.objects, &mut compiler);
        for (request, number) in situation.requests.iter().zip(1..) {
            total += 1;
            let Some(mut answer) = journey::answer(&cluster, request) else { continue };
            decided += 1;
            if let Some(fault) = lost_protection(request, &answer) {
                differences.push(format!("{name} #{number} {} {}: {fault}", request.by, request.url));
            }
            if kept.has_other_outcome(&name, number) {
                answer.retain(|field, _| field == "status" || field == "backends");
            }
            let expected = kept.expected(&name, number, request);
            let expected = answer.keys().map(|key| (key.clone(), expected.get(key).cloned().unwrap_or_default()));
            let expected: files::Answer = expected.collect();
            if answer != expected {
                let [expected, answer] = [expected, answer].map(|it| serde_json::to_string(&it).unwrap());
                differences.push(format!("{name} #{number} {} {}: {expected} => {answer}", request.by, request.url));
            }
        }
    }
    println!("{decided} of {total} requests were decided");
    assert!(differences.is_empty(), "expected => Isthmus\n{}", differences.join("\n"));
    assert!(decided > 0 && decided * 100 >= total * min_percent);
}

#[test]
fn written_situations_have_istios_answers() {
    let topics = ["destination-rules", "mtls", "service", "sidecars", "teams", "virtual-services"];
    replay(&Vec::from_iter(topics.into_iter().flat_map(recordings)), 80);
}

#[test]
fn generated_situations_have_istios_answers() {
    let fresh = std::env::var_os("ISTHMUS_RECORDING").map(|path| vec![path.into()]);
    replay(&fresh.unwrap_or_else(|| recordings("generated")), 90);
}
