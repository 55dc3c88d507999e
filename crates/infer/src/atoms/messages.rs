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

use super::bounds::Constants;
use super::operand::{BODY, Form, Operand, Root, parts};
use super::relation::{call, equal};
use super::{Generator, Kind, core, usage};
use crate::histories::History;
use crate::rust::{mentions, rename};
use crate::survey::Survey;
use heardof_core::Sort;

impl Generator {
    /// `stored` are the operands of the states.
    pub(super) fn messages(
        &mut self,
        survey: &mut Survey<'_>,
        constants: &Constants,
        history: &History,
        stored: &[Operand],
    ) {
        if history.message.any(&|sort| matches!(sort, Sort::Set(_) | Sort::Map(..))) {
            return;
        }
        let mut own = self.parts_of_message(history);
        usage::measure(survey, &mut own, &history.guard());
        let (keyed, stored): (Vec<_>, Vec<_>) =
            stored.iter().cloned().partition(|it| mentions(&it.text, "k"));

        let first = self.atoms.len();
        let to_j = format!("{}.iter().filter(|e| e.0 == j)", history.of("i"));
        let binder = Some(format!("{to_j}.all(|(_, {})| {BODY})", history.variable));
        self.tests(&Operand {
            binder,
            ..Operand::test(history.guard(), &history.variable, Root::State)
        });
        for (position, part) in own.iter().enumerate() {
            self.tests(part);
            for other in own[..position].iter().chain(&stored) {
                if self.are_comparable(part, other) && !part.excludes(other) {
                    self.comparisons(part, other);
                }
            }
            stored.iter().for_each(|collection| self.membership(collection, part));
            self.entries_at(part, &own, &keyed);

            self.limits_of(constants, part);
            for number in stored.iter().filter(|it| it.root == Root::State) {
                self.differences(constants, part, number);
                self.differences(constants, number, part);
            }
        }
        self.sums(survey, constants, &own, &stored);
        self.message_laws(survey, history, &own, &stored);
        self.atoms[first..].iter_mut().for_each(|atom| atom.message = Some(history.round));

        self.was_sent(history, "", &history.field);
        for part in
            own.iter().filter(|part| matches!(part.sort, Sort::Nat | Sort::Word(_) | Sort::Phase))
        {
            for value in
                stored.iter().filter(|it| it.root == Root::State && !mentions(&it.text, "i"))
            {
                // Two absent values would be equal.
                let is_telling = !(part.is_optional() && value.is_optional());
                if self.are_comparable(part, value) && is_telling {
                    let [_, same] = equal(part, value, &self.sorts);
                    let test = format!(" && {}", rename(&same, &history.variable, "sent"));
                    self.was_sent(history, &test, &format!("{}_{}", history.field, value.name));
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
            let text = match (key.is_optional(), entry.form) {
                (false, _) => rename(&entry.text, "k", &key.text).replace("&*", ""),
                (true, Form::Test) => {
                    format!("{}.is_some_and(|l| {})", key.text, rename(&entry.text, "k", "l"))
                }
                (true, _) => {
                    format!("{}.and_then(|l| {})", key.text, rename(&entry.text, "k", "l"))
                }
            };
            let entry = Operand { text, binder: None, ..entry.clone() };

            self.tests(&entry);
            for part in parts.iter().filter(|it| it.text != key.text && !it.excludes(key)) {
                if self.are_comparable(part, &entry) {
                    self.comparisons(part, &entry);
                }
            }
        }
    }

    fn parts_of_message(&self, History { variable, message, .. }: &History) -> Vec<Operand> {
        let is_option = matches!(message, Sort::Option(_));
        let text = if is_option { format!("(*{variable})") } else { format!("*{variable}") };
        let mut all =
            parts(Operand::new(text, variable, message.clone(), Root::State), &self.sorts);
        for part in &mut all {
            part.text = part.text.replace(&format!("*{variable}."), &format!("{variable}."));
        }
        all
    }

    /// That some message from i to j passes a test.
    fn was_sent(&mut self, history: &History, test: &str, name: &str) {
        let message = if test.is_empty() { "_" } else { "sent" };
        let text = format!("{}.iter().any(|(to, {message})| *to == j{test})", history.of("i"));
        let operand = Operand::test(&text, name, Root::State);

        // As a premise, the variable for a message says the same.
        let words = [String::new(), name.to_string()];
        self.add(Kind::Test, call(text), words, &[&operand], [None, core(26)]);
        // Most of these hold for a simpler reason, which a clause about one message states.
        self.only_for_j(&operand, if test.is_empty() { 15 } else { 25 });
    }
}
