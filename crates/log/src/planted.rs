//! Bugs to plant, as in `heardof_node`: mistakes that somebody could make here, and that whole logs in virtual time have to show (`crates/canaries`).

/// A mistake.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Bug {
    /// A command that comes again is executed again.
    Twice,
    /// A snapshot does not say which commands were executed.
    SessionsLost,
    /// Who asks for the log is sent the slot after the one it misses.
    LogShifted,
    /// A snapshot is taken for one of a slot earlier.
    SnapshotBehind,
    /// A replica joins slots whose leader it cannot know.
    WindowIgnored,
    /// A vote is not written, and nobody waits for it.
    VoteUnkept,
    /// Who comes back goes on in the phase in which it had spoken.
    SamePhase,
    /// Who has forgotten everything votes at once where the others are.
    PlaceGuessed,
    /// A read is answered without asking anybody.
    ReadAtOnce,
    /// A new replica takes part before it knows where its epoch begins.
    JoinsEarly,
    /// A replica whose log does not go back far enough sends what it has.
    Truncated,
    /// Instances go on whose slots were learned from others.
    PlacesKept,
}

#[cfg(feature = "canaries")]
pub use planting::{ALL, plant, planted};

/// Whether this bug is there.
#[cfg(not(feature = "canaries"))]
#[inline(always)]
pub(crate) const fn planted(_: Bug) -> bool {
    false
}

#[cfg(feature = "canaries")]
mod planting {
    use super::Bug;
    use std::sync::atomic::{AtomicU8, Ordering};

    /// All of them.
    pub const ALL: [Bug; 12] = [
        Bug::Twice,
        Bug::SessionsLost,
        Bug::LogShifted,
        Bug::SnapshotBehind,
        Bug::WindowIgnored,
        Bug::VoteUnkept,
        Bug::SamePhase,
        Bug::PlaceGuessed,
        Bug::ReadAtOnce,
        Bug::JoinsEarly,
        Bug::Truncated,
        Bug::PlacesKept,
    ];
    const NOTHING: u8 = u8::MAX;
    static PLANTED: AtomicU8 = AtomicU8::new(NOTHING);

    /// Plants a bug in all replicas of this program, in the place of the last one.
    pub fn plant(bug: Option<Bug>) {
        PLANTED.store(bug.map_or(NOTHING, |bug| bug as u8), Ordering::Relaxed);
    }
    /// Whether this bug is there.
    pub fn planted(bug: Bug) -> bool {
        PLANTED.load(Ordering::Relaxed) == bug as u8
    }
}
