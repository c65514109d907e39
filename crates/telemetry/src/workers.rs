//! The number of worker threads of a proxy.

use std::fs;
use std::path::{Path, PathBuf};

/// The environment variable that sets how many worker threads a sidecar or a gateway has, 1 to 64. What Envoy calls
/// `concurrency`.
pub const WORKERS_VARIABLE: &str = "ISTHMUS_WORKER_THREADS";

const DEFAULT: usize = 2;
const MAX_WORKERS: usize = 64;
/// The maximum number of worker threads of a gateway without a CPU limit. One task receives the packets of all peers,
/// so more threads would only wait for that task.
const GATEWAY_DEFAULT_MAX: usize = 8;

/// The number of worker threads: the value of [`WORKERS_VARIABLE`], or else one for each of `cpus`, or else 2. An invalid
/// value is reported and ignored.
pub fn worker_threads(cpus: Option<usize>) -> usize {
    let default = cpus.map_or(DEFAULT, |cpus| cpus.clamp(1, MAX_WORKERS));
    let Ok(wanted) = std::env::var(WORKERS_VARIABLE) else { return default };
    parse(&wanted).unwrap_or_else(|| {
        tracing::warn!(
            value = wanted,
            hint = "expected a number from 1 to 64",
            "{WORKERS_VARIABLE} is not valid; using {default} workers"
        );
        default
    })
}

/// The CPUs that a gateway should use: its cgroup's limit, rounded up, or else a share of the machine.
pub fn gateway_cpus() -> usize {
    let cores = || std::thread::available_parallelism().map_or(DEFAULT, usize::from);
    cpu_limit_in(Path::new("/")).unwrap_or_else(|| share_of(cores()))
}

/// Returns how many of a machine's cores a gateway uses: half of them, within fixed bounds, because the node also runs
/// the kernel's network stack and other pods.
fn share_of(cores: usize) -> usize {
    (cores / 2).clamp(DEFAULT, GATEWAY_DEFAULT_MAX)
}

fn cpu_limit_in(root: &Path) -> Option<usize> {
    // Without a limit, the quota is `max` in version 2 and -1 in version 1.
    let limit_in = |file: PathBuf| {
        let text = fs::read_to_string(&file).ok()?;
        let (quota, period) = match text.split_once(' ') {
            Some((quota, period)) => (quota, period.to_owned()),
            None => (text.as_str(), fs::read_to_string(file.with_file_name("cpu.cfs_period_us")).ok()?),
        };
        Some(quota.trim().parse::<usize>().ok()?.div_ceil(period.trim().parse::<usize>().ok()?.max(1)))
    };
    crate::cgroup::files(root, "cpu", ("cpu.cfs_quota_us", "cpu.max")).into_iter().filter_map(limit_in).min()
}

fn parse(text: &str) -> Option<usize> {
    text.parse().ok().filter(|workers| (1..=MAX_WORKERS).contains(workers))
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_cpu_limit_is_the_lowest_quota_rounded_up() {
        let limit = |memberships, files: &[(&'static str, &str)]| {
            let files = files.iter().map(|(file, content)| (*file, format!("{content}\n")));
            super::cpu_limit_in(crate::cgroup::fake_root(memberships, files).path())
        };
        let (v1, v2, period) = ("3:cpu,cpuacct:/\n", "0::/pod/proxy\n", ("cpu/cpu.cfs_period_us", "100000"));
        assert_eq!(limit(v2, &[("pod/proxy/cpu.max", "max 100000")]), None);
        assert_eq!(limit(v2, &[("pod/proxy/cpu.max", "800000 100000"), ("pod/cpu.max", "350000 100000")]), Some(4));
        assert_eq!(limit(v1, &[("cpu/cpu.cfs_quota_us", "-1"), period]), None);
        assert_eq!(limit(v1, &[("cpu/cpu.cfs_quota_us", "50000"), period]), Some(1));
    }

    #[test]
    fn a_gateway_without_a_limit_follows_the_cores() {
        assert_eq!([1, 2, 4, 8, 16, 192].map(super::share_of), [2, 2, 2, 4, 8, 8]);
    }

    #[test]
    fn a_number_of_workers_is_within_bounds() {
        for (text, expected) in [("1", Some(1)), ("64", Some(64)), ("0", None), ("65", None), ("two", None), ("", None)]
        {
            assert_eq!(super::parse(text), expected, "{text:?}");
        }
    }
}
