//! Backups that hubs of each feature level wrote stay readable, and no damage goes unnoticed. The files never change.

use std::process::{Command, Output};

use hub_state::backup::{Backup, BackupError};
use identity::sha256;
use serde_json::{Value, json};

const LEVEL_1: &[u8] = include_bytes!("../backups/level-1.backup");
const LEVEL_2: &[u8] = include_bytes!("../backups/level-2.backup");

#[test]
fn stored_backups_are_read_and_written_alike() {
    for (level, file) in [(1, LEVEL_1), (2, LEVEL_2)] {
        let printed: Value = serde_json::from_slice(&hubctl("verify", file).stdout).unwrap();
        assert_eq!(printed["featureLevel"], level);
        assert_eq!(printed["historyId"].is_string(), level > 1);
        assert_eq!(printed["clusters"], json!(["east", "west"]));
        assert_eq!(printed["nodes"][2]["role"], "voter");
        assert!(Backup::decode(file, sha256).unwrap().encode(sha256) == file, "level {level}");
    }
}

#[test]
fn every_truncation_and_every_changed_byte_is_noticed() {
    for at in 0..LEVEL_2.len() {
        assert_eq!(Backup::decode(&LEVEL_2[..at], sha256), Err(BackupError::Truncated(at)));
        assert!(Backup::decode(&flipped(at), sha256).is_err(), "byte {at}");
    }
}

#[test]
fn verify_and_restore_say_what_is_wrong() {
    let cases = [
        (Vec::new(), "truncated after 0 bytes"),
        (LEVEL_2[..1000].to_vec(), "truncated after 1000 bytes"),
        (flipped(1000), "checksum does not match"),
        ([LEVEL_2, b"\n"].concat(), "checksum does not match"),
        (b"node_id: 1\n".to_vec(), "not a backup"),
        (with_checksum(flipped(11)), "it has version 3"),
        (with_checksum(with_unknown_row()), "its state does not load"),
    ];
    for (file, why) in cases {
        for command in ["verify", "restore"] {
            let output = hubctl(command, &file);
            let error = String::from_utf8_lossy(&output.stderr);
            assert!(output.status.code() == Some(1) && error.contains(why), "{command}, {why}: {error}");
        }
    }
}

fn flipped(at: usize) -> Vec<u8> {
    let mut file = LEVEL_2.to_vec();
    file[at] ^= 2;
    file
}

fn with_unknown_row() -> Vec<u8> {
    flipped(LEVEL_2.windows(7).position(|key| key == b"rcwest\0").unwrap())
}

fn with_checksum(mut file: Vec<u8>) -> Vec<u8> {
    file.truncate(file.len() - 32);
    file.extend(sha256(&file));
    file
}

/// With no hub and no fleet to find.
fn hubctl(command: &str, file: &[u8]) -> Output {
    let directory = tempfile::tempdir().unwrap();
    std::fs::write(directory.path().join("file"), file).unwrap();
    let mut hubctl = Command::new(env!("CARGO_BIN_EXE_hubctl"));
    hubctl.env_clear().env("ISTHMUS_FLEETS", directory.path()).current_dir(&directory);
    hubctl.args(["hub", command, "file", "-o", "json"]).output().unwrap()
}
