//! Evaluates the expressions and access log formats of telemetry settings for one request or connection.

mod evaluate;
mod render;
mod value;

pub use render::{write_json_entry, write_text_entry};
pub use value::{AttributeValue, Attributes};

#[cfg(test)]
mod tests;
