//! The operations of a mailbox whose messages contain collections.
//!
//! Such a message is not copied into new symbols: its *sender* is chosen, and the message is that
//! of the sender. Joins and merges are collections over all pairs of a sender and a key.
//!
//! Worked example: after `mailbox.max_by_key(|log| log.len())` the chosen log has the length
//! `len_of_log(max_by_key(i))`.

use super::Choice;
use crate::lower::eval::Eval;
use crate::lower::members::{Candidates, Side};
use crate::lower::value::{Mailbox, Members, Value};
use crate::lower::world::Lowered;
use heardof_core::ir::Pos;
use heardof_core::ir::sorts::Ty;
use heardof_core::typed::{Builtin, Expr};

impl<'a> Eval<'_, 'a> {
    /// The message of a chosen sender. None if the choice is not one by a test or by an order.
    pub(super) fn of_chosen_sender(
        &mut self,
        e: &Expr,
        op: Builtin,
        m: &Mailbox,
        choice: Choice<'a>,
    ) -> Lowered<Option<Value>> {
        let at = e.at;
        let (m, rank) = match choice {
            Choice::Min => (m.clone(), Some(((*m.payload).clone(), Side::Smallest))),
            Choice::Max => (m.clone(), Some(((*m.payload).clone(), Side::Largest))),
            Choice::ByKey(key, side) => {
                let (j, key) =
                    self.each(m, |eval, j| eval.apply(at, key, vec![j.payload.clone()]))?;
                (
                    Mailbox { sender: j.sender, guard: j.guard, payload: Box::new(j.payload) },
                    Some((key, side)),
                )
            }
            Choice::Pick(test) => {
                let (j, holds) =
                    self.each(m, |eval, j| eval.test(at, test, vec![j.payload.clone()]))?;
                (
                    Mailbox {
                        sender: j.sender,
                        guard: self.terms().and([j.guard, holds]),
                        payload: Box::new(j.payload),
                    },
                    None,
                )
            }
            Choice::MostOften { .. } | Choice::Ranked(_) | Choice::Join => return Ok(None),
        };
        let (there, some) = (self.some_message(&m), self.is_there(&m));
        let candidates = Candidates {
            variables: &[m.sender],
            guard: m.guard,
            rank: rank.as_ref().map(|(rank, side)| (rank, *side)),
        };
        let sender = self.choose_given(at, op.name(), candidates, there)?;
        let message = m.payload.substituted(self.terms(), &sender);
        Ok(Some(Value::where_some(self.terms(), &e.ty, some, message)))
    }

    /// The members of all messages, which are collections.
    fn of_all_senders(&mut self, at: Pos, m: &Mailbox) -> Lowered<Option<Members>> {
        let j = self.opened(m);
        let Some(members) = self.members(at, &j.payload)? else { return Ok(None) };
        let variables = std::iter::once(j.sender).chain(members.variables).collect();
        Ok(Some(Members {
            variables,
            guard: self.terms().and([j.guard, members.guard]),
            ..members
        }))
    }

    /// The union of the messages, which are sets of this type; `None` if there is no message.
    pub(in crate::lower) fn union_of(&mut self, at: Pos, ty: &Ty, m: &Mailbox) -> Lowered<Value> {
        let union = match self.of_all_senders(at, m)? {
            Some(all) => {
                self.set_from(at, &self.key_sort(at, ty)?, &all.variables, all.guard, &all.key)?
            }
            None => Value::Set(None),
        };
        let some = self.is_there(m);
        Ok(Value::Option { some, value: Some(Box::new(union)) })
    }

    /// The value of `e`, which merges the messages. The adversary chooses a sender for each key.
    pub(super) fn merged_maps(&mut self, e: &Expr, m: &Mailbox) -> Lowered<Value> {
        let Some(all) = self.of_all_senders(e.at, m)? else { return Ok(Value::Set(None)) };
        self.map_from(e.at, "merge", &self.key_sort(e.at, &e.ty)?, &all, None)
    }
}
