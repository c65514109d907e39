use proptest::prelude::*;

use super::*;

fn finding(source: &str) -> Result<Arc<RegularExpression>, RegexError> {
    RegularExpression::new(source, Usage::Find)
}

#[test]
fn expressions_that_are_slow_to_match_are_rejected() {
    let slow = [
        format!("[ab]*a{}c", "[ab]{1000}".repeat(15)),
        ".*a(?:.{100}){40}c".to_owned(),
        "(?:[ab]{600}|a|b)*".to_owned(),
        "(?:[a-z]{1,1000}){1,20}".to_owned(),
        format!(".*{}", "a".repeat(600)),
        // The class contains the delimiter.
        ".*/[a/]{1000}".to_owned(),
        r".*_\w{1000}".to_owned(),
        "[^a]*/.{1000}".to_owned(),
        "(?i)[^a]*A.{1000}|[a-z]*A.{1000}".to_owned(),
        "(?ms).*^.{1000}".to_owned(),
    ];
    for source in slow {
        assert_eq!(RegularExpression::new(&source, Usage::Whole).err(), Some(RegexError::TooSlow), "{source}");
    }
    for usage in [Usage::Find, Usage::Replace] {
        assert_eq!(RegularExpression::new("a[ab]{1000}c", usage).err(), Some(RegexError::TooSlow));
        assert!(RegularExpression::new("^(a{0,9})(b{0,9})(c{0,999})[ab]{1000}c", usage).is_ok());
    }
}

#[test]
fn the_expressions_of_real_routes_take_few_passes() {
    let agents = format!("(?i).*({}).*", ["googlebot", "bingpreview", "slurp", "duckduckgo"].repeat(25).join("|"));
    let cases = [
        (r"/api/v\d+/users/[^/]+/orders/[^/]+", 4),
        (r"(?i)/[^/]+/.{1,1000}", 2),
        (r".*/[\w-]{1,255}", 3),
        (r"Bearer [\w.-]{100,4000}", 1),
        (r"^(.*?;)?(user=jason)(;.*)?$", 12),
        (r".*[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}.*", 30),
        (r"https://([a-z0-9-]{1,63}\.)+example\.com", 80),
        (r"(/[^/]{1,255}){1,10}", 20),
        (".{1000,}", 2),
        (&agents, 300),
    ];
    for (source, most) in cases {
        let passes = RegularExpression::new(source, Usage::Whole).unwrap().cost().steps.div_ceil(STEPS_PER_PASS);
        assert!(passes <= most, "{source}: {passes}");
    }
}

#[test]
fn only_groups_that_a_substitution_can_refer_to_capture() {
    let source = format!("^{}(?P<x>b)(?<y>c)", "(a?)".repeat(240));
    for (usage, groups) in [(Usage::Whole, 0), (Usage::Find, 0), (Usage::Replace, 9)] {
        let expression = RegularExpression::new(&source, usage).unwrap();
        assert_eq!(expression.compiled().unwrap().captures_len(), 1 + groups);
        assert!(expression.is_match("aabc"));
        assert_eq!(expression.cost().states, finding(&source).unwrap().cost().states * (1 + groups as u64));
    }
}

#[test]
fn costly_expressions_are_rejected_without_compiling_them() {
    let costly = [
        format!("(?i){}", r"[\s\S]{0}".repeat(440)),
        format!("(?i:{})", r"[\x00-\x{10FFFF}]".repeat(8)),
        format!("(?i){}", r"\p{Any}{0}".repeat(8)),
        format!("(?i){}", r"\PL".repeat(8)),
        format!("(?i){}a{}", "[b[^".repeat(8), "]]".repeat(8)),
        format!("(?i)[{}a]", r"\D&&".repeat(8)),
        r"\pL{0}".repeat(600),
        r"\pL{100}".to_owned(),
        "((a{100}){100}){100}".to_owned(),
        "(((){1000}){1000}){1000}".to_owned(),
        "a{4294967295}{4294967295}{4294967295}".to_owned(),
    ];
    for source in costly {
        assert_eq!(finding(&source).err(), Some(RegexError::TooCostly), "{source}");
    }
}

#[test]
fn everyday_expressions_are_cheap() {
    let everyday = [
        (r"^(.*?;)?(user=jason)(;.*)?$", "a=b;user=jason"),
        (r"(?i).*(android|iphone|ipad).*", "Mozilla iPhone"),
        (r"/api/v\d+/users/[\w-]{1,64}/[^/]+", "/api/v2/users/ann-1/cart"),
        (r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", "123e4567-e89b-12d3-a456-426614174000"),
        (r"(?i)https://([a-z0-9-]{1,63}\.){0,5}example\.com", "https://A.b.example.com"),
        (r"(?i)[^/]+\S*", "a/b"),
        (r"\pL+ .{0,100}", "é x"),
    ];
    for (source, text) in everyday {
        let expression = finding(source).unwrap();
        assert!(expression.cost().states < PATTERN_COST_MAX / 10, "{source}: {}", expression.cost().states);
        assert!(expression.is_match(text), "{source}");
    }
}

#[test]
fn the_costliest_permitted_expressions_compile() {
    for (source, text) in
        [(r"\pL{65}", "é".repeat(65)), (".{4000}", "x".repeat(4000)), (r"(?i)[\s\S][\S\d]", "ab".into())]
    {
        let expression = finding(&format!("^{source}$")).unwrap();
        assert!(expression.cost().states > PATTERN_COST_MAX / 3 && expression.is_match(&text), "{source}");
    }
}

#[test]
fn perl_classes_are_ascii_as_in_re2() {
    let matches = |source: &str, text| finding(&format!("^(?:{source})$")).unwrap().is_match(text);
    assert!(
        matches(r"\w\d\s\W\D\S", "a1 é٣\u{a0}") && matches(r"(?x) [\w\s]+ [^\d]", "a b-") && matches(r"a\bé", "aé")
    );
    assert!(!matches(r"\w", "é") && !matches(r"[\d]", "٣") && !matches(r"\s", "\u{a0}"));
}

#[test]
fn what_only_re2_accepts_has_its_meaning() {
    let cases = [
        (r"[\w-.]+", "a-b.c", "a/b"),
        (r"[\d-a-c[:upper:]-]{2,}", "1-bX", "d1"),
        (r"\Q/a.b\E.*", "/a.b/c", "/axb"),
        (r"/u/{id}/\p{Greek}{2}", "/u/{id}/αβ", "/u/1/αβ"),
        (r"[^[]+", "a]", "a["),
        (r"[][]+", "[]", "a"),
        (r"a{,3}", "a{,3}", "aa"),
        (r"\101[\60-\x{39}]\0", "A5\0", "A:\0"),
    ];
    for (source, matching, other) in cases {
        let expression = finding(&format!("^(?:{source})$")).unwrap();
        assert!(expression.is_match(matching) && !expression.is_match(other), "{source}");
    }
    for source in [r"(a)\1", r"[a-\d]", "[a", "[", "[]", "\\", r"[\", "a{2,1}", "(?=a)"] {
        assert!(matches!(finding(source), Err(RegexError::Syntax(_))), "{source}");
    }
    assert_eq!(finding(r"[\pL-.]{100}").err(), Some(RegexError::TooCostly));
}

#[test]
fn invalid_expressions_are_rejected_without_compiling_them() {
    for (source, why) in [("(", "unclosed group"), (r"[\p{Klingon}]", "not found"), ("(?-u).", "invalid UTF-8")] {
        let error = finding(source).unwrap_err().to_string();
        assert!(error.contains(why), "{source}: {error}");
    }
}

#[test]
fn an_expression_is_compiled_at_its_first_use_and_only_once() {
    let first = finding("compiled on(ce)").unwrap();
    assert!(first.compiled.get().is_none());
    assert!(first.is_match("compiled once"));
    assert!(finding("compiled on(ce)").unwrap().compiled.get().is_some());
}

#[test]
fn unused_expressions_are_forgotten() {
    (0..10_000).for_each(|number| drop(finding(&format!("forgotten {number}"))));
    assert!(IN_USE.lock().0.keys().filter(|(source, _)| source.starts_with("forgotten")).count() < 1000);
}

proptest! {
    /// On ASCII text, the library is the reference for what is valid and what matches.
    #[test]
    fn the_analysis_agrees_with_the_library(
        source in r"(\\[dDsSwWb]|\\pN|\(\?[ix]\)|\(\?-u\)|\[\^?|\{2\}|[\]()|*+.a1 -]){0,8}",
        text in "[aA1 _-]{0,4}",
    ) {
        match (finding(&source), Regex::new(&source)) {
            (Ok(ours), Ok(theirs)) => prop_assert_eq!(ours.is_match(&text), theirs.is_match(&text)),
            (Ok(_), Err(_)) => prop_assert!(Regex::new(&re2::translate(&source)).is_ok()),
            (Err(RegexError::TooCostly | RegexError::TooSlow), _) | (Err(_), Err(_)) => {}
            (ours, theirs) => prop_assert!(false, "{ours:?}, but {theirs:?}"),
        }
    }
}
