//! The `isthmus-cni` binary.

use std::process::ExitCode;

fn main() -> ExitCode {
    cni::main()
}
