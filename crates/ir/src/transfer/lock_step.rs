//! The properties that a verdict lists as holding only in lock-step, each with the claim that would
//! make it transfer.
//!
//! Example: agreement on `decision` needs the irrevocability of `decision`.

use super::{Look, Reading, Transfer, flat};
use crate::adversary::with_written_properties;
use crate::typed::{Spec, Typed};
use heardof_model::ir::{Sort, SpecKind};

/// A property that need not hold of processes in different rounds.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct LockStepOnly {
    /// Its name.
    pub name: String,
    /// Why it does not transfer.
    pub reason: String,
    /// The claims with which it would, such as "`decision` is irrevocable". They may be false.
    pub missing: Vec<String>,
}

impl LockStepOnly {
    /// Those of an algorithm, in the order of its specification. Without properties, its invariants
    /// are its claims.
    pub fn all(typed: &Typed) -> Vec<LockStepOnly> {
        let written = with_written_properties(&typed.source).and_then(|it| Typed::new(&it).ok());
        let typed = written.as_ref().unwrap_or(typed);
        let has_property = typed.specs.iter().any(|spec| spec.kind == SpecKind::Property);
        let is_claim = |kind: &SpecKind| match kind {
            SpecKind::Invariant(_) => !has_property,
            other => *other == SpecKind::Property,
        };

        // The commands forward no outputs if that could break a claim.
        let reading = Reading::new(typed).without_forwarding();

        let mut all = vec![];
        for (text, transfer) in typed.transfers_in(&reading) {
            if let (true, Transfer::LockStep { reason }) = (is_claim(&text.kind), transfer) {
                let spec = typed.specs.iter().find(|spec| spec.name == text.name);
                let missing = spec.and_then(|spec| missing(&reading, spec)).unwrap_or_default();
                all.push(LockStepOnly { name: text.name.clone(), reason, missing });
            }
        }
        all
    }
}

/// Assumes that the fields of a property stay or grow, and returns these assumptions if they suffice.
fn missing(reading: &Reading<'_>, spec: &Spec) -> Option<Vec<String>> {
    let typed = reading.typed;
    if crate::adversary::about_histories(typed).contains(&spec.name) {
        return None;
    }

    let body = flat::flat(typed, &spec.function).ok()?;
    let mut read = vec![];
    reading.looks(&body, &mut |look| {
        if let Look::Field(field) = look {
            read.push(field.field);
        }
    });

    let mut assumed = reading.clone();
    let mut claims = vec![];
    for field in typed.source.fields.iter().filter(|field| read.contains(&field.name)) {
        let (known, claim) = match field.sort.as_btree().unwrap_or(&field.sort) {
            Sort::Option(_) => (&mut assumed.once, "is irrevocable"),
            Sort::Set(_) | Sort::Map(..) => (&mut assumed.growing, "only grows"),
            sort if sort.as_sequence().is_some() => (&mut assumed.growing, "only grows"),
            _ => return None,
        };
        if known.insert(field.name.into(), String::new()).is_none() {
            claims.push(format!("`{}` {claim}", field.name));
        }
    }
    assumed.transfer(spec).holds().then_some(claims)
}
