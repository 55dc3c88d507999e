//! The frames between a command and a compiled algorithm: a length, then canonical bytes.
//!
//! For example, `Call::Send(2)` is the tag 5 and the number 2. Both sides are built from the same
//! source, so the format has no version.

use crate::{Actor, Answer, Call, Outcome, Outline, Scene};
use heardof_model::heard_of::HeardOfData;
use heardof_model::ir::Algorithm;
use heardof_model::system::SystemData;
use heardof_model::value::{DecodeError, decode_all, encoded};
use heardof_model::{Datum, Mailbox, Pid, Sort, Stuck, Value, canonical};
use std::io::{self, Read, Write};

/// The tag of a scene. Those of calls follow it.
const SCENE: u8 = 0;

/// The command's end of the connection.
pub struct Client {
    /// The standard input of the compiled algorithm.
    pub requests: Box<dyn Write + Send>,
    /// Its standard output.
    pub answers: Box<dyn Read + Send>,
}

impl Client {
    /// Reads the outline, which precedes all answers.
    pub fn outline(&mut self) -> io::Result<Outline> {
        decode_all(&read_frame(&mut self.answers)?).map(Outline).map_err(io::Error::other)
    }

    /// Sets the scene of the following calls.
    pub fn enter(&mut self, algorithm: &Algorithm, scene: &Scene) -> io::Result<()> {
        let mut frame = vec![SCENE];
        encode_scene(algorithm, scene, &mut frame).map_err(io::Error::other)?;
        write_frame(&mut self.requests, &frame)
    }

    /// Makes a call, and waits for its answer.
    pub fn call(&mut self, call: Call) -> io::Result<Answer> {
        let request: (u8, usize) = match call {
            Call::Faults => (1, 0),
            Call::Coordinator => (2, 0),
            Call::Init(k) => (3, k),
            Call::Halted(k) => (4, k),
            Call::Send(k) => (5, k),
            Call::Ready(k) => (6, k),
            Call::Update(k) => (7, k),
            Call::Spec(k) => (8, k),
            Call::Restart(k) => (9, k),
        };
        write_frame(&mut self.requests, &encoded(&request))?;

        let (outcome, ties): (Tagged, Vec<Tagged>) =
            decode_all(&read_frame(&mut self.answers)?).map_err(io::Error::other)?;
        Ok(Answer { outcome: untagged(outcome), ties: ties.into_iter().map(untagged).collect() })
    }
}

pub(crate) enum Request {
    Enter(Box<Scene>),
    Invoke(Call),
}

pub(crate) type Decoder = fn(&mut &[u8]) -> Result<Datum, DecodeError>;

/// Decodes the values of one algorithm.
pub(crate) struct Decoders {
    pub(crate) state: Decoder,
    pub(crate) parameters: Decoder,
    pub(crate) request: Decoder,
    pub(crate) input: Decoder,
    /// By the position of the round.
    pub(crate) message: fn(usize) -> Decoder,
}

impl Decoders {
    pub(crate) fn request(&self, input: &mut &[u8]) -> Result<Request, DecodeError> {
        let tag = u8::decode(input)?;
        if tag == SCENE {
            return Ok(Request::Enter(Box::new(self.scene(input)?)));
        }

        let k = usize::decode(input)?;
        let call = match tag {
            1 => Call::Faults,
            2 => Call::Coordinator,
            3 => Call::Init(k),
            4 => Call::Halted(k),
            5 => Call::Send(k),
            6 => Call::Ready(k),
            7 => Call::Update(k),
            8 => Call::Spec(k),
            9 => Call::Restart(k),
            found => return Err(DecodeError::BadTag { of: "Call", found }),
        };
        Ok(Request::Invoke(call))
    }

    fn scene(&self, input: &mut &[u8]) -> Result<Scene, DecodeError> {
        let parameters = (self.parameters)(input)?;
        let systems = [self.system(&parameters, input)?, self.system(&parameters, input)?];
        let heard = [decode_heard(&parameters, input)?, decode_heard(&parameters, input)?];
        let (position, phase, coordinator) = Value::decode(input)?;

        let mut actors = vec![];
        while !input.is_empty() {
            let mut actor = Actor {
                id: Value::decode(input)?,
                input: (self.input)(input)?,
                request: decode_list(self.request, input)?.pop(),
                mailbox: Mailbox::default(),
            };
            for _ in 0..usize::decode(input)? {
                actor.mailbox.deliver(Pid::decode(input)?, (self.message)(position)(input)?);
            }
            actors.push(actor);
        }
        Ok(Scene { systems, heard, position, phase, coordinator, actors })
    }

    fn system(&self, parameters: &Datum, input: &mut &[u8]) -> Result<SystemData, DecodeError> {
        Ok(SystemData {
            now: decode_list(self.state, input)?,
            first: decode_list(self.state, input)?,
            round: Value::decode(input)?,
            kernel: Value::decode(input)?,
            byzantine: Value::decode(input)?,
            parameters: parameters.clone(),
        })
    }
}

fn decode_heard(parameters: &Datum, input: &mut &[u8]) -> Result<HeardOfData, DecodeError> {
    Ok(HeardOfData {
        heard: Value::decode(input)?,
        safe: Value::decode(input)?,
        coins: Value::decode(input)?,
        active: Value::decode(input)?,
        byzantine: Value::decode(input)?,
        round: Value::decode(input)?,
        kernel_before: Value::decode(input)?,
        parameters: parameters.clone(),
    })
}

fn decode_list(decode: Decoder, input: &mut &[u8]) -> Result<Vec<Datum>, DecodeError> {
    (0..usize::decode(input)?).map(|_| decode(input)).collect()
}

fn encode_scene(algorithm: &Algorithm, scene: &Scene, out: &mut Vec<u8>) -> Result<(), Stuck> {
    canonical::encode(scene.parameters(), &algorithm.parameters, out)?;
    for system in &scene.systems {
        encode_list(&system.now, &algorithm.state, out)?;
        encode_list(&system.first, &algorithm.state, out)?;
        system.round.encode(out);
        system.kernel.encode(out);
        system.byzantine.encode(out);
    }
    for sets in &scene.heard {
        sets.heard.encode(out);
        sets.safe.encode(out);
        sets.coins.encode(out);
        sets.active.encode(out);
        sets.byzantine.encode(out);
        sets.round.encode(out);
        sets.kernel_before.encode(out);
    }
    (scene.position, scene.phase, scene.coordinator).encode(out);

    for actor in &scene.actors {
        actor.id.encode(out);
        canonical::encode(&actor.input, &algorithm.input, out)?;
        encode_list(actor.request.as_slice(), &algorithm.request, out)?;
        actor.mailbox.len().encode(out);
        for (sender, message) in actor.mailbox.iter() {
            sender.encode(out);
            canonical::encode(message, &algorithm.rounds[scene.position].message, out)?;
        }
    }
    Ok(())
}

fn encode_list(values: &[Datum], sort: &Sort, out: &mut Vec<u8>) -> Result<(), Stuck> {
    values.len().encode(out);
    values.iter().try_for_each(|value| canonical::encode(value, sort, out))
}

/// An [`Outcome`] as a value that has canonical bytes.
type Tagged = (u8, String);

fn tagged(outcome: &Outcome) -> Tagged {
    match outcome {
        Ok(text) => (0, text.clone()),
        Err(Stuck::Underflow) => (1, String::new()),
        Err(Stuck::DivisionByZero) => (2, String::new()),
        Err(Stuck::Overflow) => (3, String::new()),
        Err(Stuck::Panic(text)) => (4, text.clone()),
        Err(other) => (5, other.to_string()),
    }
}

fn untagged((tag, text): Tagged) -> Outcome {
    match tag {
        0 => Ok(text),
        1 => Err(Stuck::Underflow),
        2 => Err(Stuck::DivisionByZero),
        3 => Err(Stuck::Overflow),
        4 => Err(Stuck::Panic(text)),
        _ => Err(Stuck::Sort(text)),
    }
}

pub(crate) fn write_outline(output: &mut dyn Write, outline: &Outline) -> io::Result<()> {
    write_frame(output, &encoded(&outline.0))
}

pub(crate) fn write_answer(output: &mut dyn Write, answer: &Answer) -> io::Result<()> {
    let ties: Vec<Tagged> = answer.ties.iter().map(tagged).collect();
    write_frame(output, &encoded(&(tagged(&answer.outcome), ties)))
}

fn write_frame(output: &mut dyn Write, frame: &[u8]) -> io::Result<()> {
    output.write_all(&[&(frame.len() as u64).to_le_bytes(), frame].concat())?;
    output.flush()
}

pub(crate) fn read_frame(input: &mut dyn Read) -> io::Result<Vec<u8>> {
    let mut length = [0; 8];
    input.read_exact(&mut length)?;
    let length = u64::from_le_bytes(length);

    let mut frame = vec![];
    input.take(length).read_to_end(&mut frame)?;
    if frame.len() as u64 == length { Ok(frame) } else { Err(io::ErrorKind::UnexpectedEof.into()) }
}
