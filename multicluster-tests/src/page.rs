//! Runs the commands of a page of the manual, and compares their output with the page.
//!
//! All `sh` blocks of a page run in one Bash session, in an empty directory. Every line of a `console` block must be a
//! line of the output of the preceding `sh` block, in any order. `...` matches any text, and the amount of white space
//! is ignored. Blocks in other languages, and all blocks under the heading "On Kubernetes", are skipped.
//!
//! A warning of `kubectl` or `hubctl` fails the page, unless a `console` block of its step shows the warning.

use std::fs::{self, File};
use std::path::Path;
use std::process::Command;

/// The line that the script prints before the output of each block.
const SEPARATOR: &str = "@@ next block @@";

/// An `sh` block, and the lines of the `console` blocks that follow it.
#[derive(Debug, PartialEq, Eq)]
struct Step<'a> {
    commands: Vec<&'a str>,
    expected: Vec<&'a str>,
}

fn parse_steps(page: &str) -> Vec<Step<'_>> {
    let mut steps = Vec::new();
    let mut heading = "";
    let mut lines = page.lines();
    while let Some(line) = lines.next() {
        if let Some(title) = line.strip_prefix("## ") {
            heading = title;
        }
        let Some(language) = line.strip_prefix("```") else { continue };
        let body: Vec<&str> = lines.by_ref().take_while(|line| *line != "```").collect();
        match language {
            _ if heading == "On Kubernetes" => {}
            "sh" => steps.push(Step { commands: body, expected: Vec::new() }),
            "console" => steps.last_mut().expect("an sh block precedes a console block").expected.extend(body),
            _ => {}
        }
    }
    steps
}

/// A script that runs the steps in order, and stops its background jobs when it exits.
fn script(steps: &[Step<'_>]) -> String {
    let mut lines = vec!["exec 2>&1", "trap 'kill $(jobs -p) 2>/dev/null || true' EXIT"];
    let print_separator = format!("echo; echo '{SEPARATOR}'");
    for step in steps {
        lines.push(&print_separator);
        lines.extend_from_slice(&step.commands);
    }
    lines.join("\n") + "\n"
}

/// Whether a whole line matches a pattern in which `...` stands for any text. Runs of white space count as one space.
fn line_matches(pattern: &str, line: &str) -> bool {
    let normalize = |text: &str| text.split_whitespace().collect::<Vec<_>>().join(" ");
    let parts: Vec<String> = normalize(pattern).split("...").map(regex::escape).collect();
    regex::Regex::new(&format!("^{}$", parts.join(".*"))).expect("escaped").is_match(&normalize(line))
}

/// The expected lines that are not in the output of their step. `output` is the output of [`script`].
fn missing_lines<'a>(steps: &[Step<'a>], output: &str) -> Vec<&'a str> {
    let mut outputs = output.split(SEPARATOR).skip(1);
    let mut missing = Vec::new();
    for step in steps {
        let printed = outputs.next().unwrap_or_default();
        let is_missing = |pattern: &&str| !printed.lines().any(|line| line_matches(pattern, line));
        missing.extend(step.expected.iter().copied().filter(is_missing));
    }
    missing
}

/// Returns the warnings in the output of [`script`] that the page does not show for their step. A bare `...` does not
/// count as showing a warning.
fn unexpected_warnings<'a>(steps: &[Step<'_>], output: &'a str) -> Vec<&'a str> {
    let is_warning = |line: &str| ["Warning:", "warning:"].iter().any(|word| line.trim_start().starts_with(word));
    let mut unexpected = Vec::new();
    for (step, printed) in steps.iter().zip(output.split(SEPARATOR).skip(1)) {
        let is_shown = |line| step.expected.iter().any(|pattern| is_warning(pattern) && line_matches(pattern, line));
        unexpected.extend(printed.lines().filter(|line| is_warning(line) && !is_shown(line)));
    }
    unexpected
}

/// Runs a page, given by its path in `docs/`. `launcher` runs the command that is appended to its arguments.
pub fn check_page(name: &str, launcher: Command) -> Result<(), String> {
    let page = fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs").join(name)).expect("a page");
    check_page_text(name, &page, launcher)
}

/// Runs the text of a page, and checks its output as [`check_page`] does. A test uses this after adapting the page, for
/// example to use an image that needs no download.
pub fn check_page_text(name: &str, page: &str, mut launcher: Command) -> Result<(), String> {
    let steps = parse_steps(page);
    assert!(steps.iter().any(|step| !step.expected.is_empty()), "{name} shows no output");

    // A file rather than a pipe, which a leftover process could keep open.
    let log = tempfile::NamedTempFile::new().expect("a file");
    launcher.args(["bash", "-euo", "pipefail", "-c", &script(&steps)]);
    let status = launcher.stdout(File::create(&log).expect("opened")).status().expect("Bash starts");
    let output = String::from_utf8_lossy(&fs::read(&log).expect("read")).into_owned();
    if !status.success() {
        let last = steps.iter().take(output.matches(SEPARATOR).count()).next_back();
        let block = last.map(|step| step.commands.join("\n")).unwrap_or_default();
        return Err(format!("{name}: {status} in this block:\n{block}\n\noutput:\n{output}"));
    }

    for (lines, fault) in [
        (missing_lines(&steps, &output), "these lines were not printed"),
        (unexpected_warnings(&steps, &output), "the page does not show these warnings"),
    ] {
        if !lines.is_empty() {
            return Err(format!("{name}: {fault}:\n{}\n\noutput:\n{output}", lines.join("\n")));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_page_is_split_into_steps() {
        let page = "```bash\nskipped\n```\n## 1. Start\n```sh\none\n## On Kubernetes\n```\ntext\n```console\n1\n```\n\
                ## On Kubernetes\n```sh\nskipped\n```\n```console\nskipped\n```\n## Clean up\n```sh\ntwo\n```\n";
        let expected = [
            Step { commands: vec!["one", "## On Kubernetes"], expected: vec!["1"] },
            Step { commands: vec!["two"], expected: vec![] },
        ];
        assert_eq!(parse_steps(page), expected);
    }

    #[test]
    fn a_pattern_matches_whole_lines() {
        assert!(line_matches("east  live ...", " east live    2 s ago"));
        assert!(line_matches("{...\"west\"...}", "{\"cluster\":\"west\"}"));
        assert!(!line_matches("web: 200", "east/web: 200"));
        assert!(!line_matches("web: 200", "web: 2000"));
        assert!(!line_matches("a.c", "abc"));
        assert!(!line_matches("...b...a...", "a b"));
    }

    #[test]
    fn a_warning_must_be_shown_by_its_step() {
        let steps = parse_steps("```sh\na\n```\n```console\nwarning: a ...\n...\n```\n```sh\nb\n```\n");
        let output = format!("\n{SEPARATOR}\nwarning: a 1\nWarning: b\nno warning: c\n{SEPARATOR}\nwarning: a 2");
        assert_eq!(unexpected_warnings(&steps, &output), ["Warning: b", "warning: a 2"]);
    }

    #[test]
    fn output_counts_only_for_the_step_that_printed_it() {
        let steps = parse_steps("```sh\na\n```\n```console\n1\n2\n```\n```sh\nb\n```\n```console\n3\n```\n");
        assert!(missing_lines(&steps, &format!("\n{SEPARATOR}\n2\n1\n{SEPARATOR}\n3")).is_empty());
        assert_eq!(missing_lines(&steps, &format!("\n{SEPARATOR}\n1\n{SEPARATOR}\n2\n3")), ["2"]);
        assert_eq!(missing_lines(&steps, &format!("\n{SEPARATOR}\n1\n2\n3")), ["3"]);
    }
}
