//! Follows a formula into the parts that decide its value.
//!
//! Example: a false `forall` is decided by one element, and a false `a || b` by both operands. A part
//! that cannot be followed further becomes a fact.

use super::Reason;
use super::difference::difference;
use super::scope::{Binding, Origin, Scope, matched};
use super::source::{ELIDED, atom, is_temporary, pattern, source};
use crate::page::cut;
use heardof_core::ir::Op;
use heardof_core::typed::{
    Builtin, Callee, ConsumerOp, Effects, Expr, FunctionOp, Lambda, Loop, Node, OptionOp, Pattern,
    SetOp, SystemOp, Ty, Variable,
};
use heardof_core::{Datum, Phase};

/// A quantifier that all its elements decide is followed into at most so many.
const MAX_ELEMENTS: usize = 5;

/// The most characters of an expression or a value.
const MAX_CHARS: usize = 160;

/// `None` unless `formula` is false.
pub(super) fn why_false(scope: Scope<'_>, formula: &Expr) -> Option<Reason> {
    let mut walk = Walk { scope, reason: Reason::default(), naming: Naming::Names };
    (!walk.explain(formula)?).then_some(walk.reason)
}

/// How the facts refer to the variables of quantifiers.
#[derive(Clone, Copy, PartialEq)]
enum Naming {
    Names,
    /// Each variable takes several values, so these stand in its place.
    Values,
}

struct Walk<'a> {
    scope: Scope<'a>,
    reason: Reason,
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
        let mut deciding = elements.iter().filter_map(|element| {
            let outer = self.scope.bindings.len();
            let patterns = closure.params.iter().map(|(pattern, _)| pattern);
            let origin = self.bind_elements(patterns.zip(element), domain)?;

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

    /// Binds patterns to elements of `domain`, and returns what a reader has to know about them.
    fn bind_elements<'e>(
        &mut self,
        pairs: impl Iterator<Item = (&'e Pattern, &'e Datum)>,
        domain: &Expr,
    ) -> Option<Origin> {
        let mut origin = self.scope.origin(domain);
        for (part, element) in pairs {
            let variables = matched(part, element)?;
            let is_named = self.naming == Naming::Names
                && variables.iter().any(|(variable, _)| !is_temporary(variable));

            let mut text = format!("{} = {}", pattern(part), shown(element));
            if domain.ty != Ty::System && !matches!(domain.ty, Ty::Option(_)) {
                text +=
                    &format!(" in {}", cut(&source(&self.scope, collection(domain)), MAX_CHARS));
            }
            origin.values.extend(is_named.then_some(text));

            for (variable, value) in variables {
                let is_replaced =
                    !is_named || is_temporary(&variable) || matches!(value, Datum::Pid(_));
                let alias = is_replaced.then(|| shown(&value));
                let origin = origin.clone();
                self.scope.bindings.push(Binding { variable, value, alias, process: None, origin });
            }
        }
        Some(origin)
    }

    /// Binds the variables of `part` to the value of `e`. One that only renames a place is replaced
    /// by that place.
    fn define(&mut self, part: &Pattern, e: &Expr) -> Option<()> {
        if let (Pattern::Tuple(parts), Node::Tuple(values)) = (part, &e.node) {
            return parts.iter().zip(values).try_for_each(|(part, e)| self.define(part, e));
        }

        let whole = self.scope.value(e)?;
        let is_whole = matches!(part, Pattern::Bind(_));
        let is_state = self.scope.is_state(&e.ty);
        for (variable, value) in matched(part, &whole)? {
            let is_renaming = is_state || is_temporary(&variable) || is_place(e);
            let alias = match value {
                _ if is_whole && is_renaming => Some(atom(&self.scope, e)),
                Datum::Pid(p) => Some(p.to_string()),
                _ if self.naming == Naming::Values || is_temporary(&variable) => {
                    Some(shown(&value))
                }
                _ => None,
            };

            let mut origin = self.scope.origin(e);
            origin.values.extend(alias.is_none().then(|| definition(&variable, &value)));
            let process = (is_whole && is_state).then(|| self.scope.process(e)).flatten();
            self.scope.bindings.push(Binding { variable, value, alias, process, origin });
        }
        Some(())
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

        let decides =
            changes.iter().any(|(it, value)| is_temporary(it) || matches!(value, Datum::Bool(_)));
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

    fn assign(&mut self, changes: Vec<(Variable, Datum)>, from: &Origin) {
        for (variable, value) in changes {
            let alias = is_temporary(&variable).then(|| shown(&value));
            let values = Vec::from_iter(alias.is_none().then(|| definition(&variable, &value)));
            let origin = Origin { values, reads: from.reads.clone() };
            self.scope.bindings.push(Binding { variable, value, alias, process: None, origin });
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
        let earlier = Origin { values: vec![], reads: self.scope.origin(&repeated.body).reads };
        let mut last = None;
        for item in self.items(&repeated.source)? {
            let outer = self.scope.bindings.len();
            let element = [(&repeated.pattern, &item)].into_iter();
            let origin = self.bind_elements(element, &repeated.source)?;

            let changes = self.scope.effect(&repeated.body)?;
            let before = self.scope.bindings.clone();
            let decides = changes.iter().any(|(_, value)| matches!(value, Datum::Bool(_)));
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

    fn note(&mut self, Origin { values, reads }: Origin) {
        values.into_iter().for_each(|value| add_once(&mut self.reason.values, value));
        self.reason.reads.extend(reads);
    }

    /// Adds the value of `e` as a fact, and returns it.
    fn add_value(&mut self, e: &Expr) -> Option<Datum> {
        let value = self.scope.value(e)?;
        if let Node::Tuple(parts) = &e.node {
            parts.iter().for_each(|part| _ = self.add_value(part));
        } else {
            self.note(self.scope.origin(e));
            self.value_text(e).into_iter().for_each(|it| add_once(&mut self.reason.facts, it));
        }
        Some(value)
    }

    /// `` `p0.vote` is None ``, unless that says nothing new.
    fn value_text(&self, e: &Expr) -> Option<String> {
        let text = cut(&source(&self.scope, e), MAX_CHARS);
        let is_named = e.variable().is_some_and(|variable| *variable.name == text);
        let value = self.scope.value(e).filter(|_| !self.scope.is_state(&e.ty))?;
        (!is_named && text != shown(&value) && text != ELIDED)
            .then(|| format!("`{text}` is {}", shown(&value)))
    }

    fn add_fact(&mut self, e: &Expr, truth: bool) {
        let origin = self.scope.origin(e);
        let operands = e.children();
        let compares_processes = origin.reads.is_empty()
            && !operands.is_empty()
            && operands.iter().all(|it| it.ty == Ty::Pid && it.variable().is_some());
        self.note(origin);

        let text = cut(&source(&self.scope, e), MAX_CHARS);
        if compares_processes || text == ELIDED {
            return;
        }

        // The value of the only operand says more than a test such as `is_empty`.
        if let (Node::Builtin(..), [operand]) = (&e.node, &operands[..])
            && let Some(value) = self.value_text(operand)
        {
            return add_once(&mut self.reason.facts, value);
        }

        let details = match &e.node {
            Node::Op(op, a, b) => self.comparison(*op, [a, b], truth).into_iter().collect(),
            Node::Builtin(..) | Node::Call(..) => {
                let values = operands.iter().filter_map(|it| self.value_text(collection(it)));
                Vec::from_iter(values)
            }
            _ => vec![],
        };
        let colon = if details.is_empty() { "" } else { ": " };
        add_once(
            &mut self.reason.facts,
            format!("`{text}` is {truth}{colon}{}", details.join(", ")),
        );

        let mut counts = vec![];
        e.walk(&mut |part| counts.extend(part.call_of(SystemOp::Count)));
        counts.into_iter().for_each(|arguments| _ = self.add_counted(arguments));
    }

    /// How the operands compare, unless the comparison shows that.
    fn comparison(&self, op: Op, operands: [&Expr; 2], truth: bool) -> Option<String> {
        let [a, b] = [self.scope.value(operands[0])?, self.scope.value(operands[1])?];
        let is_literal = |e: &Expr, value: &Datum| source(&self.scope, e) == shown(value);
        let literals = [is_literal(operands[0], &a), is_literal(operands[1], &b)];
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

    /// Names the processes that `s.count(..)` counts.
    fn add_counted(&mut self, arguments: &[Expr]) -> Option<()> {
        let set = Node::Builtin(SystemOp::Set.into(), arguments.to_vec());
        let set = self.scope.value(&Expr::new(set, Ty::Set(Box::new(Ty::Pid)), arguments[0].at))?;
        let test = cut(&source(&self.scope, arguments.last()?), MAX_CHARS);
        add_once(&mut self.reason.facts, format!("`{test}` holds for {set}"));
        Some(())
    }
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

fn shown(value: &Datum) -> String {
    cut(&value.to_string(), MAX_CHARS)
}

fn definition(variable: &Variable, value: &Datum) -> String {
    format!("{} = {}", variable.name, shown(value))
}

fn add_once(all: &mut Vec<String>, text: String) {
    if !all.contains(&text) {
        all.push(text);
    }
}
