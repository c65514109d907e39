//! Estimates the work of matching a regular expression against the worst text, from its syntax tree.
//!
//! If the library's automaton does not fit its cache, it takes one step for each part of the expression at each offset of
//! the text where that part can begin. `a{1000}` has 1,000 steps, because each part has one offset. After `.*`, each part
//! can begin anywhere, so the same parts take 1,000 passes over the text.

use regex_syntax::ast::{self, Ast, ClassSet, ClassSetItem};

/// The steps of one pass over the longest text, which is the head of a request.
pub const STEPS_PER_PASS: u64 = 64 * 1024;
/// The most steps of one regular expression.
pub const PATTERN_STEPS_MAX: u64 = 500 * STEPS_PER_PASS;

/// The offsets of the text at which a part of the expression can begin.
#[derive(Clone, Copy)]
struct Offsets {
    /// How many there are, at most.
    count: u64,
    /// The distance between the first and the last.
    spread: u64,
}

impl Offsets {
    const ONE: Self = Self { count: 1, spread: 0 };
    const ALL: Self = Self { count: STEPS_PER_PASS, spread: STEPS_PER_PASS };

    fn new(count: u64, spread: u64) -> Self {
        let spread = spread.min(STEPS_PER_PASS);
        Self { count: count.min(spread + 1).min(STEPS_PER_PASS), spread }
    }

    /// The offsets after a part whose length varies by `slack`.
    fn after(self, slack: u64) -> Self {
        Self::new(self.count * (slack + 1), self.spread + slack)
    }
}

/// The steps of an expression whose cost is within the limit. `searches` says whether a match can begin at any offset.
pub(super) fn estimate(ast: &Ast, searches: bool) -> u64 {
    let mut walk = Walk { is_multi_line: false, is_repeated: false };
    walk.steps(ast, if searches { Offsets::ALL } else { Offsets::ONE }).0
}

struct Walk {
    /// A flag `m` was seen, after which `^` can match at many offsets.
    is_multi_line: bool,
    is_repeated: bool,
}

impl Walk {
    /// The steps of a part that begins at `at`, and the offsets after it.
    fn steps(&mut self, ast: &Ast, at: Offsets) -> (u64, Offsets) {
        match ast {
            Ast::Flags(set) => {
                self.note_flags(&set.flags);
                (0, at)
            }
            Ast::Assertion(assertion) => match assertion.kind {
                ast::AssertionKind::StartText | ast::AssertionKind::StartLine
                    if !self.is_multi_line && !self.is_repeated =>
                {
                    (at.count, Offsets::ONE)
                }
                _ => (at.count, at),
            },
            Ast::Group(group) => {
                if let Some(flags) = group.flags() {
                    self.note_flags(flags);
                }
                self.steps(&group.ast, at)
            }
            Ast::Alternation(alternation) => {
                let branches = alternation.asts.iter().map(|branch| self.steps(branch, at));
                let (steps, count) = branches.fold((0, 0), |(steps, count), it| (steps + it.0, count + it.1.count));
                (steps, Offsets::new(count, at.spread + slack(ast)))
            }
            Ast::Concat(concat) => self.sequence(&concat.asts, at),
            Ast::Repetition(repetition) => {
                let (min, max) = bounds(repetition);
                let copies = max.unwrap_or(min).max(1);
                let after = at.after(slack(ast));
                let each = match max {
                    // In `.{500,}`, only the last copy repeats.
                    None if is_one_character(&repetition.ast) => {
                        return (at.count * (copies - 1) + STEPS_PER_PASS, after);
                    }
                    None => Offsets::ALL,
                    Some(_) => at.after(((copies - 1) * slack(&repetition.ast)).min(STEPS_PER_PASS)),
                };
                let was_repeated = std::mem::replace(&mut self.is_repeated, true);
                let (steps, _) = self.steps(&repetition.ast, each);
                self.is_repeated = was_repeated;
                // The choice to repeat or to continue is a step, which matters if repetitions are nested.
                let choice = if is_one_character(&repetition.ast) { 0 } else { each.count };
                ((steps + choice).max(each.count) * copies, after)
            }
            _ => (at.count, at),
        }
    }

    /// Recognizes the forms that are usual in routes, and that are cheap at any offset: words, and path segments.
    fn sequence(&mut self, parts: &[Ast], mut at: Offsets) -> (u64, Offsets) {
        let (mut total, mut index) = (0, 0);
        while let Some(part) = parts.get(index) {
            let word: Vec<char> = parts[index..].iter().map_while(ascii_literal).collect();
            if let Some(first) = word.first() {
                // Two attempts to match a word overlap only where its first letter occurs again.
                let overlapping = word.iter().filter(|letter| letter.eq_ignore_ascii_case(first)).count() as u64;
                total += (at.count * word.len() as u64).min(STEPS_PER_PASS * (overlapping + 1));
                index += word.len();
                continue;
            }
            let (mut steps, mut after) = self.steps(part, at);
            let delimits =
                |neighbor: Option<&Ast>| neighbor.and_then(ascii_literal).is_some_and(|it| ends_run(part, it));
            // In `/[^/]{1,200}`, an attempt ends where the next one begins.
            if delimits(index.checked_sub(1).and_then(|before| parts.get(before))) {
                steps = steps.min(STEPS_PER_PASS);
            }
            // In `[^/]+/`, each attempt continues at one offset only.
            if delimits(parts.get(index + 1)) {
                after = Offsets::new(at.count, after.spread);
            }
            (total, at, index) = (total + steps, after, index + 1);
        }
        (total, at)
    }

    fn note_flags(&mut self, flags: &ast::Flags) {
        self.is_multi_line |= flags.flag_state(ast::Flag::MultiLine) == Some(true);
    }
}

fn is_one_character(ast: &Ast) -> bool {
    matches!(ast, Ast::Literal(_) | Ast::Dot(_) | Ast::ClassPerl(_) | Ast::ClassUnicode(_) | Ast::ClassBracketed(_))
}

fn ascii_literal(ast: &Ast) -> Option<char> {
    if let Ast::Literal(literal) = ast { Some(literal.c).filter(char::is_ascii) } else { None }
}

/// Whether a part repeats one class, and the class certainly lacks `delimiter`. Letters are left out because of `(?i)`.
fn ends_run(part: &Ast, delimiter: char) -> bool {
    match part {
        Ast::Group(group) => ends_run(&group.ast, delimiter),
        Ast::Repetition(repetition) if delimiter.is_ascii_punctuation() => match &*repetition.ast {
            Ast::ClassPerl(class) => !perl_has(class, delimiter),
            Ast::ClassBracketed(class) => bracketed_has(class, delimiter) == Some(false),
            _ => false,
        },
        _ => false,
    }
}

fn perl_has(class: &ast::ClassPerl, punctuation: char) -> bool {
    (class.kind == ast::ClassPerlKind::Word && punctuation == '_') != class.negated
}

/// `None` if it is not known.
fn bracketed_has(class: &ast::ClassBracketed, punctuation: char) -> Option<bool> {
    let ClassSet::Item(item) = &class.kind else { return None };
    Some(item_has(item, punctuation)? != class.negated)
}

fn item_has(item: &ClassSetItem, punctuation: char) -> Option<bool> {
    match item {
        ClassSetItem::Literal(literal) => Some(literal.c == punctuation),
        ClassSetItem::Range(range) => Some((range.start.c..=range.end.c).contains(&punctuation)),
        ClassSetItem::Perl(class) => Some(perl_has(class, punctuation)),
        ClassSetItem::Union(union) => {
            union.items.iter().try_fold(false, |has, it| Some(has | item_has(it, punctuation)?))
        }
        _ => None,
    }
}

/// The least and the most copies; `None` if there is no limit.
fn bounds(repetition: &ast::Repetition) -> (u64, Option<u64>) {
    use ast::RepetitionKind::{OneOrMore, Range, ZeroOrMore, ZeroOrOne};
    use ast::RepetitionRange::{AtLeast, Bounded, Exactly};
    match repetition.op.kind {
        ZeroOrOne => (0, Some(1)),
        ZeroOrMore => (0, None),
        OneOrMore => (1, None),
        Range(Exactly(count)) => (count.into(), Some(count.into())),
        Range(AtLeast(min)) => (min.into(), None),
        Range(Bounded(min, max)) => (min.into(), Some(max.into())),
    }
}

/// By how many characters the longest match of a part exceeds the shortest.
fn slack(ast: &Ast) -> u64 {
    let (shortest, longest) = lengths(ast);
    if longest >= STEPS_PER_PASS { STEPS_PER_PASS } else { longest - shortest }
}

/// The most characters in a match, or [`STEPS_PER_PASS`] if there is no limit.
pub(super) fn longest_match(ast: &Ast) -> u64 {
    lengths(ast).1
}

fn lengths(ast: &Ast) -> (u64, u64) {
    let (shortest, longest) = match ast {
        Ast::Empty(_) | Ast::Flags(_) | Ast::Assertion(_) => (0, 0),
        Ast::Group(group) => lengths(&group.ast),
        Ast::Alternation(it) => {
            it.asts.iter().map(lengths).reduce(|a, b| (a.0.min(b.0), a.1.max(b.1))).unwrap_or_default()
        }
        Ast::Concat(it) => it.asts.iter().map(lengths).fold((0, 0), |a, b| (a.0 + b.0, a.1 + b.1)),
        Ast::Repetition(repetition) => {
            let ((min, max), (shortest, longest)) = (bounds(repetition), lengths(&repetition.ast));
            (min * shortest, max.unwrap_or(STEPS_PER_PASS) * longest)
        }
        _ => (1, 1),
    };
    (shortest.min(STEPS_PER_PASS), longest.min(STEPS_PER_PASS))
}
