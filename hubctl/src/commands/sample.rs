//! `hubctl sample [NAME]`: the fleet files and manifests in `deploy`, for users who have no checkout.

use anyhow::Result;
use hint::Hint;
use serde::Serialize;

use crate::cli::IMAGE;
use crate::context::Context;
use crate::output::{self, Table};

/// The image in the sample files. A published release has another default image, and prints that instead.
const IMAGE_IN_FILES: &str = concat!("isthmus:", env!("CARGO_PKG_VERSION"));

/// A file that is compiled into `hubctl`.
#[derive(Debug, Serialize)]
struct Sample {
    name: &'static str,
    description: &'static str,
    #[serde(skip)]
    text: &'static str,
}

macro_rules! sample {
    ($name:literal, $file:literal, $description:literal) => {
        Sample {
            name: $name,
            description: $description,
            text: include_str!(concat!("../../../deploy/", $file, ".yaml")),
        }
    };
}

const SAMPLES: [Sample; 14] = [
    sample!("two-clusters", "fleets/two-clusters", "Fleet file: two clusters and one exported service"),
    sample!("three-clusters", "fleets/three-clusters", "Fleet file: three clusters, with a restricted export"),
    sample!("istio-everyday", "fleets/istio-everyday", "Fleet file: Bookinfo, with ingress and egress gateways"),
    sample!("wan", "fleets/wan", "Fleet file: two clusters joined by an emulated WAN"),
    sample!("reviews", "samples/reviews", "Manifests: a server, its Service and a ServiceExport"),
    sample!("web", "samples/web", "Manifests: a client with curl"),
    sample!("canary", "samples/canary", "Manifests: a weighted route between two versions of reviews"),
    sample!("network-policy-member", "network-policies/member", "NetworkPolicies for isthmus-system"),
    sample!("network-policy-hub", "network-policies/hub", "NetworkPolicies for the hub"),
    sample!("network-policy-cni", "network-policies/cni", "NetworkPolicies for the node agents of the CNI plugin"),
    sample!("network-policy-workloads", "network-policies/workloads", "NetworkPolicies for a namespace with sidecars"),
    sample!("prometheus", "addons/prometheus", "Add-on: Prometheus, with alert rules"),
    sample!("grafana", "addons/grafana", "Add-on: Grafana, with dashboards"),
    sample!("jaeger", "addons/jaeger", "Add-on: Jaeger"),
];

/// Prints the sample with this name, or lists all samples.
pub(super) fn run(context: &Context, name: Option<&str>) -> Result<u8> {
    match name {
        Some(name) => output::text(&find(name)?.text.replace(IMAGE_IN_FILES, IMAGE))?,
        None => {
            let mut table = Table::new(&["NAME", "DESCRIPTION"]);
            SAMPLES.iter().for_each(|sample| table.row([sample.name, sample.description].map(str::to_owned)));
            output::print(context.output, &table, &SAMPLES)?;
        }
    }
    Ok(0)
}

fn find(name: &str) -> Result<&'static Sample> {
    SAMPLES.iter().find(|sample| sample.name == name).ok_or_else(|| {
        let names = SAMPLES.map(|sample| sample.name).join(", ");
        Hint::error(format!("unknown sample {name:?}"), format!("use one of: {names}"))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_file_in_deploy_is_a_sample() {
        let deploy = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../deploy");
        let files = ["fleets", "samples", "network-policies", "addons"]
            .iter()
            .flat_map(|directory| deploy.join(directory).read_dir().unwrap());
        let files = files.map(|entry| entry.unwrap().path());
        let files: Vec<_> = files.filter(|path| path.extension().is_some_and(|end| end == "yaml")).collect();
        assert_eq!(files.len(), SAMPLES.len());
        for path in files {
            let text = std::fs::read_to_string(&path).unwrap();
            assert!(SAMPLES.iter().any(|sample| sample.text == text), "{}", path.display());
        }
    }

    #[test]
    fn the_hint_for_an_unknown_name_lists_the_samples() {
        let error = find("review").unwrap_err();
        assert!(error.downcast_ref::<Hint>().unwrap().hint.contains("reviews, web"));
    }
}
