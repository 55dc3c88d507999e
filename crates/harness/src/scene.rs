//! The arguments of all functions of an algorithm in one round.
//!
//! For example, `Call::Send(0)` is `send` on the state and in the context of the first actor.

use heardof_model::heard_of::HeardOfData;
use heardof_model::ir::Speaks;
use heardof_model::system::SystemData;
use heardof_model::{Datum, Mailbox, Moment, Phase, Pid, Subject};

/// A round of a system. Its parts need not follow from each other.
#[derive(Clone, Debug)]
pub struct Scene {
    /// The system before and after the round.
    pub systems: [SystemData; 2],
    /// The heard-of sets of the round and of the next.
    pub heard: [HeardOfData; 2],
    /// The position of the round in its phase.
    pub position: usize,
    /// The phase.
    pub phase: Phase,
    /// Its coordinator.
    pub coordinator: Pid,
    /// The processes whose functions can be called.
    pub actors: Vec<Actor>,
}

/// What a process is given besides its state.
#[derive(Clone, Debug)]
pub struct Actor {
    /// The process.
    pub id: Pid,
    /// The argument of `init`.
    pub input: Datum,
    /// What the application asks for.
    pub request: Option<Datum>,
    /// What it has received.
    pub mailbox: Mailbox<Datum>,
}

/// A call of one function in a scene.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Call {
    /// `faults`
    Faults,
    /// `coordinator`
    Coordinator,
    /// `init` of the actor with this index.
    Init(usize),
    /// `halted` of an actor.
    Halted(usize),
    /// `send` of an actor.
    Send(usize),
    /// `ready` of an actor.
    Ready(usize),
    /// `update` of an actor.
    Update(usize),
    /// The function of the specification with this index.
    Spec(usize),
    /// `restart` of an actor.
    Restart(usize),
}

impl Scene {
    /// The number of processes.
    pub fn n(&self) -> usize {
        self.systems[0].now.len()
    }

    /// The parameters.
    pub fn parameters(&self) -> &Datum {
        &self.systems[0].parameters
    }

    /// The state of an actor before the round.
    pub fn state(&self, actor: usize) -> &Datum {
        &self.systems[0].now[self.actors[actor].id.index()]
    }

    /// The context of an actor in the round.
    pub fn moment(&self, actor: usize) -> Moment<'_> {
        let Actor { id, request, .. } = &self.actors[actor];
        Moment {
            id: *id,
            n: self.n(),
            round: self.systems[0].round,
            phase: self.phase,
            coordinator: self.coordinator,
            parameters: self.parameters(),
            coin: self.heard[0].coins[id.index()],
            request: request.as_ref(),
            drew: false.into(),
        }
    }

    /// The arguments of a function of the specification.
    pub fn subject(&self, speaks: Speaks) -> Subject<'_> {
        let Scene { systems: [old, new], heard: [now, next], .. } = self;
        match speaks {
            Speaks::State => Subject::State(old),
            Speaks::Step => Subject::Step(old, new),
            Speaks::Heard => Subject::Heard(now),
            Speaks::StateHeard => Subject::StateHeard(old, now),
            Speaks::HeardTwice => Subject::HeardTwice(now, next),
            Speaks::Size => Subject::Size(self.n(), self.parameters()),
        }
    }
}
