//! Payloads with named fields, so that a new field needs no new variant. [`crate::format`] says how to add one.

use serde::de::{DeserializeOwned, Error as _};
use serde::ser::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// A payload that is encoded as one string of JSON within the postcard of a command or record.
///
/// A missing field has its default. An unknown field, at any depth, makes the whole message unreadable: a node that
/// skipped the field would apply the command differently from the other nodes. Feature levels keep such a message from
/// being written.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Tagged<T>(pub T);

impl<T: Serialize> Serialize for Tagged<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&serde_json::to_string(&self.0).map_err(S::Error::custom)?)
    }
}

impl<'de, T: DeserializeOwned> Deserialize<'de> for Tagged<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        let mut json = serde_json::Deserializer::from_str(&text);

        let mut unknown = None;
        let payload = serde_ignored::deserialize(&mut json, |path| unknown = Some(path.to_string()));
        let payload = payload.and_then(|payload| json.end().map(|()| payload)).map_err(D::Error::custom)?;

        unknown.map_or(Ok(Self(payload)), |path| Err(D::Error::custom(format!("unknown field {path}"))))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{DrainOptions, DrainRequest, FeatureLevel, FormatError, Role, format};

    const PLAIN: &str = r#""cluster":"east","role":"Operator","over_ms":5"#;

    fn drain(options: DrainOptions) -> Tagged<DrainRequest> {
        Tagged(DrainRequest { cluster: "east".parse().unwrap(), role: Role::Operator, over_ms: 5, options })
    }

    fn read(json: &str) -> Result<Tagged<DrainRequest>, FormatError> {
        format::decode(&format::encode(FeatureLevel::TAGGED, json))
    }

    #[test]
    fn a_field_with_its_default_is_not_written_and_is_read_back() {
        let json = format!("{{{PLAIN}}}");
        let bytes = [&[0xff; 10][..], &[6, 48], json.as_bytes()].concat();

        assert_eq!(format::encode(FeatureLevel::TAGGED, &drain(DrainOptions::default())), bytes);
        assert_eq!(read(&json), Ok(drain(DrainOptions::default())));
    }

    #[test]
    fn a_payload_is_understood_completely_or_not_at_all() {
        let evacuation = format!(r#"{{{PLAIN},"options":{{"all":true}}}}"#);
        assert_eq!(read(&evacuation), Ok(drain(DrainOptions { all: true, for_ms: None })));

        for (case, json) in [
            ("an unknown field", format!(r#"{{{PLAIN},"later":true}}"#)),
            ("an unknown nested field", format!(r#"{{{PLAIN},"options":{{"all":true,"later":true}}}}"#)),
            ("a required field is missing", r#"{"cluster":"east","over_ms":5}"#.to_owned()),
            ("trailing text", format!("{{{PLAIN}}}1")),
        ] {
            assert_eq!(read(&json), Err(FormatError::Malformed), "{case}");
        }
    }
}
