//! Viewstamped Replication: one operation through view changes.

use heardof::prelude::*;

/// Viewstamped Replication [Oki, Liskov, PODC 1988; Liskov, Cowling, VR revisited, 2012, Section 4]
/// for one place of the log, fewer than n/2 crashes, four rounds a view. Unlike Paxos, replicas
/// know nothing until the primary has told them: an operation that nobody remembers is the
/// primary's to choose.
#[derive(State)]
pub struct ViewstampedReplication<V> {
    /// What this replica's client wants.
    pub request: V,
    /// The operation in the log.
    pub log: Option<V>,
    /// The last view in which the log was that of the primary.
    pub last_normal: Option<Phase>,
    /// The log with which the primary starts this view.
    pub new_log: Option<V>,
    /// The operation that is known to be in the logs of a majority.
    #[output]
    pub committed: Option<V>,
}

#[process]
impl<V: Value> Process for ViewstampedReplication<V> {
    type Input = V;
    type Rounds = (DoViewChange, StartView, PrepareOk, Commit);
    fn init(request: V, _ctx: &Context) -> Self {
        Self { request, log: None, last_normal: None, new_log: None, committed: None }
    }
}

/// Replicas tell the primary of the new view their logs; it takes the one of the latest view, or
/// its client's request if all are empty.
pub struct DoViewChange;
/// The primary tells all the log.
pub struct StartView;
/// Who has it says so.
pub struct PrepareOk;
/// Whoever knows that the operation is committed says so.
pub struct Commit;

#[round]
impl<V: Value> Round<ViewstampedReplication<V>> for DoViewChange {
    type Message = (Option<Phase>, Option<V>);
    fn send(p: &ViewstampedReplication<V>, ctx: &Context) -> Outbox<Self::Message> {
        to(ctx.coordinator(), (p.last_normal, p.log.clone()))
    }
    fn update(p: &mut ViewstampedReplication<V>, mailbox: &Mailbox<Self::Message>, ctx: &Context) {
        if ctx.is_coordinator()
            && 2 * mailbox.len() > ctx.n()
            && let Some((_, log)) = mailbox.max_by_key(|(view, _)| *view)
        {
            p.new_log = if log.is_some() { log.clone() } else { Some(p.request.clone()) };
        }
    }
    fn ready(
        _p: &ViewstampedReplication<V>,
        mailbox: &Mailbox<Self::Message>,
        ctx: &Context,
    ) -> Progress {
        if !ctx.is_coordinator() || 2 * mailbox.len() > ctx.n() {
            Progress::GoAhead
        } else {
            Progress::Deadline
        }
    }
}

#[round]
impl<V: Value> Round<ViewstampedReplication<V>> for StartView {
    type Message = V;
    fn send(p: &ViewstampedReplication<V>, _ctx: &Context) -> Outbox<V> {
        broadcast_some(&p.new_log)
    }
    fn update(p: &mut ViewstampedReplication<V>, mailbox: &Mailbox<V>, ctx: &Context) {
        if let Some(v) = mailbox.from(ctx.coordinator()) {
            p.log = Some(v.clone());
            p.last_normal = Some(ctx.phase());
        }
    }
    fn ready(_p: &ViewstampedReplication<V>, mailbox: &Mailbox<V>, ctx: &Context) -> Progress {
        if mailbox.from(ctx.coordinator()).is_some() {
            Progress::GoAhead
        } else {
            Progress::Deadline
        }
    }
}

#[round]
impl<V: Value> Round<ViewstampedReplication<V>> for PrepareOk {
    type Message = ();
    fn send(p: &ViewstampedReplication<V>, ctx: &Context) -> Outbox<()> {
        if p.last_normal == Some(ctx.phase()) { to(ctx.coordinator(), ()) } else { silent() }
    }
    fn update(p: &mut ViewstampedReplication<V>, mailbox: &Mailbox<()>, ctx: &Context) {
        if ctx.is_coordinator() && 2 * mailbox.len() > ctx.n() {
            p.committed = p.new_log.clone();
        }
        p.new_log = None;
    }
    fn ready(_p: &ViewstampedReplication<V>, mailbox: &Mailbox<()>, ctx: &Context) -> Progress {
        if !ctx.is_coordinator() || 2 * mailbox.len() > ctx.n() {
            Progress::GoAhead
        } else {
            Progress::Deadline
        }
    }
}

#[round]
impl<V: Value> Round<ViewstampedReplication<V>> for Commit {
    type Message = V;
    fn send(p: &ViewstampedReplication<V>, _ctx: &Context) -> Outbox<V> {
        broadcast_some(&p.committed)
    }
    fn update(p: &mut ViewstampedReplication<V>, mailbox: &Mailbox<V>, _ctx: &Context) {
        if let Some(v) = mailbox.pick(|_| true) {
            p.committed = Some(v.clone());
        }
    }
    fn ready(_p: &ViewstampedReplication<V>, mailbox: &Mailbox<V>, _ctx: &Context) -> Progress {
        if mailbox.is_empty() { Progress::Deadline } else { Progress::GoAhead }
    }
}

#[pure]
impl<V: Value> Consensus for ViewstampedReplication<V> {
    type Value = V;
    fn proposal(&self) -> &V {
        &self.request
    }
    fn decision(&self) -> Option<&V> {
        self.committed.as_ref()
    }
}

#[spec(Consensus)]
impl<V: Value> ViewstampedReplication<V> {
    /// A committed operation is in the logs of a majority since some view t, and no primary starts
    /// with another since.
    #[invariant(always)]
    pub fn anchored(s: &System<Self>) -> bool {
        s.forall(|i| s[i].committed.is_none())
            || s.exists_value(|v| {
                s.exists_phase(|t| {
                    2 * s.count(|i| s[i].last_normal >= Some(t)) > s.n()
                        && s.forall(|i| {
                            implies(s[i].last_normal >= Some(t), s[i].log.is(v))
                                && implies(s[i].committed.is_some(), s[i].committed.is(v))
                                && implies(s[i].new_log.is_some(), s[i].new_log.is(v))
                        })
                })
            })
    }
    /// Operations are requests, and requests do not change.
    #[invariant(always)]
    pub fn requested(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].request == s.initially(i).request
                && implies(s[i].log.is_some(), s.exists(|j| s[i].log.is(&s.initially(j).request)))
                && implies(
                    s[i].new_log.is_some(),
                    s.exists(|j| s[i].new_log.is(&s.initially(j).request)),
                )
                && implies(
                    s[i].committed.is_some(),
                    s.exists(|j| s[i].committed.is(&s.initially(j).request)),
                )
        })
    }
    /// Nobody starts a view.
    #[invariant(before(DoViewChange, Commit))]
    pub fn no_new_log(s: &System<Self>) -> bool {
        s.forall(|i| s[i].new_log.is_none())
    }
    /// The view has not begun yet.
    #[invariant(before(DoViewChange, StartView))]
    pub fn in_the_past(s: &System<Self>) -> bool {
        s.forall(|i| s[i].last_normal < Some(s.phase()))
    }
    /// Only the primary starts a view.
    #[invariant(before(StartView, PrepareOk))]
    pub fn one_primary(s: &System<Self>) -> bool {
        s.forall(|i| implies(s[i].new_log.is_some(), i == s.coordinator()))
    }
    /// Who is in this view has the primary's log.
    #[invariant(before(PrepareOk))]
    pub fn same_log(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].last_normal <= Some(s.phase())
                && implies(
                    s[i].last_normal == Some(s.phase()),
                    s[i].log.is_some() && s[i].log == s[s.coordinator()].new_log,
                )
        })
    }
    /// Nobody is in a later view.
    #[invariant(before(Commit))]
    pub fn not_later(s: &System<Self>) -> bool {
        s.forall(|i| s[i].last_normal <= Some(s.phase()))
    }
    /// The primary hears a majority.
    #[liveness(rounds(DoViewChange, PrepareOk))]
    pub fn primary_hears_majority(ho: &HeardOf<Self>) -> bool {
        2 * ho.of(ho.coordinator()).len() > ho.n()
    }
    /// Everybody hears the primary.
    #[liveness(rounds(StartView, Commit))]
    pub fn primary_is_heard(ho: &HeardOf<Self>) -> bool {
        ho.kernel().contains(&ho.coordinator())
    }
    /// The primary can start the view.
    #[progress(stage = 1, before(StartView))]
    pub fn starts(s: &System<Self>) -> bool {
        s[s.coordinator()].new_log.is_some()
    }
    /// Everybody is in it.
    #[progress(stage = 1, before(PrepareOk))]
    pub fn all_in_view(s: &System<Self>) -> bool {
        s[s.coordinator()].new_log.is_some() && s.forall(|i| s[i].last_normal == Some(s.phase()))
    }
    /// The primary has committed.
    #[progress(stage = 1, before(Commit))]
    pub fn primary_committed(s: &System<Self>) -> bool {
        s[s.coordinator()].committed.is_some()
    }
    /// Everybody has committed.
    #[progress(stage = 1)]
    pub fn all_committed(s: &System<Self>) -> bool {
        s.forall(|i| s[i].committed.is_some())
    }
}
