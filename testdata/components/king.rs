//! A long-lived layer above a synchronous Byzantine consensus.

use heardof::components::*;
use heardof::prelude::*;
use heardof_algorithms::phase_king::{Faulty, PhaseKing};

#[derive(State)]
#[parameters(Faulty)]
pub struct Court {
    pub wish: bool,
    pub king: Option<PhaseKing<bool>>,
}

#[process]
impl Process for Court {
    type Input = bool;
    type Rounds = RoundsOf<Agree>;
    fn init(wish: bool, _ctx: &Context<Faulty>) -> Self {
        Self { wish, king: None }
    }
    fn faults(parameters: &Faulty) -> Faults {
        Faults::Byzantine { at_most: parameters.f }
    }
}

pub struct Agree;

#[round]
impl Component<Court> for Agree {
    type Algorithm = PhaseKing<bool>;
    fn state(p: &Court) -> &Option<Self::Algorithm> {
        &p.king
    }
    fn state_mut(p: &mut Court) -> &mut Option<Self::Algorithm> {
        &mut p.king
    }
    fn input(p: &Court) -> bool {
        p.wish
    }
}

#[spec]
impl Court {
    #[property]
    pub fn same(s: &System<Self>) -> bool {
        let decided = |v| s.exists(|i| s[i].king.as_ref().is_some_and(|k| k.decision == Some(v)));
        !(decided(true) && decided(false))
    }
    #[safety]
    pub fn synchronous(ho: &HeardOf<Self>) -> bool {
        ho.forall_pairs(|p, q| ho.of(p).contains(&q))
    }
    #[resilience]
    pub fn enough(n: usize, parameters: &Faulty) -> bool {
        n > 4 * parameters.f
    }
}
