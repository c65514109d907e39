//! The member `isthmus` of MeshConfig: settings that Istio does not have.

use serde_json::Value;

use super::field_reader::FieldReader;
use super::settings::MeshConfig;

const FIELDS: &str =
    "possible are unmeshedClients, unmeshedServers, accessLogKeys, federatedTrustDomains, bundleEndpoint";

pub(super) fn read(config: &mut MeshConfig, value: &Value, path: &str, reader: &mut FieldReader<'_>) {
    if !value.is_object() && !value.is_null() {
        return reader.invalid(path, "is not an object", FIELDS);
    }
    for (name, value) in value.as_object().into_iter().flatten() {
        let path = format!("{path}.{name}");
        let (setting, on, off) = match name.as_str() {
            "unmeshedClients" => (&mut config.unmeshed_clients, "allow", "deny"),
            "unmeshedServers" => (&mut config.unmeshed_servers, "allow", "deny"),
            "accessLogKeys" => (&mut config.istio_access_log, "istio", "isthmus"),
            "federatedTrustDomains" => {
                super::trust_domains::read_spire(&mut config.federation, value, &path, reader);
                continue;
            }
            "bundleEndpoint" => {
                config.federation.endpoint = reader.typed(&path, value);
                continue;
            }
            _ => {
                reader.invalid(&path, "unknown field", FIELDS);
                continue;
            }
        };
        *setting = value == on;
        if value != on && value != off {
            reader.invalid(&path, &format!("{value} is not known, so {off} applies"), &format!("write {on} or {off}"));
        }
    }
}
