//! Lists and watches as an API server answers them, on objects that the test sets. There are no sockets, so time can be paused.

use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::sync::Arc;

use bytes::Bytes;
use http::{Request, Response, StatusCode};
use http_body::Frame;
use http_body_util::StreamBody;
use kube::Client;
use kube::client::{Body, ClientBuilder};
use parking_lot::{Mutex, MutexGuard};
use serde_json::{Value, json};
use tokio::sync::mpsc::{UnboundedSender, unbounded_channel};
use tokio_stream::wrappers::UnboundedReceiverStream;

type Chunk = Result<Frame<Bytes>, Infallible>;
type Answer = Response<StreamBody<UnboundedReceiverStream<Chunk>>>;

/// Clones share the objects.
#[derive(Clone, Default)]
pub(super) struct ApiServer(Arc<Mutex<State>>);

#[derive(Default)]
struct State {
    /// The path of the collection of all namespaces → key → object.
    collections: BTreeMap<String, BTreeMap<String, Value>>,
    /// What happened, by resource version.
    history: Vec<Happened>,
    /// The first event that a watch can still begin with.
    oldest: usize,
    watchers: Vec<Watcher>,
    forbidden: BTreeSet<String>,
    /// Names that may be read in a collection that is forbidden.
    granted: BTreeSet<String>,
    /// Collections for which the server has an internal error.
    broken: BTreeSet<String>,
    away: bool,
    /// The paths and queries of all requests.
    requests: Vec<String>,
}

struct Happened {
    collection: String,
    key: String,
    event: Value,
}

struct Watcher {
    query: Query,
    events: UnboundedSender<Chunk>,
}

/// The part of a collection that a request is for.
#[derive(Clone)]
struct Query {
    collection: String,
    namespace: Option<String>,
    name: Option<String>,
    /// It is for one object, not for a list.
    is_single: bool,
}

impl ApiServer {
    pub(super) fn client(&self) -> Client {
        let server = self.clone();
        let service = tower::service_fn(move |request: Request<Body>| {
            let answer = server.answer(&request);
            async move { answer.ok_or_else(|| std::io::Error::from(std::io::ErrorKind::ConnectionRefused)) }
        });
        apiserver::build(ClientBuilder::new(service, "default"))
    }

    /// Creates or replaces an object, such as one of `/api/v1/pods`.
    pub(super) fn set(&self, collection: &str, mut object: Value) {
        let mut state = self.state();
        object["metadata"]["resourceVersion"] = json!((state.history.len() + 1).to_string());
        let key = key(&object);
        let objects = state.collections.entry(collection.to_owned()).or_default();
        let kind = if objects.insert(key.clone(), object.clone()).is_none() { "ADDED" } else { "MODIFIED" };
        state.happen(collection, key, json!({"type": kind, "object": object}));
    }

    pub(super) fn delete(&self, collection: &str, key: &str) {
        let mut state = self.state();
        let mut object =
            state.collections.get_mut(collection).and_then(|objects| objects.remove(key)).expect("an object");
        object["metadata"]["resourceVersion"] = json!((state.history.len() + 1).to_string());
        state.happen(collection, key.to_owned(), json!({"type": "DELETED", "object": object}));
    }

    /// Rejects every request for a collection, or no more.
    pub(super) fn forbid(&self, collection: &str, forbidden: bool) {
        let mut state = self.state();
        match forbidden {
            true => drop(state.forbidden.insert(collection.to_owned())),
            false => drop(state.forbidden.remove(collection)),
        }
    }

    /// Allows requests for one name although its collection is forbidden.
    pub(super) fn grant(&self, name: &str) {
        self.state().granted.insert(name.to_owned());
    }

    /// Answers every request for a collection with 500, or no more.
    pub(super) fn fail(&self, collection: &str, broken: bool) {
        let mut state = self.state();
        match broken {
            true => drop(state.broken.insert(collection.to_owned())),
            false => drop(state.broken.remove(collection)),
        }
    }

    /// How many watches of a collection are open. Each is a socket.
    pub(super) fn watches(&self, collection: &str) -> usize {
        self.state().watchers.iter().filter(|it| it.query.collection == collection && !it.events.is_closed()).count()
    }

    /// Cuts all watches and refuses connections, or takes them again.
    pub(super) fn away(&self, away: bool) {
        let mut state = self.state();
        state.away = away;
        state.watchers.clear();
    }

    /// Forgets what happened, so that no watch can be resumed, and tells those that run.
    pub(super) fn compact(&self) {
        let mut state = self.state();
        state.oldest = state.history.len();
        for watcher in std::mem::take(&mut state.watchers) {
            drop(watcher.events.send(Ok(line(&gone()))));
        }
    }

    pub(super) fn requests(&self) -> Vec<String> {
        self.state().requests.clone()
    }

    /// `None` while the server is unavailable.
    fn answer(&self, request: &Request<Body>) -> Option<Answer> {
        let mut state = self.state();
        let (path, arguments) = (request.uri().path(), request.uri().query().unwrap_or_default());
        state.requests.push(format!("{path}?{arguments}"));
        if state.away {
            return None;
        }
        let (events, answer) = unbounded_channel();
        let mut status = StatusCode::OK;
        let query = Query::read(path, arguments);
        let is_granted = query.name.as_ref().is_some_and(|name| state.granted.contains(name));
        let mut refuse = |code: StatusCode, reason: &str| {
            status = code;
            let message = format!("{} is {}", query.collection, reason.to_lowercase());
            let body = json!({"status": "Failure", "code": code.as_u16(), "reason": reason, "message": message});
            drop(events.send(Ok(line(&body))));
        };
        if query.name.as_ref().is_some_and(|name| name.contains('%')) {
            refuse(StatusCode::BAD_REQUEST, "BadRequest");
        } else if state.broken.contains(&query.collection) {
            refuse(StatusCode::INTERNAL_SERVER_ERROR, "InternalError");
        } else if state.forbidden.contains(&query.collection) && !is_granted {
            refuse(StatusCode::FORBIDDEN, "Forbidden");
        } else if let Some(since) = argument(arguments, "resourceVersion").filter(|_| arguments.contains("watch=true"))
        {
            let since: usize = since.parse().expect("a resource version");
            match since < state.oldest {
                true => drop(events.send(Ok(line(&gone())))),
                false => {
                    let missed = state.history[since..]
                        .iter()
                        .filter(|happened| query.matches(&happened.collection, &happened.key));
                    missed.for_each(|happened| drop(events.send(Ok(line(&happened.event)))));
                    state.watchers.push(Watcher { query, events });
                }
            }
        } else {
            let objects = state.collections.get(&query.collection).into_iter().flatten();
            let mut objects =
                objects.filter(|(key, _)| query.matches(&query.collection, key)).map(|(_, object)| object);
            let answer = match query.is_single {
                true => objects.next().cloned(),
                false => {
                    let metadata = json!({"resourceVersion": state.history.len().to_string()});
                    Some(json!({"metadata": metadata, "items": objects.collect::<Vec<_>>()}))
                }
            };
            match answer {
                Some(answer) => drop(events.send(Ok(line(&answer)))),
                None => refuse(StatusCode::NOT_FOUND, "NotFound"),
            }
        }
        let mut answer = Response::new(StreamBody::new(UnboundedReceiverStream::new(answer)));
        *answer.status_mut() = status;
        answer.headers_mut().insert("content-type", http::HeaderValue::from_static("application/json"));
        Some(answer)
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock()
    }
}

impl State {
    fn happen(&mut self, collection: &str, key: String, event: Value) {
        let watchers = self.watchers.iter().filter(|watcher| watcher.query.matches(collection, &key));
        watchers.for_each(|watcher| drop(watcher.events.send(Ok(line(&event)))));
        self.history.push(Happened { collection: collection.to_owned(), key, event });
    }
}

impl Query {
    /// `/api/v1/namespaces/shop/secrets` is the part of `/api/v1/secrets` in `shop`; `/apis/g/v1/things/a` is one object.
    fn read(path: &str, arguments: &str) -> Self {
        let parts: Vec<&str> = path.trim_start_matches('/').split('/').collect();
        let (version, rest) = parts.split_at(if parts[0] == "api" { 2 } else { 3 });
        let (namespace, plural, name) = match rest {
            ["namespaces", namespace, plural] => (Some((*namespace).to_owned()), *plural, None),
            ["namespaces", namespace, plural, name] => {
                (Some((*namespace).to_owned()), *plural, Some((*name).to_owned()))
            }
            [plural, name] => (None, *plural, Some((*name).to_owned())),
            [plural] => (None, *plural, None),
            other => panic!("{other:?} is no path of a list"),
        };
        let selected =
            argument(arguments, "fieldSelector").and_then(|selector| selector.strip_prefix("metadata.name%3D"));
        let is_single = name.is_some();
        let name = name.or_else(|| selected.map(str::to_owned));
        Self { collection: format!("/{}/{plural}", version.join("/")), namespace, name, is_single }
    }

    fn matches(&self, collection: &str, key: &str) -> bool {
        let (namespace, name) = key.split_once('/').map_or((None, key), |(namespace, name)| (Some(namespace), name));
        self.collection == collection
            && self.namespace.as_deref().is_none_or(|wanted| Some(wanted) == namespace)
            && self.name.as_deref().is_none_or(|wanted| wanted == name)
    }
}

fn argument<'a>(arguments: &'a str, name: &str) -> Option<&'a str> {
    arguments.split('&').find_map(|argument| argument.strip_prefix(name)?.strip_prefix('='))
}

fn key(object: &Value) -> String {
    let text = |name: &str| object["metadata"][name].as_str();
    let name = text("name").expect("a name");
    text("namespace").map_or(name.to_owned(), |namespace| format!("{namespace}/{name}"))
}

fn gone() -> Value {
    json!({"type": "ERROR", "object": {"status": "Failure", "code": 410, "reason": "Expired", "message": "too old resource version"}})
}

fn line(value: &Value) -> Frame<Bytes> {
    Frame::data(Bytes::from(format!("{value}\n")))
}
