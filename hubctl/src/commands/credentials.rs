//! `hubctl credential`.

use std::time::{Duration, SystemTime};

use anyhow::{Context as _, Result};
use api::hub::{CredentialInfo, SiteLimits};
use hint::Hint;
use hub_state::{CredentialState, OperatorRole};
use identity::{files, unix_ms};
use mesh::model::{CredentialName, Scope};
use serde_json::{Value, json};

use super::mesh::format_relative_time;
use crate::cli::{CreateCredential, CredentialCommand};
use crate::context::Context;
use crate::credential::WARNING_PERIOD;
use crate::output::{self, Table, note};

pub(super) async fn run(context: &Context, command: CredentialCommand) -> Result<u8> {
    match command {
        CredentialCommand::Create(options) => create(context, options).await?,
        CredentialCommand::List => list(context).await?,
        CredentialCommand::Revoke { name } => revoke(context, &name).await?,
    }
    Ok(0)
}

async fn create(context: &Context, options: CreateCredential) -> Result<()> {
    let (ceiling, sites) = limits(&options)?;
    let CreateCredential { name, role, ttl, out, .. } = options;
    let mut own = context.operator()?;
    own.kubernetes = super::token::kubernetes_hub(context, &own);
    let ceiling = ceiling.as_ref().map(api::trust::Scope::from);

    let is_printed = out.as_os_str() == "-";
    if !is_printed {
        // Tried first, so that the hub does not count on an administrator whose key nobody has.
        files::write_private_new(&out, b"").map_err(|error| {
            let message = format!("--out: cannot create {}: {}", out.display(), error.source);
            Hint::error(message, "choose a new file in a directory that you can write to")
        })?;
        std::fs::remove_file(&out)?;
    }

    let ttl = Duration::from_secs(ttl);
    let created = own.create_limited(name.as_str(), role.as_str(), ttl, ceiling.clone(), sites.clone()).await?;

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
        sites,
        joins: 0,
    };
    let usage = match info.sites {
        Some(_) => "`hubctl machine join NAME --credential FILE`, or the Helm value join.credential",
        None => "--operator or ISTHMUS_OPERATOR",
    };
    note(&format!("wrote {}; keep it secret, and use it with {usage}", out.display()));
    output::print(context.output, &table(std::slice::from_ref(&info)), &document(&info))
}

/// Returns the credential's scope ceiling and, if it is a credential for sites, its limits.
fn limits(options: &CreateCredential) -> Result<(Option<Scope>, Option<SiteLimits>)> {
    let Some((names, max_joins)) = options.names.as_ref().zip(options.max_joins) else {
        return Ok((options.ceiling.over(None)?, None));
    };

    if options.role != OperatorRole::TokenCreator {
        return Err(Hint::error("--names: only a token creator can admit sites", "pass --role token-creator"));
    }
    let Some(ceiling) = options.ceiling.without_placeholders(None)? else {
        let hint = "pass their rights, such as --peers central --may-export '{cluster}' --may-call-as '{cluster}'";
        return Err(Hint::error("--names: sites need a scope", hint));
    };
    if ceiling.peers.is_everything() {
        note("warning: each site will see all members, also the other sites\nhint: limit that with --peers");
    }

    let own = options.ceiling.own_namespace();
    let sites = SiteLimits {
        names: names.to_string(),
        max_joins,
        may_export_own: own.may_export,
        may_import_own: own.may_import,
        may_call_as_own: own.may_call_as,
    };
    Ok((Some(ceiling), Some(sites)))
}

/// Returns the ceiling as the operator gave it, including the placeholders of a credential for sites.
fn ceiling_lists(credential: &CredentialInfo) -> Option<api::trust::Scope> {
    let mut scope = credential.ceiling.clone()?;
    let sites = credential.sites.clone().unwrap_or_default();

    for (list, has_own) in [
        (&mut scope.may_export, sites.may_export_own),
        (&mut scope.may_import, sites.may_import_own),
        (&mut scope.may_call_as, sites.may_call_as_own),
    ] {
        list.extend(has_own.then(|| hub_state::SiteLimits::PLACEHOLDER.to_owned()));
    }
    Some(scope)
}

fn describe_ceiling(credential: &CredentialInfo) -> String {
    let Some((sites, scope)) = credential.sites.as_ref().zip(ceiling_lists(credential)) else {
        return credential.ceiling.as_ref().map(|scope| scope.rights().to_string()).unwrap_or_default();
    };

    let list = |entries: &[String]| if entries.is_empty() { "(none)".to_owned() } else { entries.join(",") };
    format!(
        "{} of {} sites {}: may-export {}; may-import {}; may-call-as {}; peers {}",
        credential.joins,
        sites.max_joins,
        sites.names,
        list(&scope.may_export),
        list(&scope.may_import),
        list(&scope.may_call_as),
        list(&scope.peers)
    )
}

async fn list(context: &Context) -> Result<()> {
    let all = context.hub()?.list_credentials().await?;
    output::print(context.output, &table(&all), &all.iter().map(document).collect::<Vec<_>>())
}

async fn revoke(context: &Context, name: &CredentialName) -> Result<()> {
    let hub = context.hub()?;
    // Before, because the caller may revoke itself.
    let all = hub.list_credentials().await?;
    hub.revoke_credential(name.as_str()).await?;
    note(&format!("the credential {name} is revoked, and its unused join tokens no longer join"));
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
    note(&format!("if it has leaked, check `hubctl audit --actor /sa/{name}` and `hubctl clusters`"));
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
        let ceiling = describe_ceiling(it);
        table.row([it.name.clone(), it.role.clone(), it.state.clone(), expires, creator(it).to_owned(), ceiling]);
    }
    table
}

fn document(credential: &CredentialInfo) -> Value {
    let sites = credential.sites.as_ref().zip(ceiling_lists(credential)).map(|(sites, scope)| {
        json!({
            "names": sites.names, "maxJoins": sites.max_joins, "joins": credential.joins,
            "scope": {"mayExport": scope.may_export, "mayImport": scope.may_import, "mayCallAs": scope.may_call_as, "peers": scope.peers},
        })
    });

    json!({
        "name": credential.name,
        "role": credential.role,
        "state": credential.state,
        "expiresAtMs": expiry(credential),
        "createdBy": credential.created_by,
        "ceiling": credential.ceiling.as_ref().map(api::trust::Scope::rights),
        "sites": sites,
    })
}
