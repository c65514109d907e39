//! An API server in memory: discovery, lists, watches, server-side apply by one manager, and deletion with what belongs
//! to an object. No socket is opened.

use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::StreamExt;
use futures_util::stream::{self, BoxStream};
use http::{Method, Request, Response, StatusCode};
use http_body::Frame;
use http_body_util::StreamBody;
use kube::Client;
use kube::client::Body;
use parking_lot::{Mutex, MutexGuard};
use serde_json::{Value, json};
use tokio::sync::watch;

type ResponseBody = StreamBody<BoxStream<'static, Result<Frame<Bytes>, Infallible>>>;

/// Plural name of the kind, namespace, name.
type Key = (String, String, String);

#[derive(Default)]
pub(crate) struct State {
    pub(crate) objects: BTreeMap<Key, Value>,
    /// The number of requests, including reads and watches.
    pub(crate) requests: usize,
    /// Every write, such as `PATCH services default/web`.
    pub(crate) writes: Vec<String>,
    /// Versions whose CRDs are not installed.
    pub(crate) unserved: BTreeSet<&'static str>,
    /// Kinds whose writes fail.
    pub(crate) refused: BTreeSet<&'static str>,
    history: Vec<(String, &'static str, Value)>,
}

#[derive(Clone)]
pub(crate) struct ApiServer {
    state: Arc<Mutex<State>>,
    revision: watch::Sender<usize>,
}

/// What a path names.
struct Target {
    api_version: String,
    key: Key,
    status: bool,
}

impl ApiServer {
    pub(crate) fn start() -> Self {
        Self { state: Arc::default(), revision: watch::channel(0).0 }
    }

    pub(crate) fn client(&self) -> Client {
        let server = self.clone();
        let service = tower::service_fn(move |request: Request<Body>| {
            let server = server.clone();
            async move { server.answer(request).await }
        });
        Client::new(service, "default")
    }

    pub(crate) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }

    /// Writes an object as a user would.
    pub(crate) fn put(&self, plural: &str, object: Value) {
        let text = |field: &str| object["metadata"][field].as_str().unwrap_or_default().to_owned();
        let key = (plural.to_owned(), text("namespace"), text("name"));
        self.state().write(key, object);
        self.announce();
    }

    /// Waits until the state is as expected.
    pub(crate) async fn wait_for(&self, what: &str, mut expected: impl FnMut(&State) -> bool) {
        let mut revision = self.revision.subscribe();
        let wait = async {
            while !expected(&self.state()) {
                revision.changed().await.expect("the server lives")
            }
        };
        let outcome = tokio::time::timeout(Duration::from_secs(3600), wait).await;
        let state = self.state();
        assert!(outcome.is_ok(), "never happened: {what}; there are {:#?} after {:#?}", state.objects, state.writes);
    }

    fn announce(&self) {
        let revision = self.state().history.len();
        self.revision.send_replace(revision);
    }

    async fn answer(&self, request: Request<Body>) -> Result<Response<ResponseBody>, Infallible> {
        let (method, uri) = (request.method().clone(), request.uri().clone());
        let query = uri.query().unwrap_or_default().to_owned();
        let body = request.into_body().collect_bytes().await.expect("a body");
        let body: Value = serde_json::from_slice(&body).unwrap_or_default();
        let target = target(uri.path());
        self.state().requests += 1;
        if query.contains("watch=true") {
            return Ok(Response::new(StreamBody::new(self.events(&target.key.0, &query))));
        }
        let (code, answer) = match method {
            Method::GET => self.state().read(&target, &query),
            Method::PATCH => self.state().apply(&target, &body),
            Method::POST => self.state().create(&target, body),
            Method::DELETE => self.state().delete(&target),
            _ => (StatusCode::METHOD_NOT_ALLOWED, Value::Null),
        };
        self.announce();
        let bytes = Bytes::from(answer.to_string());
        let body = StreamBody::new(stream::iter([Ok(Frame::data(bytes))]).boxed());
        Ok(Response::builder().status(code).body(body).expect("a response"))
    }

    fn events(&self, plural: &str, query: &str) -> BoxStream<'static, Result<Frame<Bytes>, Infallible>> {
        let from = query.split('&').find_map(|part| part.strip_prefix("resourceVersion="));
        let from: usize = from.and_then(|from| from.parse().ok()).unwrap_or(0);
        let (server, plural, ours) = (self.clone(), plural.to_owned(), query.contains("labelSelector"));
        let events = stream::unfold((from, self.revision.subscribe()), move |(mut next, mut revision)| {
            let (server, plural) = (server.clone(), plural.clone());
            async move {
                loop {
                    let entry = server.state().history.get(next).cloned();
                    match entry {
                        Some((kind, event, object)) => {
                            next += 1;
                            if kind == plural && (!ours || is_ours(&object)) {
                                let line = json!({"type": event, "object": object}).to_string() + "\n";
                                return Some((Ok(Frame::data(Bytes::from(line))), (next, revision)));
                            }
                        }
                        None => revision.changed().await.ok()?,
                    }
                }
            }
        });
        events.boxed()
    }
}

impl State {
    pub(crate) fn get(&self, plural: &str, name: &str) -> &Value {
        self.objects.get(&(plural.into(), "default".into(), name.into())).unwrap_or(&Value::Null)
    }

    fn read(&self, target: &Target, query: &str) -> (StatusCode, Value) {
        let (plural, _, name) = &target.key;
        if plural.is_empty() {
            let is_served = !self.unserved.contains(target.api_version.as_str());
            return if is_served { discover(&target.api_version) } else { not_found() };
        }
        if !name.is_empty() {
            return self.objects.get(&target.key).map_or_else(not_found, |object| (StatusCode::OK, object.clone()));
        }
        let of_kind = self.objects.iter().filter(|((kind, _, _), _)| kind == plural).map(|(_, object)| object);
        let items: Vec<&Value> = of_kind.filter(|object| !query.contains("labelSelector") || is_ours(object)).collect();
        let metadata = json!({"resourceVersion": self.history.len().to_string()});
        (
            StatusCode::OK,
            json!({"apiVersion": target.api_version, "kind": "List", "metadata": metadata, "items": items}),
        )
    }

    fn apply(&mut self, target: &Target, fields: &Value) -> (StatusCode, Value) {
        let (plural, namespace, name) = &target.key;
        let part = if target.status { "/status" } else { "" };
        self.writes.push(format!("PATCH {plural}{part} {namespace}/{name}"));
        if self.refused.contains(plural.as_str()) {
            return status(StatusCode::FORBIDDEN, "Forbidden");
        }
        let known = self.objects.get(&target.key).cloned();
        let mut object = match &known {
            Some(known) => known.clone(),
            None if target.status => return not_found(),
            None => json!({"metadata": {"uid": format!("uid-{}", self.history.len()), "generation": 1}}),
        };
        if target.status {
            object["status"] = fields["status"].clone();
        } else {
            for (field, value) in fields.as_object().into_iter().flatten() {
                if field != "metadata" {
                    object[field] = value.clone();
                }
            }
            for field in ["name", "namespace", "labels", "annotations", "ownerReferences"] {
                object["metadata"][field] = fields["metadata"][field].clone();
            }
        }
        if plural == "services" {
            let address = known.as_ref().map(|known| known["spec"]["clusterIPs"].clone());
            let number = self.history.len() + 1;
            let address = address.unwrap_or_else(|| json!([format!("10.96.{}.{}", number / 256, number % 256)]));
            object["spec"]["clusterIPs"] = address;
        }
        // As the API server does, a write without a change makes no event.
        if known.as_ref() != Some(&object) {
            object = self.write(target.key.clone(), object);
        }
        (StatusCode::OK, object)
    }

    fn create(&mut self, target: &Target, object: Value) -> (StatusCode, Value) {
        let (plural, namespace, _) = &target.key;
        self.writes.push(format!("POST {plural} {namespace}"));
        let name = object["metadata"]["name"].as_str().map_or_else(|| self.history.len().to_string(), str::to_owned);
        (StatusCode::CREATED, self.write((plural.clone(), namespace.clone(), name), object))
    }

    fn delete(&mut self, target: &Target) -> (StatusCode, Value) {
        let (plural, namespace, name) = &target.key;
        self.writes.push(format!("DELETE {plural} {namespace}/{name}"));
        let Some(object) = self.objects.get(&target.key).cloned() else { return not_found() };
        self.remove(&target.key);
        let uid = &object["metadata"]["uid"];
        let owned = self.objects.iter().filter(|(_, other)| other["metadata"]["ownerReferences"][0]["uid"] == *uid);
        let owned: Vec<Key> = owned.map(|(key, _)| key.clone()).collect();
        owned.iter().for_each(|key| self.remove(key));
        (StatusCode::OK, object)
    }

    fn write(&mut self, key: Key, mut object: Value) -> Value {
        object["metadata"]["resourceVersion"] = json!((self.history.len() + 1).to_string());
        let event = if self.objects.contains_key(&key) { "MODIFIED" } else { "ADDED" };
        self.history.push((key.0.clone(), event, object.clone()));
        self.objects.insert(key, object.clone());
        object
    }

    fn remove(&mut self, key: &Key) {
        if let Some(object) = self.objects.remove(key) {
            self.history.push((key.0.clone(), "DELETED", object));
        }
    }
}

fn target(path: &str) -> Target {
    let segments: Vec<&str> = path.trim_matches('/').split('/').collect();
    let (api, rest) = segments.split_at(if segments[0] == "api" { 2 } else { 3 });
    let (namespace, plural, name) = match *rest {
        [] => ("", "", ""),
        ["namespaces", namespace, plural] => (namespace, plural, ""),
        ["namespaces", namespace, plural, name, ..] => (namespace, plural, name),
        [plural] => ("", plural, ""),
        [plural, name, ..] => ("", plural, name),
    };
    let key = (plural.to_owned(), namespace.to_owned(), name.to_owned());
    Target { api_version: api[1..].join("/"), key, status: rest.last() == Some(&"status") }
}

/// Only the newest version of the kinds of the MCS API is served, and two kinds of Istio.
fn discover(api_version: &str) -> (StatusCode, Value) {
    let kinds: &[(&str, &str)] = match api_version {
        "multicluster.x-k8s.io/v1beta1" => &[("ServiceImport", "serviceimports"), ("ServiceExport", "serviceexports")],
        "networking.istio.io/v1" => &[("VirtualService", "virtualservices")],
        "security.istio.io/v1" => &[("AuthorizationPolicy", "authorizationpolicies")],
        _ => return not_found(),
    };
    let resource = |(kind, plural): &(&str, &str)| json!({"name": plural, "singularName": "", "namespaced": true, "kind": kind, "verbs": ["list", "patch", "watch"]});
    let resources: Vec<Value> = kinds.iter().map(resource).collect();
    (StatusCode::OK, json!({"kind": "APIResourceList", "groupVersion": api_version, "resources": resources}))
}

fn not_found() -> (StatusCode, Value) {
    status(StatusCode::NOT_FOUND, "NotFound")
}

fn status(code: StatusCode, reason: &str) -> (StatusCode, Value) {
    let status = json!({"kind": "Status", "apiVersion": "v1", "status": "Failure", "reason": reason, "message": reason, "code": code.as_u16()});
    (code, status)
}

fn is_ours(object: &Value) -> bool {
    object["metadata"]["labels"]["app.kubernetes.io/managed-by"] == "isthmus-agent"
}
