//! What the simulated replicas replicate: counters, and the list of all commands. It serves as a
//! typed state and as a bare state machine.

use super::true_time::TIMED;
use crate::program_id::ProgramId;
use crate::{Answers, Entry, FrozenDigest, Protocol, ReplicaHandle, State, StateMachine};
use heardof_core::value::digest_bytes;
use heardof_sim::platform::Delays;
use serde::ser::SerializeStruct;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de, ser};
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

/// How long request ids are kept. The wall clocks of a storm differ by less.
pub(super) const ID_LIFETIME: Duration = Duration::from_secs(3 * 60 * 60);

/// The versions of the typed program.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
#[cfg_attr(not(any(test, feature = "canaries")), expect(dead_code, reason = "for deployments"))]
pub(super) enum Program {
    /// It panics on a poisoned command.
    #[default]
    Defective,
    Repaired,
    /// Its type of commands has changed.
    OtherCommands,
    /// Its type of states has changed.
    OtherState,
    /// Its state cannot be serialized.
    Unwritable,
    /// Its commands have another field, and leave zeros out. Its state may have another field, with
    /// this value.
    Extended {
        added: Option<u8>,
    },
    /// It also panics on every third command with an id below this one.
    Strict {
        below: u32,
    },
    /// The commands with an id below this one have other results. Its state has this form.
    Revised {
        below: u32,
        form: Form,
    },
    /// The commands with an id below this one have the same answers, but would change later ones.
    Latent {
        below: u32,
    },
    /// It damages the state in the commands before [`CANARY_UNTIL`], and no answer shows that.
    Lossy,
    /// Some of its commands have a number that is too large for the other programs.
    Wide,
    /// Some of its answers have another wording, on purpose.
    Reworded,
    /// It passes another initial state.
    OtherInitial,
    /// It has the next `VERSION`, for a state in memory.
    Later,
}

/// Harmless changes of the type of the state. Every program reads all of them.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[cfg_attr(not(any(test, feature = "canaries")), expect(dead_code, reason = "for deployments"))]
pub(super) enum Form {
    Same,
    /// A number has become an `Option`, or a text.
    Optional,
    Text,
    /// A new field counts the commands that this program has executed.
    Counting,
}

impl Program {
    pub(super) fn id(self) -> ProgramId {
        ProgramId::named(&format!("{self:?}"))
    }
}

thread_local! {
    /// The program of the process that the world is running.
    pub(super) static PROGRAM: Cell<Program> = Cell::default();
    /// The first id of a command that [`Program::Lossy`] may execute as the reference program.
    pub(super) static CANARY_UNTIL: Cell<u32> = const { Cell::new(0) };
    /// How many commands that process has executed without being charged the time for them.
    pub(super) static EXECUTED: Cell<u64> = const { Cell::new(0) };
    /// The delays of its machine, which know the slow commands.
    pub(super) static DELAYS: RefCell<Arc<Delays>> = RefCell::default();
}

/// Adds to a counter.
#[derive(Clone, Copy, Debug, Default, Deserialize)]
pub(super) struct Command {
    /// No other command has it, except those with 0, which change nothing.
    #[serde(deserialize_with = "read_id")]
    pub(super) id: u32,
    #[serde(default, deserialize_with = "read_key")]
    pub(super) key: u8,
    #[serde(default)]
    pub(super) amount: u8,
    #[serde(default)]
    pub(super) is_poisoned: bool,
    /// It is written with so many further bytes.
    #[serde(default, deserialize_with = "read_padding")]
    pub(super) padding: u32,
}

/// A counter, and the commands so far: their number and their hash.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(super) struct Answer {
    pub(super) sum: u32,
    pub(super) count: u32,
    pub(super) hash: u64,
    /// See [`Program::Reworded`].
    wording: u8,
}

#[derive(Clone, Default, PartialEq, Eq, Debug, Deserialize)]
pub(super) struct Ledger {
    sums: BTreeMap<u8, u32>,
    /// The ids of the executed commands.
    pub(super) executed: Vec<u32>,
    #[serde(deserialize_with = "read_hash")]
    hash: u64,
    /// The time of the log.
    time: u64,
    /// See [`Form::Counting`] and [`Program::Latent`].
    #[serde(default)]
    pub(super) seen: u32,
    /// See [`Program::Lossy`].
    #[serde(default)]
    pub(super) is_damaged: bool,
}

fn read_key<'de, D: Deserializer<'de>>(from: D) -> Result<u8, D::Error> {
    if PROGRAM.get() == Program::Wide {
        u16::deserialize(from).map(|key| key as u8)
    } else {
        u8::deserialize(from)
    }
}

fn read_id<'de, D: Deserializer<'de>>(from: D) -> Result<u32, D::Error> {
    if PROGRAM.get() == Program::OtherCommands {
        Err(de::Error::custom("another type"))
    } else {
        u32::deserialize(from)
    }
}

fn read_padding<'de, D: Deserializer<'de>>(from: D) -> Result<u32, D::Error> {
    serde_bytes::ByteBuf::deserialize(from).map(|padding| padding.len() as u32)
}

fn read_hash<'de, D: Deserializer<'de>>(from: D) -> Result<u64, D::Error> {
    if PROGRAM.get() == Program::OtherState {
        Err(de::Error::custom("another type"))
    } else {
        from.deserialize_u64(AnyForm)
    }
}

/// Reads a number in any [`Form`].
struct AnyForm;

impl<'de> de::Visitor<'de> for AnyForm {
    type Value = u64;

    fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("a number")
    }

    fn visit_u64<E>(self, number: u64) -> Result<u64, E> {
        Ok(number)
    }

    fn visit_str<E: de::Error>(self, text: &str) -> Result<u64, E> {
        text.parse().map_err(E::custom)
    }
}

impl Command {
    /// Whether [`Program::Wide`] gives it a key that no other program can read.
    pub(super) fn is_wide(&self) -> bool {
        self.id % 5 == 1
    }
}

impl Serialize for Command {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        // Only format 2 is written by that program, and it needs no length.
        let is_extended = matches!(PROGRAM.get(), Program::Extended { .. });
        let optional = usize::from(self.is_poisoned) + usize::from(self.padding > 0);
        let mut fields = to.serialize_struct("Command", 3 + optional)?;
        fields.serialize_field("id", &self.id)?;
        for (name, value) in [("key", self.key), ("amount", self.amount)] {
            if is_extended && value == 0 {
                fields.skip_field(name)?;
            } else if name == "key" && PROGRAM.get() == Program::Wide && self.is_wide() {
                fields.serialize_field(name, &(256 + u16::from(value)))?;
            } else {
                fields.serialize_field(name, &value)?;
            }
        }
        if self.is_poisoned {
            fields.serialize_field("is_poisoned", &true)?;
        }
        if self.padding > 0 {
            let padding = serde_bytes::ByteBuf::from(vec![7; self.padding as usize]);
            fields.serialize_field("padding", &padding)?;
        }
        if is_extended {
            fields.serialize_field("note", &None::<u8>)?;
        }
        fields.end()
    }
}

impl Serialize for Ledger {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        // Digests are not human-readable, and stay equal.
        let is_unwritable = PROGRAM.get() == Program::Unwritable && to.is_human_readable();
        let mut fields = to.serialize_struct("Ledger", 4)?;
        fields.serialize_field("sums", &self.sums)?;
        fields.serialize_field("executed", &self.executed)?;
        if is_unwritable {
            return Err(ser::Error::custom("out of range"));
        }

        match form() {
            Form::Optional => fields.serialize_field("hash", &Some(self.hash))?,
            Form::Text => fields.serialize_field("hash", &self.hash.to_string())?,
            Form::Same | Form::Counting => fields.serialize_field("hash", &self.hash)?,
        }
        fields.serialize_field("time", &self.time)?;
        if form() == Form::Counting || matches!(PROGRAM.get(), Program::Latent { .. }) {
            fields.serialize_field("seen", &self.seen)?;
        }
        if self.is_damaged {
            fields.serialize_field("is_damaged", &true)?;
        }
        if let Program::Extended { added: Some(added) } = PROGRAM.get() {
            fields.serialize_field("added", &added)?;
        }
        fields.end()
    }
}

fn form() -> Form {
    if let Program::Revised { form, .. } = PROGRAM.get() { form } else { Form::Same }
}

/// The hash of a list of commands, with one more.
pub(super) fn extend_hash(hash: u64, id: u32) -> u64 {
    digest_bytes([hash, id.into()].map(u64::to_le_bytes).as_flattened())
}

impl Ledger {
    /// The initial state that a program passes.
    pub(super) fn initial(program: Program) -> Ledger {
        let sums = (program == Program::OtherInitial).then_some((0, 100));
        Ledger { sums: sums.into_iter().collect(), ..Ledger::default() }
    }

    pub(super) fn answer(&self, key: u8) -> Answer {
        Answer {
            sum: self.sums.get(&key).copied().unwrap_or(0),
            count: self.executed.len() as u32,
            hash: self.hash,
            wording: 0,
        }
    }

    fn add(&mut self, Command { id, key, amount, .. }: Command) -> Answer {
        if id != 0 {
            EXECUTED.set(EXECUTED.get() + 1);
            TIMED.with_borrow_mut(|timed| timed.push((id, self.time)));
            DELAYS.with_borrow(|delays| delays.note_executed(id.into()));
            *self.sums.entry(key).or_default() += u32::from(amount);
            self.executed.push(id);
            self.hash = extend_hash(self.hash, id);
        }
        self.answer(key)
    }
}

impl State for Ledger {
    type Command = Command;
    type Answer = Answer;
    const RETIRED_FIELDS: &'static [&'static str] = &["added"];
    const ANSWERS: Answers<Answer> = Answers::kept_for(ID_LIFETIME);
    fn apply(&mut self, command: Command, entry: &Entry) -> Answer {
        self.time = entry.time.as_millis() as u64;
        let (amount, panics) = match PROGRAM.get() {
            Program::Repaired => (command.amount, false),
            Program::Strict { below } if (1..below).contains(&command.id) => {
                (command.amount, command.id.is_multiple_of(3))
            }
            Program::Revised { below, .. } if command.id < below => (command.amount + 1, false),
            Program::Latent { below } if (1..below).contains(&command.id) => {
                self.seen = 1;
                (command.amount, command.is_poisoned)
            }
            Program::Latent { .. } => (command.amount + self.seen as u8, command.is_poisoned),
            _ => (command.amount, command.is_poisoned),
        };
        self.seen += u32::from(form() == Form::Counting);
        self.is_damaged |=
            PROGRAM.get() == Program::Lossy && (1..CANARY_UNTIL.get()).contains(&command.id);

        let answer = self.add(Command { amount, ..command });
        if panics {
            // This does not call the panic hook, which would print.
            std::panic::resume_unwind(Box::new("a defect"));
        }
        let is_reworded = PROGRAM.get() == Program::Reworded && command.id % 7 == 1;
        Answer { wording: is_reworded.into(), ..answer }
    }
}

/// The ledger of [`Program::Later`].
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub(super) struct LaterLedger(pub(super) Ledger);

impl State for LaterLedger {
    type Command = Command;
    type Answer = Answer;
    const VERSION: u16 = 2;
    const ANSWERS: Answers<Answer> = Ledger::ANSWERS;
    fn apply(&mut self, command: Command, entry: &Entry) -> Answer {
        State::apply(&mut self.0, command, entry)
    }
}

/// The lengths of a request and of a reply in the bare protocol.
pub(super) const REQUEST: usize = 7;
pub(super) const REPLY: usize = 16;

/// `mark 1 │ is_read 1 │ key 1 │ amount 1 │ id 4`; the mark is not part of the request.
pub(super) fn request(is_read: bool, command: Command) -> Vec<u8> {
    [&[b'*', is_read.into(), command.key, command.amount][..], &command.id.to_le_bytes()].concat()
}

pub(super) fn parse_reply(reply: &[u8; REPLY]) -> Answer {
    let number = u128::from_le_bytes(*reply);
    let (sum, count, hash) = (number as u32, (number >> 32) as u32, (number >> 64) as u64);
    Answer { sum, count, hash, wording: 0 }
}

impl StateMachine for Ledger {
    fn apply(&mut self, request: &[u8], reply: &mut Vec<u8>) {
        let id = u32::from_le_bytes(*request.last_chunk().expect("a request has an id"));
        let Answer { sum, count, hash, .. } =
            self.add(Command { id, key: request[1], amount: request[2], ..Command::default() });
        reply.extend(
            (u128::from(sum) | u128::from(count) << 32 | u128::from(hash) << 64).to_le_bytes(),
        );
    }
    fn is_read(&self, request: &[u8]) -> bool {
        request[0] == 1
    }
    fn time(&mut self, now: u64) {
        assert!(now >= self.time, "the clock of the log does not go back");
        self.time = now;
    }
    fn digest(&self) -> Option<FrozenDigest> {
        let digest = self.hash ^ self.time;
        Some(Box::new(move || digest))
    }
    fn snapshot(&self, out: &mut Vec<u8>) {
        rmp_serde::encode::write(out, self).expect("memory can be written");
    }
    fn restore(&mut self, snapshot: &[u8]) -> bool {
        rmp_serde::from_slice(snapshot).map(|ledger| *self = ledger).is_ok()
    }
}

pub(super) struct Bare;

impl Protocol for Bare {
    type Connection = ();
    fn hear(
        &mut self,
        (): &mut (),
        bytes: &[u8],
        replica: &mut dyn ReplicaHandle,
    ) -> Option<usize> {
        // The first byte of a connection must not be that of a replica, so each request has a mark
        // before it.
        let requests = bytes.chunks_exact(1 + REQUEST).take(replica.room());
        Some(requests.map(|request| replica.submit(&request[1..])).count() * (1 + REQUEST))
    }
    fn answer(&mut self, (): &mut (), answer: &[u8], out: &mut Vec<u8>) {
        out.extend_from_slice(answer);
    }
}
