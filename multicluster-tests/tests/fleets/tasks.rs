//! Runs the commands of the task pages and of the one-machine guide, and compares their output with the page.
//!
//! All `sh` blocks of a page run in one Bash session, in an empty directory. Every line of a `console` block must be a
//! line of the output of the preceding `sh` block, in any order. `...` matches any text, and the amount of white space
//! is ignored. Blocks in other languages, and all blocks under the heading "On Kubernetes", are skipped.

use std::fs::{self, File, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use fleet::block;
use multicluster_tests::{PrivateRegistry, binaries, require_postgresql, require_tool};
use tempfile::TempDir;

/// The time limit for a page, as an argument of `timeout`. It ends `until` loops whose condition never holds.
const TIME_LIMIT: &str = "180s";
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
    regex::Regex::new(&format!("^{}$", parts.join(".*"))).unwrap().is_match(&normalize(line))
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

/// The directories and the address block for one page. Dropping it takes down any fleet that is still running.
struct Sandbox {
    root: TempDir,
    /// Pages rely on `hubctl` finding exactly one fleet.
    registry: PrivateRegistry,
}

impl Sandbox {
    fn new() -> Self {
        let root = tempfile::tempdir().unwrap();
        for name in ["work", "tmp"] {
            fs::create_dir(root.path().join(name)).unwrap();
        }
        // When the tests run as root, PostgreSQL runs as `nobody` and must reach its files in `tmp`.
        for path in [root.path().to_owned(), root.path().join("tmp")] {
            fs::set_permissions(path, Permissions::from_mode(0o755)).unwrap();
        }
        Self { root, registry: PrivateRegistry::new(1) }
    }

    fn path(&self, name: &str) -> PathBuf {
        self.root.path().join(name)
    }

    /// A command that runs a program in the sandbox, with the time limit.
    fn command(&self, program: &str) -> Command {
        let mut command = Command::new("timeout");
        command.args(["--kill-after=10s", TIME_LIMIT, program]).current_dir(self.path("work")).stdin(Stdio::null());
        command.env("PATH", search_path());
        command.env(block::ENV_REGISTRY, self.registry.path()).env("TMPDIR", self.path("tmp"));
        command.env_remove("ISTHMUS_FLEET").env_remove("ISTHMUS_OPERATOR").env_remove("ISTHMUS_CONTEXT");
        command
    }
}

impl Drop for Sandbox {
    fn drop(&mut self) {
        // This fails if the page has already taken its fleet down.
        let _ = self.command("hubctl").args(["fleet", "down"]).output();
    }
}

fn search_path() -> String {
    format!("{}:{}", binaries().display(), multicluster_tests::search_path())
}

fn docs() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs")
}

/// Runs a page, given by its path in `docs/`.
fn run_page(name: &str) {
    run_page_with(name, &[]);
}

/// Runs a page with a command in front of its shell.
fn run_page_with(name: &str, wrapper: &[&str]) {
    require_tool("curl");
    // Build first, so that a failed build does not panic again while the sandbox is dropped.
    binaries();
    let page = fs::read_to_string(docs().join(name)).unwrap();
    let steps = parse_steps(&page);
    assert!(steps.iter().any(|step| !step.expected.is_empty()), "{name} shows no output");

    let sandbox = Sandbox::new();
    fs::write(sandbox.path("page.sh"), script(&steps)).unwrap();
    // A file rather than a pipe, which a leftover process could keep open.
    let log = File::create(sandbox.path("output")).unwrap();
    let mut bash = sandbox.command("env");
    bash.args(wrapper).arg("bash");
    let status = bash.args(["-euo", "pipefail"]).arg(sandbox.path("page.sh")).stdout(log).status().unwrap();
    let output = String::from_utf8_lossy(&fs::read(sandbox.path("output")).unwrap()).into_owned();
    let last = steps.iter().take(output.matches(SEPARATOR).count()).next_back().map(|step| step.commands.join("\n"));
    assert!(status.success(), "{name}: {status} in this block:\n{}\n\noutput:\n{output}", last.unwrap_or_default());

    let missing = missing_lines(&steps, &output);
    assert!(missing.is_empty(), "{name}: these lines were not printed:\n{}\n\noutput:\n{output}", missing.join("\n"));
    let fleets = sandbox.command("hubctl").args(["fleet", "list", "-o", "json"]).output().unwrap();
    assert_eq!(String::from_utf8_lossy(&fleets.stdout).trim(), "[]", "{name} leaves a fleet running");
}

#[test]
fn get_started_on_one_machine() {
    run_page("getting-started/one-machine.md");
}

#[test]
fn export_a_service() {
    run_page("tasks/export-a-service.md");
}

#[test]
fn fail_over_between_clusters() {
    run_page("tasks/failover.md");
}

#[test]
fn ingress_with_the_gateway_api() {
    require_tool("openssl");
    run_page("tasks/gateway-api-tls.md");
}

#[test]
fn canary_with_the_gateway_api() {
    run_page("tasks/gateway-api-canary.md");
}

#[test]
fn mesh_routes_with_the_gateway_api() {
    run_page("tasks/gateway-api-mesh.md");
}

#[test]
fn canary_across_clusters() {
    run_page("tasks/canary.md");
}

#[test]
fn ingress_with_tls() {
    require_tool("openssl");
    run_page("tasks/ingress-tls.md");
}

#[test]
#[ignore = "needs oauth2-proxy: run `.ci/full logins`"]
fn login_at_the_ingress() {
    require_tool("openssl");
    require_tool("python3");
    require_tool("oauth2-proxy");
    run_page("tasks/login.md");
}

#[test]
fn a_quota_for_each_api_key() {
    run_page("tasks/api-quotas.md");
}

#[test]
fn a_credential_for_each_operator() {
    run_page("tasks/operator-credentials.md");
}

#[test]
fn a_vendor_with_two_customers() {
    require_tool("python3");
    run_page("tasks/customers.md");
}

#[test]
fn control_egress() {
    run_page("tasks/egress.md");
}

#[test]
fn authorization_across_clusters() {
    run_page("tasks/authorization.md");
}

#[test]
fn database_across_clusters() {
    require_postgresql();
    run_page("tasks/databases.md");
}

#[test]
fn database_on_a_machine() {
    require_postgresql();
    run_page("tasks/machine.md");
}

#[test]
#[ignore = "needs root: run `.ci/full sites`"]
fn site_behind_a_proxy() {
    multicluster_tests::require_netns();
    for tool in ["squid", "haproxy", "openssl"] {
        require_tool(tool);
    }
    run_page_with("tasks/site-behind-a-proxy.md", &["unshare", "--net", "--mount"]);
}

#[test]
fn every_task_page_has_a_test() {
    let source = include_str!("tasks.rs");
    for entry in fs::read_dir(docs().join("tasks")).unwrap() {
        let name = entry.unwrap().file_name().into_string().unwrap();
        // Federation needs a SPIFFE deployment outside the mesh.
        if name != "spiffe-federation.md" {
            let is_run = |function| source.contains(&format!("{function}(\"tasks/{name}\""));
            assert!(["run_page", "run_page_with"].into_iter().any(is_run), "docs/tasks/{name} has no test");
        }
    }
}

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
fn output_counts_only_for_the_step_that_printed_it() {
    let steps = parse_steps("```sh\na\n```\n```console\n1\n2\n```\n```sh\nb\n```\n```console\n3\n```\n");
    assert!(missing_lines(&steps, &format!("\n{SEPARATOR}\n2\n1\n{SEPARATOR}\n3")).is_empty());
    assert_eq!(missing_lines(&steps, &format!("\n{SEPARATOR}\n1\n{SEPARATOR}\n2\n3")), ["2"]);
    assert_eq!(missing_lines(&steps, &format!("\n{SEPARATOR}\n1\n2\n3")), ["3"]);
}
