//! Patterns: the condition under which one matches, and the values of its variables.

use super::eval::{Eval, trouble};
use super::value::{Value, is_true};
use super::world::Lowered;
use crate::term::Term;
use heardof_core::ir::Pos;
use heardof_core::typed::{Constructor, Member, Pattern, Variable};

impl Eval<'_, '_> {
    /// Binds the pattern of a `let` or of a closure's parameter, which must match.
    pub(super) fn bind_irrefutable(
        &mut self,
        at: Pos,
        pattern: &Pattern,
        value: Value,
    ) -> Lowered<()> {
        let matches = self.bind(at, pattern, value)?;
        if !is_true(&self.world.terms, matches) {
            self.demand("match", at, matches);
        }
        Ok(())
    }

    /// The condition under which a pattern matches. Its variables are bound unless that is the
    /// literal `false`.
    pub(super) fn bind(&mut self, at: Pos, pattern: &Pattern, value: Value) -> Lowered<Term> {
        Ok(match pattern {
            Pattern::Wild => self.terms().bool(true),
            Pattern::Bind(variable) => {
                self.declare(variable, value);
                self.terms().bool(true)
            }
            Pattern::At(variable, inner) => {
                self.declare(variable, value.clone());
                self.bind(at, inner, value)?
            }
            Pattern::Or(alternatives) => {
                self.bind_alternatives(at, &pattern.variables(), alternatives, &value)?
            }
            Pattern::Nat(k) => {
                let (number, literal) = (self.as_scalar(at, value)?, self.written(at, *k)?);
                self.terms().eq(number, literal)
            }
            Pattern::Bool(expected) => {
                let truth = self.as_scalar(at, value)?;
                if *expected { truth } else { self.terms().not(truth) }
            }
            Pattern::Tuple(parts) => {
                let mut conditions = vec![];
                for (index, part) in parts.iter().enumerate() {
                    conditions.push(self.bind_field(at, part, &value, index)?);
                }
                self.terms().and(conditions)
            }
            Pattern::Construct(constructor, fields) => {
                self.bind_constructor(at, *constructor, fields, &value)?
            }
        })
    }

    /// The first alternative that matches gives the variables their values.
    fn bind_alternatives(
        &mut self,
        at: Pos,
        variables: &[&Variable],
        alternatives: &[Pattern],
        value: &Value,
    ) -> Lowered<Term> {
        let (never, mut cases) = (self.terms().bool(false), vec![]);
        for alternative in alternatives {
            cases.push(self.scoped(|eval| {
                let matches = eval.bind(at, alternative, value.clone())?;
                Ok((
                    matches,
                    variables
                        .iter()
                        .map(|variable| eval.value_of(variable).cloned())
                        .collect::<Vec<_>>(),
                ))
            })?);
        }
        cases.retain(|(matches, _)| *matches != never);
        for (index, variable) in variables.iter().enumerate() {
            let mut merged = None;
            for (matches, values) in cases.iter().rev() {
                let Some(own) = values[index].clone() else {
                    return trouble(
                        at,
                        format!("an alternative does not bind `{}`", variable.name),
                    );
                };
                merged = Some(match merged {
                    Some(later) => self.merged(at, *matches, own, later)?,
                    None => own,
                });
            }
            merged.into_iter().for_each(|value| self.declare(variable, value));
        }
        Ok(self.terms().or(cases.into_iter().map(|(matches, _)| matches)))
    }

    fn bind_field(
        &mut self,
        at: Pos,
        pattern: &Pattern,
        of: &Value,
        index: usize,
    ) -> Lowered<Term> {
        let field = self.fit(at, of.field(index))?;
        self.bind(at, pattern, field.clone())
    }

    fn bind_constructor(
        &mut self,
        at: Pos,
        constructor: Constructor,
        fields: &[(Member, Pattern)],
        value: &Value,
    ) -> Lowered<Term> {
        let mut conditions = vec![];
        match constructor {
            Constructor::None => {
                let (some, _) = self.option_parts(at, value)?;
                conditions.push(self.terms().not(some));
            }
            Constructor::Some => {
                let (some, content) = self.option_parts(at, value)?;
                conditions.push(some);
                for (_, pattern) in fields {
                    conditions.push(match &content {
                        Some(content) => self.bind(at, pattern, content.clone())?,
                        None => self.terms().bool(false),
                    });
                }
            }
            Constructor::Struct(_) => {
                for (member, pattern) in fields {
                    conditions.push(self.bind_field(at, pattern, value, member.index)?);
                }
            }
            Constructor::Variant { of, index, .. } => {
                let Value::Enum(_, tag, variants) = value else {
                    return trouble(at, format!("expected `{of}`, found {value:?}"));
                };
                let number = self.terms().int(index as i64);
                conditions.push(self.terms().eq(*tag, number));
                for (member, pattern) in fields {
                    conditions.push(
                        match variants[index].as_ref().and_then(|known| known.get(member.index)) {
                            Some(field) => self.bind(at, pattern, field.clone())?,
                            // No path constructs this variant.
                            None => self.terms().bool(false),
                        },
                    );
                }
            }
            Constructor::GoAhead
            | Constructor::Deadline
            | Constructor::Block
            | Constructor::Sync
            | Constructor::Benign
            | Constructor::ValueFaults
            | Constructor::Byzantine => {
                return trouble(at, "patterns of `Progress` and `Faults` are unsupported");
            }
        }
        Ok(self.terms().and(conditions))
    }
}
