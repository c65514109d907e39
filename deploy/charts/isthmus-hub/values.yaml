# README.md describes all values.
# Generated; `ISTHMUS_WRITE_DOCS=1 cargo test --workspace --lib charts` writes it anew.
image: isthmus:0.2.0
serviceType: node-port
