//! Which expressions always have a value and change nothing: those need not be computed where their
//! value is unused.
//!
//! Worked example: `implies(s[i].decision.is_some(), s.exists(|j| ..))` is a call, and compiled
//! code computes both arguments. Where the second one cannot get stuck the result is that of
//! `!s[i].decision.is_some() || s.exists(|j| ..)`, which most often stops at the first.

use crate::ir::Op;
use crate::program::code::{Code, Count, Messages, Method, Place, Root, Test, Who};

/// Literals up to here are small: a few of them and numbers of processes added and multiplied fit
/// into a word.
const SMALL: u64 = 1 << 16;

/// What is known of an algorithm.
#[derive(Clone, Copy, Default)]
pub(super) struct Total {
    /// Whether every phase has a coordinator, whatever the parameters are.
    has_coordinators: bool,
}

impl Total {
    /// For an algorithm with this function; `None`: the coordinator rotates.
    pub(super) fn with(coordinator: Option<&Code>) -> Total {
        let of_parts = Total::default();
        // The second argument is the number of processes, of which there is one at least.
        let is_n = |n: &Count| matches!(n, Count::Code(Code::Read(Place { root: Root::Local(1), fields })) if fields.is_empty());
        let rotates = |code: &Code| match code {
            Code::Method(method) => match &**method {
                Method::Rotate(phase, n) => is_n(n) && of_parts.code(phase),
                Method::RotateFrom(phase, first, n) => {
                    is_n(n) && of_parts.code(phase) && of_parts.code(first)
                }
                _ => false,
            },
            code => of_parts.code(code),
        };
        Total { has_coordinators: coordinator.is_none_or(rotates) }
    }

    pub(super) fn test(&self, test: &Test) -> bool {
        match test {
            Test::Always(_) | Test::IsCoordinator | Test::Uniform(_) => true,
            Test::Code(of) | Test::IsSome(of) | Test::IsFirst(of) | Test::IsEmpty(of) => {
                self.code(of)
            }
            Test::Not(of) => self.test(of),
            Test::And(of) | Test::Or(of) | Test::Implies(of) => {
                self.test(&of.0) && self.test(&of.1)
            }
            Test::If(of) => self.test(&of.0) && self.test(&of.1) && self.test(&of.2),
            Test::Numbers(_, of) => self.count(&of.0) && self.count(&of.1),
            Test::Equal(of) | Test::Ordered(_, of) | Test::Is(of) | Test::SameProcess(of) => {
                self.code(&of.0) && self.code(&of.1)
            }
            Test::Processes { test, .. } | Test::Pairs(_, test) => self.test(&test.body),
            Test::Messages { of, .. } => matches!(of.0, Messages::Own) && self.test(&of.1.body),
            _ => false,
        }
    }

    fn count(&self, of: &Count) -> bool {
        match of {
            Count::Code(of) | Count::OfPhase(of) | Count::OfPid(of) => self.code(of),
            Count::Calculate { op: Op::Add | Op::Mul, most: u64::MAX, of } => {
                self.is_small(&of.0) && self.is_small(&of.1)
            }
            other => self.is_small(other),
        }
    }

    /// Whether it is a small number, or one of processes.
    fn is_small(&self, of: &Count) -> bool {
        match of {
            Count::Number(k) => *k < SMALL,
            Count::N | Count::NOf(_) | Count::MinLen(_) | Count::Heard(Messages::Own) => true,
            Count::Processes(_, each) => self.test(&each.body),
            Count::Messages(of) => matches!(of.0, Messages::Own) && self.test(&of.1.body),
            _ => false,
        }
    }

    fn code(&self, of: &Code) -> bool {
        match of {
            Code::Value(_) | Code::Pid(_) => true,
            Code::Read(Place { root, .. }) => match root {
                // Those that are gone through follow the text; another one may have no state.
                Root::Now(_, who) | Root::First(_, who) => matches!(who, Who::Register(_)),
                _ => true,
            },
            Code::Method(method) => match &**method {
                Method::Id | Method::Coordinator | Method::Phase | Method::PhaseOf(_) => true,
                Method::CoordinatorOf(_) => self.has_coordinators,
                _ => false,
            },
            Code::Some(inner) => self.code(inner),
            Code::Tuple(parts) => parts.iter().all(|part| self.code(part)),
            Code::Test(of) => self.test(of),
            Code::Count(of) => self.count(of),
            _ => false,
        }
    }
}
