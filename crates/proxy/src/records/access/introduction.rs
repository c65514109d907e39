//! How a client's proxy tells a server's sidecar which workload it serves. Pure.
//!
//! The client sends a header inside the mutual TLS, until the server has answered on that connection. The server keeps the
//! first value for the whole connection. It is only a claim, so no policy reads it, and the namespace, account and cluster
//! always come from the certificate. Proxies of every version remove `x-isthmus-*` headers from what applications send and
//! receive.

use http::{HeaderName, HeaderValue};

use super::workload_metadata::WorkloadMetadata;

/// A list such as `pod=web-0,app=web,version=v1,service=web,revision=v1`.
pub(crate) const INTRODUCTION: HeaderName = HeaderName::from_static("x-isthmus-workload");

/// Maximum length of the header, with room for keys of later versions.
const HEADER_MAX: usize = 2048;
/// Kubernetes' limit for the name of a pod. The canonical service defaults to a part of that name.
const NAME_MAX: usize = 253;
/// Kubernetes' limit for the value of a label.
const LABEL_MAX: usize = 63;

/// Each key with its maximum length and its field.
fn fields(workload: &mut WorkloadMetadata) -> [(&'static str, usize, &mut String); 5] {
    [
        ("pod", NAME_MAX, &mut workload.workload),
        ("app", LABEL_MAX, &mut workload.app),
        ("version", LABEL_MAX, &mut workload.version),
        ("service", NAME_MAX, &mut workload.canonical_service),
        ("revision", LABEL_MAX, &mut workload.canonical_revision),
    ]
}

fn is_valid(value: &str, longest: usize) -> bool {
    (1..=longest).contains(&value.len())
        && value.bytes().all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_' | b'.'))
}

impl WorkloadMetadata {
    /// The header that introduces this workload; `None` if there is nothing to tell.
    pub(crate) fn introduction(mut self) -> Option<HeaderValue> {
        let valid = fields(&mut self).into_iter().filter(|(_, longest, value)| is_valid(value, *longest));
        let pairs: Vec<String> = valid.map(|(key, _, value)| format!("{key}={value}")).collect();
        HeaderValue::try_from(pairs.join(",")).ok().filter(|header| !header.is_empty())
    }

    /// What a peer claims in its header. Unknown keys and invalid values are ignored.
    pub(crate) fn claimed(header: &HeaderValue) -> Self {
        if header.len() > HEADER_MAX {
            return Self::default();
        }
        let text = String::from_utf8_lossy(header.as_bytes());
        let mut claimed = Self::default();
        for (key, longest, field) in fields(&mut claimed) {
            let value = text.split(',').find_map(|pair| pair.strip_prefix(key)?.strip_prefix('='));
            value.filter(|value| is_valid(value, longest)).unwrap_or_default().clone_into(field);
        }
        claimed
    }
}

#[cfg(test)]
mod tests {
    use mesh::model::Labels;

    use super::*;

    #[test]
    fn a_server_reads_what_a_client_writes() {
        let labels = Labels::from([("app".into(), "web".into()), ("app.kubernetes.io/version".into(), "1.2_a".into())]);
        let workload = WorkloadMetadata::of_pod("web-0", &labels);
        let header = workload.clone().introduction().unwrap();
        assert_eq!(header, "pod=web-0,app=web,version=1.2_a,service=web,revision=1.2_a");
        assert_eq!(WorkloadMetadata::claimed(&header), workload);
        assert_eq!(WorkloadMetadata::default().introduction(), None);
    }

    #[test]
    fn a_label_cannot_add_a_key() {
        let workload = WorkloadMetadata { app: "a,pod=b".into(), version: "v1".into(), ..Default::default() };
        assert_eq!(workload.introduction().unwrap(), "version=v1");
    }

    #[test]
    fn only_valid_values_of_known_keys_are_believed() {
        let claimed = |text: &str| WorkloadMetadata::claimed(&HeaderValue::from_str(text).unwrap());
        let text = format!("namespace=a,cluster=b,identity=c,pod=\"d\",app={},service=,version=v1", "e".repeat(64));
        assert_eq!(claimed(&text), WorkloadMetadata { version: "v1".into(), ..Default::default() });
        assert_eq!(claimed(&format!("version=v1,later={}", "x".repeat(HEADER_MAX))), WorkloadMetadata::default());
    }
}
