//! Bugs to inject, as in `heardof_node`: plausible mistakes that the simulation of whole logs must
//! find (`testing/canaries`).

heardof_core::bugs! {
    /// A command that comes again is executed again.
    Twice "twice",
    /// A snapshot does not say which commands were executed.
    SessionsLost "sessions-lost",
    /// A replica that asks for the log is sent the slot after the one it misses.
    LogShifted "log-shifted",
    /// A snapshot is taken for one of a slot earlier.
    SnapshotBehind "snapshot-behind",
    /// A replica joins slots whose leader it cannot know.
    WindowIgnored "window-ignored",
    /// A vote is sent without being written to disk.
    VoteUnkept "vote-unkept",
    /// A vote is sent while a worker still syncs it.
    VoteUnsynced "vote-unsynced",
    /// A restarted replica continues in the phase in which it had already sent messages.
    SamePhase "same-phase",
    /// A replica that has lost its state votes at once in the others' current slots.
    PlaceGuessed "place-guessed",
    /// A replica is ready before its state is on disk.
    ReadyUnstored "ready-unstored",
    /// A replica is ready before it has caught up.
    ReadyBehind "ready-behind",
    /// A member is removed although those that remain lack the state.
    RemovalCountsAll "removal-counts-all",
    /// A new data directory votes without a claim in the log.
    HolderUnrecorded "holder-unrecorded",
    /// A member goes on from a directory with less than it had confirmed.
    OlderCopyVotes "older-copy-votes",
    /// Empty data directories found a cluster without consent.
    FoundsUnasked "founds-unasked",
    /// A data directory votes at a new address as it did at the old one.
    MovedVotes "moved-votes",
    /// A witness remembers only the last directory that has run under a name.
    WitnessForgets "witness-forgets",
    /// A caller is taken for the member whose name it uses, although that member answers.
    RivalAccepted "rival-accepted",
    /// A link that has reached another process, or carries nothing, is never dialled again.
    WrongCalleeKept "wrong-callee-kept",
    /// A replica goes on when its data directory is deleted or covered.
    LostDirectoryUnnoticed "lost-directory-unnoticed",
    /// A member stands for election as soon as it has lost the leader itself.
    StandsAlone "stands-alone",
    /// A member that lacks the leader or a majority uses no relay.
    RelayUnused "relay-unused",
    /// A distant member counts like a near one.
    DistanceIgnored "distance-ignored",
    /// A reading of another clock is taken to be as old as the last turn before a stall.
    StallCountsTwice "stall-counts-twice",
    /// A follower's clock stays ahead of the commands that it applies.
    FollowerKeepsGain "follower-keeps-gain",
    /// A reading of another clock counts although commands have followed it.
    OldReadingFollowed "old-reading-followed",
    /// A new leader times its batches before it has applied those of the last one.
    TimedBeforeApplied "timed-before-applied",
    /// A batch has the time of an earlier reading, from before its commands have arrived.
    StaleStamp "stale-stamp",
    /// The wall clocks measure the downtime.
    DowntimeByWall "downtime-by-wall",
    /// A read is answered without asking other replicas.
    ReadAtOnce "read-at-once",
    /// A new replica takes part before it knows where its epoch begins.
    JoinsEarly "joins-early",
    /// A replica whose log does not go back far enough sends what it has.
    Truncated "truncated",
    /// Instances go on whose slots were learned from others.
    PlacesKept "places-kept",
    /// A replica whose snapshot cannot be decoded starts with an empty state.
    RestoreUnchecked "restore-unchecked",
    /// A snapshot that could not be written to its end replaces the journals.
    WriteUnchecked "write-unchecked",
    /// A command that cannot be decoded is skipped.
    UndecodableSkipped "undecodable-skipped",
    /// A panic is reported to the caller without being recorded in the log.
    PanicUnrecorded "panic-unrecorded",
    /// A command that panics is left out although a run that has ended may have answered it.
    SuspectsIgnored "suspects-ignored",
    /// A snapshot lacks a command that has panicked and has no verdict yet.
    DoubtfulStateCopied "doubtful-state-copied",
    /// A restart replays the log from whatever initial state the program passes.
    FoundingUnstored "founding-unstored",
    /// A replica without data replays the log from its own initial state.
    FoundingUnshared "founding-unshared",
    /// A program replays the commands of another one without consent.
    ReplayUnchecked "replay-unchecked",
    /// A cache becomes the reference with its program.
    CachePromoted "cache-promoted",
    /// A read sees a cache before an authority has confirmed its answers.
    AnswersUnconfirmed "answers-unconfirmed",
    /// A replica with another program proposes its commands itself, and an unreadable one stops others.
    CommandsUnpassed "commands-unpassed",
    /// Replicas of different clusters work together.
    IdentityUnchecked "identity-unchecked",
    /// A replica with an empty data directory creates a cluster without waiting for calls of an
    /// existing one.
    FoundsAtOnce "founds-at-once",
    /// A joiner asks to be added before it has caught up.
    JoinerUnprepared "joiner-unprepared",
    /// A joiner does not store its request, and so counts as a replica that has lost its votes
    /// after a crash.
    TicketLost "ticket-lost",
    /// A removed replica asks to be added again.
    RemovedRejoins "removed-rejoins",
    /// A journal that is cut short or zeroed is taken for one with a torn last write.
    DamageIsTorn "damage-is-torn",
    /// Sectors from an earlier use of a journal's file are read.
    OldSectorsRead "old-sectors-read",
    /// A missing last journal goes unnoticed.
    LastJournalOptional "last-journal-optional",
    /// Replicas with conflicting decisions go on.
    ConflictIgnored "conflict-ignored",
    /// A replica takes the slots of another one before it has compared their logs.
    HistoryUnchecked "history-unchecked",
    /// A backup is taken without asking the other replicas how far the log is.
    BackupWithoutBarrier "backup-without-barrier",
    /// A backup gets its name before its content is durable.
    BackupUnsynced "backup-unsynced",
    /// A restored cluster has the identity of the old one.
    RestoreKeepsIdentity "restore-keeps-identity",
    /// A recovered cluster has the identity of the old one.
    RecoveryKeepsIdentity "recovery-keeps-identity",
    /// All restores and recoveries of one state continue at the same slot.
    ForksOverlap "forks-overlap",
    /// A subscriber may resume at a position that its history has not reached.
    PositionUnchecked "position-unchecked",
    /// A start does not notice that a recovery was interrupted.
    RecoveryUnmarked "recovery-unmarked",
    /// A restore reads the backup and changes the state on disk before it marks the data directory.
    RestoreMarkedLate "restore-marked-late",
    /// A recovery takes a vote of one directory, although another one has the decision.
    VoteBeatsDecision "vote-beats-decision",
    /// A recovery takes only the applied slots of the other directories, and not their rounds.
    CopiedRoundsIgnored "copied-rounds-ignored",
    /// A new replica adopts the identity of any cluster that calls its address.
    NeighbourAdopted "neighbour-adopted",
    /// A new replica forwards commands before it knows the cluster of the receiver.
    ForwardsToNeighbour "forwards-to-neighbour",
    /// Journals are deleted although the state on disk that replaces them is not synced.
    CheckpointUnsynced "checkpoint-unsynced",
    /// A state on disk does not store the request ids of its batches.
    RequestIdsUnstored "request-ids-unstored",
    /// A replica stops if it cannot copy its state for another replica or a backup.
    FailedCopyStops "failed-copy-stops",
    /// A replica stops if it cannot store the state that it receives.
    FailedReceiveStops "failed-receive-stops",
    /// A replica stops if it cannot write a snapshot, although its journals are complete.
    FailedSnapshotStops "failed-snapshot-stops",
    /// Receivers share one view of a state on disk, so a stalled one blocks the others.
    ViewShared "view-shared",
    /// The answers of a state on disk are not compared.
    AnswersUncompared "answers-uncompared",
    /// The contents of a state on disk are not compared.
    ContentsUncompared "contents-uncompared",
    /// A request that is reported as cancelled is submitted.
    CancelIgnored "cancel-ignored",
    /// A read runs after its caller has given up.
    ExpiredReadRuns "expired-read-runs",
    /// A view of a state on disk is opened before the batch with the answered commands is committed.
    ViewBeforeCommit "view-before-commit",
    /// An attempt is judged by the ids that are kept when it arrives, however late that is.
    LateAttemptRuns "late-attempt-runs",
    /// A program submits its open commands again to a log that has forgotten it.
    ForgottenResubmitted "forgotten-resubmitted",
    /// Commands with the same id are compared by the positions of their fields.
    CommandsByPosition "commands-by-position",
    /// A program proposes its own version of the commands, whatever the other members understand.
    NewestVersionProposed "newest-version-proposed",
    /// A subscriber is not told that a snapshot has replaced entries.
    GapUnreported "gap-unreported",
    /// Entries that an algorithm commits after a seal are applied.
    AppliedAfterSeal "applied-after-seal",
    /// Slots that were decided after a seal are applied.
    SlotsAfterSeal "slots-after-seal",
    /// A replica answers a late frame of a segment that it has deleted, from the initial state.
    DeletedSegmentVotes "deleted-segment-votes",
    /// A segment starts before its seal is durable.
    StartedBeforeDurable "started-before-durable",
    /// The reports of a majority end a segment without its algorithm.
    SealFromMajority "seal-from-majority",
    /// A member that has frozen its algorithm resumes it after a restart.
    FreezeForgotten "freeze-forgotten",
    /// A replica that has lost its votes takes part after any seal, also an old one.
    AnySealAdmits "any-seal-admits",
    /// In the segment of an algorithm, a read relies on how far a majority has applied the log.
    ReadWithoutMarker "read-without-marker",
    /// In the segment of an algorithm, a read relies on the reports of all members but one.
    ReadOmitsMember "read-omits-member",
    /// A replica keeps no record of its open request for the log, and so repeats it.
    LogRequestRepeated "log-request-repeated",
    /// A leader takes each of its slow syncs for a pause, and drops the commands of others.
    SlowSyncIsPause "slow-sync-is-pause",
    /// A slow member chooses its delegate anew with each report.
    DelegateForgotten "delegate-forgotten",
    /// A batch stays open although a delegate has committed its commands.
    ExecutedRelayed "executed-relayed",
    /// A member whose route returns offers the commands of its open batches again.
    OfferRepeated "offer-repeated",
    /// A request that an algorithm has passed over waits for the turn of its member.
    PassedOverWaits "passed-over-waits",
    /// Commands take any number of relays.
    RelaysCircle "relays-circle",
    /// Members with a replayed state wait without end for that of a member that has lost its data.
    EmptySourceAwaited "empty-source-awaited",
}
