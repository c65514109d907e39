//! Modules in a dependency cycle can only be understood together. `tests/repository/cycles.txt` lists the cycles that are left; a
//! new one fails the test, and so does a listed file that is in no cycle any more, so that the list only gets shorter.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use syn::visit::{self, Visit};
use syn::{Attribute, Item, UseTree};

/// The files in the list. This number may only fall.
const FILES_MAX: usize = 11;

/// A name for a path, brought into a module by `use`.
#[derive(Debug, Clone)]
struct Import {
    name: String,
    path: Vec<String>,
}

#[derive(Debug, Default)]
struct Module {
    file: PathBuf,
    parent: Option<usize>,
    children: BTreeMap<String, usize>,
    items: BTreeSet<String>,
    imports: Vec<Import>,
    globs: Vec<Vec<String>>,
    /// Every path that the code of the module mentions.
    mentions: BTreeSet<Vec<String>>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Target {
    Module(usize),
    /// Something that the module defines.
    Item(usize),
}

/// The modules of one crate; the first one is its root.
#[derive(Debug, Default)]
struct Crate {
    modules: Vec<Module>,
}

/// Collects the paths of one module's code. Items that only tests see do not count.
#[derive(Default)]
struct Mentions(BTreeSet<Vec<String>>);

impl<'ast> Visit<'ast> for Mentions {
    fn visit_item(&mut self, item: &'ast Item) {
        if !is_for_tests(attributes(item)) && !matches!(item, Item::Mod(_) | Item::Use(_)) {
            visit::visit_item(self, item);
        }
    }

    fn visit_path(&mut self, path: &'ast syn::Path) {
        self.0.insert(path.segments.iter().map(|segment| segment.ident.to_string()).collect());
        visit::visit_path(self, path);
    }
}

fn attributes(item: &Item) -> &[Attribute] {
    match item {
        Item::Const(item) => &item.attrs,
        Item::Enum(item) => &item.attrs,
        Item::Fn(item) => &item.attrs,
        Item::Impl(item) => &item.attrs,
        Item::Macro(item) => &item.attrs,
        Item::Mod(item) => &item.attrs,
        Item::Static(item) => &item.attrs,
        Item::Struct(item) => &item.attrs,
        Item::Trait(item) => &item.attrs,
        Item::Type(item) => &item.attrs,
        Item::Use(item) => &item.attrs,
        _ => &[],
    }
}

fn is_for_tests(attributes: &[Attribute]) -> bool {
    let is_test = |tokens: String| tokens.split(|c: char| !c.is_alphanumeric()).any(|word| word == "test");
    attributes.iter().any(|attribute| {
        attribute.path().is_ident("cfg")
            && attribute.meta.require_list().is_ok_and(|list| is_test(list.tokens.to_string()))
    })
}

fn name(item: &Item) -> Option<String> {
    Some(match item {
        Item::Const(item) => item.ident.to_string(),
        Item::Enum(item) => item.ident.to_string(),
        Item::Fn(item) => item.sig.ident.to_string(),
        Item::Macro(item) => item.ident.as_ref()?.to_string(),
        Item::Static(item) => item.ident.to_string(),
        Item::Struct(item) => item.ident.to_string(),
        Item::Trait(item) => item.ident.to_string(),
        Item::Type(item) => item.ident.to_string(),
        _ => return None,
    })
}

impl Crate {
    fn read(root: &Path) -> Self {
        let mut this = Self::default();
        let directory = root.parent().expect("a directory").to_owned();
        this.add(root, &directory, None);
        this
    }

    /// Adds the module in `file`, whose children's files are in `directory`.
    fn add(&mut self, file: &Path, directory: &Path, parent: Option<usize>) -> usize {
        let text = std::fs::read_to_string(file).unwrap_or_else(|error| panic!("{}: {error}", file.display()));
        let parsed = syn::parse_file(&text).unwrap_or_else(|error| panic!("{}: {error}", file.display()));
        self.add_items(&parsed.items, file, directory, parent)
    }

    fn add_items(&mut self, items: &[Item], file: &Path, directory: &Path, parent: Option<usize>) -> usize {
        let this = self.modules.len();
        let mut mentions = Mentions::default();
        items.iter().for_each(|item| mentions.visit_item(item));
        let file_of_module = file.to_owned();
        let mentions = mentions.0;
        self.modules.push(Module { file: file_of_module, parent, mentions, ..Module::default() });
        for item in items.iter().filter(|item| !is_for_tests(attributes(item))) {
            self.modules[this].items.extend(name(item));
            match item {
                Item::Use(item) => self.import(this, &item.tree, &mut Vec::new()),
                Item::Mod(module) => {
                    let name = module.ident.to_string();
                    let below = directory.join(&name);
                    let child = match &module.content {
                        Some((_, items)) => self.add_items(items, file, &below, Some(this)),
                        None => self.add(&directory.join(format!("{name}.rs")), &below, Some(this)),
                    };
                    self.modules[this].children.insert(name, child);
                }
                _ => {}
            }
        }
        this
    }

    fn import(&mut self, module: usize, tree: &UseTree, before: &mut Vec<String>) {
        let import = |name: String, mut path: Vec<String>, last: String| {
            if last != "self" {
                path.push(last);
            }
            Import { name, path }
        };
        match tree {
            UseTree::Path(path) => {
                before.push(path.ident.to_string());
                self.import(module, &path.tree, before);
                before.pop();
            }
            UseTree::Name(name) => {
                let last = name.ident.to_string();
                let known_as = if last == "self" { before.last().cloned().unwrap_or_default() } else { last.clone() };
                self.modules[module].imports.push(import(known_as, before.clone(), last));
            }
            UseTree::Rename(rename) => {
                let imported = import(rename.rename.to_string(), before.clone(), rename.ident.to_string());
                self.modules[module].imports.push(imported);
            }
            UseTree::Glob(_) => self.modules[module].globs.push(before.clone()),
            UseTree::Group(group) => group.items.iter().for_each(|tree| self.import(module, tree, before)),
        }
    }

    /// Resolves a path that is written in `module`; `None` for what other crates define.
    fn resolve(&self, module: usize, path: &[String], depth: usize) -> Option<Target> {
        let (first, rest) = path.split_first()?;
        let start = match first.as_str() {
            "crate" => Target::Module(0),
            "self" => Target::Module(module),
            "super" => Target::Module(self.modules[module].parent?),
            "Self" => return None,
            name => self.member(module, name, depth)?,
        };
        rest.iter().try_fold(start, |at, name| match at {
            Target::Module(within) if name == "super" => self.modules[within].parent.map(Target::Module),
            Target::Module(within) => self.member(within, name, depth),
            Target::Item(_) => Some(at),
        })
    }

    /// What a name means in a module: its own, or imported.
    fn member(&self, module: usize, name: &str, depth: usize) -> Option<Target> {
        let within = &self.modules[module];
        if let Some(child) = within.children.get(name) {
            return Some(Target::Module(*child));
        }
        if within.items.contains(name) {
            return Some(Target::Item(module));
        }
        if depth > 8 {
            return None;
        }
        let imported = within.imports.iter().find(|import| import.name == name && import.path != [name]);
        if let Some(import) = imported {
            return self.resolve(module, &import.path, depth + 1);
        }
        within.globs.iter().find_map(|glob| match self.resolve(module, glob, depth + 1)? {
            Target::Module(other) if other != module => self.member(other, name, depth + 1),
            _ => None,
        })
    }

    /// The files that each file depends on.
    fn arrows(&self) -> BTreeMap<&Path, BTreeSet<&Path>> {
        let mut arrows: BTreeMap<&Path, BTreeSet<&Path>> = BTreeMap::new();
        for (index, module) in self.modules.iter().enumerate() {
            let needed = arrows.entry(&module.file).or_default();
            for path in &module.mentions {
                if let Some(Target::Item(other)) = self.resolve(index, path, 0) {
                    needed.insert(&self.modules[other].file);
                }
            }
            needed.remove(module.file.as_path());
        }
        arrows
    }
}

fn reachable<'a>(arrows: &BTreeMap<&'a Path, BTreeSet<&'a Path>>, from: &'a Path) -> BTreeSet<&'a Path> {
    let mut seen = BTreeSet::new();
    let mut next = vec![from];
    while let Some(file) = next.pop() {
        next.extend(arrows[file].iter().filter(|file| seen.insert(**file)));
    }
    seen
}

/// Files that depend on each other, each cycle once.
fn cycles(arrows: &BTreeMap<&Path, BTreeSet<&Path>>) -> BTreeSet<BTreeSet<PathBuf>> {
    let reach: BTreeMap<&Path, BTreeSet<&Path>> = arrows.keys().map(|file| (*file, reachable(arrows, file))).collect();
    let of = |file: &Path| {
        let back = reach[file].iter().filter(|other| reach[*other].contains(file));
        back.map(|other| other.to_path_buf()).collect::<BTreeSet<_>>()
    };
    reach.keys().map(|file| of(file)).filter(|cycle| cycle.len() > 1).collect()
}

#[test]
fn no_new_cycle_among_modules() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).parent().expect("the workspace").to_owned();
    let mut found = BTreeSet::new();
    for member in members(&root) {
        for cycle in cycles(&Crate::read(&member).arrows()) {
            let name = |file: &PathBuf| file.strip_prefix(&root).expect("below the workspace").display().to_string();
            found.insert(cycle.iter().map(name).collect::<Vec<_>>().join(" "));
        }
    }
    let list = root.join("multicluster-tests/tests/repository/cycles.txt");
    let files = found.iter().flat_map(|cycle| cycle.split(' ')).count();
    assert!(
        files <= FILES_MAX,
        "{files} files are in cycles: {found:#?}\nhint: move what both sides need into a new module"
    );
    let listed = std::fs::read_to_string(&list).expect("the list");
    let is_listed = |cycle: &String| listed.lines().any(|line| cycle.split(' ').all(|file| line.contains(file)));
    if std::env::var_os("ISTHMUS_WRITE_CYCLES").is_some() && found.iter().all(is_listed) {
        std::fs::write(&list, found.iter().map(|cycle| format!("{cycle}\n")).collect::<String>()).expect("written");
    }
    let text = std::fs::read_to_string(&list).expect("the list");
    let known: BTreeSet<String> = text.lines().map(str::to_owned).collect();
    let new: Vec<_> = found.difference(&known).collect();
    let gone: Vec<_> = known.difference(&found).collect();
    assert!(
        new.is_empty() && gone.is_empty(),
        "cycles that are not in {}: {new:#?}\nand no longer there: {gone:#?}\nhint: move what both sides need into a \
         module of its own; where a cycle got smaller, ISTHMUS_WRITE_CYCLES=1 writes the list anew",
        list.display()
    );
}

#[test]
fn the_modules_of_the_proxy_the_gateway_and_the_compiler_use_only_lower_ones() {
    let layers: [(&str, &[&str]); 3] = [
        (
            "crates/proxy/src",
            &[
                "overload",
                "io",
                "directory",
                "http2",
                "hbone",
                "error",
                "tls",
                "http",
                "udp",
                "records",
                "transport",
                "calls",
                "policy",
                "upgrade",
                "request",
                "inbound",
                "outbound",
            ],
        ),
        ("gateway/src", &["records", "tunnel", "paths", "flows", "edge", "startup"]),
        ("crates/config/src", &["inventory", "resolve", "compile", "incremental", "analyze"]),
    ];
    for (directory, order) in layers {
        let source = crate::sources::root().join(directory);
        // Modules that are not listed have the shared types, and come first.
        let layer = |file: &Path| order.iter().position(|name| file.with_extension("").starts_with(source.join(name)));
        for (file, needed) in Crate::read(&source.join("lib.rs")).arrows() {
            let higher: Vec<_> = needed.iter().filter(|other| layer(other) > layer(file)).collect();
            assert!(higher.is_empty(), "{} uses {higher:?}\nhint: move the shared part down", file.display());
        }
    }
}

/// The library root of every member of the workspace.
fn members(root: &Path) -> Vec<PathBuf> {
    let metadata = fleet::executable::cargo()
        .args(["metadata", "--format-version", "1", "--no-deps", "--manifest-path"])
        .arg(root.join("Cargo.toml"))
        .output()
        .expect("cargo metadata runs");
    let metadata: serde_json::Value = serde_json::from_slice(&metadata.stdout).expect("JSON");
    let packages = metadata["packages"].as_array().expect("packages").iter();
    let targets = packages.flat_map(|package| package["targets"].as_array().expect("targets"));
    let libraries = targets.filter(|target| target["kind"][0] == "lib");
    libraries.map(|target| PathBuf::from(target["src_path"].as_str().expect("a path"))).collect()
}
