//! Follows a formula into the parts that decide its value.
//!
//! Example: a false `forall` is decided by one element, and a false `a || b` by both operands. A part
//! that cannot be followed further becomes a fact.

use super::Reads;
use super::code::Code;
use super::difference::difference;
use super::fact::{Fact, Statement, shown};
use super::scope::{Binding, Change, Origin, Scope, matched, places};
use super::source::{is_temporary, pattern, source};
use crate::page::cut;
use heardof_core::ir::Op;
use heardof_core::ir::adversary::is_hidden;
use heardof_core::typed::{
    Builtin, Callee, ConsumerOp, Effects, Expr, FunctionOp, Lambda, Loop, Node, OptionOp, Pattern,
    SetOp, SourceOp, SystemOp, Ty, Variable,
};
use heardof_core::{Datum, Phase, roles};

/// A quantifier that all its elements decide is followed into at most so many.
const MAX_ELEMENTS: usize = 5;

/// The most characters of the place where two values differ, and of the domain of a variable.
const MAX_CHARS: usize = 160;

/// A variable with a longer definition is replaced by its value, and the definition becomes a fact.
const MAX_INLINED_CHARS: usize = 72;

/// A reason whose facts are still to be confirmed.
#[derive(Clone, Default)]
pub(super) struct Found {
    pub(super) values: Vec<String>,
    pub(super) facts: Vec<Fact>,
    pub(super) reads: Reads,
    /// What the parts read that decide the formula, and have no text.
    pub(super) unprinted: Reads,
}

/// `None` unless `formula` is false.
pub(super) fn why_false(scope: Scope<'_>, formula: &Expr) -> Option<Found> {
    let mut walk = Walk { scope, reason: Found::default(), naming: Naming::Names };
    (!walk.explain(formula)?).then_some(walk.reason)
}

/// Whether the reason lists the values of variables.
#[derive(Clone, Copy, PartialEq)]
enum Naming {
    Names,
    /// Each variable takes several values, so none is listed.
    Values,
}

struct Walk<'a> {
    scope: Scope<'a>,
    reason: Found,
    naming: Naming,
}

impl Walk<'_> {
    /// Adds why the condition `e` has its value, and returns that.
    fn explain(&mut self, e: &Expr) -> Option<bool> {
        let truth = self.scope.truth(e)?;
        let bindings = self.scope.bindings.clone();
        if self.follow(e, truth).is_none() {
            self.scope.bindings = bindings;
            self.add_fact(e, truth);
        }
        Some(truth)
    }

    /// `None` if `e` has no parts that can be explained.
    fn follow(&mut self, e: &Expr, truth: bool) -> Option<()> {
        match &e.node {
            Node::Bool(_) => {}
            // A variable that the condition reads may have changed since.
            Node::Var(variable)
                if let Some(condition) = self.scope.binding(variable)?.condition.clone()
                    && self.scope.truth(&condition) == Some(truth) =>
            {
                self.explain(&condition)?;
            }
            // The statement that has assigned it was explained.
            Node::Var(variable) if is_temporary(variable) => self.note(self.scope.origin(e)),
            Node::Not(inner) => _ = self.explain(inner)?,
            Node::Op(Op::And, a, b) if truth => self.explain_both(a, b)?,
            Node::Op(Op::Or, a, b) if !truth => self.explain_both(a, b)?,
            Node::Op(Op::And | Op::Or, a, b) => self.explain_either(a, truth, b)?,
            Node::LetCond(pattern, of) => {
                self.add_value(of)?;
                if truth {
                    self.define(pattern, of)?;
                }
            }
            Node::If(condition, then, otherwise) => {
                let branch = if self.explain(condition)? { then } else { otherwise };
                self.explain(branch)?;
            }
            Node::Match(..) => {
                let body = self.enter_arm(e)?;
                self.explain(body)?;
            }
            Node::Block(statements) => {
                let (last, others) = statements.split_last()?;
                others.iter().try_for_each(|statement| self.execute(statement))?;
                self.explain(last)?;
            }
            Node::Call(callee, arguments) => self.follow_call(*callee, arguments)?,
            Node::Builtin(Builtin::Function(FunctionOp::Implies), arguments) => match truth {
                true => self.explain_either(&arguments[0], false, &arguments[1])?,
                false => self.explain_both(&arguments[0], &arguments[1])?,
            },
            // The extension asks whether a restart has changed something. That is not in the source.
            Node::Builtin(..) if mentions_field(e, &is_hidden) => {}
            Node::Builtin(op, arguments) => self.follow_quantifier(*op, arguments, truth)?,
            _ => return None,
        }
        Some(())
    }

    fn explain_both(&mut self, a: &Expr, b: &Expr) -> Option<()> {
        self.explain(a).and_then(|_| self.explain(b)).map(drop)
    }

    /// Explains `a` if it has the `decisive` value, and else `b`.
    fn explain_either(&mut self, a: &Expr, decisive: bool, b: &Expr) -> Option<()> {
        if self.scope.truth(a)? == decisive {
            return self.explain(a).map(drop);
        }

        // Only the variables that `a` binds are needed.
        let reason = self.reason.clone();
        if a.any(&|part| matches!(part.node, Node::LetCond(..))) {
            self.explain(a)?;
        }
        self.reason = reason;
        self.explain(b).map(drop)
    }

    /// The body of the arm that a `match` takes, whose variables are then bound.
    fn enter_arm<'e>(&mut self, e: &'e Expr) -> Option<&'e Expr> {
        let Node::Match(of, arms) = &e.node else { return None };
        let value = self.add_value(of)?;

        for arm in arms.iter().filter(|arm| matched(&arm.pat, &value).is_some()) {
            self.define(&arm.pat, of)?;
            if arm.guard.as_ref().map_or(Some(true), |guard| self.explain(guard))? {
                return Some(&arm.body);
            }
        }
        None
    }

    fn follow_call(&mut self, callee: Callee, arguments: &[Expr]) -> Option<()> {
        let function = self.scope.typed().function(callee);
        let mut body = function.body.as_ref().ok()?.clone();
        let outer = self.scope.bindings.len();
        // The user has not written the methods of `Roles`.
        if mentions_field(&body, &|name| name == roles::MAP_FIELD) {
            return None;
        }

        for (parameter, argument) in function.params.iter().zip(arguments) {
            if argument.ty != Ty::System {
                self.define(&Pattern::Bind(parameter.clone()), argument)?;
                continue;
            }

            // A system is no value, so the callee gets the variable of the claim.
            argument.variable()?;
            body = body.rewritten(&mut |e| {
                if e.variable() == Some(parameter) { argument.clone() } else { e }
            });
        }

        self.explain(&body)?;
        self.scope.bindings.truncate(outer);
        Some(())
    }

    fn follow_quantifier(&mut self, op: Builtin, arguments: &[Expr], truth: bool) -> Option<()> {
        let domain = arguments.first()?;
        let closure = arguments.last()?.closure()?;
        let elements = self.elements(op, domain, closure)?;
        let is_of_option = matches!(op, Builtin::Option(_));
        if is_of_option || elements.is_empty() {
            self.add_value(collection(domain));
        }

        // The elements that decide a quantifier give its body its own value.
        let is_decided_by_one = match op {
            Builtin::Option(_) => true,
            Builtin::System(
                SystemOp::Forall
                | SystemOp::ForallPairs
                | SystemOp::ForallPhase
                | SystemOp::ForallValue,
            )
            | Builtin::Set(SetOp::All)
            | Builtin::Consumer(ConsumerOp::All) => !truth,
            _ => truth,
        };
        if !is_decided_by_one && elements.len() > MAX_ELEMENTS {
            return None;
        }

        let naming = self.naming;
        if !is_decided_by_one {
            self.naming = Naming::Values;
            self.note(self.scope.origin(domain));
        }
        let mut deciding = elements.iter().enumerate().filter_map(|(k, element)| {
            let outer = self.scope.bindings.len();
            let patterns = closure.params.iter().map(|(pattern, ty)| (pattern, ty));
            let origin = self.bind_elements(patterns.zip(element), domain, k)?;

            let is_deciding = self.scope.truth(&closure.body) == Some(truth);
            if is_deciding {
                self.note(if is_of_option { Origin::default() } else { origin });
                self.explain(&closure.body);
            }
            self.scope.bindings.truncate(outer);
            is_deciding.then_some(())
        });
        let is_explained = match is_decided_by_one {
            true => elements.is_empty() || deciding.next().is_some(),
            false => deciding.count() == elements.len(),
        };

        self.naming = naming;
        is_explained.then_some(())
    }

    /// The arguments of each call of a quantifier's closure; `None` for another operation.
    fn elements(&self, op: Builtin, domain: &Expr, closure: &Lambda) -> Option<Vec<Vec<Datum>>> {
        let system = self.scope.system;
        let algorithm = &self.scope.typed().source;
        let processes = Vec::from_iter(self.scope.processes().into_iter().map(Datum::Pid));
        let (_, ty) = closure.params.first()?;

        let single = match op {
            Builtin::System(SystemOp::ForallPairs) => {
                let with = |p: &Datum| {
                    Vec::from_iter(processes.iter().map(|q| vec![p.clone(), q.clone()]))
                };
                return Some(processes.iter().flat_map(with).collect());
            }
            Builtin::System(SystemOp::Forall | SystemOp::Exists) => processes,
            Builtin::System(SystemOp::ForallPhase | SystemOp::ExistsPhase) => {
                let phases = 0..=system.round / algorithm.rounds.len();
                phases.map(|k| Datum::Phase(Phase::new(k))).collect()
            }
            Builtin::System(SystemOp::ForallValue | SystemOp::ExistsValue) => {
                let sort = self.scope.typed().sort(ty)?;
                let mut values = std::collections::BTreeSet::new();
                for state in system.now.iter().chain(&system.first) {
                    state.occurrences(&algorithm.state, &sort, &mut |it| {
                        _ = values.insert(it.clone())
                    });
                }
                values.into_iter().collect()
            }
            Builtin::Option(OptionOp::IsSomeAnd | OptionOp::IsNoneOr)
            | Builtin::Set(SetOp::All | SetOp::Any)
            | Builtin::Consumer(ConsumerOp::All | ConsumerOp::Any) => self.items(domain)?,
            _ => return None,
        };
        Some(single.into_iter().map(|element| vec![element]).collect())
    }

    /// Those of an option, a set or an iterator.
    fn items(&self, domain: &Expr) -> Option<Vec<Datum>> {
        if let Some(item) = domain.ty.as_iterator() {
            let collected = Node::Builtin(ConsumerOp::ToVec.into(), vec![domain.clone()]);
            let collected = Expr::new(collected, Ty::sequence(item.clone()), domain.at);
            return Some(self.scope.value(&collected)?.as_sequence()?.to_vec());
        }

        match self.scope.value(domain)? {
            Datum::Option(content) => Some(content.as_deref().cloned().into_iter().collect()),
            Datum::Set(elements) => Some(elements.iter().cloned().collect()),
            _ => None,
        }
    }

    /// Binds patterns to the element of `domain` at `position`, and returns what a reader has to
    /// know about it.
    fn bind_elements<'e>(
        &mut self,
        pairs: impl Iterator<Item = ((&'e Pattern, &'e Ty), &'e Datum)>,
        domain: &Expr,
        position: usize,
    ) -> Option<Origin> {
        let mut origin = self.scope.origin(domain);
        let whole = source(&self.scope, collection(domain));
        let place = whole.as_ref().and_then(|whole| match domain.ty {
            Ty::Option(_) => Some(whole.followed_by(".unwrap()")),
            _ => domain.call_of(SourceOp::Vec).map(|_| whole.followed_by(format!("[{position}]"))),
        });

        for ((part, ty), element) in pairs {
            let variables = part.variables();
            if self.naming == Naming::Names && variables.iter().any(|it| !is_temporary(it)) {
                let mut text = self.definition(&variables, &pattern(part), element);
                if let Some(whole) = &whole
                    && !matches!(domain.ty, Ty::System | Ty::Option(_))
                {
                    text += &format!(" in {}", cut(&whole.text, MAX_CHARS));
                }
                origin.values.push(text);
            }
            let map = whole.as_ref().filter(|_| domain.call_of(SourceOp::Map).is_some());
            let of_entry = map.and_then(|map| self.entry_bindings(part, (element, ty), map));
            for binding in of_entry.or_else(|| self.bindings(part, (element, ty), place.clone()))? {
                self.scope.bindings.push(Binding { origin: origin.clone(), ..binding });
            }
        }
        Some(origin)
    }

    /// The variables of `(key, value)` in an entry of `map`. The value is printed as `map[key]`.
    fn entry_bindings(
        &self,
        part: &Pattern,
        entry: (&Datum, &Ty),
        map: &Code,
    ) -> Option<Vec<Binding>> {
        let (Pattern::Tuple(parts), (Datum::Tuple(values), Ty::Tuple(types))) = (part, entry)
        else {
            return None;
        };

        let [key, value] = [0, 1].map(|k| (&values[k], &types[k]));
        let place = map.followed_by(format_args!("[{}]", self.scope.literal(key.0, key.1)?));
        let of_key = self.bindings(&parts[0], key, None)?;
        Some([of_key, self.bindings(&parts[1], value, Some(place))?].concat())
    }

    /// The variables of `part` in a value that `place` prints. A variable is printed as its own
    /// place, unless that is long or it is a process.
    fn bindings(
        &self,
        part: &Pattern,
        (whole, ty): (&Datum, &Ty),
        place: Option<Code>,
    ) -> Option<Vec<Binding>> {
        let places = places(part, place, &self.scope.typed().sort(ty)?);
        let binding = |(variable, value): (Variable, Datum)| {
            let (_, sort, place) = places.iter().find(|(known, ..)| *known == variable)?;
            let literal = Code::literal(&value, sort);
            let is_short = |code: &&Code| match (&value, &literal) {
                (Datum::Pid(_), _) => false,
                (_, Some(literal)) => code.text.len() <= MAX_INLINED_CHARS.max(literal.text.len()),
                (_, None) => true,
            };
            let code = place.as_ref().filter(is_short).cloned().or(literal);
            Some(Binding::new(variable, value, code))
        };
        matched(part, whole)?.into_iter().map(binding).collect()
    }

    /// Binds the variables of `part` to the value of `e`.
    fn define(&mut self, part: &Pattern, e: &Expr) -> Option<()> {
        if let (Pattern::Tuple(parts), Node::Tuple(values)) = (part, &e.node) {
            return parts.iter().zip(values).try_for_each(|(part, e)| self.define(part, e));
        }

        let whole = self.scope.value(e)?;
        let is_whole = matches!(part, Pattern::Bind(_));
        let is_state = self.scope.is_state(&e.ty);
        let code = source(&self.scope, e);
        for mut binding in self.bindings(part, (&whole, &e.ty), code.clone())? {
            let mut origin = self.scope.origin(e);
            let is_renaming = is_whole && (is_state || is_place(e));
            if !is_renaming && !is_temporary(&binding.variable) && self.naming == Naming::Names {
                let variable = &binding.variable;
                origin.values.push(self.definition(&[variable], &variable.name, &binding.value));
            }

            let is_inlined = |it: &Code| code.as_ref().is_some_and(|of| it.text.contains(&of.text));
            if !binding.code.as_ref().is_some_and(is_inlined) && !origin.reads.is_empty() {
                origin.facts.extend(self.value_fact(e));
            }
            origin.facts.extend(self.counted(e));

            binding.condition = (is_whole && e.ty == Ty::Bool).then(|| e.clone());
            binding.process = (is_whole && is_state).then(|| self.scope.process(e)).flatten();
            self.scope.bindings.push(Binding { origin, ..binding });
        }
        Some(())
    }

    /// `name = value`. It says so if one of the `variables` hides another, such as a caller's.
    fn definition(&self, variables: &[&Variable], name: &str, value: &Datum) -> String {
        let hides = |it: &&Variable| {
            let mut others = self.scope.bindings.iter().filter(|other| other.variable != **it);
            others.any(|other| other.variable.name == it.name && other.value != *value)
        };
        let inner = if variables.iter().any(hides) { "inner " } else { "" };
        format!("{inner}{name} = {}", shown(value))
    }

    /// Applies a statement to the scope. If it assigns a truth value or leaves a loop, the
    /// conditions that have led to the assignment are explained.
    fn execute(&mut self, statement: &Expr) -> Option<()> {
        let assigns = statement.effects().contains(Effects::ASSIGNS);
        if let Node::Let(part, value) = &statement.node {
            self.define(part, value)?;
        }
        let changes = if assigns { self.scope.effect(statement)? } else { vec![] };
        if changes.is_empty() {
            return Some(());
        }

        let decides = changes
            .iter()
            .any(|it| is_temporary(&it.variable) || matches!(it.value, Datum::Bool(_)));
        let bindings = self.scope.bindings.clone();
        let reason = self.reason.clone();
        let is_explained = decides && self.explain_assignment(statement).is_some();
        self.scope.bindings = bindings;

        let mut origin = Origin::default();
        if !is_explained {
            self.reason = reason;
            origin.reads = self.scope.origin(statement).reads;
        }
        self.assign(changes, &origin);
        Some(())
    }

    fn assign(&mut self, changes: Vec<Change>, from: &Origin) {
        for Change { variable, value, code } in changes {
            let is_named = !is_temporary(&variable);
            let values = is_named.then(|| self.definition(&[&variable], &variable.name, &value));
            let origin = Origin { values: Vec::from_iter(values), ..from.clone() };
            self.scope.bindings.push(Binding { origin, ..Binding::new(variable, value, code) });
        }
    }

    /// Explains the way to the last assignment of a statement.
    fn explain_assignment(&mut self, statement: &Expr) -> Option<()> {
        match &statement.node {
            Node::Block(statements) => statements.iter().try_for_each(|it| self.execute(it)),
            Node::If(condition, then, otherwise) => {
                let branch = if self.explain(condition)? { then } else { otherwise };
                self.explain_assignment(branch)
            }
            Node::Match(..) => {
                let body = self.enter_arm(statement)?;
                self.explain_assignment(body)
            }
            Node::For(repeated) => self.explain_loop(repeated),
            Node::Set(_, value) if value.ty == Ty::Bool => self.explain(value).map(drop),
            Node::Set(_, value) => {
                self.note(self.scope.origin(value));
                Some(())
            }
            _ => None,
        }
    }

    /// Explains the iteration that leaves the loop, or else the last one that changes a truth value.
    fn explain_loop(&mut self, repeated: &Loop) -> Option<()> {
        let earlier =
            Origin { reads: self.scope.origin(&repeated.body).reads, ..Origin::default() };
        let ty = repeated.source.ty.as_iterator()?;
        let mut last = None;
        for (k, item) in self.items(&repeated.source)?.iter().enumerate() {
            let outer = self.scope.bindings.len();
            let element = [((&repeated.pattern, ty), item)].into_iter();
            let origin = self.bind_elements(element, &repeated.source, k)?;

            let changes = self.scope.effect(&repeated.body)?;
            let before = self.scope.bindings.clone();
            let decides = changes.iter().any(|it| matches!(it.value, Datum::Bool(_)));
            self.scope.bindings.truncate(outer);
            self.assign(changes, &earlier);

            let ends = repeated.until.as_ref().map_or(Some(false), |it| self.scope.truth(it))?;
            if decides || ends {
                last = Some((before, origin));
            }
            if ends {
                break;
            }
        }

        let (bindings, origin) = last?;
        self.scope.bindings = bindings;
        self.note(origin);
        self.explain_assignment(&repeated.body)
    }

    fn note(&mut self, Origin { values, facts, reads }: Origin) {
        values.into_iter().for_each(|value| add_once(&mut self.reason.values, value));
        facts.into_iter().for_each(|fact| self.add(fact));
        self.reason.reads.extend(reads);
    }

    fn add(&mut self, fact: Fact) {
        if self.reason.facts.iter().all(|known| known.statement != fact.statement) {
            self.reason.facts.push(fact);
        }
    }

    /// Adds the value of `e` as a fact, and returns it.
    fn add_value(&mut self, e: &Expr) -> Option<Datum> {
        let value = self.scope.value(e)?;
        if let Node::Tuple(parts) = &e.node {
            parts.iter().for_each(|part| _ = self.add_value(part));
        } else {
            self.value_fact(e).into_iter().for_each(|fact| self.add(fact));
            self.note(self.scope.origin(e));
        }
        Some(value)
    }

    /// `` `p0.vote` is None ``, unless that says nothing new.
    fn value_fact(&self, e: &Expr) -> Option<Fact> {
        let value = self.scope.value(e).filter(|_| !self.scope.is_state(&e.ty))?;
        let code = source(&self.scope, e).filter(|_| !self.is_literal(e, &value))?;
        Some(Fact::new(code.text, value, self.scope.origin(e).reads))
    }

    fn is_literal(&self, e: &Expr, value: &Datum) -> bool {
        source(&self.scope, e).is_some_and(|code| Some(code) == self.scope.literal(value, &e.ty))
    }

    fn is_constant(&self, e: &Expr) -> bool {
        self.scope.value(e).is_some_and(|value| self.is_literal(e, &value))
    }

    fn add_fact(&mut self, e: &Expr, truth: bool) {
        let origin = self.scope.origin(e);
        let operands = e.children();
        let compares_processes = origin.reads.is_empty()
            && !operands.is_empty()
            && operands.iter().all(|it| it.ty == Ty::Pid && it.variable().is_some());

        match (source(&self.scope, e), &e.node, &operands[..]) {
            _ if compares_processes => {}
            // A pattern has tested a part of a value, which is a fact already.
            (_, Node::Op(..), [a, b]) if truth && self.is_constant(a) && self.is_constant(b) => {
                self.reason.unprinted.extend(&origin.reads)
            }
            // The value of the only operand says more than a test such as `is_empty`.
            (_, Node::Builtin(..), [operand]) if let Some(fact) = self.value_fact(operand) => {
                self.add(fact)
            }
            (Some(code), node, _) if !self.is_literal(e, &Datum::Bool(truth)) => {
                let mut fact = Fact::new(code.text, Datum::Bool(truth), origin.reads.clone());
                if let Node::Op(op, a, b) = node {
                    fact.relation = self.comparison(*op, [a, b], truth);
                } else if let Node::Builtin(..) | Node::Call(..) = node {
                    fact.operands = operands.iter().filter_map(|it| self.operand(it)).collect();
                }
                self.add(fact);
            }
            _ => self.reason.unprinted.extend(&origin.reads),
        }

        self.counted(e).into_iter().for_each(|fact| self.add(fact));
        self.note(origin);
    }

    /// The value of an operand, unless it is the parameters, which a report names anyway.
    fn operand(&self, e: &Expr) -> Option<Statement> {
        let fact = self.value_fact(collection(e))?;
        Some(fact.statement).filter(|it| !it.code.ends_with(".parameters()"))
    }

    /// How the operands compare, unless the comparison shows that.
    fn comparison(&self, op: Op, operands: [&Expr; 2], truth: bool) -> Option<String> {
        let [a, b] = [self.scope.value(operands[0])?, self.scope.value(operands[1])?];
        let literals = [self.is_literal(operands[0], &a), self.is_literal(operands[1], &b)];
        let is_equation = matches!(op, Op::Eq | Op::Ne);
        let are_equal = is_equation && truth == (op == Op::Eq);

        Some(match literals {
            [true, true] => return None,
            _ if are_equal && literals.contains(&true) => return None,
            _ if are_equal => format!("both are {}", shown(&a)),
            _ if is_equation && let Some(place) = difference(&a, &b) => {
                format!("{} and {} differ {}", shown(&a), shown(&b), cut(&place, MAX_CHARS))
            }
            _ if is_equation => format!("{} != {}", shown(&a), shown(&b)),
            _ => {
                let sign = ["<", "==", ">"][usize::from(a >= b) + usize::from(a > b)];
                let is_number = matches!(a, Datum::Nat(_) | Datum::Int(_) | Datum::Phase(_));
                format!("{} {} {}", shown(&a), if is_number { sign } else { "against" }, shown(&b))
            }
        })
    }

    /// Names the processes that each `s.count(..)` in `e` counts.
    fn counted(&self, e: &Expr) -> Vec<Fact> {
        let mut counts = vec![];
        e.walk(&mut |part| counts.extend(part.call_of(SystemOp::Count)));

        let set = |arguments: &[Expr]| {
            let set = Node::Builtin(SystemOp::Set.into(), arguments.to_vec());
            self.value_fact(&Expr::new(set, Ty::Set(Box::new(Ty::Pid)), arguments[0].at))
        };
        counts.into_iter().filter_map(set).collect()
    }
}

fn mentions_field(e: &Expr, test: &dyn Fn(&str) -> bool) -> bool {
    e.any(&|part| matches!(&part.node, Node::Field(_, member) if test(&member.name)))
}

/// The collection that an iterator begins with, or else `e`.
fn collection(e: &Expr) -> &Expr {
    match &e.node {
        Node::Builtin(Builtin::Source(_), arguments) if arguments.len() == 1 => &arguments[0],
        _ => e,
    }
}

fn is_place(e: &Expr) -> bool {
    match &e.node {
        Node::Var(_) | Node::Index(..) | Node::Nat(_) => true,
        Node::Field(of, _) => is_place(of) || matches!(of.node, Node::Call(..)),
        _ => false,
    }
}

fn add_once(all: &mut Vec<String>, text: String) {
    if !all.contains(&text) {
        all.push(text);
    }
}
