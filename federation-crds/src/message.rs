//! Macros that declare the structs and enumerations of kinds, so that all of them are read and written in the same way.

/// Whether a value is the default, so that the field can be omitted.
pub(crate) fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// Structs with public fields in camel case. With `kube(…)` after its documentation, a struct is the `spec` of a kind.
///
/// As in protobuf's JSON, an absent field has its type's default, and a default is not serialized. A field that is
/// marked `required` must be present. A field that is marked `defaulted` may be absent, but is always serialized.
macro_rules! message {
    ($($(#[$meta:meta])+ $(kube($($kube:tt)+))? struct $name:ident { $($fields:tt)* })+) => {$(
        message!(@fields [
            #[derive(schemars::JsonSchema, Debug, Clone, PartialEq, Default, serde::Serialize, serde::Deserialize)]
            $(
                #[derive(kube::CustomResource)]
                #[kube(namespaced, status = "crate::istio::IstioStatus", derive = "PartialEq", $($kube)+)]
            )?
            $(#[$meta])+
            #[serde(rename_all = "camelCase")]
            pub struct $name
        ] [] $($fields)*);
    )+};
    // Each of these rules moves one field to the list of finished fields.
    (@fields $head:tt [$($done:tt)*] $(#[$meta:meta])* required $field:ident: $type:ty, $($rest:tt)*) => {
        message!(@fields $head [$($done)* $(#[$meta])* pub $field: $type,] $($rest)*);
    };
    (@fields $head:tt [$($done:tt)*] $(#[$meta:meta])* defaulted $field:ident: $type:ty, $($rest:tt)*) => {
        message!(@fields $head [$($done)* $(#[$meta])* #[serde(default)] pub $field: $type,] $($rest)*);
    };
    (@fields $head:tt [$($done:tt)*] $(#[$meta:meta])* $field:ident: $type:ty, $($rest:tt)*) => {
        message!(@fields $head [
            $($done)*
            $(#[$meta])*
            #[serde(default, skip_serializing_if = "crate::message::is_default")]
            pub $field: $type,
        ] $($rest)*);
    };
    (@fields [$($head:tt)+] [$($done:tt)*]) => {
        $($head)+ { $($done)* }
    };
}

/// Enumerations whose first variant is the default.
macro_rules! words {
    ($($(#[doc = $doc:literal])+ enum $name:ident { $first:ident = $first_word:literal $(, $variant:ident = $word:literal)* $(,)? })+) => {$(
        $(#[doc = $doc])+
        #[derive(Debug, Clone, Copy, PartialEq, Eq, Default, serde::Serialize, serde::Deserialize, schemars::JsonSchema)]
        pub enum $name {
            #[default]
            #[serde(rename = $first_word)]
            $first,
            $(#[serde(rename = $word)] $variant,)*
        }
    )+};
}

pub(crate) use message;
pub(crate) use words;
