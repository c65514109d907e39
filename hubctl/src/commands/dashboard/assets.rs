//! The files of the page. They are built in `hubctl/console` and committed, so that cargo needs no Node.

use hyper::body::Bytes;

/// For front-end development: a directory whose files replace the embedded ones.
const ENV_DIRECTORY: &str = "ISTHMUS_CONSOLE_DIR";

const FILES: [(&str, &str, &[u8]); 5] = [
    ("index.html", "text/html; charset=utf-8", include_bytes!("../../../console/dist/index.html")),
    ("app.js", "text/javascript; charset=utf-8", include_bytes!("../../../console/dist/app.js")),
    ("vendor.js", "text/javascript; charset=utf-8", include_bytes!("../../../console/dist/vendor.js")),
    ("app.css", "text/css; charset=utf-8", include_bytes!("../../../console/dist/app.css")),
    ("icon.svg", "image/svg+xml", include_bytes!("../../../console/dist/icon.svg")),
];

/// The media type and content at a path.
pub(super) fn find(path: &str) -> Option<(&'static str, Bytes)> {
    let wanted = if path == "/" { "index.html" } else { path.strip_prefix('/')? };
    let (name, media_type, embedded) = FILES.into_iter().find(|(name, ..)| *name == wanted)?;
    let content = match std::env::var_os(ENV_DIRECTORY) {
        Some(directory) => std::fs::read(std::path::Path::new(&directory).join(name)).ok()?.into(),
        None => Bytes::from_static(embedded),
    };
    Some((media_type, content))
}

#[cfg(test)]
mod tests {
    #[test]
    fn every_built_file_is_served() {
        for entry in std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/console/dist")).unwrap() {
            let path = format!("/{}", entry.unwrap().file_name().display());
            assert!(super::find(&path).is_some(), "{path}");
        }
        assert!(super::find("/../package.json").is_none());
    }
}
