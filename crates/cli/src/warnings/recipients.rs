//! Finds messages to processes that do not exist, in the runs of small systems.
//!
//! Example: with `to(Pid::new(ctx.id().index() + 1), m)` the last process sends to nobody.

use super::Warning;
use crate::check::watchdog::{Limits, default_memory_limit};
use crate::registry::Entry;
use heardof_check::{Monitor, Options, assess};
use heardof_core::Datum;
use heardof_core::ir::Pos;
use heardof_core::machine::wrapper::Wrapper;
use heardof_core::machine::{Machine, Moment, Stuck};
use heardof_core::mailbox::Outbox;
use heardof_core::typed::{
    Builtin, ContextOp, Effects, Expr, FunctionOp, NewOp, Node, Round, Ty, Typed,
};
use std::sync::OnceLock;
use std::time::Duration;

/// The sizes that are searched. A single process comes last, because it makes a poor example.
const SIZES: [usize; 4] = [2, 3, 4, 1];
/// The successors that are computed for one size.
const MAX_SUCCESSORS: u64 = 5_000;
const MAX_TIME: Duration = Duration::from_secs(2);

/// A warning for each round in which a run sends such a message.
pub(super) fn missing(entry: &Entry) -> Vec<Warning> {
    let typed = entry.program();
    let bodies = typed.reachable(typed.round_functions().chain([&typed.init]));
    if !bodies.iter().any(|body| body.any(&may_invent_process))
        || typed.rounds.iter().all(|round| addressing(&typed, round).is_empty())
    {
        return vec![];
    }

    let Ok(scheduled) = entry.scheduled() else { return vec![] };
    let machine = &*scheduled.as_ref().unwrap_or(entry).machine;
    let watcher = Watcher { machine, found: vec![OnceLock::new(); typed.rounds.len()] };
    Limits { time: Some(MAX_TIME), memory: default_memory_limit() }.enforce(|interrupt| {
        for n in SIZES {
            let options = Options {
                n: Some(n..=n),
                liveness: false,
                limit_asked: Some(MAX_SUCCESSORS),
                ..Options::default()
            };
            // The command itself reports violations and errors.
            let _ = assess(&watcher, &options, Monitor::default().interrupted_by(interrupt));
        }
    });

    let warning = |(round, found): (&Round, OnceLock<String>)| {
        Some(Warning {
            message: format!("{} sends a message to nobody: {}", round.name, found.get()?),
            at: match addressing(&typed, round)[..] {
                [only] => only,
                _ => round.send.body.as_ref().ok()?.at,
            },
            help: "processes are numbered from 0 to n - 1; in a ring, send to \
                   `ctx.id().successor(ctx.n())`",
        })
    };
    typed.rounds.iter().zip(watcher.found).filter_map(warning).collect()
}

/// Whether `e` computes a process id from a number, other than modulo `ctx.n()`.
fn may_invent_process(e: &Expr) -> bool {
    let Node::Builtin(op, operands) = &e.node else { return false };
    let wraps = *op != NewOp::Pid.into()
        && operands.last().is_some_and(|size| size.call_of(ContextOp::N).is_some());
    e.ty == Ty::Pid && op.effects().contains(Effects::NUMBERING) && !wraps
}

/// The places at which the round names its recipients.
fn addressing(typed: &Typed, round: &Round) -> Vec<Pos> {
    let mut places = vec![];
    for body in typed.reachable([&round.send]) {
        body.walk(&mut |e| {
            if let Node::Builtin(
                Builtin::Function(FunctionOp::To | FunctionOp::ToAll | FunctionOp::Each),
                _,
            ) = e.node
            {
                places.push(e.at);
            }
        });
    }
    places
}

/// A machine that describes the first such message of each round.
struct Watcher<'a> {
    machine: &'a dyn Machine,
    found: Vec<OnceLock<String>>,
}

impl Wrapper for Watcher<'_> {
    fn inner(&self) -> &dyn Machine {
        self.machine
    }
    fn on_send(&self, k: usize, state: &Datum, at: &Moment<'_>) -> Result<Outbox<Datum>, Stuck> {
        let outbox = self.machine.send(k, state, at)?;
        let last = match &outbox {
            Outbox::To(recipient, _) => Some(*recipient),
            Outbox::Each(messages) => messages.iter().map(|(recipient, _)| *recipient).max(),
            Outbox::Silent | Outbox::Broadcast(_) => None,
        };
        if let Some(recipient) = last.filter(|recipient| recipient.index() >= at.n) {
            self.found[k].get_or_init(|| {
                format!("with n = {}, {} sends to {recipient}, which does not exist", at.n, at.id)
            });
        }
        Ok(outbox)
    }
}
