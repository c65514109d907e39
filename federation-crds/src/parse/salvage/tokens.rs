//! Divides YAML or JSON into tokens. Each line is read by itself, so an unclosed quote cannot hide the lines after it.

use std::ops::Range;

/// A line that has tokens.
pub(super) struct Line<'a> {
    /// Its offset in the text.
    pub(super) start: usize,
    /// Each token with its place in the text.
    pub(super) tokens: Vec<(Token<'a>, Range<usize>)>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Token<'a> {
    /// A key without its quotes.
    Key(&'a str),
    Scalar,
    /// The start of an item of a block list.
    Dash,
    /// An opening bracket, by the bracket that closes it.
    Open(char),
    Close(char),
    Comma,
}

impl Line<'_> {
    /// The column of the first token after any dashes.
    pub(super) fn column(&self) -> usize {
        let first = self.tokens.iter().find(|(token, _)| *token != Token::Dash);
        first.map_or(0, |(_, place)| place.start - self.start)
    }
}

/// The lines of a text. A block scalar is one token of the line that starts it.
pub(super) fn lines(text: &str) -> Vec<Line<'_>> {
    let mut lines: Vec<Line<'_>> = Vec::new();
    let mut block_column = None;
    let mut end = 0;
    for written in text.split_inclusive('\n') {
        let start = end;
        end += written.len();

        // Such a line says nothing about the structure, whatever its indentation.
        let content = written.trim_start();
        if content.is_empty() || content.starts_with('#') || content.trim_start_matches([']', '}']).starts_with(':') {
            continue;
        }

        if block_column.is_some_and(|column| written.len() - content.len() > column)
            && let Some((_, place)) = lines.last_mut().and_then(|line| line.tokens.last_mut())
        {
            place.end = end;
            continue;
        }

        let line = Line { start, tokens: tokens(written, start) };
        let starts_block = matches!(&line.tokens[..], [.., (Token::Key(_), _), (Token::Scalar, place)]
            if text[place.clone()].starts_with(['|', '>']));
        block_column = starts_block.then(|| line.column());
        lines.push(line);
    }
    lines
}

fn tokens(line: &str, offset: usize) -> Vec<(Token<'_>, Range<usize>)> {
    let mut tokens: Vec<(Token<'_>, Range<usize>)> = Vec::new();
    let mut rest = line.trim_start();
    while !rest.is_empty() && !rest.starts_with('#') {
        let start = offset + line.len() - rest.len();
        let length = if rest.starts_with(['&', '!']) {
            // An anchor or a tag.
            rest.find(char::is_whitespace).unwrap_or(rest.len())
        } else {
            let (token, length) = token(rest, tokens.last().map(|(previous, _)| *previous));
            tokens.push((token, start..start + length));
            length
        };
        rest = rest[length..].trim_start();
    }
    tokens
}

/// The token at the start of a text, and its length.
fn token<'a>(text: &'a str, previous: Option<Token<'_>>) -> (Token<'a>, usize) {
    let is_value = matches!(previous, Some(Token::Key(_)));
    match text.as_bytes() {
        [b'{', ..] => return (Token::Open('}'), 1),
        [b'[', ..] => return (Token::Open(']'), 1),
        [bracket @ (b'}' | b']'), ..] => return (Token::Close(char::from(*bracket)), 1),
        [b',', ..] => return (Token::Comma, 1),
        [b'-'] | [b'-', b' ' | b'\t' | b'\r' | b'\n', ..] if !is_value => return (Token::Dash, 1),
        _ => {}
    }

    if let Some(length) = quoted_length(text) {
        return match text[length..].trim_start().strip_prefix(':') {
            Some(rest) => (Token::Key(&text[1..length - 1]), text.len() - rest.len()),
            None => (Token::Scalar, length),
        };
    }

    // A key may lack a quote or the space after its colon. The first one of a line may lack the colon.
    let unquoted = text.trim_start_matches(['"', '\'']);
    let (word, after) = unquoted.split_at(unquoted.find(|it| !is_of_word(it)).unwrap_or(unquoted.len()));
    let after_colon = after.trim_start_matches(['"', '\'', ' ']).strip_prefix(':');
    let lacks_colon = previous.is_none() && after.starts_with(char::is_whitespace);
    match after_colon.or(lacks_colon.then_some(after)) {
        Some(rest) if !is_value && !word.is_empty() => (Token::Key(word), text.len() - rest.len()),
        _ => (Token::Scalar, plain_length(text)),
    }
}

/// `None` unless the text starts with a string whose closing quote is at a place where a string can end.
fn quoted_length(text: &str) -> Option<usize> {
    let quote = text.bytes().next().filter(|it| matches!(it, b'"' | b'\''))?;
    let bytes = text.as_bytes();

    let mut index = 1;
    loop {
        match (*bytes.get(index)?, quote) {
            (b'\\', b'"') => index += 2,
            (b'\'', b'\'') if bytes.get(index + 1) == Some(&b'\'') => index += 2,
            (byte, _) if byte == quote => break,
            _ => index += 1,
        }
    }
    (!text[index + 1..].starts_with(char::is_alphanumeric)).then_some(index + 1)
}

fn plain_length(text: &str) -> usize {
    let ends = |(index, character): &(usize, char)| {
        matches!(character, ',' | '}' | ']') || (*character == '#' && text[..*index].ends_with([' ', '\t']))
    };
    let end = text.char_indices().find(ends).map_or(text.len(), |(index, _)| index);
    text[..end].trim_end().len()
}

fn is_of_word(character: char) -> bool {
    character.is_alphanumeric() || matches!(character, '-' | '.' | '/' | '_')
}
