//! Finds which key belongs to which in a text that may have syntax errors.
//!
//! If the brackets of the text match, they decide. Otherwise they count only as far as the indentation agrees.

use std::ops::Range;

use super::tokens::{Line, Token, lines};

/// Deeper entries become siblings, which limits the work for each token.
const DEPTH_MAX: usize = 64;

/// A key with its value, or an item of a list.
pub(super) struct Entry<'a> {
    /// `None` for an item, and for a value that lacks a key.
    pub(super) key: Option<&'a str>,
    /// The index of the entry that contains it.
    pub(super) parent: Option<usize>,
    /// The place of its value in the text.
    pub(super) value: Range<usize>,
}

/// An entry whose value has not ended.
struct Open {
    index: usize,
    column: usize,
    /// The bracket that ends it.
    closer: Option<char>,
}

#[derive(Default)]
struct Builder<'a> {
    entries: Vec<Entry<'a>>,
    open: Vec<Open>,
    do_brackets_match: bool,
    /// Whether the last token was the key or the dash of the innermost open entry.
    awaits_value: bool,
}

/// All entries, in the order of the text.
pub(super) fn entries(text: &str) -> Vec<Entry<'_>> {
    let lines = lines(text);
    let mut builder = Builder { do_brackets_match: do_brackets_match(&lines), ..Builder::default() };
    for line in &lines {
        builder.end_by_indentation(line);

        let column = line.column();
        for (token, place) in &line.tokens {
            builder.add(*token, place.clone(), line.start, column);
        }
    }

    builder.end_from(0, text.len());
    builder.entries
}

fn do_brackets_match(lines: &[Line<'_>]) -> bool {
    let mut expected = Vec::new();
    for (token, _) in lines.iter().flat_map(|line| &line.tokens) {
        match token {
            Token::Open(closer) => expected.push(*closer),
            Token::Close(closer) if expected.pop() != Some(*closer) => return false,
            _ => {}
        }
    }
    expected.is_empty()
}

impl<'a> Builder<'a> {
    /// Ends the entries that a line is not indented enough to belong to.
    fn end_by_indentation(&mut self, line: &Line<'_>) {
        let Some((first, place)) = line.tokens.first() else { return };
        if self.do_brackets_match && self.open.iter().any(|open| open.closer.is_some()) {
            return;
        }

        // A list may start in the column of its key, and a bracket ends in the column where it began.
        let column = place.start - line.start;
        let may_share_column = |open: &Open| match first {
            Token::Dash => self.entries[open.index].key.is_some() && open.closer.is_none(),
            Token::Close(_) => open.closer.is_some(),
            _ => false,
        };
        let contains = |open: &Open| open.column < column || (open.column == column && may_share_column(open));
        let kept = self.open.iter().rposition(contains).map_or(0, |depth| depth + 1);
        self.end_from(kept, line.start);
    }

    fn add(&mut self, token: Token<'a>, place: Range<usize>, line_start: usize, column: usize) {
        let awaits_value = std::mem::take(&mut self.awaits_value);
        match token {
            Token::Key(key) => self.begin(Some(key), place.end, column),
            Token::Dash => self.begin(None, place.end, place.start - line_start),
            Token::Scalar => {
                if !awaits_value {
                    self.begin(None, place.start, column);
                }
                self.end_from(self.open.len().saturating_sub(1), place.end);
            }
            Token::Open(closer) => {
                if !awaits_value {
                    self.begin(None, place.start, column);
                }
                self.awaits_value = false;
                if let Some(open) = self.open.last_mut() {
                    open.closer = Some(closer);
                }
            }
            Token::Close(closer) => {
                let is_first = place.start - line_start == column && !self.do_brackets_match;
                let is_its = |open: &Open| open.closer == Some(closer) && (!is_first || open.column == column);
                if let Some(depth) = self.open.iter().rposition(is_its) {
                    self.end_from(depth + 1, place.start);
                    self.end_from(depth, place.end);
                }
            }
            Token::Comma => {
                let stays = |open: &Open| open.closer.is_some() || self.entries[open.index].value.start < line_start;
                let kept = self.open.iter().rposition(stays).map_or(0, |depth| depth + 1);
                self.end_from(kept, place.start);
            }
        }
    }

    fn begin(&mut self, key: Option<&'a str>, start: usize, column: usize) {
        self.end_from(DEPTH_MAX, start);

        let parent = self.open.last().map(|open| open.index);
        self.open.push(Open { index: self.entries.len(), column, closer: None });
        self.entries.push(Entry { key, parent, value: start..start });
        self.awaits_value = true;
    }

    /// Ends the open entries from this depth on.
    fn end_from(&mut self, depth: usize, end: usize) {
        for open in self.open.drain(depth.min(self.open.len())..) {
            self.entries[open.index].value.end = end;
            self.awaits_value = false;
        }
    }
}
