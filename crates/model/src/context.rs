//! The context of a process in a round: its id, the round and phase, parameters, coin, choices and
//! request.

use crate::faults::{Faults, max_byzantine};
use crate::mailbox::Tape;
use crate::{Phase, Pid, Set};
use std::any::Any;
use std::cell::Cell;
use std::sync::Arc;

/// The context of a process in one round: `Context`, `Context<Q>` with parameters, `Context<Q, C>`
/// with requests.
#[derive(Clone, Debug)]
pub struct Context<Q = (), C = ()> {
    id: Pid,
    n: usize,
    round: usize,
    /// In a component: how many of these rounds were not its own.
    foreign_rounds: usize,
    phase: Phase,
    coordinator: Pid,
    parameters: Q,
    request: Option<C>,
    request_read: RequestRead,
    coin: Coin,
    drawn: Cell<bool>,
    /// How many choices were made in this round, up to `u8::MAX`.
    choices: Cell<u8>,
    /// The most Byzantine processes, up to `u16::MAX`; `None` if the fault model is not given.
    byzantine: Option<u16>,
    has_inert_ghosts: bool,
    /// What decides the choices instead of the coin's seed.
    tape: Option<Arc<Tape>>,
}

/// Whether the algorithm may have seen the request. A copy of the context cannot report its reads,
/// so copying counts as one.
#[derive(Debug, Default)]
struct RequestRead(Cell<bool>);

impl Clone for RequestRead {
    fn clone(&self) -> RequestRead {
        RequestRead(Cell::new(self.0.replace(true)))
    }
}

/// For tools: a coin, computed only when it is read.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Coin {
    /// A given outcome.
    Fixed(bool),
    /// SplitMix64 of two numbers: a seed for the process and instance, and the round.
    Of(u64, u64),
}

impl Coin {
    /// Maps a seed to a pseudo-random number.
    pub fn scramble(seed: u64) -> u64 {
        let z = seed.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        z ^ (z >> 31)
    }
    fn toss(self) -> bool {
        match self {
            Coin::Fixed(side) => side,
            Coin::Of(who, round) => Coin::bits(who, round) >> 63 == 1,
        }
    }
    /// The seed of the choices of a round. It has few values, so that a replay can find it again:
    /// see [`Tape::seeded`].
    fn choice_seed(self) -> u8 {
        match self {
            Coin::Fixed(_) => 0,
            Coin::Of(who, round) => Coin::bits(who, round) as u8,
        }
    }
    fn bits(who: u64, round: u64) -> u64 {
        Coin::scramble(Coin::scramble(who) ^ Coin::scramble(round))
    }
}

/// Whether `count` of `n` processes are a quorum, if up to `f` are Byzantine.
pub fn is_quorum(count: usize, n: usize, f: usize) -> bool {
    2 * count as u128 > n as u128 + f as u128
}

impl<Q, C> Context<Q, C> {
    /// For tools: the context of `id` in `round`, which belongs to `phase`. Coin false, no request.
    pub fn new(
        id: Pid,
        n: usize,
        round: usize,
        phase: Phase,
        coordinator: Pid,
        parameters: Q,
    ) -> Self {
        let (coin, drawn, choices) = (Coin::Fixed(false), Cell::new(false), Cell::new(0));
        let request_read = RequestRead::default();
        Context {
            id,
            n,
            round,
            foreign_rounds: 0,
            phase,
            coordinator,
            parameters,
            request: None,
            request_read,
            coin,
            drawn,
            choices,
            byzantine: None,
            has_inert_ghosts: false,
            tape: None,
        }
    }
    /// For tools: with this coin.
    pub fn with_coin(mut self, coin: bool) -> Self {
        self.coin = Coin::Fixed(coin);
        self
    }
    /// For tools: with the fault model of the algorithm, which [`is_quorum`](Context::is_quorum)
    /// needs.
    pub fn with_faults(mut self, faults: Faults) -> Self {
        self.byzantine = Some(u16::try_from(max_byzantine(faults)).unwrap_or(u16::MAX));
        self
    }
    /// For tools: with this request.
    pub fn with_request(mut self, request: Option<C>) -> Self {
        self.request = request;
        self
    }
    /// For tools: with the choices that `tape` prescribes.
    pub fn with_choices(mut self, tape: Option<Arc<Tape>>) -> Self {
        self.tape = tape;
        self
    }
    /// For tools: the same process in another round, with this coin and without a request.
    #[inline]
    pub fn enter(&mut self, round: usize, phase: Phase, coordinator: Pid, coin: Coin) {
        (self.round, self.phase, self.coordinator) = (round, phase, coordinator);
        (self.request, self.coin) = (None, coin);
        self.drawn.set(false);
        self.choices.set(0);
    }
    /// For services: nothing depends on any ghost field, so a round need not fill them.
    pub fn note_inert_ghosts(&mut self) {
        self.has_inert_ghosts = true;
    }
    #[inline]
    pub(crate) fn has_inert_ghosts(&self) -> bool {
        self.has_inert_ghosts
    }
    /// For tools: sets the application's request.
    pub fn ask(&mut self, request: Option<C>) {
        self.request = request;
        self.request_read.0.set(false);
    }
    /// For tools: the request, without marking it as read.
    pub fn peek_request(&self) -> Option<&C> {
        self.request.as_ref()
    }
    /// For tools: the request, if the algorithm has read it since [`ask`](Context::ask).
    pub fn consumed_request(&self) -> Option<&C> {
        self.request.as_ref().filter(|_| self.request_read.0.get())
    }
    /// For tools: whether `coin` was called.
    pub fn drew_coin(&self) -> bool {
        self.drawn.get()
    }
    /// For tools: whether `choose_from` had several elements to choose from.
    pub fn has_chosen(&self) -> bool {
        self.choices.get() > 0
    }
    /// For tools: the value of the coin, without marking it as drawn.
    pub fn peek(&self) -> bool {
        self.coin.toss()
    }
    /// This process.
    pub fn id(&self) -> Pid {
        self.id
    }
    /// The number of processes.
    pub fn n(&self) -> usize {
        self.n
    }
    /// The number of this round, from 0, counted over all phases.
    pub fn round(&self) -> usize {
        self.round.saturating_sub(self.foreign_rounds)
    }
    /// The phase this round belongs to.
    pub fn phase(&self) -> Phase {
        self.phase
    }
    /// The coordinator of this phase.
    pub fn coordinator(&self) -> Pid {
        self.coordinator
    }
    /// Whether this process is the coordinator of this phase.
    pub fn is_coordinator(&self) -> bool {
        self.id == self.coordinator
    }
    /// The parameters of this instance, the same at every process.
    pub fn parameters(&self) -> &Q {
        &self.parameters
    }
    /// The coin of this process in this round. Every call in the round returns the same value.
    pub fn coin(&self) -> bool {
        self.drawn.set(true);
        self.coin.toss()
    }
    /// An arbitrary element of `set`; `None` if it is empty. Every call chooses anew. Only `update`
    /// may call it.
    ///
    /// The checker tries every element, and the prover assumes only that the result is in the set.
    /// A node chooses pseudo-randomly.
    pub fn choose_from<T: Ord + Clone>(&self, set: &Set<T>) -> Option<T> {
        set.iter().nth(choose_index(self, set.len())).cloned()
    }
    /// The application's request to this process in this round, if any.
    ///
    /// A service offers a request in every round until the algorithm calls this. So call it only
    /// where the request is handled.
    pub fn request(&self) -> Option<&C> {
        self.request_read.0.set(true);
        self.request.as_ref()
    }
    /// Whether `count` processes are a quorum: more than (n + f) / 2, where f is the bound of
    /// `Faults::Byzantine`, or else 0. Two quorums share a correct process.
    ///
    /// # Panics
    /// If the context was made by hand without [`with_faults`](Context::with_faults).
    pub fn is_quorum(&self, count: usize) -> bool {
        is_quorum(
            count,
            self.n,
            self.byzantine.expect("the context has no fault model: call `with_faults`").into(),
        )
    }
    /// All processes.
    pub fn processes(&self) -> Set<Pid> {
        Pid::all(self.n).collect()
    }
    /// The same context for a component with other parameters.
    pub fn with<R>(&self, parameters: R) -> Context<R, C>
    where
        C: Clone,
    {
        let request_read = self.request_read.clone();
        Context { request_read, ..self.converted(parameters, self.request.clone()) }
    }
    /// Runs `work` in the context of a component, and records what it has drawn and read. The
    /// component sees the request if that has its type, and otherwise its `own`.
    pub(crate) fn nested<R, D: Clone + 'static, T>(
        &self,
        foreign_rounds: usize,
        parameters: R,
        own: Option<D>,
        work: impl FnOnce(&Context<R, D>) -> T,
    ) -> T
    where
        C: 'static,
    {
        let shared = (&self.request as &dyn Any).downcast_ref::<Option<D>>();
        let mut inner = self.converted(parameters, shared.map_or(own, Option::clone));
        inner.foreign_rounds += foreign_rounds;
        let result = work(&inner);

        self.drawn.set(inner.drawn.get());
        self.choices.set(inner.choices.get());
        let is_read = shared.is_some() && inner.consumed_request().is_some();
        self.request_read.0.update(|was_read| was_read || is_read);
        result
    }
    fn converted<R, D>(&self, parameters: R, request: Option<D>) -> Context<R, D> {
        Context {
            // The ghost fields of a component are ordinary state in the outer algorithm.
            has_inert_ghosts: false,
            id: self.id,
            n: self.n,
            round: self.round,
            foreign_rounds: self.foreign_rounds,
            phase: self.phase,
            coordinator: self.coordinator,
            parameters,
            request,
            request_read: RequestRead::default(),
            coin: self.coin,
            drawn: self.drawn.clone(),
            choices: self.choices.clone(),
            byzantine: self.byzantine,
            tape: self.tape.clone(),
        }
    }
}

/// Makes a choice in `ctx`: the position of the chosen one among `len` elements in their order.
pub fn choose_index<Q, C>(ctx: &Context<Q, C>, len: usize) -> usize {
    if len < 2 {
        return 0;
    }
    let earlier = ctx.choices.replace(ctx.choices.get().saturating_add(1));
    let drawn = |seed: u8| {
        let words = [ctx.id.index() as u64, ctx.round as u64, earlier.into()];
        let bits = words
            .into_iter()
            .fold(Coin::scramble(seed.into()), |bits, word| Coin::scramble(bits ^ word));
        (bits % len as u64) as usize
    };
    ctx.tape
        .as_ref()
        .map_or_else(|| drawn(ctx.coin.choice_seed()), |tape| tape.choose_element(len, drawn))
}

/// Tells the tape of `ctx` which of several elements was chosen.
pub fn report_choice<Q, C>(ctx: &Context<Q, C>, value: &dyn Fn() -> crate::Datum) {
    if let Some(tape) = &ctx.tape {
        tape.report_value(value);
    }
}
