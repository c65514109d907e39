//! docs/reference/hubctl.md, made from the command line itself.

use clap::Command;

use crate::cli::Cli;

/// The page.
pub fn reference() -> String {
    let mut text = String::from(
        "# hubctl\n\nMade from the command line itself; a test fails when this page is out of date \
         (`ISTHMUS_WRITE_DOCS=1 cargo test --workspace --test hubctl` writes it anew).\n\n\
         Standard output is data only: tables, or one document with `-o json` and the same with `-o yaml`. Progress, errors \
         (`error: …`) and hints go to standard error.\nExit code 0: done; 1: failed; 2: wrong usage. \
         `source <(hubctl completions bash)` completes commands and options in a shell.\n\n\
         A command that changes something first prints `acting on mesh …` to standard error. If you name no mesh, a running \
         fleet takes precedence over a mesh on Kubernetes, with a warning; choose one with `--fleet` or `--context`.\n\n\
         [`check`](check.md), `explain`, `proxy-status` and others ask the processes of the mesh. They find them through the contexts that \
         `--context` names, one for each cluster, or in the fleet that `--fleet` names; else in a fleet that runs, else through the \
         contexts with which `join-cluster` was called. On Kubernetes they need no more than the API servers: permission to list \
         pods and namespaces, and to forward ports of pods. For processes that were started by hand, `--installation` names \
         [a file](hub.md#a-mesh-that-was-started-by-hand).\n\n\
         `fleet` and `demo` start the other programs of Isthmus. They are taken from `ISTHMUS_BIN_DIR`, else from the directory of \
         `hubctl`, `../libexec/isthmus` beside it, or `PATH`.\n",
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
