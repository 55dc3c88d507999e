//! The traits that algorithms implement: the state, the process, its rounds.

use crate::datum::{Datum, Sort};
pub use crate::faults::{Faults, max_byzantine};
use crate::ir::Field;
use crate::mailbox::{Mailbox, Outbox, Pool};
use crate::value::{Sequence, Value};
use crate::{Context, Phase, Pid};

/// The state of a process; `#[derive(State)]` implements it.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not the state of a process",
    note = "write `#[derive(State)]` on it"
)]
pub trait State: Value {
    /// The parameters of an instance, from `#[parameters(Q)]`.
    type Parameters: Value;
    /// The type of the requests that the application may make during a run, from `#[requests(C)]`.
    type Request: Value;
    /// The documentation of the type.
    fn doc() -> &'static str {
        ""
    }
    /// The fields with their marks.
    fn fields() -> Vec<Field>;
    /// Whether the state has outputs and all are set: each is an `Option` and `Some`. The derived
    /// implementation computes the same without going through [`Datum`].
    fn settled(&self) -> bool {
        let (state, outputs) = (self.to_datum(), Self::fields().into_iter().filter(|f| f.output));
        let mut there =
            outputs.map(|f| matches!(state.field(f.name), Some(Datum::Option(Some(_))))).peekable();
        there.peek().is_some() && there.all(|there| there)
    }
    /// The value of a field; of a `Vec` without its first `skip` elements, and `None` if it
    /// has fewer. The derived implementation converts nothing else.
    #[doc(hidden)]
    fn heardof_output(&self, field: &str, skip: usize) -> Option<Datum> {
        let value = self.to_datum().field(field)?.clone();
        if skip == 0 {
            Some(value)
        } else {
            Some(Datum::sequence(value.as_sequence()?.get(skip..)?.to_vec()))
        }
    }
    /// [`Value::heardof_shorten`] for a ghost field.
    #[doc(hidden)]
    fn heardof_shorten_ghost(&mut self, _field: &str, _count: usize) {}
    /// Empties the field if it is a ghost field and a `Vec`, and returns whether it is one.
    fn heardof_empty_ghost(&mut self, _field: &str) -> bool {
        false
    }
    /// The first output of a compiled algorithm that is a `Vec`.
    #[doc(hidden)]
    fn heardof_stream(&self) -> Option<&dyn Sequence> {
        None
    }
}

/// An algorithm: how a process starts and which rounds it repeats.
pub trait Process: State {
    /// The input with which the application starts an instance.
    type Input: Value;
    /// The rounds of a phase, in order: a tuple of types that implement [`Round`].
    type Rounds: Rounds<Self>;
    /// Whether all processes that have outputs have the same outputs. If so, a process that has
    /// decided may leave, and forwards its outputs to late processes. Set it to false if outputs
    /// may differ, as in lattice agreement: a process that has decided then takes part until all
    /// have decided.
    const TRANSFERABLE: bool = true;
    /// Whether the algorithm must tolerate late and repeated messages. In place of a sender's
    /// current message, a mailbox may then hold one that it sent to this receiver in the same round
    /// of an earlier phase. `check` and `prove` cover that; a node still drops late messages.
    const LATE_MESSAGES: bool = false;
    /// For tools: the name of the type without its path. An algorithm that was read from a file has
    /// the name that it has there.
    fn type_name() -> &'static str {
        short_name(std::any::type_name::<Self>())
    }
    /// For tools: [`TRANSFERABLE`](Process::TRANSFERABLE) as a function, because an interpreted
    /// algorithm has the value only at run time.
    #[inline]
    fn transferable() -> bool {
        Self::TRANSFERABLE
    }
    /// The initial state.
    fn init(input: Self::Input, ctx: &Context<Self::Parameters, Self::Request>) -> Self;
    /// What a restart leaves of `p`. The adversary of `check` and `prove` may apply it after any
    /// round; ghost fields keep their values. A node never calls it, because it keeps the whole
    /// state.
    fn restart(_p: &mut Self, _ctx: &Context<Self::Parameters, Self::Request>) {}
    /// Whether the process has stopped: it is in no heard-of set any more and its state no longer
    /// changes.
    fn halted(&self) -> bool {
        provided::HALTED
    }
    /// The coordinator of a phase.
    fn coordinator(phase: Phase, n: usize, _parameters: &Self::Parameters) -> Pid {
        provided::coordinator(phase, n)
    }
    /// The fault model that this algorithm is designed for.
    fn faults(_parameters: &Self::Parameters) -> Faults {
        provided::FAULTS
    }
}

/// When a process may leave a round. Evaluated on entering the round and after each message.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Progress {
    /// Leave now.
    GoAhead,
    /// Leave at the round's deadline, or to catch up.
    Deadline,
    /// As `Deadline`, but not before this number of processes are known to be at this round.
    Sync(usize),
    /// Do not leave, even after the deadline or if other processes are ahead.
    Block,
}

/// A communication-closed round of the algorithm `P`.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not a round of `{P}`",
    note = "write `#[round] impl Round<{P}> for {Self}`"
)]
pub trait Round<P: Process>: 'static {
    /// The type of this round's messages.
    type Message: Value;
    /// Whether `ready` may return `Block` or `Sync`. If not, no process waits indefinitely for a
    /// lost message of this round, and a node does not store sent messages for retransmission.
    /// `#[round]` sets it to false where the source shows that this is safe; true is always safe.
    const MAY_BLOCK: bool = true;
    /// For tools: [`MAY_BLOCK`](Round::MAY_BLOCK) as a function, because an interpreted round has
    /// the value only at run time.
    #[inline]
    fn may_block() -> bool {
        Self::MAY_BLOCK
    }
    /// What `p` sends. Pure.
    fn send(p: &P, ctx: &Context<P::Parameters, P::Request>) -> Outbox<Self::Message>;
    /// Updates `p` from the messages that it received. Has no other effect.
    fn update(
        p: &mut P,
        mailbox: &Mailbox<Self::Message>,
        ctx: &Context<P::Parameters, P::Request>,
    );
    /// When the process may leave the round. The default: when it has heard all processes, else at
    /// the deadline.
    fn ready(
        _p: &P,
        mailbox: &Mailbox<Self::Message>,
        ctx: &Context<P::Parameters, P::Request>,
    ) -> Progress {
        provided::ready(mailbox.len(), ctx.n())
    }
}

/// Code that runs for one round of a phase with its types known: how tools call `send`, `update`
/// and `ready` without boxing.
pub trait RoundVisitor<P: Process> {
    /// The result.
    type Output;
    /// Called with the round `R` and its mailbox.
    fn visit<R: Round<P>>(self, mailbox: &mut Mailbox<R::Message>) -> Self::Output;
}

/// Like [`RoundVisitor`], for tools that handle many mailboxes and reuse their memory.
pub trait PooledVisitor<P: Process> {
    /// The result.
    type Output;
    /// Called with the round `R`, its mailbox, and the pool of such mailboxes.
    fn visit<R: Round<P>>(
        self,
        mailbox: &mut Mailbox<R::Message>,
        pool: &mut Pool<R::Message>,
    ) -> Self::Output;
}

/// The rounds of a phase; implemented for tuples of one to eight rounds, and for
/// [components](crate::components).
pub trait Rounds<P: Process>: 'static {
    /// The number of rounds in a phase.
    const LEN: usize;
    /// For tools: [`LEN`](Rounds::LEN) as a function, because an interpreted algorithm has the
    /// value only at run time.
    #[inline]
    fn len() -> usize {
        Self::LEN
    }
    /// A mailbox for each round of the phase.
    type Boxes: Default + Send;
    /// For each round, a pool with the memory of empty mailboxes.
    type Pools: Default + Send;
    /// The names of the round types.
    fn names() -> Vec<&'static str>;
    /// The sorts of their messages.
    fn messages() -> Vec<Sort>;
    /// Runs `visitor` for round `k` of the phase.
    ///
    /// # Panics
    /// If `k` is not below `len()`.
    fn visit<W: RoundVisitor<P>>(k: usize, boxes: &mut Self::Boxes, visitor: W) -> W::Output;
    /// Like `visit`, and also passes the pool of the round.
    ///
    /// # Panics
    /// If `k` is not below `len()`.
    fn visit_pooled<W: PooledVisitor<P>>(
        k: usize,
        boxes: &mut Self::Boxes,
        pools: &mut Self::Pools,
        visitor: W,
    ) -> W::Output;
    /// The position of the first round of a component.
    fn heardof_position(_component: std::any::TypeId) -> Option<usize> {
        None
    }
}

/// `a::b::Exchange<u64>` → `Exchange`
pub fn short_name(path: &'static str) -> &'static str {
    let path = path.split('<').next().unwrap_or(path);
    path.rsplit("::").next().unwrap_or(path)
}

macro_rules! rounds {
    ($(($len:literal: $($r:ident $k:tt),*))*) => {$(
        impl<P: Process, $($r: Round<P>),*> Rounds<P> for ($($r,)*) {
            const LEN: usize = $len;
            type Boxes = ($(Mailbox<$r::Message>,)*);
            type Pools = ($(Pool<$r::Message>,)*);
            fn names() -> Vec<&'static str> { vec![$(short_name(std::any::type_name::<$r>())),*] }
            fn messages() -> Vec<Sort> { vec![$(<$r::Message as Value>::sort()),*] }
            fn visit<W: RoundVisitor<P>>(k: usize, boxes: &mut Self::Boxes, visitor: W) -> W::Output {
                match k {
                    $($k => visitor.visit::<$r>(&mut boxes.$k),)*
                    _ => panic!("there is no round {k} in a phase of {} rounds", $len),
                }
            }
            #[inline(always)]
            fn visit_pooled<W: PooledVisitor<P>>(k: usize, boxes: &mut Self::Boxes, pools: &mut Self::Pools, visitor: W) -> W::Output {
                match k {
                    $($k => visitor.visit::<$r>(&mut boxes.$k, &mut pools.$k),)*
                    _ => panic!("there is no round {k} in a phase of {} rounds", $len),
                }
            }
        }
    )*};
}
rounds! {
    (1: A 0)
    (2: A 0, B 1)
    (3: A 0, B 1, C 2)
    (4: A 0, B 1, C 2, D 3)
    (5: A 0, B 1, C 2, D 3, E 4)
    (6: A 0, B 1, C 2, D 3, E 4, F 5)
    (7: A 0, B 1, C 2, D 3, E 4, F 5, G 6)
    (8: A 0, B 1, C 2, D 3, E 4, F 5, G 6, H 7)
}

/// Sequential composition: an instance of `Self` that has an outcome starts an instance of `Next`.
pub trait Then<Next: Process>: Process {
    /// The input of the next instance, once there is one.
    fn next(&self) -> Option<Next::Input>;
}

/// The bodies of the provided methods of [`Process`] and [`Round`], which the attributes also
/// write.
pub mod provided {
    use super::{Faults, Phase, Pid, Progress};

    /// A process never halts.
    pub const HALTED: bool = false;
    /// Messages may only be missing.
    pub const FAULTS: Faults = Faults::Benign;

    /// The coordinator rotates.
    #[inline]
    pub fn coordinator(phase: Phase, n: usize) -> Pid {
        phase.rotate(n)
    }

    /// A round ends when all processes were heard, or at its deadline.
    #[inline]
    pub fn ready(received: usize, n: usize) -> Progress {
        if received == n { Progress::GoAhead } else { Progress::Deadline }
    }
}
