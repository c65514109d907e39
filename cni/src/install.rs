//! Copies this program to the node, in a form that runs whatever C library the node has.
//!
//! A plugin that cannot start would keep every pod of the node from starting. So the loader and the libraries of the image
//! are copied with it, and the plugin itself is one `#!` line that names them.

use std::collections::BTreeSet;
use std::fs::{self, Permissions};
use std::io::Write as _;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

use anyhow::{Context as _, Result};

/// The plugin's file, and its `type`.
pub(crate) const PLUGIN: &str = "isthmus-cni";

/// Installs the plugin in `directory`, which the node knows as `on_node`. A call that runs meanwhile is not disturbed.
pub(crate) fn install(directory: &Path, on_node: &Path) -> Result<()> {
    let maps = fs::read_to_string("/proc/self/maps")?;
    let libraries = libraries(&maps);
    let loader = libraries.iter().filter_map(|path| path.file_name()?.to_str()).find(|name| name.starts_with("ld-"));
    let loader = loader.context("this program has no dynamic loader")?;
    let mut files = vec![(PLUGIN.as_ref(), fs::read("/proc/self/exe")?)];
    for path in &libraries {
        files.push((path.file_name().unwrap_or_default(), fs::read(path)?));
    }
    let digests: Vec<u8> = files.iter().flat_map(|(_, content)| identity::sha256(content)).collect();
    let build = format!("{PLUGIN}-{}", identity::hex(&identity::sha256(&digests)[..8]));
    fs::create_dir_all(directory.join(&build))?;
    let executable = || Permissions::from_mode(0o755);
    for (name, content) in &files {
        replace(&directory.join(&build).join(name), content, executable())?;
    }
    let before = fs::read_to_string(directory.join(PLUGIN)).unwrap_or_default();
    let home = on_node.join(&build);
    let line = format!("#!{} {}\n", home.join(loader).display(), home.join(PLUGIN).display());
    replace(&directory.join(PLUGIN), line.as_bytes(), executable())?;
    for entry in fs::read_dir(directory)?.flatten().filter(|entry| entry.path().is_dir()) {
        let name = entry.file_name().to_string_lossy().into_owned();
        if name.starts_with(&format!("{PLUGIN}-")) && name != build && !before.contains(&name) {
            fs::remove_dir_all(entry.path())?;
        }
    }
    Ok(())
}

/// Whether the plugin and the files that its line names are still there.
pub(crate) fn is_installed(directory: &Path) -> bool {
    let is_there = |path: &str| {
        let (build, file) = (Path::new(path).parent().and_then(Path::file_name), Path::new(path).file_name());
        build.zip(file).is_some_and(|(build, file)| directory.join(build).join(file).is_file())
    };
    fs::read_to_string(directory.join(PLUGIN))
        .is_ok_and(|line| line.starts_with("#!") && line.split_whitespace().all(is_there))
}

/// The shared objects among the mappings of a process.
fn libraries(maps: &str) -> BTreeSet<&Path> {
    let paths = maps.lines().filter_map(|line| line.split_whitespace().nth(5));
    paths.filter(|path| path.starts_with('/') && path.contains(".so.")).map(Path::new).collect()
}

/// Readers see the old file or the new one, also after a power cut.
pub(crate) fn replace(path: &Path, content: &[u8], permissions: Permissions) -> std::io::Result<()> {
    let temporary = path.with_added_extension("isthmus-new");
    let mut file = fs::File::create(&temporary)?;
    file.set_permissions(permissions)?;
    file.write_all(content)?;
    file.sync_all()?;
    // A file that is open for writing cannot be run.
    drop(file);
    fs::rename(temporary, path)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_copy_runs_on_its_own_libraries_and_replaces_older_builds() {
        let directory = tempfile::tempdir().unwrap();
        let path = |name: &str| directory.path().join(name);
        for name in ["isthmus-cni-older", "isthmus-cni-last", "others"] {
            fs::create_dir(path(name)).unwrap();
        }
        fs::write(path(PLUGIN), "#!/isthmus-cni-last/ld.so").unwrap();
        assert!(!is_installed(directory.path()));
        install(directory.path(), directory.path()).unwrap();
        assert!(is_installed(directory.path()));
        assert_eq!(
            ["isthmus-cni-older", "isthmus-cni-last", "others"].map(|it| path(it).exists()),
            [false, true, true]
        );

        // With this variable the loader lists what it would load.
        let output = std::process::Command::new(path(PLUGIN)).env("LD_TRACE_LOADED_OBJECTS", "1").output().unwrap();
        let loaded = String::from_utf8(output.stdout).unwrap();
        let mut files = loaded.lines().filter(|line| line.contains('/'));
        assert!(loaded.contains("libc.so") && files.all(|line| line.contains("/isthmus-cni-")), "{loaded}");
    }
}
