//! The tokens of persistent sessions. They are encrypted, so a client neither learns its pod nor chooses another.

use aws_lc_rs::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use aws_lc_rs::hmac;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use http::header::{HeaderMap, HeaderName, HeaderValue, SET_COOKIE};
use mesh::model::{SessionCarrier, SessionPersistence, View};
use mesh::request::{
    RouteDecision, RouteRequest, Session, Target, abandoned_session, cookie_values, session_after, session_cookie,
};

/// A browser sends one cookie of a name for each path that matches.
const TOKENS_MAX: usize = 4;
/// More than the token for the longest name of a pod.
const TOKEN_LENGTH_MAX: usize = 512;

/// Routes a request, and keeps it in its session. Only the matching rule says where the token is.
pub(crate) fn route(view: &View, request: &RouteRequest<'_>) -> RouteDecision {
    let mut decision = mesh::request::route(view, request);
    if let Some(tokens) = Tokens::of(view, &decision)
        && let Some(session) = request.http.and_then(|http| tokens.read(http.headers))
    {
        decision = mesh::request::route(view, &RouteRequest { session: Some(&session), ..*request });
    }
    decision
}

/// Reads and writes the tokens of one rule.
pub(crate) struct Tokens<'a> {
    view: &'a View,
    decision: &'a RouteDecision,
    persistence: &'a SessionPersistence,
}

impl<'a> Tokens<'a> {
    /// `None` if the decision's rule has no sessions.
    pub(crate) fn of(view: &'a View, decision: &'a RouteDecision) -> Option<Self> {
        Some(Self { view, decision, persistence: decision.rule.as_ref()?.sessions.as_ref()? })
    }

    fn read(&self, headers: &HeaderMap) -> Option<Session> {
        let SessionPersistence { name, carrier, .. } = self.persistence;
        let open = |token| self.open(token).filter(|session| session.is_alive(self.persistence, identity::now_ms()));
        match carrier {
            SessionCarrier::Header => open(headers.get(name)?.as_bytes()),
            _ => cookie_values(headers, name).take(TOKENS_MAX).find_map(open),
        }
    }

    /// The response header after `pod` behind `target` has answered, if the client needs a new token.
    pub(crate) fn header(&self, target: &Target, pod: &str, scheme: &str) -> Option<TokenHeader> {
        self.header_for(&session_after(self.decision, target, pod, identity::now_ms())?, scheme)
    }

    /// The response header after no pod of the session's backend could be reached.
    pub(crate) fn header_without_pod(&self, scheme: &str) -> Option<TokenHeader> {
        self.header_for(&abandoned_session(self.decision)?, scheme)
    }

    fn header_for(&self, session: &Session, scheme: &str) -> Option<TokenHeader> {
        let token = self.seal(session)?;
        let (name, value) = match self.persistence.carrier {
            SessionCarrier::Header => (self.persistence.name.parse().ok()?, token),
            _ => (SET_COOKIE, session_cookie(self.decision, self.persistence, session, &token, scheme == "https")),
        };
        Some(TokenHeader { name, value: value.try_into().ok()? })
    }

    /// All proxies of a cluster derive the same key, from something that visitors never see.
    fn key(&self) -> Option<LessSafeKey> {
        let seed: &[u8] = match &self.persistence.key_seed {
            Some(uid) => uid.as_bytes(),
            None => self.view.mesh.as_ref()?.roots.first()?.as_ref(),
        };
        let route = &self.decision.rule.as_ref()?.origin.object;
        let purpose = format!("isthmus-session/1 {route} {}", self.persistence.name);
        let key = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, seed), purpose.as_bytes());
        UnboundKey::new(&CHACHA20_POLY1305, key.as_ref()).ok().map(LessSafeKey::new)
    }

    fn seal(&self, session: &Session) -> Option<String> {
        let nonce: [u8; NONCE_LEN] = rand::random();
        let mut bytes = session.to_bytes();
        self.key()?.seal_in_place_append_tag(Nonce::assume_unique_for_key(nonce), Aad::empty(), &mut bytes).ok()?;
        bytes.extend(nonce);
        Some(URL_SAFE_NO_PAD.encode(bytes))
    }

    fn open(&self, token: &[u8]) -> Option<Session> {
        if token.len() > TOKEN_LENGTH_MAX {
            return None;
        }
        let mut bytes = URL_SAFE_NO_PAD.decode(token).ok()?;
        let (sealed, nonce) = bytes.split_last_chunk_mut()?;
        Session::from_bytes(self.key()?.open_in_place(Nonce::assume_unique_for_key(*nonce), Aad::empty(), sealed).ok()?)
    }
}

/// Gives a client its token.
pub(crate) struct TokenHeader {
    name: HeaderName,
    value: HeaderValue,
}

impl TokenHeader {
    pub(crate) fn add_to(self, response: &mut HeaderMap) {
        if self.name == SET_COOKIE {
            response.append(self.name, self.value);
        } else {
            response.insert(self.name, self.value);
        }
    }
}
