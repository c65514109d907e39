//! Shows a change to an installation before it is made, and asks if it removes or exposes something.

use std::io::IsTerminal as _;

use anyhow::Result;
use hint::Hint;

use crate::output::note;

/// The options of a command that changes an installation.
#[derive(Debug, Clone, Copy, Default, clap::Args)]
pub(crate) struct Consent {
    /// Show what would change, and change nothing
    #[arg(long)]
    pub(crate) dry_run: bool,
    /// Do not ask before something is removed or exposed; needed for that without a terminal
    #[arg(short = 'y', long)]
    pub(crate) skip_confirmation: bool,
}

/// A change that has been worked out, but not made.
#[derive(Debug, Default)]
pub(crate) struct Proposal {
    /// Where it is made, such as the name of a context.
    pub(crate) place: String,
    /// What changes, in lines that begin with `+`, `~` or `-`.
    pub(crate) changes: Vec<String>,
    /// What it removes or exposes, each beginning with a verb.
    pub(crate) risks: Vec<String>,
    /// Whether a user at a terminal is asked even if there is no risk, as `istioctl install` does.
    pub(crate) always_asks: bool,
}

/// What happens after a proposal was shown.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Next {
    Stop,
    Apply,
    Ask,
    Refuse,
}

impl Proposal {
    /// Prints it, and returns whether it may be applied: not in a dry run. Fails if the user does not agree.
    pub(crate) fn is_approved(&self, consent: Consent) -> Result<bool> {
        self.show();

        let place = &self.place;
        match self.next(consent, std::io::stdin().is_terminal()) {
            Next::Apply => Ok(true),
            Next::Ask if is_confirmed(place)? => Ok(true),
            Next::Stop => {
                note("nothing was applied");
                Ok(false)
            }
            Next::Ask => Err(Hint::error("nothing was applied", "answer y, or pass -y")),
            Next::Refuse => Err(Hint::error(
                format!("nothing was applied, because the change removes or exposes something in {place}"),
                "if that is intended, run the command in a terminal, or pass -y",
            )),
        }
    }

    fn show(&self) {
        self.changes.iter().for_each(|change| note(change));
        if !self.risks.is_empty() {
            let risks = hub_client::distinct(&self.risks);
            note(&format!("in {}, this command:\n  {}", self.place, risks.join("\n  ")));
        }
    }

    fn next(&self, consent: Consent, has_terminal: bool) -> Next {
        let is_risky = !self.risks.is_empty();
        if consent.dry_run {
            Next::Stop
        } else if consent.skip_confirmation {
            Next::Apply
        } else if has_terminal && (is_risky || self.always_asks) {
            Next::Ask
        } else if is_risky {
            Next::Refuse
        } else {
            Next::Apply
        }
    }
}

fn is_confirmed(place: &str) -> Result<bool> {
    note(&format!("apply this to {place}? (y/N)"));
    let mut answer = String::new();
    std::io::stdin().read_line(&mut answer)?;
    Ok(["y", "yes"].contains(&answer.trim().to_ascii_lowercase().as_str()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_risk_is_never_taken_without_an_answer() {
        let harmless = Proposal::default();
        let risky = Proposal { risks: vec!["deletes it".to_owned()], ..Proposal::default() };
        let asking = Proposal { always_asks: true, ..Proposal::default() };
        let yes = Consent { skip_confirmation: true, dry_run: false };

        for (proposal, consent, at_terminal, in_script) in [
            (&harmless, Consent::default(), Next::Apply, Next::Apply),
            (&asking, Consent::default(), Next::Ask, Next::Apply),
            (&risky, Consent::default(), Next::Ask, Next::Refuse),
            (&risky, yes, Next::Apply, Next::Apply),
            (&risky, Consent { dry_run: true, ..yes }, Next::Stop, Next::Stop),
        ] {
            assert_eq!([true, false].map(|it| proposal.next(consent, it)), [at_terminal, in_script], "{proposal:?}");
        }
    }
}
