//! Reads items and their doc comments from source files.

use std::collections::BTreeMap;

use syn::{Attribute, Expr, ExprLit, GenericArgument, Item, ItemStruct, Lit, LitStr, PathArguments, PathSegment, Type};

use crate::sources::root;

/// The items of a file, whose path begins at the root of the workspace.
pub(crate) fn items(file: &str) -> Vec<Item> {
    let text = std::fs::read_to_string(root().join(file)).unwrap_or_else(|error| panic!("{file}: {error}"));
    syn::parse_file(&text).unwrap_or_else(|error| panic!("{file}: {error}")).items
}

/// The structs among some items, by name.
pub(crate) fn structs(items: &[Item]) -> BTreeMap<String, ItemStruct> {
    let structs = items.iter().filter_map(|item| match item {
        Item::Struct(item) => Some((item.ident.to_string(), item.clone())),
        _ => None,
    });
    structs.collect()
}

/// A doc comment as the content of a cell of a table.
pub(crate) fn doc(attributes: &[Attribute]) -> String {
    let lines = attributes.iter().filter(|attribute| attribute.path().is_ident("doc"));
    let text = lines.filter_map(|line| text(&line.meta.require_name_value().ok()?.value)).collect::<Vec<_>>().join(" ");
    let words = text.split_whitespace().collect::<Vec<_>>().join(" ");
    words.trim_end_matches('.').replace('|', "\\|")
}

/// The value of a literal text.
pub(crate) fn text(expression: &Expr) -> Option<String> {
    match expression {
        Expr::Lit(ExprLit { lit: Lit::Str(text), .. }) => Some(text.value()),
        _ => None,
    }
}

/// The options in `#[serde(…)]`; those without a value have an empty one.
pub(crate) fn serde_options(attributes: &[Attribute]) -> BTreeMap<String, String> {
    let mut options = BTreeMap::new();
    for attribute in attributes.iter().filter(|attribute| attribute.path().is_ident("serde")) {
        let read = attribute.parse_nested_meta(|option| {
            let value = option.value().and_then(|value| value.parse::<LitStr>()).map(|text| text.value());
            options.extend(option.path.get_ident().map(|name| (name.to_string(), value.unwrap_or_default())));
            Ok(())
        });
        read.expect("options of serde");
    }
    options
}

/// The name of a type without its path, and its generic arguments.
pub(crate) fn name_of(wanted: &Type) -> (String, Vec<&Type>) {
    match wanted {
        Type::Reference(reference) => name_of(&reference.elem),
        Type::Path(path) => path.path.segments.last().map(name_of_segment).unwrap_or_default(),
        _ => Default::default(),
    }
}

fn name_of_segment(segment: &PathSegment) -> (String, Vec<&Type>) {
    let arguments = match &segment.arguments {
        PathArguments::AngleBracketed(arguments) => arguments.args.iter().collect(),
        _ => Vec::new(),
    };
    let types = arguments.into_iter().filter_map(|argument| match argument {
        GenericArgument::Type(wanted) => Some(wanted),
        _ => None,
    });
    (segment.ident.to_string(), types.collect())
}
