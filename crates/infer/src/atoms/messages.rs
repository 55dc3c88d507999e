//! Atoms about a message that i has sent to j in an earlier phase, and that may still arrive.
//!
//! What `send` once put into it stays related to the states that only grow, and a stored value is
//! related to the message that has set it.
//!
//! | atom | example |
//! |---|---|
//! | a test or a comparison of a part of any such message | `old_ask.epoch <= s[i].epoch` |
//! | a part is the entry that another one names | `Some(old_put.value) == s[i].log.get(old_put.index).copied()` |
//! | some such message has a stored value | `s[i].sent_ask.iter().any(\|(to, sent)\| *to == j && sent.epoch == s[j].epoch)` |

use super::operand::{Form, Operand, Root, parts};
use super::relation::equal;
use super::{Generator, Kind, Placed, core, usage};
use crate::histories::History;
use crate::term::{BODY, E, I, IGNORED, J, K, L, Term, pair};
use heardof_core::Sort;

/// The receiver of a message, and the message itself, where an atom binds them.
pub(super) const TO: Term = Term::Variable("to");
const SENT: Term = Term::Variable("sent");

impl Generator {
    pub(super) fn messages(&mut self, placed: &Placed) {
        let has_collection = |sort: &Sort| matches!(sort, Sort::Set(_) | Sort::Map(..));
        for history in placed.histories.iter().filter(|it| !it.message.any(&has_collection)) {
            self.of_history(history, &placed.both);
        }
    }

    /// `stored` are the operands of the states.
    fn of_history(&mut self, history: &History, stored: &[Operand]) {
        let History { variable, name, message, .. } = history;
        let whole = Operand::new(variable.dereference(), name, message.clone(), Root::State);
        let mut own = parts(whole, &self.sorts);
        usage::measure(self.survey(), &mut own, &history.guard());
        let (keyed, stored): (Vec<_>, Vec<_>) =
            stored.iter().cloned().partition(|it| it.mentions(&K));

        let first = self.atoms.len();
        let to_j = history.of(&I).get("iter").with("filter", &E, &E.field("0").equals(&J));
        let binder = Some(to_j.with("all", &pair(&IGNORED, variable), &BODY));
        self.tests(&Operand { binder, ..Operand::test(history.guard(), name, Root::State) });
        for (position, part) in own.iter().enumerate() {
            self.tests(part);
            for other in own[..position].iter().chain(&stored).filter(|it| !part.excludes(it)) {
                self.comparisons(part, other);
            }
            stored.iter().for_each(|collection| self.membership(collection, part));
            self.entries_at(part, &own, &keyed);

            self.limits_of(part);
            for number in stored.iter().filter(|it| it.root == Root::State) {
                self.differences(part, number);
                self.differences(number, part);
            }
        }
        self.sums(&own, &stored);
        self.message_laws(history, &own, &stored);
        self.atoms[first..].iter_mut().for_each(|atom| atom.message = Some(history.round));

        self.was_sent(history, None, &history.field);
        for part in own.iter().filter(|part| part.is_numeric()) {
            for value in stored.iter().filter(|it| it.root == Root::State && !it.mentions(&I)) {
                // Two absent values would be equal.
                let is_telling = !(part.is_optional() && value.is_optional());
                if self.are_comparable(part, value) && is_telling {
                    let test = equal(part, value, &self.sorts).replace(variable, &SENT);
                    let name = format!("{}_{}", history.field, value.name);
                    self.was_sent(history, Some(test), &name);
                }
            }
        }
    }

    /// Compares the parts of a message with the entries that one of them is the key of.
    fn entries_at(&mut self, key: &Operand, parts: &[Operand], keyed: &[Operand]) {
        if self.sorts.key() != Some(&key.sort) || !self.sorts.is_copy(&key.sort) {
            return;
        }

        for entry in keyed.iter().filter(|it| it.root == Root::State) {
            let then = |method| key.term.with(method, &L, &entry.term.replace(&K, &L));
            let term = match (key.is_optional(), entry.form) {
                (false, _) => entry.term.replace(&K, &key.term),
                (true, Form::Test) => then("is_some_and"),
                (true, _) => then("and_then"),
            };
            let entry = Operand { term, binder: None, ..entry.clone() };

            self.tests(&entry);
            for part in parts.iter().filter(|it| it.term != key.term && !it.excludes(key)) {
                self.comparisons(part, &entry);
            }
        }
    }

    /// That some message from i to j passes a test.
    fn was_sent(&mut self, history: &History, test: Option<Term>, name: &str) {
        let to_j = TO.dereference().equals(&J);
        // Most of those with a test hold for a simpler reason, which a clause about one message states.
        let (message, test, cost) =
            test.map_or((IGNORED, to_j.clone(), 15), |test| (SENT, to_j.and(&test), 25));
        let term = history.of(&I).get("iter").with("any", &pair(&TO, &message), &test);
        let operand = Operand::test(term.clone(), name, Root::State);

        // As a premise, the variable for a message says the same.
        self.claim(Kind::Test, term, name.into(), &[&operand], core(26));
        self.only_for_j(&operand, cost);
    }
}
