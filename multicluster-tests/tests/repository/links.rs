//! Links between Markdown files, the manual's table of contents, and paths of pages in code.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd};
use regex::Regex;

use crate::sources::{files, root};

/// Pages that the hints, help and packages of the previous release name.
const RELEASED_PATHS: [&str; 2] = ["config/support.md", "config/virtual-service.md"];

/// What links need to know about a Markdown file.
#[derive(Default)]
struct Page {
    anchors: BTreeSet<String>,
    /// Targets of links and images, without those on the web.
    targets: Vec<String>,
}

impl Page {
    fn parse(text: &str) -> Self {
        let (mut page, mut heading) = (Self::default(), None::<String>);
        for event in Parser::new_ext(text, Options::ENABLE_TABLES) {
            match event {
                Event::Start(Tag::Heading { .. }) => heading = Some(String::new()),
                Event::End(TagEnd::Heading(_)) => page.add_anchor(&heading.take().expect("a heading that has started")),
                Event::Text(text) | Event::Code(text) => heading.iter_mut().for_each(|it| it.push_str(&text)),
                Event::Start(Tag::Link { dest_url, .. } | Tag::Image { dest_url, .. }) if !dest_url.contains("://") => {
                    page.targets.push(dest_url.into_string());
                }
                _ => {}
            }
        }
        page
    }

    /// GitHub and mdBook derive an anchor in the same way, and number repeated ones.
    fn add_anchor(&mut self, heading: &str) {
        let kept = heading.chars().filter(|letter| letter.is_alphanumeric() || " -_".contains(*letter));
        let anchor = kept.collect::<String>().to_lowercase().replace(' ', "-");
        let mut candidates = std::iter::once(anchor.clone()).chain((1..).map(|number| format!("{anchor}-{number}")));
        let free = candidates.find(|candidate| !self.anchors.contains(candidate)).expect("an unused anchor");
        self.anchors.insert(free);
    }
}

fn pages() -> BTreeMap<PathBuf, Page> {
    files(&["md"]).into_iter().map(|(path, text)| (path, Page::parse(&text))).collect()
}

/// The file that a link on page `from` leads to, or why it is broken.
fn resolve(pages: &BTreeMap<PathBuf, Page>, from: &Path, target: &str) -> Result<PathBuf, &'static str> {
    let (file, anchor) = target.split_once('#').unwrap_or((target, ""));
    let file = if file.is_empty() { from.to_owned() } else { from.with_file_name(file) };
    let file = file.canonicalize().map_err(|_| "no such file")?;
    let has_anchor = anchor.is_empty() || pages.get(&file).is_some_and(|page| page.anchors.contains(anchor));
    if has_anchor { Ok(file) } else { Err("no such heading") }
}

#[test]
fn every_link_leads_to_a_file_and_a_heading() {
    let (pages, docs) = (pages(), root().join("docs"));
    let mut broken = Vec::new();
    for (path, page) in &pages {
        for target in &page.targets {
            let problem = match resolve(&pages, path, target) {
                Err(problem) => problem,
                Ok(file) if path.starts_with(&docs) && !(file.starts_with(&docs) && file.is_file()) => {
                    "the built manual has only the files in docs/"
                }
                Ok(_) => continue,
            };
            broken.push(format!("{}: {target}: {problem}", path.display()));
        }
    }
    assert!(pages.len() > 50 && broken.is_empty(), "{}", broken.join("\n"));
}

#[test]
fn the_table_of_contents_lists_every_page() {
    let (pages, docs) = (pages(), root().join("docs"));
    let mut known: BTreeSet<_> = pages[&docs.join("SUMMARY.md")].targets.iter().map(|it| docs.join(it)).collect();
    known.insert(docs.join("SUMMARY.md"));
    let missing: Vec<_> = pages.keys().filter(|path| path.starts_with(&docs) && !known.contains(*path)).collect();
    assert!(missing.is_empty(), "not in docs/SUMMARY.md: {missing:#?}");
}

#[test]
fn pages_that_code_or_released_versions_name_exist() {
    let pages = pages();
    let mention = Regex::new(r"\bdocs/[a-z/-]+\.md(#[a-z0-9-]+)?").unwrap();
    let mut named: Vec<_> = RELEASED_PATHS.map(|page| (root(), format!("docs/{page}"))).into();
    for (path, text) in files(&["rs", "sh", "toml", "yaml", "proto", "py"]) {
        named.extend(mention.find_iter(&text).map(|found| (path.clone(), found.as_str().to_owned())));
    }
    named.retain(|(_, page)| resolve(&pages, &root().join("README.md"), page).is_err());
    assert!(named.is_empty(), "{named:#?}");
}

#[test]
fn anchors_follow_the_headings() {
    let page =
        Page::parse("# The hub's `CA`\n\n## Limits\n\n```sh\n# comment\n```\n\n## Limits\n\n[a](b.md#c) <https://d.e>");
    assert_eq!(Vec::from_iter(&page.anchors), ["limits", "limits-1", "the-hubs-ca"]);
    assert_eq!(page.targets, ["b.md#c"]);
}
