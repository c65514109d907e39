//! Turns the files and flags of `join-cluster`, `install` and `preflight` into a member.

use anyhow::Result;
use mesh::model::ClusterName;

use crate::cli::IMAGE;
use crate::kubernetes::hub_address;
use crate::kubernetes::manifests::{Gateways, Member, ServiceType};
use crate::kubernetes::preflight::{self, Facts};
use crate::kubernetes::settings::{MemberSettings, explain_field};
use crate::kubernetes::values::{ClusterValues, Installer, Part, Patch};
use crate::output::note;

/// What a command asks for.
pub(super) struct Request<'a> {
    pub(super) patches: &'a [Patch],
    /// The parts that begin from their defaults, instead of from what is installed.
    pub(super) reset: &'a [Part],
    pub(super) installer: Installer,
}

impl Request<'_> {
    /// A member without any setting. Gateways with addresses of the operator get node ports, and others as the hub does.
    pub(super) fn default_member(&self, cluster: ClusterName, facts: &Facts) -> Member {
        let has_addresses = self.patches.iter().any(|patch| patch.names("/gateways/addresses/0"));
        let service_type = if has_addresses { ServiceType::NodePort } else { hub_address::service_type(&facts.nodes) };

        let gateways = Gateways { service_type, ..Gateways::default() };
        Member { gateways, defaults: facts.platform.defaults(), ..Member::new(cluster, IMAGE.to_owned()) }
    }

    /// The name that a file gives the cluster.
    pub(super) fn cluster(&self) -> Option<&str> {
        self.patches.iter().rev().find_map(|patch| patch.text("/cluster"))
    }

    /// The values of `base` after the request.
    pub(super) fn values(&self, base: &Member, facts: &Facts) -> Result<ClusterValues> {
        let defaults = ClusterValues::of(&self.default_member(base.cluster.clone(), facts));
        ClusterValues::of(base).reset(&defaults, self.reset).patched(&defaults, self.patches, self.installer)
    }
}

/// Checks the settings by themselves.
pub(super) fn check_settings(member: &mut Member) -> Result<()> {
    member.settings.check()?;
    member.profile.check()?;
    if let Some(message) = member.settings.tighten_gateway_policies() {
        note(message);
    }

    let MemberSettings { relays, relay_for, .. } = &member.settings;
    settings::agent::connectivity(member.gateways.outbound_only, ("relays", relays), ("relayFor", relay_for))
        .map_err(explain_field)?;
    // Some settings contradict each other only in the finished objects.
    member.proxies().and(member.profile_objects()).map(drop)
}

/// Checks the settings and the cluster before anything is changed.
pub(super) fn check(facts: &Facts, member: &mut Member, is_skipped: bool) -> Result<()> {
    check_settings(member)?;
    preflight::report(facts, preflight::of_member(facts, member), is_skipped)
}
