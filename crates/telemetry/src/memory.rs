//! How much memory the process may use, and how much it uses.

use std::fs;
use std::path::{Path, PathBuf};

/// The environment variable that overrides the memory limit of a sidecar or a gateway, such as `512Mi`.
pub const MEMORY_LIMIT_VARIABLE: &str = "ISTHMUS_MEMORY_LIMIT";

/// The injector's default for a sidecar that shares the limit of its pod.
const POD_SHARE_VARIABLE: &str = "ISTHMUS_POD_MEMORY_SHARE";

/// A smaller value lacks its unit.
const LIMIT_MIN: u64 = 16 << 20;
/// The limit if neither a cgroup nor the machine reports its memory.
const LIMIT_UNKNOWN: u64 = 1 << 30;

/// The memory limit of the process.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MemoryLimit {
    /// The limit.
    pub bytes: u64,
    /// Where it comes from, for the log.
    pub origin: &'static str,
    /// The `memory.stat` of the process's version 2 cgroup under a limit, against which the kernel also counts socket buffers.
    statistics: Option<PathBuf>,
    setting: Option<Setting>,
}

/// A limit from the environment.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Setting {
    variable: &'static str,
    bytes: u64,
}

impl Setting {
    fn from_environment(variable: &'static str) -> Option<Self> {
        let text = std::env::var(variable).ok().filter(|text| !text.is_empty())?;
        let Some(bytes) = quantity::parse_bytes(&text).filter(|bytes| *bytes >= LIMIT_MIN) else {
            let hint = "expected at least 16Mi, as a number with a unit, such as 512Mi or 1.5Gi";
            tracing::warn!(value = text, hint, "{variable} is not valid and has no effect");
            return None;
        };
        Some(Self { variable, bytes })
    }
}

impl MemoryLimit {
    /// The value of [`MEMORY_LIMIT_VARIABLE`], or else the limit of the cgroup, or else half of the machine's memory. An
    /// invalid value is reported and ignored.
    pub fn of_process() -> Self {
        let setting = [MEMORY_LIMIT_VARIABLE, POD_SHARE_VARIABLE].into_iter().find_map(Setting::from_environment);
        Self::read(Path::new("/"), setting)
    }

    /// Reads the cgroup again. Returns the new limit if it differs.
    pub fn changed(&self) -> Option<Self> {
        self.changed_in(Path::new("/"))
    }

    fn changed_in(&self, root: &Path) -> Option<Self> {
        let read = || Self::read(root, self.setting);
        // A process without free descriptors reads no file, which must not look like a limit that was lifted.
        Some(read()).filter(|limit| limit != self && machine_memory(root).is_some() && *limit == read())
    }

    fn read(root: &Path, setting: Option<Setting>) -> Self {
        let machine = machine_memory(root);
        let own_statistics = crate::cgroup::files(root, "memory", ("memory.stat", "memory.stat"))
            .into_iter()
            .find(|file| field(file, &["sock"]).is_some());
        let cgroup = cgroup_limits(root)
            // Version 1 reports a huge number if there is no limit.
            .filter(|(bytes, _)| machine.is_none_or(|machine| *bytes < machine))
            .map(|(bytes, statistics)| left_by_others(bytes, &statistics, own_statistics.as_deref()))
            .min();
        let (bytes, origin) = match (setting, cgroup) {
            (Some(setting), _) => (setting.bytes, setting.variable),
            (None, Some(bytes)) => (bytes, "cgroup"),
            (None, None) => (machine.map_or(LIMIT_UNKNOWN, |bytes| bytes / 2), "half of the machine"),
        };
        // A cgroup that allows more than the setting may hold the sockets of other processes, unless it is a container's.
        let is_alone = origin == POD_SHARE_VARIABLE || cgroup.is_some_and(|allowed| allowed / 2 < bytes);
        Self { bytes, origin, statistics: own_statistics.filter(|_| is_alone), setting }
    }

    /// Whether the kernel's socket buffers count against the limit.
    pub fn counts_sockets(&self) -> bool {
        self.statistics.is_some()
    }

    /// The bytes that count against the limit now. Pages of files are left out, because the kernel can take them back.
    pub fn used(&self) -> u64 {
        let of_kernel = self.statistics.as_ref().and_then(|file| field(file, &["sock", "slab_unreclaimable"]));
        resident(Path::new("/proc/self/status")) + of_kernel.unwrap_or(0)
    }
}

/// Returns the pages of freed blocks to the kernel. glibc keeps them otherwise, and they count against the limit.
pub fn return_free_memory() {
    #[cfg(target_env = "gnu")]
    #[expect(unsafe_code, reason = "no crate wraps this function")]
    // SAFETY: `malloc_trim` takes no pointer, and locks each arena while it works on it.
    unsafe {
        libc::malloc_trim(0);
    }
}

/// The sum of the numbers that follow these names, in a file with one name on each line.
fn field(file: &Path, names: &[&str]) -> Option<u64> {
    let value = |line: &str| {
        let rest = names.iter().find_map(|name| line.strip_prefix(name)?.strip_prefix(char::is_whitespace))?;
        rest.split_whitespace().next()?.parse::<u64>().ok()
    };
    fs::read_to_string(file).ok()?.lines().filter_map(value).reduce(u64::saturating_add)
}

fn machine_memory(root: &Path) -> Option<u64> {
    field(&root.join("proc/meminfo"), &["MemTotal:"]).map(|kibibytes| kibibytes << 10)
}

/// The anonymous memory of a process, in bytes. gVisor reports only the sum with the pages of files.
fn resident(status: &Path) -> u64 {
    field(status, &["RssAnon:"]).or_else(|| field(status, &["VmRSS:"])).unwrap_or(0) << 10
}

/// The limits of the process's cgroup and its ancestors, each with the cgroup's `memory.stat`. Above `memory.high` the
/// kernel stalls a process instead of killing it.
fn cgroup_limits(root: &Path) -> impl Iterator<Item = (u64, PathBuf)> {
    let files = |name| crate::cgroup::files(root, "memory", ("memory.limit_in_bytes", name));
    let limit_in = |file: PathBuf| {
        Some((fs::read_to_string(&file).ok()?.trim().parse().ok()?, file.with_file_name("memory.stat")))
    };
    [files("memory.max"), files("memory.high")].into_iter().flatten().filter_map(limit_in)
}

/// What the other cgroups below a version 2 ancestor leave of its limit. The result changes in steps of a sixteenth, and
/// is at least an eighth: the proxy cannot make room for a neighbour that takes everything.
fn left_by_others(limit: u64, statistics: &Path, own_statistics: Option<&Path>) -> u64 {
    let Some(own) = own_statistics.filter(|own| *own != statistics) else { return limit };
    let used = |file| field(file, &["anon", "shmem", "sock", "slab_unreclaimable"]).unwrap_or(0);
    let of_others = used(statistics).saturating_sub(used(own));
    limit.saturating_sub(of_others - of_others % (limit / 16).max(1)).max(limit / 8)
}

#[cfg(test)]
mod tests {
    use super::*;

    const MIB: u64 = 1 << 20;

    /// The limit in MiB on a machine with 8 GiB, and whether socket buffers count.
    fn limit(membership: &str, files: &[(&'static str, u64)], setting: Option<u64>) -> (u64, bool) {
        let content = |mebibytes| if mebibytes == 0 { "max\n".to_owned() } else { format!("{}\n", mebibytes * MIB) };
        let root = crate::cgroup::fake_root(membership, files.iter().map(|(file, limit)| (*file, content(*limit))));
        fs::write(root.path().join("proc/meminfo"), "MemTotal:        8388608 kB\nMemFree: 1 kB\n").unwrap();
        if let Some(own) = membership.strip_prefix("0::") {
            let own = root.path().join(format!("sys/fs/cgroup{}", own.trim()));
            fs::create_dir_all(&own).unwrap();
            fs::write(own.join("memory.stat"), "sock 0\n").unwrap();
        }
        let limit = MemoryLimit::read(
            root.path(),
            setting.map(|mebibytes| Setting { variable: MEMORY_LIMIT_VARIABLE, bytes: mebibytes * MIB }),
        );
        (limit.bytes / MIB, limit.statistics.is_some())
    }

    #[test]
    fn the_limit_is_the_setting_or_the_lowest_of_the_cgroups_or_half_of_the_machine() {
        let v1 = "5:cpu:/\n4:memory:/pod/proxy\n0::/\n";
        let v2 = "0::/pod/proxy\n";
        assert_eq!(limit("0::/\n", &[("memory.max", 256)], None), (256, true));
        assert_eq!(limit(v2, &[("pod/proxy/memory.max", 0), ("pod/memory.max", 512)], None), (512, true));
        assert_eq!(limit("0::/\n", &[("memory.max", 256), ("memory.high", 200)], None), (200, true));
        assert_eq!(limit(v2, &[("pod/proxy/memory.max", 0)], None), (4096, false));
        assert_eq!(limit(v2, &[("pod/proxy/memory.max", 1024)], Some(900)), (900, true));
        assert_eq!(limit(v2, &[("pod/memory.max", 6000)], Some(1024)), (1024, false));
        assert_eq!(limit(v1, &[("memory/memory.limit_in_bytes", 128)], None), (128, false));
        assert_eq!(limit(v1, &[("memory/pod/proxy/memory.limit_in_bytes", 1 << 42)], None), (4096, false));
    }

    #[test]
    fn memory_that_is_written_counts() {
        let limit = MemoryLimit::of_process();
        let held = std::hint::black_box(vec![1_u8; 64 << 20]);
        assert!(limit.used() >= held.len() as u64);
    }

    #[test]
    fn the_limit_follows_a_resize_and_what_others_take_of_a_shared_limit() {
        let own = ("pod/proxy/memory.stat", format!("anon {}\nsock 0\n", 100 * MIB));
        let root = crate::cgroup::fake_root("0::/pod/proxy\n", [own]);
        fs::write(root.path().join("proc/meminfo"), "MemTotal: 8388608 kB\n").unwrap();
        let pod = root.path().join("sys/fs/cgroup/pod");
        let mut limit = MemoryLimit::read(root.path(), None);
        for (allowed, of_others, expected) in [(1024, 10, 1024), (1024, 520, 512), (2048, 520, 1536), (2048, 1940, 256)]
        {
            fs::write(pod.join("memory.max"), (allowed * MIB).to_string()).unwrap();
            fs::write(pod.join("memory.stat"), format!("anon {}\nsock {}\n", 100 * MIB, of_others * MIB)).unwrap();
            limit = limit.changed_in(root.path()).unwrap();
            assert_eq!(limit.bytes / MIB, expected);
            assert_eq!(limit.statistics, Some(pod.join("proxy/memory.stat")));
            assert_eq!(limit.changed_in(root.path()), None);
        }
        assert_eq!(limit.changed_in(&root.path().join("unreadable")), None);
    }

    #[test]
    fn all_resident_memory_counts_if_the_kernel_does_not_report_the_anonymous_part() {
        let status = tempfile::NamedTempFile::new().unwrap();
        for (content, kibibytes) in [("VmRSS:\t9 kB\nRssAnon:\t5 kB\n", 5), ("VmRSS:\t9 kB\n", 9)] {
            fs::write(&status, content).unwrap();
            assert_eq!(resident(status.path()), kibibytes << 10);
        }
    }

    #[test]
    fn socket_buffers_count_against_a_share_of_the_pod() {
        let root = crate::cgroup::fake_root("0::/\n", [("memory.stat", "sock 0\n".to_owned())]);
        let limit = MemoryLimit::read(root.path(), Some(Setting { variable: POD_SHARE_VARIABLE, bytes: 64 * MIB }));
        assert!(limit.counts_sockets());
    }
}
