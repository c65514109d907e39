use super::*;

fn block(label: &str, base64: &str) -> String {
    Block { label: label.to_owned(), base64: base64.to_owned() }.to_pem()
}

fn key_with_legacy_encryption() -> String {
    block("RSA PRIVATE KEY", "Proc-Type: 4,ENCRYPTED\nDEK-Info: AES-128-CBC,00FF\n\nAAAA")
}

#[test]
fn a_chain_is_found_however_it_was_saved() {
    let leaf = block("CERTIFICATE", "Leaf");
    let issuer = block("CERTIFICATE", "Root");
    let chain = format!("{leaf}{issuer}");
    let cases = [
        ("with its key", block("PRIVATE KEY", "AAAA") + &chain),
        ("with an encrypted key", key_with_legacy_encryption() + &chain),
        ("with DH parameters", chain.clone() + &block("DH PARAMETERS", "AAAA")),
        ("with a key that is cut off", chain.clone() + "-----BEGIN PRIVATE KEY-----\nAA"),
        ("with attributes", format!("Bag Attributes\n    localKeyID: 01\n{leaf}subject=CN = a\n{issuer}")),
        ("with a certificate in a comment", format!("# {}\n{chain}", leaf.replace('\n', "\n# "))),
        ("with CRLF", chain.replace('\n', "\r\n")),
        ("with CR", chain.replace('\n', "\r")),
        ("with byte order marks", format!("\u{feff}{leaf}\u{feff}{issuer}")),
        ("indented, with trailing spaces", chain.replace('\n', " \n\t")),
        ("with spaces in the content", chain.replace("Leaf", "Le af")),
        ("joined without a newline", format!("{}{}", leaf.trim(), issuer.trim())),
        ("with older labels", block("X509 CERTIFICATE", "Leaf") + &block(TRUSTED_CERTIFICATE, "Root")),
    ];
    let latin_1 = ("with a comment in Latin-1", [b"M\xfcller\n", chain.as_bytes()].concat());

    for (name, text) in cases.map(|(name, text)| (name, text.into_bytes())).into_iter().chain([latin_1]) {
        let found = certificates(&text).unwrap_or_else(|error| panic!("{name}: {error}"));
        assert_eq!(Vec::from_iter(found.iter().map(|it| &it.base64)), ["Leaf", "Root"], "{name}");
    }
}

#[test]
fn the_first_usable_key_is_taken() {
    let key = block("EC PRIVATE KEY", "Mine");
    for text in [
        block("EC PARAMETERS", "AAAA") + &key,
        block("CERTIFICATE", "AAAA") + &key,
        key.clone() + &block("PRIVATE KEY", "AAAA"),
        key_with_legacy_encryption() + &key,
    ] {
        assert_eq!(private_key(text.as_bytes()).unwrap().to_pem(), key, "{text}");
    }
}

#[test]
fn an_unusable_file_gets_its_own_reason() {
    let certificate = block("CERTIFICATE", "AAAA");
    let key = block("PRIVATE KEY", "AAAA");
    let of_chain = |text: &str| certificates(text.as_bytes()).unwrap_err().to_string();
    let of_key = |text: &str| private_key(text.as_bytes()).unwrap_err().to_string();

    for (reason, expected) in [
        (of_chain(&key), "contains no certificate, only PRIVATE KEY"),
        (of_chain(""), "is not PEM"),
        (of_chain(&format!("{certificate}-----BEGIN CERTIFICATE-----\nAA")), "without an END line"),
        (of_chain(&format!("-----BEGIN CERTIFICATE-----\nAA\n{certificate}")), "without an END line"),
        (of_chain(&certificate.replace("AAAA", "AA*A")), "not base64"),
        (certificates(b"\x30\x82\xff").unwrap_err().to_string(), "is binary"),
        (of_key(&certificate), "contains no private key, only CERTIFICATE"),
        (of_key(&block("ENCRYPTED PRIVATE KEY", "AAAA")), "is encrypted"),
        (of_key(&key_with_legacy_encryption()), "is encrypted"),
        (of_key(&key.replace('\n', " ")), "is not PEM"),
        (revocation_lists(certificate.as_bytes()).unwrap_err().to_string(), "contains no revocation list"),
    ] {
        assert!(reason.contains(expected) && !reason.contains("AAAA"), "{reason}: expected {expected}");
    }
}
