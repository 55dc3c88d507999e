//! The methods of the library's problems that have a default. The text of a problem has no bodies for
//! them, so assembly adds what its properties call.
//!
//! Example: an `AtomicObject` without `read_position` gets `(fn read_position (_s _client) None)`.

use crate::adversary::uncalled;
use crate::components::function;
use crate::sorts::Ty;
use heardof_model::ir::reserved::REFUSES;
use heardof_model::ir::{Algorithm, ExprNode, Function};

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Provided {
    IsRefusal,
    ReadPosition,
}

impl Provided {
    const ALL: [Provided; 2] = [Provided::IsRefusal, Provided::ReadPosition];

    /// The one that `method` of `problem` is.
    pub(crate) fn of(problem: &str, method: &str) -> Option<Provided> {
        Provided::ALL.into_iter().find(|it| it.names() == (problem, method))
    }

    /// Those of its problem and of itself.
    fn names(self) -> (&'static str, &'static str) {
        match self {
            Provided::IsRefusal => ("Linearizable", "is_refusal"),
            Provided::ReadPosition => ("AtomicObject", "read_position"),
        }
    }

    fn default(self) -> Function {
        function(match self {
            Provided::IsRefusal => "(fn is_refusal (_answer) false)",
            Provided::ReadPosition => "(fn read_position (_s _client) (variant None ()))",
        })
    }

    /// Whether the algorithm claims its problem, and a function of a problem calls it.
    fn is_needed(self, algorithm: &Algorithm) -> bool {
        let (problem, method) = self.names();
        let specs = algorithm.specs.iter().filter(|spec| spec.problem.is_some());
        let mut bodies = specs.flat_map(|spec| &spec.function.body);

        algorithm.problems.iter().any(|name| name == problem)
            && bodies.any(|body| {
                body.any(&|e| matches!(&e.node, ExprNode::Call(name, _) if name == method))
            })
    }
}

/// The defaults that the algorithm needs besides the `overridden` methods, and [`REFUSES`].
pub(crate) fn helpers(algorithm: &Algorithm, overridden: &[Provided]) -> Vec<Function> {
    let is_missing = |it: &Provided| !overridden.contains(it) && it.is_needed(algorithm);
    let defaults = Provided::ALL.into_iter().filter(is_missing).map(Provided::default);
    defaults.chain(overridden.contains(&Provided::IsRefusal).then(|| refusal(algorithm))).collect()
}

/// The helper that gives the user's `is_refusal` its types, and marks it as the problem's method.
fn refusal(algorithm: &Algorithm) -> Function {
    let text = "(fn refuses (old new) (method is_some_and (method answer old new) \
                (lam (answer) (call is_refusal answer))))";
    let state = Ty::of(&algorithm.state);
    uncalled(function(text), REFUSES.into(), &[state.clone(), state], &Ty::Bool)
}
