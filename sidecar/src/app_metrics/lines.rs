//! Joins the text of the sidecar's metrics and of the application's. Pure.
//!
//! Prometheus discards a whole scrape for one malformed line, so only well-formed lines of the application pass.

use std::collections::HashSet;
use std::fmt::Write as _;
use std::sync::LazyLock;

use regex::Regex;
use telemetry::Format;

/// The most that is read of the application's metrics, in bytes.
const TOTAL_MAX: usize = 64 << 20;
/// The longest line, in bytes.
const LINE_MAX: usize = 64 << 10;
/// What the name of a sample may add to the name of its family.
const SUFFIXES: [&str; 7] = ["", "_total", "_bucket", "_sum", "_count", "_created", "_info"];

const NAME: &str = "[a-zA-Z_:][a-zA-Z0-9_:]*";
const NUMBER: &str = r"(?:[+-]?(?:(?:[0-9]+\.?[0-9]*|\.[0-9]+)(?:[eE][+-]?[0-9]+)?|(?i-u:inf(?:inity)?))|(?i-u:nan))";
const LABEL_NAME: &str = "[a-zA-Z_][a-zA-Z0-9_]*";
const LABEL_VALUE: &str = r#""(?:[^"\\]|\\.)*""#;

static PROMETHEUS_LINE: LazyLock<Option<Regex>> = LazyLock::new(|| {
    let (gap, blank) = ("[ \t]+", "[ \t]*");
    let label = format!("{LABEL_NAME}{blank}={blank}{LABEL_VALUE}{blank}");
    let labels = format!(r"{blank}\{{{blank}(?:{label},{blank})*(?:{label})?\}}{blank}");
    let sample = format!("{NAME}(?:{labels}|{gap}){NUMBER}(?:{gap}[0-9]+)?");
    let types = "counter|gauge|histogram|summary|untyped";
    Regex::new(&format!("^(?:{sample}|# HELP {NAME}(?: .*)?|# TYPE {NAME} (?:{types}))$")).ok()
});

static OPEN_METRICS_LINE: LazyLock<Option<Regex>> = LazyLock::new(|| {
    let label = format!("{LABEL_NAME}={LABEL_VALUE}");
    let (labels, value) = (format!(r"\{{(?:{label}(?:,{label})*)?\}}"), format!(" {NUMBER}(?: {NUMBER})?"));
    let sample = format!("{NAME}(?:{labels})?{value}(?: # {labels}{value})?");
    let types = "counter|gauge|histogram|gaugehistogram|summary|info|stateset|unknown";
    Regex::new(&format!("^(?:{sample}|# (?:HELP|UNIT) {NAME} .*|# TYPE {NAME} (?:{types}))$")).ok()
});

/// The state of one merged response. The sidecar's text comes first.
#[derive(Debug)]
pub(super) struct LineMerger {
    format: Format,
    /// The families of the sidecar, without `_total`. The application must not repeat them.
    own_families: HashSet<String>,
    /// The start of a line whose end has not arrived.
    partial: Vec<u8>,
    total_bytes: usize,
    line_number: usize,
    first_malformed: Option<usize>,
}

impl LineMerger {
    pub(super) fn new(format: Format) -> Self {
        let (own_families, partial) = Default::default();
        Self { format, own_families, partial, total_bytes: 0, line_number: 0, first_malformed: None }
    }

    /// Rewrites whole lines of the sidecar. `process_*` is renamed, because the application's dashboards use those names.
    pub(super) fn own(&mut self, chunk: &str) -> String {
        let mut text = String::with_capacity(chunk.len());
        for line in chunk.lines().filter(|line| *line != "# EOF") {
            let (keyword, rest) = split_keyword(line);
            let prefix = if rest.starts_with("process_") { "isthmus_sidecar_" } else { "" };
            if keyword == "# TYPE " {
                let name = name(rest);
                self.own_families.insert(format!("{prefix}{}", name.strip_suffix("_total").unwrap_or(name)));
            }
            text.extend([keyword, prefix, rest, "\n"]);
        }
        text
    }

    /// Appends to `text` the lines of the application that `data` completes. After an error nothing more may be pushed.
    pub(super) fn push(&mut self, data: &[u8], text: &mut String) -> Result<(), String> {
        self.total_bytes += data.len();
        if self.total_bytes > TOTAL_MAX {
            return Err(format!("the metrics are larger than {} MiB", TOTAL_MAX >> 20));
        }
        for piece in data.split_inclusive(|byte| *byte == b'\n') {
            if self.partial.len() + piece.len() > LINE_MAX {
                return Err(format!("line {} is longer than {} KiB", self.line_number + 1, LINE_MAX >> 10));
            }
            self.partial.extend_from_slice(piece);
            if piece.ends_with(b"\n") {
                self.end_line(text);
            }
        }
        Ok(())
    }

    /// Call when the application's response is complete. Fails if lines were left out as malformed.
    pub(super) fn finish(&mut self, text: &mut String) -> Result<(), String> {
        self.end_line(text);
        self.first_malformed.map_or(Ok(()), |number| Err(format!("line {number} is not a valid line of metrics")))
    }

    /// The end of the merged response.
    pub(super) fn trailer(&self) -> &'static str {
        if self.format == Format::OpenMetrics { "# EOF\n" } else { "" }
    }

    fn end_line(&mut self, text: &mut String) {
        self.line_number += 1;
        match str::from_utf8(&self.partial).ok().and_then(|line| self.check(line)) {
            Some("") => {}
            Some(line) => drop(writeln!(text, "{line}")),
            None => drop(self.first_malformed.get_or_insert(self.line_number)),
        }
        self.partial.clear();
    }

    /// The line as it is passed on, which is empty if it is not needed. `None` if it is malformed.
    fn check<'a>(&self, line: &'a str) -> Option<&'a str> {
        let (line, grammar) = match self.format {
            Format::Prometheus => (line.trim(), &PROMETHEUS_LINE),
            // An empty help text keeps the space before it.
            Format::OpenMetrics => (line.trim_end_matches(['\r', '\n']), &OPEN_METRICS_LINE),
        };
        let (keyword, rest) = split_keyword(line);
        let is_metadata = !keyword.is_empty() && (keyword != "# UNIT " || self.format == Format::OpenMetrics);
        // `# EOF` is among the comments.
        if line.is_empty() || (line.starts_with('#') && !is_metadata) {
            return Some("");
        }
        let mut families = SUFFIXES.iter().filter_map(|suffix| name(rest).strip_suffix(suffix));
        let is_duplicate = families.any(|family| self.own_families.contains(family));
        grammar.as_ref()?.is_match(line).then_some(if is_duplicate { "" } else { line })
    }
}

/// Splits a line before the name of its metric.
fn split_keyword(line: &str) -> (&'static str, &str) {
    let split = |keyword| Some((keyword, line.strip_prefix(keyword)?));
    ["# HELP ", "# TYPE ", "# UNIT "].into_iter().find_map(split).unwrap_or(("", line))
}

fn name(rest: &str) -> &str {
    rest.split([' ', '\t', '{']).next().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// What passes of an application's text that arrives in small pieces, and whether all lines were valid.
    fn passed(format: Format, application: &[u8]) -> (String, bool) {
        let (mut merger, mut text) = (LineMerger::new(format), String::new());
        merger.own("# TYPE istio_requests_total counter\n# TYPE istio_request_bytes histogram\n");
        application.chunks(7).for_each(|data| merger.push(data, &mut text).unwrap());
        let is_valid = merger.finish(&mut text).is_ok();
        (text, is_valid)
    }

    #[test]
    fn valid_lines_pass_unchanged() {
        let common = "# HELP a:b Größe\n# TYPE a:b gauge\na:b 1\nb{} -1.5e+3\nc{d=\"\\\"} #\",e=\"ü\"} NaN\nd{le=\"+Inf\"} +Inf 17\n";
        for (format, special) in [
            (Format::Prometheus, "# HELP e\n# TYPE e untyped\ne{a=\"b\",} 1.0\ne { a = \"c\" , b=\"\" }\t.5\n"),
            (Format::OpenMetrics, "# HELP e_s \n# UNIT e_s s\ne_s_total 1 1.5 # {trace_id=\"a\"} 0.5 1.25\n"),
        ] {
            let text = format!("{common}{special}");
            assert_eq!(passed(format, text.as_bytes()), (text, true));
        }
    }

    #[test]
    fn malformed_lines_are_left_out_and_reported() {
        let lines: [&[u8]; 9] = [
            b"<html>",
            b"a",
            b"a b",
            b"a{b=c} 1",
            b"a{b=\"c} 1",
            b"a 1 2 3",
            b"1a 1",
            b"a{b=\"\xff\"} 1",
            b"# TYPE a number",
        ];
        for (format, line) in
            [Format::Prometheus, Format::OpenMetrics].iter().flat_map(|it| lines.map(|line| (*it, line)))
        {
            assert_eq!(passed(format, &[b"x 1\n", line, b"\ny 2"].concat()), ("x 1\ny 2\n".into(), false), "{line:?}");
        }
        assert_eq!(passed(Format::Prometheus, b"a_total 1 # {b=\"c\"} 1\n"), (String::new(), false));
    }

    #[test]
    fn comments_and_families_of_the_sidecar_are_left_out() {
        let text = b"# a\n\n# EOF\n# TYPE istio_requests counter\nistio_requests_total 1\nistio_request_bytes_sum 1\r\nistio_x 1\r\n";
        for format in [Format::Prometheus, Format::OpenMetrics] {
            assert_eq!(passed(format, text), ("istio_x 1\n".into(), true));
        }
    }

    #[test]
    fn lines_and_the_whole_text_have_limits() {
        let (mut merger, mut text) = (LineMerger::new(Format::Prometheus), String::new());
        assert!(merger.push(&vec![b'a'; LINE_MAX + 1], &mut text).unwrap_err().contains("line 1 is longer"));
        merger.total_bytes = TOTAL_MAX - 4;
        merger.push(b"a 1\n", &mut text).unwrap();
        assert!(merger.push(b"b 1\n", &mut text).unwrap_err().contains("larger than 64 MiB"));
        assert_eq!(text, "a 1\n");
    }
}
