//! What the declaration of a struct or an enum says beyond its sort.

use crate::Sort;
use crate::object::{Claim, Implementation};
use std::collections::{BTreeMap, BTreeSet};

/// Facts about the user's types, by the name of the type.
#[derive(Clone, Debug, Default)]
pub struct Declarations {
    /// The fields that mention a type parameter, each with its type as written.
    pub generic_fields: BTreeMap<String, BTreeMap<String, String>>,
    /// The types and the operations that they define themselves.
    own_operations: BTreeSet<(String, String)>,
    /// The fields that the tools fill, by the names of the state and of the field.
    filled_fields: BTreeMap<(String, String), Filling>,
    /// The methods and the `default` of each type, by the names of the type and of the function.
    pub members: BTreeMap<(String, String), Vec<Member>>,
    /// Further structs and enums that the bodies of functions may use.
    pub local_types: Vec<Sort>,
    /// The compiled types that implement `Sequential`.
    pub objects: BTreeMap<String, Implementation>,
    /// The claims of those that have a `#[spec]`.
    pub claims: BTreeMap<String, Vec<Claim>>,
}

/// The mark of a field that the tools fill.
#[derive(Clone, Debug)]
pub enum Filling {
    /// `#[sent(..)]`, with the name of the round.
    Sent(String),
    /// `#[restarts]`
    Restarts,
}

/// The texts of the helpers that a method or `default` needs, then its own text. There are none if
/// the tools cannot read it.
#[derive(Clone, Debug)]
pub enum Member {
    /// They are asked for only if the algorithm may call it.
    Compiled(fn() -> Vec<String>),
    /// The reader has found them in a file.
    Read(Vec<String>),
}

impl Declarations {
    /// Records that the written type of `field` (in an enum: `Variant::field`) mentions a type
    /// parameter.
    pub fn generic_field(&mut self, of: &str, field: &str, written: &str) {
        self.generic_fields
            .entry(of.to_string())
            .or_default()
            .insert(field.to_string(), written.to_string());
    }

    /// Records a field of a state that is marked `#[sent(round)]`.
    pub fn history_field(&mut self, of: &str, field: &str, round: &str) {
        self.filled_fields.insert((of.into(), field.into()), Filling::Sent(round.into()));
    }

    /// Records a field of a state that is marked `#[restarts]`.
    pub fn counter_field(&mut self, of: &str, field: &str) {
        self.filled_fields.insert((of.into(), field.into()), Filling::Restarts);
    }

    /// These fields of a state, each with its mark.
    pub fn filled_fields(&self, of: &str) -> impl Iterator<Item = (&str, &Filling)> {
        let own = self.filled_fields.iter().filter(move |((state, _), _)| state == of);
        own.map(|((_, field), mark)| (field.as_str(), mark))
    }

    /// Records that a type has an inherent method of this name, or for `*` that it implements
    /// `Deref`.
    pub fn own_operation(&mut self, of: &str, operation: &str) {
        self.own_operations.insert((of.to_string(), operation.to_string()));
    }

    /// Records a method or the `default` of a compiled type. `texts` gives what
    /// [`Declarations::read_member`] takes.
    pub fn compiled_member(&mut self, of: &str, name: &str, texts: fn() -> Vec<String>) {
        self.members
            .entry((of.to_string(), name.to_string()))
            .or_default()
            .push(Member::Compiled(texts));
    }

    /// Records a method or the `default` of a type that was read: the texts of the helpers that it
    /// needs, then its own.
    pub fn read_member(&mut self, of: &str, name: &str, texts: Vec<String>) {
        self.members
            .entry((of.to_string(), name.to_string()))
            .or_default()
            .push(Member::Read(texts));
    }

    /// Records that a compiled type implements `Sequential`.
    pub fn object(&mut self, of: &str, implementation: Implementation) {
        self.objects.insert(of.into(), implementation);
    }

    /// Records the claims of a compiled object.
    pub fn object_claims(&mut self, of: &str, claims: Vec<Claim>) {
        self.claims.insert(of.into(), claims);
    }

    /// Whether the user's code defines `operation` for the type `of`.
    pub fn defines(&self, of: &str, operation: &str) -> bool {
        self.own_operations.contains(&(of.to_string(), operation.to_string()))
    }
}
