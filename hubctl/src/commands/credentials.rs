//! `hubctl credential`.

use std::time::{Duration, SystemTime};

use anyhow::{Context as _, Result};
use api::hub::CredentialInfo;
use hint::Hint;
use hub_client::{OperatorClientError, unix_ms};
use hub_state::{CredentialState, FeatureLevel, OperatorRole};
use identity::files;
use mesh::model::CredentialName;
use serde_json::{Value, json};

use super::mesh::format_relative_time;
use crate::cli::{CreateCredential, CredentialCommand};
use crate::context::Context;
use crate::credential::WARNING_PERIOD;
use crate::failure::explain_old_node;
use crate::output::{self, Table, note};

pub(super) async fn run(context: &Context, command: CredentialCommand) -> Result<u8> {
    match command {
        CredentialCommand::Create(options) => create(context, options).await?,
        CredentialCommand::List => list(context).await?,
        CredentialCommand::Revoke { name } => revoke(context, &name).await?,
    }
    Ok(0)
}

async fn create(context: &Context, CreateCredential { name, role, ttl, out, ceiling }: CreateCredential) -> Result<()> {
    let mut own = context.operator()?;
    own.kubernetes = super::token::kubernetes_hub(context, &own);
    let ceiling = ceiling.over(None)?.as_ref().map(api::trust::Scope::from);
    // An older node would ignore it.
    if ceiling.is_some()
        && own.client()?.linearizable_status().await?.feature_level < FeatureLevel::MEMBER_CONTROLS.get()
    {
        let hint = "upgrade every node of the hub, then run `hubctl hub feature-level --raise`";
        return Err(Hint::error("a ceiling needs feature level 4", hint));
    }
    let is_printed = out.as_os_str() == "-";
    if !is_printed {
        // Tried first, so that the hub does not count on an administrator whose key nobody has.
        files::write_private_new(&out, b"").map_err(|error| {
            let message = format!("--out: cannot create {}: {}", out.display(), error.source);
            Hint::error(message, "choose a new file in a directory that you can write to")
        })?;
        std::fs::remove_file(&out)?;
    }
    let created =
        match own.create_with_ceiling(name.as_str(), role.as_str(), Duration::from_secs(ttl), ceiling.clone()).await {
            Err(OperatorClientError::Hub(error)) => return Err(explain_old_node(error)),
            created => created?,
        };
    let saved = match is_printed {
        true => output::document(output::Format::Json, &created),
        false => created.save(&out).map_err(Into::into),
    };
    saved.context(Hint {
        message: format!("--out: the credential {name} was created, but not saved"),
        hint: format!("run `hubctl credential revoke {name}`, and create it again"),
    })?;
    if is_printed {
        return Ok(());
    }
    let info = CredentialInfo {
        name: name.to_string(),
        role: role.as_str().to_owned(),
        state: CredentialState::Active.as_str().to_owned(),
        expires_at_ms: unix_ms(created.not_after()?),
        created_by: own.id()?.to_string(),
        ceiling,
    };
    note(&format!("wrote {}; keep it secret, and use it with --operator or ISTHMUS_OPERATOR", out.display()));
    output::print(context.output, &table(std::slice::from_ref(&info)), &document(&info))
}

async fn list(context: &Context) -> Result<()> {
    let all = context.hub()?.list_credentials().await.map_err(explain_old_node)?;
    output::print(context.output, &table(&all), &all.iter().map(document).collect::<Vec<_>>())
}

async fn revoke(context: &Context, name: &CredentialName) -> Result<()> {
    let hub = context.hub()?;
    // Before, because the caller may revoke itself.
    let all = hub.list_credentials().await.map_err(explain_old_node)?;
    hub.revoke_credential(name.as_str()).await.map_err(explain_old_node)?;
    note(&format!("the credential {name} is revoked"));
    let others = all.iter().filter(|it| it.name != name.as_str() && it.state == CredentialState::Active.as_str());
    let created = others.clone().filter(|it| creator(it) == name.as_str());
    let created: Vec<&str> = created.map(|it| it.name.as_str()).collect();
    if !created.is_empty() {
        note(&format!("the credentials that it created stay valid: {}", created.join(", ")));
    }
    let soon_ms = unix_ms(SystemTime::now() + WARNING_PERIOD);
    let mut administrators = others.filter(|it| it.role == OperatorRole::Admin.as_str());
    if administrators.all(|it| expiry(it).is_some_and(|at_ms| at_ms < soon_ms)) {
        note("warning: no administrator's credential lasts another week; after that, you need the hub directory");
    }
    note(&format!("if it has leaked, check `hubctl audit --actor /sa/{name}` and `hubctl token list`"));
    Ok(())
}

fn creator(credential: &CredentialInfo) -> &str {
    credential.created_by.rsplit('/').next().unwrap_or_default()
}

fn expiry(credential: &CredentialInfo) -> Option<u64> {
    Some(credential.expires_at_ms).filter(|at_ms| *at_ms > 0)
}

fn table(credentials: &[CredentialInfo]) -> Table {
    let mut table = Table::new(&["NAME", "ROLE", "STATE", "EXPIRES", "CREATED BY", "CEILING"]);
    for it in credentials {
        let expires = expiry(it).map(format_relative_time).unwrap_or_default();
        let ceiling = it.ceiling.as_ref().map(|scope| scope.rights().to_string()).unwrap_or_default();
        table.row([it.name.clone(), it.role.clone(), it.state.clone(), expires, creator(it).to_owned(), ceiling]);
    }
    table
}

fn document(credential: &CredentialInfo) -> Value {
    json!({
        "name": credential.name,
        "role": credential.role,
        "state": credential.state,
        "expiresAtMs": expiry(credential),
        "createdBy": credential.created_by,
        "ceiling": credential.ceiling.as_ref().map(api::trust::Scope::rights),
    })
}
