//! The expansions of `ho.crashes(f)` and `s.correct()`. A process has crashed once it is outside
//! the kernel.

use super::build::Site;
use crate::typed::{Expr, HeardOfOp, SetOp, SystemOp, Ty};
use heardof_model::ir::Op;

impl Site<'_> {
    /// `s.set(|p| s.kernel().contains(&p))`
    pub(super) fn correct(&mut self, system: Expr) -> Expr {
        let system = self.simple(system);
        let kernel = self.call(SystemOp::Kernel, [system.clone()]);
        let is_alive =
            self.closure("p", &Ty::Pid, |site, p| site.call(SetOp::Contains, [kernel, p]));
        self.call(SystemOp::Set, [system, is_alive])
    }

    /// `ho.kernel().len() + at_most >= ho.n() && ho.forall(|p| ho.of(p) ⊆ ho.kernel_before())`
    pub(super) fn crashes(&mut self, ho: Expr, at_most: Expr) -> Expr {
        let ho = self.simple(ho);
        let kernel = self.call(HeardOfOp::Kernel, [ho.clone()]);
        let survivors = self.call(SetOp::Len, [kernel]);
        let covered = self.op(survivors, Op::Add, at_most);
        let n = self.call(HeardOfOp::N, [ho.clone()]);
        let are_few = self.op(covered, Op::Ge, n);

        let hears_no_crashed = self.closure("p", &Ty::Pid, |site, p| {
            let heard = site.call(HeardOfOp::Of, [ho.clone(), p]);
            let alive = site.call(HeardOfOp::KernelBefore, [ho.clone()]);
            site.call(SetOp::IsSubset, [heard, alive])
        });
        let are_permanent = self.call(HeardOfOp::Forall, [ho, hears_no_crashed]);
        self.op(are_few, Op::And, are_permanent)
    }
}
