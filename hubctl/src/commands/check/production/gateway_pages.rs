//! The items of `hubctl check --production` that follow from the metrics of a cluster's gateways.

use anyhow::{Context as _, Result};

use super::judged::{Judged, require};
use crate::commands::check::probe::{PROBE_TIMEOUT, Verdict};
use crate::installation::Cluster;

/// The number of packets that a gateway must have received in fast transfers before packet merging can be judged. This
/// is about 150 MB.
const FAST_PACKETS_MIN: u64 = 100_000;
/// The lowest average number of packets per buffer that shows that a node merges packets.
const MERGED_PACKETS_MIN: u64 = 2;

/// The metrics of all gateways of a cluster.
pub(super) struct GatewayPages(Vec<Page>);

struct Page {
    gateway: String,
    text: String,
}

impl GatewayPages {
    pub(super) async fn fetch(cluster: &Cluster) -> Result<Self> {
        let mut pages = Vec::new();
        for gateway in &cluster.gateways {
            let (_, bytes) = gateway.admin.get("/metrics", PROBE_TIMEOUT).await?;
            pages.push(Page { gateway: gateway.name.clone(), text: String::from_utf8_lossy(&bytes).into_owned() });
        }
        Ok(Self(pages))
    }

    pub(super) fn socket_buffers(&self) -> Result<Judged> {
        let granted = self.count(|page| Ok(page.value("isthmus_gateway_udp_socket_buffer_refused")? == 0))?;

        let seen = format!("granted to {granted} of {} gateways", self.0.len());
        let hint = "raise net.core.rmem_max and net.core.wmem_max on their nodes, and restart them";
        Ok(require(granted == self.0.len(), seen, hint))
    }

    /// Judges whether the gateways' nodes merge the UDP packets of fast transfers. Merging only saves CPU, so the
    /// result is a warning at most.
    pub(super) fn packet_merging(&self) -> Result<Judged> {
        let packets = |page: &Page| page.value("isthmus_gateway_udp_fast_packets_total");
        let buffers = |page: &Page| page.value("isthmus_gateway_udp_fast_buffers_total");
        let is_tested = |page: &Page| Ok(packets(page)? >= FAST_PACKETS_MIN);

        let tested = self.count(is_tested)?;
        let unmerged =
            self.count(|page| Ok(is_tested(page)? && packets(page)? / MERGED_PACKETS_MIN < buffers(page)?))?;
        anyhow::ensure!(
            tested > 0,
            "no gateway has received a transfer above 320 Mbit/s, and slower ones do not need it"
        );

        let hint = "run `ethtool -K <device> rx-udp-gro-forwarding on` on their nodes";
        Ok(match unmerged {
            0 => (Verdict::Ok, format!("merged for all {tested} gateways with fast transfers")),
            _ => (
                Verdict::Warn,
                format!("{unmerged} of {tested} gateways get fast transfers packet by packet; hint: {hint}"),
            ),
        })
    }

    /// Judges whether the gateways run the optimised build. The sidecars come from the same image. That build only
    /// saves CPU, so the result is a warning at most.
    pub(super) fn build(&self) -> Result<Judged> {
        let plain = self.count(|page| Ok(page.value("isthmus_gateway_optimised_build")? == 0))?;

        let hint = "the optimised build needs far less CPU; build it with `deploy/image.sh TAG`";
        Ok(match plain {
            0 => (Verdict::Ok, "optimised".to_owned()),
            _ => (Verdict::Warn, format!("{plain} of {} gateways have the plain build; hint: {hint}", self.0.len())),
        })
    }

    fn count(&self, holds: impl Fn(&Page) -> Result<bool>) -> Result<usize> {
        self.0.iter().map(|page| holds(page).map(usize::from)).sum()
    }
}

impl Page {
    /// Returns the value of a metric that has no labels.
    fn value(&self, metric: &str) -> Result<u64> {
        let value = self.text.lines().find_map(|line| line.strip_prefix(metric)?.strip_prefix(' ')?.parse().ok());
        value.with_context(|| format!("{} does not report it", self.gateway))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pages(texts: &[String]) -> GatewayPages {
        GatewayPages(texts.iter().map(|text| Page { gateway: "gateway".to_owned(), text: text.clone() }).collect())
    }

    #[test]
    fn only_gateways_with_fast_transfers_show_whether_their_nodes_merge_packets() {
        let page = |packets: u64, buffers: u64| {
            format!(
                "isthmus_gateway_udp_fast_packets_total {packets}\nisthmus_gateway_udp_fast_buffers_total {buffers}\n"
            )
        };
        let verdict = |texts: &[String]| pages(texts).packet_merging().ok().map(|(verdict, _)| verdict);

        assert_eq!(verdict(&[page(900_000, 50_000), page(90, 90)]), Some(Verdict::Ok));
        assert_eq!(verdict(&[page(900_000, 50_000), page(900_000, 890_000)]), Some(Verdict::Warn));
        assert_eq!(verdict(&[page(90, 90)]), None);
        assert_eq!(verdict(&[String::new()]), None, "a page without the metrics");
    }

    #[test]
    fn one_plain_gateway_is_a_warning() {
        let [plain, optimised] = [0, 1].map(|value| format!("isthmus_gateway_optimised_build {value}\n"));
        assert_eq!(pages(&[optimised.clone(), plain]).build().unwrap().0, Verdict::Warn);
        assert_eq!(pages(&[optimised]).build().unwrap().0, Verdict::Ok);
    }
}
