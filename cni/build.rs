//! Lets the copy of the program on a node find the libraries that were copied beside it (`src/install.rs`).

fn main() {
    // A unit test of this package copies its own binary. The package `isthmus` shares this script, and its other
    // binaries must not load libraries from their directory.
    let is_cni = std::env::var_os("CARGO_PKG_NAME").is_some_and(|name| name == "isthmus-cni");
    let targets = if is_cni { "rustc-link-arg" } else { "rustc-link-arg-bin=isthmus-cni" };
    // The older tag, because it also holds for the libraries that libraries need.
    println!("cargo::{targets}=-Wl,--disable-new-dtags,-rpath,$ORIGIN");
    println!("cargo::rerun-if-changed=build.rs");
}
