//! Results of several rounds, as Markdown and JSON.

use std::collections::BTreeMap;
use std::io::Write;
use std::path::Path;

use serde_json::{Value, json};

use super::arguments::{Arguments, Part};

/// The root of the repository.
pub(crate) fn repository() -> &'static Path {
    Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/.."))
}

/// The median of the rounds, and their extremes.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct Spread {
    pub(crate) median: f64,
    pub(crate) lowest: f64,
    pub(crate) highest: f64,
}

impl Spread {
    pub(crate) fn of(rounds: &[f64]) -> Option<Self> {
        let mut sorted = rounds.to_vec();
        sorted.sort_by(f64::total_cmp);
        let (lowest, highest, count) = (*sorted.first()?, *sorted.last()?, sorted.len());
        Some(Self { median: sorted[(count - 1) / 2].midpoint(sorted[count / 2]), lowest, highest })
    }
}

impl std::fmt::Display for Spread {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let [median, lowest, highest] = [self.median, self.lowest, self.highest].map(rounded);
        if lowest == highest { f.write_str(&median) } else { write!(f, "{median} ({lowest} – {highest})") }
    }
}

/// Three digits or a whole number, with commas between thousands.
pub(crate) fn rounded(value: f64) -> String {
    match value.abs() {
        0.0 => "0".to_owned(),
        ..10.0 => format!("{value:.2}"),
        ..100.0 => format!("{value:.1}"),
        ..999.5 => format!("{value:.0}"),
        _ => {
            let mut text = format!("{value:.0}");
            (1 + usize::from(value < 0.0)..text.len() - 2).rev().step_by(3).for_each(|at| text.insert(at, ','));
            text
        }
    }
}

/// Values by case and column, one for each round. Both keep the order in which they first appear.
#[derive(Default)]
pub(crate) struct Table {
    title: String,
    columns: Vec<String>,
    cases: Vec<String>,
    values: BTreeMap<(String, String), Vec<f64>>,
    /// In the JSON only.
    is_detail: bool,
}

impl Table {
    pub(crate) fn new(title: &str) -> Self {
        Self { title: title.to_owned(), ..Self::default() }
    }

    /// A table that is printed and in the JSON, but not in the docs.
    pub(crate) fn detail(title: &str) -> Self {
        Self { is_detail: true, ..Self::new(title) }
    }

    pub(crate) fn add(&mut self, case: &str, column: &str, value: f64) {
        for (list, word) in [(&mut self.cases, case), (&mut self.columns, column)] {
            if !list.iter().any(|known| known == word) {
                list.push(word.to_owned());
            }
        }
        self.values.entry((case.to_owned(), column.to_owned())).or_default().push(value);
    }

    pub(crate) fn cases(&self) -> impl Iterator<Item = &str> {
        self.cases.iter().map(String::as_str)
    }

    pub(crate) fn rounds(&self, case: &str, column: &str) -> &[f64] {
        self.values.get(&(case.to_owned(), column.to_owned())).map_or(&[], Vec::as_slice)
    }

    pub(crate) fn spread(&self, case: &str, column: &str) -> Option<Spread> {
        Spread::of(self.rounds(case, column))
    }

    fn markdown(&self) -> String {
        let row = |case: &String| {
            let cell = |column: &String| self.spread(case, column).map(|spread| spread.to_string()).unwrap_or_default();
            format!("| {case} | {} |\n", self.columns.iter().map(cell).collect::<Vec<_>>().join(" | "))
        };
        let rows: String = self.cases.iter().map(row).collect();
        format!("| {} | {} |\n|---|{}\n{rows}", self.title, self.columns.join(" | "), "---|".repeat(self.columns.len()))
    }

    /// The values of a table in the published results of a part.
    pub(crate) fn published(part: Part, title: &str) -> Self {
        let file = repository().join("docs/benchmarks").join(part.name()).with_extension("json");
        let report: Value = serde_json::from_slice(&std::fs::read(file).expect("published results")).expect("JSON");
        let mut tables = report["tables"].as_array().into_iter().flatten();
        Self::from_json(tables.find(|table| table["title"] == title).expect("a table with that title"))
    }

    fn from_json(json: &Value) -> Self {
        let rounds: BTreeMap<String, BTreeMap<String, Vec<f64>>> =
            serde_json::from_value(json["rounds"].clone()).expect("a table");
        let mut table = Self::default();
        for (case, columns) in &rounds {
            for (column, values) in columns {
                values.iter().for_each(|value| table.add(case, column, *value));
            }
        }
        table
    }

    fn json(&self) -> Value {
        let thousandths = |value: &f64| (value * 1e3).round() / 1e3;
        let mut cases = json!({});
        for ((case, column), rounds) in &self.values {
            cases[case][column] = rounds.iter().map(thousandths).collect();
        }
        json!({"title": self.title, "rounds": cases})
    }
}

/// The results of one part.
pub(crate) struct Report {
    pub(crate) tables: Vec<Table>,
    pub(crate) svg: Option<String>,
}

impl Report {
    /// Prints it, and writes its files.
    pub(crate) fn publish(mut self, part: Part, arguments: &Arguments) {
        self.tables.retain(|table| !table.cases.is_empty());
        let Arguments { rounds, seconds, workers, .. } = arguments;
        let now = std::time::SystemTime::UNIX_EPOCH.elapsed().expect("the time");
        let date = &mesh::request::rfc3339(now)[..10];
        let shown: Vec<_> = self.tables.iter().filter(|table| !table.is_detail).map(Table::markdown).collect();
        let build = std::env::var(super::programs::BUILD_VARIABLE).expect("the name of the build");
        let conditions = format!("{date}; build: {build}; rounds: {rounds}, of {seconds} s; workers: {workers}.");
        let markdown = format!("{conditions}\n\n{}", shown.join("\n"));
        let json = json!({
            "date": date,
            "build": build,
            "seconds": seconds,
            "workers": workers,
            "cpus": std::thread::available_parallelism().map_or(0, usize::from),
            "tables": self.tables.iter().map(Table::json).collect::<Vec<_>>(),
        });
        let write = |directory: &Path, extension: &str, text: &str| {
            std::fs::create_dir_all(directory).expect("a directory");
            std::fs::write(directory.join(part.name()).with_extension(extension), text).expect("written");
        };
        let docs = arguments.write_docs.then(|| repository().join("docs/benchmarks"));
        write(&arguments.output(), "md", &markdown);
        for directory in docs.iter().chain([&arguments.output()]) {
            write(directory, "json", &format!("{json}\n"));
            self.svg.iter().for_each(|svg| write(directory, "svg", svg));
        }
        if let Some(docs) = &docs {
            std::fs::write(docs.join("overview.svg"), super::overview::svg()).expect("written");
            let page = repository().join(part.page());
            let text =
                replace_between_markers(&std::fs::read_to_string(&page).expect("the page"), part.name(), &markdown);
            std::fs::write(&page, text.expect("the page has the part's markers")).expect("written");
        }
        let tables: Vec<_> = self.tables.iter().map(Table::markdown).collect();
        // A reader that has gone must not keep the fleet from being taken down.
        let _gone = writeln!(std::io::stdout(), "\n{}\nwritten to {}", tables.join("\n"), arguments.output().display());
    }
}

fn replace_between_markers(page: &str, part: &str, text: &str) -> Option<String> {
    let [begin, end] = ["begin", "end"].map(|which| format!("<!-- {which}: cargo compare {part} -->\n"));
    let (before, rest) = page.split_once(&begin)?;
    Some(format!("{before}{begin}{text}{end}{}", rest.split_once(&end)?.1))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cell_has_the_median_and_the_extremes() {
        let cell = |rounds: &[f64]| Spread::of(rounds).map(|spread| spread.to_string());
        assert_eq!(cell(&[30_000.0, 10_000.0]).as_deref(), Some("20,000 (10,000 – 30,000)"));
        assert_eq!(cell(&[1_234_567.0, 0.5, 45.67]).as_deref(), Some("45.7 (0.50 – 1,234,567)"));
        assert_eq!(cell(&[-123_456.0]).as_deref(), Some("-123,456"));
        assert_eq!(cell(&[]), None);
    }

    #[test]
    fn the_docs_have_a_place_for_each_part_and_keep_the_rest() {
        for part in <Part as clap::ValueEnum>::value_variants() {
            let page = std::fs::read_to_string(repository().join(part.page())).expect("the page");
            let new = replace_between_markers(&page, part.name(), "new\n").expect("markers");
            assert!(
                new.contains("-->\nnew\n<!--")
                    && new.starts_with("# Benchmark")
                    && new.ends_with(&page[page.len() - 20..])
            );
        }
    }
}
