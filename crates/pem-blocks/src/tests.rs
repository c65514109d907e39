use text_file::testing::{saved_forms, utf16};

use super::*;

/// The bytes that `Leaf` and `Root` are in base64.
const LEAF: &[u8] = b"\x2d\xe6\x9f";
const ROOT: &[u8] = b"\x46\x8a\x2d";

fn block(label: &str, base64: &str) -> String {
    format!("-----BEGIN {label}-----\n{base64}\n-----END {label}-----\n")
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
        ("joined before a byte order mark", format!("{}\u{feff}{issuer}", leaf.trim())),
        ("with an older label", block("X509 CERTIFICATE", "Leaf") + &issuer),
    ];
    let latin_1 = ("with a comment in Latin-1", [b"M\xfcller\n", chain.as_bytes()].concat());
    let saved = saved_forms(&chain).map(|bytes| ("on Windows", bytes));

    for (name, text) in cases.map(|(name, text)| (name, text.into_bytes())).into_iter().chain([latin_1]).chain(saved) {
        let found = certificates(&text).unwrap_or_else(|error| panic!("{name}: {error}"));
        assert_eq!(Vec::from_iter(found.iter().map(|it| &it[..])), [LEAF, ROOT], "{name}");
    }
}

#[test]
fn the_first_usable_key_is_taken() {
    let key = block("EC PRIVATE KEY", "Leaf");
    for text in [
        block("EC PARAMETERS", "AAAA") + &key,
        block("CERTIFICATE", "AAAA") + &key,
        key.clone() + &block("PRIVATE KEY", "AAAA"),
        key_with_legacy_encryption() + &key,
    ] {
        assert_eq!(private_key(text.as_bytes()).unwrap().secret_der(), LEAF, "{text}");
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
        (certificates(b"\x30\x82\xff\0").unwrap_err().to_string(), "is binary"),
        (of_key(&certificate), "contains no private key, only CERTIFICATE"),
        (of_key(&block("ENCRYPTED PRIVATE KEY", "AAAA")), "is encrypted"),
        (of_key(&key_with_legacy_encryption()), "is encrypted"),
        (of_key(&key.replace('\n', " ")), "without a BEGIN line"),
        (revocation_lists(certificate.as_bytes()).unwrap_err().to_string(), "contains no revocation list"),
    ] {
        assert!(reason.contains(expected) && !reason.contains("AAAA"), "{reason}: expected {expected}");
    }
}

#[test]
fn no_certificate_is_skipped_silently() {
    let good = block("CERTIFICATE", "Leaf");
    let other = block("CERTIFICATE", "Root");
    let after_good = |text: String| (good.clone() + &text).into_bytes();
    let wide = |text: &str| utf16(&format!("\u{feff}{text}"), u16::to_le_bytes);
    let no_begin = || Error::NoBegin("CERTIFICATE".to_owned());

    for (file, expected) in [
        (after_good(block(TRUSTED_CERTIFICATE, "Root")), Error::TrustSettings),
        (after_good(other.replace('\n', " ")), no_begin()),
        (after_good(other.replace('\n', "\\n")), no_begin()),
        (after_good(format!("\"{other}")), no_begin()),
        (after_good(other[1..].to_owned()), no_begin()),
        ([good.as_bytes(), &wide(&other)].concat(), Error::Binary),
        ([&wide(&good), other.as_bytes()].concat(), Error::Binary),
    ] {
        assert_eq!(certificates(&file), Err(expected.clone()), "{}", file.escape_ascii());
        assert!(expected.hint().is_some());
    }
}

#[test]
fn removing_keys_does_not_change_what_readers_report() {
    let key = block("PRIVATE KEY", "Mine");
    let root = block("CERTIFICATE", "Root");

    for file in [
        key.clone(),
        format!("{key}{root}"),
        format!("{root}{}", key.replace('\n', " ")),
        format!("{root}{key}{}", &root[1..]),
        format!("{key}{}", block(TRUSTED_CERTIFICATE, "Root")),
        format!("{key}{root}\0"),
    ] {
        let public = without_keys(file.clone().into_bytes());
        assert!(!public.is_empty() && !public.escape_ascii().to_string().contains("Mine"), "{file}");
        assert_eq!(certificates(&public), certificates(file.as_bytes()), "{file}");
    }
}
