//! A memory cgroup for one process of a fleet, in version 1 or 2.

use std::fs;
use std::path::{Path, PathBuf};

use multicluster_tests::{Scenario, binaries};

pub(super) struct Cgroup {
    directory: PathBuf,
    peak_file: &'static str,
}

impl Cgroup {
    /// Kills a process, and starts it again in a cgroup with this limit.
    pub(super) async fn restart_in_new(scenario: &Scenario, process: &str, bytes: u64) -> Self {
        let memberships = fs::read_to_string("/proc/self/cgroup").unwrap();
        let (parent, limit_file, peak_file) = match memberships.lines().find_map(|line| line.split_once(":memory:/")) {
            Some((_, own)) => {
                (Path::new("/sys/fs/cgroup/memory").join(own), "memory.limit_in_bytes", "memory.max_usage_in_bytes")
            }
            // In version 2, only the root can have both processes and limited children.
            None => (PathBuf::from("/sys/fs/cgroup"), "memory.max", "memory.peak"),
        };
        let cgroup = Self { directory: parent.join(format!("isthmus-test-{:08x}", rand::random::<u32>())), peak_file };
        fs::create_dir(&cgroup.directory).expect("a cgroup; hint: run this test as root");
        fs::write(cgroup.directory.join(limit_file), bytes.to_string()).expect("the memory controller is enabled");
        scenario.ok(&["fleet", "kill", process]).await;
        let mut start = tokio::process::Command::new("sh");
        start.args(["-c", r#"echo $$ >"$0/cgroup.procs" && exec "$@""#]).arg(&cgroup.directory);
        start.arg(binaries().join("hubctl")).arg("--fleet").arg(scenario.path()).args(["fleet", "start", process]);
        // An empty setting keeps the fleet from replacing the cgroup's limit.
        let output = start.env(telemetry::MEMORY_LIMIT_VARIABLE, "").output().await.unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        cgroup
    }

    /// The most bytes that the kernel has charged, the page cache of the log included.
    pub(super) fn peak(&self) -> u64 {
        fs::read_to_string(self.directory.join(self.peak_file)).unwrap().trim().parse().unwrap()
    }
}

impl Drop for Cgroup {
    /// Only an empty cgroup can be removed.
    fn drop(&mut self) {
        let parent = self.directory.with_file_name("cgroup.procs");
        for pid in fs::read_to_string(self.directory.join("cgroup.procs")).unwrap_or_default().lines() {
            let _has_ended = fs::write(&parent, pid);
        }
        let _is_in_use = fs::remove_dir(&self.directory);
    }
}
