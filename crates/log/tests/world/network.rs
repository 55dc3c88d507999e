//! What happens to messages on their way.

/// The links that are cut for a while.
#[derive(Clone, Copy, Debug)]
pub enum Cut {
    /// Two parts: those whose bits are set, and the others.
    Split(u64),
    /// The same, and one that both hear.
    Bridge(u64, usize),
    /// One alone.
    Isolate(usize),
    /// The first does not hear the second.
    OneWay(usize, usize),
    /// One replica can send but not receive.
    Deaf(usize),
    /// The links of one come and go.
    Flap(usize),
    /// What is sent to one arrives at the end, all at once.
    Clog(usize),
}

/// The network of a run; shares in hundredths.
#[derive(Clone, Debug, Default)]
pub struct Network {
    pub loss: u64,
    pub delay: u64,
    /// What arrives twice, and what arrives again long after.
    pub twice: u64,
    pub stale: u64,
    /// Frames with a wrong bit.
    pub flipped: u64,
    /// Until then.
    pub cut: Option<(u64, Cut)>,
}

impl Network {
    /// When a message that is sent now leaves; `None`: never.
    pub fn leaves(&self, now: u64, from: usize, to: usize) -> Option<u64> {
        let Some((until, cut)) = self.cut.filter(|(until, _)| now < *until) else { return Some(now) };
        let side = |mask: u64, p: usize| mask >> p & 1;
        let hears = match cut {
            Cut::Split(mask) => side(mask, from) == side(mask, to),
            Cut::Bridge(mask, both) => from == both || to == both || side(mask, from) == side(mask, to),
            Cut::Isolate(one) => from != one && to != one,
            Cut::OneWay(deaf, other) => (from, to) != (other, deaf),
            Cut::Deaf(one) => to != one,
            Cut::Flap(one) => from != one && to != one || (now / 5_000_000).is_multiple_of(2),
            Cut::Clog(one) => return Some(if to == one { until } else { now }),
        };
        hears.then_some(now)
    }
}
