//! The variables around a part of a formula, and the value of that part.
//!
//! Example: inside `s.forall(|i| ..)` with `i` bound to p1, `s[i].term` has the value 3, and reads
//! the field `term` of p1.

use super::Reads;
use super::code::Code;
use super::fact::Fact;
use heardof_core::ir::adversary::is_hidden;
use heardof_core::ir::objects::claims::Signature;
use heardof_core::ir::{Pos, Speaks};
use heardof_core::machine::Subject;
use heardof_core::program::Fragment;
use heardof_core::system::SystemData;
use heardof_core::typed::{
    Constructor, Expr, Member, Node, Pattern, SystemOp, Ty, Typed, Variable,
};
use heardof_core::{Datum, Pid, Program, Sort};
use std::cell::Cell;

/// The most parts of a formula that are evaluated. Each is compiled first.
const MAX_EVALUATIONS: usize = 5_000;

pub(super) struct Scope<'a> {
    program: &'a Program,
    speaks: Speaks,
    /// The parameters of the claim.
    systems: &'a [Variable],
    subject: Subject<'a>,
    /// The state, or that after the step.
    pub(super) system: &'a SystemData,
    /// The innermost one is last.
    pub(super) bindings: Vec<Binding>,
    evaluations: Cell<usize>,
}

#[derive(Clone)]
pub(super) struct Binding {
    pub(super) variable: Variable,
    pub(super) value: Datum,
    /// What is printed in the place of its name; `None` if nothing can be.
    pub(super) code: Option<Code>,
    /// The condition whose value it is.
    pub(super) condition: Option<Expr>,
    /// The process whose state it is.
    pub(super) process: Option<Pid>,
    pub(super) origin: Origin,
}

/// The new value of a variable.
pub(super) struct Change {
    pub(super) variable: Variable,
    pub(super) value: Datum,
    pub(super) code: Option<Code>,
}

/// What a reader has to know about an expression.
#[derive(Clone, Default)]
pub(super) struct Origin {
    /// The values of its variables, and of those in their definitions.
    pub(super) values: Vec<String>,
    /// About the definitions of those variables.
    pub(super) facts: Vec<Fact>,
    pub(super) reads: Reads,
}

impl Binding {
    pub(super) fn new(variable: Variable, value: Datum, code: Option<Code>) -> Binding {
        Binding { variable, value, code, condition: None, process: None, origin: Origin::default() }
    }
}

impl<'a> Scope<'a> {
    /// `None` unless the subject is a state or a step.
    pub(super) fn new(
        program: &'a Program,
        systems: &'a [Variable],
        subject: Subject<'a>,
    ) -> Option<Scope<'a>> {
        let (speaks, system) = match subject {
            Subject::State(system) => (Speaks::State, system),
            Subject::Step(_, new) => (Speaks::Step, new),
            _ => return None,
        };
        let evaluations = Cell::new(0);
        Some(Scope { program, speaks, systems, subject, system, bindings: vec![], evaluations })
    }

    pub(super) fn typed(&self) -> &'a Typed {
        self.program.typed()
    }

    /// What the explorer calls this parameter of the claim.
    pub(super) fn system_name(&self, variable: &Variable) -> Option<&'static str> {
        let names = if self.speaks == Speaks::Step { &["old", "new"][..] } else { &["s"] };
        names.get(self.systems.iter().position(|it| it == variable)?).copied()
    }

    pub(super) fn literal(&self, value: &Datum, ty: &Ty) -> Option<Code> {
        Code::literal(value, &self.typed().sort(ty)?)
    }

    /// The state of a process, or the object.
    fn state(&self) -> &'a Sort {
        let algorithm = &self.typed().source;
        Signature::of(algorithm).map_or(&algorithm.state, |signature| signature.object)
    }

    /// A reason shows a state by its fields. An object that is an enum is a value like any other.
    pub(super) fn is_state(&self, ty: &Ty) -> bool {
        matches!(self.state(), Sort::Struct(..)) && *ty == Ty::of(self.state())
    }

    /// The written fields of a state.
    fn fields(&self) -> Vec<&'static str> {
        let Sort::Struct(_, fields) = self.state() else { return vec![] };
        fields.iter().map(|(name, _)| *name).filter(|name| !is_hidden(name)).collect()
    }

    /// Those that a quantifier ranges over.
    pub(super) fn processes(&self) -> Vec<Pid> {
        Pid::all(self.system.now.len()).filter(|p| !self.system.byzantine.contains(p)).collect()
    }

    pub(super) fn binding(&self, variable: &Variable) -> Option<&Binding> {
        self.bindings.iter().rfind(|binding| binding.variable == *variable)
    }

    /// The first use of each bound variable in `e`.
    fn uses<'e>(&self, e: &'e Expr) -> Vec<(&'e Expr, &Binding)> {
        let mut all: Vec<(&Expr, &Binding)> = vec![];
        e.walk(&mut |part| {
            if let Some(binding) = part.variable().and_then(|variable| self.binding(variable))
                && all.iter().all(|(_, known)| known.variable != binding.variable)
            {
                all.push((part, binding));
            }
        });
        all
    }

    /// `None` if it panics, has an unbound variable, or is no value.
    pub(super) fn value(&self, e: &Expr) -> Option<Datum> {
        if let Some(binding) = e.variable().and_then(|variable| self.binding(variable)) {
            return Some(binding.value.clone());
        }

        self.evaluations.update(|count| count + 1);
        let result =
            self.typed().sort(&e.ty).filter(|_| self.evaluations.get() < MAX_EVALUATIONS)?;

        let mut variables = vec![];
        let mut values = vec![];
        for (part, binding) in self.uses(e) {
            variables.push(binding.variable.clone());
            values.push((self.typed().sort(&part.ty)?, &binding.value));
        }

        let fragment = Fragment::new(self.program, self.speaks, self.systems, &variables, e);
        fragment.value(self.program, self.subject, &values, &result).ok()
    }

    pub(super) fn truth(&self, e: &Expr) -> Option<bool> {
        if let Datum::Bool(truth) = self.value(e)? { Some(truth) } else { None }
    }

    /// The bound variables that a statement changes, with their new values.
    pub(super) fn effect(&self, statement: &Expr) -> Option<Vec<Change>> {
        let uses = self.uses(statement);
        let parts = Vec::from_iter(uses.iter().map(|(part, _)| (*part).clone()));
        let ty = Ty::Tuple(parts.iter().map(|part| part.ty.clone()).collect());
        if parts.is_empty() {
            return Some(vec![]);
        }

        let tuple = Expr::new(Node::Tuple(parts), ty.clone(), Pos::default());
        let block = Expr::new(Node::Block(vec![statement.clone(), tuple]), ty, Pos::default());
        let Datum::Tuple(values) = self.value(&block)? else { return None };

        let changed = uses.iter().zip(values.iter()).filter(|((_, old), new)| old.value != **new);
        let change = |((part, old), new): (&(&Expr, &Binding), &Datum)| Change {
            variable: old.variable.clone(),
            value: new.clone(),
            code: self.literal(new, &part.ty),
        };
        Some(changed.map(change).collect())
    }

    /// The process whose present state `e` is, if that is known.
    pub(super) fn process(&self, e: &Expr) -> Option<Pid> {
        match &e.node {
            Node::Index(_, index) => self.pid(index),
            Node::Var(variable) => self.binding(variable)?.process,
            _ => self.process(self.viewed(e)?),
        }
    }

    pub(super) fn pid(&self, e: &Expr) -> Option<Pid> {
        if let Datum::Pid(p) = self.value(e)? { Some(p) } else { None }
    }

    /// The state in a call that the extension has added, to show it before or after a restart.
    pub(super) fn viewed<'e>(&self, e: &'e Expr) -> Option<&'e Expr> {
        let Node::Call(callee, arguments) = &e.node else { return None };
        let is_view = self.typed().function(*callee).name.starts_with("$restart.");
        arguments
            .first()
            .filter(|state| is_view && self.is_state(&e.ty) && self.is_state(&state.ty))
    }

    pub(super) fn origin(&self, e: &Expr) -> Origin {
        let mut origin = Origin::default();
        for (_, binding) in self.uses(e) {
            origin.values.extend(binding.origin.values.iter().cloned());
            origin.facts.extend(binding.origin.facts.iter().cloned());
            origin.reads.extend(&binding.origin.reads);
        }

        e.walk(&mut |part| match &part.node {
            Node::Field(of, member) if self.is_state(&of.ty) => {
                self.add_reads(&mut origin.reads, &[of], &[&member.name]);
            }
            Node::Call(callee, arguments) if self.viewed(part).is_none() => {
                let fields =
                    self.fields_in(self.typed().reachable([self.typed().function(*callee)]));
                let holds_states = |it: &&Expr| it.ty == Ty::System || self.is_state(&it.ty);
                let states = Vec::from_iter(arguments.iter().filter(holds_states));
                self.add_reads(&mut origin.reads, &states, &fields);
            }
            // A comparison or a pattern may read every field of a state.
            Node::Op(..)
            | Node::Tuple(_)
            | Node::Match(..)
            | Node::Let(Pattern::Construct(..), _) => {
                let mut states = part.children();
                states.retain(|it| self.is_state(&it.ty));
                self.add_reads(&mut origin.reads, &states, &self.fields());
            }
            _ => {}
        });
        origin
    }

    fn fields_in(&self, bodies: Vec<&'a Expr>) -> Vec<&'a str> {
        let mut names = vec![];
        for body in bodies {
            body.walk(&mut |e| match &e.node {
                Node::Field(of, member) if self.is_state(&of.ty) => {
                    names.push(member.name.as_str())
                }
                _ => {}
            });
        }
        names
    }

    /// A state of an unknown process stands for those of all. A first state does not change.
    fn add_reads(&self, reads: &mut Reads, states: &[&Expr], names: &[&str]) {
        let mut fields = self.fields();
        fields.retain(|field| names.contains(field));

        for state in states.iter().filter(|it| it.call_of(SystemOp::Initially).is_none()) {
            let processes = self.process(state).map_or_else(|| self.processes(), |p| vec![p]);
            reads.extend(processes.into_iter().flat_map(|p| fields.iter().map(move |it| (p, *it))));
        }
    }
}

/// The variables of `pattern` with their values; `None` if it does not match.
pub(super) fn matched(pattern: &Pattern, value: &Datum) -> Option<Vec<(Variable, Datum)>> {
    let all = |pairs: Vec<(&Pattern, Option<&Datum>)>| {
        let parts = pairs.into_iter().map(|(pattern, value)| matched(pattern, value?));
        Some(parts.collect::<Option<Vec<_>>>()?.concat())
    };

    match (pattern, value) {
        (Pattern::Wild, _) => Some(vec![]),
        (Pattern::Bind(variable), _) => Some(vec![(variable.clone(), value.clone())]),
        (Pattern::At(variable, inner), _) => {
            Some([vec![(variable.clone(), value.clone())], matched(inner, value)?].concat())
        }
        (Pattern::Nat(k), _) => (k.to_string() == value.to_string()).then(Vec::new),
        (Pattern::Bool(truth), _) => (Datum::Bool(*truth) == *value).then(Vec::new),
        (Pattern::Or(alternatives), _) => alternatives.iter().find_map(|it| matched(it, value)),
        (Pattern::Tuple(parts), Datum::Tuple(values)) => {
            all(parts.iter().zip(values.iter().map(Some)).collect())
        }
        (Pattern::Tuple(parts), _) => parts.is_empty().then(Vec::new),
        (Pattern::Construct(constructor, parts), _) => {
            let values = match (constructor, value) {
                (Constructor::None, Datum::Option(None)) => &[][..],
                (Constructor::Some, Datum::Option(Some(content))) => {
                    std::slice::from_ref(&**content)
                }
                (Constructor::Struct(_), Datum::Struct(.., values)) => values,
                (Constructor::Variant { name, .. }, Datum::Variant(_, found, _, values))
                    if name == found =>
                {
                    values
                }
                _ => return None,
            };
            all(parts.iter().map(|(member, part)| (part, values.get(member.index))).collect())
        }
    }
}

/// The same variables with their sorts, each with its place in the value that `whole` prints, if
/// Rust can name that.
pub(super) fn places(
    pattern: &Pattern,
    whole: Option<Code>,
    sort: &Sort,
) -> Vec<(Variable, Sort, Option<Code>)> {
    let part = |suffix: &str| whole.as_ref().map(|whole| whole.followed_by(suffix));
    match (pattern, sort) {
        (Pattern::Bind(variable), _) => vec![(variable.clone(), sort.clone(), whole)],
        (Pattern::At(variable, inner), _) => {
            let own = (variable.clone(), sort.clone(), whole.clone());
            [vec![own], places(inner, whole, sort)].concat()
        }
        // The alternatives may bind a variable to different parts.
        (Pattern::Or(alternatives), _) => places(&alternatives[0], None, sort),
        (Pattern::Tuple(parts), Sort::Tuple(sorts)) => {
            let all = parts.iter().zip(sorts).enumerate();
            all.flat_map(|(k, (it, sort))| places(it, part(&format!(".{k}")), sort)).collect()
        }
        (Pattern::Construct(constructor, parts), _) => {
            let of_member = |(member, it): &(Member, Pattern)| match (constructor, sort) {
                (_, Sort::Option(content)) => places(it, part(".unwrap()"), content),
                (_, Sort::Struct(_, fields)) => {
                    places(it, part(&format!(".{}", member.name)), &fields[member.index].1)
                }
                (Constructor::Variant { index, .. }, Sort::Enum(_, variants)) => {
                    places(it, None, &variants[*index].1[member.index].1)
                }
                _ => vec![],
            };
            parts.iter().flat_map(of_member).collect()
        }
        _ => vec![],
    }
}
