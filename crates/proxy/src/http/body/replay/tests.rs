//! Repeated attempts, copies and timeouts.

use http_body_util::BodyExt;

use super::super::full;
use super::*;

#[tokio::test]
async fn a_small_body_is_sent_again_and_the_first_copy_is_void() {
    let replay = Replay::new(full("hello"));
    let mut first = replay.attempt().unwrap();
    assert_eq!(first.frame().await.unwrap().unwrap().into_data().unwrap(), "hello");
    let second = replay.attempt().unwrap();
    assert!(matches!(first.frame().await, Some(Err(BodyError::Superseded))));
    assert_eq!(second.collect().await.unwrap().to_bytes(), "hello");
    assert!(replay.is_replayable());
    replay.mark_response_started();
    assert!(replay.attempt().is_none());
}

#[tokio::test]
async fn a_copy_is_the_whole_body_even_of_an_answered_request_or_nothing() {
    for (length, expected) in [(0, Some(0)), (5, Some(5)), (REPLAY_MAX + 1, None)] {
        let replay = Replay::new(full(vec![7; length]));
        let copy = replay.copy();
        let body = replay.attempt().unwrap();
        replay.mark_response_started();
        body.collect().await.unwrap();
        assert_eq!(copy.await.unwrap().map(|bytes| bytes.len()), expected, "{length} bytes");
    }
}

#[tokio::test]
async fn a_large_body_passes_once_and_is_not_kept() {
    let replay = Replay::new(full(vec![7; REPLAY_MAX + 1]));
    let body = replay.attempt().unwrap();
    assert!(replay.is_replayable());
    assert_eq!(body.collect().await.unwrap().to_bytes().len(), REPLAY_MAX + 1);
    assert!(!replay.is_replayable());
    assert!(replay.0.as_ref().unwrap().lock().kept.is_empty());
}

#[tokio::test]
async fn frames_without_bytes_are_not_kept_without_end() {
    let frames = vec![Bytes::new(); 2 * REPLAY_MAX / PART_COST];
    let frames = frames.into_iter().map(|data| Ok::<_, BodyError>(Frame::data(data)));
    let replay = Replay::new(http_body_util::StreamBody::new(tokio_stream::iter(frames)).boxed_unsync());
    let mut body = replay.attempt().unwrap();
    let mut most = 0;
    while body.frame().await.is_some() {
        most = most.max(replay.0.as_ref().unwrap().lock().kept.len());
    }
    assert!(most <= REPLAY_MAX / PART_COST && !replay.is_replayable(), "{most}");
}

#[tokio::test]
async fn what_was_kept_is_freed_as_it_passes_once_the_request_is_answered() {
    let replay = Replay::new(full("hello"));
    let mut first = replay.attempt().unwrap();
    first.frame().await;
    let mut second = replay.attempt().unwrap();
    replay.mark_response_started();
    assert_eq!(second.frame().await.unwrap().unwrap().into_data().unwrap(), "hello");
    assert!(replay.0.as_ref().unwrap().lock().kept.is_empty());
    assert!(second.frame().await.is_none());
}

const TIMEOUT: Duration = Duration::from_secs(3);

/// A body that ends in this way after ten seconds.
fn slow(end: Option<Result<HeaderMap, BodyError>>) -> Replay {
    let end = async {
        tokio::time::sleep(Duration::from_secs(10)).await;
        end
    };
    Replay::new(full("hello").with_trailers(end).map_frame(|frame| frame).boxed_unsync())
}

#[tokio::test(start_paused = true)]
async fn a_timeout_starts_at_the_end_of_the_upload_however_late_it_is_polled() {
    for end in [None, Some(Ok(HeaderMap::new()))] {
        let (replay, started) = (slow(end), Instant::now());
        let (expired, mut body) = (replay.timeout(Some(TIMEOUT)), replay.attempt().unwrap());
        while body.frame().await.is_some_and(|frame| frame.unwrap().is_data()) {}
        tokio::time::advance(Duration::from_secs(1)).await;
        expired.await;
        assert_eq!(started.elapsed().as_secs(), 13);
        replay.timeout(Some(TIMEOUT)).await;
        assert_eq!(started.elapsed().as_secs(), 16, "a later attempt has its whole time");
    }
}

#[tokio::test(start_paused = true)]
async fn a_timeout_runs_while_no_attempt_has_a_connection() {
    for length in [5, REPLAY_MAX + 1] {
        let replay = Replay::new(full(vec![7; length]));
        let body = replay.attempt().unwrap();
        tokio::time::timeout(2 * TIMEOUT, replay.timeout(Some(TIMEOUT))).await.unwrap();
        assert_eq!(body.collect().await.unwrap().to_bytes().len(), length);
    }
}

#[tokio::test(start_paused = true)]
async fn a_body_that_failed_before_the_connection_does_not_look_complete() {
    let replay = slow(Some(Err(BodyError::Base64)));
    let body = replay.attempt().unwrap();
    replay.timeout(Some(TIMEOUT)).await;
    assert!(!body.is_end_stream() && body.collect().await.is_err());
}
