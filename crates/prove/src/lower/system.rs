//! The arguments of specification functions: states of all processes, and heard-of sets.
//!
//! Quantifiers over processes are quantifiers. `exists_value(φ)` ranges over the values that occur
//! in a state, now or at the start, so it is `∃v. occurs(v) ∧ φ(v)`; `occurs(v)` is left out where
//! φ(v) evidently implies it, because some process holds v ([`super::occurs`]). `exists_phase(φ)`
//! ranges over the phases up to the current one.
//!
//! A process that has halted neither hears nor is heard, and quantifiers over heard-of sets leave
//! it out.

use super::eval::{Eval, Hearing, Moment, Quantifier, closure, trouble};
use super::occurs::{Holder, occurs, pinned};
use super::simplify::{direction, holds_of_sizes, mentions};
use super::sources::When;
use super::symbols::element_sort;
use super::value::{Mailbox, Value};
use super::world::{Fact, Lowered, Place};
use crate::injected_bug::{Bug, injected};
use crate::origin::Origin;
use crate::ranking::has_rank;
use crate::term::{Role, Sort, Term, TermNode, Terms, Var};
use heardof_core::Sort as Data;
use heardof_core::ir::{Pos, Speaks};
use heardof_core::typed::{Expr, HeardOfOp, Lambda, Pattern, SystemOp};

impl<'a> Eval<'_, 'a> {
    /// The arguments of a function of the specification that is asked about `when`.
    pub(super) fn subjects(&mut self, speaks: Speaks, when: When) -> Lowered<Vec<Value>> {
        let hearing = |place: Place| Hearing { step: place.copy, place };
        Ok(match (speaks, when) {
            (Speaks::State, When::At(place)) => {
                self.systems[0] = Some(place);
                vec![Value::System(0)]
            }
            (Speaks::Step, When::Step(old, new)) => {
                self.systems = [Some(old), Some(new)];
                vec![Value::System(0), Value::System(1)]
            }
            (Speaks::Heard, When::At(place)) => {
                self.heard[0] = Some(hearing(place));
                vec![Value::Heard(0)]
            }
            (Speaks::StateHeard, When::At(place)) => {
                (self.systems[0], self.heard[0]) = (Some(place), Some(hearing(place)));
                vec![Value::System(0), Value::Heard(0)]
            }
            (Speaks::Size, _) => {
                let n = self.terms().n();
                vec![Value::Scalar(n), self.world.parameter_values()]
            }
            (speaks, _) => {
                return trouble(
                    Pos::default(),
                    format!("a function over {speaks:?} is unsupported"),
                );
            }
        })
    }

    /// The round boundary whose states an expression of type `System` refers to.
    pub(super) fn system(&mut self, e: &'a Expr) -> Lowered<Place> {
        let place = if let Value::System(k) = self.eval(e)? { self.systems[k] } else { None };
        place.map_or_else(|| trouble(e.at, "no system here"), Ok)
    }
    pub(super) fn state_of(&mut self, at: Pos, place: Place, process: Term) -> Lowered<Value> {
        self.has_state(at, process)?;
        self.world.state_at(place.copy, process)
    }
    /// Byzantine processes have no state: it is asked for where a quantifier says that the process
    /// follows the text.
    fn has_state(&mut self, at: Pos, process: Term) -> Lowered<()> {
        match self.world.correct(process) {
            Some(correct) if !self.comes_with(correct) => {
                trouble(at, "the state of a process that may be Byzantine")
            }
            _ => Ok(()),
        }
    }
    /// The first state of a process: `init` of its input.
    pub(super) fn first_state(&mut self, process: Term) -> Lowered<Value> {
        let input = self.world.input.clone().at(&mut self.world.terms, &[process]);
        let algorithm = self.world.algorithm;
        let mut starting = Eval::new(self.world);
        starting.me = Some(Moment { id: process, receiver: None, place: Place::START, step: None });
        starting.scope.clone_from(&self.scope);
        starting.call(&algorithm.init, vec![input, Value::Context])
    }
    /// Whether a process has not halted.
    pub(super) fn active(&mut self, place: Place, process: Term) -> Lowered<Term> {
        let algorithm = self.world.algorithm;
        let Some(halted) = &algorithm.halted else { return Ok(self.terms().bool(true)) };
        let state = self.world.state_at(place.copy, process)?;
        let mut halting = Eval::new(self.world);
        let halted = halting.call(halted, vec![state])?;
        let halted = self.as_scalar(Pos::default(), halted)?;
        Ok(self.terms().not(halted))
    }

    /// New variables, one for each parameter of a closure.
    fn variables(&mut self, l: &Lambda, sort: Sort) -> Vec<Var> {
        let mut variable = |pattern: &Pattern| match pattern {
            Pattern::Bind(variable) | Pattern::At(variable, _) => {
                self.world.terms.variable(&variable.name, sort)
            }
            _ => self.world.terms.variable("e", sort),
        };
        l.params.iter().map(|(pattern, _)| variable(pattern)).collect()
    }

    /// Quantifies a closure over the processes that satisfy `among`, with one process for each of
    /// its parameters.
    fn over_processes(
        &mut self,
        at: Pos,
        quantifier: Quantifier,
        test: &'a Expr,
        among: impl Fn(&mut Self, Term) -> Lowered<Term>,
    ) -> Lowered<Value> {
        let test = closure(test)?;
        let variables = self.variables(test, Sort::Process);
        let processes: Vec<Term> = variables.iter().map(|v| self.terms().var(*v)).collect();
        let premises =
            processes.into_iter().map(|p| among(self, p)).collect::<Lowered<Vec<_>>>()?;
        let premise = self.terms().and(premises);
        self.quantify(at, quantifier, &variables, premise, test)
    }

    pub(super) fn of_system(
        &mut self,
        e: &'a Expr,
        op: SystemOp,
        args: &'a [Expr],
    ) -> Lowered<Value> {
        let (at, place) = (e.at, self.system(&args[0])?);
        let over_processes = |eval: &mut Self, quantifier| {
            eval.over_processes(at, quantifier, &args[1], |eval, p| Ok(eval.follows(p)))
        };
        Ok(match op {
            SystemOp::N => Value::Scalar(self.terms().n()),
            SystemOp::Round => Value::Scalar(self.world.round(place)),
            SystemOp::Phase => Value::Scalar(self.world.phase(place)),
            SystemOp::Parameters => self.world.parameter_values(),
            SystemOp::Coordinator => Value::Scalar(self.coordinator(place)?),
            SystemOp::Initially => {
                let p = self.scalar(&args[1])?;
                self.has_state(at, p)?;
                self.first_state(p)?
            }
            SystemOp::Kernel => Value::Set(Some(self.kernel_at(place)?)),
            SystemOp::Forall | SystemOp::ForallPairs => over_processes(self, Quantifier::Forall)?,
            SystemOp::Exists => over_processes(self, Quantifier::Exists)?,
            SystemOp::Count => over_processes(self, Quantifier::Count)?,
            SystemOp::Set => over_processes(self, Quantifier::Collect)?,
            SystemOp::Image => self.image(e, closure(&args[1])?)?,
            SystemOp::Join => self.join(e, closure(&args[1])?)?,
            SystemOp::ExistsPhase => {
                self.over_phases(at, Quantifier::Exists, place, closure(&args[1])?)?
            }
            SystemOp::ForallPhase => {
                self.over_phases(at, Quantifier::Forall, place, closure(&args[1])?)?
            }
            SystemOp::ExistsValue | SystemOp::ForallValue => {
                self.over_values(at, op == SystemOp::ExistsValue, place, closure(&args[1])?)?
            }
        })
    }

    fn image(&mut self, e: &Expr, l: &'a Lambda) -> Lowered<Value> {
        let at = e.at;
        let variable = self.variables(l, Sort::Process)[0];
        let i = self.terms().var(variable);
        self.scope.push(variable);
        let follows = self.follows(i);
        let mark = self.assume(follows);
        let result = self.apply(at, l, vec![Value::Scalar(i)]);
        self.release(mark);
        self.scope.pop();
        let (some, Some(content)) = self.option_parts(at, &result?)? else {
            return Ok(Value::Set(None));
        };
        let data = self.key_sort(at, &e.ty)?;
        let (Some(sort), &Value::Scalar(t)) = (element_sort(&data), &content) else {
            let guard = self.terms().and([follows, some]);
            return self.set_from(at, &data, &[variable], guard, &content);
        };
        let terms = self.terms();
        let element = terms.variable("v", sort);
        let v = terms.var(element);
        let same = terms.eq(t, v);
        let body = terms.and([follows, some, same]);
        let body = terms.exists(&[variable], body);
        Ok(Value::Set(Some(terms.comprehension(element, body))))
    }

    fn join(&mut self, e: &Expr, l: &'a Lambda) -> Lowered<Value> {
        let at = e.at;
        let variable = self.variables(l, Sort::Process)[0];
        let i = self.terms().var(variable);
        self.scope.push(variable);
        let follows = self.follows(i);
        let mark = self.assume(follows);
        let payload = self.apply(at, l, vec![Value::Scalar(i)]);
        self.release(mark);
        self.scope.pop();
        let payload = payload?;
        if self.lattice_element(&payload).is_none() {
            return self.union_of(
                at,
                &l.body.ty,
                &Mailbox { sender: variable, guard: follows, payload: Box::new(payload) },
            );
        }
        self.joined_over_processes(e, variable, follows, payload)
    }

    fn over_phases(
        &mut self,
        at: Pos,
        quantifier: Quantifier,
        place: Place,
        test: &'a Lambda,
    ) -> Lowered<Value> {
        let variable = self.variables(test, Sort::Time)[0];
        let t = self.terms().var(variable);
        let (zero, phase) = (self.terms().int(0), self.world.phase(place));
        let (least, most) = (self.terms().le(zero, t), self.terms().le(t, phase));
        let among = self.terms().and([least, most]);
        self.quantify(at, quantifier, &[variable], among, test)
    }

    fn over_values(
        &mut self,
        at: Pos,
        exists: bool,
        place: Place,
        l: &'a Lambda,
    ) -> Lowered<Value> {
        let ty = &l.params[0].1;
        let Some(concrete) = self.world.algorithm.sort(ty) else {
            return trouble(at, format!("quantifiers over {ty} are unsupported"));
        };
        if self.world.lattices_obscure(&concrete) {
            return trouble(
                at,
                format!(
                    "quantifiers over {concrete} are unsupported in a state with a \
                     `JoinSemilattice` parameter"
                ),
            );
        }
        let wanted = &self.world.abstracted(&concrete);
        let Some(sort) = super::symbols::scalar(wanted) else {
            return trouble(at, format!("quantifiers over {wanted} are unsupported"));
        };
        let variable = self.variables(l, sort)[0];
        let v = self.terms().var(variable);
        let holders = self.holders(place, wanted)?;
        self.scope.push(variable);
        let before = self.obligations.len();
        let holds = self.test(at, l, vec![Value::Scalar(v)]);
        self.scope.pop();
        let holds = holds?;
        let pinned =
            exists && (pinned(self.world, holds, v, &holders) || injected(Bug::AnyValueOccurs));
        let among = |eval: &mut Self, v: Term, holds: Term| {
            let terms = &mut eval.world.terms;
            match (exists, pinned) {
                (true, true) => holds,
                (true, false) => {
                    let occurs = occurs(terms, v, &holders);
                    terms.and([occurs, holds])
                }
                (false, _) => {
                    let occurs = occurs(terms, v, &holders);
                    terms.implies(occurs, holds)
                }
            }
        };
        if sort != Sort::Bool {
            let body = among(self, v, holds);
            let terms = self.terms();
            return Ok(Value::Scalar(if exists {
                terms.exists(&[variable], body)
            } else {
                terms.forall(&[variable], body)
            }));
        }
        // There are two truth values.
        self.obligations.truncate(before);
        let mut cases = vec![];
        for value in [true, false] {
            let value = self.terms().bool(value);
            let holds = self.test(at, l, vec![Value::Scalar(value)])?;
            cases.push(among(self, value, holds));
        }
        Ok(Value::Scalar(if exists { self.terms().or(cases) } else { self.terms().and(cases) }))
    }

    /// Where values of a sort are held: `(process, condition, value)` for every place in the states
    /// now and at the start.
    fn holders(&mut self, place: Place, wanted: &Data) -> Lowered<Vec<Holder>> {
        let mut holders = vec![];
        let variable = self.terms().variable("h", Sort::Process);
        let h = self.terms().var(variable);
        let now = self.world.state_at(place.copy, h)?;
        let first = self.first_state(h)?;
        let sort = self.world.abstracted(&self.world.algorithm.source.state);
        let always = self.follows(h);
        for state in [now, first] {
            let found = super::occurs::holders(
                &mut self.world.terms,
                &state,
                &sort,
                wanted,
                (variable, &[], always),
                &mut holders,
            );
            self.fit(Pos::default(), found)?;
        }
        Ok(holders)
    }

    pub(super) fn of_heard(&mut self, at: Pos, op: HeardOfOp, args: &'a [Expr]) -> Lowered<Value> {
        let ho = if let Value::Heard(k) = self.eval(&args[0])? { self.heard[k] } else { None };
        let Some(ho) = ho else { return trouble(at, "no heard-of sets here") };
        let over_processes = |eval: &mut Self, quantifier| {
            eval.over_processes(at, quantifier, &args[1], |eval, p| eval.counts(ho.place, p))
        };
        Ok(match op {
            HeardOfOp::N => Value::Scalar(self.terms().n()),
            HeardOfOp::Round => Value::Scalar(self.world.round(ho.place)),
            HeardOfOp::Phase => Value::Scalar(self.world.phase(ho.place)),
            HeardOfOp::Parameters => self.world.parameter_values(),
            HeardOfOp::Coordinator => Value::Scalar(self.coordinator(ho.place)?),
            HeardOfOp::Of => {
                let p = self.scalar(&args[1])?;
                Value::Set(Some(self.world.heard(ho.step, p)?))
            }
            HeardOfOp::Safe => {
                let p = self.scalar(&args[1])?;
                Value::Set(Some(self.world.safe(ho.step, p)?))
            }
            HeardOfOp::Coin => {
                let (p, coin) = (self.scalar(&args[1])?, self.world.chance(ho.step)?.coin);
                Value::Scalar(self.terms().app(coin, &[p]))
            }
            HeardOfOp::Kernel => Value::Set(Some(self.kernel(ho, false)?)),
            HeardOfOp::SecureKernel => Value::Set(Some(self.kernel(ho, true)?)),
            HeardOfOp::KernelBefore => Value::Set(Some(self.kernel_at(ho.place)?)),
            HeardOfOp::Uniform => Value::Scalar(self.uniform(ho)?),
            HeardOfOp::IsCalm => Value::Scalar(self.terms().bool(true)),
            HeardOfOp::MinLen => Value::Scalar(self.least(ho)?),
            HeardOfOp::Forall | HeardOfOp::ForallPairs => over_processes(self, Quantifier::Forall)?,
            HeardOfOp::Exists => over_processes(self, Quantifier::Exists)?,
            HeardOfOp::Count => over_processes(self, Quantifier::Count)?,
        })
    }

    /// `{ q | q has not halted and every p that has not halted hears q }`; for the secure kernel,
    /// the message must also be unaltered.
    fn kernel(&mut self, ho: Hearing, secure: bool) -> Lowered<Term> {
        let variable = self.terms().variable("q", Sort::Process);
        let q = self.terms().var(variable);
        let (active, by_all) = (self.may_send(ho.place, q)?, self.all_hear(ho, q, secure)?);
        let terms = self.terms();
        let body = terms.and([active, by_all]);
        Ok(terms.comprehension(variable, body))
    }
    /// The processes that all heard in every round before a place. A round intersects this set with
    /// its own kernel.
    fn kernel_at(&mut self, place: Place) -> Lowered<Term> {
        let new = !place.start && place.copy > 0 && self.world.kernel_symbol(place.copy).is_none();
        let kernel = self.world.kernel(place);
        if let (true, Some(about)) = (new, self.world.kernel_symbol(place.copy)) {
            let before = Place { copy: place.copy - 1, start: false, phases: 0 };
            let variable = self.terms().variable("q", Sort::Process);
            let q = self.terms().var(variable);
            let by_all = self.heard_by_all(Hearing { step: before.copy, place: before }, q)?;
            let earlier = self.kernel_at(before)?;
            let terms = self.terms();
            let (now, then) = (terms.member(q, kernel), terms.member(q, earlier));
            let body =
                if injected(Bug::KernelForgets) { by_all } else { terms.and([then, by_all]) };
            let same = terms.eq(now, body);
            let formula = terms.forall(&[variable], same);
            self.world.facts.push(Fact { about, label: Origin::Kernel.to_string(), formula });
        }
        Ok(kernel)
    }
    /// Every process that has not halted hears `q`.
    pub(super) fn heard_by_all(&mut self, ho: Hearing, q: Term) -> Lowered<Term> {
        self.all_hear(ho, q, false)
    }
    fn all_hear(&mut self, ho: Hearing, q: Term, secure: bool) -> Lowered<Term> {
        let variable = self.terms().variable("p", Sort::Process);
        let p = self.terms().var(variable);
        let (active, heard) = (self.counts(ho.place, p)?, self.world.heard(ho.step, p)?);
        let as_sent = if secure { self.world.as_sent(ho.step, q, p)? } else { None };
        let terms = self.terms();
        let inside = terms.member(q, heard);
        let inside = terms.and(as_sent.into_iter().chain([inside]));
        let body = terms.implies(active, inside);
        Ok(terms.forall(&[variable], body))
    }
    /// `∃S. ∀p. HO(p) = S`, over the processes that have not halted.
    fn uniform(&mut self, ho: Hearing) -> Lowered<Term> {
        let common = self.terms().variable("S", Sort::ProcessSet);
        let variable = self.terms().variable("p", Sort::Process);
        let p = self.terms().var(variable);
        let (active, heard) = (self.counts(ho.place, p)?, self.world.heard(ho.step, p)?);
        let terms = self.terms();
        let set = terms.var(common);
        let same = terms.eq(heard, set);
        let body = terms.implies(active, same);
        let body = terms.forall(&[variable], body);
        Ok(terms.exists(&[common], body))
    }

    /// The size of the smallest heard-of set, n if all have halted. Comparisons with it are taken
    /// apart by [`Eval::of_each_heard`].
    fn least(&mut self, ho: Hearing) -> Lowered<Term> {
        if let Some((fun, _)) = self.world.least.get(&ho.step) {
            let fun = *fun;
            return Ok(self.terms().constant(fun));
        }
        let about = self.terms().declare("min_len", &[], Sort::Int, Role::Given);
        self.world.least.insert(ho.step, (about, ho.place));
        let least = self.terms().constant(about);
        let below = |terms: &mut Terms, size| terms.le(least, size);
        let is = |terms: &mut Terms, size| terms.eq(least, size);
        let (below, is) = (self.each_size(ho, true, &below)?, self.each_size(ho, false, &is)?);
        let formula = self.terms().and([below, is]);
        self.world.facts.push(Fact { about, label: Origin::Axiom("min_len").to_string(), formula });
        Ok(least)
    }
    /// Something of the size of every heard-of set, and of n if all processes have halted; or of
    /// some such size.
    fn each_size(
        &mut self,
        ho: Hearing,
        all: bool,
        say: &dyn Fn(&mut Terms, Term) -> Term,
    ) -> Lowered<Term> {
        let variable = self.terms().variable("p", Sort::Process);
        let p = self.terms().var(variable);
        let (active, heard) = (self.counts(ho.place, p)?, self.world.heard(ho.step, p)?);
        let terms = self.terms();
        let (size, n) = (terms.card(heard), terms.n());
        let (of_size, of_n) = (say(terms, size), say(terms, n));
        let somebody = terms.exists(&[variable], active);
        let nobody = terms.not(somebody);
        if all {
            let body = terms.implies(active, of_size);
            let each = terms.forall(&[variable], body);
            let of_n = if holds_of_sizes(terms, of_n) { terms.bool(true) } else { of_n };
            let otherwise = terms.implies(nobody, of_n);
            Ok(terms.and([each, otherwise]))
        } else {
            let body = terms.and([active, of_size]);
            let some = terms.exists(&[variable], body);
            let otherwise = terms.and([nobody, of_n]);
            Ok(terms.or([some, otherwise]))
        }
    }
    /// "A set of processes has n members", without a count. A condition of a rank spans several
    /// rounds, and takes twenty times as long if it has to count in each. Other algorithms keep the
    /// count, because stored certificates contain it.
    pub(super) fn of_everybody(&mut self, comparison: Term) -> Lowered<Option<Term>> {
        if !has_rank(&self.world.algorithm.source) {
            return Ok(None);
        }

        let n = self.terms().n();
        let size = match *self.world.terms.node(comparison) {
            TermNode::Eq(a, size) | TermNode::Le(a, size) if a == n => size,
            TermNode::Eq(size, b) if b == n => size,
            _ => return Ok(None),
        };

        let variable = self.terms().variable("q", Sort::Process);
        let q = self.terms().var(variable);
        let is_member = match *self.world.terms.node(size) {
            TermNode::Card(set) if self.world.terms.sort(set) == Sort::ProcessSet => {
                self.terms().member(q, set)
            }
            TermNode::App(symbol, _)
                if let Some((step, (_, place))) =
                    self.world.least.iter().find(|(_, (least, _))| *least == symbol) =>
            {
                self.heard_by_all(Hearing { step: *step, place: *place }, q)?
            }
            _ => return Ok(None),
        };
        Ok(Some(self.terms().forall(&[variable], is_member)))
    }
    /// A comparison with the size of the smallest heard-of set says something of each of them, or
    /// of some.
    pub(super) fn of_each_heard(&mut self, comparison: Term) -> Lowered<Term> {
        let mut result = comparison;
        for (step, (fun, place)) in self.world.least.clone() {
            let least = self.terms().constant(fun);
            if !mentions(&self.world.terms, result, &|t| t == least) {
                continue;
            }
            // Where the direction is not clear the number itself stays, and its definition with it.
            let Some(upwards) = direction(&self.world.terms, result, least) else { continue };
            let about = result;
            let put = move |terms: &mut Terms, size: Term| {
                let rule = move |_: &mut Terms, node: &TermNode| {
                    matches!(node, TermNode::App(f, _) if *f == fun).then_some(size)
                };
                terms.replace(about, &mut Default::default(), &rule)
            };
            result = self.each_size(Hearing { step, place }, upwards, &put)?;
        }
        Ok(result)
    }
}
