//! A client that writes consecutive numbers for the whole test.

use std::collections::BTreeSet;
use std::time::Duration;

use multicluster_tests::{ExternalServer, eventually, step};

use super::database::Database;

/// Number of consecutive successful writes that is enough to reach every shard, partition or coordinator.
const IN_A_ROW: usize = 30;
const RECOVERY_TIMEOUT: Duration = Duration::from_secs(180);

pub(super) struct Writer {
    client: ExternalServer,
    /// The number of writes that earlier steps of the test have reported.
    reported: usize,
}

impl Writer {
    pub(super) fn start(database: &Database<'_>) -> Self {
        Self { client: database.spawn_client("write"), reported: 0 }
    }

    /// Waits until new writes succeed steadily, and checks that the database has every write that it ever acknowledged.
    /// Returns the writes that failed since the previous call.
    pub(super) async fn assert_recovers_without_loss(&mut self, database: &Database<'_>) -> Vec<String> {
        let earlier = self.writes().len();
        let writes = eventually("writes succeed steadily", RECOVERY_TIMEOUT, async || {
            let writes = self.writes();
            let in_a_row = writes[earlier..].iter().rev().take_while(|write| write.is_ok()).count();
            if in_a_row >= IN_A_ROW { Ok(writes) } else { Err(self.client.log()) }
        })
        .await;

        let stored = database.run_client("read").await;
        let stored = BTreeSet::from_iter(stored.split_whitespace());
        let lost = Vec::from_iter(writes.iter().flatten().filter(|number| !stored.contains(number.as_str())));
        assert!(lost.is_empty(), "acknowledged writes are lost: {lost:?}");

        let recent = &writes[std::mem::replace(&mut self.reported, writes.len())..];
        let failures = Vec::from_iter(recent.iter().filter_map(|write| write.clone().err()));
        step(&format!("{} of {} writes failed, and no acknowledged write is lost", failures.len(), recent.len()));
        failures
    }

    /// Returns the result of each write so far: its number if it was acknowledged, or else the line that reports its
    /// failure.
    fn writes(&self) -> Vec<Result<String, String>> {
        let log = self.client.log();
        let complete_lines = log.split_inclusive('\n').filter_map(|line| line.strip_suffix('\n'));
        let parse = |line: &str| match line.split_once(' ')? {
            ("ok", number) => Some(Ok(number.to_owned())),
            ("failed", _) => Some(Err(line.to_owned())),
            _ => None,
        };
        complete_lines.filter_map(parse).collect()
    }
}
