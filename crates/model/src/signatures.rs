//! What signatures mean: which messages a faulty process can make.
//!
//! `heardof::signatures` is written in the language, so every tool sees three structs and their
//! helpers. They are recognised by fields with a reserved prefix. The key in a state is the set of
//! statements that its process has signed, and only grows (`ir/typed/keys.rs`).
//!
//! Worked example: with n = 4 and p3 faulty, a quorum is three. If p0 and p1 have signed v, then p3
//! can send `Signed(p0, v)`, `Signed(p3, w)` and `Certificate(v)`, but neither `Signed(p2, v)` nor
//! `Certificate(w)`.

mod library;

use crate::context::is_quorum;
use crate::datum::{Datum, Sort};
use crate::{Pid, Set};
use std::cell::RefCell;
use std::collections::BTreeSet;

/// The file that has the source of `heardof::signatures` as the body of a macro.
pub const LIBRARY: &str = include_str!("signatures/library.rs");

/// The functions of the library. Only they may name the fields of its types.
const FUNCTIONS: [&str; 8] = [
    "SigningKey::new",
    "SigningKey::sign",
    "SigningKey::signed",
    "SigningKey::has_signed",
    "Signed::signer",
    "Signed::value",
    "Certificate::of",
    "Certificate::value",
];

/// Whether the function of this name is one of the library's, in an algorithm with these types.
pub fn is_library<'a>(function: &str, types: impl IntoIterator<Item = &'a Sort>) -> bool {
    let owner = function.split_once("::").map(|(owner, _)| owner);
    let is_owner = |sort: &Sort| {
        sort.is_of_signatures() && matches!(sort, Sort::Struct(name, _) if Some(*name) == owner)
    };
    FUNCTIONS.contains(&function) && types.into_iter().any(|sort| sort.any(&is_owner))
}

impl Sort {
    /// The sort of the statement, if it is a `Signed`.
    pub fn as_signed(&self) -> Option<&Sort> {
        let Sort::Struct("Signed", fields) = self else { return None };
        if let [("signer", Sort::Pid), ("heardof_value", statement)] = fields.as_slice() {
            Some(statement)
        } else {
            None
        }
    }

    /// The sort of the statement, if it is a `Certificate`.
    pub fn as_certificate(&self) -> Option<&Sort> {
        let Sort::Struct("Certificate", fields) = self else { return None };
        if let [("heardof_value", statement)] = fields.as_slice() { Some(statement) } else { None }
    }

    /// The sort of the statements, if it is a `SigningKey`.
    pub fn as_signing_key(&self) -> Option<&Sort> {
        let Sort::Struct("SigningKey", fields) = self else { return None };
        if let [("heardof_signed", Sort::Set(statement))] = fields.as_slice() {
            Some(statement)
        } else {
            None
        }
    }

    /// Whether it is one of these three.
    pub fn is_of_signatures(&self) -> bool {
        self.as_signed().or(self.as_certificate()).or(self.as_signing_key()).is_some()
    }

    /// The sorts of the statements of all these three inside.
    pub fn statements(&self) -> Vec<Sort> {
        let found = RefCell::new(vec![]);
        self.any(&|part| {
            found.borrow_mut().extend(
                part.as_signed().or(part.as_certificate()).or(part.as_signing_key()).cloned(),
            );
            false
        });
        found.into_inner()
    }

    /// The sort of the statements inside. An algorithm has only one.
    pub fn statement(&self) -> Option<Sort> {
        self.statements().pop()
    }

    /// Whether it has one of these three inside.
    pub fn has_signatures(&self) -> bool {
        self.any(&Sort::is_of_signatures)
    }
}

/// What a `Signed` or a `Certificate` claims.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Claim<'a> {
    /// This process has signed the statement.
    Signed(Pid, &'a Datum),
    /// A quorum has signed the statement.
    Certified(&'a Datum),
}

impl<'a> Claim<'a> {
    /// The claims of a value in the order of its encoding, also those inside statements and keys.
    pub fn all_in(value: &'a Datum) -> Vec<Claim<'a>> {
        let mut claims = vec![];
        Claim::collect(value, &mut claims);
        claims
    }

    /// The statement.
    pub fn statement(self) -> &'a Datum {
        let (Claim::Signed(_, statement) | Claim::Certified(statement)) = self;
        statement
    }

    fn collect(value: &'a Datum, claims: &mut Vec<Claim<'a>>) {
        match value {
            Datum::Struct("Signed", ["signer", "heardof_value"], parts)
                if let [Datum::Pid(signer), statement] = parts.as_slice() =>
            {
                claims.push(Claim::Signed(*signer, statement));
            }
            Datum::Struct("Certificate", ["heardof_value"], parts) => {
                claims.extend(parts.iter().map(Claim::Certified))
            }
            _ => {}
        }
        match value {
            Datum::Tuple(parts) | Datum::Struct(_, _, parts) | Datum::Variant(_, _, _, parts) => {
                parts.iter().for_each(|part| Claim::collect(part, claims));
            }
            Datum::Option(inner) => inner.iter().for_each(|inner| Claim::collect(inner, claims)),
            Datum::Set(elements) => {
                elements.iter().for_each(|element| Claim::collect(element, claims))
            }
            Datum::Map(entries) => entries
                .iter()
                .flat_map(|(key, value)| [key, value])
                .for_each(|part| Claim::collect(part, claims)),
            Datum::Unit
            | Datum::Bool(_)
            | Datum::Nat(_)
            | Datum::Int(_)
            | Datum::Text(_)
            | Datum::Pid(_)
            | Datum::Phase(_) => {}
        }
    }
}

/// The position of the key among the fields of a state. An algorithm has at most one key, because a
/// generic type has one instance.
pub fn key_field(state: &Sort) -> Option<usize> {
    let Sort::Struct(_, fields) = state else { return None };
    fields.iter().position(|(_, sort)| sort.as_signing_key().is_some())
}

/// The signatures that the adversary has before a round: all of the faulty processes, and every one
/// that a correct process has made.
#[derive(Clone, Copy, Debug)]
pub struct Knowledge<'a> {
    key: Option<usize>,
    states: &'a [Datum],
    faulty: &'a Set<Pid>,
    f: usize,
}

impl<'a> Knowledge<'a> {
    /// `states` has one entry for each process; those of the `faulty` ones are not read. `f` is the
    /// bound of the fault model.
    pub fn new(state: &Sort, states: &'a [Datum], faulty: &'a Set<Pid>, f: usize) -> Self {
        Knowledge { key: key_field(state), states, faulty, f }
    }

    /// The statements that the correct process `p` has signed.
    pub fn signed_by(&self, p: Pid) -> Option<&'a BTreeSet<Datum>> {
        let Datum::Struct(_, _, fields) = self.states.get(p.index())? else { return None };
        let Datum::Struct(_, _, key) = fields.get(self.key?)? else { return None };
        if let Datum::Set(statements) = key.first()? { Some(statements) } else { None }
    }

    /// Whether the adversary can support the claim.
    pub fn supports(&self, claim: Claim<'_>) -> bool {
        let has = |p: &Pid| {
            self.faulty.contains(p)
                || self.signed_by(*p).is_some_and(|signed| signed.contains(claim.statement()))
        };
        match claim {
            Claim::Signed(signer, _) => has(&signer),
            Claim::Certified(_) => is_quorum(
                Pid::all(self.states.len()).filter(has).count(),
                self.states.len(),
                self.f,
            ),
        }
    }

    /// Whether a faulty process can send this message of the sort `sort`.
    pub fn admits(&self, sort: &Sort, message: &Datum) -> bool {
        !sort.has_signatures()
            || Claim::all_in(message).into_iter().all(|claim| self.supports(claim))
    }
}
