//! Compiles the protobuf files with protox, so that no `protoc` is needed.

fn main() -> Result<(), Box<dyn std::error::Error>> {
    println!("cargo:rerun-if-changed=proto");
    let own = [
        "trust",
        "hub",
        "hub_backup",
        "hub_certificates",
        "hub_credentials",
        "tunnel",
        "agent",
        "discovery",
        "standby",
        "traffic",
        "rate_limit",
    ]
    .map(|name| format!("isthmus/{name}.proto"));
    let envoy = ["discovery", "authorization"].map(|name| format!("envoy/{name}.proto"));
    let descriptors = protox::compile(own.iter().chain(&envoy), ["proto"])?;
    tonic_prost_build::configure().btree_map(".").compile_fds(descriptors)?;
    Ok(())
}
