//! docs/reference/hubctl.md, made from the command line itself.

use clap::Command;

use crate::cli::Cli;

/// Renders the reference page as Markdown.
pub fn reference() -> String {
    let mut text = String::from(
        "# hubctl\n\nThis page is generated from the command-line help. To regenerate it, run `ISTHMUS_WRITE_DOCS=1 \
         cargo test --workspace --test hubctl`.\n\nStandard output contains only data: tables, or a single document \
         with `-o json` or `-o yaml`. Progress messages, errors (`error: …`) and hints go to standard error. The \
         exit code is 0 for success, 1 for failure and 2 for invalid usage. To enable shell completion, run `source \
         <(hubctl completions bash)`.\n\nA command that makes changes first prints `acting on mesh …` to standard \
         error. If you do not select a mesh, a running fleet takes precedence over a mesh on Kubernetes, and \
         `hubctl` prints a warning. Select a mesh with `--fleet` or \
         `--context`.\n\n[`check`](../operations/check.md), `explain`, `proxy-status` and similar commands query \
         the mesh's processes directly. They find the processes through `--context` (one kubeconfig context per \
         cluster) or `--fleet`. Without either option, they use the running fleet, or otherwise the contexts that \
         were passed to `join-cluster`. On Kubernetes, they need access only to the API servers, with permission to \
         list pods and namespaces and to forward pod ports. For manually started processes, pass an [installation \
         file](../operations/hub.md) with `--installation`.\n\n`fleet` and `demo` start the other Isthmus binaries. \
         They use the binaries in `ISTHMUS_BIN_DIR` if it is set. Otherwise they search the directory of `hubctl`, \
         `../libexec/isthmus` relative to that directory, and `PATH`.\n",
    );
    add(&mut text, &Cli::with_help(), "hubctl");
    text
}

fn add(text: &mut String, command: &Command, path: &str) {
    let named = command.clone().bin_name(path).term_width(0).disable_help_subcommand(true);
    let help = named.mut_args(|argument| argument.hide_env_values(true)).render_help().to_string();
    let lines: Vec<&str> = help.lines().map(str::trim_end).collect();
    text.push_str(&format!("\n## {path}\n\n```\n{}\n```\n", lines.join("\n").trim()));
    for sub in command.get_subcommands().filter(|sub| !sub.is_hide_set() && sub.get_name() != "help") {
        add(text, sub, &format!("{path} {}", sub.get_name()));
    }
}
