//! The attributes that leave code as it is, such as `#[inline]`.

use syn::Attribute;

/// Whether the attribute cannot change what an item means: documentation, lints, and hints for the
/// compiler and its tools.
pub fn is_inert(attr: &Attribute) -> bool {
    const BUILT_IN: [&str; 12] = [
        "doc",
        "allow",
        "warn",
        "deny",
        "forbid",
        "expect",
        "inline",
        "must_use",
        "deprecated",
        "cold",
        "track_caller",
        "automatically_derived",
    ];
    const TOOLS: [&str; 4] = ["rustfmt", "clippy", "diagnostic", "rust_analyzer"];
    let segments = &attr.path().segments;
    let known: &[&str] = if segments.len() == 1 { &BUILT_IN } else { &TOOLS };
    segments.first().is_some_and(|first| known.iter().any(|name| first.ident == name))
}
