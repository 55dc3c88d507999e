//! Paths that name an item: a constant, a variant or a struct.

use super::imports::candidates;
use super::names::{Constructor, DURATION, Name, classify, constant, constructor, segments};
use super::standard::integer_constant;
use super::types::{INTEGERS, OTHER_NUMBERS, ascribed, single};
use super::{HOLE, Lower, reject};
use crate::sexp::list;
use syn::spanned::Spanned;
use syn::{ExprPath, Path, QSelf};

impl Lower<'_> {
    /// A path that is no variable, as a value.
    pub(super) fn item_path(&mut self, e: &ExprPath) -> String {
        if let Some(value) = self.local_constant(e).or_else(|| self.constant(e)) {
            return value;
        }
        match classify(e) {
            Name::None => ascribed(
                &self.constructed("Option", &e.path),
                e.span(),
                list("variant", e.span(), ["None", "()"]),
            ),
            Name::Variant(name) => list("variant", e.span(), [name.as_str(), "()"]),
            Name::Struct(name) => list("struct", e.span(), [&self.globbed(&e.path, name), "()"]),
            other => {
                let (message, help) = reject::path(&other);
                self.errors.add(e, message, help);
                HOLE.to_string()
            }
        }
    }

    /// The value of `LIMIT`, `Node::TIMEOUT`, `Self::TIMEOUT` or `u64::MAX`.
    fn constant(&mut self, e: &ExprPath) -> Option<String> {
        let (names, at) = (segments(&e.path), e.span());
        let is_users = match (classify(e), names.as_slice()) {
            (Name::Constant(_), [integer, name]) if INTEGERS.contains(&integer.as_str()) => {
                return integer_constant(integer, name, at);
            }
            (Name::Own(name), _) => constant(&name) && self.owner.is_some(),
            (Name::Constant(_), [.., owner, _]) if owner == DURATION => self.is_users(owner),
            (Name::Constant(_), [first, ..]) if first == "std" || first == "core" => false,
            (Name::Constant(_), [.., owner, _]) => {
                self.is_users(owner) && !OTHER_NUMBERS.contains(&owner.as_str())
            }
            (name, _) => matches!(name, Name::Constant(_)),
        };
        is_users.then(|| list("call", at, [self.helper(&e.path)]))
    }

    /// The text of `name`, which ends `path`. A glob in the function may have imported it.
    pub(super) fn globbed(&self, path: &Path, name: String) -> String {
        if single(path).is_some() { candidates(&self.globs, &name) } else { name }
    }

    /// The name of a struct or a variant in the IR: `Leader`, `Self`, `Faults::Value`, `Some`.
    pub(super) fn type_name(&mut self, qself: Option<&QSelf>, path: &Path) -> String {
        if let Some(qself) = qself {
            self.errors.add(
                &qself.ty,
                "a qualified path is outside the subset",
                "write the name of the type",
            );
        }
        match constructor(path) {
            Constructor::Struct(name) => self.globbed(path, name),
            variant => {
                if matches!(&variant, Constructor::Variant(owner, _) if owner == "Self") {
                    self.errors.add(
                        path,
                        "a variant of `Self` is outside the subset",
                        "write the name of the enum",
                    );
                }
                variant.variant().unwrap_or_default()
            }
        }
    }
}
