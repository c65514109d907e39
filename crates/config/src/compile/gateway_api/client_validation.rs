//! How the HTTPS listeners of a Gateway verify the certificates of clients: `spec.tls.frontend`.

use std::collections::BTreeMap;
use std::sync::Arc;

use federation_crds::gateway_api::ClientSettings;
use mesh::model::{Secret, ServerTlsMode};

use super::material::Roots;
use super::problem::Problem;
use crate::resolve::Resolved;
use crate::resolve::gateway_api::ServedGateway;

const MODES: [&str; 2] = ["AllowValidOnly", "AllowInsecureFallback"];

/// The validation of one port. The paths of its problems are those of the Gateway.
#[derive(Clone)]
pub(super) struct ClientValidation {
    pub(super) mode: ServerTlsMode,
    pub(super) roots: Arc<Secret>,
    /// Why its listeners must not serve: they would admit clients that the owner wants to keep out.
    pub(super) rejection: Option<Problem>,
    pub(super) unresolved: Vec<Problem>,
}

/// The validations of all ports.
#[derive(Default)]
pub(super) struct ClientValidations {
    default: Option<Arc<ClientValidation>>,
    /// `None` turns the default off.
    by_port: BTreeMap<i32, Option<Arc<ClientValidation>>>,
}

impl ClientValidations {
    pub(super) fn new(resolved: &Resolved<'_>, served: &ServedGateway) -> Self {
        let Some(frontend) = served.gateway.spec.tls.as_ref().and_then(|tls| tls.frontend.as_ref()) else {
            return Self::default();
        };
        let mut by_port = BTreeMap::new();
        for (index, it) in frontend.per_port.iter().enumerate() {
            let path = format!("perPort[{index}].tls");
            let name = it.port.to_string();
            by_port.entry(it.port).or_insert_with(|| read(resolved, served, &it.tls, [&path, &name]));
        }
        Self { default: read(resolved, served, &frontend.default, ["default", "default"]), by_port }
    }

    pub(super) fn of_port(&self, port: i32) -> Option<&Arc<ClientValidation>> {
        self.by_port.get(&port).unwrap_or(&self.default).as_ref()
    }

    pub(super) fn all(&self) -> impl Iterator<Item = &ClientValidation> {
        self.by_port.values().chain([&self.default]).flatten().map(Arc::as_ref)
    }
}

fn read(
    resolved: &Resolved<'_>,
    served: &ServedGateway,
    settings: &ClientSettings,
    [field, name]: [&str; 2],
) -> Option<Arc<ClientValidation>> {
    let validation = settings.validation.as_ref()?;
    let path = format!("spec.tls.frontend.{field}.validation");
    let of_roots = format!("{path}.caCertificateRefs");
    let references = (&served.manifest, validation.ca_certificate_refs.as_slice());
    let roots = Roots::read(resolved, references, &of_roots, "InvalidCACertificateKind");
    let mode = validation.mode.as_deref().unwrap_or(MODES[0]);
    let unknown = (!MODES.contains(&mode)).then(|| Problem::unknown_word(format!("{path}.mode"), mode, &MODES));
    Some(Arc::new(ClientValidation {
        mode: if mode == MODES[1] { ServerTlsMode::InsecureFallback } else { ServerTlsMode::Mutual },
        rejection: unknown.or_else(|| roots.rejection(&of_roots)),
        roots: Arc::new(Secret {
            name: format!("{}:client-roots:{name}", served.name),
            ca: roots.pem,
            ..Secret::default()
        }),
        unresolved: roots.unresolved,
    }))
}
