//! Names in the IR that no Rust source can spell. The operations of the table have such names, too.
//!
//! Example: `(field e Role::Leader.next)` is the field of a variant that `e` is known to have. It is
//! a place if `e` is one.

/// The name of [`Process::restart`](crate::Process::restart) among the helpers. The rounds of an
/// algorithm with the adversary's choices call it.
pub const RESTART: &str = "$process::restart";
/// The name of the helper that exists if an algorithm overrides `Linearizable::is_refusal`.
pub const REFUSES: &str = "$calls::refuses";

/// The last name of the variant or struct and the name of its field, if `name` is written
/// `Variant.field`.
pub fn variant_field(name: &str) -> Option<(&str, &str)> {
    let (path, field) = name.rsplit_once('.')?;
    Some((path.rsplit("::").next().unwrap_or(path), field))
}
