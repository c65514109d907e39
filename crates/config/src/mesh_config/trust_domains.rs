//! Reads foreign trust domains, in Istio's words and in SPIRE's. One that is written wrongly is not trusted.

use mesh::model::TrustDomain;
use serde::Deserialize;
use serde_json::Value;

use super::federation::{BundleEndpoint, BundleSource, EndpointProfile, Federation};
use super::field_reader::FieldReader;

/// An item of Istio's `caCertificates`.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct CertificateData {
    pem: Option<String>,
    spiffe_bundle_url: Option<String>,
    #[serde(default)]
    trust_domains: Vec<TrustDomain>,
    #[serde(default)]
    cert_signers: Vec<String>,
}

/// The `spec` of SPIRE's ClusterFederatedTrustDomain.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct FederatedTrustDomain {
    trust_domain: TrustDomain,
    #[serde(rename = "bundleEndpointURL")]
    bundle_endpoint_url: Option<String>,
    bundle_endpoint_profile: Option<EndpointProfile>,
    trust_domain_bundle: Option<String>,
}

/// What is wrong with an item.
struct Invalid {
    message: &'static str,
    hint: &'static str,
}

/// `caCertificates`.
pub(super) fn read_istio(federation: &mut Federation, value: &Value, path: &str, reader: &mut FieldReader) {
    for (path, item) in items::<CertificateData>(value, path, reader) {
        if item.trust_domains.is_empty() {
            reader.without_effect(&path, "list the foreign trust domains of these root certificates in trustDomains");
        } else if !item.cert_signers.is_empty() {
            reader.without_effect(&format!("{path}.certSigners"), "the agent signs all certificates in its cluster");
        }
        let profile = EndpointProfile::HttpsWeb { ca_bundle: None };
        let endpoint = item.spiffe_bundle_url.map(|url| BundleEndpoint { url, profile });
        let source = BundleSource { bundle: item.pem, endpoint };
        for trust_domain in item.trust_domains {
            if let Err(Invalid { message, hint }) = add(federation, trust_domain, source.clone()) {
                reader.invalid(&path, message, hint);
            }
        }
    }
}

/// `isthmus.federatedTrustDomains`.
pub(super) fn read_spire(federation: &mut Federation, value: &Value, path: &str, reader: &mut FieldReader) {
    for (path, item) in items::<FederatedTrustDomain>(value, path, reader) {
        if item.bundle_endpoint_url.is_some() != item.bundle_endpoint_profile.is_some() {
            let hint = "set both fields, or only trustDomainBundle";
            reader.invalid(&path, "has only one of bundleEndpointURL and bundleEndpointProfile", hint);
            continue;
        }
        let endpoint = item.bundle_endpoint_url.zip(item.bundle_endpoint_profile);
        let endpoint = endpoint.map(|(url, profile)| BundleEndpoint { url, profile });
        let source = BundleSource { bundle: item.trust_domain_bundle, endpoint };
        if let Err(Invalid { message, hint }) = add(federation, item.trust_domain, source) {
            reader.invalid(&path, message, hint);
        }
    }
}

/// The items that can be read, with their paths.
fn items<T: serde::de::DeserializeOwned>(value: &Value, path: &str, reader: &mut FieldReader) -> Vec<(String, T)> {
    let all = reader.typed::<Option<Vec<Value>>>(path, value).flatten().unwrap_or_default();
    let read = |(index, item)| {
        let path = format!("{path}[{index}]");
        reader.typed(&path, item).map(|item| (path, item))
    };
    all.iter().enumerate().filter_map(read).collect()
}

fn add(federation: &mut Federation, trust_domain: TrustDomain, source: BundleSource) -> Result<(), Invalid> {
    check(&trust_domain, &source)?;
    let Some(known) = federation.trust_domains.get_mut(&trust_domain) else {
        federation.trust_domains.insert(trust_domain, source);
        return Ok(());
    };
    // Istio has an item for each root.
    let twice = Invalid {
        message: "repeats a trust domain",
        hint: "only PEM root certificates can be combined; keep one source for the trust domain",
    };
    let (first, second) = only_pem(known).zip(only_pem(&source)).ok_or(twice)?;
    known.bundle = Some(format!("{first}\n{second}"));
    Ok(())
}

fn only_pem(source: &BundleSource) -> Option<&str> {
    source.bundle.as_deref().filter(|text| source.endpoint.is_none() && !text.trim_start().starts_with('{'))
}

fn check(trust_domain: &TrustDomain, source: &BundleSource) -> Result<(), Invalid> {
    let invalid = |message, hint| Err(Invalid { message, hint });
    let Some(BundleEndpoint { url, profile }) = &source.endpoint else {
        return if source.bundle.is_some() {
            Ok(())
        } else {
            invalid("has no root certificates", "specify a bundle or its URL")
        };
    };
    let authority = url.strip_prefix("https://").and_then(|rest| rest.split('/').next());
    if authority.is_none_or(|authority| authority.is_empty() || authority.contains('@')) {
        return invalid(
            "has an invalid bundle endpoint URL",
            "use https://<host>[:<port>]/<path>, without a user name",
        );
    }
    match (profile, profile.trust_domain()) {
        (EndpointProfile::HttpsSpiffe { .. }, None) => invalid(
            "has an endpointSPIFFEID that is not a valid SPIFFE ID",
            "for SPIRE, use spiffe://<trust domain>/spire/server",
        ),
        (_, Some(of_server)) if of_server == *trust_domain && source.bundle.is_none() => invalid(
            "has no trustDomainBundle to authenticate the endpoint with",
            "paste the output of `spire-server bundle show -format spiffe`",
        ),
        _ => Ok(()),
    }
}
