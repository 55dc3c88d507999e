//! Follows the operations of a replay, for the property `linearizable`.
//!
//! Example: a recording in which a read misses a write of an earlier phase violates it.

use super::model::Model;
use crate::history::{Calls, History, Object, View, has_effect};
use crate::ir::Algorithm;
use crate::round::{Act, Round};
use crate::semantics::{Machine, Stuck};
use crate::typed::Typed;
use crate::{Datum, Pid};

pub(super) struct Clients {
    object: Object,
    history: History,
    views: Vec<View>,
    /// The processes that take no further round.
    halted: Vec<bool>,
    /// By process, for the next round.
    offers: Vec<Offer>,
}

/// What a process is asked in a round.
struct Offer {
    request: Option<Datum>,
    /// The request equals the pending operation, and has an effect.
    renews: bool,
}

impl Clients {
    /// In the first state of `model`. `None` if the operations cannot be followed.
    pub(super) fn start(algorithm: &Algorithm, model: &dyn Model, n: usize) -> Option<Clients> {
        algorithm.linearizable()?;
        let object = Object::of(&Typed::new(algorithm).ok()?).ok()??;
        let history = History::new(&object, n).ok()?;
        Some(Clients {
            views: views(&object, model, n).ok()?,
            halted: halted(model, n).ok()?,
            offers: vec![],
            history,
            object,
        })
    }

    /// Notes the requests among the `acts` of the next round, while `model` is still before it.
    pub(super) fn offer(
        &mut self,
        (machine, parameters): (&dyn Machine, &Datum),
        model: &dyn Model,
        number: usize,
        acts: &[Act],
    ) {
        // Converting the states is expensive, and a node that serves an object never needs it.
        let renews = |p: Pid| {
            let states = Vec::from_iter(Pid::all(acts.len()).map(|q| model.state(q)));
            let round = Round::new(machine, parameters, number, &states)?;
            Ok::<_, Stuck>(has_effect(round, p, &acts[p.index()], &round.mailbox(p, acts)?))
        };
        let offer = |(p, act): (Pid, &Act)| {
            let request = act.request.clone();
            let repeats = request.is_some() && request.as_ref() == self.views[p.index()].pending();
            Offer { request, renews: repeats && renews(p).unwrap_or(true) }
        };
        self.offers = Pid::all(acts.len()).zip(acts).map(offer).collect();
    }

    /// Whether the run is linearizable after one more round.
    pub(super) fn advance(&mut self, model: &dyn Model) -> Result<bool, Stuck> {
        let now = views(&self.object, model, self.views.len())?;

        let mut calls = vec![Calls::default(); now.len()];
        for (p, offer) in self.offers.iter().enumerate().filter(|(p, _)| !self.halted[*p]) {
            let own = Calls::between(&self.object, [&self.views[p], &now[p], &now[p]])?;
            let intake = own.intake(offer.request.as_ref(), || offer.renews);
            calls[p] = own.with(intake);
        }

        self.history = self.history.after(&self.object, &calls)?;
        self.halted = halted(model, now.len())?;
        self.views = now;
        Ok(self.history.is_linearizable())
    }
}

fn halted(model: &dyn Model, n: usize) -> Result<Vec<bool>, Stuck> {
    Pid::all(n).map(|p| model.halted(p)).collect()
}

fn views(object: &Object, model: &dyn Model, n: usize) -> Result<Vec<View>, Stuck> {
    Pid::all(n).map(|p| object.view(&|field| model.output(p, field))).collect()
}
