//! Claims that some combination of conditions never occurs, in every form that the checker caches
//! differently.
//!
//! A conjunction of random conditions is rarely true, so such a claim fails after some rounds or
//! not at all. A verdict that is cached under too coarse a key then changes the length of the
//! shortest counterexample.

use super::expression::{Scope, Type, value};
use super::{NAME, Shape};
use crate::dice::Dice;
use std::fmt::Write;

const CLAIMS: usize = 12;

/// Predicates that relate the heard-of sets of several processes.
const RELATING: [&str; 5] = [
    "ho.uniform()",
    "2 * ho.kernel().len() > ho.n()",
    "ho.forall_pairs(|p, q| !ho.of(p).intersection(ho.of(q)).is_empty())",
    "ho.forall_pairs(|p, q| ho.of(p).contains(&q) || ho.of(q).contains(&p))",
    "ho.exists(|p| ho.of(p).len() == ho.n())",
];

/// The `#[spec]` block.
pub(crate) fn spec(shape: &Shape, dice: &mut Dice, out: &mut String) {
    let mut claims = Claims { shape, dice, helpers: String::new() };
    let mut functions = vec![];
    for k in 0..CLAIMS {
        functions.push(match claims.dice.percent(70) {
            true => ("property", format!("state_{k}(s: &System<Self>)"), claims.of_state()),
            false => (
                "property",
                format!("step_{k}(old: &System<Self>, s: &System<Self>)"),
                claims.of_step(),
            ),
        });
    }
    if claims.dice.percent(25) {
        functions.push((
            "safety",
            "guard(s: &System<Self>, _ho: &HeardOf<Self>)".into(),
            claims.of_state(),
        ));
    }
    if claims.dice.percent(40) {
        functions.push((
            "safety",
            "network(ho: &HeardOf<Self>)".into(),
            claims.dice.one_of(&RELATING).to_string(),
        ));
    }
    let _ = writeln!(out, "{}#[spec]\nimpl {NAME} {{", claims.helpers);
    for (mark, signature, body) in functions {
        let _ = writeln!(
            out,
            "    #[{mark}]\n    pub fn {signature} -> bool {{\n        {body}\n    }}"
        );
    }
    out.push_str("}\n");
}

struct Claims<'a> {
    shape: &'a Shape,
    dice: &'a mut Dice,
    /// The source of the functions that the claims call.
    helpers: String,
}

impl Claims<'_> {
    fn of_state(&mut self) -> String {
        let [i, also_i, j] = ["i", "i", "j"].map(|process| self.condition("s", process));
        let context = self.context();
        match self.dice.below(8) {
            0 => format!("s.forall(|i| !({i} && {also_i} && {context}))"),
            1 if self.shape.coordinator => {
                format!("s.forall(|i| !({i} && {}))", self.condition("s", "s.coordinator()"))
            }
            1 | 2 => format!("s.forall_pairs(|i, j| !({i} && {j} && {context}))"),
            3 => format!(
                "s.forall_pairs(|i, j| {} || !({i} && {j}))",
                self.dice.one_of(&["i == j", "s[i] == s[j]", "s[i] != s[j]"])
            ),
            4 => format!("s.count(|i| {i}) != 1 || s.count(|j| {j}) != 1 || !{context}"),
            5 => format!("s.forall(|i| !{i}) || s.exists(|j| {j}) || !{context}"),
            6 => format!("s.forall(|i| !{i} || s.exists(|j| {j} && i != j))"),
            _ => format!("s.forall(|i| !({i} && {}))", self.of_fields("s.initially(i)")),
        }
    }

    fn of_step(&mut self) -> String {
        let (before, context) = (self.condition("old", "i"), self.context());
        match self.dice.below(3) {
            0 => format!("s.forall(|i| !({before} && {} && {context}))", self.condition("s", "i")),
            1 => format!(
                "s.forall_pairs(|i, j| !({before} && {} && {context}))",
                self.condition("s", "j")
            ),
            _ => format!(
                "old.count(|i| {before}) <= s.count(|j| {}) + 1 || !{context}",
                self.condition("s", "j")
            ),
        }
    }

    /// A condition on what is the same for all processes.
    fn context(&mut self) -> &'static str {
        let conditions =
            ["(s.phase().number() == 1)", "(s.round() == 1)", "(s.kernel().len() == 1)"];
        if self.dice.percent(10) { conditions[self.dice.below(conditions.len())] } else { "true" }
    }

    /// A condition on one process, which reads its state directly, through a variable or through a
    /// helper.
    fn condition(&mut self, system: &str, process: &str) -> String {
        let state = format!("{system}[{process}]");
        match self.dice.below(8) {
            0 => format!("({{ let t = &{state}; {} }})", self.of_fields("t")),
            1 => {
                let (name, body) = (format!("helper_{}", self.helpers.len()), self.of_fields("t"));
                let _ = writeln!(
                    self.helpers,
                    "#[pure]\nfn {name}(t: &{NAME}) -> bool {{\n    {body}\n}}\n"
                );
                format!("{name}(&{state})")
            }
            2 => {
                let atoms = self
                    .shape
                    .fields_of(&state)
                    .chain([(Type::Pid, process.to_string())])
                    .collect();
                format!(
                    "({})",
                    value(self.dice, &Scope { atoms, ..Scope::default() }, Type::Bool, 1)
                )
            }
            3 if self.shape.coordinator => {
                format!("({process} == s.coordinator() && {})", self.of_fields(&state))
            }
            _ => self.of_fields(&state),
        }
    }

    /// A condition on one field of `state` that is neither always true nor always false.
    fn of_fields(&mut self, state: &str) -> String {
        let (name, ty) = self.dice.one_of(&self.shape.fields);
        let (field, number, negation) =
            (format!("{state}.{name}"), self.dice.below(3), *self.dice.one_of(&["", "!"]));
        match ty {
            Type::Bool => format!("({negation}{field})"),
            Type::Count | Type::Word => format!("({negation}({field} == {number}))"),
            Type::MaybeBool => format!("({negation}({field} == Some(true)))"),
            Type::MaybeCount | Type::MaybeWord => {
                format!("({negation}({field} >= Some({number})))")
            }
            Type::Pid => format!("({field}.index() == {number})"),
            Type::Pids => format!("({negation}({field}.len() == {number}))"),
        }
    }
}
