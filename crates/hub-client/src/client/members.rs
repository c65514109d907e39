//! The calls about the rights of a member: its scope, its instance, and the names that it may export.

use api::hub::{CheckExportRequest, CheckExportResponse, HandOverRequest, MembershipChange, SetScopeRequest};

use super::HubClient;
use crate::error::HubError;

impl HubClient {
    /// Replaces a member's scope.
    pub async fn set_scope(&self, request: SetScopeRequest) -> Result<MembershipChange, HubError> {
        self.call(request, |mut rpc, request| async move { rpc.set_scope(request).await }).await
    }

    /// Asks whether the hub would accept an export of the calling member; agents only.
    pub async fn check_export(&self, request: CheckExportRequest) -> Result<CheckExportResponse, HubError> {
        self.call(request, |mut rpc, request| async move { rpc.check_export(request).await }).await
    }

    /// Gives a member's name to one of its fenced instances.
    pub async fn hand_over(&self, request: HandOverRequest) -> Result<MembershipChange, HubError> {
        self.call(request, |mut rpc, request| async move { rpc.hand_over(request).await }).await
    }
}
