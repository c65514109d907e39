//! The configuration file of a process: YAML that is parsed, then validated by the process.
//!
//! The types of the files are here too, so that installers validate [`Overrides`] as the process will (ADR 33). The
//! configuration of the mesh is `crates/config`.
//!
//! Invariant: every error names the file and, once the file can be read, the field; validation errors have a hint too.
//!
//! Start reading at [`load`].

pub mod agent;
mod cluster;
pub mod dns;
pub mod gateway;
pub mod hub;
mod invalid_field;
pub mod joins;
mod overrides;
mod reference;

use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};

use serde::de::DeserializeOwned;

pub use cluster::ClusterConfig;
pub use invalid_field::InvalidField;
pub use overrides::{Component, Overrides};
pub use reference::{Key, keys_of_schema, reference, table};

/// Why a configuration file cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum ConfigError {
    /// It cannot be read.
    #[error("{}: {}", path.display(), hint::with_default(&why.to_string(), "pass the configuration file with --config"))]
    Read {
        /// The path of the configuration file.
        path: PathBuf,
        /// The system's error.
        why: std::io::Error,
    },
    /// It is not YAML of the expected shape.
    #[error("{}: {why}", path.display())]
    Shape {
        /// The path of the configuration file.
        path: PathBuf,
        /// Field and position.
        why: String,
    },
    /// A field has an invalid value.
    #[error("{}: {wrong}", path.display())]
    Field {
        /// The path of the configuration file.
        path: PathBuf,
        /// The invalid field, with a hint.
        wrong: InvalidField,
    },
}

/// Reads and validates a file.
pub fn load<R: DeserializeOwned, C>(
    path: &Path,
    check: impl FnOnce(R) -> Result<C, InvalidField>,
) -> Result<C, ConfigError> {
    let text = text_file::read(path).map_err(|why| ConfigError::Read { path: path.to_owned(), why })?;
    parse(&text, path, check)
}

/// Validates a text; `path` goes into errors.
pub fn parse<R: DeserializeOwned, C>(
    text: &str,
    path: &Path,
    check: impl FnOnce(R) -> Result<C, InvalidField>,
) -> Result<C, ConfigError> {
    let raw = serde_saphyr::from_str(text)
        .map_err(|error| ConfigError::Shape { path: path.to_owned(), why: error.to_string() })?;
    check(raw).map_err(|wrong| ConfigError::Field { path: path.to_owned(), wrong })
}

/// Reads a document that is parsed already. An error names the field, and has this hint.
pub fn from_value<R: DeserializeOwned>(value: &serde_json::Value, hint: &str) -> Result<R, InvalidField> {
    serde_path_to_error::deserialize(value).map_err(|error| {
        let field = if error.path().iter().len() == 0 { "the file".to_owned() } else { error.path().to_string() };
        InvalidField::new(field, error.inner().to_string(), hint)
    })
}

/// A number of bytes, which may have a binary unit.
pub fn size(text: &str) -> Result<u64, &'static str> {
    let text = text.strip_suffix('B').unwrap_or(text);
    let mut units = [("Ki", 1 << 10), ("Mi", 1 << 20), ("Gi", 1 << 30), ("", 1)].into_iter();
    let size = units.find_map(|(unit, bytes)| text.strip_suffix(unit)?.trim().parse::<u64>().ok()?.checked_mul(bytes));
    size.ok_or("expected a whole number of bytes, Ki, Mi or Gi, such as 32Mi")
}

/// An address to listen on or to connect to.
pub fn address(field: impl Into<String>, text: &str) -> Result<SocketAddr, InvalidField> {
    let hint = "use ip:port, such as 127.0.0.1:15020 or [::1]:15020";
    text.parse().map_err(|_| InvalidField::new(field, format!("{text:?} is not an address"), hint))
}

/// The addresses in `listen.debug_from`. Networks are not supported, so that the key cannot make debug pages public.
pub fn debug_clients(listed: &[String]) -> Result<Vec<IpAddr>, InvalidField> {
    let parse = |(index, text): (usize, &String)| {
        text.parse::<IpAddr>().ok().filter(|address| !address.is_unspecified()).ok_or_else(|| {
            let why = format!("{text:?} is not the IP address of one client");
            let hint = "list each machine that runs hubctl, such as 10.0.0.9, without a port or a prefix length";
            InvalidField::new(format!("listen.debug_from[{index}]"), why, hint)
        })
    };
    listed.iter().enumerate().map(parse).collect()
}

#[cfg(test)]
mod tests {
    use serde::Deserialize;

    use super::*;

    #[derive(Debug, Deserialize)]
    #[serde(deny_unknown_fields)]
    struct Raw {
        listen: String,
    }

    fn check(raw: Raw) -> Result<SocketAddr, InvalidField> {
        address("listen", &raw.listen)
    }

    #[test]
    fn sizes_have_binary_units() {
        assert_eq!(["7", "2Ki", "16 MiB"].map(size), [Ok(7), Ok(2048), Ok(16 << 20)]);
        for refused in ["", "Mi", "1MB", "-1", "1.5Gi", "99999999999999Gi"] {
            assert!(size(refused).is_err(), "{refused}");
        }
    }

    #[test]
    fn debug_clients_are_single_addresses() {
        assert_eq!(debug_clients(&["10.0.0.9".into(), "fd00::9".into()]).unwrap().len(), 2);

        for wrong in ["0.0.0.0", "::", "0.0.0.0/0", "*", "10.0.0.9:1", "laptop"] {
            let error = debug_clients(&["10.0.0.9".into(), wrong.into()]).unwrap_err();
            assert_eq!(error.field, "listen.debug_from[1]", "{wrong}");
        }
    }

    #[test]
    fn errors_name_the_file_the_field_and_what_to_do() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let path = file.path().display().to_string();
        for (text, expected) in [
            ("listen: here", format!("{path}: listen: \"here\" is not an address\nhint: use ip:port")),
            ("listens: '[::1]:1'", format!("{path}: ")),
            ("listens: '[::1]:1'", "listens".to_owned()),
            ("listens: '[::1]:1'", "line 1".to_owned()),
        ] {
            std::fs::write(&file, text).unwrap();
            let error = load(file.path(), check).unwrap_err().to_string();
            assert!(error.contains(&expected), "{error}");
        }
        std::fs::write(&file, "listen: '[::1]:1'").unwrap();
        assert_eq!(load(file.path(), check).unwrap(), "[::1]:1".parse().unwrap());
        let error = load(Path::new("/nowhere"), check).unwrap_err().to_string();
        assert!(error.contains("/nowhere: ") && error.contains("\nhint: "), "{error}");
    }
}
