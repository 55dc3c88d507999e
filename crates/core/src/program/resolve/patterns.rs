//! Patterns, and what binds names by them.

use super::{Binding, Resolved, Resolver};
use crate::ir::sorts::Ty;
use crate::ir::{self, Expr, Pat};
use crate::program::code::{Arm, Code, Pattern, Register};

impl<'a> Resolver<'a> {
    pub(super) fn arm(&mut self, arm: &'a ir::Arm) -> Resolved<Arm> {
        let pattern = self.pattern(&arm.pat)?;
        let guard = arm.guard.as_ref().map(|guard| self.test(guard));
        Ok(Arm { pattern, guard, body: self.code(&arm.body) })
    }

    /// `let pat = value;`
    pub(super) fn binding(&mut self, pat: &'a Pat, value: &'a Expr) -> Resolved<Code> {
        if let (Pat::Bind(name), Some(known)) = (pat, self.known(value)) {
            self.scope.push((name, known));
            return Ok(Code::Block([].into()));
        }
        let code = self.code(value);
        let pattern = match pat {
            Pat::Bind(name) if matches!(self.ty(value), Ty::Mailbox(_)) => {
                let local = self.local();
                self.scope.push((name, Binding::MadeMailbox(local)));
                Pattern::Bind(local)
            }
            _ => self.pattern(pat)?,
        };
        Ok(Code::Let(Box::new((pattern, code))))
    }

    /// The names for parts of a message: they are read where they are.
    pub(super) fn parts(&mut self, pat: &'a Pat, register: Register, fields: Vec<u32>) -> Resolved<()> {
        let inside = |k: usize| fields.iter().copied().chain([k as u32]).collect();
        match pat {
            Pat::Wild => Ok(()),
            Pat::Bind(name) => {
                self.scope.push((name, Binding::Message(register, fields)));
                Ok(())
            }
            Pat::At(name, pat) => {
                self.scope.push((name, Binding::Message(register, fields.clone())));
                self.parts(pat, register, fields)
            }
            Pat::Tuple(pats) => pats.iter().enumerate().try_for_each(|(k, pat)| self.parts(pat, register, inside(k))),
            Pat::Struct(name, parts) => {
                let names = self.places(name)?;
                parts.iter().try_for_each(|(field, pat)| match names.iter().position(|name| name == field) {
                    Some(k) => self.parts(pat, register, inside(k)),
                    None => super::wrong(format!("`{name}` has no field `{field}`")),
                })
            }
            _ => super::wrong("not every message fits this closure".into()),
        }
    }

    pub(super) fn pattern(&mut self, pat: &'a Pat) -> Resolved<Pattern> {
        self.alternative(pat, None)
    }

    /// `bound`: from where on the names in scope are those of the first alternative, whose variables the others use.
    fn alternative(&mut self, pat: &'a Pat, bound: Option<usize>) -> Resolved<Pattern> {
        Ok(match pat {
            Pat::Wild => Pattern::Wild,
            Pat::Bind(name) => Pattern::Bind(self.bound(name, bound)),
            Pat::At(name, pat) => {
                let local = self.bound(name, bound);
                Pattern::At(local, Box::new(self.alternative(pat, bound)?))
            }
            Pat::Nat(k) => Pattern::Nat(*k),
            Pat::Bool(b) => Pattern::Bool(*b),
            Pat::Tuple(pats) => {
                let parts = pats.iter().enumerate().map(|(k, pat)| Ok((k as u32, self.alternative(pat, bound)?)));
                Pattern::Fields(parts.collect::<Resolved<_>>()?)
            }
            Pat::Or(pats) => {
                let start = bound.unwrap_or(self.scope.len());
                let one = |(k, pat)| self.alternative(pat, if k == 0 { bound } else { Some(start) });
                Pattern::Or(pats.iter().enumerate().map(one).collect::<Resolved<_>>()?)
            }
            Pat::Variant(name, fields) => match (name.as_str(), fields.as_slice()) {
                ("None", _) => Pattern::None,
                ("Some", [(_, pat)]) => Pattern::Some(Box::new(self.alternative(pat, bound)?)),
                _ => {
                    let (k, names) = self.variant_of(name)?;
                    Pattern::Variant(k, self.fields(name, &names, fields, bound)?)
                }
            },
            Pat::Struct(name, fields) => {
                let names = self.places(name)?;
                Pattern::Fields(self.fields(name, &names, fields, bound)?)
            }
        })
    }

    fn fields(&mut self, of: &str, names: &[&str], fields: &'a [(String, Pat)], bound: Option<usize>) -> Resolved<Box<[(u32, Pattern)]>> {
        let one = |(field, pat): &'a (String, Pat)| match names.iter().position(|name| name == field) {
            Some(place) => Ok((place as u32, self.alternative(pat, bound)?)),
            None => super::wrong(format!("`{of}` has no field `{field}`")),
        };
        fields.iter().map(one).collect()
    }

    fn bound(&mut self, name: &'a str, bound: Option<usize>) -> u32 {
        let earlier = bound.and_then(|start| self.scope[start..].iter().find(|(n, _)| *n == name));
        if let Some((_, Binding::Local(local))) = earlier {
            return *local;
        }
        let local = self.local();
        self.scope.push((name, Binding::Local(local)));
        local
    }
}
