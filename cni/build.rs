//! Lets the copy of the program on a node find the libraries that were copied beside it (`src/install.rs`).

fn main() {
    // The older tag, because it also holds for the libraries that libraries need.
    println!("cargo::rustc-link-arg-bin=isthmus-cni=-Wl,--disable-new-dtags,-rpath,$ORIGIN");
    println!("cargo::rerun-if-changed=build.rs");
}
