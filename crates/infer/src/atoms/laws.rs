//! Atoms that are too many or too large to offer them all. Only *laws* are kept: those that hold
//! in all long runs.
//!
//! | law | example |
//! |---|---|
//! | a sum is bounded or conserved | `s[i].sent + s[i].credit <= s[j].handled + WINDOW` |
//! | a part of a message goes to one receiver | `s[i].sent_grant.iter().all(\|(to, other)\| *to == j \|\| other.token != old_grant.token)` |
//! | no other process has it | `s.forall(\|q\| q == j \|\| s[q].token != Some(old_grant.token))` |
//! | it determines another part, or grows with it | `s[i].sent_put.iter().all(\|(_, other)\| other.id != old_put.id \|\| other.value == old_put.value)` |

use super::collections::contains;
use super::messages::TO;
use super::operand::{Form, Operand, Root};
use super::relation::{equal, if_present, less, widened};
use super::{Generator, Kind, core};
use crate::histories::History;
use crate::term::{I, IGNORED, J, K, Q, Term, joined, over_processes, pair};
use heardof_core::Sort;
use heardof_core::ir::Op;

/// The most laws about two messages of one round. Their circuits grow with the square of these.
const MAX_MESSAGE_LAWS: usize = 6;
/// The most sums that are tested, each with one other number.
const MAX_SUMS: usize = 600;
const SUM_COST: u32 = 24;
const MESSAGE_LAW_COST: u32 = 20;

/// Claims in the order of decreasing strength. The first that holds becomes an atom.
struct Ladder<'a> {
    claims: Vec<Term>,
    word: String,
    operands: Vec<&'a Operand>,
}

impl Generator {
    /// Bounds on the sum of two `summands`, where the program adds or subtracts such numbers.
    pub(super) fn sums(&mut self, summands: &[Operand], stored: &[Operand]) {
        let is_added = |it: &&Operand| {
            it.root != Root::Computed
                && !it.mentions(&K)
                && it.dimension.is_some_and(|dimension| dimension.has_sums)
        };
        let summands = Vec::from_iter(summands.iter().filter(is_added));

        let mut ladders = vec![];
        for (position, &a) in summands.iter().enumerate() {
            let is_akin = |it: &&Operand| it.sort == a.sort && it.dimension == a.dimension;
            let limits = Vec::from_iter(self.constants.of_number(a).map(|(_, term)| term));
            for b in summands[position + 1..].iter().copied().filter(is_akin) {
                let others = stored.iter().filter(is_added).filter(is_akin);
                let others = others.filter(|c| c.term != a.term && c.term != b.term);
                if !a.excludes(b) {
                    ladders.push(sum(vec![a, b], &limits));
                    ladders.extend(others.map(|c| sum(vec![a, b, c], &limits)));
                }
            }
        }

        ladders.truncate(MAX_SUMS);
        self.laws(ladders, SUM_COST);
    }

    /// Relates the message in the variable, which has these parts, to the others of its round.
    pub(super) fn message_laws(
        &mut self,
        history: &History,
        parts: &[Operand],
        stored: &[Operand],
    ) {
        let another = Term::Variable("other");
        let of_sender = |test: &Term| {
            let receiver = if test.mentions(&TO) { TO } else { IGNORED };
            history.of(&I).get("iter").with("all", &pair(&receiver, &another), test)
        };
        let to_j = TO.dereference().equals(&J);
        let on_link = |test: &Term| of_sender(&to_j.negated().or(test));
        let anywhere = |test: &Term| over_processes("forall", &of_sender(test).replace(&I, &Q));
        let other = |part: &Operand| part.replace(&history.variable, &another);
        let is_number = |it: &&Operand| it.is_numeric();
        let is_scalar = |it: &&Operand| {
            it.form != Form::Test
                && (is_number(it) || matches!(it.sort, Sort::Bool | Sort::Pid | Sort::Text))
        };

        let mut ladders = vec![];
        for a in parts.iter().filter(is_number) {
            let tests = [equal(&other(a), a, &self.sorts), less(&other(a), a, &self.sorts)];
            let [differs, is_not_earlier] = tests.map(|test| or_absent(&other(a), test.negated()));
            let mut add = |claims, word: String| {
                let word = format!("{}_{word}", a.name);
                ladders.push(Ladder { claims, word, operands: vec![a] });
            };

            add(vec![of_sender(&to_j.or(&differs))], "has_one_receiver".into());
            for b in parts.iter().filter(is_scalar).filter(|b| b.term != a.term && !a.excludes(b)) {
                let name = b.name.trim_start_matches(&history.name);

                let test = differs.or(&equal(&other(b), b, &self.sorts));
                let claims = vec![anywhere(&test), of_sender(&test), on_link(&test)];
                add(claims, format!("determines_{name}"));
                if is_number(&b) {
                    let below = less(&other(b), b, &self.sorts);
                    let at_most = less(b, &other(b), &self.sorts).negated();
                    let claims = [below, at_most].map(|it| on_link(&is_not_earlier.or(&it)));
                    add(claims.into(), format!("grows_with_{name}"));
                }
            }
        }

        let first = self.atoms.len();
        self.laws(ladders, MESSAGE_LAW_COST);
        self.atoms.truncate(first + MAX_MESSAGE_LAWS);

        let pairs = parts.iter().filter(is_number).flat_map(|a| stored.iter().map(move |b| (a, b)));
        let ladders = pairs.filter_map(|(part, value)| self.only_at_receiver(part, value));
        self.laws(ladders.collect(), MESSAGE_LAW_COST);
    }

    /// That no process but j has a part of the message in the place of `value`, or among that.
    fn only_at_receiver<'a>(&self, part: &'a Operand, value: &'a Operand) -> Option<Ladder<'a>> {
        if value.root != Root::State || !value.mentions(&J) {
            return None;
        }

        let of_q = value.replace(&J, &Q);
        let has = match self.are_comparable(part, value) {
            true => equal(part, &of_q, &self.sorts),
            false => contains(&of_q, part)?,
        };
        let lacks = or_absent(part, has.negated());
        Some(Ladder {
            claims: vec![over_processes("forall", &Q.equals(&J).or(&lacks))],
            word: format!("{}_in_no_other_{}", part.name, value.name),
            operands: vec![part, value],
        })
    }

    fn laws(&mut self, ladders: Vec<Ladder<'_>>, cost: u32) {
        let claims = Vec::from_iter(ladders.iter().flat_map(|ladder| ladder.claims.clone()));
        let mut answers = self.survey().are_laws(&claims).into_iter();

        for Ladder { mut claims, word, operands } in ladders {
            claims.retain(|_| answers.next() == Some(true));
            if let Some(claim) = claims.into_iter().next() {
                self.claim(Kind::Comparison, claim, word, &operands, core(cost));
            }
        }
    }
}

/// That an operand is `None`, or the test holds.
fn or_absent(operand: &Operand, test: Term) -> Term {
    if operand.is_optional() { operand.term.get("is_none").or(&test) } else { test }
}

/// That the sum of the first two operands is, or is at most, the third plus one of the limits.
fn sum<'a>(operands: Vec<&'a Operand>, limits: &[&Term]) -> Ladder<'a> {
    let limits = || {
        let none = (operands.len() > 2).then_some(None);
        none.into_iter().chain(limits.iter().copied().map(Some))
    };
    let claim = |op: Op, limit: Option<&Term>| {
        if_present(&operands, |values| {
            let numbers = values.iter().chain(limit).map(|it| widened(&operands[0].sort, it));
            let numbers = Vec::from_iter(numbers);
            let bound = joined(Op::Add, numbers[2..].to_vec()).expect("a third operand or a limit");
            numbers[0].plus(&numbers[1]).op(op, &bound)
        })
    };

    let mut claims = Vec::from_iter(limits().map(|limit| claim(Op::Eq, limit)));
    claims.extend(limits().map(|limit| claim(Op::Le, limit)));
    let word = format!("{}_plus_{}_bounded", operands[0].name, operands[1].name);
    Ladder { claims, word, operands }
}
