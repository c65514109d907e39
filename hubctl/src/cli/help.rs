//! What the help has beyond clap's own: commands in groups, and examples.

use clap::Command;

use super::examples::EXAMPLES;

/// Commands by what they are for. The others come last.
const GROUPS: [(&str, &[&str]); 6] = [
    ("Try it on this machine", &["demo", "fleet", "sample"]),
    (
        "Install",
        &[
            "preflight",
            "install",
            "token",
            "join-cluster",
            "machine",
            "register",
            "inject",
            "verify-install",
            "uninstall",
        ],
    ),
    ("Inspect the mesh", &["clusters", "services", "exports", "gateways", "plain-text"]),
    ("Watch live traffic", &["dashboard", "stat", "top", "links", "tap"]),
    ("Operate", &["mesh", "hub", "cluster", "trust", "drain", "undrain", "quota", "credential", "audit"]),
    (
        "Troubleshoot",
        &["check", "analyze", "explain", "proxy-status", "routes", "policies", "endpoints", "log-level", "bug-report"],
    ),
];

/// The command line with that help.
pub(super) fn complete(root: Command) -> Command {
    // clap has one heading for all commands, so the list is written here.
    let template =
        format!("{{about-with-newline}}\n{{usage-heading}} {{usage}}\n\n{}Options:\n{{options}}", groups(&root));
    root.help_template(template).mut_subcommands(|command| with_examples(command, ""))
}

fn groups(root: &Command) -> String {
    let shown = || root.get_subcommands().filter(|command| !command.is_hide_set()).map(Command::get_name);
    let width = shown().map(str::len).max().unwrap_or_default();
    let others: Vec<&str> = shown().filter(|name| !GROUPS.iter().any(|(_, names)| names.contains(name))).collect();
    let mut text = String::new();
    for (title, names) in GROUPS.into_iter().chain([("Other commands", others.as_slice())]) {
        text.push_str(&format!("{title}:\n"));
        for command in names.iter().filter_map(|name| root.find_subcommand(name)) {
            let about = command.get_about().map(ToString::to_string).unwrap_or_default();
            text.push_str(&format!("  {:width$}  {about}\n", command.get_name()));
        }
        text.push('\n');
    }
    text
}

/// `parents` are the words before the command, each with a space behind it.
fn with_examples(command: Command, parents: &str) -> Command {
    let path = format!("{parents}{} ", command.get_name());
    let own = EXAMPLES.iter().filter(|line| format!("{line} ").starts_with(&path));
    let lines: Vec<String> = own.map(|line| format!("\n  hubctl {line}")).collect();
    let command = command.mut_subcommands(|command| with_examples(command, &path));
    if lines.is_empty() { command } else { command.after_help(format!("Examples:{}", lines.concat())) }
}
