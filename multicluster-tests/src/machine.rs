//! A machine member beside a fleet.

use std::fs::File;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};

use crate::application::TEST_TIMEOUT;
use crate::{Scenario, binaries, eventually, texts};

const UNRESTRICTED: &[&str] = &["--unrestricted"];

/// Runs in the foreground. Dropping it kills its supervisor, whose processes then end.
pub struct Machine {
    /// Its directory.
    pub directory: PathBuf,
    supervisor: Option<Child>,
    /// The command that runs `hubctl`, with its arguments; empty to run `hubctl` directly.
    wrapper: Vec<String>,
}

impl Machine {
    /// Runs the line that `token create --machine --unrestricted` prints, with more arguments.
    pub async fn join(scenario: &Scenario, name: &str, arguments: &[&str]) -> Self {
        Self::join_wrapped(scenario, name, UNRESTRICTED, arguments, Vec::new()).await
    }

    /// Joins with a token that has these options for a scope.
    pub async fn join_with_scope(scenario: &Scenario, name: &str, scope: &[&str]) -> Self {
        Self::join_wrapped(scenario, name, scope, &[], Vec::new()).await
    }

    /// Joins with the `/etc/resolv.conf` of a namespace of a `netns` fleet. The machine stays in the caller's network.
    pub async fn join_with_resolver_of(scenario: &Scenario, name: &str, namespace: &str) -> Self {
        let mut wrapper = scenario.fleet.enter(namespace).expect("the namespace exists");
        wrapper.retain(|word| word != "--net");
        Self::join_wrapped(scenario, name, UNRESTRICTED, &[], wrapper).await
    }

    async fn join_wrapped(
        scenario: &Scenario,
        name: &str,
        rights: &[&str],
        arguments: &[&str],
        wrapper: Vec<String>,
    ) -> Self {
        let line = scenario.ok(&[&["token", "create", "--cluster", name, "--machine"], rights].concat()).await;
        let mut machine = Self { directory: scenario.test_file(name), supervisor: None, wrapper };
        machine.start(&Vec::from_iter(line.split_whitespace().skip(2).chain(arguments.iter().copied())));
        eventually("it runs", TEST_TIMEOUT, async || machine.log().find("is running").ok_or_else(|| machine.log()))
            .await;
        machine
    }

    /// Starts `machine join` with a credential for sites. [`Self::outcome`] waits for the result.
    pub fn start_join(scenario: &Scenario, name: &str, credential: &str) -> Self {
        let mut machine = Self { directory: scenario.test_file(name), supervisor: None, wrapper: Vec::new() };
        machine.start(&["join", name, "--credential", credential]);
        machine
    }

    /// Waits until the machine runs or its command has exited. If the command has exited, returns its output as the
    /// error.
    pub async fn outcome(&mut self) -> Result<(), String> {
        eventually("it runs or fails", 3 * TEST_TIMEOUT, async || {
            let has_ended = self.supervisor.as_mut().is_none_or(|it| it.try_wait().is_ok_and(|it| it.is_some()));
            match self.log() {
                log if has_ended => Ok(Err(log)),
                log if log.contains("is running") => Ok(Ok(())),
                log => Err(log),
            }
        })
        .await
    }

    /// A copy of its disk that is not running. `edit` changes the text of its settings.
    #[must_use]
    pub fn copy(&self, name: &str, edit: impl FnOnce(String) -> String) -> Self {
        let directory = self.directory.with_file_name(name);
        assert!(Command::new("cp").arg("-a").args([&self.directory, &directory]).status().expect("cp runs").success());
        let path = directory.join("machine.json");
        // Both run on this computer, so the copy needs other loopback addresses.
        let text = std::fs::read_to_string(&path).expect("its settings");
        let text = (240..255).fold(text, |text, block| text.replace(&format!("\"127.{block}."), "\"127.239."));
        std::fs::write(path, edit(text)).expect("written");
        Self { directory, supervisor: None, wrapper: self.wrapper.clone() }
    }

    /// Waits until `status` prints a text, and returns whether it succeeded.
    pub async fn until_status_shows(&self, text: &str) -> bool {
        eventually(text, 2 * TEST_TIMEOUT, async || {
            let output = tokio::process::Command::from(self.command(&["status"])).output().await.expect("hubctl runs");
            let (stdout, stderr) = texts(&output);
            stdout.contains(text).then_some(output.status.success()).ok_or(stdout + &stderr)
        })
        .await
    }

    /// Starts the supervisor with these arguments of `hubctl machine`.
    pub fn start(&mut self, arguments: &[&str]) {
        let log = File::create(self.directory.with_extension("log")).expect("a log");
        self.supervisor = Some(self.command(arguments).stdout(Stdio::null()).stderr(log).spawn().expect("hubctl runs"));
    }

    /// Sends SIGKILL to the supervisor.
    pub fn kill(&mut self) {
        if let Some(mut supervisor) = self.supervisor.take() {
            let _gone = supervisor.kill();
            let _reaped = supervisor.wait();
        }
    }

    /// Runs `hubctl machine`, and returns what it printed.
    pub async fn hubctl(&self, arguments: &[&str]) -> Result<String, String> {
        let output = tokio::process::Command::from(self.command(arguments)).output().await.expect("hubctl runs");
        let (stdout, stderr) = texts(&output);
        if output.status.success() { Ok(stdout + &stderr) } else { Err(stdout + &stderr + &self.log()) }
    }

    /// The supervisor, and then its children.
    pub fn pids(&self) -> Vec<i32> {
        let own = self.supervisor.as_ref().expect("it runs").id().cast_signed();
        let is_child = |pid: &i32| {
            std::fs::read_to_string(format!("/proc/{pid}/status"))
                .is_ok_and(|it| it.contains(&format!("PPid:\t{own}\n")))
        };
        let all = std::fs::read_dir("/proc")
            .expect("procfs")
            .flatten()
            .filter_map(|it| it.file_name().to_str()?.parse().ok());
        std::iter::once(own).chain(all.filter(is_child)).collect()
    }

    fn log(&self) -> String {
        std::fs::read_to_string(self.directory.with_extension("log")).unwrap_or_default()
    }

    fn command(&self, arguments: &[&str]) -> Command {
        let mut words = self.wrapper.iter().map(PathBuf::from).chain([binaries().join("hubctl")]);
        let mut command = Command::new(words.next().expect("a program"));
        command.args(words).arg("machine").args(arguments).arg("--dir").arg(&self.directory).stdin(Stdio::null());
        for variable in fleet::process::PROXY_VARIABLES {
            command.env_remove(variable);
        }
        command
    }
}

impl Drop for Machine {
    fn drop(&mut self) {
        self.kill();
    }
}
