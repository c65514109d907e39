//! Runs a test again in network, mount and process namespaces of its own. However it ends, the kernel then removes its
//! processes, links and mounts; and no packet can leave.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::str::FromStr;
use std::sync::Once;

const DIRECTORY_VARIABLE: &str = "ISTHMUS_NEMESIS_SANDBOX";
pub(crate) const PORCUPINE: &str = concat!(env!("CARGO_TARGET_TMPDIR"), "/porcupine");
const TOOLS: [&str; 7] = ["ip", "nft", "mkfs.ext4", "xfs_io", "strace", "faketime", "go"];

/// The test gets a directory, which is kept if it fails.
pub(crate) fn sandboxed(test: impl AsyncFnOnce(&Path)) {
    let Some(directory) = setting::<PathBuf>(DIRECTORY_VARIABLE) else { return run_again() };
    assert_eq!(std::process::id(), 1, "{DIRECTORY_VARIABLE} is set outside a sandbox");
    // Names of network namespaces, and libfaketime's semaphores.
    run_line("mount -t tmpfs none /run");
    run_line("mount -t tmpfs none /dev/shm");
    identity::install_crypto();
    // Clients run on the worker, so the test's own thread may block.
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build().unwrap();
    runtime.block_on(test(&directory));
    std::fs::write(directory.join("passed"), "").unwrap();
}

fn run_again() {
    static INSTALL: Once = Once::new();
    INSTALL.call_once(prepare_tools);
    let directory = tempfile::Builder::new().prefix("nemesis-").tempdir().unwrap();
    let mut command = Command::new("unshare");
    command.args(["--net", "--mount", "--pid", "--mount-proc", "--kill-child"]).arg(std::env::current_exe().unwrap());
    command.args(["--exact", std::thread::current().name().unwrap(), "--nocapture", "--quiet"]);
    let status = command.env(DIRECTORY_VARIABLE, directory.path()).status().unwrap();
    let passed = status.success() && directory.path().join("passed").exists();
    assert!(passed, "logs, disks and the history are in {}", directory.keep().display());
    if std::env::var_os("ISTHMUS_KEEP").is_some() {
        eprintln!("kept {}", directory.keep().display());
    }
}

fn prepare_tools() {
    assert!(rustix::process::geteuid().is_root(), "the nemesis mounts file systems; hint: run it as root");
    let path = std::env::var_os("PATH").unwrap();
    for tool in TOOLS {
        let is_found = std::env::split_paths(&path).any(|directory| directory.join(tool).exists());
        assert!(is_found, "not installed: {tool}\nhint: run multicluster-tests/install-tools.sh hub");
    }
    let source = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/netns/nemesis/porcupine");
    run(Command::new("go").args(["build", "-buildvcs=false", "-o", PORCUPINE]).current_dir(source));
}

/// The value of an environment variable.
pub(crate) fn setting<T: FromStr>(name: &str) -> Option<T> {
    let text = std::env::var(name).ok()?;
    Some(text.parse().unwrap_or_else(|_| panic!("{name}={text} is not valid")))
}

/// The output of a command that must succeed.
pub(crate) fn run(command: &mut Command) -> String {
    let output = command.output().unwrap_or_else(|error| panic!("{command:?}: {error}"));
    assert!(output.status.success(), "{command:?}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

/// Like `run`, but for a command whose arguments have no spaces.
pub(crate) fn run_line(line: &str) -> String {
    let mut words = line.split(' ');
    run(Command::new(words.next().unwrap()).args(words))
}
