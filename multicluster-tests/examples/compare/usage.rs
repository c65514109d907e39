//! What proxies use: CPU, context switches, memory; and their profiles.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use nix::time::{ClockId, clock_getcpuclockid};
use nix::unistd::Pid;

/// A process on the path: its name and its id.
pub(crate) type Proxy = (String, i32);

/// What one process has used.
#[derive(Clone, Copy)]
pub(crate) struct Usage {
    pub(crate) cpu_seconds: f64,
    /// Voluntary ones, of all threads.
    pub(crate) switches: f64,
    pub(crate) resident_mib: f64,
    /// Without pages of files, which processes share.
    pub(crate) anonymous_mib: f64,
}

/// Runs `work`, and returns what each proxy used meanwhile; of memory what it has afterwards.
pub(crate) async fn during<T>(proxies: &[Proxy], work: impl Future<Output = T>) -> (T, Vec<Usage>) {
    let before = Vec::from_iter(proxies.iter().map(|proxy| (cpu_seconds_of_all_threads(proxy), switches(proxy))));
    let result = work.await;

    let since = |(proxy, (cpu_seconds, earlier)): (&Proxy, (f64, BTreeMap<PathBuf, f64>))| {
        let now = of(proxy);
        // For each thread, because one that has ended would take its earlier switches off the sum.
        let added = switches(proxy).into_iter().map(|(thread, count)| count - earlier.get(&thread).unwrap_or(&0.0));
        Usage { cpu_seconds: now.cpu_seconds - cpu_seconds, switches: added.sum(), ..now }
    };
    (result, proxies.iter().zip(before).map(since).collect())
}

/// The voluntary context switches of each thread that runs.
fn switches((name, pid): &Proxy) -> BTreeMap<PathBuf, f64> {
    let threads = std::fs::read_dir(format!("/proc/{pid}/task")).unwrap_or_else(|error| panic!("{name}: {error}"));
    let count = |thread: PathBuf| number(&thread.join("status"), "voluntary_ctxt_switches:").map(|it| (thread, it));
    threads.flatten().filter_map(|thread| count(thread.path())).collect()
}

/// Since its start.
pub(crate) fn of(proxy @ (_, pid): &Proxy) -> Usage {
    let process = Path::new("/proc").join(pid.to_string());
    Usage {
        cpu_seconds: cpu_seconds_of_all_threads(proxy),
        switches: switches(proxy).values().sum(),
        resident_mib: number(&process.join("status"), "VmRSS:").unwrap_or_default() / 1024.0,
        anonymous_mib: number(&process.join("status"), "RssAnon:").unwrap_or_default() / 1024.0,
    }
}

/// Since its start, also in threads that have ended.
pub(crate) fn cpu_seconds_of_all_threads((name, pid): &Proxy) -> f64 {
    let time = clock_getcpuclockid(Pid::from_raw(*pid)).and_then(ClockId::now);
    Duration::from(time.unwrap_or_else(|error| panic!("{name}: {error}"))).as_secs_f64()
}

/// Lets all threads of a process run only on the first CPU.
pub(crate) fn pin_to_first_cpu(process: &Proxy) {
    pin(process, "0");
}

/// Lets all threads of a process run only on some CPUs, such as `1-2`.
pub(crate) fn pin((name, pid): &Proxy, cpus: &str) {
    let output = Command::new("taskset").args(["--all-tasks", "--pid", "--cpu-list", cpus, &pid.to_string()]).output();
    assert!(output.expect("taskset runs").status.success(), "cannot pin {name}");
}

/// The most resident memory that a process has had.
pub(crate) fn peak_resident_mib((_, pid): &Proxy) -> f64 {
    number(Path::new(&format!("/proc/{pid}/status")), "VmHWM:").unwrap_or_default() / 1024.0
}

/// The memory of a process, with its part of the pages that it shares.
pub(crate) fn proportional_mib(pid: i32) -> f64 {
    number(Path::new(&format!("/proc/{pid}/smaps_rollup")), "Pss:").expect("the process runs") / 1024.0
}

/// The first number of the first line that begins with `key`.
fn number(file: &Path, key: &str) -> Option<f64> {
    let text = std::fs::read_to_string(file).ok()?;
    text.lines().find_map(|line| line.strip_prefix(key)?.split_whitespace().next()?.parse().ok())
}

/// The name of a case as that of a file.
pub(crate) fn file_stem(case: &str) -> String {
    let words: Vec<_> =
        case.split(|letter: char| !letter.is_ascii_alphanumeric()).filter(|word| !word.is_empty()).collect();
    words.join("-").to_lowercase()
}

/// Samples processes until it is dropped.
pub(crate) struct Profile(Child);

impl Profile {
    /// Writes `<case>.perf` in a directory.
    pub(crate) fn start(proxies: &[Proxy], directory: &Path, case: &str) -> Option<Self> {
        let pids = proxies.iter().map(|(_, pid)| pid.to_string()).reduce(|all, pid| format!("{all},{pid}"))?;
        let mut perf = Command::new("perf");
        perf.args(["record", "--quiet", "--no-buildid-cache", "--event", "cpu-clock", "--pid", &pids, "--output"]);
        perf.arg(directory.join(format!("{}.perf", file_stem(case))));
        Some(Self(perf.stdin(Stdio::null()).spawn().expect("perf runs")))
    }
}

impl Drop for Profile {
    fn drop(&mut self) {
        let _gone =
            rustix::process::kill_process(rustix::process::Pid::from_child(&self.0), rustix::process::Signal::INT);
        let _reaped = self.0.wait();
    }
}
