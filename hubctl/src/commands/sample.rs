//! `hubctl sample [NAME]`: the files of `deploy/fleets` and `deploy/samples`, for users who have no checkout.

use anyhow::Result;
use hint::Hint;
use serde::Serialize;

use crate::context::Context;
use crate::output::{self, Table};

/// A file that is compiled into `hubctl`.
#[derive(Debug, Serialize)]
struct Sample {
    /// The file name without `.yaml`.
    name: &'static str,
    description: &'static str,
    #[serde(skip)]
    text: &'static str,
}

macro_rules! sample {
    ($directory:literal, $name:literal, $description:literal) => {
        Sample {
            name: $name,
            description: $description,
            text: include_str!(concat!("../../../deploy/", $directory, "/", $name, ".yaml")),
        }
    };
}

const SAMPLES: [Sample; 7] = [
    sample!("fleets", "two-clusters", "Fleet file: two clusters and one exported service"),
    sample!("fleets", "three-clusters", "Fleet file: three clusters, a restricted export and an unmeshed workload"),
    sample!("fleets", "istio-everyday", "Fleet file: Bookinfo's services, with ingress and egress gateways"),
    sample!("fleets", "wan", "Fleet file: two clusters joined by an emulated WAN"),
    sample!("samples", "reviews", "Manifests: a server, its Service and a ServiceExport"),
    sample!("samples", "web", "Manifests: a client with curl"),
    sample!("samples", "canary", "Manifests: a weighted route between two versions of reviews"),
];

/// Prints the sample with this name, or lists all samples.
pub(super) fn run(context: &Context, name: Option<&str>) -> Result<u8> {
    match name {
        Some(name) => output::text(find(name)?.text)?,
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
        let files = ["fleets", "samples"].iter().flat_map(|directory| deploy.join(directory).read_dir().unwrap());
        let files = files.map(|entry| entry.unwrap().path());
        let files: Vec<_> = files.filter(|path| path.extension().is_some_and(|end| end == "yaml")).collect();
        assert_eq!(files.len(), SAMPLES.len());
        for path in files {
            let sample = find(path.file_stem().unwrap().to_str().unwrap()).unwrap();
            assert_eq!(sample.text, std::fs::read_to_string(&path).unwrap());
        }
    }

    #[test]
    fn the_hint_for_an_unknown_name_lists_the_samples() {
        let error = find("review").unwrap_err();
        assert!(error.downcast_ref::<Hint>().unwrap().hint.contains("reviews, web"));
    }
}
