//! Every file that a user may save is decoded by `crates/text-file`.

use crate::sources;

/// The calls that return the content of a file without decoding it as `text_file` does.
const RAW_READS: [&str; 3] = ["fs::read_to_string(", "fs::read(", "io::stdin()"];

/// The sources that may make such calls, by the start of their path.
const EXCEPTIONS: &[&str] = &[
    "crates/text-file/",
    // The bytes go to `text_file`, directly or through `federation_crds::decode`, `identity::versioned` or `pem_blocks`.
    "agent/src/source/directory.rs",
    "agent/src/state.rs",
    "crates/fleet/src/handle.rs",
    "crates/identity/src/ca/provided.rs",
    "crates/identity/src/revocation_list.rs",
    "crates/identity/src/versioned.rs",
    "crates/machine/src/manifests.rs",
    "crates/proxy/src/tls/material.rs",
    "hubctl/src/commands/cluster_backup.rs",
    "hubctl/src/commands/join/from_backup.rs",
    "hubctl/src/commands/machine/credential.rs",
    "hubctl/src/kubernetes/kubeconfig/credentials.rs",
    "hubctl/src/manifests.rs",
    // Binary formats, and bytes that are only copied or hashed.
    "agent/src/kubernetes/state.rs",
    "crates/discovery/src/client/",
    "gateway/src/tunnel/quic.rs",
    "hub/src/restore.rs",
    "hub/src/storage/",
    "hubctl/src/backup_file.rs",
    "hubctl/src/commands/dashboard/assets.rs",
    "hubctl/src/commands/fleet/acknowledge.rs",
    "hubctl/src/commands/fleet/call.rs",
    "hubctl/src/commands/hub/backup.rs",
    "hubctl/src/commands/hub/recover.rs",
    // Files of the kernel, the kubelet and the container runtime, and the logs and records of running processes.
    "cni/",
    "crates/fleet/src/block.rs",
    "crates/fleet/src/process.rs",
    "crates/fleet/src/wait.rs",
    "crates/telemetry/",
    "hubctl/src/demo/",
    "sidecar/src/command.rs",
    // Standard input as a terminal, a socket or a signal to exit.
    "crates/playground/src/main.rs",
    "hubctl/src/consent.rs",
    "hubctl/src/reexec.rs",
    // Test code.
    "hubctl/src/kubernetes/charts/generate.rs",
];

fn is_production(path: &str) -> bool {
    path.contains("/src/") && !path.starts_with("multicluster-tests/") && !path.contains("tests")
}

fn is_raw_read(line: &str) -> bool {
    // Files of the system must be read as the system reads them. Only tests may unwrap.
    let is_exempt = ["\"/proc/", "\"/etc/", "RESOLV_CONF", ".unwrap()"].iter().any(|mark| line.contains(mark));
    !is_exempt && RAW_READS.iter().any(|call| line.contains(call))
}

#[test]
fn files_that_users_save_are_decoded_in_one_place() {
    let root = sources::root();
    let mut found = Vec::new();
    for (path, text) in sources::files(&["rs"]) {
        let path = path.strip_prefix(&root).expect("a path in the workspace").display().to_string();
        if !is_production(&path) || EXCEPTIONS.iter().any(|start| path.starts_with(start)) {
            continue;
        }

        let code = text.lines().take_while(|line| *line != "mod tests {");
        found.extend(code.filter(|line| is_raw_read(line)).map(|line| format!("{path}: {}", line.trim())));
    }

    let hint = "use text_file::read or text_file::decode; if no user saves the file, add the source to EXCEPTIONS";
    assert!(found.is_empty(), "{}\nhint: {hint}", found.join("\n"));
}
