//! A client of the hub that knows which nodes answer, and with which histories.

use std::time::Duration;

use anyhow::Result;
use hub_client::HubClient;

use super::histories::Histories;
use super::survey::Survey;

/// How long each node has to say which history it is in. A silent node is then tried last.
const SURVEY_TIMEOUT: Duration = Duration::from_secs(2);

pub(crate) struct Connection {
    /// Its first choice is a node that has just answered.
    pub(crate) client: HubClient,
    pub(crate) histories: Histories,
}

impl Connection {
    /// Asks all nodes at once, so that no later call waits for a silent one.
    pub(crate) async fn open(client: HubClient, chosen_history: Option<&str>) -> Result<Self> {
        if client.addresses().len() == 1 && chosen_history.is_none() {
            return Ok(Self { client, histories: Histories::default() });
        }

        let survey = Survey::ask(&client, client.addresses(), SURVEY_TIMEOUT).await;
        let histories = Histories::of(&survey);
        if let Some(addresses) = histories.addresses_to_use(chosen_history) {
            client.set_addresses(addresses)?;
        }

        survey.best_addresses().into_iter().rev().for_each(|address| client.prefer(address));
        Ok(Self { client, histories })
    }
}
