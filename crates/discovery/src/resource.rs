//! Reads one resource into a view, whatever its kind.

use std::collections::BTreeMap;
use std::str::FromStr;
use std::sync::Arc;

use api::wire::WireError;
use imbl::OrdMap;
use prost::Message;

/// Why a resource is rejected. The text goes into a nack.
#[derive(Debug, Clone, PartialEq, thiserror::Error)]
pub(crate) enum ResourceError {
    #[error("unexpected resource type {0:?} for this response")]
    WrongType(String),
    #[error("cannot decode the resource: {0}")]
    Decode(prost::DecodeError),
    #[error("invalid resource: {0}")]
    Wire(WireError),
    #[error("invalid resource name: {0}")]
    Name(String),
    #[error("the name in the envelope differs from the name in the body, {0:?}")]
    NameMismatch(String),
    #[error("the update contains only endpoints, for a configuration that this proxy does not have")]
    OtherConfiguration,
    #[error("the update contains only changed routes, for a version that this proxy does not have")]
    OtherRoutes,
}

/// The parts of a resource that are not in effect because its reader does not know them.
pub(crate) type NotUnderstood = Vec<String>;

/// The field of a view that holds the resources of one kind.
pub(crate) trait ViewField<T> {
    /// Adds or replaces a resource; `None` removes it.
    fn set(&mut self, name: &str, value: Option<T>) -> Result<(), ResourceError>;
}

impl<T> ViewField<T> for Option<Arc<T>> {
    fn set(&mut self, _name: &str, value: Option<T>) -> Result<(), ResourceError> {
        *self = value.map(Arc::new);
        Ok(())
    }
}

macro_rules! map_field {
    ($map:ident) => {
        impl<K: FromStr<Err: ToString> + Ord + Clone, T> ViewField<T> for $map<K, Arc<T>> {
            fn set(&mut self, name: &str, value: Option<T>) -> Result<(), ResourceError> {
                let key = name.parse().map_err(|error: K::Err| ResourceError::Name(error.to_string()))?;
                match value {
                    Some(value) => self.insert(key, Arc::new(value)),
                    None => self.remove(&key),
                };
                Ok(())
            }
        }
    };
}

map_field!(BTreeMap);
map_field!(OrdMap);

/// Converts a resource and puts it into its field. An error changes nothing.
pub(crate) fn put<M: Message + Default, T: for<'a> TryFrom<&'a M, Error: Into<WireError>>>(
    field: &mut impl ViewField<T>,
    name: &str,
    bytes: &[u8],
    name_of: fn(&M) -> String,
    not_understood: Option<fn(&T) -> &NotUnderstood>,
) -> Result<NotUnderstood, ResourceError> {
    let (message, mut unknown) = decode::<M>(bytes)?;
    if name_of(&message) != name {
        return Err(ResourceError::NameMismatch(name_of(&message)));
    }
    let value = T::try_from(&message).map_err(|error| ResourceError::Wire(error.into()))?;
    unknown.extend(not_understood.into_iter().flat_map(|of| of(&value)).cloned());
    field.set(name, Some(value))?;
    Ok(unknown)
}

/// Decodes a message. Protobuf drops fields that it does not know; the length shows that there were some.
pub(crate) fn decode<M: Message + Default>(bytes: &[u8]) -> Result<(M, NotUnderstood), ResourceError> {
    let message = M::decode(bytes).map_err(ResourceError::Decode)?;
    let unknown = (message.encoded_len() < bytes.len()).then(|| "fields of the message".to_owned());
    Ok((message, unknown.into_iter().collect()))
}

/// Changes a part of an encoded message, and encodes it again; `None` if it has no such part.
pub(crate) type Edit<P> = fn(&[u8], &mut dyn FnMut(&mut P)) -> Option<Vec<u8>>;

/// The [`Edit`] of the part that `find` finds.
pub(crate) fn edit<M: Message + Default, P>(
    bytes: &[u8],
    change: &mut dyn FnMut(&mut P),
    find: fn(&mut M) -> Option<&mut P>,
) -> Option<Vec<u8>> {
    let mut message = M::decode(bytes).ok()?;
    change(find(&mut message)?);
    Some(message.encode_to_vec())
}
