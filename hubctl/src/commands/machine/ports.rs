//! `hubctl machine export` and `import`.

use std::io::ErrorKind;
use std::net::{Ipv4Addr, SocketAddr, TcpListener};

use anyhow::{Context as _, Result};
use hint::Hint;
use machine::{Directory, ExportOptions, ExportedPort, Server, ServicePort, Settings};
use mesh::model::{Protocol, ServiceName};

use super::new_export::NewExport;
use super::status;

/// Exports a port, or changes its export. An option that is `None` keeps its value.
pub(super) async fn export(
    directory: &Directory,
    target: &ServicePort,
    local: Option<Server>,
    protocol: Option<Protocol>,
    options: ExportOptions,
) -> Result<u8> {
    let change = |settings: &mut Settings| {
        machine::manifests::read(directory).context("nothing was changed, because a policy may not be in effect")?;
        let known = settings
            .exported(target)
            .unwrap_or(ExportedPort { local: Server::Address(at_same_port(target)), protocol: Protocol::Tcp });
        let port =
            ExportedPort { local: local.clone().unwrap_or(known.local), protocol: protocol.unwrap_or(known.protocol) };
        settings.export(target, port, options.clone())
    };

    let (_, mut trial) = directory.load()?;
    if trial.exports(&target.service) {
        directory.update(change)?;
    } else {
        // Mistakes in the command are reported without the hub.
        change(&mut trial)?;
        NewExport::new(directory, target, &options)?.publish(change).await?;
    }
    status::until_served(directory, target).await
}

pub(super) async fn import(
    directory: &Directory,
    target: &ServicePort,
    local: Option<SocketAddr>,
    identity: Option<ServiceName>,
) -> Result<u8> {
    directory.update(|settings| {
        let defaults = (at_same_port(target), "default/machine".parse()?);
        let (known_local, known_identity) = settings.imported(target).unwrap_or(defaults);
        let local = local.unwrap_or(known_local);
        check_port_is_free(settings, local)?;
        settings.import(target.clone(), local, identity.unwrap_or(known_identity))
    })?;
    status::until_served(directory, target).await
}

fn at_same_port(target: &ServicePort) -> SocketAddr {
    (Ipv4Addr::LOCALHOST, target.port).into()
}

fn check_port_is_free(settings: &Settings, local: SocketAddr) -> Result<()> {
    match TcpListener::bind(local) {
        Err(error) if !(error.kind() == ErrorKind::AddrInUse && settings.imports_on(local.port())) => {
            Err(Hint::error(format!("cannot listen on {local}: {error}"), "choose another address with --local"))
        }
        _ => Ok(()),
    }
}
