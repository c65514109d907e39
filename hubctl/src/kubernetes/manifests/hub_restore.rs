//! The objects through which a restore reaches the hub's volumes.

use k8s_openapi::api::core::v1::{PersistentVolumeClaim, PersistentVolumeClaimVolumeSource, Pod, Volume};

use super::hub::{Hub, NAME, claim_name};
use super::parts::{metadata, name_label};
use super::pod::{DATA_DIR, ProgramPod, mounted};
use super::rollout::{placed, spread};
use crate::kubernetes::profile::PodOptions;

/// A dedicated label keeps restore pods out of the hub's Services.
const COMPONENT: &str = "hub-restore";

impl Hub {
    /// The volume claim that the StatefulSet would make for a pod.
    pub(crate) fn claim_of(&self, pod: u64) -> PersistentVolumeClaim {
        PersistentVolumeClaim { metadata: metadata(NAME, &claim_name(pod)), ..self.volume_claim() }
    }

    /// A pod that waits in the data directory of a pod of the hub.
    pub(crate) fn restore_pod(&self, pod: u64) -> Pod {
        let claim = PersistentVolumeClaimVolumeSource { claim_name: claim_name(pod), read_only: None };
        let volume = Volume { name: "data".to_owned(), persistent_volume_claim: Some(claim), ..Volume::default() };
        let program = ProgramPod {
            component: NAME,
            image: &self.image,
            config: "",
            arguments: vec!["3600".to_owned()],
            ports: Vec::new(),
            mounted: vec![mounted(volume, DATA_DIR, false)],
            cpu: "20m",
            memory: "16Mi",
            grace_seconds: 1,
            calls_api_server: false,
        };
        let mut spec = placed(spread(COMPONENT, program.template()), &self.settings.workloads, &PodOptions::default())
            .spec
            .unwrap_or_default();
        spec.restart_policy = Some("Never".to_owned());
        for container in &mut spec.containers {
            container.command = Some(vec!["sleep".to_owned()]);
            container.working_dir = Some(DATA_DIR.to_owned());
            (container.readiness_probe, container.liveness_probe) = (None, None);
        }
        let mut metadata = metadata(NAME, &format!("{COMPONENT}-{pod}"));
        metadata.labels.get_or_insert_default().extend(name_label(COMPONENT));
        Pod { metadata, spec: Some(spec), ..Pod::default() }
    }
}
