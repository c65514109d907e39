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

/// Compares the answers, and fails if fewer than this percentage of the requests can be decided.
fn replay(paths: &[PathBuf], min_percent: usize) {
    let kept = Kept::read();
    let mut differences = Vec::new();
    let mut total = 0;
    let mut decided = 0;
    for (name, situation) in paths.iter().flat_map(|path| situations(path)) {
        let cluster = Cluster::with(&situation.objects);
        for (request, number) in situation.requests.iter().zip(1..) {
            total += 1;
            let Some(mut answer) = journey::answer(&cluster, request) else { continue };
            decided += 1;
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
    let topics = ["destination-rules", "mtls", "service", "sidecars", "virtual-services"];
    replay(&Vec::from_iter(topics.into_iter().flat_map(recordings)), 80);
}

#[test]
fn generated_situations_have_istios_answers() {
    let fresh = std::env::var_os("ISTHMUS_RECORDING").map(|path| vec![path.into()]);
    replay(&fresh.unwrap_or_else(|| recordings("generated")), 90);
}
