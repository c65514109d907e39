//! Lets the management namespace read the debug pages of a fleet with `ground: netns`.
//!
//! `listen.debug_from` is set whenever a process starts, because a fleet's files outlive its programs: each process can be
//! upgraded or downgraded on its own.

use std::path::Path;
use std::process::{Command, Stdio};

use anyhow::{Context, Result};
use serde_json::{Map, Value, json};

use crate::config::write_yaml;
use crate::network::NODE_ADDRESS;

const KEY: &str = "debug_from";
/// The versions that reject the key. Their debug pages answer every client.
const VERSIONS_WITHOUT_KEY: &str = "0.6.";

/// Brings the key in a configuration file into line with the program that is about to read the file.
pub(super) fn prepare(program: &Path, config: &Path) -> Result<()> {
    let version = Command::new(program).arg("--version").stdin(Stdio::null()).output();
    let version = version.with_context(|| format!("cannot start {}", program.display()))?;

    // The process reports a file that it cannot read, with the field and a hint.
    let read = text_file::read(config).ok().and_then(|text| serde_saphyr::from_str::<Value>(&text).ok());
    let Some(mut file) = read else { return Ok(()) };
    let Some(listen) = file.get_mut("listen").and_then(Value::as_object_mut) else { return Ok(()) };

    let before = listen.clone();
    set_key(listen, &String::from_utf8_lossy(&version.stdout));
    if *listen == before { Ok(()) } else { write_yaml(config, &file) }
}

/// Edits the section `listen` for a program that prints `version`, such as `isthmus-agent 0.7.0`.
fn set_key(listen: &mut Map<String, Value>, version: &str) {
    if version.split_whitespace().nth(1).is_some_and(|number| number.starts_with(VERSIONS_WITHOUT_KEY)) {
        listen.remove(KEY);
    } else {
        listen.entry(KEY).or_insert_with(|| json!([NODE_ADDRESS]));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_key_follows_an_upgrade_and_a_downgrade() {
        let mut listen = Map::new();

        set_key(&mut listen, "isthmus-sidecar 0.7.0 (optimised build)\n");
        assert_eq!(listen[KEY], json!(["100.127.0.1"]));

        set_key(&mut listen, "isthmus-sidecar 0.6.0\n");
        assert_eq!(listen, Map::new());
    }
}
