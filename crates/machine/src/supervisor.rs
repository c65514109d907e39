//! Keeps the processes of a machine running, and follows changes of its settings.

use std::collections::BTreeMap;
use std::fs::File;
use std::os::unix::process::CommandExt as _;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result};
use backoff::Backoff;
use file_changes::FileChanges;
use hint::Hint;
use hub_client::MemberFile;
use identity::bootstrap::{Registration, register_with_agent, unregister};
use identity::{files, versioned};
use rustix::process::{Pid, Signal, kill_process};
use tokio::signal::unix::{SignalKind, signal};
use tokio::time::sleep;

use crate::directory::Directory;
use crate::plan::{self, AGENT_HOST, CA_PORT, DISCOVERY_PORT, Process};
use crate::settings::Settings;
use crate::system::SUPERVISOR_VARIABLE;

/// How often the supervisor looks while a process waits for its start or its end, or the settings are not applied.
const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// Proxies drain for 5 s.
const STOP_TIMEOUT: Duration = Duration::from_secs(10);
const RESTART_BACKOFF: Backoff = Backoff::new(Duration::from_millis(500), Duration::from_secs(10));
/// A process that has run for so long is restarted quickly again.
const STABLE_TIME: Duration = Duration::from_secs(60);

/// Runs until SIGTERM or SIGINT, or until the machine leaves. It must run on the main thread; see [`crate::system::exec_child`].
///
/// `command_for` makes the command that starts a program, and `report` shows a line to the user.
pub async fn supervise(
    directory: &Directory,
    command_for: &dyn Fn(&str) -> Command,
    report: &dyn Fn(&str),
) -> Result<()> {
    let (member, settings) = directory.load()?;
    let _lock = lock(directory).await?;
    let mut terminate = signal(SignalKind::terminate())?;
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut child_exits = signal(SignalKind::child())?;
    let mut files = FileChanges::of(directory.loaded_files().into_iter().chain([directory.generated_manifests()]));
    let mut supervisor = Supervisor { directory, member, settings, command_for, report, slots: BTreeMap::new() };
    report(&format!(
        "{} is running; use `hubctl machine export`, `import` and `status` in another shell",
        supervisor.member.cluster
    ));
    let mut last_error = None;
    while directory.has_joined() {
        // A full disk or a bad edit must not stop what runs.
        let error = supervisor.reload().err().map(|error| format!("warning: the settings are not applied: {error:#}"));
        error.as_deref().filter(|_| error != last_error).inspect(|error| report(error));
        last_error = error;
        supervisor.reconcile(plan::processes(directory, &supervisor.member, &supervisor.settings));

        let is_settled = last_error.is_none() && supervisor.slots.values().all(Slot::is_running);
        tokio::select! {
            _ = terminate.recv() => break,
            _ = interrupt.recv() => break,
            _ = child_exits.recv() => {}
            () = files.next() => {}
            () = sleep(POLL_INTERVAL), if !is_settled => {}
        }
    }
    while supervisor.slots.values_mut().map(Slot::stop).filter(|has_ended| !has_ended).count() > 0 {
        sleep(POLL_INTERVAL).await;
    }
    Ok(())
}

/// Whether a process was last started with this configuration.
pub fn has_started(directory: &Directory, process: &Process) -> bool {
    files::read_text(&directory.config(&process.name)).is_ok_and(|text| text == format!("{:#}", process.config))
}

async fn lock(directory: &Directory) -> Result<File> {
    // Other commands take the lock for a moment, to see whether a supervisor runs.
    for _ in 0..3 {
        if let Some(lock) = directory.lock_for_running()? {
            return Ok(lock);
        }
        sleep(POLL_INTERVAL).await;
    }
    Err(Hint::error(
        format!("the machine in {} is running already", directory.path().display()),
        "see `hubctl machine status`",
    ))
}

struct Supervisor<'a> {
    directory: &'a Directory,
    member: MemberFile,
    settings: Settings,
    command_for: &'a dyn Fn(&str) -> Command,
    report: &'a dyn Fn(&str),
    slots: BTreeMap<String, Slot>,
}

/// One process, across its restarts.
struct Slot {
    process: Process,
    child: Option<Child>,
    /// When it was started, or will be.
    start_at: Instant,
    backoff: Backoff,
    stopping_since: Option<Instant>,
}

impl Slot {
    fn new(process: Process) -> Self {
        Self { process, child: None, start_at: Instant::now(), backoff: RESTART_BACKOFF, stopping_since: None }
    }

    fn is_running(&self) -> bool {
        self.child.is_some() && self.stopping_since.is_none()
    }

    /// Takes the next step to end the process, and returns whether it has ended.
    fn stop(&mut self) -> bool {
        let Some(child) = &mut self.child else { return true };
        if !matches!(child.try_wait(), Ok(None)) {
            return true;
        }
        // A second SIGTERM would cut its drain short. A signal fails only if the process has just ended.
        let since = self.stopping_since.get_or_insert_with(|| {
            let _ = kill_process(Pid::from_child(child), Signal::TERM);
            Instant::now()
        });
        if since.elapsed() > STOP_TIMEOUT {
            let _ = child.kill();
        }
        false
    }

    fn restart_later(&mut self) {
        if self.start_at.elapsed() > STABLE_TIME {
            self.backoff.reset();
        }
        self.child = None;
        self.start_at = Instant::now() + self.backoff.next_delay(&mut rand::rng());
    }
}

impl Supervisor<'_> {
    fn reload(&mut self) -> Result<()> {
        let (_, settings) = self.directory.load()?;
        let path = self.directory.generated_manifests();
        let manifests = plan::manifests(&settings);
        if files::read_text(&path).ok().as_ref() != Some(&manifests) {
            files::create_private_dir(&self.directory.manifests())?;
            files::write_private(&path, manifests.as_bytes())?;
        }
        if settings.environment != self.settings.environment {
            self.slots.values_mut().filter(|slot| slot.process.ports.is_empty()).for_each(|slot| _ = slot.stop());
        }
        self.settings = settings;
        Ok(())
    }

    fn reconcile(&mut self, wanted: Vec<Process>) {
        let mut slots = std::mem::take(&mut self.slots);
        slots.retain(|_, slot| {
            let has_ended = (slot.stopping_since.is_some() || !wanted.contains(&slot.process)) && slot.stop();
            if has_ended && let Err(error) = self.clean_up(&slot.process) {
                (self.report)(&format!("warning: {error:#}"));
            }
            !has_ended
        });
        for process in wanted {
            let slot = slots.entry(process.name.clone()).or_insert_with(|| Slot::new(process));
            if slot.stopping_since.is_none()
                && let Err(error) = self.keep_running(slot)
            {
                (self.report)(&format!("warning: {}: {error:#}; starting it again", slot.process.name));
                slot.restart_later();
            }
        }
        self.slots = slots;
    }

    fn keep_running(&self, slot: &mut Slot) -> Result<()> {
        if let Some(child) = &mut slot.child {
            return child.try_wait()?.map_or(Ok(()), |status| Err(anyhow::anyhow!("it ended with {status}")));
        }
        if Instant::now() >= slot.start_at {
            slot.child = Some(self.start(&slot.process)?);
        }
        Ok(())
    }

    fn start(&self, process: &Process) -> Result<Child> {
        let config = self.directory.config(&process.name);
        files::create_private_dir(&self.directory.process(&process.name))?;
        if !has_started(self.directory, process) {
            files::write_private(&config, format!("{:#}", process.config).as_bytes())?;
        }
        self.register(process)?;
        let mut command = (self.command_for)(process.program);
        command.arg("--config").arg(config).stdin(Stdio::null()).envs(&self.settings.environment);
        command.env("ISTHMUS_LOG", std::env::var_os("ISTHMUS_LOG").unwrap_or_else(|| "warn".into()));
        command.env(SUPERVISOR_VARIABLE, std::process::id().to_string());
        // In its own group, so that Ctrl-C is not its first signal and ours its second.
        command.process_group(0).spawn().with_context(|| format!("cannot start {}", process.program))
    }

    /// A new credential at each start has the current root, also after the CA was rotated.
    fn register(&self, process: &Process) -> Result<()> {
        let Some(workload) = &process.workload else { return Ok(()) };
        let agent_at = |port| vec![plan::address(self.settings.network, AGENT_HOST, port).to_string()];
        let registration = Registration {
            workload: format!("{}/{}", workload.namespace, workload.name),
            namespace: workload.namespace.parse()?,
            service_account: workload.service_account.clone(),
            cluster: self.member.cluster.clone(),
            trust_domain: self.member.trust_domain.clone(),
            roots_pem: files::read_text(&self.directory.agent().join("ca/ca.crt"))?,
            ca_addresses: agent_at(CA_PORT),
            discovery_addresses: agent_at(DISCOVERY_PORT),
            labels: [("app".to_owned(), workload.service_account.clone())].into(),
            locality: String::new(),
        };
        let path = self.directory.credential(&process.name);
        match register_with_agent(&self.directory.agent(), &registration) {
            // The old secret is invalid now, and must not be taken for a working one.
            Ok(credential) => {
                versioned::write(&path, &credential).inspect_err(|_| drop(std::fs::remove_file(&path)))?
            }
            // An export may be the only way into a machine whose disk is full.
            Err(error) if path.exists() => {
                (self.report)(&format!(
                    "warning: {} keeps its credential: {:#}",
                    process.name,
                    anyhow::Error::from(error)
                ));
            }
            Err(error) => return Err(error.into()),
        }
        Ok(())
    }

    fn clean_up(&self, process: &Process) -> Result<()> {
        if let Some(workload) = &process.workload {
            unregister(&self.directory.agent(), &format!("{}/{}", workload.namespace, workload.name))?;
        }
        let path = self.directory.process(&process.name);
        if path.exists() {
            std::fs::remove_dir_all(&path).with_context(|| format!("cannot remove {}", path.display()))?;
        }
        Ok(())
    }
}
