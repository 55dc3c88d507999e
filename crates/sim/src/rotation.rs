//! Which nodes of a run rotate the first coordinator between instances. For example, in a rolling
//! upgrade p1 does after its restart, and the others do not.

use crate::chance::Chance;
use crate::plan::Plan;
use heardof_node::Config;

const STREAM: u64 = 5077;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Rotation {
    Nowhere,
    Everywhere,
    /// Each start of a process draws its setting.
    Mixed,
}

impl Rotation {
    pub(crate) fn of(plan: &Plan) -> Rotation {
        let all = [Rotation::Nowhere, Rotation::Everywhere, Rotation::Mixed];
        *Chance::of(plan.seed, STREAM).of_these(&all)
    }

    pub(crate) fn includes(self, node: &Config) -> bool {
        match self {
            Rotation::Nowhere => false,
            Rotation::Everywhere => true,
            Rotation::Mixed => Chance::of(node.seed, STREAM + 1).permille(500),
        }
    }
}
