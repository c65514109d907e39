# Generated file. To regenerate it, run `ISTHMUS_WRITE_DOCS=1 cargo test --workspace --lib charts`.
apiVersion: v2
name: isthmus
description: "A member cluster of an Isthmus mesh: agent, east-west gateways and DNS shim"
type: application
version: "0.7.0"
appVersion: "0.7.0"
kubeVersion: ">=1.29.0-0"
