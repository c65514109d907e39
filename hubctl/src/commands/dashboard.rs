//! `hubctl dashboard`: serves the web console on loopback, or forwards a port to an add-on (ADR 23).

mod access;
mod addon;
mod api;
mod assets;
mod serve;

use std::io::ErrorKind;
use std::net::{Ipv4Addr, TcpListener};

use anyhow::Result;
use hint::Hint;

use crate::cli::{Addon, Dashboard};
use crate::context::Context;
use crate::os;
use crate::output::{self, note};
use access::Access;

/// Kiali's port, which Istio's users already forward.
const CONSOLE_PORT: u16 = 20001;
/// Passes the browser's ticket to the process inside a fleet's network.
const ENV_TICKET: &str = "ISTHMUS_CONSOLE_TICKET";

/// Runs until Ctrl-C or SIGTERM.
pub(super) async fn run(context: &Context, options: Dashboard) -> Result<u8> {
    let interrupted = os::interruption()?;
    tokio::select! {
        () = interrupted => Ok(0),
        ended = Box::pin(open(context, &options)) => ended.map(|()| 0),
    }
}

async fn open(context: &Context, options: &Dashboard) -> Result<()> {
    // The hub alone knows the members and their states. Add-ons run in a cluster.
    let has_enough = options.addon.is_none() && context.read_operator().is_ok();
    let installation = if has_enough { context.readable_clusters().await? } else { context.installation().await? };

    let inherited: Option<TcpListener> = cfg_select! {
        fleets => crate::reexec::inherited_listener()?,
        _ => None,
    };
    if let Some(addon) = options.addon.filter(|_| inherited.is_none()) {
        match addon::find(&installation, addon, options.namespace.as_deref()).await? {
            Some(found) => return forward(found, options).await,
            None if addon == Addon::Kiali => note("Kiali is not installed; opening the Isthmus console"),
            None => return Err(addon::missing(&installation, addon, options.namespace.as_deref())),
        }
    }
    let (listener, ticket) = match inherited {
        Some(listener) => (listener, std::env::var(ENV_TICKET).ok()),
        None => {
            // The browser's connection waits in the backlog until the console accepts it.
            let listener = bind(options.port, CONSOLE_PORT)?;
            let ticket = (!options.no_browser).then(access::secret).transpose()?;
            if let Some(ticket) = &ticket {
                open_browser(&console_url(listener.local_addr()?.port(), ticket));
            }
            #[cfg(fleets)]
            let listener =
                crate::reexec::enter_with_listener(context, listener, Some(ENV_TICKET).zip(ticket.as_deref()))?;
            (listener, ticket)
        }
    };
    let (port, token) = (listener.local_addr()?.port(), access::secret()?);
    output::text(&format!("{}\n", console_url(port, &token)))?;
    note("serving the console; press Ctrl-C to stop");
    serve::run(asynchronous(listener)?, Access::new(token, ticket), api::Api::new(context.clone(), installation)).await
}

async fn forward(found: addon::Found, options: &Dashboard) -> Result<()> {
    let listener = bind(options.port, found.port())?;
    // Not 127.0.0.1: an add-on on the console's port would share its origin, and could read the stored token.
    let url = format!("http://localhost:{}", listener.local_addr()?.port());
    output::text(&format!("{url}\n"))?;
    note(&format!("forwarding to {found}; press Ctrl-C to stop"));
    if !options.no_browser {
        open_browser(&url);
    }
    found.forward(asynchronous(listener)?).await
}

fn console_url(port: u16, token: &str) -> String {
    format!("http://127.0.0.1:{port}/?token={token}")
}

fn bind(requested: Option<u16>, default: u16) -> Result<TcpListener> {
    let port = requested.unwrap_or(default);
    match TcpListener::bind((Ipv4Addr::LOCALHOST, port)) {
        // Windows denies the ports that it has reserved.
        Err(error)
            if requested.is_none() && matches!(error.kind(), ErrorKind::AddrInUse | ErrorKind::PermissionDenied) =>
        {
            bind(Some(0), default)
        }
        bound => bound.map_err(|error| {
            Hint::error(format!("--port: cannot listen on 127.0.0.1:{port}: {error}"), "pass --port 0 for a free port")
        }),
    }
}

fn asynchronous(listener: TcpListener) -> Result<tokio::net::TcpListener> {
    listener.set_nonblocking(true)?;
    Ok(tokio::net::TcpListener::from_std(listener)?)
}

fn open_browser(url: &str) {
    if os::open_browser(url).is_err() {
        note("no browser was found; open the address yourself");
    }
}
