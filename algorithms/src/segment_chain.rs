//! How `heardof-log` makes one log from many runs of an algorithm. This is a model of that code, and
//! no algorithm to deploy.
//! - The algorithms of the segments are abstract. By prefix agreement, a run has one entry at each
//!   position. Process 0 keeps these entries, and its requests choose them. No replica has that role.
//! - That guarantee ends if a process votes in a run whose earlier votes it has deleted.
//! - The next members and the next algorithm are the value of a seal, so agreement includes them.
//!   Any process may take part in any segment.
//! - Every step is optional and moves one entry. Several phases stand for a batch or a snapshot.
//! - Lost disks, reads, sessions, progress, and the window of the built-in slots are not modelled.

use heardof::prelude::*;

/// What a replica asks an algorithm to commit.
#[derive(Data)]
pub struct Batch<C> {
    /// It ends its segment, unless an earlier one has.
    pub is_seal: bool,
    /// Commands, or the content of the seal.
    pub value: C,
}

/// A batch in the log.
#[derive(Data)]
pub struct Entry<C> {
    /// The segment that has committed it. A segment is named by its first slot.
    pub segment: usize,
    /// What was committed.
    pub batch: Batch<C>,
}

/// The part of one process in the run of a segment. It is on the disk.
#[derive(Data)]
pub struct Run {
    /// The segment.
    pub segment: usize,
    /// The process may have voted in it before it started this run from `init`.
    pub has_forgotten: bool,
}

/// A chain of sealed segments: the stop-sign method [Lamport, Malkhi, Zhou: Reconfiguring a state
/// machine, 2010], with crashes and with the deletion of finished segments.
#[derive(State)]
#[requests(Batch<C>)]
pub struct SegmentChain<C> {
    /// The applied entries, by slot.
    pub log: Vec<Entry<C>>,
    /// How many of them are on the disk.
    #[output]
    pub stored: usize,
    /// The only run whose votes the process has.
    pub run: Run,
    /// At process 0: what the runs have committed, by segment and slot.
    pub committed: Map<(usize, usize), Batch<C>>,
    /// The entries that clients have seen at this process, also before its crashes.
    #[ghost]
    pub answered: Vec<Entry<C>>,
}

/// The segment of `slot`, which the last seal before it has begun.
#[pure]
pub fn segment_of<C: Value>(log: &[Entry<C>], slot: usize) -> usize {
    if slot == 0 || log[slot - 1].batch.is_seal { slot } else { log[slot - 1].segment }
}

#[pure]
impl<C: Value> SegmentChain<C> {
    /// The segment of the next slot.
    pub fn segment(&self) -> usize {
        segment_of(&self.log, self.log.len())
    }
    /// Applies an entry, and answers its clients without waiting for the disk.
    pub fn apply(&mut self, entry: Entry<C>) {
        if self.answered.len() == self.log.len() {
            self.answered.push(entry.clone());
        }
        self.log.push(entry);
    }
    /// Starts a run from `init`, which deletes the votes of the last one.
    pub fn start(&mut self, segment: usize) {
        let has_forgotten = self.run.has_forgotten || segment <= self.run.segment;
        self.run = Run { segment, has_forgotten };
    }
}

#[process]
impl<C: Value> Process for SegmentChain<C> {
    type Input = ();
    type Rounds = (Commit, Apply, CatchUp, Store, Start, Crash);
    const TRANSFERABLE: bool = false; // Each process has its own disk.
    fn init(_input: (), _ctx: &Context<(), Batch<C>>) -> Self {
        Self {
            log: Vec::new(),
            stored: 0,
            run: Run { segment: 0, has_forgotten: false },
            committed: Map::new(),
            answered: Vec::new(),
        }
    }
}

/// A run commits any batch in a free slot. It knows nothing of seals, so it goes on after one.
pub struct Commit;
/// A process applies the next entry of its run, up to the first seal: `SegmentRun::scan`.
pub struct Apply;
/// A process takes the next entry from the log of any peer: `Replica::learn`.
pub struct CatchUp;
/// A process may write one more entry to its disk.
pub struct Store;
/// A process may start a later segment if the slots before it are stored: `Segmented::may_start`.
pub struct Start;
/// A process may crash, and restart from its disk.
pub struct Crash;

#[round]
impl<C: Value> Round<SegmentChain<C>> for Commit {
    type Message = (Run, usize);
    fn send(p: &SegmentChain<C>, _ctx: &Context<(), Batch<C>>) -> Outbox<Self::Message> {
        to(Pid::new(0), (p.run.clone(), p.log.len()))
    }
    fn update(
        p: &mut SegmentChain<C>,
        mailbox: &Mailbox<Self::Message>,
        ctx: &Context<(), Batch<C>>,
    ) {
        let Some((run, slot)) = mailbox.pick(|_| true) else { return };
        let is_free = !p.committed.contains_key(&(run.segment, *slot));
        let is_unsafe =
            mailbox.any(|(voter, _)| voter.segment == run.segment && voter.has_forgotten);

        if (is_free || is_unsafe)
            && let Some(batch) = ctx.request()
        {
            p.committed.insert((run.segment, *slot), batch.clone());
        }
    }
}

#[round]
impl<C: Value> Round<SegmentChain<C>> for Apply {
    type Message = Map<(usize, usize), Batch<C>>;
    fn send(p: &SegmentChain<C>, ctx: &Context<(), Batch<C>>) -> Outbox<Self::Message> {
        if ctx.id() == Pid::new(0) { broadcast(p.committed.clone()) } else { silent() }
    }
    fn update(
        p: &mut SegmentChain<C>,
        mailbox: &Mailbox<Self::Message>,
        _ctx: &Context<(), Batch<C>>,
    ) {
        let segment = p.run.segment;
        if let Some(committed) = mailbox.from(Pid::new(0))
            && segment == p.segment()
            && let Some(batch) = committed.get(&(segment, p.log.len()))
        {
            p.apply(Entry { segment, batch: batch.clone() });
        }
    }
}

#[round]
impl<C: Value> Round<SegmentChain<C>> for CatchUp {
    type Message = Vec<Entry<C>>;
    fn send(p: &SegmentChain<C>, _ctx: &Context<(), Batch<C>>) -> Outbox<Self::Message> {
        broadcast(p.log.clone())
    }
    fn update(
        p: &mut SegmentChain<C>,
        mailbox: &Mailbox<Self::Message>,
        _ctx: &Context<(), Batch<C>>,
    ) {
        let slot = p.log.len();
        if let Some(log) = mailbox.pick(|log| log.len() > slot) {
            p.apply(log[slot].clone());
        }
    }
}

#[round]
impl<C: Value> Round<SegmentChain<C>> for Store {
    type Message = ();
    fn send(_p: &SegmentChain<C>, _ctx: &Context<(), Batch<C>>) -> Outbox<()> {
        silent()
    }
    fn update(p: &mut SegmentChain<C>, _mailbox: &Mailbox<()>, ctx: &Context<(), Batch<C>>) {
        if p.stored < p.log.len() && ctx.coin() {
            p.stored += 1;
        }
    }
}

#[round]
impl<C: Value> Round<SegmentChain<C>> for Start {
    type Message = ();
    fn send(_p: &SegmentChain<C>, _ctx: &Context<(), Batch<C>>) -> Outbox<()> {
        silent()
    }
    fn update(p: &mut SegmentChain<C>, _mailbox: &Mailbox<()>, ctx: &Context<(), Batch<C>>) {
        let segment = p.segment();
        if p.run.segment < segment && segment <= p.stored && ctx.coin() {
            p.start(segment);
        }
    }
}

#[round]
impl<C: Value> Round<SegmentChain<C>> for Crash {
    type Message = ();
    fn send(_p: &SegmentChain<C>, _ctx: &Context<(), Batch<C>>) -> Outbox<()> {
        silent()
    }
    fn update(p: &mut SegmentChain<C>, _mailbox: &Mailbox<()>, ctx: &Context<(), Batch<C>>) {
        if p.stored < p.log.len() && ctx.coin() {
            p.log.truncate(p.stored);
        }
    }
}

#[spec]
impl<C: Value> SegmentChain<C> {
    /// No log contradicts what any process has ever answered.
    #[property]
    pub fn agreement(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| {
            s[i].log.starts_with(&s[j].answered) || s[j].answered.starts_with(&s[i].log)
        })
    }
    /// Each slot has the batch that its segment has committed there. So no entry after the first
    /// seal of a run is applied.
    #[property]
    pub fn validity(s: &System<Self>) -> bool {
        let committed = &s[Pid::new(0)].committed;
        s.forall(|i| {
            let log = &s[i].log;
            (0..log.len())
                .all(|slot| committed.get(&(segment_of(log, slot), slot)) == Some(&log[slot].batch))
        })
    }
    /// A process has stored every answered entry of the segments whose votes it has deleted.
    #[property]
    pub fn durability(s: &System<Self>) -> bool {
        s.forall(|i| {
            let p = &s[i];
            (p.stored..p.answered.len()).all(|slot| p.run.segment <= p.answered[slot].segment)
        })
    }

    /// Two processes have answered the same in each slot.
    #[invariant(always)]
    pub fn one_history(s: &System<Self>) -> bool {
        s.forall_pairs(|i, j| s[i].answered.iter().zip(s[j].answered.iter()).all(|(x, y)| x == y))
    }
    /// After a crash, a process applies the same entries again.
    #[invariant(always)]
    pub fn repeats_answers(s: &System<Self>) -> bool {
        s.forall(|i| s[i].answered.starts_with(&s[i].log))
    }
    /// The entries before a slot determine its segment.
    #[invariant(always)]
    pub fn chained(s: &System<Self>) -> bool {
        s.forall(|i| {
            let log = &s[i].answered;
            (0..log.len()).all(|slot| log[slot].segment == segment_of(log, slot))
        })
    }
    /// The segment of a slot determines its batch.
    #[invariant(always)]
    pub fn from_runs(s: &System<Self>) -> bool {
        let committed = &s[Pid::new(0)].committed;
        s.forall(|i| {
            let log = &s[i].answered;
            (0..log.len())
                .all(|slot| committed.get(&(log[slot].segment, slot)) == Some(&log[slot].batch))
        })
    }
    /// No process votes in a deleted segment, so the proof of each algorithm applies to its runs.
    #[invariant(always)]
    pub fn remembers_votes(s: &System<Self>) -> bool {
        s.forall(|i| !s[i].run.has_forgotten)
    }
    /// A run begins after a seal that is on the disk.
    #[invariant(always)]
    pub fn seal_is_stored(s: &System<Self>) -> bool {
        s.forall(|i| {
            let p = &s[i];
            p.run.segment <= p.stored
                && p.stored <= p.log.len()
                && segment_of(&p.log, p.run.segment) == p.run.segment
        })
    }
    /// The segment of an entry begins after a seal, and no later seal precedes the entry.
    #[invariant(always)]
    pub fn after_last_seal(s: &System<Self>) -> bool {
        s.forall(|i| {
            let log = &s[i].answered;
            (0..log.len()).all(|slot| {
                let first = log[slot].segment;
                first <= slot
                    && (first == 0 || log[first - 1].batch.is_seal)
                    && (first..slot).all(|k| !log[k].batch.is_seal)
            })
        })
    }
    /// A run keeps what it has committed.
    #[lemma(rounds(Commit))]
    pub fn commits_stay(old: &System<Self>, new: &System<Self>) -> bool {
        old.forall(|i| {
            old[i].committed.iter().all(|(at, batch)| new[i].committed.get(at) == Some(batch))
        })
    }

    /// Some process applies an entry of a second segment.
    #[sometimes]
    pub fn passes_a_seal(s: &System<Self>) -> bool {
        s.exists(|i| s[i].log.iter().any(|entry| entry.segment > 0))
    }
    /// The first run commits an entry after its seal.
    #[sometimes]
    pub fn commits_after_a_seal(s: &System<Self>) -> bool {
        let committed = &s[Pid::new(0)].committed;
        committed.get(&(0, 0)).is_some_and(|batch| batch.is_seal) && committed.contains_key(&(0, 1))
    }
}
