//! Writes OTLP messages straight into a batch. Generated types would allocate each key and value first.

use std::time::Duration;

use prost::encoding::{encode_varint, encoded_len_varint};

const VARINT: u8 = 0;
const FIXED_64: u8 = 1;
const LENGTH_DELIMITED: u8 = 2;

/// Appends the fields of a protobuf message to a buffer. Field numbers must be below 16.
pub(crate) struct Message<'a>(pub(crate) &'a mut Vec<u8>);

impl Message<'_> {
    /// A field of type `bytes` or `string`, or an encoded message.
    pub(crate) fn bytes(&mut self, field: u8, value: &[u8]) {
        self.header(field, value.len());
        self.0.extend_from_slice(value);
    }

    /// An integer or an enum.
    pub(crate) fn number(&mut self, field: u8, value: u64) {
        self.0.push(field << 3 | VARINT);
        encode_varint(value, self.0);
    }

    /// A time since the Unix epoch, as nanoseconds in a `fixed64`.
    pub(crate) fn time(&mut self, field: u8, time: Duration) {
        self.0.push(field << 3 | FIXED_64);
        self.0.extend_from_slice(&u64::try_from(time.as_nanos()).unwrap_or(u64::MAX).to_le_bytes());
    }

    /// A message whose fields `write` appends.
    pub(crate) fn nested(&mut self, field: u8, write: impl FnOnce(&mut Self)) {
        let start = self.0.len();
        write(self);
        // The length is known only now, and moves to the front.
        let end = self.0.len();
        self.header(field, end - start);
        let header = self.0.len() - end;
        self.0[start..].rotate_right(header);
    }

    /// A `KeyValue` with a string.
    pub(crate) fn text_attribute(&mut self, field: u8, name: &str, value: &str) {
        let any_value = field_len(value.len());
        self.header(field, field_len(name.len()) + field_len(any_value));
        self.bytes(1, name.as_bytes());
        self.header(2, any_value);
        self.bytes(1, value.as_bytes());
    }

    /// A `KeyValue` with an integer.
    pub(crate) fn number_attribute(&mut self, field: u8, name: &str, value: u64) {
        self.nested(field, |pair| {
            pair.bytes(1, name.as_bytes());
            pair.nested(2, |any_value| any_value.number(3, value));
        });
    }

    /// The beginning of a field whose `length` bytes follow.
    pub(super) fn header(&mut self, field: u8, length: usize) {
        let key = field << 3 | LENGTH_DELIMITED;
        match u8::try_from(length) {
            Ok(short @ ..0x80) => self.0.extend_from_slice(&[key, short]),
            _ => {
                self.0.push(key);
                encode_varint(length as u64, self.0);
            }
        }
    }
}

/// The size of a field with `length` bytes of content.
pub(super) fn field_len(length: usize) -> usize {
    1 + encoded_len_varint(length as u64) + length
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[derive(Clone, PartialEq, prost::Message)]
    struct AnyValue {
        #[prost(string, optional, tag = "1")]
        text: Option<String>,
        #[prost(uint64, optional, tag = "3")]
        number: Option<u64>,
    }

    #[derive(Clone, PartialEq, prost::Message)]
    struct KeyValue {
        #[prost(string, tag = "1")]
        key: String,
        #[prost(message, optional, tag = "2")]
        value: Option<AnyValue>,
    }

    #[derive(Clone, PartialEq, prost::Message)]
    struct Event {
        #[prost(fixed64, required, tag = "1")]
        time: u64,
        #[prost(message, repeated, tag = "3")]
        attributes: Vec<KeyValue>,
    }

    proptest! {
        #[test]
        fn the_bytes_are_those_that_prost_writes(key in ".{1,150}", text in ".{0,150}", number: u64, time: u64) {
            let mut written = Vec::new();
            Message(&mut written).nested(11, |event| {
                event.time(1, Duration::from_nanos(time));
                event.text_attribute(3, &key, &text);
                event.number_attribute(3, &key, number);
            });
            let values = [AnyValue { text: Some(text), number: None }, AnyValue { text: None, number: Some(number) }];
            let attributes = values.map(|value| KeyValue { key: key.clone(), value: Some(value) }).into();
            let mut expected = Vec::new();
            prost::encoding::message::encode(11, &Event { time, attributes }, &mut expected);
            prop_assert_eq!(written, expected);
        }
    }
}
