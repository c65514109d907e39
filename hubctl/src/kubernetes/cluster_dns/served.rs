//! Which zones the cluster's DNS forwards, whoever configured that.

use std::collections::BTreeSet;

use anyhow::Result;
use kube::Client;
use mesh::model::CLUSTERSET_ZONE;

use super::{Forwarders, Resolution, coredns, corefile, openshift, resolution, stub_domains};

/// The zones that have an entry of their own in the configuration of the cluster's DNS.
#[derive(Debug, Default)]
struct ServedZones {
    /// The Corefile, and the files that it imports.
    corefiles: Vec<String>,
    /// The stub domains, and the zones of OpenShift's DNS operator.
    listed: Vec<String>,
}

impl ServedZones {
    async fn read(client: &Client) -> Result<Self> {
        let forwarders = Forwarders::detect(client).await?;
        let mut served = Self::default();

        if let Some(corefile) = forwarders.corefile {
            served.corefiles = coredns::with_imports(client, corefile).await?;
        }
        if forwarders.stub_domains {
            served.listed.extend(stub_domains::zones(client).await?);
        }
        if forwarders.openshift {
            served.listed.extend(openshift::zones(client).await?);
        }
        Ok(served)
    }

    /// What a pod has seen of `clusterset.local` counts more than the configuration, which may be elsewhere or forward
    /// the zone to other software.
    fn forwards(&self, zone: &str, seen: &Resolution) -> bool {
        match seen {
            Resolution::Works if zone == CLUSTERSET_ZONE => true,
            Resolution::Fails(_) if zone == CLUSTERSET_ZONE => false,
            _ => {
                self.corefiles.iter().any(|text| corefile::serves_zone(text, zone).is_some())
                    || self.listed.iter().any(|listed| listed.trim_end_matches('.').eq_ignore_ascii_case(zone))
            }
        }
    }
}

/// Those of `zones` that the cluster's DNS does not forward.
pub(crate) async fn unforwarded(client: &Client, mut zones: BTreeSet<String>) -> Result<BTreeSet<String>> {
    if zones.is_empty() {
        return Ok(zones);
    }

    let served = ServedZones::read(client).await?;
    let seen = resolution(client).await?;
    zones.retain(|zone| !served.forwards(zone, &seen));
    Ok(zones)
}

#[cfg(test)]
mod tests {
    use super::super::forwarding::Forwarding;
    use super::*;

    const HOST: &str = "db.example.com";

    fn of_corefile(host_names: &[String]) -> ServedZones {
        let text = corefile::with_zone(".:53 {\n}\n", Forwarding { shim: "10.96.0.53", host_names }).unwrap();
        ServedZones { corefiles: vec![text], ..ServedZones::default() }
    }

    #[test]
    fn a_zone_is_forwarded_if_a_pod_resolves_it_or_else_if_it_is_configured() {
        let unknown = || Resolution::Unknown(String::new());
        let listed = ServedZones { listed: vec![format!("{HOST}.")], ..ServedZones::default() };

        for (case, served, seen, expected) in [
            ("nothing", ServedZones::default(), unknown(), [false, false]),
            ("configured elsewhere", ServedZones::default(), Resolution::Works, [true, false]),
            ("before the host name was added", of_corefile(&[]), unknown(), [true, false]),
            ("both", of_corefile(&[HOST.to_owned()]), unknown(), [true, true]),
            ("configured in vain", of_corefile(&[]), Resolution::Fails(String::new()), [false, false]),
            ("a stub domain", listed, unknown(), [false, true]),
        ] {
            assert_eq!([CLUSTERSET_ZONE, HOST].map(|zone| served.forwards(zone, &seen)), expected, "{case}");
        }
    }
}
