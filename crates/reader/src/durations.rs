//! The functions and constants of std's `Duration`. The text calls them like the user's own.
//!
//! Example: `(call Duration::from_secs 1)` becomes `(call time::Duration::from_secs 1)`.

use crate::paths::{last_name, owner};
use crate::world::World;
use heardof_core::typed::{TIME, duration_function};
use heardof_syntax::lower::{Lowered, visible_path};
use syn::Path;

/// Whether `path` names a member of that type.
pub(crate) fn is_member(world: &World<'_>, module: usize, path: &Path) -> bool {
    let is_it = |ty: Path| world.built_in_name(module, &ty).is_some_and(|name| name == "Duration");
    owner(path).is_some_and(is_it)
}

/// Whether the subset has this member.
pub(crate) fn is_known(path: &Path) -> bool {
    duration_function(&format!("Duration::{}", last_name(path))).is_some()
}

/// The name of a member in the text, such as `Duration::ZERO`.
fn text_name(path: &Path) -> String {
    format!("{}::{}", owner(path).as_ref().map(last_name).unwrap_or_default(), last_name(path))
}

/// The members that a function names: those of std's `Duration`, and the others.
fn members(world: &World<'_>, module: usize, function: &Lowered) -> (Vec<Path>, Vec<Path>) {
    function.helpers.iter().map(visible_path).partition(|path| is_member(world, module, path))
}

/// `text`, which is that of `function`, with the names of the rows of these members.
pub(crate) fn qualified(
    world: &World<'_>,
    module: usize,
    function: &Lowered,
    mut text: String,
) -> String {
    for path in members(world, module, function).0 {
        let row = format!("{TIME}Duration::{}", last_name(&path));
        for end in [' ', ')'] {
            text = text.replace(&format!(" {}{end}", text_name(&path)), &format!(" {row}{end}"));
        }
    }
    text
}

/// Reports the members that the subset lacks, and those that the text confuses with the user's.
pub(crate) fn check(world: &World<'_>, module: usize, function: &Lowered) {
    let (standard, own) = members(world, module, function);
    for path in &standard {
        if !is_known(path) {
            let name = text_name(path);
            let help = "write `ZERO`, `MAX`, `new`, or a constructor from integers such as \
                        `from_millis`; call a method as `d.as_secs()`";
            world.report(module, path, format!("`{name}` is outside the subset"), help);
        } else if own.iter().any(|other| text_name(other) == text_name(path)) {
            let message = "the tools cannot distinguish your `Duration` from that of std";
            world.report(module, path, message, "give yours another name");
        }
    }
}
