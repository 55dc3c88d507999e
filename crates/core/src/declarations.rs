//! What the declaration of a struct or an enum says beyond its sort.

use std::collections::{BTreeMap, BTreeSet};

/// Facts about the user's types, by the name of the type.
#[derive(Clone, Debug, Default)]
pub struct Declarations {
    /// The fields that mention a type parameter, each with its type as written.
    pub(crate) generic_fields: BTreeMap<String, BTreeMap<String, String>>,
    /// The types and the operations that they define themselves.
    own_operations: BTreeSet<(String, String)>,
}

impl Declarations {
    /// Records that the written type of `field` (in an enum: `Variant::field`) mentions a type parameter.
    pub fn generic_field(&mut self, of: &str, field: &str, written: &str) {
        self.generic_fields.entry(of.to_string()).or_default().insert(field.to_string(), written.to_string());
    }

    /// Records that a type has an inherent method of this name, or for `*` that it implements `Deref`.
    pub fn own_operation(&mut self, of: &str, operation: &str) {
        self.own_operations.insert((of.to_string(), operation.to_string()));
    }

    pub(crate) fn defines(&self, of: &str, operation: &str) -> bool {
        self.own_operations.contains(&(of.to_string(), operation.to_string()))
    }
}
