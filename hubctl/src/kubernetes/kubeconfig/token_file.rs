//! The `tokenFile` of a user. It is read for each request, because tokens are rotated while `hubctl dashboard` runs.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::{Context as _, Result};
use hint::Hint;
use http::header::AUTHORIZATION;
use http::{HeaderValue, Request};
use parking_lot::Mutex;

#[derive(Clone)]
pub(crate) struct TokenFile {
    path: PathBuf,
    /// The header from the last successful read. It is used while the file is being replaced.
    last: Arc<Mutex<HeaderValue>>,
}

impl TokenFile {
    pub(super) fn open(path: PathBuf) -> Result<Self> {
        let header = read(&path).with_context(|| format!("tokenFile {}", path.display()))?;
        Ok(Self { path, last: Arc::new(Mutex::new(header)) })
    }

    /// Adds the current token to a request.
    pub(crate) fn authorize<B>(&self, mut request: Request<B>) -> Request<B> {
        let mut last = self.last.lock();
        if let Ok(header) = read(&self.path) {
            *last = header;
        }
        request.headers_mut().insert(AUTHORIZATION, last.clone());
        request
    }
}

fn read(path: &Path) -> Result<HeaderValue> {
    bearer(text_file::read(path)?.trim())
}

/// The `Authorization` header for a token.
pub(super) fn bearer(token: &str) -> Result<HeaderValue> {
    let header = HeaderValue::try_from(format!("Bearer {token}")).ok().filter(|_| !token.is_empty());
    let mut header = header.ok_or_else(|| Hint::error("expected a token on one line", "provide only the token"))?;
    header.set_sensitive(true);
    Ok(header)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_request_gets_the_newest_token_that_could_be_read() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("token");
        std::fs::write(&path, "first\n").unwrap();
        let file = TokenFile::open(path.clone()).unwrap();

        for (content, expected) in [("first\n", "Bearer first"), ("second\r\n", "Bearer second"), ("", "Bearer second")]
        {
            std::fs::write(&path, content).unwrap();
            assert_eq!(file.authorize(Request::new(())).headers()[AUTHORIZATION], expected);
        }
    }
}
