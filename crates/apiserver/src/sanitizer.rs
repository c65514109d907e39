//! Replaces with `null` what the API server stores and our parsers reject. Pure, and independent of where chunks end.
//!
//! Whoever may write an object can put both of these into its `managedFields`, also for Kubernetes' own kinds:
//! * values that are nested more deeply than `serde_json` reads;
//! * a `time` in a year that `jiff` cannot represent.

/// Below the 128 levels of `serde_json`, and far beyond any field of a kind that we read.
const MAX_DEPTH: usize = 100;
/// Longer strings are none of the keys that matter here.
const MAX_KEY: usize = 16;

/// The position in a stream of JSON texts.
#[derive(Debug, Default)]
pub(crate) struct Sanitizer {
    depth: usize,
    in_string: bool,
    is_escaped: bool,
    /// The start of the last string, with its opening quote.
    last: Vec<u8>,
    /// The depth of the entries of `managedFields`, while inside of it.
    entries_at: Option<usize>,
    /// A time follows, or is being collected in `last`.
    in_time: bool,
}

impl Sanitizer {
    /// The next chunk as it may be parsed.
    pub(crate) fn feed(&mut self, chunk: &[u8]) -> Vec<u8> {
        let mut output = Vec::with_capacity(chunk.len());
        for &byte in chunk {
            if self.in_string { self.string(byte, &mut output) } else { self.structure(byte, &mut output) }
        }
        output
    }

    fn string(&mut self, byte: u8, output: &mut Vec<u8>) {
        self.in_string = self.is_escaped || byte != b'"';
        self.is_escaped = !self.is_escaped && byte == b'\\';
        if self.last.len() < MAX_KEY || (self.in_time && self.last.len() < 4 * MAX_KEY) {
            self.last.push(byte);
        }
        if !self.in_time {
            self.put(byte, output);
        } else if !self.in_string {
            self.in_time = false;
            let is_usual = matches!(self.last[..], [b'"', b'1' | b'2', _, _, _, b'-', .., b'"']);
            output.extend_from_slice(if is_usual { &self.last } else { b"null" });
        }
    }

    fn structure(&mut self, byte: u8, output: &mut Vec<u8>) {
        match byte {
            b'"' => {
                self.in_string = true;
                self.last.clear();
                self.last.push(byte);
                if self.in_time {
                    return;
                }
            }
            b':' => self.in_time = self.entries_at == Some(self.depth) && self.last == b"\"time\"",
            b'{' | b'[' => {
                self.in_time = false;
                self.depth += 1;
                if byte == b'[' && self.entries_at.is_none() && self.last == b"\"managedFields\"" {
                    self.entries_at = Some(self.depth + 1).filter(|depth| *depth <= MAX_DEPTH);
                }
                if self.depth == MAX_DEPTH + 1 {
                    output.extend_from_slice(b"null");
                }
            }
            b'}' | b']' => {
                self.put(byte, output);
                self.entries_at = self.entries_at.filter(|entries| self.depth >= *entries);
                (self.depth, self.in_time) = (self.depth.saturating_sub(1), false);
                return;
            }
            b',' => self.in_time = false,
            _ => {}
        }
        self.put(byte, output);
    }

    fn put(&self, byte: u8, output: &mut Vec<u8>) {
        if self.depth <= MAX_DEPTH {
            output.push(byte);
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    /// The result must not depend on the size of the chunks.
    fn sanitized(text: &str) -> String {
        let in_chunks = |size: usize| {
            let mut sanitizer = Sanitizer::default();
            String::from_utf8(text.as_bytes().chunks(size).flat_map(|it| sanitizer.feed(it)).collect()).unwrap()
        };
        assert!([1, 2, 7].into_iter().all(|size| in_chunks(size) == in_chunks(text.len())));
        in_chunks(text.len())
    }

    fn with_time(time: Value) -> Value {
        json!({"metadata": {"managedFields": [{"time": time, "fieldsV1": {"time": "x"}}, {"manager": "time"}]}, "time": "y"})
    }

    #[test]
    fn usual_objects_stay_as_they_are() {
        let odd = json!({"a": "\\\"[{é", "managedFields": "x", "b": [{"time": "x"}], "c": "[".repeat(500)});
        for object in [with_time(json!("2026-12-26T18:32:26Z")), with_time(Value::Null), odd] {
            for text in [format!("{object}\n{object}\n"), format!("{object:#}")] {
                assert_eq!(sanitized(&text), text);
            }
        }
    }

    #[test]
    fn a_time_in_a_far_year_is_dropped() {
        for time in ["9999-12-31T23:59:59Z", "10000-01-01T22:59:59Z", "-0001-12-31T01:00:00Z", &"2026-".repeat(99)] {
            assert_eq!(sanitized(&with_time(json!(time)).to_string()), with_time(Value::Null).to_string());
        }
    }

    #[test]
    fn what_follows_a_deep_value_can_be_read() {
        let deep = format!("{}\"]}}\"{}", "{\"a\":[".repeat(5000), "]}".repeat(5000));
        let list: Value = serde_json::from_str(&sanitized(&format!("[{deep},\"next\"]"))).unwrap();
        assert_eq!((list[0]["a"][0].is_object(), &list[1]), (true, &json!("next")));
    }
}
