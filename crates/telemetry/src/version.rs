//! Identifies the build of the proxies. The build with profile-guided optimisation needs far less CPU.

/// Whether `deploy/build.sh` has built this binary, with link-time and profile-guided optimisation.
pub const IS_OPTIMISED_BUILD: bool = option_env!("ISTHMUS_OPTIMISED_BUILD").is_some();

/// What a proxy prints for `--version`, after its name.
pub const PROXY_VERSION: &str = if IS_OPTIMISED_BUILD {
    concat!(env!("CARGO_PKG_VERSION"), " (optimised build)")
} else {
    env!("CARGO_PKG_VERSION")
};
