//! The calls with which an operator changes the scope or the instance of a member.

use api::hub::{HandOverRequest, MembershipChange, SetScopeRequest};

use super::HubClient;
use crate::error::HubError;

impl HubClient {
    /// Replaces a member's scope.
    pub async fn set_scope(&self, request: SetScopeRequest) -> Result<MembershipChange, HubError> {
        self.call(request, |mut rpc, request| async move { rpc.set_scope(request).await }).await
    }

    /// Gives a member's name to one of its fenced instances.
    pub async fn hand_over(&self, request: HandOverRequest) -> Result<MembershipChange, HubError> {
        self.call(request, |mut rpc, request| async move { rpc.hand_over(request).await }).await
    }
}
