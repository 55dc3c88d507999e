//! Atoms about a message that i has sent to j in an earlier phase, and that may still arrive.
//!
//! What `send` once put into it stays related to the states that only grow, and a stored value is
//! related to the message that has set it.
//!
//! | atom | example |
//! |---|---|
//! | a test or a comparison of a part of any such message | `old_ask.epoch <= s[i].epoch` |
//! | some such message has a stored value | `s[i].sent_ask.iter().any(\|(to, sent)\| *to == j && sent.epoch == s[j].epoch)` |

use super::operand::{BODY, Operand, Root, parts};
use super::relation::{call, equal};
use super::{Generator, Kind, core};
use crate::histories::History;
use crate::rust::{mentions, rename};
use heardof_core::Sort;

impl Generator {
    /// `stored` are the operands of the states.
    pub(super) fn messages(&mut self, history: &History, stored: &[Operand]) {
        if history.message.any(&|sort| matches!(sort, Sort::Set(_) | Sort::Map(..))) {
            return;
        }
        let own = self.parts_of_message(history);
        let stored = Vec::from_iter(stored.iter().filter(|it| !mentions(&it.text, "k")));

        let first = self.atoms.len();
        let to_j = format!("{}.iter().filter(|e| e.0 == j)", history.of("i"));
        let binder = Some(format!("{to_j}.all(|(_, {})| {BODY})", history.variable));
        self.tests(&Operand {
            binder,
            ..Operand::test(history.guard(), &history.variable, Root::State)
        });
        for (position, part) in own.iter().enumerate() {
            self.tests(part);
            for other in own[..position].iter().chain(stored.iter().copied()) {
                if self.are_comparable(part, other) {
                    self.comparisons(part, other);
                }
            }
            stored.iter().for_each(|collection| self.lookups(collection, part));
        }
        self.atoms[first..].iter_mut().for_each(|atom| atom.message = Some(history.round));

        self.was_sent(history, "", &history.field);
        for part in
            own.iter().filter(|part| matches!(part.sort, Sort::Nat | Sort::Word(_) | Sort::Phase))
        {
            for value in
                stored.iter().filter(|it| it.root == Root::State && mentions(&it.text, "j"))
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
        self.only_for_j(&operand);
    }
}
