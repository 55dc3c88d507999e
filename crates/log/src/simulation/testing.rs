//! Tests your state in the deterministic simulation of the log. It needs the cargo feature
//! `testing`.
//!
//! Three replicas run the real server through crashes, power failures, partitions, restarts and
//! snapshot transfers. After every command the kit compares their answers and states. It finds an
//! `apply` that is not deterministic, and a snapshot that does not round-trip.
//!
//! ```
//! use heardof_log::testing::Kit;
//! use heardof_log::{Entry, State};
//!
//! #[derive(Clone, Default, PartialEq, Debug, serde::Serialize, serde::Deserialize)]
//! struct Sum(u64);
//!
//! impl State for Sum {
//!     type Command = u64;
//!     type Answer = u64;
//!     fn apply(&mut self, amount: u64, _: &Entry) -> u64 {
//!         self.0 += amount;
//!         self.0
//!     }
//! }
//!
//! Kit::state(Sum::default).generate(|random| random.below(100)).run().unwrap();
//! ```

mod failure;
mod in_memory;
mod machine;
mod on_disk;
mod recorder;
mod reopening;
mod run;
#[cfg(test)]
mod tests;
mod value;

pub use failure::{Cause, Failure};
pub use heardof_sim::platform::Random;
pub use run::Summary;

use crate::encoding::encode_command;
use crate::{Batches, DiskState, Ordering, State, StateMachine, StorageError};
use heardof_core::Described;
use recorder::{Draw, Input, Observer};
use reopening::{Reopening, Store};
use run::{Plan, Subject};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::fmt::{self, Debug};
use std::ops::Range;
use std::path::Path;
use std::rc::Rc;

const SEEDS: Range<u64> = 0..4;
const COMMANDS_PER_SEED: usize = 150;

type Generator<C> = Rc<dyn Fn(&mut Random) -> C>;

/// A test of a state whose commands have the type `C`. Give it [a generator](Kit::generate) or [a
/// list](Kit::commands), and [run](Kit::run) it.
#[must_use = "a kit tests nothing until it is run"]
#[non_exhaustive]
pub struct Kit<C> {
    subject: Rc<dyn Subject>,
    observer: Observer,
    encode: fn(&C) -> Input,
    listed: Vec<Input>,
    generator: Option<Generator<C>>,
    seeds: Range<u64>,
    commands_per_seed: usize,
    ordering: Option<Ordering>,
    /// Only a state on disk has these.
    open: Option<reopening::Open>,
    read: Option<reopening::Read>,
}

impl<C: Serialize + DeserializeOwned + Debug + 'static> Kit<C> {
    /// Tests a [`State`], and compares its copies with `==`. `initial` makes the initial state,
    /// anew for each copy.
    pub fn state<S>(initial: impl Fn() -> S + 'static) -> Kit<C>
    where
        S: State<Command = C, Answer: PartialEq + Debug> + PartialEq + Debug,
    {
        Kit::observed(initial, S::clone)
    }

    /// Like [`state`](Kit::state), but compares what `observe` returns: for a state without
    /// `PartialEq`, or with a cache.
    pub fn observed<S, V>(
        initial: impl Fn() -> S + 'static,
        observe: impl Fn(&S) -> V + 'static,
    ) -> Kit<C>
    where
        S: State<Command = C, Answer: PartialEq + Debug>,
        V: PartialEq + Debug + 'static,
    {
        Kit::new(
            Rc::new(in_memory::InMemory(Box::new(initial))),
            Observer::new(observe),
            encode_typed,
        )
    }

    /// Tests a [`DiskState`]. `open` opens the store in a temporary directory, which is empty or as
    /// an earlier store has left it. `observe` reads all that commands can change, with the open
    /// batch.
    pub fn on_disk<D, V, E>(
        open: impl Fn(&Path) -> Result<D, E> + 'static,
        observe: impl Fn(&D) -> V + 'static,
    ) -> Kit<C>
    where
        D: DiskState<Command = C, Answer: PartialEq + Debug>,
        V: PartialEq + Debug + 'static,
        E: Into<StorageError>,
    {
        let open = Rc::new(move |directory: &Path| open(directory).map_err(Into::into));
        let stores = Rc::new(on_disk::Stores(open.clone()));
        let open_any = move |directory: &Path| Ok(Box::new(open(directory)?) as Box<dyn Store>);
        Kit {
            open: Some(Rc::new(open_any)),
            ..Kit::new(stores, Observer::new(observe), encode_typed)
        }
    }
}

impl Kit<Vec<u8>> {
    /// Tests a bare [`StateMachine`]. `observe` returns all that commands can change.
    pub fn machine<M, V>(
        initial: impl Fn() -> M + 'static,
        observe: impl Fn(&M) -> V + 'static,
    ) -> Kit<Vec<u8>>
    where
        M: StateMachine + 'static,
        V: PartialEq + Debug + 'static,
    {
        let encode = |command: &Vec<u8>| Input {
            text: format!("{:?}", machine::Bytes(command.clone())),
            bytes: Ok(command.clone()),
        };
        Kit::new(Rc::new(machine::Machines(Box::new(initial))), Observer::new(observe), encode)
    }
}

impl<C: 'static> Kit<C> {
    fn new(subject: Rc<dyn Subject>, observer: Observer, encode: fn(&C) -> Input) -> Kit<C> {
        Kit {
            subject,
            observer,
            encode,
            listed: vec![],
            generator: None,
            seeds: SEEDS,
            commands_per_seed: COMMANDS_PER_SEED,
            ordering: None,
            open: None,
            read: None,
        }
    }

    /// Draws the commands from this function. Few distinct keys find more than many do, because
    /// commands then meet.
    pub fn generate(self, generator: impl Fn(&mut Random) -> C + 'static) -> Kit<C> {
        Kit { generator: Some(Rc::new(generator)), ..self }
    }

    /// Begins each seed with these commands, in this order. Without a generator, the later commands
    /// are drawn from them.
    pub fn commands(mut self, commands: impl IntoIterator<Item = C>) -> Kit<C> {
        self.listed.extend(commands.into_iter().map(|command| (self.encode)(&command)));
        self
    }

    /// Tests the state together with [this algorithm](crate::Builder::ordered_by). Segments are tiny,
    /// and each is replayed in lock-step.
    pub fn ordered_by<P: Described<Request = Batches, Input = (), Parameters = ()>>(
        self,
    ) -> Kit<C> {
        self.ordering(Ordering::of::<P>())
    }

    /// The same for any ordering.
    pub fn ordering(self, ordering: Ordering) -> Kit<C> {
        Kit { ordering: Some(ordering), ..self }
    }

    /// Runs these seeds instead of `0..4`. A seed determines the commands and the faults.
    pub fn seeds(self, seeds: Range<u64>) -> Kit<C> {
        Kit { seeds, ..self }
    }

    /// Executes at least so many commands in each seed, instead of 150.
    pub fn commands_per_seed(self, commands_per_seed: usize) -> Kit<C> {
        Kit { commands_per_seed, ..self }
    }

    /// Reads a state on disk as the application does, between the commands of
    /// [`compare_reopened`](Kit::compare_reopened). `D` is the type of the store.
    pub fn reads<D: DiskState>(self, read: impl Fn(&D, &mut Random) + 'static) -> Kit<C> {
        let read: reopening::Read = Rc::new(move |store, random| {
            read(store.downcast_ref().expect("`reads` takes the type of the store"), random)
        });
        Kit { read: Some(read), ..self }
    }

    /// Runs the seeds, and returns what they have exercised. For a state on disk it then
    /// [compares a reopened copy](Kit::compare_reopened) with the first seed.
    ///
    /// # Errors
    /// The first defect that is found; also if the run has exercised nothing.
    pub fn run(mut self) -> Result<Summary, Failure> {
        let draw = self.take_commands()?;
        let reopening = self.reopening(&draw);
        if reopening.is_none() && self.read.is_some() {
            return Err(Failure::vacuous("`reads` needs a kit from `Kit::on_disk`"));
        }

        let Kit { subject, observer, seeds, commands_per_seed, ordering, .. } = self;
        let first_seed = seeds.start;
        let plan = Plan { subject, observer, draw, commands_per_seed, ordering };
        let mut summary = plan.run(seeds)?;
        if let Some(reopening) = reopening {
            reopening.run(first_seed)?;
            summary.reopenings = commands_per_seed as u64;
        }
        Ok(summary)
    }

    /// Compares a copy of a state on disk that is opened again after every command with one that
    /// never is, and that is also [read](Kit::reads). It finds an `apply` that depends on the past
    /// of its process, such as a cache. It simulates no cluster, so it suits many commands.
    ///
    /// # Errors
    /// The first command after which the answers or the states differ; also if the state is not on
    /// disk, or the run has exercised nothing.
    pub fn compare_reopened(mut self) -> Result<Summary, Failure> {
        let draw = self.take_commands()?;
        let reopening = self.reopening(&draw).ok_or_else(|| {
            Failure::vacuous("`compare_reopened` needs a kit from `Kit::on_disk`")
        })?;

        let mut summary = Summary::default();
        let mut has_state_changed = false;
        for seed in self.seeds {
            has_state_changed |= reopening.run(seed)?;
            summary.seeds += 1;
            summary.commands += reopening.commands as u64;
        }
        if !has_state_changed {
            let why = "no command has changed the state, or what is observed of it";
            return Err(Failure::vacuous(why));
        }
        Ok(Summary { reopenings: summary.commands, ..summary })
    }

    fn take_commands(&mut self) -> Result<Draw, Failure> {
        let listed = std::mem::take(&mut self.listed);
        let generator = self.generator.take();
        if listed.is_empty() && generator.is_none() {
            return Err(Failure::vacuous("there are no commands: call `generate` or `commands`"));
        }

        self.commands_per_seed = self.commands_per_seed.max(listed.len());
        let encode = self.encode;
        Ok(Rc::new(move |position: usize, random: &mut Random| {
            match (listed.get(position), &generator) {
                (Some(command), _) => command.clone(),
                (None, Some(generator)) => encode(&generator(random)),
                (None, None) => listed[random.below(listed.len() as u64) as usize].clone(),
            }
        }))
    }

    fn reopening(&self, draw: &Draw) -> Option<Reopening> {
        Some(Reopening {
            open: self.open.clone()?,
            read: self.read.clone(),
            observer: self.observer.clone(),
            draw: draw.clone(),
            commands: self.commands_per_seed,
        })
    }
}

impl<C> Debug for Kit<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Kit")
            .field("seeds", &self.seeds)
            .field("commands_per_seed", &self.commands_per_seed)
            .finish_non_exhaustive()
    }
}

fn encode_typed<C: Serialize + DeserializeOwned + Debug>(command: &C) -> Input {
    let mut bytes = vec![];
    let encoded = encode_command(command, &mut bytes);
    Input {
        text: format!("{command:?}"),
        bytes: encoded.map(|()| bytes).map_err(|error| error.to_string()),
    }
}
