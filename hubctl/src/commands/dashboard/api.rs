//! The documents under `/api/`. `hubctl/console/src/api.ts` describes them.
//!
//! A part of the mesh that does not answer becomes a `Problem` in the document, and the rest is still returned.

mod cache;
mod clusters;
mod hub;
mod installations;
mod links;
mod marks;
mod parts;
mod query;
mod refusal;
mod services;
mod tap;

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use admin_api::Failure;
use anyhow::Result;
use futures_util::future::join_all;
use http::StatusCode;
use serde::Serialize;
use serde_json::{Value, json};
use tokio::sync::mpsc;

use crate::commands::explain;
use crate::context::Context;
use crate::installation::Installation;
use crate::{findings, live};
use clusters::HubAnswer;
use installations::Installations;
use links::KnownLinks;
use parts::{part_within, successes};
use query::Query;
pub(super) use refusal::Refusal;

/// How long the console waits for all objects of a cluster.
const OBJECTS_TIMEOUT: Duration = Duration::from_secs(30);

pub(super) struct Api {
    context: Context,
    installations: Rc<Installations>,
    hub_answer: RefCell<Option<HubAnswer>>,
    known_links: RefCell<KnownLinks>,
}

pub(super) enum Reply {
    Document(Vec<u8>),
    Tap(mpsc::Receiver<Value>),
}

impl Api {
    pub(super) fn new(context: Context, installation: Installation) -> Self {
        let installations = Rc::new(Installations::new(context.clone(), installation));
        Self { context, installations, hub_answer: RefCell::default(), known_links: RefCell::default() }
    }

    pub(super) async fn answer(&self, path: &str, query: &str) -> Result<Reply, Refusal> {
        let query = Query::parse(query);
        let current = self.installations.current().await?;
        let installation = &*current;

        match path {
            "/api/mesh" => document(&Box::pin(clusters::mesh(&self.context, installation, &self.hub_answer)).await),
            "/api/pods" => document(&clusters::pods(installation)),
            "/api/traffic" => document(&Box::pin(live::traffic(installation, query.window()?)).await),
            "/api/links" => {
                let reading = Box::pin(live::links(installation, query.window()?)).await;
                let silent = self.known_links.borrow_mut().update(&reading);
                document(&json!({"links": reading.links, "silent": silent, "problems": reading.problems}))
            }
            "/api/history" => document(&Box::pin(live::history(installation, query.optional("service"))).await),
            "/api/services" => document(&Box::pin(services::list(installation)).await),
            "/api/service" => document(&Box::pin(services::details(installation, query.required("name")?)).await),
            "/api/findings" => document(&Box::pin(all_findings(installation)).await?),
            "/api/hub" => document(&Box::pin(hub::status(&self.context, installation)).await),
            "/api/tap" => {
                let items = tap::start(Rc::clone(&self.installations), installation, query.tap()?);
                items.map(Reply::Tap).map_err(Refusal::invalid)
            }
            "/api/explain" => {
                let explained = Box::pin(explain::explain(installation, query.explain()?)).await;
                let explained = explained.map_err(Refusal::invalid)?;
                let mut json = explained.document();
                json["text"] = explained.text()?.into();
                document(&json)
            }
            _ => {
                let failure = Failure::new("there is no such page", "the console starts at /");
                Err(Refusal { status: StatusCode::NOT_FOUND, failure })
            }
        }
    }
}

fn document(value: &impl Serialize) -> Result<Reply, Refusal> {
    Ok(Reply::Document(serde_json::to_vec(value).map_err(anyhow::Error::from)?))
}

/// Like `hubctl analyze --all-clusters`.
async fn all_findings(installation: &Installation) -> Result<Value> {
    let mut problems = installation.unreadable.clone();
    let reads = installation
        .clusters
        .iter()
        .map(|cluster| part_within(OBJECTS_TIMEOUT, &cluster.name, "its objects", installation.manifests_of(cluster)));
    let clusters = successes(join_all(reads).await, &mut problems);
    let found = tokio::task::spawn_blocking(move || findings::of_clusters(&clusters)).await?;
    let documents = found.iter().flat_map(|(cluster, found)| found.iter().map(|it| findings::document(cluster, it)));
    Ok(json!({"findings": documents.collect::<Vec<_>>(), "problems": problems}))
}
