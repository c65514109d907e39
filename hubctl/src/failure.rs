//! Formats errors for people: what failed, why, and what to do about it.

use admin_api::Failure;
use hint::Hint;
use hub_client::{Code, HubError};

/// `error: <what>: <why>` and, if some cause has one, `hint: <what to do>` on a line of its own.
pub(crate) fn describe(error: &anyhow::Error) -> String {
    match of(error) {
        Failure { error, hint: Some(hint) } => format!("error: {error}\nhint: {hint}"),
        Failure { error, hint: None } => format!("error: {error}"),
    }
}

/// The message with its causes, and the first hint among them.
pub(crate) fn of(error: &anyhow::Error) -> Failure {
    let mut causes: Vec<String> = Vec::new();
    // The chain does not show a hint that was added as context.
    let mut hint = error.downcast_ref::<Hint>().map(|hinted| hinted.hint.clone());
    for cause in error.chain() {
        if let Some(hinted) = cause.downcast_ref::<Hint>() {
            hint.get_or_insert_with(|| hinted.hint.clone());
        }
        let mut text = cause.to_string();
        // Libraries below append a last line `hint: …` to their message.
        if let Some((message, appended)) = text.clone().rsplit_once("\nhint: ") {
            hint.get_or_insert_with(|| appended.to_owned());
            text = message.to_owned();
        }
        if let Some(HubError::Unreachable { source, .. }) = cause.downcast_ref::<HubError>() {
            // The transport keeps only the words of a failed handshake.
            if error.chain().any(|cause| cause.to_string().contains("no root of the trust domain")) {
                hint = Some(
                    "if the hub's root was rotated, create a new credential with `hubctl hub reissue` or \
                     `hubctl credential create`"
                        .to_owned(),
                );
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

/// For a call that older nodes do not have.
pub(crate) fn explain_old_node(error: HubError) -> anyhow::Error {
    match error.code() {
        Some(Code::Unimplemented) => {
            Hint::error("a hub node is too old to support this command", "upgrade all nodes first")
        }
        _ => error.into(),
    }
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
    }
}
