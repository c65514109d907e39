//! A mistake in a restriction never grants access, and never affects another namespace.
//!
//! Each case writes valid restrictions into a directory source, damages one of them, and compares what the proxies
//! decide with what they decide for the intact version.

#![expect(clippy::panic, clippy::unwrap_used, reason = "helpers of a test fail the test by panicking")]

mod decisions;
mod mistakes;
mod restrictions;

use std::hash::{BuildHasher as _, RandomState};

use agent::source::Files;
use proptest::prelude::*;
use proptest::sample::{Index, select};
use proptest::test_runner::{RngSeed, TestRunner};
use serde_json::Value;

use decisions::{Allowed, allowed};
use mistakes::{mistakes, yaml};
use restrictions::{ROOT, narrower_policies, restrictions};

/// What the agent knew before the mistake.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum History {
    /// The file is new.
    None,
    /// The agent has read the intact file.
    Edited,
    /// The agent has read the intact file and the mistake, and then restarts.
    Restarted,
}

fn run<T: std::fmt::Debug>(cases: u32, strategy: impl Strategy<Value = T>, test: impl Fn(T)) {
    let number = |name| std::env::var(name).ok().map(|it| it.parse::<u64>().unwrap());
    let seed = number("ISTHMUS_SEED").unwrap_or_else(|| RandomState::new().hash_one(0));
    println!("REPRODUCE WITH: ISTHMUS_SEED={seed} cargo test --workspace --test damage");

    let config = ProptestConfig {
        cases: number("PROPTEST_CASES").map_or(cases, |it| it.try_into().unwrap()),
        rng_seed: RngSeed::Fixed(seed),
        max_shrink_iters: 200,
        failure_persistence: None,
        ..ProptestConfig::default()
    };
    let passes = |value| {
        test(value);
        Ok(())
    };
    TestRunner::new(config).run(&strategy, passes).unwrap_or_else(|failure| panic!("{failure}"));
}

/// Lets the source read the cluster, and these documents in one file.
fn read(mut files: Files, documents: &[String]) -> Files {
    let texts = [("cluster.yaml", decisions::cluster()), ("restrictions.yaml", documents.join("\n---\n"))];
    files.handle_scan(Ok(texts.map(|(name, text)| (name.to_owned(), text.into_bytes().into())).into()));
    files
}

fn has_error(files: &Files) -> bool {
    files.status().iter().any(|file| file.is_rejected)
}

fn assert_grants_nothing(intact: &Allowed, damaged: &Allowed, text: &str) {
    let granted = Vec::from_iter(damaged.difference(intact).take(3));
    assert!(granted.is_empty(), "{granted:?} is allowed by\n{text}");
}

fn assert_stays_in_its_namespace(intact: &Allowed, damaged: &Allowed, object: &Value, text: &str) {
    let own = object["metadata"]["namespace"].as_str().unwrap();
    let mut changed = intact.symmetric_difference(damaged);
    let foreign = changed.find(|request| own != ROOT && !request.namespaces.contains(&own));
    assert!(foreign.is_none(), "{foreign:?} is changed by\n{text}");
}

#[test]
fn a_damaged_restriction_grants_nothing_and_stays_in_its_namespace() {
    let histories = select(vec![History::None, History::None, History::Edited, History::Restarted]);
    run(300, (restrictions(), any::<Index>(), mistakes(), histories), |(objects, victim, mistake, history)| {
        let mut documents = Vec::from_iter(objects.iter().map(yaml));
        let valid = read(Files::default(), &documents);
        assert!(!has_error(&valid), "{:?}", valid.status());
        let intact = allowed(&valid);

        let victim = victim.index(objects.len());
        let damage = mistake.apply(&objects[victim]);
        documents[victim].clone_from(&damage.text);
        let mut files = read(if history == History::None { Files::default() } else { valid }, &documents);
        if history == History::Restarted {
            files = read(Files::restore(files.texts()), &documents);
        }
        assert!(has_error(&files), "the mistake is not reported:\n{}", damage.text);

        let damaged = allowed(&files);
        assert_stays_in_its_namespace(&intact, &damaged, &objects[victim], &damage.text);
        // A new object that names no namespace cannot close anything.
        if history != History::None || !damage.hides_namespace {
            assert_grants_nothing(&intact, &damaged, &damage.text);
        }
    });
}

#[test]
fn a_narrower_policy_about_something_else_lifts_no_restriction() {
    run(100, (restrictions(), narrower_policies()), |(objects, narrower)| {
        let mut documents = Vec::from_iter(objects.iter().map(yaml));
        let before = allowed(&read(Files::default(), &documents));

        documents.push(yaml(&narrower));
        let files = read(Files::default(), &documents);
        assert!(!has_error(&files), "{:?}", files.status());

        let after = allowed(&files);
        let text = documents.join("---\n");
        assert_grants_nothing(&before, &after, &text);
        assert_stays_in_its_namespace(&before, &after, &narrower, &text);
    });
}

/// Otherwise the properties could hold because the requests never meet a restriction.
#[test]
fn every_restriction_denies_some_request() {
    let open = allowed(&read(Files::default(), &[]));
    for object in restrictions::each() {
        let restricted = allowed(&read(Files::default(), &[yaml(&object)]));
        assert!(restricted.is_subset(&open) && restricted != open, "{object}");
    }
}
