//! Algorithms as fields of other algorithms.
//!
//! For example, `type Rounds = Chain<(Votes,), RoundsOf<Agree>>` is the round `Votes`, followed by
//! all rounds of the algorithm that `impl Component<Commit> for Agree` names.

mod chain;
mod copies;
mod single;

pub use chain::Chain;
pub use copies::CopiesOf;
pub use single::RoundsOf;

use crate::datum::interned;
use crate::process::short_name;
use crate::{Context, Map, Pid, Process, Rounds, Set, State, Value};
use std::any::{Any, TypeId, type_name};

/// One instance of another algorithm inside `P`. [`RoundsOf`] runs it.
///
/// Its field is `None` until its first round, in which every process starts it with
/// [`input`](Component::input). It shares phases, coordinators and coins with `P`, and requests
/// if they have the same type.
pub trait Component<P: Process>: 'static {
    /// The algorithm that runs.
    type Algorithm: Process;
    /// Its field: `&p.name`.
    fn state(p: &P) -> &Option<Self::Algorithm>;
    /// The same field: `&mut p.name`.
    fn state_mut(p: &mut P) -> &mut Option<Self::Algorithm>;
    /// Its input. A proof demands that the result stays the same once the component has started.
    fn input(p: &P) -> <Self::Algorithm as Process>::Input;
    /// Its parameters.
    ///
    /// # Panics
    /// The default panics unless they are `()` or have the type of the parameters of `P`.
    fn parameters(parameters: &P::Parameters) -> <Self::Algorithm as State>::Parameters {
        inherited(parameters)
    }
    /// Its request in the next round, if its requests have another type than those of `P`.
    fn request(_p: &P) -> Option<<Self::Algorithm as State>::Request> {
        None
    }
    /// Updates the other fields of `P` after each round of the component.
    fn update(_p: &mut P, _ctx: &Context<P::Parameters, P::Request>) {}
    /// For services: `update`, but without pushing a copy of a field onto a ghost field. `#[round]`
    /// writes it.
    #[inline]
    fn heardof_update_without_copies(p: &mut P, ctx: &Context<P::Parameters, P::Request>) {
        Self::update(p, ctx);
    }
}

/// As [`Component`], with one instance for each key. [`CopiesOf`] runs all in the same messages.
pub trait Copies<P: Process>: 'static {
    /// What identifies a copy.
    type Key: Value + Ord;
    /// The algorithm that runs. Its `ready` must not return `Block` or `Sync`.
    type Algorithm: Process;
    /// The field, which is empty until the first round: `&p.name`.
    fn state(p: &P) -> &Map<Self::Key, Self::Algorithm>;
    /// The same field: `&mut p.name`.
    fn state_mut(p: &mut P) -> &mut Map<Self::Key, Self::Algorithm>;
    /// The keys of the copies.
    fn keys(processes: &Set<Pid>, parameters: &P::Parameters) -> Set<Self::Key>;
    /// The input of one copy, as in [`Component::input`].
    fn input(p: &P, key: &Self::Key) -> <Self::Algorithm as Process>::Input;
    /// The parameters of one copy, as in [`Component::parameters`].
    fn parameters(
        parameters: &P::Parameters,
        _key: &Self::Key,
    ) -> <Self::Algorithm as State>::Parameters {
        inherited(parameters)
    }
    /// Updates the other fields of `P` after each round of the copies.
    fn update(_p: &mut P, _ctx: &Context<P::Parameters, P::Request>) {}
}

type ContextOf<P> = Context<<P as State>::Parameters, <P as State>::Request>;

fn inherited<Outer: Value, Inner: Value>(parameters: &Outer) -> Inner {
    let candidates: [&dyn Any; 2] = [parameters, &()];
    let found = candidates.into_iter().find_map(|candidate| candidate.downcast_ref::<Inner>());
    found.expect("the component has parameters of another type: write `fn parameters`").clone()
}

/// The names of the rounds of `A` as the component `C`: `Agree.Collect`.
fn round_names<C, A: Process>() -> Vec<&'static str> {
    let component = short_name(type_name::<C>());
    A::Rounds::names().iter().map(|round| interned(&format!("{component}.{round}"))).collect()
}

/// Runs `work` in the context of `A` as the component `C` of `P`, which counts only its own rounds.
fn within<P: Process, C: 'static, A: Process, T>(
    ctx: &ContextOf<P>,
    parameters: A::Parameters,
    request: Option<A::Request>,
    work: impl FnOnce(&ContextOf<A>) -> T,
) -> T {
    let first = P::Rounds::heardof_position(TypeId::of::<C>()).expect("the phase has its rounds");
    let others = P::Rounds::len() - A::Rounds::len();
    ctx.nested(ctx.phase().number() * others + first, parameters, request, work)
}
