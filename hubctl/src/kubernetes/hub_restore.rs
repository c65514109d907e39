//! Puts the restore file on the volumes of a hub that is stopped, through a short-lived pod for each.
//!
//! A Secret would not do: it holds 1 MiB, and a pod that lost its volume later would restore itself again.

use anyhow::{Context as _, Result};
use hint::Hint;
use hub_state::backup::RESTORE_FILE;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use kube::api::{Api, AttachParams, PostParams};
use kube::runtime::{conditions, wait::await_condition};
use kube::{Client, ResourceExt as _};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::time::{Instant, timeout_at};

use super::apply::apply;
use super::client::explain;
use super::hub_pods::{api, begin_deletion, until_gone};
use super::manifests::{HUB_NAMESPACE, Hub};
use crate::output::note;

const CHUNK_BYTES: usize = 32 * 1024;
const DONE: &str = "the file is in place";
const DAMAGED: &str = "the file did not arrive whole";

/// Volume claims that are missing are made. What the others hold is moved to `before-restore-*` on them.
pub(crate) async fn fill_volumes(client: &Client, hub: &Hub, file: &[u8], deadline: Instant) -> Result<()> {
    apply(client, &Hub::prerequisites()?).await?;
    let (claims, pods) = (api::<PersistentVolumeClaim>(client), api::<Pod>(client));
    let helpers: Vec<Pod> = hub.voters.iter().map(|voter| hub.restore_pod(voter.pod)).collect();
    delete(&pods, &helpers, deadline).await?;
    // All at once, so that the scheduler spreads them, and with them new volumes.
    for (voter, helper) in hub.voters.iter().zip(&helpers) {
        let claim = hub.claim_of(voter.pod);
        if claims.get_opt(&claim.name_any()).await.map_err(explain)?.is_none() {
            claims.create(&PostParams::default(), &claim).await.map_err(explain)?;
        }
        pods.create(&PostParams::default(), helper).await.map_err(explain)?;
    }
    for name in helpers.iter().map(Pod::name_any) {
        let hint =
            format!("run `kubectl -n {HUB_NAMESPACE} describe pod {name}` for details; then run the command again");
        let late = |_| Hint::error(format!("timed out copying the backup to the pod {name}"), hint);
        timeout_at(deadline, Box::pin(upload(&pods, &name, file))).await.map_err(late)??;
    }
    delete(&pods, &helpers, deadline).await
}

async fn delete(pods: &Api<Pod>, helpers: &[Pod], deadline: Instant) -> Result<()> {
    let mut ending = Vec::new();
    for helper in helpers {
        ending.push(begin_deletion(pods, &helper.name_any()).await?);
    }
    for pod in ending {
        until_gone(pods, pod, deadline).await?;
    }
    Ok(())
}

async fn upload(pods: &Api<Pod>, name: &str, file: &[u8]) -> Result<()> {
    note(&format!("copying the backup through the pod {name}"));
    await_condition(pods.clone(), name, conditions::is_pod_running()).await?;
    let printed = send(pods, name, file).await?;
    if printed.contains(DONE) {
        return Ok(());
    }
    let message = format!("cannot copy the backup to the pod {name}: {}", printed.trim());
    Err(Hint::error(
        message,
        "if its volume is full or broken, delete the pod and its claim; then run the command again",
    ))
}

/// Runs [`script`] in the pod with the file as its input. Returns what it printed.
async fn send(pods: &Api<Pod>, name: &str, file: &[u8]) -> Result<String> {
    let streams = AttachParams::default().stdin(true).stderr(false).max_stdin_buf_size(CHUNK_BYTES);
    let mut shell = pods.exec(name, ["sh", "-c", &script(file)], &streams).await.map_err(explain)?;
    let (mut input, mut output) = shell.stdin().zip(shell.stdout()).context("the shell has no streams")?;
    // A write to a shell that has ended never returns, so only its output counts.
    let write = async {
        input.write_all(file).await?;
        std::future::pending::<std::io::Result<usize>>().await
    };
    let mut printed = String::new();
    tokio::select! {
        failed = write => failed?,
        read = output.read_to_string(&mut printed) => read?,
    };
    Ok(printed)
}

/// Runs in the data directory. It counts the bytes, since older API servers cannot close standard input alone.
///
/// Descriptor 3 keeps the original standard error open, because containerd ends the input as soon as either output closes.
fn script(file: &[u8]) -> String {
    let (length, checksum) = (file.len(), identity::hex(&identity::sha256(file)));
    format!(
        r#"exec 3>&2 2>&1; set -e
head -c {length} > .upload
chmod 600 .upload
echo '{checksum}  .upload' | sha256sum -c || {{ echo {DAMAGED}; exit 1; }}
aside=before-restore-$(date +%s)-$$
for name in *; do
  case "$name" in
    '*'|tls|lost+found|before-restore-*) ;;
    *) mkdir -p "$aside"; mv "$name" "$aside/" ;;
  esac
done
mv .upload {RESTORE_FILE}
sync {RESTORE_FILE} .
echo {DONE}"#
    )
}

#[cfg(test)]
mod tests {
    use std::io::Write as _;
    use std::path::Path;
    use std::process::{Command, Stdio};

    use super::*;

    /// Standard input stays open, as it does in a pod, unless it ends early.
    fn run(volume: &Path, arriving: &[u8]) -> String {
        let mut shell = Command::new("sh");
        shell.args(["-c", &script(b"backup")]).current_dir(volume).stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut shell = shell.spawn().unwrap();
        let mut input = shell.stdin.take().unwrap();
        input.write_all(arriving).unwrap();
        let _open = (arriving.len() == b"backup".len()).then_some(input);
        String::from_utf8_lossy(&shell.wait_with_output().unwrap().stdout).into_owned()
    }

    #[test]
    fn old_data_is_set_aside_and_only_for_a_file_that_arrived_intact() {
        let directory = tempfile::tempdir().unwrap();
        let volume = directory.path();
        assert!(run(volume, b"backup").contains(DONE));
        std::fs::write(volume.join("log"), "old").unwrap();
        for damaged in [&b"backuq"[..], b"back"] {
            let printed = run(volume, damaged);
            assert!(printed.contains(DAMAGED) && !printed.contains(DONE) && volume.join("log").exists(), "{printed}");
        }
        assert!(run(volume, b"backup").contains(DONE) && !volume.join("log").exists());
        assert_eq!(std::fs::read(volume.join(RESTORE_FILE)).unwrap(), b"backup");
        assert!(std::fs::read_dir(volume).unwrap().any(|entry| entry.unwrap().path().join("log").exists()));
    }

    #[cfg(unix)]
    #[test]
    fn standard_error_stays_open_while_the_file_arrives() {
        use std::io::{ErrorKind, Read as _};
        use std::os::{fd::OwnedFd, unix::net::UnixStream};

        let (volume, file) = (tempfile::tempdir().unwrap(), vec![7; 4 << 20]);
        let (mut errors, shell_end) = UnixStream::pair().unwrap();
        errors.set_nonblocking(true).unwrap();
        let mut shell = Command::new("sh")
            .args(["-c", &script(&file)])
            .current_dir(&volume)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(OwnedFd::from(shell_end))
            .spawn()
            .unwrap();
        let mut input = shell.stdin.take().unwrap();
        // Each half is larger than a pipe, so the script is reading when the write returns.
        let (first, second) = file.split_at(file.len() / 2);
        input.write_all(first).unwrap();
        assert_eq!(errors.read(&mut [0]).map_err(|error| error.kind()), Err(ErrorKind::WouldBlock));
        input.write_all(second).unwrap();
        assert!(String::from_utf8_lossy(&shell.wait_with_output().unwrap().stdout).contains(DONE));
    }
}
