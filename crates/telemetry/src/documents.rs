//! The routes of `admin_api` on an admin listener.

use admin_api::Route;
use serde_json::json;

use crate::admin::Admin;

impl Admin {
    /// Serves a route of `admin_api`. The type of the handler's argument selects the path and the document.
    #[must_use]
    pub fn document<R, F, A>(self, answer: F) -> Self
    where
        R: Route,
        F: Fn(R) -> A + Send + Sync + 'static,
        A: Future<Output = R::Document> + Send + 'static,
    {
        self.route(R::PATH, move |query| {
            let document = answer(R::from_parameters(|name| query.get(name)));
            async move { serde_json::to_value(document.await).unwrap_or_else(|error| json!({"error": error.to_string()})) }
        })
    }

    /// Like `document`, but for a large document, which the handler encodes itself.
    #[must_use]
    pub fn encoded_document<R, F, A>(self, answer: F) -> Self
    where
        R: Route,
        F: Fn(R) -> A + Send + Sync + 'static,
        A: Future<Output = String> + Send + 'static,
    {
        self.route_encoded(R::PATH, move |query| answer(R::from_parameters(|name| query.get(name))))
    }
}
