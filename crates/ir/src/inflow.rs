//! What flows into an algorithm from outside. A service gets these values from its clients and its
//! operator, and a component from the algorithm around it.
//!
//! Example: the proof of `p.total += request` assumes a size of [`Inflow::Request`].

use heardof_model::Sort;
use heardof_model::ir::Algorithm;

/// A value that an algorithm is given. Its proof may assume a size of the numbers in each.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Inflow {
    /// The argument of `init`.
    Input,
    /// The result of `ctx.parameters()`.
    Parameters,
    /// The result of `ctx.request()`.
    Request,
}

impl Inflow {
    /// In the order of their declaration.
    pub(crate) const ALL: [Inflow; 3] = [Inflow::Input, Inflow::Parameters, Inflow::Request];

    /// What messages call it. The function that supplies it to a component has this name.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Inflow::Input => "input",
            Inflow::Parameters => "parameters",
            Inflow::Request => "request",
        }
    }

    pub(crate) fn sort(self, algorithm: &Algorithm) -> &Sort {
        match self {
            Inflow::Input => &algorithm.input,
            Inflow::Parameters => &algorithm.parameters,
            Inflow::Request => &algorithm.request,
        }
    }
}
