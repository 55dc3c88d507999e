//! Paths that name an item: a constant, a variant or a struct.

use super::names::{Constructor, Name, classify, constructor};
use super::types::ascribed;
use super::{HOLE, Lower, reject};
use crate::sexp::list;
use syn::spanned::Spanned;
use syn::{ExprPath, Path, QSelf};

impl Lower<'_> {
    /// A path that is no variable, as a value.
    pub(super) fn item_path(&mut self, e: &ExprPath) -> String {
        match classify(e) {
            Name::None => ascribed(&self.constructed("Option", &e.path), e.span(), list("variant", e.span(), ["None", "()"])),
            Name::Variant(name) => list("variant", e.span(), [name.as_str(), "()"]),
            Name::Struct(name) => list("struct", e.span(), [name.as_str(), "()"]),
            other => {
                let (message, help) = reject::path(&other);
                self.errors.add(e, message, help);
                HOLE.to_string()
            }
        }
    }

    /// The name of a struct or a variant in the IR: `Leader`, `Self`, `Faults::Value`, `Some`.
    pub(super) fn type_name(&mut self, qself: Option<&QSelf>, path: &Path) -> String {
        if let Some(qself) = qself {
            self.errors.add(&qself.ty, "a qualified path is outside the subset", "write the name of the type");
        }
        match constructor(path) {
            Constructor::Struct(name) => name,
            variant => {
                if matches!(&variant, Constructor::Variant(owner, _) if owner == "Self") {
                    self.errors.add(path, "a variant of `Self` is outside the subset", "write the name of the enum");
                }
                variant.variant().unwrap_or_default()
            }
        }
    }
}
