//! Atoms that are too many or too large to offer them all. Only *laws* are kept: those that hold
//! in all long runs.
//!
//! | law | example |
//! |---|---|
//! | a sum is bounded or conserved | `s[i].sent + s[i].credit <= s[j].handled + WINDOW` |
//! | a part of a message goes to one receiver | `s[i].sent_grant.iter().all(\|(to, other)\| *to == j \|\| other.token != old_grant.token)` |
//! | no other process has it | `s.forall(\|q\| q == j \|\| s[q].token != Some(old_grant.token))` |
//! | it determines another part, or grows with it | `s[i].sent_put.iter().all(\|(_, other)\| other.id != old_put.id \|\| other.value == old_put.value)` |

use super::bounds::Constants;
use super::collections::contains;
use super::operand::{Form, Operand, Root};
use super::relation::{equal, if_present, less, widened};
use super::{Generator, Kind, core};
use crate::histories::History;
use crate::rust::{mentions, rename};
use crate::survey::Survey;
use heardof_core::Sort;

/// The most laws about two messages of one round. Their circuits grow with the square of these.
const MAX_MESSAGE_LAWS: usize = 6;
/// The most sums that are tested, each with one other number.
const MAX_SUMS: usize = 600;
const SUM_COST: u32 = 24;
const MESSAGE_LAW_COST: u32 = 20;

/// Claims in the order of decreasing strength. The first that holds becomes an atom.
struct Ladder<'a> {
    claims: Vec<String>,
    word: String,
    operands: Vec<&'a Operand>,
}

impl Generator {
    /// Bounds on the sum of two `summands`, where the program adds or subtracts such numbers.
    pub(super) fn sums(
        &mut self,
        survey: &mut Survey<'_>,
        constants: &Constants,
        summands: &[Operand],
        stored: &[Operand],
    ) {
        let is_added = |it: &&Operand| {
            it.root != Root::Computed
                && !mentions(&it.text, "k")
                && it.dimension.is_some_and(|dimension| dimension.has_sums)
        };
        let summands = Vec::from_iter(summands.iter().filter(is_added));

        let mut ladders = vec![];
        for (position, &a) in summands.iter().enumerate() {
            let is_akin = |it: &&Operand| it.sort == a.sort && it.dimension == a.dimension;
            let limits = Vec::from_iter(constants.of_number(a).map(|(_, text)| text.as_str()));
            for b in summands[position + 1..].iter().copied().filter(is_akin) {
                let others = stored.iter().filter(is_added).filter(is_akin);
                let others = others.filter(|c| c.text != a.text && c.text != b.text);
                if !a.excludes(b) {
                    ladders.push(sum(vec![a, b], &limits));
                    ladders.extend(others.map(|c| sum(vec![a, b, c], &limits)));
                }
            }
        }

        ladders.truncate(MAX_SUMS);
        self.laws(survey, ladders, SUM_COST);
    }

    /// Relates the message in the variable, which has these parts, to the others of its round.
    pub(super) fn message_laws(
        &mut self,
        survey: &mut Survey<'_>,
        history: &History,
        parts: &[Operand],
        stored: &[Operand],
    ) {
        let of_sender = |test: &str| {
            let receiver = if mentions(test, "to") { "to" } else { "_" };
            format!("{}.iter().all(|({receiver}, other)| {test})", history.of("i"))
        };
        let on_link = |test: &str| of_sender(&format!("*to != j || {test}"));
        let anywhere = |test: &str| format!("s.forall(|q| {})", rename(&of_sender(test), "i", "q"));
        let other = |part: &Operand| Operand {
            text: rename(&part.text, &history.variable, "other"),
            ..part.clone()
        };
        let is_number = |it: &&Operand| matches!(it.sort, Sort::Nat | Sort::Word(_) | Sort::Phase);
        let is_scalar = |it: &&Operand| {
            it.form != Form::Test
                && (is_number(it) || matches!(it.sort, Sort::Bool | Sort::Pid | Sort::Text))
        };

        let mut ladders = vec![];
        for a in parts.iter().filter(is_number) {
            let [mut differs, _] = equal(&other(a), a, &self.sorts);
            let [mut is_not_earlier, _] = less(&other(a), a, &self.sorts);
            if a.is_optional() {
                for test in [&mut differs, &mut is_not_earlier] {
                    test.insert_str(0, &format!("{}.is_none() || ", other(a).text));
                }
            }
            let mut add = |claims, word: String| {
                ladders.push(Ladder {
                    claims,
                    word: format!("{}_{word}", a.name),
                    operands: vec![a],
                });
            };

            add(vec![of_sender(&format!("*to == j || {differs}"))], "has_one_receiver".into());
            for b in parts.iter().filter(is_scalar) {
                if b.text == a.text || a.excludes(b) {
                    continue;
                }
                let name = b.name.trim_start_matches(&history.variable);

                let test = format!("{differs} || {}", equal(&other(b), b, &self.sorts)[1]);
                add(
                    vec![anywhere(&test), of_sender(&test), on_link(&test)],
                    format!("determines_{name}"),
                );
                if is_number(&b) {
                    let [_, below] = less(&other(b), b, &self.sorts);
                    let [at_most, _] = less(b, &other(b), &self.sorts);
                    let claims =
                        [below, at_most].map(|it| on_link(&format!("{is_not_earlier} || {it}")));
                    add(claims.into(), format!("grows_with_{name}"));
                }
            }
        }

        let first = self.atoms.len();
        self.laws(survey, ladders, MESSAGE_LAW_COST);
        self.atoms.truncate(first + MAX_MESSAGE_LAWS);

        let pairs = parts.iter().filter(is_number).flat_map(|a| stored.iter().map(move |b| (a, b)));
        let ladders =
            pairs.filter_map(|(part, value)| self.only_at_receiver(part, value)).collect();
        self.laws(survey, ladders, MESSAGE_LAW_COST);
    }

    /// That no process but j has a part of the message in the place of `value`, or among that.
    fn only_at_receiver<'a>(&self, part: &'a Operand, value: &'a Operand) -> Option<Ladder<'a>> {
        if value.root != Root::State || !mentions(&value.text, "j") {
            return None;
        }

        let of_q = Operand { text: rename(&value.text, "j", "q"), ..value.clone() };
        let mut lacks = match self.are_comparable(part, value) {
            true => equal(part, &of_q, &self.sorts)[0].clone(),
            false => format!("!{}", contains(&of_q, part)?),
        };
        if part.is_optional() {
            lacks = format!("{}.is_none() || {lacks}", part.text);
        }
        Some(Ladder {
            claims: vec![format!("s.forall(|q| q == j || {lacks})")],
            word: format!("{}_in_no_other_{}", part.name, value.name),
            operands: vec![part, value],
        })
    }

    fn laws(&mut self, survey: &mut Survey<'_>, ladders: Vec<Ladder<'_>>, cost: u32) {
        let claims = Vec::from_iter(ladders.iter().flat_map(|ladder| ladder.claims.clone()));
        let mut answers = survey.are_laws(&claims).into_iter();

        for Ladder { mut claims, word, operands } in ladders {
            claims.retain(|_| answers.next() == Some(true));
            if let Some(claim) = claims.into_iter().next() {
                let texts = [String::new(), claim];
                self.add(
                    Kind::Comparison,
                    texts,
                    [String::new(), word],
                    &operands,
                    [None, core(cost)],
                );
            }
        }
    }
}

/// That the sum of the first two operands is, or is at most, the third plus one of the limits.
fn sum<'a>(operands: Vec<&'a Operand>, limits: &[&str]) -> Ladder<'a> {
    let limits = || {
        let none = (operands.len() > 2).then_some(None);
        none.into_iter().chain(limits.iter().copied().map(Some))
    };
    let claim = |operator: &str, limit: Option<&str>| {
        if_present(&operands, |values| {
            let numbers = values.iter().copied().chain(limit);
            let numbers = Vec::from_iter(numbers.map(|it| widened(&operands[0].sort, it)));
            format!("{} {operator} {}", numbers[..2].join(" + "), numbers[2..].join(" + "))
        })
    };

    let mut claims = Vec::from_iter(limits().map(|limit| claim("==", limit)));
    claims.extend(limits().map(|limit| claim("<=", limit)));
    let word = format!("{}_plus_{}_bounded", operands[0].name, operands[1].name);
    Ladder { claims, word, operands }
}
