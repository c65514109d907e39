//! `hubctl register`: on Kubernetes a proxy has its pod's token; elsewhere it needs this credential.

use std::os::unix::fs::MetadataExt as _;

use anyhow::Result;
use fleet::Hint;
use hub_client::MemberFile;
use identity::bootstrap::{Registration, register_with_agent};

use crate::cli::Register;
use crate::kubernetes::hub_address;
use crate::output::{self, note};

pub(super) fn run(options: Register) -> Result<u8> {
    let Some((host, None)) = hub_address::split(&options.agent) else {
        return Err(Hint::error(
            format!("--agent: {:?} is no host", options.agent),
            "give a name or an address, without a port",
        ));
    };
    let member = MemberFile::load(&options.data)?;
    if std::fs::metadata(&options.data)?.uid() != std::fs::metadata("/proc/self")?.uid() {
        let hint = "run this as that user, such as with `runuser -u isthmus-agent --`";
        return Err(Hint::error(
            "--data: it belongs to another user, whose agent could not read the registration",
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
        labels: options.labels.into_iter().collect(),
        locality: String::new(),
    };
    let credential = register_with_agent(&options.data, &registration)?;
    output::text(&format!("{}\n", serde_json::to_string_pretty(&credential)?))?;
    note(&format!(
        "{} is registered in {}; an earlier credential of it is invalid",
        registration.workload, registration.cluster
    ));
    Ok(0)
}
