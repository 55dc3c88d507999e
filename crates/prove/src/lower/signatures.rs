//! Signatures cannot be forged: what a faulty process sends, and what a correct one holds, has been
//! signed.
//!
//! ```text
//! signed(p, t)          = faulty(p) ∨ t ∈ key(p)
//! Signed { signer, t }:   signed(signer, t)
//! Certificate { t }:      2·|{ p | signed(p, t) }| > n + f
//! ```
//!
//! Both are assumed of each part of a forged message that is heard, with the keys before the round.
//! That is the definition of the adversary. They are also assumed of each part of the state of a
//! correct process. That holds in every run, because a typed program creates such values only by
//! signing and by counting signatures, and never removes a statement from a key.
//!
//! Where the assumption has no formula, it is left out, and a counterexample then shows nothing.

use super::sources::{Carrier, Source};
use super::substitute::{for_all, member};
use super::symbols::Symbols;
use super::value::{Faults, Fit, Value, is_place};
use super::world::{Fact, World};
use crate::origin::Origin;
use crate::term::{Sort, Term, Terms, Var};
use heardof_core::Sort as Data;
use heardof_core::signatures::key_field;

/// What a condition misses if the assumption has no formula.
pub(super) const NAME: &str = "signatures";

impl World<'_> {
    /// That correct processes hold only valid signatures and certificates in a field of a copy of
    /// the state. Each field has its own formula, so that an instance counts the signers of one
    /// certificate only.
    pub(super) fn valid_field(&mut self, copy: usize, field: usize) -> Fit<Term> {
        let sort = &self.algorithm.source.fields[field].sort;
        if !sort.any(&is_evidence) {
            return Ok(self.terms.bool(true));
        }
        let source = Source::Signatures(Carrier::State { copy, field });
        if let Some(translated) = self.sources.translated.get(&source) {
            return Ok(translated.formulas[0]);
        }
        let variable = self.terms.variable("i", Sort::Process);
        let i = self.terms.var(variable);
        let state = self.state_at(copy, i).map_err(|trouble| trouble.what)?;
        let valid = self.is_valid(copy, sort, state.field(field)?)?;
        let body = self.correct(i).map_or(valid, |correct| self.terms.implies(correct, valid));
        let formula = self.terms.forall(&[variable], body);
        self.sources.note(source, &[formula], []);
        Ok(formula)
    }

    /// Adds the fact that the messages `forged`, of a round that starts at copy `step`, contain
    /// only valid signatures and certificates.
    pub(super) fn restrict_forged(&mut self, round: usize, step: usize, forged: &Symbols) {
        if !self.algorithm.rounds[round].message.any(&is_evidence) {
            return;
        }
        let mut leaves = vec![];
        forged.leaves(&mut leaves);
        match self.valid_forgeries(round, step, forged) {
            Ok(formula) => {
                self.sources.note(
                    Source::Signatures(Carrier::Forged { round, step }),
                    &[formula],
                    [],
                );
                let label = Origin::Axiom("unforgeable").to_string();
                self.facts.extend(leaves.into_iter().map(|about| Fact {
                    about,
                    label: label.clone(),
                    formula,
                }));
            }
            Err(_) => self.corruption.unrestricted.extend(leaves),
        }
    }

    /// No message of the sort may be valid, so only those that are heard are restricted.
    fn valid_forgeries(&mut self, round: usize, step: usize, forged: &Symbols) -> Fit<Term> {
        let variables = ["i", "j"].map(|name| self.terms.variable(name, Sort::Process));
        let [receiver, sender] = variables.map(|variable| self.terms.var(variable));
        let message = forged.at(&mut self.terms, &[sender, receiver]);
        let valid = self.is_valid(step, &self.algorithm.rounds[round].message, &message)?;
        let heard = self.heard(step, receiver).map_err(|trouble| trouble.what)?;
        let conditions = [self.terms.member(sender, heard), self.is_faulty(sender)];
        let received = self.terms.and(conditions);
        let body = self.terms.implies(received, valid);
        Ok(self.terms.forall(&variables, body))
    }

    /// Whether all signatures and certificates in a value are valid, by the keys in a copy of the
    /// state.
    fn is_valid(&mut self, copy: usize, sort: &Data, value: &Value) -> Fit<Term> {
        if !sort.any(&is_evidence) {
            return Ok(self.terms.bool(true));
        }
        let mut conjuncts = vec![];
        if sort.as_signed().is_some() {
            let Value::Scalar(signer) = value.field(0)? else {
                return Err(value.is_not("a signature"));
            };
            conjuncts.push(self.has_signed(copy, *signer, value.field(1)?)?);
        } else if sort.as_certificate().is_some() {
            conjuncts.push(self.is_certified(copy, value.field(0)?)?);
        }
        for Part { variables, present, sort, value } in parts(&mut self.terms, sort, value)? {
            let valid = self.is_valid(copy, sort, &value)?;
            let body = self.terms.implies(present, valid);
            conjuncts.push(for_all(&mut self.terms, &variables, body));
        }
        Ok(self.terms.and(conjuncts))
    }

    fn is_certified(&mut self, copy: usize, statement: &Value) -> Fit<Term> {
        let variable = self.terms.variable("signer", Sort::Process);
        let signer = self.terms.var(variable);
        let signed = self.has_signed(copy, signer, statement)?;
        let terms = &mut self.terms;
        let signers = terms.comprehension(variable, signed);
        let count = terms.card(signers);
        let (twice, n) = (terms.times(2, count), terms.n());
        let threshold = if let Faults::Byzantine(f) = self.faults { terms.add([n, f]) } else { n };
        Ok(terms.lt(threshold, twice))
    }

    /// Whether a process is faulty or has the statement in its key.
    fn has_signed(&mut self, copy: usize, process: Term, statement: &Value) -> Fit<Term> {
        let faulty = self.is_faulty(process);
        let Some(key) = key_field(&self.algorithm.source.state) else { return Ok(faulty) };
        let state = self.state_at(copy, process).map_err(|trouble| trouble.what)?;
        let signed = contains(self, state.field(key)?.field(0)?, statement)?;
        Ok(self.terms.or([faulty, signed]))
    }

    fn is_faulty(&mut self, process: Term) -> Term {
        let correct = self.correct(process).unwrap_or_else(|| self.terms.bool(true));
        self.terms.not(correct)
    }
}

/// A direct part of a value, for each valuation of the variables that satisfies `present`.
struct Part<'s> {
    variables: Vec<Var>,
    present: Term,
    sort: &'s Data,
    value: Value,
}

/// The direct parts of a value that symbols describe.
fn parts<'s>(terms: &mut Terms, sort: &'s Data, value: &Value) -> Fit<Vec<Part<'s>>> {
    let always = terms.bool(true);
    let part = |present, sort, value: &Value| Part {
        variables: vec![],
        present,
        sort,
        value: value.clone(),
    };
    Ok(match (sort, value) {
        (Data::Option(sort), Value::Option { some, value }) => {
            value.iter().map(|value| part(*some, sort, value)).collect()
        }
        (Data::Tuple(sorts), Value::Tuple(items)) => {
            sorts.iter().zip(items).map(|(sort, item)| part(always, sort, item)).collect()
        }
        (Data::Struct(_, sorts), Value::Struct(_, fields)) => sorts
            .iter()
            .zip(fields)
            .map(|((_, sort), (_, field))| part(always, sort, field))
            .collect(),
        (Data::Enum(_, sorts), Value::Enum(_, tag, variants)) => {
            let mut parts = vec![];
            for (index, ((_, sorts), fields)) in sorts.iter().zip(variants).enumerate() {
                let number = terms.int(index as i64);
                let present = terms.eq(*tag, number);
                parts.extend(
                    sorts
                        .iter()
                        .zip(fields.iter().flatten())
                        .map(|((_, sort), field)| part(present, sort, field)),
                );
            }
            parts
        }
        (Data::Map(_, sort), Value::Sequence(sequence)) => {
            let variable = terms.variable("k", Sort::Int);
            let place = terms.var(variable);
            let present = is_place(terms, place, sequence.len);
            sequence
                .at(terms, place)
                .map(|value| Part { variables: vec![variable], present, sort, value })
                .into_iter()
                .collect()
        }
        (Data::Set(key) | Data::Map(key, _), Value::Map(map)) => {
            let members = map.members(terms);
            let member = |sort, value| Part {
                variables: members.variables.clone(),
                ..part(members.guard, sort, value)
            };
            let payload = if let Data::Map(_, payload) = sort {
                Some(member(payload, &members.payload))
            } else {
                None
            };
            std::iter::once(member(key, &members.key)).chain(payload).collect()
        }
        _ => return Err(value.is_not(&sort.to_string())),
    })
}

fn is_evidence(sort: &Data) -> bool {
    sort.as_signed().or(sort.as_certificate()).is_some()
}

fn contains(world: &mut World<'_>, set: &Value, element: &Value) -> Fit<Term> {
    match (set, element) {
        (Value::Set(Some(set)), Value::Scalar(element)) => {
            Ok(member(&mut world.terms, *element, *set))
        }
        (Value::Map(map), _) => Ok(world.lookup(map, element)?.0),
        _ => Err(set.is_not("a set of statements")),
    }
}
