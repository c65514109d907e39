//! Errors in manifests, with location and hint.

use std::borrow::Borrow;
use std::fmt;

/// One error in a manifest.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ManifestError {
    /// Where the text came from, such as a file name.
    pub origin: String,
    /// Which document of the text, from 1; 0 = the text as a whole.
    pub document: usize,
    /// The line of the text: that of the error if the parser knows it, else the first line of the document.
    pub line: usize,
    /// `Service default/web` as far as it could be read; empty if nothing could.
    pub object: String,
    /// The field, such as `spec.ports[0].port`; empty for the object as a whole.
    pub path: String,
    /// What is wrong.
    pub message: String,
    /// How to fix it; never empty.
    pub hint: String,
}

/// `file.yaml:12 (document 2): Service default/web: spec.ports[0].port: must be 1 to 65535`, and the hint below.
impl fmt::Display for ManifestError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.origin)?;
        if self.document > 0 {
            write!(f, ":{} (document {})", self.line, self.document)?;
        }
        for part in [&self.object, &self.path].into_iter().filter(|part| !part.is_empty()) {
            write!(f, ": {part}")?;
        }
        write!(f, ": {}\n  hint: {}", self.message, self.hint)
    }
}

/// All errors of a text; never empty.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ManifestErrors(pub Vec<ManifestError>);

/// One error after the other, each on its own line.
impl fmt::Display for ManifestErrors {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (index, error) in self.0.iter().enumerate() {
            if index > 0 {
                writeln!(f)?;
            }
            write!(f, "{error}")?;
        }
        Ok(())
    }
}

impl std::error::Error for ManifestErrors {}

impl ManifestErrors {
    /// An error of a text as a whole.
    pub fn of_text(origin: &str, message: String, hint: &str) -> Self {
        Self(vec![FieldError::new("", ValidationError::new(message, hint)).of_object(origin, "")])
    }
}

/// A validation error of a field, without the location of the object.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct FieldError {
    pub(crate) path: String,
    pub(crate) message: String,
    pub(crate) hint: String,
    /// See [`FieldErrors::at_admission`].
    pub(crate) admission_only: bool,
}

impl FieldError {
    pub(crate) fn new(path: impl Into<String>, error: ValidationError) -> Self {
        Self { path: path.into(), message: error.message, hint: error.hint, admission_only: false }
    }

    /// The error with its object, and without a place in a text.
    pub(crate) fn of_object(self, origin: &str, object: &str) -> ManifestError {
        let Self { path, message, hint, .. } = self;
        ManifestError {
            origin: origin.to_owned(),
            document: 0,
            line: 0,
            object: object.to_owned(),
            path,
            message,
            hint,
        }
    }
}

/// What is wrong with a value, and what to write instead.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ValidationError {
    /// What is wrong.
    pub message: String,
    /// What to write instead.
    pub hint: String,
}

impl ValidationError {
    pub(crate) fn new(message: impl Into<String>, hint: impl Into<String>) -> Self {
        let (message, hint) = (message.into(), hint.into());
        debug_assert!(!hint.is_empty(), "{message}: there is no hint");
        Self { message, hint }
    }
}

impl fmt::Display for ValidationError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

/// A check of one value. What it returns for a valid value is not used.
type Rule<V, T> = fn(&V) -> Result<T, ValidationError>;

/// Collects the errors of one object.
#[derive(Debug, Default)]
pub(crate) struct FieldErrors(pub(crate) Vec<FieldError>);

impl FieldErrors {
    /// Adds an error of a field. The hint is mandatory.
    pub(crate) fn add(&mut self, path: impl Into<String>, message: impl Into<String>, hint: impl Into<String>) {
        self.note(path, ValidationError::new(message, hint));
    }

    /// Adds a validation error of a field.
    pub(crate) fn note(&mut self, path: impl Into<String>, error: ValidationError) {
        self.0.push(FieldError::new(path, error));
    }

    /// Adds the error of a failed check.
    pub(crate) fn check<T>(&mut self, path: impl Into<String>, result: Result<T, ValidationError>) {
        if let Err(error) = result {
            self.note(path, error);
        }
    }

    /// Checks an optional field, if it is set.
    pub(crate) fn check_some<V: ?Sized, T>(&mut self, path: &str, field: &Option<impl Borrow<V>>, rule: Rule<V, T>) {
        if let Some(value) = field {
            self.check(path, rule(value.borrow()));
        }
    }

    /// Checks each item of a list.
    pub(crate) fn check_each<V: ?Sized, T>(&mut self, path: &str, list: &[impl Borrow<V>], rule: Rule<V, T>) {
        for (index, item) in list.iter().enumerate() {
            self.check(format!("{path}[{index}]"), rule(item.borrow()));
        }
    }

    /// Adds the same error for each field below `path` whose condition holds.
    pub(crate) fn add_where(&mut self, path: &str, fields: &[(&str, bool)], message: &str, hint: &str) {
        for (field, _) in fields.iter().filter(|(_, holds)| *holds) {
            self.add(format!("{path}.{field}"), message, hint);
        }
    }

    /// Rejects the second of two fields below `path` that exclude each other.
    pub(crate) fn add_conflict(&mut self, path: &str, first: &str, second: &str) {
        let hint = format!("keep either {first} or {second}");
        self.add(format!("{path}.{second}"), format!("cannot be set together with {first}"), hint);
    }

    /// Checks admission rules: an object that breaks one is not let in, and stays in effect where it is already. Every rule
    /// that rejects what a release accepted must be one.
    pub(crate) fn at_admission(&mut self, rules: impl FnOnce(&mut Self)) {
        let before = self.0.len();
        rules(self);
        self.0[before..].iter_mut().for_each(|error| error.admission_only = true);
    }

    /// Whether the object can be compiled: it breaks admission rules at most.
    pub(crate) fn is_usable(&self) -> bool {
        self.0.iter().all(|error| error.admission_only)
    }

    /// The errors of an object that is not part of a text.
    pub(crate) fn of_object(self, origin: &str, object: &str) -> ManifestErrors {
        ManifestErrors(self.0.into_iter().map(|error| error.of_object(origin, object)).collect())
    }
}
