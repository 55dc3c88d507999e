//! The traits through which the attributes register the text of an algorithm.
//!
//! Example: `#[round]` implements [`RoundText`] beside the round. `heardof-ir` assembles these texts.

use crate::datum::Sort;
use crate::declarations::Declarations;
use crate::ir::Algorithm;
use crate::process::{Process, Round, short_name};
use crate::spec::{Source, Specified};
use crate::value::Value;
use std::borrow::Cow;
use std::collections::BTreeSet;

/// A [`Source`] as plain data: its text, and the texts of all helpers that it needs, each behind
/// those that it calls.
#[derive(Clone, Debug, Default)]
pub struct Passage {
    /// Functions in the form of [`ir::text`](crate::ir::text).
    pub text: Cow<'static, str>,
    /// The helpers.
    pub helpers: Vec<Cow<'static, str>>,
}

impl From<Source> for Passage {
    fn from(source: Source) -> Passage {
        fn follow(
            source: &Source,
            seen: &mut BTreeSet<&'static str>,
            helpers: &mut Vec<Cow<'static, str>>,
        ) {
            for helper in &source.helpers {
                let helper = helper();
                if seen.insert(helper.text) {
                    follow(&helper, seen, helpers);
                    helpers.push(helper.text.into());
                }
            }
        }
        let mut helpers = vec![];
        follow(&source, &mut BTreeSet::new(), &mut helpers);
        Passage { text: source.text.into(), helpers }
    }
}

/// The text of `impl Process`; `#[process]` implements it.
#[diagnostic::on_unimplemented(
    message = "the tools cannot read `impl Process for {Self}`",
    note = "write `#[process]` above it"
)]
pub trait ProcessText {
    /// `init`, `coordinator`, `halted`, `faults`, as far as they are written.
    fn source() -> Source;
    /// Generic parameters: name, bounds as written, sort.
    fn generics() -> Vec<(&'static str, &'static str, Sort)>;
    /// For tools: the whole algorithm, where it was read and not compiled. Then nothing else is
    /// asked for its text.
    fn read() -> Option<Algorithm> {
        None
    }
    /// Offers the structs and enums of a `#[pure] mod` around the algorithm.
    fn declare_local_types(_: &mut Declarations) {}
    /// Visits the algorithms whose `init` it calls.
    fn visit_called<V: ComponentVisitor>(_: &mut V) {}
    /// The lines of [`Algorithm::surroundings`].
    fn heardof_surroundings() -> &'static str {
        ""
    }
}

/// Learns the types of the algorithms inside another.
pub trait ComponentVisitor {
    /// The algorithm of the next component of the phase.
    fn declared<A: Described>(&mut self);
    /// An algorithm whose functions are called directly.
    fn called<A: Described>(&mut self);
    /// The same for the type of a field.
    fn called_field<P, A: Described>(&mut self, _: fn(&P) -> &A) {
        self.called::<A>();
    }
}

/// The text of `impl Round<P>`; `#[round]` implements it.
#[diagnostic::on_unimplemented(
    message = "the tools cannot read `impl Round<{P}> for {Self}`",
    note = "write `#[round]` above it, and `#[native(\"why\")]` as well if it is outside the \
            subset"
)]
pub trait RoundText<P> {
    /// `send`, `update` and, if written, `ready`.
    fn source() -> Source;
    /// The documentation of the `impl`.
    fn doc() -> &'static str;
}

/// The texts of a tuple of rounds.
pub trait RoundTexts<P> {
    /// One for each round.
    fn texts() -> Vec<RoundSource>;
    /// [`Value::declare`] for each message type.
    fn declare_messages(_: &mut Declarations) {}
    /// Visits the algorithms of the components.
    fn visit_components<V: ComponentVisitor>(_: &mut V) {}
}

macro_rules! round_texts {
    () => {};
    ($first:ident $($rest:ident)*) => {
        impl<P: Process, $first: Round<P> + RoundText<P>, $($rest: Round<P> + RoundText<P>),*> RoundTexts<P> for ($first, $($rest,)*) {
            fn texts() -> Vec<RoundSource> { vec![RoundSource::of::<P, $first>(), $(RoundSource::of::<P, $rest>()),*] }
            fn declare_messages(declarations: &mut Declarations) {
                $first::Message::declare(declarations);
                $($rest::Message::declare(declarations);)*
            }
        }
        round_texts!($($rest)*);
    };
}
round_texts!(A B C D E F G H);

/// A round: name, message sort, text.
#[derive(Clone, Debug)]
pub struct RoundSource {
    /// The name of the round type.
    pub name: String,
    /// What is sent.
    pub message: Sort,
    /// `send`, `update` and, if written, `ready`.
    pub source: Passage,
    /// The documentation of the `impl`.
    pub doc: String,
}

impl RoundSource {
    fn of<P: Process, R: Round<P> + RoundText<P>>() -> RoundSource {
        RoundSource::new::<P, R>(R::Message::sort())
    }

    pub(crate) fn new<P, R: RoundText<P>>(message: Sort) -> RoundSource {
        let name = short_name(std::any::type_name::<R>()).to_string();
        RoundSource { name, message, source: R::source().into(), doc: R::doc().to_string() }
    }
}

/// The texts of the methods a problem asks for (`proposal`, `decision`);
/// `#[pure] impl Problem for ..` implements it.
#[diagnostic::on_unimplemented(
    message = "the tools cannot read the methods of a problem",
    note = "write `#[pure]` above the `impl` of the problem for `{Self}`"
)]
pub trait MethodsOf<Problem> {
    /// The methods.
    fn source() -> Source;
}

/// Everything the tools need of an algorithm. A missing attribute is an error of rustc at the first
/// use.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not an algorithm that the tools can read",
    note = "an algorithm has `#[derive(State)]` on the state, `#[process]`, `#[round]` on each of \
            its rounds, and `#[spec]`"
)]
pub trait Described: Process<Rounds: RoundTexts<Self>> + Specified + ProcessText {}
impl<P: Process<Rounds: RoundTexts<P>> + Specified + ProcessText> Described for P {}
