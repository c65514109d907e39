//! The few rules of the Gateway API without which an object has no meaning. Its CRDs have the same rules, but files get
//! no API server. Every other mistake becomes a condition when the object is compiled.

use std::collections::BTreeSet;

use super::rules;
use crate::error::FieldErrors;
use crate::gateway_api::GatewayListener;

pub(super) fn check_listeners(listeners: &[GatewayListener], errors: &mut FieldErrors) {
    if listeners.is_empty() {
        errors.add(
            "spec.listeners",
            "must not be empty",
            "add a listener, such as {name: http, port: 80, protocol: HTTP}",
        );
    }
    let mut names = BTreeSet::new();
    for (index, listener) in listeners.iter().enumerate() {
        errors.check(format!("spec.listeners[{index}].port"), rules::port(listener.port));
        if !names.insert(&listener.name) {
            let message = format!("another listener is named {:?}", listener.name);
            errors.add(format!("spec.listeners[{index}].name"), message, "give each listener its own name");
        }
    }
}
