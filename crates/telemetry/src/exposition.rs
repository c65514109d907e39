//! The two text formats of metrics, and which one a scraper gets.

use std::collections::HashMap;

use http::{HeaderMap, HeaderName};

/// A text format of metrics.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Format {
    /// OpenMetrics 1.0, which ends with `# EOF`.
    OpenMetrics,
    /// Version 0.0.4 of Prometheus' own, which every scraper reads.
    Prometheus,
}

impl Format {
    /// OpenMetrics if the header `Accept` names it, and does not prefer plain text.
    pub(crate) fn accepted(accept: &str) -> Self {
        let open = quality(accept, "application/openmetrics-text");
        if open > 0.0 && open >= quality(accept, "text/plain") { Self::OpenMetrics } else { Self::Prometheus }
    }

    pub(crate) fn content_type(self) -> &'static str {
        match self {
            Self::OpenMetrics => "application/openmetrics-text; version=1.0.0; charset=utf-8",
            Self::Prometheus => "text/plain; version=0.0.4; charset=utf-8",
        }
    }

    /// Metrics in this format, from OpenMetrics without exemplars.
    pub(crate) fn render(self, open_metrics: String) -> String {
        match self {
            Self::OpenMetrics => open_metrics,
            Self::Prometheus => to_prometheus(&open_metrics),
        }
    }
}

/// All values of a header, as one list.
pub(crate) fn joined(headers: &HeaderMap, name: &HeaderName) -> String {
    headers.get_all(name).iter().map(|value| String::from_utf8_lossy(value.as_bytes())).collect::<Vec<_>>().join(",")
}

/// The weight that a list such as `Accept` gives to `wanted`; 0 if the list does not name it.
pub(crate) fn quality(list: &str, wanted: &str) -> f32 {
    let of_element = |element: &str| {
        let mut parts = element.split(';').map(str::trim);
        parts.next().filter(|named| *named == wanted)?;
        Some(parts.find_map(|part| part.strip_prefix("q=")?.parse().ok()).unwrap_or(1.0))
    };
    list.to_ascii_lowercase().split(',').filter_map(of_element).fold(0.0, f32::max)
}

/// Samples are the same. A family has the name of its samples, there is no type `info`, and no `UNIT` or `EOF`.
fn to_prometheus(open_metrics: &str) -> String {
    let types: HashMap<&str, &str> =
        open_metrics.lines().filter_map(|line| line.strip_prefix("# TYPE ")?.split_once(' ')).collect();
    let mut text = String::with_capacity(open_metrics.len());
    for line in open_metrics.lines() {
        let Some(comment) = line.strip_prefix("# ") else {
            text.extend([line, "\n"]);
            continue;
        };
        let mut words = comment.splitn(3, ' ');
        let (Some(keyword @ ("HELP" | "TYPE")), Some(name), Some(rest)) = (words.next(), words.next(), words.next())
        else {
            continue;
        };
        let (suffix, kind) = match types.get(name).copied() {
            Some("counter") => ("_total", "counter"),
            Some("info") => ("_info", "gauge"),
            Some("unknown") | None => ("", "untyped"),
            Some(kind) => ("", kind),
        };
        text.extend(["# ", keyword, " ", name, suffix, " ", if keyword == "TYPE" { kind } else { rest }, "\n"]);
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn open_metrics_is_for_those_who_ask() {
        for (accept, expected) in [
            (
                "application/openmetrics-text;version=1.0.0;q=0.5,text/plain;version=0.0.4;q=0.3,*/*;q=0.2",
                Format::OpenMetrics,
            ),
            ("Application/OpenMetrics-Text", Format::OpenMetrics),
            ("application/openmetrics-text; q=0.5, text/plain", Format::Prometheus),
            ("application/openmetrics-text;q=0", Format::Prometheus),
            ("application/vnd.google.protobuf;q=0.7,text/plain;version=0.0.4;q=0.3", Format::Prometheus),
            ("*/*", Format::Prometheus),
        ] {
            assert_eq!(Format::accepted(accept), expected, "{accept}");
        }
    }

    #[test]
    fn families_get_the_names_of_their_samples() {
        let open = "# HELP a Some a.\n# TYPE a counter\na_total 1\n# TYPE b info\nb_info{v=\"1\"} 1\n\
                    # TYPE c_bytes gauge\n# UNIT c_bytes bytes\nc_bytes 2\n# EOF\n";
        let expected = "# HELP a_total Some a.\n# TYPE a_total counter\na_total 1\n# TYPE b_info gauge\nb_info{v=\"1\"} 1\n\
                        # TYPE c_bytes gauge\nc_bytes 2\n";
        assert_eq!(to_prometheus(open), expected);
    }
}
