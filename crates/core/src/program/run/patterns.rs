//! Patterns, and closures of values.

use super::{AnyValue, Bare, Frame, Step, fields, wrong};
use crate::program::code::{Filter, Lambda, Pattern};
use crate::semantics::Stuck;

impl<'a> Frame<'a> {
    /// Matches and binds. What a pattern that does not fit has bound is never read.
    #[inline]
    pub(super) fn fits(&mut self, pattern: &'a Pattern, value: &AnyValue) -> Step<bool> {
        match pattern {
            Pattern::Wild => Ok(true),
            Pattern::Bind(local) => {
                self.set(*local, value.clone());
                Ok(true)
            }
            pattern => self.matches(pattern, value),
        }
    }

    /// Binds a pattern that has to fit. A name takes the value itself.
    #[inline]
    pub(super) fn bind_owned(&mut self, pattern: &'a Pattern, value: AnyValue) -> Step<()> {
        match pattern {
            Pattern::Bind(local) => self.set(*local, value),
            pattern if self.fits(pattern, &value)? => {}
            _ => return Err(Box::new(Stuck::NoArm)),
        }
        Ok(())
    }

    fn matches(&mut self, pattern: &'a Pattern, value: &AnyValue) -> Step<bool> {
        Ok(match pattern {
            Pattern::Wild | Pattern::Bind(_) => self.fits(pattern, value)?,
            Pattern::At(local, pattern) => {
                self.set(*local, value.clone());
                self.fits(pattern, value)?
            }
            Pattern::Nat(k) => match value.bare {
                Bare::Nat(v) => v == *k,
                Bare::Int(v) => i128::from(v) == i128::from(*k),
                _ => return wrong("only a number fits a number"),
            },
            Pattern::Bool(b) => value.bare == Bare::Bool(*b),
            Pattern::None => !value.is_some(),
            Pattern::Some(pattern) => match (&**pattern, value.clone().inside()) {
                (_, None) => false,
                (Pattern::Wild, _) => true,
                (Pattern::Bind(local), Some(value)) => {
                    self.set(*local, value);
                    true
                }
                (pattern, Some(value)) => self.fits(pattern, &value)?,
            },
            Pattern::Fields(parts) => self.all_fit(parts, fields(value)?)?,
            Pattern::Variant(k, parts) => match &value.bare {
                Bare::Variant(v, values) => v == k && self.all_fit(parts, values)?,
                _ => return wrong("only an enum fits a variant"),
            },
            Pattern::Or(patterns) => {
                for pattern in patterns {
                    if self.fits(pattern, value)? {
                        return Ok(true);
                    }
                }
                false
            }
        })
    }

    fn all_fit(&mut self, parts: &'a [(u32, Pattern)], values: &[AnyValue]) -> Step<bool> {
        for (place, pattern) in parts {
            if !self.fits(pattern, &values[*place as usize])? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    #[inline]
    pub(super) fn bind<const N: usize>(
        &mut self,
        params: &'a [Pattern],
        args: [&AnyValue; N],
    ) -> Step<()> {
        self.count_instance()?;
        for (pattern, arg) in params.iter().zip(args) {
            if let Pattern::Bind(local) = pattern {
                self.set(*local, arg.clone());
            } else if !self.fits(pattern, arg)? {
                return Err(Box::new(Stuck::NoArm));
            }
        }
        Ok(())
    }
    #[inline]
    pub(super) fn apply<const N: usize>(
        &mut self,
        lambda: &'a Lambda,
        args: [&AnyValue; N],
    ) -> Step<AnyValue> {
        self.bind(&lambda.params, args)?;
        self.eval(&lambda.body)
    }
    #[inline]
    pub(super) fn holds<const N: usize>(
        &mut self,
        filter: &'a Filter,
        args: [&AnyValue; N],
    ) -> Step<bool> {
        self.bind(&filter.params, args)?;
        self.test(&filter.body)
    }
}
