//! Formats errors for people: what failed, why, and what to do about it.

use std::io;
use std::path::Path;

use admin_api::Failure;
use hint::Hint;
use hub_client::HubError;

const ROTATED_ROOT_HINT: &str =
    "if the hub's root was rotated, create a new credential with `hubctl hub reissue` or `hubctl credential create`";

/// `error: <what>: <why>` and, if some cause has one, `hint: <what to do>` on a line of its own.
pub(crate) fn describe(error: &anyhow::Error) -> String {
    match of(error) {
        Failure { error, hint: Some(hint) } => format!("error: {error}\nhint: {hint}"),
        Failure { error, hint: None } => format!("error: {error}"),
    }
}

/// Returns the message with its causes, and the first hint among them.
pub(crate) fn of(error: &anyhow::Error) -> Failure {
    let mut causes: Vec<String> = Vec::new();
    // The chain does not show a hint that was added as context.
    let mut hint = error.downcast_ref::<Hint>().map(|hinted| hinted.hint.clone());

    for cause in error.chain() {
        if let Some(hinted) = cause.downcast_ref::<Hint>() {
            hint.get_or_insert_with(|| hinted.hint.clone());
        }
        let text = take_hint(&cause.to_string(), &mut hint);

        if let Some(hub_error @ HubError::Unreachable { source, .. }) = cause.downcast_ref::<HubError>() {
            if hub_error.has_unknown_root() {
                hint = Some(ROTATED_ROOT_HINT.to_owned());
            }
            // Deeper causes repeat the message in the words of the transport.
            causes.extend([text, source.message().to_owned()]);
            break;
        }

        // A transparent error repeats its cause.
        if causes.last() != Some(&text) {
            causes.push(text);
        }
    }

    Failure { error: causes.join(": "), hint }
}

/// Moves the hint at the end of a cause's text into `first_hint`, and returns the rest.
///
/// The output may have only one line that begins with `hint:`, so if `first_hint` is already set, a hint on its own
/// line is dropped. A hint within a line then stays in the text.
fn take_hint(text: &str, first_hint: &mut Option<String>) -> String {
    let hint::Parts { message, hint } = hint::split(text);

    match first_hint {
        None => *first_hint = hint.map(str::to_owned),
        Some(_) if hint::has_own_line(text) => {}
        Some(_) => return text.to_owned(),
    }
    message.to_owned()
}

/// The error for a file that the user has named and that cannot be read.
pub(crate) fn unreadable_file(path: &Path, error: &io::Error) -> anyhow::Error {
    Hint::error(format!("cannot read {}: {error}", path.display()), hint::UNREADABLE_FILE)
}

/// Why one hub node did not respond, on one line.
pub(crate) fn describe_hub_error(error: &HubError) -> String {
    let description = match error {
        HubError::Unreachable { source, .. } => format!("unreachable: {}", source.message()),
        other => other.to_string(),
    };
    description.lines().next().unwrap_or("no reason given").to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_hint_has_its_own_line_whatever_its_source() {
        let error = Hint::error("no fleet runs", "start one").context("cannot check");
        assert_eq!(describe(&error), "error: cannot check: no fleet runs\nhint: start one");
        let error = anyhow::anyhow!("not found").context(Hint { message: "no root".into(), hint: "name it".into() });
        assert_eq!(describe(&error), "error: no root: not found\nhint: name it");
        let error = anyhow::anyhow!("the hub is down\nhint: start it");
        assert_eq!(describe(&error), "error: the hub is down\nhint: start it");
        let error = anyhow::anyhow!("the hub is down; hint: start it").context("cannot check");
        assert_eq!(describe(&error), "error: cannot check: the hub is down\nhint: start it");
    }

    #[test]
    fn only_the_outermost_hint_has_its_own_line() {
        let outer = || Hint { message: "no backup".into(), hint: "try again".into() };

        let error = anyhow::anyhow!("down\nhint: start it").context(outer());
        assert_eq!(describe(&error), "error: no backup: down\nhint: try again");
        let error = anyhow::anyhow!("down; hint: start it").context(outer());
        assert_eq!(describe(&error), "error: no backup: down; hint: start it\nhint: try again");
    }
}
