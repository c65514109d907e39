//! Estimates the work of compiling a regular expression from its syntax tree.
//!
//! The unit is about one state of the automaton. A size limit alone misses the work that leaves no state behind: in
//! `(?i)[\s\S]{0}`, every character of Unicode is looked up for its other case.

use regex_syntax::ast::{self, Ast, ClassSet, ClassSetItem, Span};
use regex_syntax::hir::{self, HirKind};

use super::steps::{self, PATTERN_STEPS_MAX};

/// The highest cost of one regular expression.
pub const PATTERN_COST_MAX: u64 = 50_000;

/// The groups that a substitution can refer to, as `\1` to `\9`.
const GROUPS_MAX: u32 = 9;
/// The number of code points.
const ALL_CHARACTERS: u64 = 0x11_0000;
/// Characters whose case is folded for the cost of one state.
const FOLDED_PER_STATE: u64 = 100;
/// The states for the UTF-8 encodings of a range that goes beyond ASCII.
const WIDE_RANGE: u64 = 10;

/// How an expression is applied to a text.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Usage {
    /// It must match the whole text.
    Whole,
    /// It must match any part of the text.
    Find,
    /// Its matches are replaced, by a text that can refer to its groups.
    Replace,
}

/// Why a text cannot be used as a regular expression.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum RegexError {
    #[error("{0}")]
    Syntax(String),
    #[error("it is too costly to compile")]
    TooCostly,
    #[error("it is too costly to match")]
    TooSlow,
}

impl RegexError {
    pub(crate) fn exceeds_limit(&self) -> bool {
        matches!(self, Self::TooCostly | Self::TooSlow)
    }
}

/// What a regular expression costs the proxies that use it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct PatternCost {
    /// The work of compiling it and its memory, in states.
    pub states: u64,
    /// The work of matching the worst text.
    pub steps: u64,
}

/// An expression that is valid and within the limit.
pub(super) struct Analysis {
    /// The expression with RE2's meaning of `\d`, `\s`, `\w` and `\b`, which is ASCII only and far cheaper.
    pub(super) text: String,
    pub(super) cost: PatternCost,
    /// The most characters in a match.
    pub(super) longest_match: u64,
}

pub(super) fn analyze(source: &str, usage: Usage) -> Result<Analysis, RegexError> {
    let ast = ast::parse::Parser::new().parse(source).map_err(|error| syntax(error.kind()))?;
    let mut walk = Walk {
        source,
        ignores_case: false,
        has_byte_mode: false,
        preparation: 0,
        groups_max: if usage == Usage::Replace { GROUPS_MAX } else { 0 },
        groups: 0,
        replacements: Vec::new(),
    };
    let cost = walk.states(&ast)?.saturating_add(walk.preparation);
    if cost > PATTERN_COST_MAX {
        return Err(RegexError::TooCostly);
    }
    let steps = steps::estimate(&ast, usage != Usage::Whole);
    if steps > PATTERN_STEPS_MAX {
        return Err(RegexError::TooSlow);
    }
    // While it matches, the library keeps the offsets of every group for every state.
    let cost = PatternCost { states: cost * (1 + walk.groups), steps };
    let (mut text, mut copied) = (String::with_capacity(source.len()), 0);
    for (span, replacement) in walk.replacements {
        text.extend([&source[copied..span.start.offset], replacement]);
        copied = span.end.offset;
    }
    text.push_str(&source[copied..]);
    if usage == Usage::Whole {
        // The anchors are added to an expression that is valid by itself, so `a)|(b` cannot escape them.
        text = format!("^(?:{text})$");
        ast::parse::Parser::new().parse(&text).map_err(|error| syntax(error.kind()))?;
    }
    // Only with `(?-u)` can an expression whose parts are all valid be invalid.
    if walk.has_byte_mode
        && let Err(regex_syntax::Error::Translate(error)) = regex_syntax::parse(&text)
    {
        return Err(syntax(error.kind()));
    }
    Ok(Analysis { text, cost, longest_match: steps::longest_match(&ast) })
}

fn syntax(why: impl ToString) -> RegexError {
    RegexError::Syntax(why.to_string())
}

/// Visits a tree from left to right.
struct Walk<'a> {
    source: &'a str,
    /// A flag `i` was seen. Its scope is not tracked, which can only overestimate.
    ignores_case: bool,
    has_byte_mode: bool,
    /// The cost of building character classes, which a repetition does not multiply.
    preparation: u64,
    /// How many groups may capture, and how many do.
    groups_max: u32,
    groups: u64,
    replacements: Vec<(Span, &'static str)>,
}

/// The size of a character class.
#[derive(Clone, Copy)]
struct Class {
    states: u64,
    characters: u64,
}

impl Class {
    fn negated_if(self, negated: bool) -> Self {
        if negated { Self { states: self.states + WIDE_RANGE, characters: ALL_CHARACTERS } } else { self }
    }

    fn with(self, other: Self) -> Self {
        Self { states: self.states + other.states, characters: ALL_CHARACTERS.min(self.characters + other.characters) }
    }

    fn of_range(start: char, end: char) -> Self {
        let characters = u64::from(end).saturating_sub(start.into()) + 1;
        Self { states: if end.is_ascii() { 1 } else { WIDE_RANGE.min(4 * characters) }, characters }
    }
}

/// A named class of ASCII characters.
const ASCII: Class = Class { states: 4, characters: 128 };

impl Walk<'_> {
    fn states(&mut self, ast: &Ast) -> Result<u64, RegexError> {
        Ok(match ast {
            Ast::Empty(_) => 1,
            Ast::Flags(set) => self.note_flags(&set.flags),
            Ast::Literal(literal) => literal.c.len_utf8() as u64 * if self.ignores_case { 3 } else { 1 },
            Ast::Dot(_) => WIDE_RANGE,
            Ast::Assertion(assertion) => {
                if assertion.kind == ast::AssertionKind::WordBoundary {
                    self.replacements.push((assertion.span, r"(?-u:\b)"));
                }
                1
            }
            Ast::ClassPerl(class) => self.perl(class).states,
            Ast::ClassUnicode(class) => self.unicode(class)?.states,
            Ast::ClassBracketed(class) => self.bracketed(class)?.states,
            Ast::Repetition(repetition) => (self.states(&repetition.ast)? + 1).saturating_mul(copies(&repetition.op)),
            Ast::Group(group) => self.group(group) + self.states(&group.ast)?,
            Ast::Alternation(alternation) => self.sum(&alternation.asts)? + 1,
            Ast::Concat(concat) => self.sum(&concat.asts)?,
        }
        // Keeps the sums of callers from overflowing.
        .min(PATTERN_COST_MAX + 1))
    }

    fn sum(&mut self, asts: &[Ast]) -> Result<u64, RegexError> {
        asts.iter().map(|ast| self.states(ast)).sum()
    }

    /// The states of a group's parentheses. A group that nothing can refer to stops capturing.
    fn group(&mut self, group: &ast::Group) -> u64 {
        let (index, last) = match &group.kind {
            ast::GroupKind::NonCapturing(flags) => return self.note_flags(flags),
            ast::GroupKind::CaptureIndex(index) => (*index, group.span.start),
            ast::GroupKind::CaptureName { name, .. } => (name.index, name.span.end),
        };
        if index <= self.groups_max {
            self.groups += 1;
        } else {
            // `last` is the `(`, or the `>` after the name.
            let end = ast::Position { offset: last.offset + 1, ..last };
            self.replacements.push((Span::new(group.span.start, end), "(?:"));
        }
        2
    }

    /// Flags have no states.
    fn note_flags(&mut self, flags: &ast::Flags) -> u64 {
        self.ignores_case |= flags.flag_state(ast::Flag::CaseInsensitive) == Some(true);
        self.has_byte_mode |= flags.flag_state(ast::Flag::Unicode) == Some(false);
        0
    }

    fn perl(&mut self, class: &ast::ClassPerl) -> Class {
        let (positive, negative) = match class.kind {
            ast::ClassPerlKind::Digit => ("[0-9]", "[^0-9]"),
            ast::ClassPerlKind::Space => (r"[\t\n\f\r\x20]", r"[^\t\n\f\r\x20]"),
            ast::ClassPerlKind::Word => ("[0-9A-Za-z_]", "[^0-9A-Za-z_]"),
        };
        self.replacements.push((class.span, if class.negated { negative } else { positive }));
        ASCII.negated_if(class.negated)
    }

    fn unicode(&mut self, class: &ast::ClassUnicode) -> Result<Class, RegexError> {
        let ast = Ast::class_unicode(class.clone());
        let found = hir::translate::Translator::new().translate(self.source, &ast).map_err(|it| syntax(it.kind()))?;
        let size = match found.kind() {
            HirKind::Class(hir::Class::Unicode(set)) => {
                let characters = set.ranges().iter().map(|range| range.len() as u64).sum();
                Class { states: set.ranges().len() as u64 + WIDE_RANGE, characters }
            }
            _ => ASCII,
        };
        // Case is folded before the class is negated.
        self.prepare(size.negated_if(class.is_negated()))?;
        Ok(size)
    }

    fn bracketed(&mut self, class: &ast::ClassBracketed) -> Result<Class, RegexError> {
        Ok(self.set(&class.kind)?.negated_if(class.negated))
    }

    fn set(&mut self, set: &ClassSet) -> Result<Class, RegexError> {
        let size = match set {
            ClassSet::Item(item) => self.item(item)?,
            ClassSet::BinaryOp(operation) => self.set(&operation.lhs)?.with(self.set(&operation.rhs)?),
        };
        self.prepare(size)?;
        Ok(size)
    }

    fn item(&mut self, item: &ClassSetItem) -> Result<Class, RegexError> {
        let none = Class { states: 0, characters: 0 };
        Ok(match item {
            ClassSetItem::Empty(_) => none,
            ClassSetItem::Literal(literal) => Class::of_range(literal.c, literal.c),
            ClassSetItem::Range(range) => Class::of_range(range.start.c, range.end.c),
            ClassSetItem::Ascii(class) => ASCII.negated_if(class.negated),
            ClassSetItem::Perl(class) => self.perl(class),
            ClassSetItem::Unicode(class) => self.unicode(class)?,
            ClassSetItem::Bracketed(class) => self.bracketed(class)?,
            ClassSetItem::Union(union) => union.items.iter().try_fold(none, |all, it| Ok(all.with(self.item(it)?)))?,
        })
    }

    /// Charges for building a class, and stops the analysis as soon as the limit is exceeded.
    fn prepare(&mut self, class: Class) -> Result<(), RegexError> {
        self.preparation += class.states / 4 + if self.ignores_case { class.characters / FOLDED_PER_STATE } else { 0 };
        if self.preparation > PATTERN_COST_MAX { Err(RegexError::TooCostly) } else { Ok(()) }
    }
}

/// How often a repetition copies its operand.
fn copies(operator: &ast::RepetitionOp) -> u64 {
    use ast::RepetitionRange::{AtLeast, Bounded, Exactly};
    match operator.kind {
        ast::RepetitionKind::Range(Exactly(count) | AtLeast(count) | Bounded(_, count)) => count.max(1).into(),
        _ => 1,
    }
}
