//! `fleet logs`.

use std::io::{Read, Seek, SeekFrom};
use std::time::Duration;

use anyhow::Result;
use fleet::Fleet;
use hint::Hint;

use crate::output;

/// Interval between polls of a growing log.
const POLL_INTERVAL: Duration = Duration::from_millis(200);

pub(super) async fn run(fleet: &Fleet, process: &str, follow: bool) -> Result<u8> {
    let process = fleet.process(process)?;
    let path = fleet.layout.log(&process.name);
    let mut log = std::fs::File::open(&path).map_err(|_| {
        Hint::error(format!("{} has no log output yet", process.name), format!("its log will be {}", path.display()))
    })?;
    loop {
        let mut piece = Vec::new();
        // In chunks, so that a log of any size can be printed.
        (&mut log).take(1024 * 1024).read_to_end(&mut piece)?;
        if piece.is_empty() {
            if !follow {
                return Ok(0);
            }
            // A truncated log is read from its start.
            if log.stream_position()? > log.metadata()?.len() {
                log.seek(SeekFrom::Start(0))?;
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        output::bytes(&piece)?;
    }
}
