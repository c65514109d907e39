//! The format of a hint in a text.
//!
//! A hint follows its message on a last line that begins with `hint: `. Where a text must be one line, as in a log, a table or a
//! Kubernetes condition, each line break is written as `; `.

const ON_OWN_LINE: &str = "\nhint: ";
const WITHIN_LINE: &str = "; hint: ";

/// A text, divided into its message and its hint.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Parts<'a> {
    /// The text before the hint.
    pub message: &'a str,
    /// The hint without its label, if the text ends with one.
    pub hint: Option<&'a str>,
}

/// Appends a hint to a message, on a line of its own.
pub fn join(message: &str, hint: &str) -> String {
    format!("{message}{ON_OWN_LINE}{hint}")
}

/// Separates a text from the hint at its end, whether or not the text has been through [`one_line`].
///
/// In a list of problems, the hints of the earlier entries remain part of the message.
pub fn split(text: &str) -> Parts<'_> {
    let within_last_line = || text.rsplit_once(WITHIN_LINE).filter(|(_, hint)| !hint.contains('\n'));

    match text.rsplit_once(ON_OWN_LINE).or_else(within_last_line) {
        Some((message, hint)) => Parts { message, hint: Some(hint) },
        None => Parts { message: text, hint: None },
    }
}

/// Returns true if the text has a hint on a line of its own.
pub fn has_own_line(text: &str) -> bool {
    text.contains(ON_OWN_LINE)
}

/// Writes a text on one line. [`split`] still finds its hint.
pub fn one_line(text: &str) -> String {
    text.replace('\n', "; ")
}

/// Returns the text with its hint on a line of its own. A text without a hint gets `default_hint`.
pub fn with_default(text: &str, default_hint: &str) -> String {
    let Parts { message, hint } = split(text);
    join(message, hint.unwrap_or(default_hint))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_joined_hint_is_found_again_on_two_lines_and_on_one() {
        let text = join("the disk is full; nothing was written", "free space; then try again");
        let expected =
            Parts { message: "the disk is full; nothing was written", hint: Some("free space; then try again") };

        assert_eq!(split(&text), expected);
        assert_eq!(split(&one_line(&text)), expected);
    }

    #[test]
    fn only_a_hint_at_the_end_is_that_of_the_whole_text() {
        for (text, message, hint) in [
            ("no hint", "no hint", None),
            ("unknown field hint: 3", "unknown field hint: 3", None),
            ("a\nhint: 1\nb\nhint: 2", "a\nhint: 1\nb", Some("2")),
            ("a; hint: 1\nhint: 2", "a; hint: 1", Some("2")),
            ("a; hint: 1\nb", "a; hint: 1\nb", None),
            ("problems:\n  a\n    hint: 1", "problems:\n  a\n    hint: 1", None),
        ] {
            assert_eq!(split(text), Parts { message, hint }, "{text:?}");
        }
    }

    #[test]
    fn a_default_does_not_replace_a_hint() {
        assert_eq!(with_default("down", "wait"), "down\nhint: wait");
        assert_eq!(with_default("down; hint: start it", "wait"), "down\nhint: start it");
    }
}
