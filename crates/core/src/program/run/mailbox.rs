//! What a text computes of the messages that were heard.

use super::{AnyValue, Bare, Frame, Step, wrong};
use crate::Mailbox;
use crate::program::code::{Messages, Method};
use std::ops::Deref;
use std::rc::Rc;

/// A mailbox that can be looked at while the text goes on.
pub(super) enum Heard<'a> {
    Own(&'a Mailbox<AnyValue>),
    /// With its number, from 1.
    Made(u64, Rc<Mailbox<AnyValue>>),
}

impl Heard<'_> {
    /// What registers say of its messages.
    pub(super) fn indices(&self) -> impl Iterator<Item = u64> + use<> {
        let (made, len) = if let Heard::Made(made, mailbox) = self {
            (*made, mailbox.len())
        } else {
            (0, self.len())
        };
        (0..len as u64).map(move |k| made << 32 | k)
    }
}

impl Deref for Heard<'_> {
    type Target = Mailbox<AnyValue>;
    fn deref(&self) -> &Mailbox<AnyValue> {
        match self {
            Heard::Own(mailbox) => mailbox,
            Heard::Made(_, mailbox) => mailbox,
        }
    }
}

impl<'a> Frame<'a> {
    pub(super) fn messages(&mut self, of: &'a Messages) -> Step<Heard<'a>> {
        let made = match of {
            Messages::Own => 0,
            Messages::Of(code) => match self.eval(code)?.bare {
                Bare::Made(k) => k,
                _ => return wrong("not a mailbox"),
            },
        };
        match (made.checked_sub(1), self.own_mailbox()) {
            (None, Some(mailbox)) => Ok(Heard::Own(mailbox)),
            (None, None) => wrong("no mailbox here"),
            (Some(k), _) => Ok(Heard::Made(made.into(), self.memory.mailboxes[k as usize].clone())),
        }
    }

    /// What `f` makes of each message, given what registers say of it; with the same open choices.
    fn each_message<N>(
        &mut self,
        mailbox: &Heard<'_>,
        mut f: impl FnMut(&mut Self, u64, &AnyValue) -> Step<N>,
    ) -> Step<Mailbox<N>> {
        let messages = mailbox
            .iter()
            .zip(mailbox.indices())
            .map(|((q, m), index)| Ok((q, f(self, index, m)?)));
        let made: Mailbox<N> = messages.collect::<Step<Vec<_>>>()?.into_iter().collect();
        Ok(match mailbox.tape() {
            Some(tape) => made.with_ties(tape.clone()),
            None => made,
        })
    }

    pub(super) fn of_mailbox(&mut self, method: &'a Method) -> Step<AnyValue> {
        let option = |message: Option<&AnyValue>| AnyValue::option(message.cloned());
        Ok(match method {
            Method::OnMailbox(of, args, meaning) => {
                let mailbox = self.messages(of)?;
                meaning(
                    &mailbox,
                    &args.iter().map(|arg| self.eval(arg)).collect::<Step<Vec<_>>>()?,
                )?
            }
            Method::Keyed(of, key, meaning) => {
                let mailbox = self.messages(of)?;
                meaning(&self.each_message(&mailbox, |frame, index, m| {
                    Ok((frame.made_of(key, index)?, m.clone()))
                })?)?
            }
            Method::From(of, process) => {
                let (mailbox, q) = (self.messages(of)?, self.pid(process)?);
                option(mailbox.from(q))
            }
            Method::Pick(of, test) => {
                let mailbox = self.messages(of)?;
                if mailbox.tape().is_none() {
                    // As compiled code: the first that is found.
                    for ((_, message), index) in mailbox.iter().zip(mailbox.indices()) {
                        self.count_instance()?;
                        self.put(test.register, index);
                        if self.test(&test.body)? {
                            return Ok(message.clone().some());
                        }
                    }
                    return Ok(AnyValue::NONE);
                }
                let tested = self.each_message(&mailbox, |frame, index, m| {
                    frame.count_instance()?;
                    frame.put(test.register, index);
                    Ok((frame.test(&test.body)?, m.clone()))
                })?;
                option(tested.pick(|(holds, _)| *holds).map(|(_, m)| m))
            }
            Method::JoinMessages(of, made) => {
                let indices = self.messages(of)?.indices();
                self.joined(made, indices)?
            }
            Method::MapMessages(of, made) => {
                let mailbox = self.messages(of)?;
                let mapped = self
                    .each_message(&mailbox, |frame, index, _| {
                        Ok(frame.made_of(made, index)?.inside())
                    })?
                    .map(Clone::clone);
                self.memory.mailboxes.push(Rc::new(mapped));
                AnyValue::bare(Bare::Made(self.memory.mailboxes.len() as u32))
            }
            _ => return wrong("not of a mailbox"),
        })
    }
}
