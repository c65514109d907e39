//! The fleet file: what a user writes, validated as a whole.
//!
//! A file is parsed as untyped YAML and validated by hand, so that *all* errors are reported together, each with the
//! path of its field and a hint, instead of only the first one that a derived deserialiser finds.

mod edge;
mod labels;
mod read;
mod spec;
mod validate;
mod wans;

use std::path::Path;

pub use edge::{EDGES_MAX, EdgePort, EdgeRole, EdgeSpec};
pub use spec::{
    ClusterSpec, Dialling, Export, FleetFile, GATEWAYS_MAX, PODS_MAX, PortProtocol, PortSpec, Values, WorkloadKind,
    WorkloadSpec,
};
pub use wan::Problem;
pub(crate) use wans::HUB;

/// Why a fleet file is rejected: all its errors, not only the first one.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum FileError {
    /// It cannot be read.
    #[error("{}", hint::with_default(&format!("cannot read the fleet file {path}: {why}"), hint::UNREADABLE_FILE))]
    Read {
        /// The path of the fleet file.
        path: String,
        /// Why the file cannot be read.
        why: String,
    },
    /// It is not valid YAML.
    #[error("the fleet file is not valid YAML: {0}")]
    Yaml(String),
    /// Fields are invalid.
    #[error("the fleet file has {} error{}:{}", .0.len(), if .0.len() == 1 { "" } else { "s" }, list(.0))]
    Fields(Vec<Problem>),
}

/// The parser's message, without its advice to programmers.
fn simplify_yaml_error(message: &str) -> String {
    let plain = "a fleet file must be a single YAML document: remove `---` and everything after it";
    message.replace("multiple YAML documents detected; use from_str_multiple or from_str_multiple_with_options", plain)
}

fn list(problems: &[Problem]) -> String {
    problems.iter().map(|problem| format!("\n  {problem}")).collect()
}

impl FleetFile {
    /// Reads and validates a file.
    pub fn load(path: &Path) -> Result<Self, FileError> {
        let text = text_file::read(path)
            .map_err(|error| FileError::Read { path: path.display().to_string(), why: error.to_string() })?;
        Self::parse(&text)
    }

    /// Validates the text of a fleet file.
    pub fn parse(text: &str) -> Result<Self, FileError> {
        let value: serde_json::Value =
            serde_saphyr::from_str(text).map_err(|error| FileError::Yaml(simplify_yaml_error(&error.to_string())))?;
        let mut problems = Vec::new();
        let file = validate::fleet(&value, &mut problems);
        match file {
            Some(file) if problems.is_empty() => Ok(file),
            _ => Err(FileError::Fields(problems)),
        }
    }
}
