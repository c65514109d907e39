use super::*;

const SECOND: Duration = Duration::from_secs(1);

/// A mesh in which every name is a member, except `gone`.
struct Mesh {
    joined_at_ms: u64,
}

const MESH: Mesh = Mesh { joined_at_ms: 1 };

impl Roster for Mesh {
    fn joined_at_ms(&self, cluster: &ClusterName) -> Option<u64> {
        (cluster.as_str() != "gone").then_some(self.joined_at_ms)
    }

    fn is_peer(&self, cluster: &ClusterName, peer: &str) -> bool {
        peer != "gone" && peer != cluster.as_str()
    }
}

fn east() -> ClusterName {
    ClusterName::new("east").unwrap()
}

fn report(agent: u64, unreachable: &str) -> pb::SummaryReport {
    let unreachable = unreachable.split(' ').map(str::to_owned).collect();
    let content = pb::MemberSummary { unreachable, ..Default::default() };
    pb::SummaryReport { agent, digest: summary::digest(&content), content: Some(content) }
}

fn confirmation(agent: u64, unreachable: &str) -> pb::SummaryReport {
    pb::SummaryReport { content: None, ..report(agent, unreachable) }
}

fn unreachable(summaries: &mut Summaries, now: Instant) -> Vec<String> {
    summaries.list(&MESH, now).into_iter().flat_map(|it| it.summary.unwrap().unreachable).collect()
}

#[test]
fn a_summary_lives_while_its_digest_is_confirmed() {
    let mut summaries = Summaries::default();
    let start = Instant::now();
    assert_eq!(summaries.handle_report(&east(), confirmation(0, "west"), &MESH, start), Receipt::Unknown);
    assert_eq!(summaries.handle_report(&east(), report(0, "west"), &MESH, start), Receipt::Complete);

    let later = start + 60 * SECOND;
    assert_eq!(summaries.handle_report(&east(), confirmation(0, "west"), &MESH, later), Receipt::Complete);
    assert_eq!(summaries.list(&MESH, later + 89 * SECOND)[0].age_ms, 89_000);

    let last = later + 89 * SECOND;
    assert_eq!(summaries.handle_report(&east(), confirmation(0, "north"), &MESH, last), Receipt::Unknown);
    assert!(summaries.list(&MESH, later + LIFETIME).is_empty());
}

#[test]
fn a_member_that_sends_too_often_waits_whatever_agents_it_claims() {
    let mut summaries = Summaries::default();
    let now = Instant::now();
    let mut send = |agent, now| summaries.handle_report(&east(), report(agent, "west"), &MESH, now);

    let stored = (0..100).filter(|agent| send(*agent, now) == Receipt::Complete).count();
    assert_eq!(stored, BURST as usize);
    assert_eq!([100, 101].map(|agent| send(agent, now + INTERVAL)), [Receipt::Complete, Receipt::TooFrequent]);
    assert_eq!(summaries.copies(&MESH, now + INTERVAL).len(), AGENTS_MAX);
}

#[test]
fn an_agent_that_has_fallen_silent_stops_counting() {
    let mut summaries = Summaries::default();
    let start = Instant::now();
    summaries.handle_report(&east(), report(1, "west"), &MESH, start);

    for (seconds, expected) in [(30, &["north", "west"][..]), (40, &["north"])] {
        let now = start + seconds * SECOND;
        summaries.handle_report(&east(), report(2, "north"), &MESH, now);
        assert_eq!(unreachable(&mut summaries, now), expected);
    }
}

#[test]
fn a_summary_names_only_peers_and_is_asked_for_again_if_it_named_others() {
    let mut summaries = Summaries::default();
    let now = Instant::now();
    assert_eq!(summaries.handle_report(&east(), report(0, "east gone west"), &MESH, now), Receipt::Complete);

    assert_eq!(unreachable(&mut summaries, now), ["west"]);
    assert_eq!(summaries.handle_report(&east(), confirmation(0, "east gone west"), &MESH, now), Receipt::Unknown);
}

#[test]
fn a_new_member_does_not_inherit_the_summary_of_its_name() {
    let mut summaries = Summaries::default();
    let now = Instant::now();
    summaries.handle_report(&east(), report(0, "west"), &MESH, now);
    let copies = summaries.copies(&MESH, now);

    let rejoined = Mesh { joined_at_ms: 2 };
    summaries.handle_copies(copies, &rejoined, now);
    assert!(summaries.list(&rejoined, now).is_empty());
}

#[test]
fn nodes_take_the_newer_summary_and_do_not_keep_it_alive_for_each_other() {
    let mut first = Summaries::default();
    let mut second = Summaries::default();
    let start = Instant::now();
    second.handle_report(&east(), report(0, "north"), &MESH, start);
    first.handle_report(&east(), report(0, "west"), &MESH, start + SECOND);

    for seconds in 2..=91 {
        let now = start + seconds * SECOND;
        first.handle_copies(second.copies(&MESH, now), &MESH, now);
        second.handle_copies(first.copies(&MESH, now), &MESH, now);
        let expected = if seconds < 91 { &["west"][..] } else { &[] };
        assert_eq!([unreachable(&mut first, now), unreachable(&mut second, now)], [expected; 2], "{seconds} s");
    }
}

#[test]
fn an_answer_stays_small_if_all_members_send_large_summaries() {
    let mut summaries = Summaries::default();
    let now = Instant::now();
    let large = report(0, &Vec::from_iter((0..1000).map(|number| format!("site-{number:055}"))).join(" "));
    for number in 0..150 {
        summaries.handle_report(&ClusterName::new(format!("c{number}")).unwrap(), large.clone(), &MESH, now);
    }

    let listed = Vec::from_iter(summaries.list(&MESH, now).into_iter().flat_map(|it| it.summary));
    assert!(listed.iter().map(|it| it.encoded_len()).sum::<usize>() <= ANSWER_BYTES);
    assert!(listed.len() == 150 && listed.iter().all(|it| it.omitted_peers > 0));
    assert!(summaries.copies(&MESH, now).into_iter().all(|it| it.report.unwrap().digest == 0));
}
