//! Who a proxy is, by the service account token of its pod: the API server verifies the token, [`account_of`] decides what
//! it proves.
//!
//! Nothing is cached, so a token that expired or whose pod is gone proves nothing any more.

use std::time::Duration;

use identity::bootstrap::TOKEN_AUDIENCE;
use k8s_openapi::api::authentication::v1::{TokenReview, TokenReviewSpec, TokenReviewStatus};
use kube::api::PostParams;
use mesh::model::Namespace;
use tokio::sync::Semaphore;

/// Key of the user's extra information with the pod to which the token is bound.
const POD_NAME: &str = "authentication.kubernetes.io/pod-name";
/// Maximum of concurrent reviews. Any client of the listener can cause them, and the API server has other clients.
const MAX_REVIEWS: usize = 16;
/// For waiting and for the review. The client's request ends after 10 s.
const TIMEOUT: Duration = Duration::from_secs(5);
/// The longest token that is sent to the API server; real ones have about 1 KiB.
const MAX_TOKEN: usize = 16 * 1024;

/// The service account of a pod.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct PodAccount {
    pub(crate) namespace: Namespace,
    pub(crate) service_account: String,
}

/// Why a token does not prove that its sender is the pod that it names. The texts are for the sender too: they only repeat
/// what it sent.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum TokenRefusal {
    #[error("the token is not valid\nhint: the pod needs a projected token with the audience {TOKEN_AUDIENCE:?}")]
    NotAuthenticated,
    #[error(
        "the token does not have the audience {TOKEN_AUDIENCE:?}\nhint: the pod needs a projected token with this \
         audience"
    )]
    WrongAudience,
    #[error("the token belongs to {0:?}, not to a service account\nhint: use the projected token of the pod")]
    NoServiceAccount(String),
    #[error(
        "the token is not bound to a pod\nhint: use a projected token; tokens from a Secret or from `kubectl create \
         token` are not bound to a pod"
    )]
    NoPod,
    #[error(
        "the token belongs to the pod {found}, not to {requested}\nhint: set POD_NAMESPACE and POD_NAME to the pod's \
         own namespace and name"
    )]
    OtherPod { found: String, requested: String },
}

/// Why a proxy is not identified.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ReviewError {
    #[error(transparent)]
    Refused(#[from] TokenRefusal),
    #[error("the API server did not review the token")]
    ApiServer(#[source] Box<kube::Error>),
    #[error(
        "the agent is not allowed to create TokenReviews\nhint: the agent's role needs the verb create for \
         tokenreviews"
    )]
    Forbidden,
    #[error("the API server did not review the token within {} s", TIMEOUT.as_secs())]
    TimedOut,
}

/// Asks the API server about tokens.
pub(crate) struct TokenReviewer {
    client: kube::Client,
    permits: Semaphore,
}

impl TokenReviewer {
    pub(crate) fn new(client: kube::Client) -> Self {
        Self { client, permits: Semaphore::new(MAX_REVIEWS) }
    }

    /// The service account of the pod `<namespace>/<name>`, if the token is that pod's.
    pub(crate) async fn identify(&self, pod: &str, token: &str) -> Result<PodAccount, ReviewError> {
        if !may_be_token(token) {
            return Err(TokenRefusal::NotAuthenticated.into());
        }
        let status = tokio::time::timeout(TIMEOUT, self.review(token)).await.map_err(|_| ReviewError::TimedOut)??;
        if let Some(error) = &status.error {
            tracing::info!(pod, error, "the API server rejected a token");
        }
        Ok(account_of(&status, pod)?)
    }

    async fn review(&self, token: &str) -> Result<TokenReviewStatus, ReviewError> {
        // Closed never; without a permit the reviews would only be unlimited.
        let _permit = self.permits.acquire().await;
        let spec = TokenReviewSpec { token: token.to_owned(), audiences: Some(vec![TOKEN_AUDIENCE.to_owned()]) };
        let review = TokenReview { spec, ..TokenReview::default() };
        let reviewed = kube::Api::all(self.client.clone()).create(&PostParams::default(), &review).await;
        match reviewed {
            Ok(TokenReview { status, .. }) => Ok(status.unwrap_or_default()),
            Err(kube::Error::Api(status)) if status.is_forbidden() => Err(ReviewError::Forbidden),
            Err(error) => Err(ReviewError::ApiServer(Box::new(error))),
        }
    }
}

/// Whether it is worth a request: a JSON Web Token has three parts.
fn may_be_token(text: &str) -> bool {
    let is_part = |part: &str| {
        !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-' || byte == b'_')
    };
    text.len() <= MAX_TOKEN && text.split('.').count() == 3 && text.split('.').all(is_part)
}

/// The service account of the pod `<namespace>/<name>`, if the reviewed token is that pod's.
pub(crate) fn account_of(status: &TokenReviewStatus, pod: &str) -> Result<PodAccount, TokenRefusal> {
    let user = status.user.as_ref().filter(|_| status.authenticated == Some(true));
    let user = user.ok_or(TokenRefusal::NotAuthenticated)?;
    // An API server that knows no audiences leaves them out, and would accept a token for anything.
    if !status.audiences.iter().flatten().any(|audience| audience == TOKEN_AUDIENCE) {
        return Err(TokenRefusal::WrongAudience);
    }
    let name = user.username.clone().unwrap_or_default();
    let account = name.strip_prefix("system:serviceaccount:").and_then(|account| account.split_once(':'));
    let account = account.and_then(|(namespace, account)| Some((Namespace::new(namespace).ok()?, account.to_owned())));
    let Some((namespace, service_account)) = account else { return Err(TokenRefusal::NoServiceAccount(name)) };
    let bound = user.extra.as_ref().and_then(|extra| extra.get(POD_NAME));
    let Some([bound]) = bound.map(Vec::as_slice) else { return Err(TokenRefusal::NoPod) };
    let found = format!("{namespace}/{bound}");
    if found != pod {
        return Err(TokenRefusal::OtherPod { found, requested: pod.chars().take(320).collect() });
    }
    Ok(PodAccount { namespace, service_account })
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::kubernetes::testing::ApiServer;

    /// As Kubernetes 1.34 answers for a projected token.
    fn reviewed() -> Value {
        json!({
            "authenticated": true,
            "audiences": ["isthmus"],
            "user": {
                "username": "system:serviceaccount:shop:cart",
                "uid": "5bd1c4b5-6d6b-4d0a-8c50-6d2f0a7a7f1e",
                "groups": ["system:serviceaccounts", "system:serviceaccounts:shop", "system:authenticated"],
                "extra": {
                    "authentication.kubernetes.io/credential-id": ["JTI=1"],
                    "authentication.kubernetes.io/node-name": ["node-1"],
                    "authentication.kubernetes.io/pod-name": ["cart-7d9f-x2x9z"],
                    "authentication.kubernetes.io/pod-uid": ["0f3b6e0e"],
                },
            },
        })
    }

    fn account(status: Value, pod: &str) -> Result<PodAccount, TokenRefusal> {
        account_of(&serde_json::from_value(status).expect("a status"), pod)
    }

    #[test]
    fn a_token_proves_the_account_of_the_pod_to_which_it_is_bound() {
        let cart = PodAccount { namespace: "shop".parse().expect("valid"), service_account: "cart".to_owned() };
        assert_eq!(account(reviewed(), "shop/cart-7d9f-x2x9z"), Ok(cart));
    }

    #[test]
    fn everything_else_is_refused() {
        let pod = "shop/cart-7d9f-x2x9z";
        let other = |requested: &str| TokenRefusal::OtherPod { found: pod.to_owned(), requested: requested.to_owned() };
        let no_account = |name: &str| TokenRefusal::NoServiceAccount(name.to_owned());
        let cases = [
            ("/authenticated", json!(false), pod, TokenRefusal::NotAuthenticated),
            ("/authenticated", Value::Null, pod, TokenRefusal::NotAuthenticated),
            ("/user", Value::Null, pod, TokenRefusal::NotAuthenticated),
            ("/audiences", Value::Null, pod, TokenRefusal::WrongAudience),
            ("/audiences", json!(["https://kubernetes.default.svc"]), pod, TokenRefusal::WrongAudience),
            ("/user/username", json!("admin"), pod, no_account("admin")),
            ("/user/username", json!("system:serviceaccount:shop"), pod, no_account("system:serviceaccount:shop")),
            ("/user/username", json!("system:node:node-1"), pod, no_account("system:node:node-1")),
            ("/user/extra", Value::Null, pod, TokenRefusal::NoPod),
            ("/user/extra/authentication.kubernetes.io~1pod-name", json!([]), pod, TokenRefusal::NoPod),
            ("/user/extra/authentication.kubernetes.io~1pod-name", json!(["a", "b"]), pod, TokenRefusal::NoPod),
            ("/audiences/0", json!("isthmus"), "shop/cart-1", other("shop/cart-1")),
            ("/audiences/0", json!("isthmus"), "default/cart-7d9f-x2x9z", other("default/cart-7d9f-x2x9z")),
            ("/audiences/0", json!("isthmus"), "cart-7d9f-x2x9z", other("cart-7d9f-x2x9z")),
        ];
        for (field, value, pod, expected) in cases {
            let mut status = reviewed();
            *status.pointer_mut(field).expect(field) = value;
            assert_eq!(account(status, pod), Err(expected), "{field}");
        }
    }

    #[tokio::test]
    async fn the_api_server_is_asked_for_our_audience_and_its_silence_is_no_refusal() {
        let server = ApiServer::default();
        server.review_tokens_with(|spec| {
            assert_eq!(spec, &json!({"token": "a.b.c", "audiences": ["isthmus"]}));
            reviewed()
        });
        let reviewer = TokenReviewer::new(server.client());
        let account = reviewer.identify("shop/cart-7d9f-x2x9z", "a.b.c").await.expect("identified");
        assert_eq!(account.service_account, "cart");
        for garbage in ["", "secret", "a.b", "a.b.c.d", "a..c", "a.b.c d"] {
            let refused = reviewer.identify("shop/cart-7d9f-x2x9z", garbage).await;
            assert!(matches!(refused, Err(ReviewError::Refused(TokenRefusal::NotAuthenticated))), "{garbage}");
        }
        assert_eq!(server.requests().len(), 1, "garbage costs the API server nothing");
        server.fail_with(403);
        assert!(matches!(reviewer.identify("a/b", "a.b.c").await, Err(ReviewError::Forbidden)));
        server.fail_with(500);
        assert!(matches!(reviewer.identify("a/b", "a.b.c").await, Err(ReviewError::ApiServer(_))));
    }
}
