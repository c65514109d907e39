//! Parses tokens by recursive descent, with CEL's precedence.

use std::time::Duration;

use super::node::Node;
use super::tokens::Token;
use crate::model::policy::attribute::{Attribute, ValueType};
use crate::model::regular_expression::{RegularExpression, Usage};

/// Binary operators, from the loosest to the tightest.
const PRECEDENCE: [&[&str]; 5] =
    [&["||"], &["&&"], &["==", "!=", "<", "<=", ">", ">=", "in"], &["+", "-"], &["*", "/", "%"]];
/// Maximum nesting of parentheses, calls and conditionals.
const DEPTH_MAX: usize = 24;
/// Maximum number of regular expressions in one expression.
const PATTERNS_MAX: usize = 8;

type Parsed = Result<Node, String>;

pub(super) fn parse(tokens: &[Token<'_>]) -> Parsed {
    let mut parser = Parser { rest: tokens, depth: 0, patterns: 0 };
    let node = parser.expression()?;
    if parser.rest.is_empty() { Ok(node) } else { Err(parser.unexpected("an operator")) }
}

struct Parser<'a> {
    rest: &'a [Token<'a>],
    depth: usize,
    patterns: usize,
}

impl Parser<'_> {
    fn expression(&mut self) -> Parsed {
        if self.depth == DEPTH_MAX {
            return Err(format!("the expression is nested more than {DEPTH_MAX} levels deep"));
        }
        self.depth += 1;
        let mut node = self.binary(0)?;
        if self.take(&["?"]).is_some() {
            let condition = node.of_type(ValueType::Bool, "the condition before ?")?;
            let if_true = self.expression()?;
            self.require(":")?;
            let if_false = self.expression()?.of_type(if_true.value_type(), "the value after :")?;
            node = Node::Choose(Box::new([condition, if_true, if_false]));
        }
        self.depth -= 1;
        Ok(node)
    }

    fn binary(&mut self, level: usize) -> Parsed {
        let Some(operators) = PRECEDENCE.get(level) else { return self.unary() };
        let mut node = self.binary(level + 1)?;
        while let Some(operator) = self.take(operators) {
            node = match operator {
                "in" => self.membership(node)?,
                "==" | "!=" if matches!(self.rest, [Token::Name("null"), ..]) => {
                    self.rest = &self.rest[1..];
                    let Node::Attribute(attribute) = node else {
                        return Err("only an attribute can be compared with null".to_owned());
                    };
                    if operator == "!=" { Node::Has(attribute) } else { Node::Not(Box::new(Node::Has(attribute))) }
                }
                _ => Node::binary(operator, node, self.binary(level + 1)?)?,
            };
        }
        Ok(node)
    }

    /// The right side of `in`: a list, or a map of headers.
    fn membership(&mut self, value: Node) -> Parsed {
        if self.take(&["["]).is_some() {
            let typed = |element: Node| element.of_type(value.value_type(), "an element of the list");
            let list = self.list("]")?.into_iter().map(typed).collect::<Result<_, _>>()?;
            return Ok(Node::In(Box::new(value), list));
        }
        match (value, self.path()?.as_str()) {
            (Node::Text(name), map @ ("request.headers" | "response.headers")) => {
                attribute(&format!("{map}.{name}")).map(Node::Has)
            }
            _ => Err("in needs a list, or a header name and request.headers or response.headers".to_owned()),
        }
    }

    fn unary(&mut self) -> Parsed {
        let operators: Vec<_> = std::iter::from_fn(|| self.take(&["!", "-"])).collect();
        let mut node = self.operand()?;
        while let [Token::Symbol("."), Token::Name(method), Token::Symbol("("), rest @ ..] = self.rest {
            self.rest = rest;
            let arguments = std::iter::once(node).chain(self.list(")")?).collect();
            node = self.call(method, arguments)?;
        }
        operators.into_iter().rev().try_fold(node, |node, operator| match operator {
            "!" => Ok(Node::Not(Box::new(node.of_type(ValueType::Bool, "the operand of !")?))),
            _ => Node::binary("-", Node::Int(0), node),
        })
    }

    fn operand(&mut self) -> Parsed {
        let (node, rest) = match self.rest {
            [Token::Int(number), rest @ ..] => (Node::Int(*number), rest),
            [Token::Text(text), rest @ ..] => (Node::Text(text.clone()), rest),
            [Token::Name(word @ ("true" | "false")), rest @ ..] => (Node::Bool(*word == "true"), rest),
            [Token::Symbol("("), rest @ ..] => {
                self.rest = rest;
                let node = self.expression()?;
                return self.require(")").map(|()| node);
            }
            [Token::Name(function), Token::Symbol("("), rest @ ..] => {
                self.rest = rest;
                let arguments = self.list(")")?;
                return self.call(function, arguments);
            }
            _ => return attribute(&self.path()?).map(Node::Attribute),
        };
        self.rest = rest;
        Ok(node)
    }

    /// Reads `a.b['c']` as `a.b.c`, up to a method call.
    fn path(&mut self) -> Result<String, String> {
        let [Token::Name(first), rest @ ..] = self.rest else { return Err(self.unexpected("a value")) };
        let mut path = (*first).to_owned();
        self.rest = rest;
        loop {
            let (field, rest) = match self.rest {
                [Token::Symbol("."), Token::Name(_), Token::Symbol("("), ..] => return Ok(path),
                [Token::Symbol("."), Token::Name(field), rest @ ..] => (*field, rest),
                [Token::Symbol("["), Token::Text(key), Token::Symbol("]"), rest @ ..] => (key.as_str(), rest),
                _ => return Ok(path),
            };
            path.extend([".", field]);
            self.rest = rest;
        }
    }

    fn call(&mut self, name: &str, arguments: Vec<Node>) -> Parsed {
        match (name, arguments.as_slice()) {
            ("has", [Node::Attribute(attribute)]) => Ok(Node::Has(attribute.clone())),
            ("has", _) => Err("the argument of has() must be an attribute".to_owned()),
            ("duration", [Node::Text(text)]) => duration(text)
                .map(Node::Duration)
                .ok_or_else(|| format!("invalid duration {text:?}: expected a value such as 5s, 100ms or 1h1m")),
            ("duration", _) => Err("the argument of duration() must be a string literal".to_owned()),
            ("matches", _) => self.matches(arguments),
            _ => Node::call(name, arguments),
        }
    }

    fn matches(&mut self, arguments: Vec<Node>) -> Parsed {
        let Ok([text, Node::Text(pattern)]) = <[Node; 2]>::try_from(arguments) else {
            return Err("the pattern of matches() must be a string literal".to_owned());
        };
        self.patterns += 1;
        if self.patterns > PATTERNS_MAX {
            return Err(format!("the expression has more than {PATTERNS_MAX} regular expressions"));
        }
        let regex = RegularExpression::new(&pattern, Usage::Find);
        let regex = regex.map_err(|why| format!("invalid regular expression {pattern:?}: {why}"))?;
        Ok(Node::Matches(Box::new(text.of_type(ValueType::Text, "the receiver of matches()")?), regex))
    }

    /// Expressions separated by commas, up to and including `end`.
    fn list(&mut self, end: &str) -> Result<Vec<Node>, String> {
        let mut nodes = Vec::new();
        while self.take(&[end]).is_none() {
            nodes.push(self.expression()?);
            if self.take(&[","]).is_none() {
                return self.require(end).map(|()| nodes);
            }
        }
        Ok(nodes)
    }

    /// Consumes the next token if it is one of these symbols.
    fn take(&mut self, symbols: &[&str]) -> Option<&'static str> {
        let [Token::Symbol(symbol), rest @ ..] = self.rest else { return None };
        symbols.contains(symbol).then(|| {
            self.rest = rest;
            *symbol
        })
    }

    fn require(&mut self, symbol: &str) -> Result<(), String> {
        self.take(&[symbol]).map(drop).ok_or_else(|| self.unexpected(&format!("{symbol:?}")))
    }

    fn unexpected(&self, expected: &str) -> String {
        match self.rest.first() {
            Some(token) => format!("unexpected {token}: expected {expected}"),
            None => format!("unexpected end of the expression: expected {expected}"),
        }
    }
}

fn attribute(path: &str) -> Result<Attribute, String> {
    let found = match (path.strip_prefix("request.headers."), path.strip_prefix("response.headers.")) {
        (Some(name), _) => Attribute::request_header(name),
        (_, Some(name)) => Attribute::response_header(name),
        _ => Attribute::named(path),
    };
    found.ok_or_else(|| format!("unsupported attribute {path:?}"))
}

/// A sequence of numbers with units, such as `1m30s`.
fn duration(text: &str) -> Option<Duration> {
    let mut total = None;
    let mut rest = text;
    while !rest.is_empty() {
        let (number, tail) = rest.split_at(rest.find(|c: char| c.is_ascii_alphabetic())?);
        let (unit, tail) = tail.split_at(tail.find(|c: char| !c.is_ascii_alphabetic()).unwrap_or(tail.len()));
        let units = [("ns", 1e-9), ("us", 1e-6), ("ms", 1e-3), ("s", 1.0), ("m", 60.0), ("h", 3600.0)];
        let (_, seconds) = units.into_iter().find(|(name, _)| *name == unit)?;
        let part = Duration::try_from_secs_f64(number.parse::<f64>().ok()? * seconds).ok()?;
        total = Some(part.checked_add(total.unwrap_or_default())?);
        rest = tail;
    }
    total
}
