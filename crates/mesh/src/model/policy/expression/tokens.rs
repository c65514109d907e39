//! Splits an expression into tokens.

use std::fmt;

/// Maximum number of tokens in an expression. It also bounds the depth of the syntax tree.
const TOKENS_MAX: usize = 512;

/// Longer symbols come before their prefixes.
const SYMBOLS: [&str; 22] = [
    "&&", "||", "==", "!=", "<=", ">=", "<", ">", "!", "+", "-", "*", "/", "%", "?", ":", "(", ")", "[", "]", ",", ".",
];

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Token<'a> {
    Name(&'a str),
    Int(i64),
    Text(String),
    Symbol(&'static str),
}

impl fmt::Display for Token<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Name(text) => write!(f, "{text:?}"),
            Self::Symbol(text) => write!(f, "{text:?}"),
            Self::Int(number) => write!(f, "{number}"),
            Self::Text(text) => write!(f, "string {text:?}"),
        }
    }
}

pub(super) fn read(source: &str) -> Result<Vec<Token<'_>>, String> {
    let mut tokens = Vec::new();
    let mut rest = source.trim_start();
    while let Some(first) = rest.chars().next() {
        if tokens.len() == TOKENS_MAX {
            return Err(format!("the expression has more than {TOKENS_MAX} tokens"));
        }
        let (word, after_word) =
            rest.split_at(rest.find(|c: char| !c.is_ascii_alphanumeric() && c != '_').unwrap_or(rest.len()));
        let (token, after) = if matches!(word, "" | "r" | "R") && after_word.starts_with(['"', '\'']) {
            string(after_word, if word.is_empty() { Escapes::Decoded } else { Escapes::Raw })?
        } else if first.is_ascii_digit() {
            (integer(word).ok_or_else(|| format!("invalid integer {word:?}"))?, after_word)
        } else if word == "in" {
            (Token::Symbol("in"), after_word)
        } else if !word.is_empty() {
            (Token::Name(word), after_word)
        } else {
            let symbol = SYMBOLS.into_iter().find(|symbol| rest.starts_with(symbol));
            let symbol = symbol.ok_or_else(|| format!("unexpected character {first:?}"))?;
            (Token::Symbol(symbol), &rest[symbol.len()..])
        };
        tokens.push(token);
        rest = after.trim_start();
    }
    Ok(tokens)
}

fn integer(word: &str) -> Option<Token<'static>> {
    let digits = word.strip_suffix(['u', 'U']).unwrap_or(word);
    let number = digits.strip_prefix("0x").map_or_else(|| digits.parse(), |hex| i64::from_str_radix(hex, 16));
    number.ok().map(Token::Int)
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Escapes {
    Decoded,
    Raw,
}

/// Reads the string whose opening quote begins `text`, and returns what follows it.
fn string(text: &str, escapes: Escapes) -> Result<(Token<'static>, &str), String> {
    let mut characters = text.chars();
    let quote = characters.next();
    let mut value = String::new();
    while let Some(character) = characters.next() {
        value.push(match character {
            _ if Some(character) == quote => return Ok((Token::Text(value), characters.as_str())),
            '\\' if escapes == Escapes::Decoded => match characters.next() {
                Some('n') => '\n',
                Some('r') => '\r',
                Some('t') => '\t',
                Some(escaped @ ('\\' | '"' | '\'' | '`' | '?')) => escaped,
                Some(other) => return Err(format!("unsupported escape sequence \\{other}")),
                None => break,
            },
            _ => character,
        });
    }
    Err("a string has no closing quote".to_owned())
}
