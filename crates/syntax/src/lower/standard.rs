//! Functions and constants of the standard library that are written as paths.
//!
//! | source | text |
//! |---|---|
//! | `Tag::default()` | `(ascribe "Tag" (call $default))` |
//! | `u64::from(k)` | `(ascribe "u64" (method $cast k))` |
//! | `usize::max(a, b)`, `std::cmp::max(a, b)` | `(method max a b)` |
//! | `u8::MAX` | `(ascribe "u8" 255)` |

use super::names::{DURATION, Standard, segments};
use super::types::{ANY, BYTE_OR_BOOL, INTEGERS, ascribed};
use super::{HOLE, Lower, builtins};
use crate::sexp::list;
use proc_macro2::Span;
use syn::spanned::Spanned;
use syn::{ExprCall, ExprPath};

/// The value of `integer::name`.
pub(super) fn integer_constant(integer: &str, name: &str, at: Span) -> Option<String> {
    let bits: u32 = if integer == "usize" {
        64
    } else {
        INTEGERS.contains(&integer).then(|| integer[1..].parse().ok())??
    };
    let is_signed = integer.starts_with('i');
    let max = (u64::MAX >> (64 - bits + u32::from(is_signed))).to_string();
    let typed = |value: &str| ascribed(integer, at, value.to_string());
    match name {
        "MAX" => Some(typed(&max)),
        "MIN" if is_signed => {
            Some(list("op", at, ["-", &list("op", at, ["-", &typed("0"), &max]), "1"]))
        }
        "MIN" => Some(typed("0")),
        "BITS" => Some(ascribed("u32", at, bits.to_string())),
        _ => None,
    }
}

impl Lower<'_> {
    /// The call `e` of a function of the standard library.
    pub(super) fn standard_call(
        &mut self,
        e: &ExprCall,
        path: &ExprPath,
        function: Standard,
    ) -> String {
        let (at, args) = (e.func.span(), e.args.iter().collect::<Vec<_>>());
        let text = match (function, args.as_slice()) {
            (Standard::Default, []) => {
                return ascribed(&self.defaulted(path), at, list("call", at, ["$default"]));
            }
            (Standard::OfInteger(integer, name), [from]) if name == "from" => {
                // Only `u8` converts from a single integer type, which rustc therefore infers.
                let from = ascribed(
                    if integer == "u8" { BYTE_OR_BOOL } else { ANY },
                    at,
                    self.value(from),
                );
                ascribed(&integer, at, list("method", at, ["$cast".to_string(), from]))
            }
            (Standard::OfInteger(integer, name), [receiver, rest @ ..])
                if builtins::method(&name).is_some() =>
            {
                let receiver = ascribed(&integer, at, self.value(receiver));
                list(
                    "method",
                    at,
                    [name, receiver].into_iter().chain(rest.iter().map(|arg| self.value(arg))),
                )
            }
            (Standard::Function(name @ ("cmp::min" | "cmp::max")), [a, b]) => list(
                "method",
                at,
                [name.trim_start_matches("cmp::"), &self.value(a), &self.value(b)],
            ),
            _ => {
                let message = format!(
                    "`{}` with these arguments is outside the subset",
                    segments(&path.path).join("::")
                );
                self.errors.add(
                    &e.func,
                    message,
                    "write a method, such as `a.max(b)`, a cast with `as`, or a `#[pure] fn`",
                );
                HOLE.to_string()
            }
        };
        if self.instantiated(&path.path) != ANY {
            self.errors.add(
                &path.path,
                "type arguments of this function are outside the subset",
                "write the type on a `let`",
            );
        }
        text
    }

    /// The type in `T::default` or `<T>::default`.
    fn defaulted(&mut self, path: &ExprPath) -> String {
        if let Some(qself) = &path.qself {
            return self.written(&qself.ty);
        }
        let owner = self.owner_of(&path.path);
        let Some(last) = owner.segments.last() else { return ANY.to_string() };
        let name = self.name(&last.ident);
        if name == "Default" || self.type_parameters.contains(&name) {
            ANY.to_string()
        } else if name == DURATION {
            // The name alone would stand for a type of the user.
            self.written(&syn::parse_quote!(#owner))
        } else {
            self.container(&owner).unwrap_or(name)
        }
    }
}
