//! Compiles the typed program to [`Code`]: variables become stack slots and registers, and
//! operations become their evaluation.

mod builtins;
mod chains;
mod patterns;
mod sequences;
mod total;

use super::branches::Marks;
use super::code::{
    Code, Count, Each, Filter, Lambda, Local, Make, Messages, Place, Register, Root, Routine,
    Target, Test, Who,
};
use super::value::{AnyValue, Bare};
use crate::datum::Sort;
use crate::ir::Op;
use crate::semantics::Stuck;
use crate::typed::{
    self, Builtin, Callee, Constructor, Effects, Expr, Function, Member, Node, Ty, Typed, Variable,
};
use std::collections::BTreeMap;
use total::Total;

type Resolved<T> = Result<T, Stuck>;

fn wrong<T>(what: &str) -> Resolved<T> {
    Err(Stuck::Sort(what.into()))
}

/// Where the value of a variable is.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Binding {
    Local(Local),
    /// The process of a quantifier.
    Pid(Register),
    /// The message that a closure is applied to, or a part of it.
    Message(Register, Vec<u32>),
    /// The state of the process that takes the step, where it is only read.
    Process,
    /// The parameters, where there is no context.
    Parameters,
    Context,
    /// The first or second system, or heard-of sets, of a specification function.
    Subject(usize),
    /// The mailbox of the round.
    Mailbox,
}

/// A parameter of a function: passed on the stack, or known at compile time.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Param {
    Value,
    Known(Binding),
}

/// An expression by what it is computed as.
enum Term {
    Test(Test),
    Count(Count),
    Code(Code),
}

impl Term {
    fn code(self) -> Code {
        match self {
            Term::Test(Test::Always(b)) => Code::Value(AnyValue::bool(b)),
            Term::Count(Count::Number(k)) => Code::Value(AnyValue::nat(k)),
            Term::Test(Test::Code(code)) | Term::Count(Count::Code(code)) | Term::Code(code) => {
                code
            }
            Term::Test(test) => Code::Test(Box::new(test)),
            Term::Count(count) => Code::Count(Box::new(count)),
        }
    }
    fn test(self) -> Test {
        match self {
            Term::Test(test) => test,
            other => Test::Code(other.code()),
        }
    }
    fn count(self) -> Count {
        match self {
            Term::Count(count) => count,
            other => Count::Code(other.code()),
        }
    }
    fn method(method: super::code::Method) -> Term {
        Term::Code(Code::Method(Box::new(method)))
    }
}

/// Compiles the functions of an algorithm one by one, and the helpers that they call.
pub(super) struct Resolver<'a> {
    typed: &'a Typed,
    scope: Vec<(&'a Variable, Binding)>,
    /// Computed systems and heard-of sets, each with the subject that the current branch assumes it
    /// to be.
    assumed: Vec<(&'a Expr, usize)>,
    /// How many variables and registers are in use, and how many were at most.
    next: (Local, Register),
    most: (Local, Register),
    total: Total,
    /// The index in `helpers` of each helper, for each combination of arguments known at compile
    /// time.
    instances: BTreeMap<(usize, Vec<Param>), usize>,
    /// The branches that the current function records.
    marks: Option<&'a Marks>,
    pub(super) helpers: Vec<Routine>,
}

impl<'a> Resolver<'a> {
    /// A resolver, and the code of `coordinator`. That comes first, so its helpers have the same
    /// indices in every resolver.
    pub(super) fn new(typed: &'a Typed) -> (Self, Option<Routine>) {
        Resolver::marking(typed, None)
    }

    /// The same, with `marks` compiled into every function.
    pub(super) fn marking(typed: &'a Typed, marks: Option<&'a Marks>) -> (Self, Option<Routine>) {
        let (next, most, total, instances) = Default::default();
        let mut this = Resolver {
            typed,
            scope: vec![],
            assumed: vec![],
            next,
            most,
            total,
            instances,
            marks,
            helpers: vec![],
        };
        let params = [Param::Value, Param::Value, Param::Known(Binding::Parameters)];
        let coordinator = typed.coordinator.as_ref().map(|f| this.function(f, &params));
        this.total = Total::with(coordinator.as_ref().map(|routine| &routine.body));
        (this, coordinator)
    }

    pub(super) fn function(&mut self, function: &'a Function, params: &[Param]) -> Routine {
        self.routine(function.params.iter().zip(params.iter().cloned()), function.body.as_ref())
    }

    /// A function that records its branches. It gets its own copies of its helpers, so that other
    /// callers record nothing.
    pub(super) fn marked(
        &mut self,
        marks: &'a Marks,
        function: &'a Function,
        params: &[Param],
    ) -> Routine {
        if marks.is_empty() {
            return self.function(function, params);
        }
        let unmarked = std::mem::take(&mut self.instances);
        self.marks = Some(marks);
        let routine = self.function(function, params);
        (self.instances, self.marks) = (unmarked, None);
        routine
    }

    pub(super) fn routine(
        &mut self,
        params: impl Iterator<Item = (&'a Variable, Param)>,
        body: Result<&'a Expr, &String>,
    ) -> Routine {
        let outer = (
            std::mem::take(&mut self.scope),
            std::mem::take(&mut self.assumed),
            self.next,
            self.most,
        );
        (self.next, self.most) = Default::default();
        for (variable, param) in params {
            let binding = match param {
                Param::Value => Binding::Local(self.local()),
                Param::Known(binding) => binding,
            };
            self.scope.push((variable, binding));
        }
        let looks_back = body.is_ok_and(|body| {
            body.effects().intersects(Effects::INITIAL_STATE | Effects::OCCURRING_VALUES)
        });
        let body = body.map_or_else(
            |reason| Code::Stuck(Box::new(Stuck::Native(reason.clone()))),
            |body| self.code(body),
        );
        let (locals, registers) = self.most;
        (self.scope, self.assumed, self.next, self.most) = outer;
        Routine { locals: locals as usize, registers: registers as usize, looks_back, body }
    }

    fn local(&mut self) -> Local {
        self.next.0 += 1;
        self.most.0 = self.most.0.max(self.next.0);
        self.next.0 - 1
    }
    fn register(&mut self) -> Register {
        self.next.1 += 1;
        self.most.1 = self.most.1.max(self.next.1);
        self.next.1 - 1
    }

    /// Runs `work`, then releases the variables that it bound.
    fn scoped<T>(&mut self, work: impl FnOnce(&mut Self) -> T) -> T {
        let (names, next) = (self.scope.len(), self.next);
        let result = work(self);
        self.scope.truncate(names);
        self.next = next;
        result
    }

    fn code(&mut self, e: &'a Expr) -> Code {
        self.term(e).code()
    }
    fn test(&mut self, e: &'a Expr) -> Test {
        self.term(e).test()
    }
    fn count(&mut self, e: &'a Expr) -> Count {
        self.term(e).count()
    }
    fn term(&mut self, e: &'a Expr) -> Term {
        let term =
            self.resolved(e).unwrap_or_else(|stuck| Term::Code(Code::Stuck(Box::new(stuck))));
        match self.marks.and_then(|marks| marks.get(&std::ptr::from_ref(e))) {
            Some(mark) => Term::Code(Code::Block([Code::Mark(mark.clone()), term.code()].into())),
            None => term,
        }
    }

    fn resolved(&mut self, e: &'a Expr) -> Resolved<Term> {
        if let Some(computed) = self.computed_subject(e) {
            return Ok(self.for_each_subject(e, computed));
        }
        Ok(match &e.node {
            Node::Nat(k) => match i64::try_from(*k) {
                Ok(k) if signed(&e.ty).is_some() => {
                    Term::Code(Code::Value(AnyValue::bare(Bare::Int(k))))
                }
                _ => Term::Count(Count::Number(*k)),
            },
            Node::Bool(b) => Term::Test(Test::Always(*b)),
            Node::Unit => Term::Code(Code::Value(AnyValue::UNIT)),
            Node::Var(variable) => Term::Code(match self.lookup(variable) {
                Some(Binding::Local(local)) => read(Root::Local(local)),
                Some(Binding::Process) => read(Root::Process),
                Some(Binding::Parameters) => read(Root::Parameters),
                Some(Binding::Pid(register)) => Code::Pid(register),
                Some(Binding::Message(register, fields)) => {
                    Code::Read(Place { root: Root::Message(register), fields: fields.into() })
                }
                Some(Binding::Mailbox) => Code::Value(AnyValue::bare(Bare::Made(0))),
                Some(Binding::Subject(k)) => Code::Value(AnyValue::nat(k as u64)),
                Some(Binding::Context) => Code::Value(AnyValue::UNIT),
                None => return wrong(&format!("`{}` is not bound", variable.name)),
            }),
            Node::Field(of, member) => Term::Code(project(self.code(of), member)),
            Node::Index(system, process) => {
                Term::Code(state(self.subject(system)?, false, self.code(process)))
            }
            Node::Call(callee, args) => Term::Code(self.call(*callee, args)),
            Node::Builtin(op, args) => self.builtin(e, *op, args)?,
            Node::Op(op, a, b) => self.operation(*op, a, b),
            Node::Not(e) => Term::Test(Test::Not(Box::new(self.test(e)))),
            Node::For(repeated) => self.repetition(repeated)?,
            Node::Lambda(_) => return wrong("expected a value, found a closure"),
            Node::Construct(constructor, fields, base) => {
                Term::Code(self.construct(e, *constructor, fields, base.as_deref()))
            }
            Node::Tuple(es) => Term::Code(Code::Tuple(es.iter().map(|e| self.code(e)).collect())),
            Node::If(c, a, b) => {
                let (c, a) = self.scoped(|this| (this.test(c), this.term(a)));
                let b = self.scoped(|this| this.term(b));
                if e.ty == Ty::Bool {
                    Term::Test(Test::If(Box::new((c, a.test(), b.test()))))
                } else {
                    Term::Code(Code::If(Box::new((c, a.code(), b.code()))))
                }
            }
            Node::LetCond(pattern, of) => {
                let of = self.code(of);
                Term::Test(Test::Fits(Box::new((self.pattern(pattern)?, of))))
            }
            Node::Match(of, arms) => {
                let of = self.code(of);
                let arms = arms
                    .iter()
                    .map(|arm| self.scoped(|this| this.arm(arm)))
                    .collect::<Resolved<_>>()?;
                Term::Code(Code::Match(Box::new((of, arms))))
            }
            Node::Block(es) => match es.as_slice() {
                [e] => self.scoped(|this| this.term(e)),
                es => Term::Code(Code::Block(
                    self.scoped(|this| es.iter().map(|e| this.code(e)).collect()),
                )),
            },
            Node::Let(pattern, value) => {
                let value = self.code(value);
                Term::Code(Code::Let(Box::new((self.pattern(pattern)?, value))))
            }
            Node::Set(place, value) => {
                let value = self.code(value);
                Term::Code(Code::Assign(Box::new((self.target(place)?, value))))
            }
        })
    }

    fn lookup(&self, variable: &Variable) -> Option<Binding> {
        self.scope
            .iter()
            .rev()
            .find(|(bound, _)| bound.id == variable.id)
            .map(|(_, binding)| binding.clone())
    }

    /// The context, subject or mailbox that `e` is known to be at compile time.
    fn known(&self, e: &Expr) -> Option<Binding> {
        if let Some((_, k)) = self.assumed.iter().find(|(assumed, _)| std::ptr::eq(*assumed, e)) {
            return Some(Binding::Subject(*k));
        }
        self.lookup(e.variable()?).filter(|binding| {
            matches!(binding, Binding::Context | Binding::Subject(_) | Binding::Mailbox)
        })
    }
    fn subject(&self, e: &Expr) -> Resolved<usize> {
        if let Some(Binding::Subject(k)) = self.known(e) {
            Ok(k)
        } else {
            wrong("expected a system or heard-of sets")
        }
    }
    fn messages(&mut self, e: &'a Expr) -> Messages {
        if self.known(e) == Some(Binding::Mailbox) {
            Messages::Own
        } else {
            Messages::Of(self.code(e))
        }
    }

    /// An operand of `e` like `if c { old } else { new }`: a system or heard-of sets that only the
    /// run determines.
    fn computed_subject(&self, e: &'a Expr) -> Option<&'a Expr> {
        let operands = match &e.node {
            Node::Index(system, _) => std::slice::from_ref(&**system),
            Node::Call(_, args) => args,
            Node::Builtin(op, args)
                if matches!(op.owner(), typed::Owner::System | typed::Owner::HeardOf) =>
            {
                &args[..1]
            }
            _ => return None,
        };
        operands.iter().find(|operand| {
            matches!(operand.ty, Ty::System | Ty::HeardOf) && self.known(operand).is_none()
        })
    }

    /// Compiles `e` once for each of the two subjects that `computed` can be.
    fn for_each_subject(&mut self, e: &'a Expr, computed: &'a Expr) -> Term {
        let is_first = Test::Numbers(Op::Eq, Box::new((self.count(computed), Count::Number(0))));
        let [first, second] = [0, 1].map(|k| {
            self.assumed.push((computed, k));
            let code = self.code(e);
            self.assumed.pop();
            code
        });
        Term::Code(Code::If(Box::new((is_first, first, second))))
    }

    fn target(&self, place: &Expr) -> Resolved<Target> {
        match (&place.node, place.variable().and_then(|variable| self.lookup(variable))) {
            (_, Some(Binding::Local(local))) => Ok(Target { local, fields: [].into() }),
            (Node::Field(of, member), _) => {
                let Target { local, fields } = self.target(of)?;
                Ok(Target {
                    local,
                    fields: fields.iter().copied().chain([member.index as u32]).collect(),
                })
            }
            _ => wrong("cannot assign to this expression"),
        }
    }

    /// Two operands. The left one is copied first if the right one assigns.
    fn pair(&mut self, a: &'a Expr, b: &'a Expr) -> (Code, Code) {
        let left = self.code(a);
        (
            if b.effects().contains(Effects::ASSIGNS) { Code::Block([left].into()) } else { left },
            self.code(b),
        )
    }

    fn operation(&mut self, op: Op, a: &'a Expr, b: &'a Expr) -> Term {
        match op {
            Op::And => Term::Test(Test::And(Box::new((self.test(a), self.test(b))))),
            Op::Or => Term::Test(Test::Or(Box::new((self.test(a), self.test(b))))),
            Op::Add | Op::Sub | Op::Mul | Op::Div | Op::Rem => match signed(&a.ty) {
                Some(sort) => {
                    Term::Code(Code::Signed(Box::new((sort, op, self.code(a), self.code(b)))))
                }
                None => Term::Count(Count::Calculate {
                    op,
                    most: most(&a.ty),
                    of: Box::new((self.count(a), self.count(b))),
                }),
            },
            _ if matches!(a.ty, Ty::Nat | Ty::Word(_)) && signed(&a.ty).is_none() => {
                Term::Test(Test::Numbers(op, Box::new((self.count(a), self.count(b)))))
            }
            Op::Eq | Op::Ne => {
                let both = Box::new(self.pair(a, b));
                let equal =
                    if a.ty == Ty::Pid { Test::SameProcess(both) } else { Test::Equal(both) };
                Term::Test(if op == Op::Eq { equal } else { Test::Not(Box::new(equal)) })
            }
            Op::Lt | Op::Le | Op::Gt | Op::Ge => {
                Term::Test(Test::Ordered(op, Box::new(self.pair(a, b))))
            }
        }
    }

    fn construct(
        &mut self,
        e: &Expr,
        constructor: Constructor,
        fields: &'a [(Member, Expr)],
        base: Option<&'a Expr>,
    ) -> Code {
        let answer = |answer| Code::Value(super::answer::of_progress(answer));
        let faults =
            |kind, at_most| Code::Tuple([Code::Value(AnyValue::nat(kind)), at_most].into());
        let variant = match constructor {
            Constructor::None => return Code::Value(AnyValue::NONE),
            Constructor::Some => {
                return match self.code(&fields[0].1) {
                    Code::Value(value) => Code::Value(value.some()),
                    code => Code::Some(Box::new(code)),
                };
            }
            Constructor::GoAhead => return answer(crate::Progress::GoAhead),
            Constructor::Deadline => return answer(crate::Progress::Deadline),
            Constructor::Block => return answer(crate::Progress::Block),
            Constructor::Sync => return Code::Sync(Box::new(self.count(&fields[0].1))),
            Constructor::Benign => {
                return faults(super::answer::BENIGN, Code::Value(AnyValue::nat(0)));
            }
            Constructor::ValueFaults => {
                return faults(super::answer::VALUE, self.code(&fields[0].1));
            }
            Constructor::Byzantine => {
                return faults(super::answer::BYZANTINE, self.code(&fields[0].1));
            }
            Constructor::Struct(_) => None,
            Constructor::Variant { index, .. } => Some(index as u32),
        };
        let len = if let Some(Sort::Struct(_, all)) = self.typed.sort(&e.ty) {
            all.len()
        } else {
            fields.len()
        };
        let fields =
            fields.iter().map(|(member, value)| (member.index as u32, self.code(value))).collect();
        Code::Make(Box::new(Make { variant, fields, len, base: base.map(|base| self.code(base)) }))
    }

    /// A call of a helper. One that only reads a field is inlined.
    fn call(&mut self, callee: Callee, args: &'a [Expr]) -> Code {
        let function = self.typed.function(callee);
        if let (Some(path), [only]) = (field_path(function), args) {
            return path.into_iter().rev().fold(self.code(only), project);
        }
        let params: Vec<Param> =
            args.iter().map(|e| self.known(e).map_or(Param::Value, Param::Known)).collect();
        let values = args
            .iter()
            .zip(&params)
            .filter(|(_, param)| **param == Param::Value)
            .map(|(e, _)| self.code(e))
            .collect();
        let key = (callee.index, params);
        if !self.instances.contains_key(&key) {
            let routine = self.function(function, &key.1);
            self.instances.insert(key.clone(), self.helpers.len());
            self.helpers.push(routine);
        }
        let helper = self.instances[&key];

        // A kept result would set no marks.
        let is_pure = self.marks.is_none() && key.1.iter().all(|param| *param == Param::Value);
        if is_pure && self.is_costly(function) {
            return Code::CachedCall(helper as u32, callee.index as u32, values);
        }
        Code::Call(helper, values)
    }

    /// Whether a helper has a loop in a loop, and computes plain data from plain data.
    fn is_costly(&self, function: &Function) -> bool {
        let is_loop =
            |e: &Expr| matches!(e.node, Node::For(_) | Node::Builtin(Builtin::Consumer(_), _));
        let is_nest = |e: &Expr| is_loop(e) && e.children().iter().any(|inner| inner.any(&is_loop));
        let is_borrowed = |e: &Expr| matches!(e.ty, Ty::System | Ty::HeardOf | Ty::Mailbox(_));

        function.body.as_ref().is_ok_and(|body| {
            Effects::ASSIGNS.union(Effects::NUMBERING).contains(body.effects())
                && self.typed.sort(&body.ty).is_some()
                && body.any(&is_nest)
                && !self.typed.reaches(body, &is_borrowed)
        })
    }

    fn of_values<T>(
        &mut self,
        e: &'a Expr,
        body: fn(&mut Self, &'a Expr) -> T,
    ) -> Resolved<(Box<[super::code::Pattern]>, T)> {
        let closure = closure(e)?;
        self.scoped(|this| {
            let params = closure
                .params
                .iter()
                .map(|(pattern, _)| this.pattern(pattern))
                .collect::<Resolved<_>>()?;
            Ok((params, body(this, &closure.body)))
        })
    }
    fn lambda(&mut self, e: &'a Expr) -> Resolved<Lambda> {
        self.of_values(e, Self::code).map(|(params, body)| Lambda { params, body })
    }
    fn filter(&mut self, e: &'a Expr) -> Resolved<Filter> {
        self.of_values(e, Self::test).map(|(params, body)| Filter { params, body })
    }

    /// A closure whose arguments are in consecutive registers; `binding` says whether they are
    /// processes or messages.
    fn each<T>(
        &mut self,
        e: &'a Expr,
        binding: fn(Register) -> Binding,
        finish: fn(Term) -> T,
    ) -> Resolved<Each<T>> {
        let closure = closure(e)?;
        self.scoped(|this| {
            let (register, mut statements) = (this.next.1, vec![]);
            for (pattern, _) in &closure.params {
                let argument = binding(this.register());
                this.bind_in_place(pattern, argument, &mut statements)?;
            }
            let mut body = this.term(&closure.body);
            if !statements.is_empty() {
                statements.push(body.code());
                body = Term::Code(Code::Block(statements.into()));
            }
            Ok(Each { register, body: finish(body) })
        })
    }
    fn of_pids<T>(&mut self, e: &'a Expr, finish: fn(Term) -> T) -> Resolved<Each<T>> {
        self.each(e, Binding::Pid, finish)
    }
    fn of_message<T>(&mut self, e: &'a Expr, finish: fn(Term) -> T) -> Resolved<Each<T>> {
        self.each(e, |register| Binding::Message(register, vec![]), finish)
    }
}

fn closure(e: &Expr) -> Resolved<&typed::Lambda> {
    e.closure().map_or_else(|| wrong("expected a closure"), Ok)
}

fn read(root: Root) -> Code {
    Code::Read(Place { root, fields: [].into() })
}

fn project(value: Code, member: &Member) -> Code {
    let index = member.index as u32;
    match value {
        Code::Read(Place { root, fields }) => {
            Code::Read(Place { root, fields: fields.iter().copied().chain([index]).collect() })
        }
        other => Code::Field(Box::new(other), index),
    }
}

/// The current or the initial state of a process.
fn state(system: usize, first: bool, process: Code) -> Code {
    let who = match &process {
        Code::Pid(register) => Who::Register(*register),
        Code::Read(Place { root: Root::Local(local), fields }) if fields.is_empty() => {
            Who::Local(*local)
        }
        _ => return Code::State { system, first, process: Box::new(process) },
    };
    read(if first { Root::First(system, who) } else { Root::Now(system, who) })
}

/// The fields that a function reads of its only argument, innermost first; `None` if it does
/// anything else.
fn field_path(function: &Function) -> Option<Vec<&Member>> {
    let (mut e, mut path) = (function.body.as_ref().ok()?, vec![]);
    loop {
        match &e.node {
            Node::Field(of, member) => {
                path.push(member);
                e = of;
            }
            Node::Block(es) if es.len() == 1 => e = &es[0],
            Node::Var(variable) if function.params == [variable.clone()] => return Some(path),
            _ => return None,
        }
    }
}

/// The sort of a signed integer type.
fn signed(ty: &Ty) -> Option<Sort> {
    if let Ty::Word(name @ ("i32" | "i64")) = ty { Some(Sort::Word(name)) } else { None }
}

/// The largest number of an unsigned type.
fn most(ty: &Ty) -> u64 {
    let Ty::Word(name) = ty else { return u64::MAX };
    Sort::Word(name).range().and_then(|range| u64::try_from(*range.end()).ok()).unwrap_or(u64::MAX)
}
