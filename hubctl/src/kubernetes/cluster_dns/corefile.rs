//! The zone of all clusters in CoreDNS's configuration: an edit of text that can be taken back exactly.

use std::collections::BTreeMap;

use super::forwarding::Forwarding;

/// The first and the last line of what is ours. Everything between them is replaced or removed as a whole.
const BEGIN: &str = "# BEGIN isthmus: `hubctl uninstall` removes these lines";
const END: &str = "# END isthmus";

/// Why a Corefile was left as it is.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum CorefileError {
    /// CoreDNS refuses to start with two blocks for one zone.
    #[error("line {line} of the Corefile already serves {zone}")]
    ZoneTaken { line: usize, zone: String },
    /// A file that the Corefile imports has a block for the zone.
    #[error("the key {key} of the ConfigMap coredns-custom already serves {zone}")]
    ZoneImported { key: String, zone: String },
    /// Somebody edited the markers.
    #[error("the Corefile has `{BEGIN}` without `{END}`")]
    Unterminated,
}

impl CorefileError {
    /// Returns the hint that tells the operator how to fix the error.
    pub(crate) fn hint(&self, shim: &str) -> String {
        match self {
            Self::ZoneTaken { .. } | Self::ZoneImported { .. } => format!(
                "if nothing else needs that block, remove it and run `hubctl install dns`, or make it forward to {shim}"
            ),
            Self::Unterminated => {
                "remove the remaining Isthmus lines with `kubectl -n kube-system edit configmap coredns`".to_owned()
            }
        }
    }
}

/// The block that forwards the zone to the DNS shim. Over TCP CoreDNS notices at once that a pod of the shim has gone. Its
/// sockets of UDP would stay tied to that pod by conntrack, and queries would time out.
pub(super) fn server_block(forwarding: Forwarding<'_>) -> String {
    let shim = forwarding.shim;
    let zones = forwarding.zones().join(":53 ");
    format!("{BEGIN}\n{zones}:53 {{\n    errors\n    forward . {shim} {{\n        force_tcp\n    }}\n}}\n{END}\n")
}

/// The Corefile with the zone pointed at the shim, whatever it was pointed at before.
pub(super) fn with_zone(corefile: &str, forwarding: Forwarding<'_>) -> Result<String, CorefileError> {
    let mut text = without_zone(corefile)?;
    check_zones(&text, forwarding)?;
    if !text.is_empty() && !text.ends_with('\n') {
        text.push('\n');
    }
    text.push_str(&server_block(forwarding));
    Ok(text)
}

/// The Corefile without our lines.
pub(crate) fn without_zone(corefile: &str) -> Result<String, CorefileError> {
    let Some((before, rest)) = corefile.split_once(BEGIN) else { return Ok(corefile.to_owned()) };
    let (_, after) = rest.split_once(END).ok_or(CorefileError::Unterminated)?;
    Ok(format!("{before}{}", after.strip_prefix('\n').unwrap_or(after)))
}

/// Whether CoreDNS also reads the keys `*.server` of the ConfigMap `coredns-custom`. Providers that overwrite the Corefile
/// have it, for whatever their users add.
pub(crate) fn imports_servers(corefile: &str) -> bool {
    corefile.lines().map(str::trim).any(|line| line.starts_with("import ") && line.ends_with("/*.server"))
}

/// Fails if the Corefile or a file that it imports already has a server block for one of the zones. `imported` holds
/// the other keys of `coredns-custom`.
pub(super) fn check_import(
    corefile: &str,
    imported: &BTreeMap<String, String>,
    forwarding: Forwarding<'_>,
) -> Result<(), CorefileError> {
    check_zones(corefile, forwarding)?;

    for (key, text) in imported.iter().filter(|(key, _)| key.ends_with(".server")) {
        if let Some(zone) = forwarding.zones().into_iter().find(|zone| serves_zone(text, zone).is_some()) {
            return Err(CorefileError::ZoneImported { key: key.clone(), zone: zone.to_owned() });
        }
    }
    Ok(())
}

/// Fails if the Corefile has a server block for one of the zones.
fn check_zones(corefile: &str, forwarding: Forwarding<'_>) -> Result<(), CorefileError> {
    let taken =
        |zone: &str| Some(CorefileError::ZoneTaken { line: serves_zone(corefile, zone)?, zone: zone.to_owned() });
    forwarding.zones().into_iter().find_map(taken).map_or(Ok(()), Err)
}

/// The line of a server block for exactly this zone, from 1.
pub(super) fn serves_zone(corefile: &str, wanted: &str) -> Option<usize> {
    let zone = |word: &str| {
        let name = word.trim_end_matches(',').trim_start_matches("dns://");
        name.split(':').next().unwrap_or_default().trim_end_matches('.').eq_ignore_ascii_case(wanted)
    };
    let mut depth = 0_usize;
    for (index, line) in corefile.lines().enumerate() {
        let line = line.split('#').next().unwrap_or_default().trim();
        // Keys of a block stand outside of all braces; several may share it, also on lines of their own.
        if depth == 0 && line.trim_end_matches('{').split_whitespace().any(zone) {
            return Some(index + 1);
        }
        if line.ends_with('{') {
            depth += 1;
        } else if line == "}" {
            depth = depth.saturating_sub(1);
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use mesh::model::CLUSTERSET_ZONE as ZONE;

    use super::*;

    /// As kubeadm writes it, and so kind.
    const KUBEADM: &str = ".:53 {
    errors
    health {
       lameduck 5s
    }
    ready
    kubernetes cluster.local in-addr.arpa ip6.arpa {
       pods insecure
       fallthrough in-addr.arpa ip6.arpa
       ttl 30
    }
    prometheus :9153
    forward . /etc/resolv.conf {
       max_concurrent 1000
    }
    cache 30 {
       disable success cluster.local
       disable denial cluster.local
    }
    loop
    reload
    loadbalance
}
";
    /// As EKS has it: without a newline at the end.
    const EKS: &str = ".:53 {
    errors
    health {
        lameduck 5s
      }
    ready
    kubernetes cluster.local in-addr.arpa ip6.arpa {
      pods insecure
      fallthrough in-addr.arpa ip6.arpa
    }
    prometheus :9153
    forward . /etc/resolv.conf
    cache 30
    loop
    reload
    loadbalance
}";
    /// As k3s has it.
    const K3S: &str = ".:53 {
    errors
    kubernetes cluster.local in-addr.arpa ip6.arpa {
      pods insecure
      fallthrough in-addr.arpa ip6.arpa
    }
    forward . /etc/resolv.conf
    import /etc/coredns/custom/*.override
}
import /etc/coredns/custom/*.server
";

    fn check_zone_import(corefile: &str, imported: &BTreeMap<String, String>) -> Result<(), CorefileError> {
        check_import(corefile, imported, Forwarding::to("10.96.0.5"))
    }

    #[test]
    fn host_names_share_the_block_unless_another_block_serves_one() {
        let names = ["db.example.com".to_owned()];
        let forwarding = Forwarding { shim: "10.96.0.5", host_names: &names };
        let with_name = with_zone(KUBEADM, forwarding).unwrap();
        assert!(with_name.contains("\nclusterset.local:53 db.example.com:53 {\n"), "{with_name}");

        let without_name = with_zone(&with_name, Forwarding::to("10.96.0.5"));
        assert_eq!(without_name, with_zone(KUBEADM, Forwarding::to("10.96.0.5")));

        let taken = with_zone("DB.example.com {\n}\n", forwarding);
        assert_eq!(taken, Err(CorefileError::ZoneTaken { line: 1, zone: names[0].clone() }));
        assert!(with_zone("example.com {\n}\n", forwarding).is_ok());
    }

    #[test]
    fn the_zone_is_not_imported_if_other_software_serves_it() {
        let foreign = "clusterset.local:53 {\n    forward . 10.128.0.5\n}\n";
        let imported = |key: &str, text: &str| BTreeMap::from([(key.to_owned(), text.to_owned())]);

        let key = "lighthouse.server".to_owned();
        assert_eq!(
            check_zone_import(K3S, &imported(&key, foreign)),
            Err(CorefileError::ZoneImported { key, zone: ZONE.into() })
        );
        let in_corefile = check_zone_import(&format!("{foreign}{K3S}"), &BTreeMap::new());
        assert_eq!(in_corefile, Err(CorefileError::ZoneTaken { line: 1, zone: ZONE.into() }));

        assert_eq!(check_zone_import(K3S, &imported("lighthouse.disabled", foreign)), Ok(()));
        assert_eq!(check_zone_import(K3S, &imported("corp.server", "corp.example:53 {\n}\n")), Ok(()));
    }

    #[test]
    fn the_zone_is_added_once_and_taken_back_exactly() {
        for corefile in [KUBEADM, EKS, K3S, ""] {
            let once = with_zone(corefile, Forwarding::to("10.96.0.5")).unwrap();
            let block = "clusterset.local:53 {\n    errors\n    forward . 10.96.0.5 {\n        force_tcp\n    }\n}\n";
            assert!(once.ends_with(&format!("{block}# END isthmus\n")));
            assert_eq!(with_zone(&once, Forwarding::to("10.96.0.5")).unwrap(), once, "again is once");
            let moved = with_zone(&once, Forwarding::to("10.96.0.6")).unwrap();
            assert!(moved.contains("10.96.0.6") && !moved.contains("10.96.0.5"), "{moved}");
            assert_eq!(without_zone(&moved).unwrap().trim_end(), corefile.trim_end());
        }
        assert_eq!(without_zone(&with_zone(KUBEADM, Forwarding::to("10.96.0.5")).unwrap()).unwrap(), KUBEADM);
        assert_eq!(without_zone(KUBEADM).unwrap(), KUBEADM);
    }

    #[test]
    fn lines_behind_ours_stay() {
        let later =
            format!("{}example.org {{\n    whoami\n}}\n", with_zone(KUBEADM, Forwarding::to("10.96.0.5")).unwrap());
        assert_eq!(without_zone(&later).unwrap(), format!("{KUBEADM}example.org {{\n    whoami\n}}\n"));
    }

    #[test]
    fn a_zone_of_somebody_else_is_not_served_twice() {
        for block in [
            "clusterset.local:53 {",
            "clusterset.local {",
            "a.example clusterset.local.:53 {",
            "clusterset.local,\nb {",
        ] {
            let corefile = format!("{KUBEADM}{block}\n    forward . 10.0.0.1\n}}\n");
            let line = KUBEADM.lines().count() + 1;
            assert_eq!(
                with_zone(&corefile, Forwarding::to("10.96.0.5")),
                Err(CorefileError::ZoneTaken { line, zone: ZONE.into() }),
                "{block}"
            );
        }
        // A plugin's argument and a comment are no server blocks.
        let plugin = KUBEADM.replace("    loop\n", "    multicluster clusterset.local\n");
        assert!(with_zone(&format!("{plugin}# clusterset.local {{\n"), Forwarding::to("10.96.0.5")).is_ok());
    }

    #[test]
    fn half_of_our_lines_are_left_to_the_operator() {
        let corefile = with_zone(KUBEADM, Forwarding::to("10.96.0.5")).unwrap().replace(END, "");
        assert_eq!(without_zone(&corefile), Err(CorefileError::Unterminated));
    }

    #[test]
    fn providers_with_a_place_for_additions_are_noticed() {
        assert!(imports_servers(K3S));
        assert!(!imports_servers(KUBEADM) && !imports_servers(EKS));
    }
}
