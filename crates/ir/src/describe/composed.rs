//! Adds the code of other algorithms to one that uses them.
//!
//! That code has passed the checks of assembly, and has lost the marks that they read. So the
//! user's text is checked with stubs, for example of `Relay::send`, which are then replaced.

use super::{DescribeError, Described, Texts, assemble, describe, local, names};
use crate::components::{direct, is_generated, rounds};
use crate::typed::Typed;
use heardof_model::Value;
use heardof_model::declarations::Declarations;
use heardof_model::ir::{Algorithm, Component, Function, Sort};
use heardof_model::registration::ComponentVisitor;
use std::collections::BTreeSet;

/// The algorithms inside another one.
#[derive(Default)]
#[non_exhaustive]
pub struct Contained {
    /// In the order of the phase.
    pub components: Vec<Algorithm>,
    /// Those whose functions are called directly.
    pub called: Vec<Algorithm>,
}

impl Contained {
    /// Their structs and enums, which the outer algorithm may use.
    pub(super) fn sorts(&self) -> Vec<Sort> {
        self.all().flat_map(Algorithm::declared_sorts).cloned().collect()
    }

    fn all(&self) -> impl Iterator<Item = &Algorithm> {
        self.components.iter().chain(&self.called)
    }
}

/// Describes the components of a compiled algorithm.
pub(crate) struct Collector {
    pub declarations: Declarations,
    pub contained: Contained,
    pub error: Option<DescribeError>,
}

impl Collector {
    /// The outer algorithm. It gets the surroundings of those inside it, besides its `own`.
    pub(crate) fn assemble(mut self, texts: Texts, own: &str) -> Result<Algorithm, DescribeError> {
        let inner = self.contained.components.iter_mut().chain(&mut self.contained.called);
        let mut surroundings =
            BTreeSet::from_iter(inner.flat_map(|it| std::mem::take(&mut it.surroundings.0)));
        surroundings.extend(own.lines().map(String::from));

        let mut algorithm = assemble(texts, &self.declarations, &self.contained)?;
        algorithm.surroundings.0 = surroundings;
        Ok(algorithm)
    }

    fn describe<A: Described>(&mut self) -> Option<Algorithm> {
        A::Input::declare(&mut self.declarations);
        A::Parameters::declare(&mut self.declarations);
        describe::<A>().map_err(|error| self.error = Some(error)).ok()
    }
}

impl ComponentVisitor for Collector {
    fn declared<A: Described>(&mut self) {
        if let Some(algorithm) = self.describe::<A>() {
            self.contained.components.push(algorithm);
        }
    }

    fn called<A: Described>(&mut self) {
        if let Some(algorithm) = self.describe::<A>()
            && !self.contained.called.contains(&algorithm)
        {
            self.contained.called.push(algorithm);
        }
    }
}

/// Adds a stub for each direct call. Returns the code that replaces them.
pub(crate) fn add_stubs(
    algorithm: &mut Algorithm,
    called: &[Algorithm],
) -> Result<Vec<Function>, DescribeError> {
    let imports = direct::imports(algorithm, called).map_err(DescribeError::Sort)?;
    for function in imports.iter().filter(|function| !is_generated(&function.name)) {
        if let Some(own) = algorithm.function(&function.name) {
            return Err(DescribeError::Ambiguous {
                function: own.name.clone(),
                first: names::place(function),
                second: names::place(own),
            });
        }
        algorithm.functions.push(direct::stub(function));
    }
    Ok(imports)
}

/// Replaces the stubs and the placeholders of components.
pub(crate) fn complete(
    algorithm: &mut Algorithm,
    components: &[Component],
    imports: Vec<Function>,
    contained: &Contained,
) -> Result<(), DescribeError> {
    let is_composed = !components.is_empty() || !imports.is_empty();
    let written = is_composed.then(|| algorithm.clone());
    rounds::flatten(algorithm, components).map_err(DescribeError::Sort)?;
    let Some(written) = written else { return Ok(()) };

    algorithm.functions.retain(|own| imports.iter().all(|import| import.name != own.name));
    algorithm.functions.extend(imports);

    algorithm.imported_types = local::missing(algorithm, &contained.sorts())?;
    names::check(algorithm)?;

    let originals = Vec::from_iter(contained.all().chain([&written]));
    crate::sorts::infer_derived(algorithm, &originals).map_err(DescribeError::Sort)?;
    Typed::new(algorithm).map(drop).map_err(DescribeError::Sort)
}
