//! Seals decisions with a key that only the hub's nodes have, so that a keeper can neither forge nor read one.
//!
//! The keys are derived from the private key of the issuing root. That key is in no backup, and every restored hub has it.
//! A sealed decision is its id, a nonce, and the AES-256-GCM ciphertext.

use aws_lc_rs::aead::{AES_256_GCM, Aad, NONCE_LEN, Nonce, RandomizedNonceKey};
use aws_lc_rs::hmac;
use hub_client::DECISION_ID_BYTES;
use hub_state::{Content, Decision, FeatureLevel, format};
use tokio_rustls::rustls::pki_types::PrivateKeyDer;
use tokio_rustls::rustls::pki_types::pem::PemObject as _;

/// Names the content of a decision, without its numbers. It is the same on every node, and in every history.
pub(super) type Id = [u8; DECISION_ID_BYTES];

/// The keys for the decisions of one root.
pub(super) struct Seal {
    cipher: RandomizedNonceKey,
    ids: hmac::Key,
}

impl Seal {
    /// `None` if the text has no private key.
    pub(super) fn from_root_key(pem: &str) -> Option<Self> {
        let root = PrivateKeyDer::from_pem_slice(pem.as_bytes()).ok()?;
        let root = hmac::Key::new(hmac::HMAC_SHA256, root.secret_der());
        let derive = |purpose: &str| hmac::sign(&root, purpose.as_bytes());

        Some(Self {
            cipher: RandomizedNonceKey::new(&AES_256_GCM, derive("isthmus-decision-seal/1").as_ref()).ok()?,
            ids: hmac::Key::new(hmac::HMAC_SHA256, derive("isthmus-decision-id/1").as_ref()),
        })
    }

    /// Tells this seal from that of another root.
    pub(super) fn id(&self) -> Id {
        self.digest(&[])
    }

    pub(super) fn id_of(&self, content: &Content) -> Id {
        self.digest(&format::encode(FeatureLevel::TAGGED, content))
    }

    /// `None` if the system has no randomness.
    pub(super) fn seal(&self, decision: &Decision) -> Option<Vec<u8>> {
        let id = self.id_of(&decision.content);
        let mut text = format::encode(FeatureLevel::TAGGED, decision);
        let nonce = self.cipher.seal_in_place_append_tag(Aad::from(id), &mut text).ok()?;

        Some([id.as_slice(), nonce.as_ref(), &text].concat())
    }

    /// `None` unless this seal has made the bytes.
    pub(super) fn open(&self, sealed: &[u8]) -> Option<Decision> {
        let (id, rest) = sealed.split_first_chunk::<DECISION_ID_BYTES>()?;
        let (nonce, text) = rest.split_first_chunk::<NONCE_LEN>()?;

        let mut text = text.to_vec();
        let plain = self.cipher.open_in_place(Nonce::from(nonce), Aad::from(id), &mut text).ok()?;
        format::decode(plain).ok()
    }

    fn digest(&self, bytes: &[u8]) -> Id {
        let tag = hmac::sign(&self.ids, bytes);
        std::array::from_fn(|index| tag.as_ref()[index])
    }
}

#[cfg(test)]
pub(super) mod tests {
    use hub_state::Numbers;

    use super::*;

    /// The seal of a root whose key is 48 times one letter.
    pub(in crate::decisions) fn seal(letter: char) -> Seal {
        let key = letter.to_string().repeat(48);
        Seal::from_root_key(&format!("-----BEGIN PRIVATE KEY-----\n{key}\n-----END PRIVATE KEY-----\n")).unwrap()
    }

    fn revocation(number: u64) -> Decision {
        let content = Content::Credential { name: "pipeline".parse().unwrap(), key_sha256: None };
        Decision { content, numbers: Numbers { standing: number, scope: number } }
    }

    #[test]
    fn only_the_root_that_sealed_a_decision_opens_it_and_only_unchanged() {
        let sealed = seal('A').seal(&revocation(7)).unwrap();

        assert_eq!(seal('A').open(&sealed), Some(revocation(7)));
        assert_eq!(seal('B').open(&sealed), None);
        for index in 0..sealed.len() {
            let mut changed = sealed.clone();
            changed[index] ^= 1;
            assert_eq!(seal('A').open(&changed), None, "byte {index} is changed");
            assert_eq!(seal('A').open(&sealed[..index]), None, "cut after {index} bytes");
        }
    }

    #[test]
    fn a_keeper_sees_no_name_and_an_id_that_ignores_the_number() {
        let [early, late] = [7, 8].map(|number| seal('A').seal(&revocation(number)).unwrap());

        assert!(!early.windows(8).any(|it| it == b"pipeline"));
        assert_eq!(early[..DECISION_ID_BYTES], late[..DECISION_ID_BYTES]);
    }
}
