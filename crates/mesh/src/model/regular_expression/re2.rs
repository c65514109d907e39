//! Rewrites what RE2 accepts and the `regex` crate does not, such as `[\w-.]`, `[^[]`, `/{id}`, `\Q…\E` and `\101`.

/// The expression in the syntax of the `regex` crate. What is invalid in RE2 stays invalid.
pub(super) fn translate(source: &str) -> String {
    let mut translator = Translator { rest: source, text: String::with_capacity(source.len()) };
    while !translator.rest.is_empty() {
        translator.item();
    }
    translator.text
}

struct Translator<'a> {
    rest: &'a str,
    text: String,
}

impl<'a> Translator<'a> {
    /// Removes up to `count` characters from the input.
    fn take(&mut self, count: usize) -> &'a str {
        let end = self.rest.char_indices().nth(count).map_or(self.rest.len(), |(at, _)| at);
        let (taken, rest) = self.rest.split_at(end);
        self.rest = rest;
        taken
    }

    fn copy(&mut self, count: usize) {
        let taken = self.take(count);
        self.text.push_str(taken);
    }

    fn copy_through(&mut self, end: char) {
        self.copy(self.rest.chars().take_while(|it| *it != end).count() + 1);
    }

    fn literal(&mut self) {
        regex_syntax::escape_into(self.take(1), &mut self.text);
    }

    fn item(&mut self) {
        if let Some(after) = self.rest.strip_prefix(r"\Q") {
            let (quoted, rest) = after.split_once(r"\E").unwrap_or((after, ""));
            regex_syntax::escape_into(quoted, &mut self.text);
            self.rest = rest;
            return;
        }
        match self.rest.as_bytes() {
            [b'\\', ..] => self.escape(),
            [b'[', ..] => self.class(),
            [b'{', after @ ..] if !is_repetition(after) => self.literal(),
            _ => self.copy(1),
        }
    }

    fn escape(&mut self) {
        match self.rest.as_bytes() {
            // A single digit other than 0 would be a backreference.
            [_, b'0', ..] | [_, b'1'..=b'7', b'0'..=b'7', ..] => {
                self.take(1);
                let length = self.rest.chars().take(3).take_while(|digit| digit.is_digit(8)).count();
                let code = u32::from_str_radix(self.take(length), 8).unwrap_or_default();
                self.text.push_str(&format!(r"\x{{{code:x}}}"));
            }
            [_, b'p' | b'P' | b'x', b'{', ..] => self.copy_through('}'),
            [_, b'p' | b'P', ..] => self.copy(3),
            _ => self.copy(2),
        }
    }

    fn class(&mut self) {
        self.copy(if self.rest.starts_with("[^") { 2 } else { 1 });
        // The first member may be `]`.
        loop {
            let is_set = self.member();
            if !is_set && matches!(self.rest.as_bytes(), [b'-', next, ..] if *next != b']') {
                self.copy(1);
                self.member();
            }
            if self.rest.is_empty() || self.rest.starts_with(']') {
                return self.copy(1);
            }
        }
    }

    /// Returns whether the member of a class is a named set, which cannot start a range.
    fn member(&mut self) -> bool {
        match self.rest.as_bytes() {
            [b'[', b':', after @ ..] if is_set_name(after) => {
                self.copy_through(']');
                true
            }
            [b'\\', letter, ..] => {
                self.escape();
                b"dDsSwWpP".contains(letter)
            }
            _ => {
                self.literal();
                false
            }
        }
    }
}

/// Whether the text after `{` starts with `n}`, `n,}` or `n,m}`.
fn is_repetition(after: &[u8]) -> bool {
    let (counts, rest) = after.split_at(after.iter().take_while(|it| it.is_ascii_digit() || **it == b',').count());
    counts.first().is_some_and(u8::is_ascii_digit) && rest.starts_with(b"}")
}

/// Whether the text after `[:` starts with `name:]`.
fn is_set_name(after: &[u8]) -> bool {
    after[after.iter().take_while(|it| it.is_ascii_lowercase() || **it == b'^').count()..].starts_with(b":]")
}
