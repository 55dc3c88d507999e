//! A part of a specification function, compiled once. The checker evaluates conjuncts of formulas
//! this way.

use super::code::Routine;
use super::format::Format;
use super::resolve::{Param, Resolver};
use super::run::Frame;
use super::step::Step;
use super::{AnyValue, Program, parts, subjects_of};
use crate::ir::Speaks;
use crate::semantics::{Stuck, Subject};
use crate::typed::{Expr, Variable};
use crate::{Datum, Pid};

/// An expression of a [`Program`]'s specification, with its own free variables.
#[derive(Debug)]
pub struct Fragment {
    /// The number of the program that it was compiled for.
    program: u64,
    routine: Routine,
    helpers: Vec<Routine>,
}

impl Fragment {
    /// Compiles `body`. Its free variables are `subjects`, which are systems or heard-of sets, and
    /// `values`.
    pub fn new(
        program: &Program,
        speaks: Speaks,
        subjects: &[Variable],
        values: &[Variable],
        body: &Expr,
    ) -> Self {
        let (mut resolver, _) = Resolver::new(&program.typed);
        let subjects = subjects.iter().zip(subjects_of(speaks).iter().cloned());
        let routine = resolver.routine(
            subjects.chain(values.iter().map(|variable| (variable, Param::Value))),
            Ok(body),
        );
        Fragment { program: program.number, routine, helpers: resolver.helpers }
    }

    /// The value of a condition whose `values` are these processes.
    ///
    /// # Errors
    /// Where compiled code panics.
    pub fn holds(
        &self,
        program: &Program,
        subject: Subject<'_>,
        processes: &[Pid],
    ) -> Result<bool, Stuck> {
        self.run(program, subject, |frame, routine| {
            frame.decide(routine, processes.iter().map(|p| AnyValue::pid(*p)))
        })
    }

    /// The value of an expression of type `Pid` without `values`.
    ///
    /// # Errors
    /// Where compiled code panics.
    pub fn process(&self, program: &Program, subject: Subject<'_>) -> Result<Pid, Stuck> {
        self.run(program, subject, |frame, routine| parts::pid(&frame.start(routine, [])?))
    }

    /// The value of an expression of the sort `result`, whose `values` are given with their sorts.
    ///
    /// # Errors
    /// Where compiled code panics.
    pub fn value(
        &self,
        program: &Program,
        subject: Subject<'_>,
        values: &[(crate::Sort, &Datum)],
        result: &crate::Sort,
    ) -> Result<Datum, Stuck> {
        let convert = |(sort, datum): &(_, &Datum)| {
            Format::of(sort)
                .value(datum)
                .ok_or_else(|| Stuck::Sort(format!("{datum} is not a {sort}")))
        };
        let values = values.iter().map(convert).collect::<Result<Vec<_>, _>>()?;
        Ok(Format::of(result)
            .datum(&self.run(program, subject, |frame, routine| frame.start(routine, values))?))
    }

    fn run<T>(
        &self,
        program: &Program,
        subject: Subject<'_>,
        step: impl for<'a> FnOnce(&mut Frame<'a>, &'a Routine) -> Step<T>,
    ) -> Result<T, Stuck> {
        assert_eq!(
            self.program, program.number,
            "a fragment runs in the program that it was compiled for"
        );
        program.with_subject(subject, &self.routine, |sight| {
            Frame::run_with(program, &self.helpers, sight, |frame| step(frame, &self.routine))
        })
    }
}
