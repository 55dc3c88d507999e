//! The main loop of a compiled algorithm: for example, `serve::<Raft>()` answers the calls on
//! standard input.

use crate::wire::{self, Decoder, Decoders, Request};
use crate::{Answer, Call, Outline, Scene};
use heardof_model::mailbox::Tape;
use heardof_model::spec::{Spec, Specified};
use heardof_model::value::DecodeError;
use heardof_model::{
    Datum, Mailbox, Moment, Process, Round, RoundVisitor, Rounds, Stuck, Value, native,
};
use std::io;
use std::sync::{Arc, mpsc};

/// Writes the outline of `P` to standard output, then answers calls until standard input is closed.
pub fn serve<P: Specified>() {
    let specs = P::specs();
    let decoders = Decoders {
        state: decode::<P>,
        parameters: decode::<P::Parameters>,
        request: decode::<P::Request>,
        input: decode::<P::Input>,
        message: |position| P::Rounds::visit(position, &mut Default::default(), MessageDecoder),
    };
    let answer = |scene: &Scene, call| answer(&specs, scene, call);
    if let Err(error) = run(&Outline::compiled(&specs), &decoders, &answer) {
        eprintln!("{error}");
    }
}

/// This part is not generic, so it is compiled once, with the library.
fn run(
    outline: &Outline,
    decoders: &Decoders,
    answer: &dyn Fn(&Scene, Call) -> Answer,
) -> io::Result<()> {
    // The panics of an algorithm are answers.
    std::panic::set_hook(Box::new(|_| {}));

    // A separate reader ends this process with its parent, even during an endless call.
    let (sender, frames) = mpsc::channel();
    std::thread::spawn(move || {
        while wire::read_frame(&mut io::stdin()).is_ok_and(|frame| sender.send(frame).is_ok()) {}
        std::process::exit(0);
    });

    wire::write_outline(&mut io::stdout(), outline)?;
    let mut current = None;
    for frame in frames {
        match decoders.request(&mut frame.as_slice()).map_err(io::Error::other)? {
            Request::Enter(scene) => current = Some(scene),
            Request::Invoke(call) => {
                let scene = current.as_ref().ok_or(io::ErrorKind::InvalidData)?;
                wire::write_answer(&mut io::stdout(), &answer(scene, call))?;
            }
        }
    }
    Ok(())
}

fn answer<P: Process>(specs: &[Spec<P>], scene: &Scene, call: Call) -> Answer {
    let Scene { position, phase, actors, .. } = scene;
    match call {
        Call::Faults => Answer::plain(native::faults::<P>(scene.parameters())),
        Call::Coordinator => {
            Answer::plain(native::coordinator::<P>(*phase, scene.n(), scene.parameters()))
        }
        Call::Init(k) => {
            Answer::init(&scene.moment(k), &|at| native::init::<P>(&actors[k].input, at))
        }
        Call::Halted(k) => Answer::plain(native::halted::<P>(scene.state(k))),
        Call::Send(k) => {
            Answer::send(&scene.moment(k), &|at| native::send::<P>(*position, scene.state(k), at))
        }
        Call::Ready(k) => Answer::ready(native::ready::<P>(
            *position,
            scene.state(k),
            &actors[k].mailbox,
            &scene.moment(k),
        )),
        Call::Update(k) => Answer::update(&actors[k].mailbox, &scene.moment(k), &|mailbox, at| {
            native::update::<P>(*position, scene.state(k), mailbox, at)
        }),
        Call::Spec(k) => {
            Answer::plain(native::holds(&specs[k], scene.subject(specs[k].run.speaks())))
        }
        Call::Restart(k) => Answer::restart(&scene.moment(k), &|choices, at| {
            restart::<P>(scene.state(k), choices, at)
        }),
    }
}

/// Calls the compiled `restart`. `choices` resolves `choose_from`.
fn restart<P: Process>(
    state: &Datum,
    choices: Option<&Arc<Tape>>,
    at: &Moment<'_>,
) -> Result<Datum, Stuck> {
    let mut state = native::typed::<P>(state)?;
    let context = native::context::<P>(at)?.with_choices(choices.cloned());
    native::caught(|| P::restart(&mut state, &context))?;
    at.drew.set(at.drew.get() || context.drew_coin());
    Ok(state.to_datum())
}

fn decode<T: Value>(input: &mut &[u8]) -> Result<Datum, DecodeError> {
    Ok(T::decode(input)?.to_datum())
}

struct MessageDecoder;

impl<P: Process> RoundVisitor<P> for MessageDecoder {
    type Output = Decoder;
    fn visit<R: Round<P>>(self, _: &mut Mailbox<R::Message>) -> Decoder {
        decode::<R::Message>
    }
}
