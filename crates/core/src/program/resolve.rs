//! From the text of an algorithm to [`Code`]: every name is looked up once, here, and not at each step.
//!
//! What cannot be looked up becomes [`Code::Stuck`]: a step that comes there has no result, and the others run.

mod calls;
mod methods;
mod patterns;
mod total;

use super::code::{Code, Count, Each, Filter, Lambda, Local, Make, Messages, Place, Register, Root, Target, Test, Who};
use super::value::{AnyValue, Bare};
use crate::datum::Sort;
use crate::ir::sorts::{SortError, Ty, types};
use crate::ir::{self, Algorithm, Expr, ExprNode, Function, Op, Pat};
use crate::machine::Stuck;
use std::collections::BTreeMap;
use total::Total;

type Resolved<T> = Result<T, Stuck>;

fn wrong<T>(what: String) -> Resolved<T> {
    Err(Stuck::Sort(what))
}

/// A function that can be run.
#[derive(Clone, Debug)]
pub(super) struct Routine {
    /// How many variables it has at most; its arguments are the first.
    pub(super) locals: usize,
    pub(super) registers: usize,
    /// Whether it may look at first states.
    pub(super) looks_back: bool,
    pub(super) body: Code,
}

/// What a name stands for. Contexts, systems and heard-of sets are no values: which one is meant is known from the text.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum Binding {
    Local(Local),
    /// A process that is gone through.
    Pid(Register),
    /// A message that is gone through, or a part of it.
    Message(Register, Vec<u32>),
    /// The state of the process that takes the step, where it is only read.
    Process,
    /// The parameters, where there is no context.
    Parameters,
    Context,
    System(usize),
    Heard(usize),
    /// The mailbox of the round.
    Mailbox,
    /// A mailbox that the text has made of it, in a variable.
    MadeMailbox(Local),
}

/// A parameter of a function to be resolved: a value is given when it is called, the others are known.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum Param {
    Value,
    MadeMailbox,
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
            Term::Test(Test::Code(code)) | Term::Count(Count::Code(code)) | Term::Code(code) => code,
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

/// Resolves the functions of an algorithm one by one, and the helpers that they call.
pub(super) struct Resolver<'a> {
    algorithm: &'a Algorithm,
    /// The type of every expression that is no closure, by its address.
    types: BTreeMap<*const Expr, Ty>,
    /// The structs and enums of the algorithm.
    sorts: BTreeMap<&'a str, &'a Sort>,
    scope: Vec<(&'a str, Binding)>,
    /// How many variables and registers are in use, and how many were at most.
    next: (Local, Register),
    most: (Local, Register),
    total: Total,
    /// Whether the function that is being resolved may look at first states.
    looks_back: bool,
    /// The helpers that were called: one that is given different mailboxes is there for each of them.
    called: Vec<(&'a str, Vec<Param>)>,
    /// Their code, as far as it is known.
    helpers: Vec<Option<Routine>>,
}

impl<'a> Resolver<'a> {
    pub(super) fn new(algorithm: &'a Algorithm) -> Result<Self, SortError> {
        let mut of_all = types(algorithm)?.into_iter();
        let mut types = BTreeMap::new();
        for body in algorithm.all_functions().filter_map(|f| f.body.as_ref().ok()) {
            body.walk(&mut |e| {
                if !matches!(e.node, ExprNode::Lambda(_)) {
                    types.extend(of_all.next().map(|ty| (std::ptr::from_ref(e), ty)));
                }
            });
        }
        let mut sorts = BTreeMap::new();
        let given = [&algorithm.state, &algorithm.parameters, &algorithm.input, &algorithm.request];
        given.into_iter().chain(algorithm.rounds.iter().map(|r| &r.message)).for_each(|sort| collect(sort, &mut sorts));
        sorts.insert("Self", &algorithm.state);
        Ok(Resolver {
            algorithm,
            types,
            sorts,
            scope: vec![],
            next: (0, 0),
            most: (0, 0),
            total: Total::default(),
            looks_back: false,
            called: vec![],
            helpers: vec![],
        })
    }

    /// Sets the coordinator function for the code resolved from here on: `None` if the algorithm defines none.
    pub(super) fn with_coordinator(&mut self, coordinator: Option<&Routine>) {
        self.total = Total::with(coordinator.map(|routine| &routine.body));
    }

    /// The helpers that the functions resolved so far call.
    pub(super) fn into_helpers(self) -> Vec<Routine> {
        let missing = || Routine {
            locals: 0,
            registers: 0,
            looks_back: false,
            body: Code::Stuck(Box::new(Stuck::Sort("a helper that calls itself".into()))),
        };
        self.helpers.into_iter().map(|routine| routine.unwrap_or_else(missing)).collect()
    }

    pub(super) fn routine(&mut self, function: &'a Function, params: &[Param]) -> Routine {
        let outer = (std::mem::take(&mut self.scope), self.next, self.most);
        (self.next, self.most) = Default::default();
        let outer_looks_back = std::mem::take(&mut self.looks_back);
        let body = match &function.body {
            Err(reason) => Code::Stuck(Box::new(Stuck::Native(reason.clone()))),
            Ok(_) if function.params.len() != params.len() => {
                let what = format!("`{}` takes {} arguments, not {}", function.name, function.params.len(), params.len());
                Code::Stuck(Box::new(Stuck::Sort(what)))
            }
            Ok(body) => {
                for (name, param) in function.params.iter().zip(params) {
                    let binding = match param {
                        Param::Value => Binding::Local(self.local()),
                        Param::MadeMailbox => Binding::MadeMailbox(self.local()),
                        Param::Known(binding) => binding.clone(),
                    };
                    self.scope.push((name, binding));
                }
                self.code(body)
            }
        };
        // Also where there is no text the arguments have a place.
        let (locals, registers) = self.most;
        let locals = (locals as usize).max(params.iter().filter(|param| !matches!(param, Param::Known(_))).count());
        (self.scope, self.next, self.most) = outer;
        Routine { locals, registers: registers as usize, looks_back: std::mem::replace(&mut self.looks_back, outer_looks_back), body }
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

    /// What is bound inside of `work` is forgotten behind it.
    fn scoped<T>(&mut self, work: impl FnOnce(&mut Self) -> T) -> T {
        let (names, next) = (self.scope.len(), self.next);
        let result = work(self);
        self.scope.truncate(names);
        self.next = next;
        result
    }

    fn ty(&self, e: &Expr) -> Ty {
        self.types.get(&std::ptr::from_ref(e)).cloned().unwrap_or(Ty::Unit)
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
        self.resolved(e).unwrap_or_else(|stuck| Term::Code(Code::Stuck(Box::new(stuck))))
    }

    fn resolved(&mut self, e: &'a Expr) -> Resolved<Term> {
        Ok(match &e.node {
            ExprNode::Nat(k) => match i64::try_from(*k) {
                Ok(k) if is_signed(&self.ty(e)) => Term::Code(Code::Value(AnyValue::bare(Bare::Int(k)))),
                _ => Term::Count(Count::Number(*k)),
            },
            ExprNode::Bool(b) => Term::Test(Test::Always(*b)),
            ExprNode::Unit => Term::Code(Code::Value(AnyValue::UNIT)),
            ExprNode::Var(name) => Term::Code(match self.lookup(name)? {
                Binding::Local(local) | Binding::MadeMailbox(local) => read(Root::Local(local)),
                Binding::Process => read(Root::Process),
                Binding::Parameters => read(Root::Parameters),
                Binding::Pid(register) => Code::Pid(register),
                Binding::Message(register, fields) => Code::Read(Place { root: Root::Message(register), fields: fields.into() }),
                Binding::Mailbox => Code::Value(AnyValue::bare(Bare::Made(0))),
                // Only as a statement, which does nothing: elsewhere the sorts would not fit.
                Binding::Context | Binding::System(_) | Binding::Heard(_) => Code::Value(AnyValue::UNIT),
            }),
            ExprNode::Field(of, name) => {
                let code = self.code(of);
                Term::Code(self.project(code, &self.ty(of), name)?)
            }
            ExprNode::Index(s, i) => {
                let (system, process) = (self.system(s)?, self.code(i));
                Term::Code(state(system, false, process))
            }
            ExprNode::Call(name, args) => self.call(name, args)?,
            ExprNode::Method(name, receiver, args) => self.method(name, receiver, args)?,
            ExprNode::Op(op, a, b) => self.operation(e, *op, a, b),
            ExprNode::Not(e) => Term::Test(Test::Not(Box::new(self.test(e)))),
            ExprNode::Lambda(_) => return wrong("expected a value, found a closure".into()),
            ExprNode::Struct(name, fields, base) => Term::Code(self.structure(name, fields, base.as_deref())?),
            ExprNode::Variant(name, fields) => Term::Code(self.variant(name, fields)?),
            ExprNode::Tuple(es) => Term::Code(Code::Tuple(es.iter().map(|e| self.code(e)).collect())),
            ExprNode::If(c, a, b) => {
                let (c, a) = self.scoped(|this| (this.test(c), this.term(a)));
                let b = self.scoped(|this| this.term(b));
                if self.ty(e) == Ty::Bool {
                    Term::Test(Test::If(Box::new((c, a.test(), b.test()))))
                } else {
                    Term::Code(Code::If(Box::new((c, a.code(), b.code()))))
                }
            }
            ExprNode::LetCond(pat, of) => {
                let of = self.code(of);
                Term::Test(Test::Fits(Box::new((self.pattern(pat)?, of))))
            }
            ExprNode::Match(of, arms) => {
                let of = self.code(of);
                let arms = arms.iter().map(|arm| self.scoped(|this| this.arm(arm))).collect::<Resolved<_>>()?;
                Term::Code(Code::Match(Box::new((of, arms))))
            }
            ExprNode::Block(es) => match es.as_slice() {
                [e] => self.scoped(|this| this.term(e)),
                es => Term::Code(Code::Block(self.scoped(|this| es.iter().map(|e| this.code(e)).collect()))),
            },
            ExprNode::Let(pat, value) => Term::Code(self.binding(pat, value)?),
            ExprNode::Set(place, value) => {
                let value = self.code(value);
                Term::Code(Code::Assign(Box::new((self.target(place)?, value))))
            }
        })
    }

    fn lookup(&self, name: &str) -> Resolved<Binding> {
        let found = self.scope.iter().rev().find(|(n, _)| *n == name);
        found.map_or_else(|| wrong(format!("`{name}` is not bound")), |(_, binding)| Ok(binding.clone()))
    }

    /// What a variable of the text stands for, where that is no value.
    fn known(&self, e: &Expr) -> Option<Binding> {
        let ExprNode::Var(name) = &e.node else { return None };
        let is_value = |binding: &Binding| {
            matches!(binding, Binding::Local(_) | Binding::Process | Binding::Parameters | Binding::Pid(_) | Binding::Message(..))
        };
        self.lookup(name).ok().filter(|binding| !is_value(binding))
    }
    fn system(&self, e: &Expr) -> Resolved<usize> {
        match self.known(e) {
            Some(Binding::System(k)) => Ok(k),
            _ => wrong("cannot determine which system this refers to".into()),
        }
    }
    fn heard(&self, e: &Expr) -> Resolved<usize> {
        match self.known(e) {
            Some(Binding::Heard(k)) => Ok(k),
            _ => wrong("cannot determine which heard-of sets this refers to".into()),
        }
    }
    fn messages(&mut self, e: &'a Expr) -> Messages {
        if self.known(e) == Some(Binding::Mailbox) { Messages::Own } else { Messages::Of(self.code(e)) }
    }

    /// The field `name` of a value of type `of`.
    fn project(&self, value: Code, of: &Ty, name: &str) -> Resolved<Code> {
        let place = match of {
            Ty::Tuple(_) => name.parse().ok(),
            Ty::Named(of) => self.places(of)?.iter().position(|field| *field == name),
            _ => None,
        };
        let Some(place) = place else { return wrong(format!("{of} has no field `{name}`")) };
        Ok(match value {
            Code::Read(Place { root, fields }) => {
                Code::Read(Place { root, fields: fields.iter().copied().chain([place as u32]).collect() })
            }
            other => Code::Field(Box::new(other), place as u32),
        })
    }

    /// The names of the fields of a struct.
    fn places(&self, of: &str) -> Resolved<Vec<&'static str>> {
        match self.sorts.get(of) {
            Some(Sort::Struct(_, fields)) => Ok(fields.iter().map(|(name, _)| *name).collect()),
            _ => wrong(format!("unknown struct `{of}`")),
        }
    }

    /// The number of a variant such as `Kind::A`, and the names of its fields.
    fn variant_of(&self, name: &str) -> Resolved<(u32, Vec<&'static str>)> {
        let (of, variant) = name.split_once("::").unwrap_or((name, ""));
        if let Some(Sort::Enum(_, variants)) = self.sorts.get(of)
            && let Some(k) = variants.iter().position(|(name, _)| *name == variant)
        {
            return Ok((k as u32, variants[k].1.iter().map(|(name, _)| *name).collect()));
        }
        wrong(format!("unknown variant `{name}`"))
    }

    fn target(&self, place: &Expr) -> Resolved<Target> {
        match &place.node {
            ExprNode::Var(name) => match self.lookup(name)? {
                Binding::Local(local) => Ok(Target { local, fields: [].into() }),
                _ => wrong(format!("`{name}` cannot be changed")),
            },
            ExprNode::Field(of, name) => {
                let Target { local, fields } = self.target(of)?;
                match self.project(read(Root::Local(local)), &self.ty(of), name)? {
                    Code::Read(place) => Ok(Target { local, fields: fields.iter().chain(&place.fields).copied().collect() }),
                    _ => wrong("cannot assign to this expression".into()),
                }
            }
            _ => wrong("cannot assign to this expression".into()),
        }
    }

    fn operation(&mut self, whole: &Expr, op: Op, a: &'a Expr, b: &'a Expr) -> Term {
        let (of, result) = (self.ty(a), self.ty(whole));
        match op {
            Op::And => Term::Test(Test::And(Box::new((self.test(a), self.test(b))))),
            Op::Or => Term::Test(Test::Or(Box::new((self.test(a), self.test(b))))),
            Op::Add | Op::Sub | Op::Mul | Op::Div | Op::Rem => match word(&result) {
                Some(sort) if is_signed(&result) => Term::Code(Code::Signed(Box::new((sort, op, self.code(a), self.code(b))))),
                _ => Term::Count(Count::Calculate { op, most: most(&result), of: Box::new((self.count(a), self.count(b))) }),
            },
            _ if is_unsigned(&of) => Term::Test(Test::Numbers(op, Box::new((self.count(a), self.count(b))))),
            _ => {
                let (mut left, right) = (self.code(a), self.code(b));
                if changes(b) {
                    // What is read on the left is what was there before.
                    left = Code::Block([left].into());
                }
                let both = Box::new((left, right));
                Term::Test(match op {
                    Op::Eq if of == Ty::Pid => Test::SameProcess(both),
                    Op::Ne if of == Ty::Pid => Test::Not(Box::new(Test::SameProcess(both))),
                    Op::Eq => Test::Equal(both),
                    Op::Ne => Test::Not(Box::new(Test::Equal(both))),
                    _ => Test::Ordered(op, both),
                })
            }
        }
    }

    fn structure(&mut self, name: &str, fields: &'a [(String, Expr)], base: Option<&'a Expr>) -> Resolved<Code> {
        let names = self.places(name)?;
        let fields = self.named(name, &names, fields)?;
        if base.is_none() && fields.len() != names.len() {
            return wrong(format!("a field of `{name}` is missing"));
        }
        let base = base.map(|base| self.code(base));
        Ok(Code::Make(Box::new(Make { variant: None, fields, len: names.len(), base })))
    }

    /// The values of these fields with their places.
    fn named(&mut self, of: &str, names: &[&str], fields: &'a [(String, Expr)]) -> Resolved<Box<[(u32, Code)]>> {
        let one = |(field, e): &'a (String, Expr)| match names.iter().position(|name| name == field) {
            Some(place) => Ok((place as u32, self.code(e))),
            None => wrong(format!("`{of}` has no field `{field}`")),
        };
        fields.iter().map(one).collect()
    }

    fn variant(&mut self, name: &str, fields: &'a [(String, Expr)]) -> Resolved<Code> {
        let only = || fields.first().map(|(_, e)| e).ok_or_else(|| Stuck::Sort(format!("`{name}` without a value")));
        let answer = |answer| Ok(Code::Value(super::answer::of_progress(answer)));
        let faults = |kind, at_most| Code::Tuple([Code::Value(AnyValue::nat(kind)), at_most].into());
        match name {
            "None" => Ok(Code::Value(AnyValue::NONE)),
            "Some" => match self.code(only()?) {
                Code::Value(value) => Ok(Code::Value(value.some())),
                code => Ok(Code::Some(Box::new(code))),
            },
            "Progress::GoAhead" => answer(crate::Progress::GoAhead),
            "Progress::Deadline" => answer(crate::Progress::Deadline),
            "Progress::Block" => answer(crate::Progress::Block),
            "Progress::Sync" => Ok(Code::Sync(Box::new(self.count(only()?)))),
            "Faults::Benign" => Ok(faults(super::answer::BENIGN, Code::Value(AnyValue::nat(0)))),
            "Faults::Value" => Ok(faults(super::answer::VALUE, self.code(only()?))),
            "Faults::Byzantine" => Ok(faults(super::answer::BYZANTINE, self.code(only()?))),
            _ => {
                let (k, names) = self.variant_of(name)?;
                let fields = self.named(name, &names, fields)?;
                if fields.len() != names.len() {
                    return wrong(format!("a field of `{name}` is missing"));
                }
                Ok(Code::Make(Box::new(Make { variant: Some(k), fields, len: names.len(), base: None })))
            }
        }
    }

    fn closure(&self, args: &'a [Expr], k: usize) -> Resolved<&'a ir::Lambda> {
        match args.get(k).map(|e| &e.node) {
            Some(ExprNode::Lambda(l)) => Ok(l),
            _ => wrong("a closure is expected".into()),
        }
    }
    fn params(&mut self, l: &'a ir::Lambda) -> Resolved<Box<[super::code::Pattern]>> {
        l.params.iter().map(|(pat, _)| self.pattern(pat)).collect()
    }
    fn lambda(&mut self, args: &'a [Expr], k: usize) -> Resolved<Lambda> {
        let l = self.closure(args, k)?;
        self.scoped(|this| Ok(Lambda { params: this.params(l)?, body: this.code(&l.body) }))
    }
    fn filter(&mut self, args: &'a [Expr], k: usize) -> Resolved<Filter> {
        let l = self.closure(args, k)?;
        self.scoped(|this| Ok(Filter { params: this.params(l)?, body: this.test(&l.body) }))
    }
    /// A closure of `N` processes.
    fn of_pids<const N: usize, T>(&mut self, args: &'a [Expr], body: fn(&mut Self, &'a Expr) -> T) -> Resolved<Each<T>> {
        let l = self.closure(args, 0)?;
        self.scoped(|this| {
            let registers = [(); N].map(|()| this.register());
            for ((pat, _), register) in l.params.iter().zip(registers) {
                match pat {
                    Pat::Bind(name) => this.scope.push((name, Binding::Pid(register))),
                    Pat::Wild => {}
                    _ => return wrong("a process has no parts".into()),
                }
            }
            Ok(Each { register: registers[0], body: body(this, &l.body) })
        })
    }
    /// A closure of a message.
    fn of_message<T>(&mut self, args: &'a [Expr], body: fn(&mut Self, &'a Expr) -> T) -> Resolved<Each<T>> {
        let l = self.closure(args, 0)?;
        self.scoped(|this| {
            let register = this.register();
            if let Some((pat, _)) = l.params.first() {
                this.parts(pat, register, vec![])?;
            }
            Ok(Each { register, body: body(this, &l.body) })
        })
    }
    fn arg(&mut self, args: &'a [Expr], k: usize) -> Resolved<&'a Expr> {
        args.get(k).ok_or_else(|| Stuck::Sort(format!("argument {k} is missing")))
    }
    fn value(&mut self, args: &'a [Expr], k: usize) -> Resolved<Code> {
        let e = self.arg(args, k)?;
        Ok(self.code(e))
    }
    fn number(&mut self, args: &'a [Expr], k: usize) -> Resolved<Count> {
        let e = self.arg(args, k)?;
        Ok(self.count(e))
    }
}

fn collect<'a>(sort: &'a Sort, sorts: &mut BTreeMap<&'a str, &'a Sort>) {
    match sort {
        Sort::Struct(name, fields) => {
            sorts.insert(name, sort);
            fields.iter().for_each(|(_, s)| collect(s, sorts));
        }
        Sort::Enum(name, variants) => {
            sorts.insert(name, sort);
            variants.iter().flat_map(|(_, fields)| fields).for_each(|(_, s)| collect(s, sorts));
        }
        Sort::Tuple(parts) => parts.iter().for_each(|s| collect(s, sorts)),
        Sort::Option(s) | Sort::Set(s) => collect(s, sorts),
        Sort::Map(k, v) => {
            collect(k, sorts);
            collect(v, sorts);
        }
        _ => {}
    }
}

fn read(root: Root) -> Code {
    Code::Read(Place { root, fields: [].into() })
}

/// The state of a process, or its first one.
fn state(system: usize, first: bool, process: Code) -> Code {
    let who = match &process {
        Code::Pid(register) => Who::Register(*register),
        Code::Read(Place { root: Root::Local(local), fields }) if fields.is_empty() => Who::Local(*local),
        _ => return Code::State { system, first, process: Box::new(process) },
    };
    read(if first { Root::First(system, who) } else { Root::Now(system, who) })
}

/// Whether an expression changes a variable.
fn changes(e: &Expr) -> bool {
    e.any(&|e| {
        matches!(&e.node, ExprNode::Set(..)) || matches!(&e.node, ExprNode::Method(name, ..) if name == "insert" || name == "remove")
    })
}

fn word(ty: &Ty) -> Option<Sort> {
    match ty {
        Ty::Nat => Some(Sort::Nat),
        Ty::Word(name) => Some(Sort::Word(name)),
        _ => None,
    }
}
fn is_signed(ty: &Ty) -> bool {
    matches!(ty, Ty::Word("i32" | "i64"))
}
fn is_unsigned(ty: &Ty) -> bool {
    matches!(ty, Ty::Nat | Ty::Word(_)) && !is_signed(ty)
}
/// The largest number of an unsigned type.
fn most(ty: &Ty) -> u64 {
    word(ty).and_then(|sort| sort.range()).and_then(|range| u64::try_from(*range.end()).ok()).unwrap_or(u64::MAX)
}
