//! The structure of PEM (RFC 7468): checks that a text has the expected blocks. Their content is not decoded.

/// One or more certificates, and nothing else.
pub fn certificates(text: &[u8]) -> Result<(), String> {
    let labels = labels(text)?;
    match labels
        .iter()
        .find(|label| !matches!(label.as_str(), "CERTIFICATE" | "X509 CERTIFICATE" | "TRUSTED CERTIFICATE"))
    {
        Some(other) if other.ends_with("PRIVATE KEY") => {
            Err("contains a private key where certificates are expected".to_owned())
        }
        Some(other) => Err(format!("contains a {other:?} block where certificates are expected")),
        None => Ok(()),
    }
}

/// A private key that is not encrypted.
pub fn private_key(text: &[u8]) -> Result<(), String> {
    let labels = labels(text)?;
    if labels.iter().any(|label| label == "ENCRYPTED PRIVATE KEY") {
        return Err("is encrypted; encrypted private keys are not supported".to_owned());
    }
    // `openssl ecparam -genkey` writes the parameters before the key.
    let keys =
        labels.iter().filter(|label| matches!(label.as_str(), "PRIVATE KEY" | "RSA PRIVATE KEY" | "EC PRIVATE KEY"));
    match keys.count() {
        1 => Ok(()),
        0 => Err(format!("contains no private key, only {}", labels.join(", "))),
        _ => Err("contains several private keys".to_owned()),
    }
}

/// One or more revocation lists.
pub fn revocation_lists(text: &[u8]) -> Result<(), String> {
    match labels(text)?.iter().find(|label| *label != "X509 CRL") {
        Some(other) => Err(format!("contains a {other:?} block where revocation lists are expected")),
        None => Ok(()),
    }
}

/// The labels of all blocks; at least one.
fn labels(text: &[u8]) -> Result<Vec<String>, String> {
    let text = std::str::from_utf8(text).map_err(|_| "is binary, not PEM; convert it with openssl".to_owned())?;
    let mut labels = Vec::new();
    let mut open: Option<String> = None;
    for line in text.lines().map(str::trim) {
        if let Some(label) = line.strip_prefix("-----BEGIN ").and_then(|rest| rest.strip_suffix("-----")) {
            if let Some(open) = open.replace(label.to_owned()) {
                return Err(format!("has a {open:?} block without an END line"));
            }
        } else if let Some(label) = line.strip_prefix("-----END ").and_then(|rest| rest.strip_suffix("-----")) {
            if open.as_deref() != Some(label) {
                return Err(format!("has an END line for {label:?} without a BEGIN line"));
            }
            labels.extend(open.take());
        } else if let Some(open) = &open {
            // Headers such as `Proc-Type:` belong to the legacy form of encrypted keys.
            if !is_base64(line) {
                return Err(format!("has a line that is not base64 in the {open:?} block"));
            }
        }
    }
    match open {
        Some(open) => Err(format!("has a {open:?} block without an END line")),
        None if labels.is_empty() => Err("is not PEM: there is no -----BEGIN line".to_owned()),
        None => Ok(labels),
    }
}

/// Whether a text has only the characters of base64.
pub(crate) fn is_base64(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"+/=".contains(&byte))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn block(label: &str) -> String {
        format!("-----BEGIN {label}-----\nMIIB+/==\n-----END {label}-----\n")
    }

    #[test]
    fn blocks_are_distinguished_by_their_labels() {
        type Rule = fn(&[u8]) -> Result<(), String>;
        let (certificate, key) = (block("CERTIFICATE"), block("PRIVATE KEY"));
        let cases: [(&str, Rule, String, bool); 12] = [
            ("a chain", certificates, certificate.clone() + &certificate, true),
            ("words around", certificates, format!("subject=x\n{certificate}"), true),
            ("a key as certificate", certificates, key.clone(), false),
            ("both", certificates, certificate.clone() + &key, false),
            ("nothing", certificates, String::new(), false),
            ("no PEM", certificates, "MIIB".to_owned(), false),
            ("no end", certificates, certificate.replace("-----END CERTIFICATE-----", ""), false),
            ("a key", private_key, key.clone(), true),
            ("a key with parameters", private_key, block("EC PARAMETERS") + &block("EC PRIVATE KEY"), true),
            ("an encrypted key", private_key, block("ENCRYPTED PRIVATE KEY"), false),
            ("a certificate as key", private_key, certificate.clone(), false),
            ("no base64", private_key, key.replace("MIIB", "MI IB"), false),
        ];
        for (name, rule, text, good) in cases {
            assert_eq!(rule(text.as_bytes()).is_ok(), good, "{name}: {:?}", rule(text.as_bytes()));
        }
    }
}
