//! The kinds that an import consists of, their names and their labels.

use std::collections::BTreeMap;

use mesh::model::ServiceName;
use serde_json::Value;

/// Who owns the fields that the agent applies, and the objects with this value of [`MANAGED_BY`].
pub(crate) const FIELD_MANAGER: &str = "isthmus-agent";
/// The label that tells the agent's objects from those of others.
pub(crate) const MANAGED_BY: &str = "app.kubernetes.io/managed-by";
const PART_OF: &str = "app.kubernetes.io/part-of";

/// The label with the name of an imported service (MCS API).
pub(crate) const SERVICE_NAME: &str = "multicluster.kubernetes.io/service-name";
/// The label of an EndpointSlice with the cluster of its endpoints (MCS API).
pub(crate) const SOURCE_CLUSTER: &str = "multicluster.kubernetes.io/source-cluster";
/// The annotation of a ServiceImport with the name of its derived Service, by which other software finds it.
pub(crate) const DERIVED_SERVICE: &str = "multicluster.kubernetes.io/derived-service";

/// What is written for an import.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Part {
    /// The ServiceImport, without its status.
    Import,
    /// The status of the ServiceImport.
    ImportStatus,
    /// The Service with the clusterset address.
    Service,
    /// Endpoints of that Service.
    EndpointSlice,
}

/// One thing to write.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct PartKey {
    pub(crate) part: Part,
    pub(crate) namespace: String,
    pub(crate) name: String,
}

impl PartKey {
    pub(crate) fn new(part: Part, namespace: &str, name: &str) -> Self {
        Self { part, namespace: namespace.to_owned(), name: name.to_owned() }
    }

    /// The object that contains it.
    pub(crate) fn object(&self) -> Self {
        match self.part {
            Part::ImportStatus => Self { part: Part::Import, ..self.clone() },
            _ => self.clone(),
        }
    }
}

/// Formats the key as, for example, `ServiceImport default/reviews`.
impl std::fmt::Display for PartKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let kind = match self.part {
            Part::Import => "ServiceImport",
            Part::ImportStatus => "status of ServiceImport",
            Part::Service => "Service",
            Part::EndpointSlice => "EndpointSlice",
        };
        write!(f, "{kind} {}/{}", self.namespace, self.name)
    }
}

/// The name of the Service that is derived from an import, as the implementations of the MCS API choose it: the service's
/// own name may be taken in the namespace.
pub(crate) fn derived_name(service: &ServiceName) -> String {
    // `sha256:<hex>`, of which 50 bits are kept: 10 digits of base 32.
    let digest = identity::root_hash(service.to_string().as_bytes());
    let bits = digest.trim_start_matches("sha256:").get(..13).and_then(|hex| u64::from_str_radix(hex, 16).ok());
    let bits = bits.unwrap_or_default() >> 2;
    let digit = |place: u32| char::from_digit(((bits >> (5 * place)) & 31) as u32, 32).unwrap_or('0');
    format!("derived-{}", (0..10).rev().map(digit).collect::<String>())
}

/// The beginning of the names of a global Service's failover slices. No Service has a dot in its name, so these names
/// differ from those of other Services, and from those that Kubernetes generates. The agent's admission policy requires
/// this form.
pub(crate) fn failover_prefix(service: &ServiceName) -> String {
    format!("{}.isthmus-failover-", service.name())
}

/// The service to which an object belongs. `None` unless it has the name and the label that the agent gives it.
pub(crate) fn service_of(key: &PartKey, label: Option<&str>) -> Option<ServiceName> {
    if key.object().part == Part::Import {
        return format!("{}/{}", key.namespace, key.name).parse().ok();
    }
    let service = format!("{}/{}", key.namespace, label?).parse().ok()?;
    let is_failover = key.part == Part::EndpointSlice && key.name.starts_with(&failover_prefix(&service));
    (is_failover || key.name.starts_with(&derived_name(&service))).then_some(service)
}

/// The labels of all objects that the agent makes.
pub(crate) fn labels() -> BTreeMap<String, String> {
    [(MANAGED_BY, FIELD_MANAGER), (PART_OF, "isthmus")].map(|(key, value)| (key.to_owned(), value.to_owned())).into()
}

/// Whether the agent made an object.
pub(crate) fn is_ours(object: &Value) -> bool {
    object["metadata"]["labels"][MANAGED_BY] == FIELD_MANAGER
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn derived_services_have_the_names_that_other_implementations_give_them() {
        // sha256("default/reviews") in base32hex, of which the first ten digits count.
        assert_eq!(derived_name(&"default/reviews".parse().expect("a name")), NAME);
        assert_ne!(derived_name(&"default/ratings".parse().expect("a name")), NAME);
    }

    const NAME: &str = "derived-ec5ter22id";
}
