//! Settings as annotations of a pod, compatible with Istio's.

use std::collections::BTreeMap;

use crate::options::{Options, OptionsError, Setting};

const PREFIX: &str = "traffic.sidecar.istio.io/";
/// Istio's interception mode: `REDIRECT` or `TPROXY`.
const INTERCEPTION_MODE: &str = "sidecar.istio.io/interceptionMode";
const REROUTE: &str = "istio.io/reroute-virtual-interfaces";

/// Annotation → setting.
const KNOWN: [(&str, Setting); 10] = [
    ("traffic.sidecar.istio.io/includeOutboundIPRanges", Setting::IncludeOutboundIpRanges),
    ("traffic.sidecar.istio.io/excludeOutboundIPRanges", Setting::ExcludeOutboundIpRanges),
    ("traffic.sidecar.istio.io/includeInboundPorts", Setting::IncludeInboundPorts),
    ("traffic.sidecar.istio.io/excludeInboundPorts", Setting::ExcludeInboundPorts),
    ("traffic.sidecar.istio.io/includeOutboundPorts", Setting::IncludeOutboundPorts),
    ("traffic.sidecar.istio.io/excludeOutboundPorts", Setting::ExcludeOutboundPorts),
    ("traffic.sidecar.istio.io/excludeInterfaces", Setting::ExcludeInterfaces),
    ("traffic.sidecar.istio.io/kubevirtInterfaces", Setting::VirtualInterfaces),
    (REROUTE, Setting::VirtualInterfaces),
    ("isthmus.dev/capture-backend", Setting::Backend),
];

/// Why annotations are rejected.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum AnnotationError {
    /// A value is invalid.
    #[error(transparent)]
    Value(#[from] OptionsError),
    /// It looks like a setting of capture, but is unknown.
    #[error("{name} is not a known annotation\nhint: {hint}")]
    Unknown {
        /// The name of the unknown annotation.
        name: String,
        /// A hint that lists the known annotations.
        hint: String,
    },
    /// An interception mode that is not supported.
    #[error("{INTERCEPTION_MODE}: {mode:?} is not supported\nhint: remove the annotation, or use REDIRECT or TPROXY")]
    Mode {
        /// The requested mode.
        mode: String,
    },
    /// The file has neither format.
    #[error("{at}: {why}\nhint: use a YAML map of annotations, or the format of a downward API volume: name=\"value\"")]
    Shape {
        /// Which line or position.
        at: String,
        /// What is wrong with it.
        why: String,
    },
}

impl Options {
    /// Applies the annotations of a pod; those of other systems are ignored.
    pub fn annotate(&mut self, annotations: &BTreeMap<String, String>) -> Result<(), AnnotationError> {
        for (name, value) in annotations {
            match KNOWN.iter().find(|(known, _)| known == name) {
                Some((_, setting)) => self.set(*setting, name, value)?,
                None if name == INTERCEPTION_MODE => match value.as_str() {
                    // The sidecar does not read annotations, so rules that its configuration needs must stay.
                    "REDIRECT" => {}
                    "TPROXY" => self.client_addresses = true,
                    _ => return Err(AnnotationError::Mode { mode: value.clone() }),
                },
                None if name.starts_with(PREFIX) => {
                    let names: Vec<&str> = KNOWN.iter().filter_map(|(known, _)| known.strip_prefix(PREFIX)).collect();
                    let hint = format!("the supported annotations under {PREFIX} are {}", names.join(", "));
                    return Err(AnnotationError::Unknown { name: name.clone(), hint });
                }
                None => {}
            }
        }
        Ok(())
    }
}

/// Parses a YAML map, or the content of a downward API volume for `metadata.annotations`: a line `name="value"` for
/// each, with the value in Go's quotes.
pub fn read_annotations(text: &str) -> Result<BTreeMap<String, String>, AnnotationError> {
    let mut lines = text.lines().filter(|line| !line.trim().is_empty()).peekable();
    let downward = lines
        .peek()
        .and_then(|line| line.split_once('='))
        .is_some_and(|(name, value)| !name.contains([' ', ':', '#']) && value.starts_with('"') && value.ends_with('"'));
    if !downward {
        let shape = |error: serde_saphyr::Error| AnnotationError::Shape {
            at: "annotations".to_owned(),
            why: error.without_snippet().to_string(),
        };
        return serde_saphyr::from_str::<Option<BTreeMap<String, String>>>(text)
            .map(Option::unwrap_or_default)
            .map_err(shape);
    }
    let line = |(number, line): (usize, &str)| {
        let shape = |why: &str| AnnotationError::Shape { at: format!("line {}", number + 1), why: why.to_owned() };
        let Some((name, quoted)) = line.split_once('=') else { return Some(Err(shape("missing ="))) };
        match serde_json::from_str(quoted) {
            Ok(value) => Some(Ok((name.to_owned(), value))),
            Err(_) if is_capture_annotation(name) => Some(Err(shape("the value is not quoted"))),
            // Go has escapes that JSON has not (\x…). No setting needs them, but a pod has annotations of other systems.
            Err(_) => None,
        }
    };
    lines.enumerate().filter_map(line).collect()
}

/// Whether [`Options::annotate`] applies or rejects an annotation with this name.
pub fn is_capture_annotation(name: &str) -> bool {
    name.starts_with(PREFIX) || name == INTERCEPTION_MODE || KNOWN.iter().any(|(known, _)| *known == name)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::options::IncludeList;

    fn annotated(name: &str, value: &str) -> Result<Options, AnnotationError> {
        let mut options = Options::new(15001, 15006);
        options.annotate(&BTreeMap::from([(name.to_owned(), value.to_owned())])).map(|()| options)
    }

    #[test]
    fn annotations_are_read_as_istio_reads_them() {
        let ports = annotated("traffic.sidecar.istio.io/excludeInboundPorts", "8080, 9090").unwrap();
        assert_eq!(ports.exclude_inbound_ports, [8080, 9090].into());
        let none = annotated("traffic.sidecar.istio.io/includeInboundPorts", "").unwrap();
        assert_eq!(none.include_inbound_ports, IncludeList::Only([].into()));
        let all = annotated("traffic.sidecar.istio.io/includeOutboundIPRanges", "*").unwrap();
        assert_eq!(all.include_outbound_ranges, IncludeList::All);
        let ranges = annotated("traffic.sidecar.istio.io/includeOutboundIPRanges", "10.1.2.3/8,fd00::/8").unwrap();
        let expected = vec!["10.0.0.0/8".parse().unwrap(), "fd00::/8".parse().unwrap()];
        assert_eq!(ranges.include_outbound_ranges, IncludeList::Only(expected));
        assert!(annotated("prometheus.io/scrape", "anything").is_ok());
        assert!(!annotated(INTERCEPTION_MODE, "REDIRECT").unwrap().client_addresses);
        assert!(annotated(INTERCEPTION_MODE, "TPROXY").unwrap().client_addresses);
    }

    #[test]
    fn invalid_settings_are_refused_by_name_with_a_hint() {
        let cases = [
            ("traffic.sidecar.istio.io/excludeOutboundPorts", "22,ssh", "\"ssh\" is not a valid port"),
            ("traffic.sidecar.istio.io/excludeOutboundPorts", "0", "\"0\" is not a valid port"),
            ("traffic.sidecar.istio.io/excludeOutboundPorts", "70000", "\"70000\" is not a valid port"),
            ("traffic.sidecar.istio.io/excludeOutboundPorts", "*", "\"*\" is not a valid port"),
            ("traffic.sidecar.istio.io/excludeOutboundIPRanges", "10.0.0.1", "\"10.0.0.1\" is not a valid network"),
            ("traffic.sidecar.istio.io/excludeOutboundIPRanges", "*", "\"*\" is not a valid network"),
            ("traffic.sidecar.istio.io/excludeInterfaces", "eth0\" accept; #", "is not a valid interface"),
            ("traffic.sidecar.istio.io/kubevirtInterfaces", "averyveryverylongname", "is not a valid interface"),
            ("traffic.sidecar.istio.io/excludeOutboundPort", "22", "excludeOutboundPorts"),
            (INTERCEPTION_MODE, "NONE", "\"NONE\" is not supported"),
        ];
        for (name, value, expected) in cases {
            let error = annotated(name, value).unwrap_err().to_string();
            let complete = error.contains(expected) && error.starts_with(name) && error.contains("hint: ");
            assert!(complete, "{error}");
        }
    }

    #[test]
    fn files_are_yaml_or_of_a_downward_api_volume() {
        let name = "traffic.sidecar.istio.io/excludeOutboundPorts";
        let expected = BTreeMap::from([(name.to_owned(), "22".to_owned())]);
        for text in [format!("{name}: \"22\"\n"), format!("{name}=\"22\"\n"), format!("{{\"{name}\": \"22\"}}")] {
            assert_eq!(read_annotations(&text), Ok(expected.clone()), "{text}");
        }
        assert_eq!(read_annotations(""), Ok(BTreeMap::new()));
        let of_others = format!("bell=\"\\a\"\n{name}=\"22\"\n");
        assert_eq!(read_annotations(&of_others), Ok(expected));
        assert!(read_annotations(&format!("{name}=\"\\a\"")).is_err());
        assert!(read_annotations("- 1").is_err() && read_annotations("a=\"1\"\nb").is_err());
    }
}
