//! The declarations of an algorithm as lines of text, such as `input: Bool`.
//!
//! Calls name functions by their index and values by their bytes, so both sides of a comparison
//! must have equal outlines.

use heardof_model::ir::{Algorithm, Field, Speaks, SpecKind};
use heardof_model::spec::{Spec, Specified};
use heardof_model::{Rounds, Sort, Value};

/// The types, rounds and marked functions of an algorithm.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Outline(pub(crate) Vec<String>);

impl Outline {
    /// The outline of an algorithm that was read.
    pub fn read(algorithm: &Algorithm) -> Outline {
        let Algorithm { fields, parameters, request, input, specs, transferable, .. } = algorithm;
        let names = algorithm.rounds.iter().map(|round| round.name.as_str()).collect();
        let messages = algorithm.rounds.iter().map(|round| round.message.clone()).collect();
        let specs = specs.iter().map(|spec| marked(&spec.name, &spec.kind, spec.speaks));

        let is_late = algorithm.adversary.as_ref().is_some_and(|adversary| adversary.is_late);
        let given = [parameters, request, input];
        Outline::new(fields, given, (names, messages), specs.collect(), [*transferable, is_late])
    }

    /// The first line of each outline at which the two differ.
    pub fn difference<'a>(&'a self, other: &'a Outline) -> Option<[&'a str; 2]> {
        let lines =
            |k| [self, other].map(|outline| outline.0.get(k).map_or("nothing", String::as_str));
        (0..self.0.len().max(other.0.len())).map(lines).find(|[own, other]| own != other)
    }

    pub(crate) fn compiled<P: Specified>(specs: &[Spec<P>]) -> Outline {
        let specs = specs.iter().map(|spec| marked(spec.name, &spec.kind, spec.run.speaks()));
        let given = [&P::Parameters::sort(), &P::Request::sort(), &P::Input::sort()];
        let rounds = (P::Rounds::names(), P::Rounds::messages());
        Outline::new(
            &P::fields(),
            given,
            rounds,
            specs.collect(),
            [P::transferable(), P::LATE_MESSAGES],
        )
    }

    fn new(
        fields: &[Field],
        [parameters, request, input]: [&Sort; 3],
        (rounds, messages): (Vec<&str>, Vec<Sort>),
        specs: Vec<String>,
        [transferable, late_messages]: [bool; 2],
    ) -> Outline {
        let mut lines = vec![
            format!("parameters: {parameters:?}"),
            format!("request: {request:?}"),
            format!("input: {input:?}"),
            format!("transferable: {transferable}"),
            format!("late messages: {late_messages}"),
        ];
        lines.extend(fields.iter().map(|field| format!("{field:?}")));
        lines.extend(
            rounds.iter().zip(messages).map(|(name, sort)| format!("round {name}: {sort:?}")),
        );
        lines.extend(specs);
        Outline(lines)
    }
}

fn marked(name: &str, kind: &SpecKind, speaks: Speaks) -> String {
    format!("{name}: {kind:?} of {speaks:?}")
}
