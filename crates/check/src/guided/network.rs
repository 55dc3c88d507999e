//! Which links are down for some rounds. Independent losses rarely break a quorum protocol.
//!
//! Example: with five processes and majorities, a partition separates three processes from two.

use crate::options::MAX_N;
use crate::random::Random;
use heardof_core::Pid;

/// A behaviour of the network that lasts for a whole run, as far as the predicates admit it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Regime {
    /// No message is lost.
    Reliable,
    /// No process hears the last one.
    OneMissing,
    /// Every process hears only itself.
    Isolation,
    /// It changes every few rounds.
    Changing,
}

/// For each process: the senders that it does not hear, as a mask.
#[derive(Clone, Copy, Default)]
pub(super) struct Network([u64; MAX_N]);

impl Network {
    /// The first network of a run of `n` processes.
    pub(super) fn of(regime: Regime, n: usize) -> Network {
        match regime {
            Regime::Reliable | Regime::Changing => Network::default(),
            Regime::OneMissing => Network::senders(!(1 << (n - 1))),
            Regime::Isolation => Network::receivers(0),
        }
    }

    /// Mostly a partition between `side` and the others.
    pub(super) fn around(side: u64, n: usize, random: &mut Random) -> Network {
        match random.below(16) {
            0 => Network::senders(side),
            1 => Network::receivers(side),
            // Single links are down, in one direction.
            2 => Network::with(|p| {
                (0..n).filter(|q| *q != p && random.one_in(n)).map(|q| 1 << q).sum()
            }),
            3..=8 => Network::partition(side, 1 << random.below(n)),
            _ => Network::partition(side, 0),
        }
    }

    /// Messages arrive within `side` and within its complement. The `bridges` are on both sides.
    pub(super) fn partition(side: u64, bridges: u64) -> Network {
        Network::with(|p| match (bridges >> p & 1, side >> p & 1) {
            (1, _) => 0,
            (_, 1) => !side & !bridges,
            _ => side & !bridges,
        })
    }

    /// Every process hears this set.
    pub(super) fn senders(set: u64) -> Network {
        Network([!set; MAX_N])
    }

    /// This set hears all processes, and the others hear only themselves.
    fn receivers(set: u64) -> Network {
        Network::with(|p| if set >> p & 1 == 1 { 0 } else { !(1 << p) })
    }

    fn with(lost: impl FnMut(usize) -> u64) -> Network {
        Network(std::array::from_fn(lost))
    }

    /// The senders that `p` does not hear.
    pub(super) fn lost(&self, p: Pid) -> u64 {
        self.0[p.index()]
    }
}
