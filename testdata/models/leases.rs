//! The model of `crates/log/src/replica/clock/lease_clock.rs`: since any command was sent, the time of
//! the log has advanced by no more than true time. It holds with late messages and restarts, and with
//! steady clocks that are slow or stand still.
//!
//! Process 0 stands for the decided log, in which every slot grants a lease. All others are replicas,
//! any of which may propose the slot after those that it has applied. A round is one unit of true time:
//! the shortest in which a clock, with its drift and its slew, advances by one.

use heardof::prelude::*;

/// A time of the log, after so many slots.
#[derive(Data, Copy)]
pub struct Reading {
    pub slots: u64,
    pub time: u64,
}

/// A command in the last of so many slots, with the true time at which its client has sent it.
#[derive(Data, Copy)]
pub struct Lease {
    pub slots: u64,
    pub time: u64,
    pub sent_at: u64,
}

#[derive(Data, Copy)]
pub struct Report {
    pub reading: Reading,
    /// From the log: its last slot. From a replica: what it proposes.
    pub lease: Option<Lease>,
}

#[derive(Data, Copy)]
pub enum Event {
    /// The steady clock advances.
    Tick,
    Propose,
}

#[derive(State)]
#[requests(Event)]
pub struct Leases {
    /// True time. It only names and dates commands.
    pub now: u64,
    pub applied: Reading,
    pub clock: u64,
    /// The last reading of another clock. It survives a restart, as the file `log-clock` does.
    pub hint: Reading,
    pub lease: Option<Lease>,
    #[sent(Exchange)]
    pub sent: Set<(Pid, Report)>,
    #[ghost]
    pub granted: Set<Lease>,
}

type Ctx = Context<(), Event>;

#[pure]
fn log() -> Pid {
    Pid::new(0)
}

#[process]
impl Process for Leases {
    type Input = ();
    type Rounds = (Exchange,);
    const LATE_MESSAGES: bool = true;
    fn init(_: (), _: &Ctx) -> Self {
        let start = Reading { slots: 0, time: 0 };
        Leases {
            now: 0,
            applied: start,
            clock: 0,
            hint: start,
            lease: None,
            sent: Set::new(),
            granted: Set::new(),
        }
    }
    /// No wall clock measures the downtime.
    fn restart(p: &mut Self, ctx: &Ctx) {
        if ctx.id() != log() {
            p.clock = p.applied.time;
            p.lease = None;
        }
    }
}

pub struct Exchange;

#[round]
impl Round<Leases> for Exchange {
    type Message = Report;
    fn send(p: &Leases, _: &Ctx) -> Outbox<Report> {
        let reading = Reading { slots: p.applied.slots, time: p.clock };
        broadcast(Report { reading, lease: p.lease })
    }
    fn update(p: &mut Leases, mailbox: &Mailbox<Report>, ctx: &Ctx) {
        p.now += 1;
        if ctx.id() != log() && ctx.request() == Some(&Event::Tick) {
            p.clock += 1;
            p.hint.time += 1;
        }

        if let Some((from, report)) = mailbox.iter().next() {
            if ctx.id() == log() {
                if let Some(lease) = report.lease {
                    if from != log() && lease.slots == p.applied.slots + 1 {
                        p.clock = p.clock.max(lease.time);
                        p.applied = Reading { slots: lease.slots, time: p.clock };
                        p.lease = Some(lease);
                        p.granted.insert(Lease { time: p.clock, ..lease });
                    }
                }
            } else if from != log() {
                p.hint = report.reading;
            } else if report.reading.slots > p.applied.slots {
                // The rule: commands that another clock has timed restart this one.
                let is_own = p.lease.is_some() && p.lease == report.lease;
                p.applied = report.reading;
                p.clock = if is_own { p.clock.max(p.applied.time) } else { p.applied.time };
                p.lease = None;
            }
        }

        if ctx.id() != log() && p.lease.is_none() {
            if p.hint.slots >= p.applied.slots {
                p.clock = p.clock.max(p.hint.time);
            }
            if ctx.request() == Some(&Event::Propose) {
                p.lease = Some(Lease { slots: p.applied.slots + 1, time: p.clock, sent_at: p.now });
            }
        }
    }
}

#[spec]
impl Leases {
    #[property]
    pub fn no_lease_ends_early(s: &System<Self>) -> bool {
        let decided = &s[log()];
        decided.granted.all(|lease| Self::spares(s, decided.applied.time, *lease))
    }
    #[sometimes]
    pub fn time_passes(s: &System<Self>) -> bool {
        s[log()].granted.any(|lease| lease.time < s[log()].applied.time)
    }
    fn spares(s: &System<Self>, time: u64, lease: Lease) -> bool {
        time + lease.sent_at <= lease.time + s[log()].now
    }
    fn is_safe(s: &System<Self>, slots: u64, time: u64) -> bool {
        slots <= s[log()].applied.slots
            && s[log()].granted.all(|lease| lease.slots > slots || Self::spares(s, time, *lease))
    }
    /// The lease that the log has granted for this proposal is at least as late.
    fn is_granted(s: &System<Self>, slots: u64, last: Option<Lease>) -> bool {
        last.is_none_or(|last| {
            last.slots == slots
                && s[log()].granted.all(|lease| {
                    lease.slots != slots || lease.sent_at == last.sent_at && lease.time >= last.time
                })
        })
    }
    #[invariant(always)]
    pub fn the_log_has_its_leases(s: &System<Self>) -> bool {
        let decided = &s[log()];
        decided.clock == decided.applied.time
            && decided.granted.all(|lease| lease.slots <= decided.applied.slots)
            && Self::is_granted(s, decided.applied.slots, decided.lease)
            && decided.sent.all(|(_, it)| Self::is_granted(s, it.reading.slots, it.lease))
    }
    #[invariant(always)]
    pub fn all_clocks_are_safe(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].now == s[log()].now
                && Self::is_safe(s, s[i].applied.slots, s[i].applied.time)
                && Self::is_safe(s, s[i].applied.slots, s[i].clock)
                && Self::is_safe(s, s[i].hint.slots, s[i].hint.time)
        })
    }
    #[invariant(always)]
    pub fn all_messages_are_safe(s: &System<Self>) -> bool {
        s.forall(|i| {
            s[i].sent.all(|(_, report)| {
                Self::is_safe(s, report.reading.slots, report.reading.time)
                    && (i == log()
                        || report.lease.is_none_or(|lease| {
                            lease.slots == report.reading.slots + 1
                                && lease.time <= report.reading.time
                                && lease.sent_at <= s[log()].now
                        }))
            })
        })
    }
    #[invariant(always)]
    pub fn a_clock_spares_its_proposal(s: &System<Self>) -> bool {
        s.forall(|i| {
            i == log()
                || s[i].lease.is_none_or(|lease| {
                    lease.slots == s[i].applied.slots + 1
                        && lease.time <= s[i].clock
                        && Self::spares(s, s[i].clock, lease)
                })
        })
    }
}
