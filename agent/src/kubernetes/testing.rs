//! An API server for tests: it stores objects, rejects outdated writes, lists, and watches. A [`kube::Client`] talks to it
//! without a network.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::Arc;

use http::{Method, Request, Response};
use kube::client::Body;
use parking_lot::{Mutex, MutexGuard};
use serde_json::{Value, json};
use tokio::sync::watch;

type Reviewer = Box<dyn Fn(&Value) -> Value + Send>;

/// The API server; clones are the same one.
#[derive(Clone, Default)]
pub(crate) struct ApiServer {
    state: Arc<Mutex<State>>,
    /// Held from the comparison of a write until it is stored.
    acting: Arc<Mutex<()>>,
    /// Wakes those who wait for a change. It holds no value, so that nobody locks it and the state at once.
    changed: Arc<watch::Sender<()>>,
}

#[derive(Default)]
struct State {
    objects: BTreeMap<Key, Value>,
    events: Vec<(u64, &'static str, Key, Value)>,
    /// Methods and paths of the requests, but for watches.
    requests: Vec<String>,
    reviewer: Option<Reviewer>,
    /// Answers everything with this status …
    failure: Option<u16>,
    /// … and, if set, does what was requested nevertheless.
    loses_answers: bool,
}

/// Kind (plural), namespace (or nothing) and name.
type Key = (String, String, String);

/// What a request is about; a list has no name.
struct Target {
    kind: String,
    namespace: Option<String>,
    name: Option<String>,
    is_status: bool,
    query: BTreeMap<String, String>,
}

impl State {
    fn revision(&self) -> u64 {
        self.events.last().map_or(1, |(revision, ..)| *revision)
    }
}

impl ApiServer {
    pub(crate) fn client(&self) -> kube::Client {
        let server = self.clone();
        let service = tower::service_fn(move |request: Request<Body>| {
            let server = server.clone();
            async move { Ok::<_, Infallible>(server.answer(request).await) }
        });
        kube::Client::new(service, "default")
    }

    /// Answers TokenReviews: from their spec to their status.
    pub(crate) fn review_tokens_with(&self, reviewer: impl Fn(&Value) -> Value + Send + 'static) {
        self.lock().reviewer = Some(Box::new(reviewer));
    }

    /// From now on every request fails.
    pub(crate) fn fail_with(&self, status: u16) {
        self.lock().failure = Some(status);
    }

    /// From now on every request is done, but fails for its client.
    pub(crate) fn lose_answers(&self) {
        let mut state = self.lock();
        (state.failure, state.loses_answers) = (Some(500), true);
    }

    /// From now on no request fails.
    pub(crate) fn recover(&self) {
        let mut state = self.lock();
        (state.failure, state.loses_answers) = (None, false);
    }

    /// Requests so far, such as `GET secrets/ca`, without watches.
    pub(crate) fn requests(&self) -> Vec<String> {
        self.lock().requests.clone()
    }

    /// An object, such as `secrets/isthmus-system/ca`.
    pub(crate) fn object(&self, path: &str) -> Option<Value> {
        self.lock().objects.get(&key(path)).cloned()
    }

    /// The names of all objects of a kind.
    pub(crate) fn names(&self, kind: &str) -> Vec<String> {
        self.lock().objects.keys().filter(|(of, ..)| of == kind).map(|(_, _, name)| name.clone()).collect()
    }

    /// Creates or replaces an object, as somebody else would; `Null` deletes it.
    pub(crate) fn put(&self, path: &str, object: Value) {
        self.store(key(path), object);
    }

    /// Waits until a condition on the objects holds.
    pub(crate) async fn wait_until(&self, holds: impl Fn(&Self) -> bool) {
        let reached = self.until(|| holds(self));
        tokio::time::timeout(std::time::Duration::from_secs(20), reached).await.expect("in time");
    }

    async fn until(&self, holds: impl Fn() -> bool) {
        let mut changes = self.changed.subscribe();
        while !holds() {
            changes.changed().await.expect("the server lives");
        }
    }

    /// Waits for the first request.
    pub(crate) async fn wait_for_request(&self) {
        while self.lock().requests.is_empty() {
            tokio::task::yield_now().await;
        }
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }

    async fn answer(&self, request: Request<Body>) -> Response<Body> {
        let (method, target) = (request.method().clone(), Target::of(request.uri()));
        let body = request.into_body().collect_bytes().await.expect("a body");
        let body: Value = serde_json::from_slice(&body).unwrap_or_default();
        let is_watch = target.query.contains_key("watch");
        let (failure, is_done) = {
            let mut state = self.lock();
            if !is_watch {
                let name = target.name.as_ref().map(|name| format!("/{name}")).unwrap_or_default();
                state.requests.push(format!("{method} {}{name}", target.kind));
            }
            (state.failure, state.failure.is_none() || state.loses_answers)
        };
        let answer = match is_done {
            true if is_watch => return respond(200, self.watch(&target).await),
            true => self.act(&method, &target, body),
            false => Ok(Value::Null),
        };
        match (failure, answer) {
            (Some(code), _) => respond(code, failed(code, "Injected")),
            (None, Ok(answer)) => respond(200, answer.to_string()),
            (None, Err((code, reason))) => respond(code, failed(code, reason)),
        }
    }

    fn act(&self, method: &Method, target: &Target, mut body: Value) -> Result<Value, (u16, &'static str)> {
        let _one_at_a_time = self.acting.lock();
        if target.kind == "tokenreviews" {
            let state = self.lock();
            let reviewer = state.reviewer.as_ref().ok_or((404, "NotFound"))?;
            body["status"] = reviewer(&body["spec"]);
            return Ok(body);
        }
        let Some(name) = target.name.clone().or_else(|| Some(body["metadata"]["name"].as_str()?.to_owned())) else {
            let state = self.lock();
            let items: Vec<&Value> =
                state.objects.iter().filter(|(key, it)| target.selects(key, it)).map(|it| it.1).collect();
            let metadata = json!({"resourceVersion": state.revision().to_string()});
            return Ok(json!({"apiVersion": "v1", "kind": "List", "metadata": metadata, "items": items}));
        };
        let key = (target.kind.clone(), target.namespace.clone().unwrap_or_default(), name);
        let found = self.lock().objects.get(&key).cloned();
        match (method.as_str(), found) {
            ("POST", Some(_)) => Err((409, "AlreadyExists")),
            ("POST", None) => Ok(self.store(key, body)),
            ("PATCH", None) => Ok(self.store(key, body)),
            ("PATCH" | "PUT", Some(object)) if is_outdated(&body, &object) => Err((409, "Conflict")),
            ("PATCH", Some(mut object)) => {
                let fields = body.as_object().into_iter().flatten();
                for (field, value) in fields.filter(|(field, _)| !target.is_status || *field == "status") {
                    object[field] = value.clone();
                }
                Ok(self.store(key, object))
            }
            (_, None) => Err((404, "NotFound")),
            ("GET", Some(object)) => Ok(object),
            ("DELETE", Some(_)) => Ok(self.store(key, Value::Null)),
            (_, Some(_)) => Ok(self.store(key, body)),
        }
    }

    fn store(&self, key: Key, mut object: Value) -> Value {
        let mut state = self.lock();
        let revision = state.revision() + 1;
        if object.is_null() {
            object = state.objects.remove(&key).unwrap_or_else(|| json!({"metadata": {}}));
            object["metadata"]["resourceVersion"] = revision.to_string().into();
            state.events.push((revision, "DELETED", key, object.clone()));
        } else {
            for (field, value) in [("namespace", &key.1), ("name", &key.2)].into_iter().filter(|(_, it)| !it.is_empty())
            {
                object["metadata"][field] = value.clone().into();
            }
            object["metadata"]["resourceVersion"] = revision.to_string().into();
            let event = if state.objects.contains_key(&key) { "MODIFIED" } else { "ADDED" };
            state.objects.insert(key.clone(), object.clone());
            state.events.push((revision, event, key, object.clone()));
        }
        drop(state);
        self.changed.send_replace(());
        object
    }

    /// The events after a revision, as soon as there are some. Then the watch ends, and the client begins another.
    async fn watch(&self, target: &Target) -> String {
        let after: u64 = target.query.get("resourceVersion").and_then(|text| text.parse().ok()).unwrap_or_default();
        let events = || -> String {
            let state = self.lock();
            let events = state.events.iter().filter(|(at, _, key, object)| *at > after && target.selects(key, object));
            events.map(|(_, event, _, object)| format!("{}\n", json!({"type": event, "object": object}))).collect()
        };
        self.until(|| !events().is_empty()).await;
        events()
    }
}

impl Target {
    fn of(uri: &http::Uri) -> Self {
        let path: Vec<&str> = uri.path().trim_matches('/').split('/').collect();
        // api/v1/… or apis/<group>/<version>/…
        let path = &path[if path[0] == "api" { 2 } else { 3 }..];
        let text = |at: usize| path.get(at).map(|text| (*text).to_owned());
        let (namespace, first) = if path[0] == "namespaces" && path.len() > 2 { (text(1), 2) } else { (None, 0) };
        let query = uri.query().unwrap_or_default().split('&').filter_map(|pair| pair.split_once('='));
        let decode = |text: &str| text.replace("%2F", "/").replace("%3D", "=");
        let query = query.map(|(key, value)| (key.to_owned(), decode(value))).collect();
        let is_status = path.get(first + 2) == Some(&"status");
        Self { kind: text(first).unwrap_or_default(), namespace, name: text(first + 1), is_status, query }
    }

    fn selects(&self, (kind, namespace, name): &Key, object: &Value) -> bool {
        if *kind != self.kind {
            return false;
        }

        let labels = &object["metadata"]["labels"];
        let labelled = self.query.get("labelSelector").is_none_or(|selector| match selector.split_once('=') {
            Some((label, value)) => labels[label] == value,
            None => !labels[selector].is_null(),
        });
        let named = self.query.get("fieldSelector").is_none_or(|selector| *selector == format!("metadata.name={name}"));
        self.namespace.as_ref().is_none_or(|of| of == namespace) && labelled && named
    }
}

fn is_outdated(write: &Value, stored: &Value) -> bool {
    let expected = &write["metadata"]["resourceVersion"];
    !expected.is_null() && *expected != stored["metadata"]["resourceVersion"]
}

/// `secrets/isthmus-system/ca` or `namespaces/default`.
fn key(path: &str) -> Key {
    let parts: Vec<&str> = path.split('/').collect();
    let namespace = if parts.len() > 2 { parts[1] } else { "" };
    (parts[0].to_owned(), namespace.to_owned(), parts[parts.len() - 1].to_owned())
}

fn failed(code: u16, reason: &str) -> String {
    let reason = if code == 403 { "Forbidden" } else { reason };
    json!({"kind": "Status", "apiVersion": "v1", "status": "Failure", "code": code, "reason": reason, "message": reason})
        .to_string()
}

fn respond(code: u16, text: String) -> Response<Body> {
    Response::builder().status(code).body(Body::from(text.into_bytes())).expect("a response")
}

/// A deadlock here cannot time out, because it blocks the runtime's threads. So plain threads stand in for them.
#[test]
fn writers_and_waiters_never_block_each_other() {
    const WRITES: usize = 2000;
    let (server, (done, finished)) = (ApiServer::default(), std::sync::mpsc::channel());
    for name in ["a", "b", "c"] {
        let (writer, waiter, done) = (server.clone(), server.clone(), done.clone());
        let path = format!("secrets/shop/{name}");
        let last = path.clone();
        std::thread::spawn(move || (1..=WRITES).for_each(|count| writer.put(&path, json!({"count": count}))));
        std::thread::spawn(move || {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_time().build().unwrap();
            runtime.block_on(waiter.wait_until(|server| server.object(&last).is_some_and(|it| it["count"] == WRITES)));
            done.send(()).unwrap();
        });
    }
    for _ in 0..3 {
        finished.recv_timeout(std::time::Duration::from_secs(30)).expect("no deadlock");
    }
    assert!(server.lock().events.is_sorted_by(|earlier, later| earlier.0 < later.0));
}
