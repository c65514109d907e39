//! Splits a text into blocks. A damaged block is kept with its fault, because only a reader that needs it should fail.

use crate::block::Block;
use crate::error::Error;

pub(crate) const ENCRYPTED_KEY: &str = "ENCRYPTED PRIVATE KEY";
const DASHES: &str = "-----";
/// The Unicode byte order mark. Windows editors begin a file with it, so concatenated files also have it in the middle.
const BYTE_ORDER_MARK: char = '\u{feff}';

/// A block as it is written in the file, which may be damaged.
pub(crate) struct Found {
    pub(crate) label: String,
    /// The lines between BEGIN and END, without white space.
    content: String,
    has_end: bool,
}

pub(crate) fn scan(text: &str) -> Vec<Found> {
    // `cat` puts two markers on one line if the first file does not end in a newline.
    let text = text.replace(BYTE_ORDER_MARK, "").replace("----------BEGIN ", "-----\n-----BEGIN ");

    let mut found = Vec::new();
    for line in text.split(['\n', '\r']).map(str::trim) {
        if let Some(label) = marker(line, "BEGIN ") {
            found.push(Found { label: label.to_owned(), content: String::new(), has_end: false });
        } else if let Some(open) = found.last_mut().filter(|block| !block.has_end) {
            match marker(line, "END ") {
                Some(label) => open.has_end = label == open.label,
                None => open.content.extend(line.split_ascii_whitespace()),
            }
        }
    }
    found
}

/// Returns the label of a BEGIN or END line. A whole block on one line has no label, so that no error message quotes a
/// key as a label.
fn marker<'a>(line: &'a str, word: &str) -> Option<&'a str> {
    let (label, rest) = line.strip_prefix(DASHES)?.strip_prefix(word)?.split_once(DASHES)?;
    (rest.is_empty() || word == "END ").then_some(label)
}

impl Found {
    pub(crate) fn into_block(self) -> Result<Block, Error> {
        let Self { label, content, has_end } = self;

        if !has_end {
            return Err(Error::Unterminated(label));
        }
        if label == ENCRYPTED_KEY || content.starts_with("Proc-Type:4,ENCRYPTED") {
            return Err(Error::Encrypted);
        }
        if !content.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"+/=".contains(&byte)) {
            return Err(Error::NotBase64(label));
        }

        Ok(Block { label, base64: content })
    }
}
