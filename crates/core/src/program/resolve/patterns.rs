//! Compiles patterns.

use super::{Binding, Resolved, Resolver, wrong};
use crate::program::code::{Arm, Code, Local, Pattern, Place, Root};
use crate::typed::{self, Constructor, Variable};

impl<'a> Resolver<'a> {
    pub(super) fn arm(&mut self, arm: &'a typed::Arm) -> Resolved<Arm> {
        let pattern = self.pattern(&arm.pat)?;
        let guard = arm.guard.as_ref().map(|guard| self.test(guard));
        Ok(Arm { pattern, guard, body: self.code(&arm.body) })
    }

    /// Binds the variables of a closure's parameter to the parts of a message, or to a process,
    /// without copying. The parts that need matching become `statements`.
    pub(super) fn bind_in_place(
        &mut self,
        pattern: &'a typed::Pattern,
        argument: Binding,
        statements: &mut Vec<Code>,
    ) -> Resolved<()> {
        let part = |register, path: &[u32], k: usize| {
            Binding::Message(register, [path, &[k as u32]].concat())
        };
        match (pattern, &argument) {
            (typed::Pattern::Wild, _) => {}
            (typed::Pattern::Bind(variable), _) => self.scope.push((variable, argument)),
            (typed::Pattern::Tuple(parts), Binding::Message(register, path)) => {
                parts.iter().enumerate().try_for_each(|(k, inner)| {
                    self.bind_in_place(inner, part(*register, path, k), statements)
                })?;
            }
            (
                typed::Pattern::Construct(Constructor::Struct(_), fields),
                Binding::Message(register, path),
            ) => {
                fields.iter().try_for_each(|(member, inner)| {
                    self.bind_in_place(inner, part(*register, path, member.index), statements)
                })?;
            }
            (_, Binding::Message(register, path)) => {
                let value = Code::Read(Place {
                    root: Root::Message(*register),
                    fields: path.as_slice().into(),
                });
                statements.push(Code::Let(Box::new((self.pattern(pattern)?, value))));
            }
            (_, Binding::Pid(register)) => {
                statements.push(Code::Let(Box::new((self.pattern(pattern)?, Code::Pid(*register)))))
            }
            _ => return wrong("expected a message or a process"),
        }
        Ok(())
    }

    pub(super) fn pattern(&mut self, pattern: &'a typed::Pattern) -> Resolved<Pattern> {
        Ok(match pattern {
            typed::Pattern::Wild => Pattern::Wild,
            typed::Pattern::Bind(variable) => Pattern::Bind(self.slot(variable)),
            typed::Pattern::At(variable, inner) => {
                Pattern::At(self.slot(variable), Box::new(self.pattern(inner)?))
            }
            typed::Pattern::Nat(k) => Pattern::Nat(*k),
            typed::Pattern::Bool(b) => Pattern::Bool(*b),
            typed::Pattern::Tuple(parts) => Pattern::Fields(self.parts(parts.iter().enumerate())?),
            typed::Pattern::Or(alternatives) => Pattern::Or(
                alternatives.iter().map(|one| self.pattern(one)).collect::<Resolved<_>>()?,
            ),
            typed::Pattern::Construct(constructor, fields) => {
                let parts = fields.iter().map(|(member, part)| (member.index, part));
                match (constructor, fields.as_slice()) {
                    (Constructor::None, _) => Pattern::None,
                    (Constructor::Some, [(_, inner)]) => {
                        Pattern::Some(Box::new(self.pattern(inner)?))
                    }
                    (Constructor::Struct(_), _) => Pattern::Fields(self.parts(parts)?),
                    (Constructor::Variant { index, .. }, _) => {
                        Pattern::Variant(*index as u32, self.parts(parts)?)
                    }
                    _ => return wrong("`Progress` and `Faults` cannot be matched"),
                }
            }
        })
    }

    fn parts(
        &mut self,
        parts: impl Iterator<Item = (usize, &'a typed::Pattern)>,
    ) -> Resolved<Box<[(u32, Pattern)]>> {
        parts.map(|(index, part)| Ok((index as u32, self.pattern(part)?))).collect()
    }

    /// The stack slot of a variable. The alternatives of an or-pattern share it.
    fn slot(&mut self, variable: &'a Variable) -> Local {
        if let Some(Binding::Local(local)) = self.lookup(variable) {
            return local;
        }
        let local = self.local();
        self.scope.push((variable, Binding::Local(local)));
        local
    }
}
