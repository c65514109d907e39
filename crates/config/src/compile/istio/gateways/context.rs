//! What the compilation of a gateway workload's listeners knows of it.

use federation_crds::Kind;
use federation_crds::istio::Gateway;
use mesh::model::{ObjectRef, Workload};

use super::bind::Bindings;
use super::guests::OwnerClaims;
use crate::object;
use crate::resolve::Resolved;
use crate::resolve::secrets::ResolvedSecret;

/// A gateway workload and the routes that it may run.
pub(super) struct Context<'a> {
    pub(super) resolved: &'a Resolved<'a>,
    /// `<namespace>/<pod>`.
    pub(super) key: &'a str,
    pub(super) workload: &'a Workload,
    pub(super) bindings: &'a Bindings<'a>,
    pub(super) claims: &'a OwnerClaims<'a>,
}

impl<'a> Context<'a> {
    /// A Secret that a Gateway names.
    pub(super) fn secret(&self, name: &str) -> ResolvedSecret<'a> {
        self.resolved.secrets.get(self.workload.namespace.as_str(), name)
    }
}

/// A Gateway that a workload runs.
pub(super) struct SelectedGateway<'a> {
    pub(super) gateway: &'a Gateway,
    pub(super) origin: ObjectRef,
}

impl<'a> SelectedGateway<'a> {
    pub(super) fn new(gateway: &'a Gateway) -> Self {
        Self { gateway, origin: object::reference(Kind::Gateway, &gateway.metadata) }
    }

    /// Its name in VirtualServices.
    pub(super) fn name(&self) -> String {
        format!("{}/{}", self.origin.namespace, self.origin.name)
    }
}
