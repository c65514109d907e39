//! The files that `hubctl install` is given.

use anyhow::Result;

use crate::cli::InstallProfile;
use crate::kubernetes::values::Patch;
use crate::manifests::{self, SourceText};

/// The contents of the files of `-f` and `--values`.
pub(super) struct Files {
    pub(super) operators: Vec<SourceText>,
    pub(super) values: Vec<Patch>,
}

impl Files {
    pub(super) fn read(options: &InstallProfile) -> Result<Self> {
        let operators = if options.files.is_empty() { Vec::new() } else { manifests::read(&options.files)? };
        Ok(Self { operators, values: options.platform.read()? })
    }
}
