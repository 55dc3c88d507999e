//! Bugs to inject, as in `heardof_node`: mistakes that somebody could make here, and that whole logs in virtual time have to show (`crates/canaries`).

heardof_core::bugs! {
    /// A command that comes again is executed again.
    Twice "twice",
    /// A snapshot does not say which commands were executed.
    SessionsLost "sessions-lost",
    /// Who asks for the log is sent the slot after the one it misses.
    LogShifted "log-shifted",
    /// A snapshot is taken for one of a slot earlier.
    SnapshotBehind "snapshot-behind",
    /// A replica joins slots whose leader it cannot know.
    WindowIgnored "window-ignored",
    /// A vote is not written, and nobody waits for it.
    VoteUnkept "vote-unkept",
    /// Who comes back goes on in the phase in which it had spoken.
    SamePhase "same-phase",
    /// Who has forgotten everything votes at once where the others are.
    PlaceGuessed "place-guessed",
    /// A read is answered without asking anybody.
    ReadAtOnce "read-at-once",
    /// A new replica takes part before it knows where its epoch begins.
    JoinsEarly "joins-early",
    /// A replica whose log does not go back far enough sends what it has.
    Truncated "truncated",
    /// Instances go on whose slots were learned from others.
    PlacesKept "places-kept",
}
