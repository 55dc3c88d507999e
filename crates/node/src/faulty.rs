//! A faulty member, for the simulator and for tests on real networks. It runs one or two ordinary
//! nodes under one id, rewrites their frames, and adds its own.
//!
//! ```text
//!   frame ──┬──► twin 0 ──┐
//!           ├──► twin 1 ──┼──► liar: selects, delays, replaces ──► frames
//!           └─────────────┘          and adds sections
//! ```
//!
//! Its behaviour follows from the seed, the instance, the round and the receiver. So members with
//! the same seed collude: they tell each receiver the same lies.

mod dice;
mod forger;
mod liar;
mod lie;
mod outgoing;
mod signatures;
mod values;

pub use forger::{Forger, Route};
pub use lie::{Behaviour, Lie};

use crate::evidence::{Keys, statement_sort};
use crate::wire::{self, SectionKind};
use crate::{App, Config, Counters, Engine, Hosted, InstanceId, Join, Node, Output};
use heardof_core::Pid;
use heardof_core::process::{Faults, Process};
use liar::Liar;
use signatures::Signatures;
use std::collections::BTreeSet;
use std::fmt;
use std::rc::Rc;
use std::sync::Arc;

/// The input of twin 0 or 1 in an instance. `None`: the member does not take part in it.
pub type Inputs<'a, P> = Rc<dyn Fn(InstanceId, usize) -> Option<<P as Process>::Input> + 'a>;

/// A process that lies. It has no outputs and no durable state.
pub struct FaultyMember<'a> {
    twins: Vec<Box<dyn Twin + 'a>>,
    liar: Liar,
    frame: Vec<u8>,
}

impl fmt::Debug for FaultyMember<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "FaultyMember with {} nodes", self.twins.len())
    }
}

impl<'a> FaultyMember<'a> {
    /// The process of `config`. `start` makes an ordinary node of a configuration, and is called
    /// once for each twin.
    ///
    /// # Errors
    /// Those of `start`.
    pub fn new<P: Process, E>(
        config: &Config,
        behaviour: &Behaviour,
        parameters: &P::Parameters,
        inputs: Inputs<'a, P>,
        start: &dyn Fn(Config) -> Result<Node<P>, E>,
    ) -> Result<FaultyMember<'a>, E> {
        let twin = |index: usize| -> Result<Box<dyn Twin + 'a>, E> {
            let seed = config.seed.wrapping_add(index as u64);
            let node =
                start(Config { seed, record: false, tell: false, park: false, ..config.clone() })?;
            let app = Proposals {
                index,
                parameters: parameters.clone(),
                inputs: inputs.clone(),
                finished: BTreeSet::new(),
            };
            Ok(Box::new(Hosted { node, app }))
        };
        let twins = (0..=usize::from(behaviour.lies.contains(&Lie::Twins)))
            .map(twin)
            .collect::<Result<_, _>>()?;
        let mut forger = Forger::new::<P>(config.n, behaviour.seed);
        let f = if let Faults::Byzantine { at_most } = P::faults(parameters) { at_most } else { 0 };
        let statement = statement_sort::<P>().filter(|_| behaviour.lies.contains(&Lie::Forge));
        forger.signatures = statement.map(|statement| Signatures::new(config, f, statement));
        Ok(FaultyMember {
            twins,
            liar: Liar::new(config, behaviour.clone(), forger),
            frame: vec![],
        })
    }

    /// Gives it the keys that it signs forgeries with. They may include those of its accomplices.
    /// The twins get their keys from `start`.
    pub fn set_keys(&mut self, keys: Arc<dyn Keys>) {
        self.liar
            .forger
            .signatures
            .iter_mut()
            .for_each(|signatures| signatures.keys = Some(keys.clone()));
    }

    /// Starts an instance, unless the member has joined it already.
    pub fn propose(&mut self, now: u64, instance: InstanceId) {
        self.liar.advance(now);
        self.twins.iter_mut().for_each(|twin| twin.propose(now, instance));
    }

    /// How many sections it has sent or withheld with this lie.
    pub fn times(&self, lie: Lie) -> u64 {
        self.liar.times(lie)
    }

    /// Passes the frames of the twins to the liar.
    fn collect(&mut self) {
        for (index, twin) in self.twins.iter_mut().enumerate() {
            while twin.poll_output().is_some() {}
            while let Some(to) = twin.poll_transmit(&mut self.frame) {
                let mut sections = wire::decode(&self.frame)
                    .expect("a node sends valid frames")
                    .sections
                    .peekable();
                if sections.peek().is_none() && index == 0 {
                    self.liar.pass_hello(to, &self.frame);
                }
                sections.for_each(|section| self.liar.rewrite(index, to, &section));
            }
        }
    }
}

impl Engine for FaultyMember<'_> {
    fn handle_start(&mut self, now: u64) {
        self.liar.advance(now);
        self.twins.iter_mut().for_each(|twin| twin.handle_start(now));
    }
    fn handle_frame(&mut self, now: u64, from: Pid, bytes: &[u8]) {
        self.liar.advance(now);
        let accepted = self.counters().frames_in;
        self.twins.iter_mut().for_each(|twin| twin.handle_frame(now, from, bytes));
        if self.counters().frames_in > accepted {
            let sections = wire::decode(bytes).into_iter().flat_map(|frame| frame.sections);
            sections
                .filter(|section| section.kind != SectionKind::Here)
                .for_each(|section| self.liar.observe(from, &section));
        }
    }
    fn handle_timer(&mut self, now: u64) {
        self.liar.advance(now);
        self.twins.iter_mut().for_each(|twin| twin.handle_timer(now));
    }
    fn handle_durable(&mut self, _: u64, _: InstanceId, _: u64) -> bool {
        false
    }
    fn poll_output(&mut self) -> Option<(InstanceId, Output)> {
        None
    }
    fn poll_transmit(&mut self, frame: &mut Vec<u8>) -> Option<Pid> {
        self.liar.poll_transmit(frame).or_else(|| {
            self.collect();
            self.liar.poll_transmit(frame)
        })
    }
    fn poll_timer(&self) -> Option<u64> {
        self.twins.iter().filter_map(|twin| twin.poll_timer()).chain(self.liar.poll_timer()).min()
    }
    fn unfinished(&self, instance: InstanceId) -> Vec<Pid> {
        self.twins[0].unfinished(instance)
    }
    fn counters(&self) -> &Counters {
        self.twins[0].counters()
    }
}

/// An ordinary node with its application, whatever the algorithm.
trait Twin: Engine {
    fn propose(&mut self, now: u64, instance: InstanceId);
}

/// The application of a twin.
struct Proposals<'a, P: Process> {
    index: usize,
    parameters: P::Parameters,
    inputs: Inputs<'a, P>,
    finished: BTreeSet<InstanceId>,
}

impl<P: Process> Twin for Hosted<P, Proposals<'_, P>> {
    fn propose(&mut self, now: u64, instance: InstanceId) {
        if let Join::Yes { parameters, input } = self.app.join(instance) {
            // It fails if the instance is known, which is as good.
            let _ = self.node.handle_propose(now, instance, parameters, input, &mut self.app);
        }
    }
}

impl<P: Process> App<P> for Proposals<'_, P> {
    fn join(&mut self, instance: InstanceId) -> Join<P> {
        if self.finished.contains(&instance) {
            return Join::Finished;
        }
        (self.inputs)(instance, self.index)
            .map_or(Join::No, |input| Join::Yes { parameters: self.parameters.clone(), input })
    }
    fn decided(&mut self, instance: InstanceId, _: &P, _: Option<Pid>) {
        self.finished.insert(instance);
    }
    fn halted(&mut self, instance: InstanceId) {
        self.finished.insert(instance);
    }
}
