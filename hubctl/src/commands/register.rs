//! `hubctl register`: on Kubernetes a proxy has its pod's token; elsewhere it needs this credential.

use std::os::unix::fs::MetadataExt as _;

use anyhow::Result;
use hint::Hint;
use hub_client::MemberFile;
use identity::bootstrap::{Registration, register_with_agent};
use mesh::CollectTree as _;

use crate::cli::Register;
use crate::kubernetes::hub_address;
use crate::output::{self, note};

pub(super) fn run(options: Register) -> Result<u8> {
    let Some((host, None)) = hub_address::split(&options.agent) else {
        return Err(Hint::error(
            format!("--agent: invalid host {:?}", options.agent),
            "use a host name or an IP address, without a port",
        ));
    };
    let member = MemberFile::load(&options.data)?;
    if std::fs::metadata(&options.data)?.uid() != std::fs::metadata("/proc/self")?.uid() {
        let hint = "run this command as the directory's owner, for example with `runuser -u isthmus-agent --`";
        return Err(Hint::error(
            "--data: the directory belongs to another user, whose agent would be unable to read the registration",
            hint,
        ));
    }
    let registration = Registration {
        workload: options.workload.to_string(),
        namespace: options.workload.namespace().clone(),
        service_account: options.service_account,
        cluster: member.cluster,
        trust_domain: member.trust_domain,
        roots_pem: identity::files::read_text(&options.data.join("ca/ca.crt"))?,
        ca_addresses: vec![format!("{host}:{}", options.ca_port)],
        discovery_addresses: vec![format!("{host}:{}", options.discovery_port)],
        labels: options.labels.into_iter().collect_tree(),
        locality: String::new(),
    };
    let credential = register_with_agent(&options.data, &registration)?;
    output::text(&format!("{}\n", serde_json::to_string_pretty(&credential)?))?;
    note(&format!(
        "{} is registered in {}; any previous credential for it is now invalid",
        registration.workload, registration.cluster
    ));
    Ok(0)
}
