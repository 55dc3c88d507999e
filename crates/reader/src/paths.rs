//! The parts of a path, as it is written.

use syn::Path;
use syn::ext::IdentExt;

/// The last name of a path.
pub(crate) fn last_name(path: &Path) -> String {
    path.segments.last().map(|s| s.ident.unraw().to_string()).unwrap_or_default()
}

/// The path without its last segment, if it has several.
pub(crate) fn owner(path: &Path) -> Option<Path> {
    let count = path.segments.len().checked_sub(1).filter(|count| *count > 0)?;
    Some(Path {
        leading_colon: path.leading_colon,
        segments: path.segments.iter().take(count).cloned().collect(),
    })
}
