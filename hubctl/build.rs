//! Defines `cfg(fleets)` for builds that have the commands which need Linux.

use std::env::var;

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rustc-check-cfg=cfg(fleets)");
    if var("CARGO_FEATURE_FLEETS").is_ok() && var("CARGO_CFG_TARGET_OS").is_ok_and(|os| os == "linux") {
        println!("cargo::rustc-cfg=fleets");
    }
    // The main thread gets the 8 MiB that it has on Linux and macOS, instead of 1 MiB.
    if var("CARGO_CFG_TARGET_ENV").is_ok_and(|environment| environment == "msvc") {
        println!("cargo::rustc-link-arg-bins=/STACK:8388608");
    }
}
