//! The `preStop` hook of an injected sidecar, with namespaces in place of containers.

use std::process::Command;

/// Starts two programs named like the sidecar, one in a mount namespace that also runs the hook. Prints their exit codes.
const TWO_CONTAINERS: &str = r#"
"$SIDECAR" 60 &
unshare --mount sh -c '
    "$SIDECAR" 60 &
    until [ "$(pidof isthmus-sidecar | wc -w)" = 2 ]; do :; done
    sh -c "$HOOK"
    wait $!; echo "own $?"'
kill $!
wait $!; echo "other $?"
"#;

#[test]
fn with_host_pid_the_hook_signals_only_the_sidecar_of_its_own_pod() {
    let directory = tempfile::tempdir().unwrap();
    let sidecar = directory.path().join("isthmus-sidecar");
    std::os::unix::fs::symlink("/bin/sleep", &sidecar).unwrap();
    // The PID namespace stands in for the node, and keeps the hook away from the sidecars of other tests.
    let mut node = Command::new("unshare");
    node.args(["--pid", "--fork", "--mount-proc", "sh", "-c", TWO_CONTAINERS]);
    let output = node.env("SIDECAR", &sidecar).env("HOOK", injection::SIGNAL_OWN_SIDECAR).output().unwrap();
    // 128 plus SIGUSR1, and 128 plus SIGTERM.
    assert_eq!(String::from_utf8_lossy(&output.stdout), "own 138\nother 143\n", "{output:?}");
}
