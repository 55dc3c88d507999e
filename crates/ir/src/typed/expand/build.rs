//! Builds typed expressions. The type of a call of a primitive follows from its row.

use crate::typed::{
    Arm, Bound, Builtin, Constructor, Expr, Lambda, Member, Node, Parameter, Pattern, Ty, Type,
    Variable,
};
use heardof_model::collections::BTREE;
use heardof_model::ir::{Op, Pos};

/// What the expansions of an algorithm share.
#[derive(Default)]
pub(in crate::typed) struct Builder {
    next_id: u32,
    /// The variables with an iterator that [depends on its direction](Site::depends_on_direction).
    pub(super) directed: Vec<Variable>,
    /// The variants whose fields are places, with the types of these fields.
    pub(super) variants: Vec<(Constructor, Vec<(Member, Ty)>)>,
    /// The types whose order an expansion depends on.
    pub(in crate::typed) ordered: Vec<Ty>,
    /// The types that expansions calculate with.
    pub(in crate::typed) numbers: Vec<Ty>,
}

/// One expansion: the statements so far, and the position of the source.
pub(in crate::typed) struct Site<'b> {
    pub(super) builder: &'b mut Builder,
    at: Pos,
    statements: Vec<Expr>,
}

/// What `A`, `B` and `C` stand for in a call.
type Generics = [Option<Ty>; 3];

impl Builder {
    /// A variable with an id of its own.
    pub(in crate::typed) fn variable(&mut self, name: &str) -> Variable {
        self.next_id += 1;
        Variable { id: self.next_id, name: name.into() }
    }

    pub(in crate::typed) fn at(&mut self, at: Pos) -> Site<'_> {
        Site { builder: self, at, statements: vec![] }
    }
}

impl Site<'_> {
    /// The statements, and then `result`.
    pub(super) fn finish(mut self, result: Expr) -> Expr {
        self.close(vec![], result)
    }

    /// A block of the statements that `work` adds and of its result, for code that does not run
    /// exactly once.
    pub(super) fn nested(&mut self, work: impl FnOnce(&mut Self) -> Expr) -> Expr {
        let outer = std::mem::take(&mut self.statements);
        let result = work(self);
        self.close(outer, result)
    }

    fn close(&mut self, outer: Vec<Expr>, result: Expr) -> Expr {
        let mut statements = std::mem::replace(&mut self.statements, outer);
        if statements.is_empty() {
            return result;
        }
        let ty = result.ty.clone();
        statements.push(result);
        self.node(Node::Block(statements), ty)
    }

    pub(super) fn run(&mut self, statement: Expr) {
        self.statements.push(statement);
    }

    pub(super) fn node(&self, node: Node, ty: Ty) -> Expr {
        Expr::new(node, ty, self.at)
    }

    /// A new variable, as a pattern and as an expression. Its name begins with `$`, unlike those of
    /// the source.
    pub(super) fn fresh(&mut self, name: &str, ty: &Ty) -> (Pattern, Expr) {
        let variable = self.builder.variable(&format!("${name}"));
        (Pattern::Bind(variable.clone()), self.node(Node::Var(variable), ty.clone()))
    }

    /// Evaluates `value` now, and returns the variable that has it.
    pub(super) fn bind(&mut self, value: Expr) -> Expr {
        self.bind_as(&format!("v{}", self.statements.len()), value)
    }

    /// The same with a name for the variable.
    pub(super) fn bind_as(&mut self, name: &str, value: Expr) -> Expr {
        let (pattern, variable) = self.fresh(name, &value.ty);
        self.run(self.node(Node::Let(pattern, Box::new(value)), Ty::Unit));
        variable
    }

    /// `value` if it is a literal, a variable or a field of one; otherwise a variable that has it.
    pub(super) fn simple(&mut self, value: Expr) -> Expr {
        let is_literal = matches!(value.node, Node::Nat(_) | Node::Bool(_) | Node::Unit);
        if is_literal || is_plain(&value) { value } else { self.bind(value) }
    }

    /// A call of a primitive whose result type follows from its operands.
    pub(super) fn call(
        &mut self,
        op: impl Into<Builtin>,
        operands: impl IntoIterator<Item = Expr>,
    ) -> Expr {
        let (op, operands): (Builtin, Vec<Expr>) = (op.into(), operands.into_iter().collect());
        let ty = instance(&op.signature().result, &generics(op, &operands));
        self.call_as(op, operands, ty)
    }

    /// A call of a primitive with a result of type `ty`.
    pub(super) fn call_as(&mut self, op: impl Into<Builtin>, operands: Vec<Expr>, ty: Ty) -> Expr {
        let op = op.into();
        self.note_bounds(op, &operands, &ty);
        self.node(Node::Builtin(op, operands), ty)
    }

    /// Records the types that a call orders or calculates with.
    pub(super) fn note_bounds(&mut self, op: Builtin, operands: &[Expr], result: &Ty) {
        let mut generics = generics(op, operands);
        learn(&op.signature().result, result, &mut generics);
        for bound in op.signature().bounds {
            match bound {
                // Whether the order of a source matters depends on the rest of its chain.
                Bound::Ordered(_) if matches!(op, Builtin::Source(_)) => {}
                Bound::Ordered(ty) => self.builder.ordered.push(instance(ty, &generics)),
                Bound::Number(ty) => self.builder.numbers.push(instance(ty, &generics)),
                Bound::Lattice(_)
                | Bound::Storable(_)
                | Bound::Known(_)
                | Bound::Same(..)
                | Bound::Iterable(..)
                | Bound::Collects(..) => {}
            }
        }
    }

    pub(super) fn unit(&self) -> Expr {
        self.node(Node::Unit, Ty::Unit)
    }

    pub(super) fn number(&mut self, value: u64, ty: &Ty) -> Expr {
        self.builder.numbers.push(ty.clone());
        self.node(Node::Nat(value), ty.clone())
    }

    pub(super) fn usize(&mut self, value: u64) -> Expr {
        self.number(value, &Ty::Nat)
    }

    pub(super) fn op(&mut self, a: Expr, op: Op, b: Expr) -> Expr {
        let is_arithmetic = matches!(op, Op::Add | Op::Sub | Op::Mul | Op::Div | Op::Rem);
        let ty = if is_arithmetic { a.ty.clone() } else { Ty::Bool };
        self.builder.numbers.extend(is_arithmetic.then(|| ty.clone()));
        self.node(Node::Op(op, Box::new(a), Box::new(b)), ty)
    }

    /// `a op value`
    pub(super) fn op_number(&mut self, a: Expr, op: Op, value: u64) -> Expr {
        let b = self.number(value, &a.ty);
        self.op(a, op, b)
    }

    pub(super) fn not(&self, e: Expr) -> Expr {
        self.node(Node::Not(Box::new(e)), Ty::Bool)
    }

    pub(super) fn choice(&self, condition: Expr, then: Expr, otherwise: Expr) -> Expr {
        let ty = then.ty.clone();
        Expr::new(
            Node::If(Box::new(condition), Box::new(then), Box::new(otherwise)),
            ty,
            Pos::default(),
        )
    }

    pub(super) fn some(&self, value: Expr) -> Expr {
        let ty = Ty::Option(Box::new(value.ty.clone()));
        self.node(Node::Construct(Constructor::Some, vec![(member(0), value)], None), ty)
    }

    /// The `None` of an option of type `ty`.
    pub(super) fn none(&self, ty: &Ty) -> Expr {
        self.node(Node::Construct(Constructor::None, vec![], None), ty.clone())
    }

    /// `if condition { Some(value) } else { None }`
    pub(super) fn some_if(&self, condition: Expr, value: Expr) -> Expr {
        let some = self.some(value);
        let none = self.none(&some.ty);
        self.choice(condition, some, none)
    }

    /// `match option { Some(pattern) => then, None => otherwise }`
    pub(super) fn if_some(
        &self,
        option: Expr,
        pattern: Pattern,
        then: Expr,
        otherwise: Expr,
    ) -> Expr {
        let ty = then.ty.clone();
        let some = Arm {
            pat: Pattern::Construct(Constructor::Some, vec![(member(0), pattern)]),
            guard: None,
            body: then,
        };
        let none = Arm { pat: Pattern::Wild, guard: None, body: otherwise };
        Expr::new(Node::Match(Box::new(option), vec![some, none]), ty, Pos::default())
    }

    pub(super) fn tuple(&self, items: impl IntoIterator<Item = Expr>) -> Expr {
        let items: Vec<Expr> = items.into_iter().collect();
        let ty = Ty::Tuple(items.iter().map(|item| item.ty.clone()).collect());
        self.node(Node::Tuple(items), ty)
    }

    /// An item of a tuple.
    pub(super) fn item(&self, tuple: Expr, index: usize) -> Expr {
        let ty =
            if let Ty::Tuple(items) = &tuple.ty { items[index].clone() } else { tuple.ty.clone() };
        self.node(Node::Field(Box::new(tuple), member(index)), ty)
    }

    /// The `Set` or `Map` inside a `BTreeSet` or a `BTreeMap`; any other value itself.
    pub(super) fn contents(&self, e: Expr) -> Expr {
        match e.ty.as_btree().cloned() {
            Some(ty) => self.node(Node::Field(Box::new(e), member(0)), ty),
            None => e,
        }
    }

    /// The `BTreeSet` or `BTreeMap` with these contents.
    pub(super) fn btree(&self, contents: Expr) -> Expr {
        let ty = Ty::btree(contents.ty.clone());
        self.node(
            Node::Construct(Constructor::Struct(BTREE), vec![(member(0), contents)], None),
            ty,
        )
    }

    pub(super) fn lambda(&self, params: Vec<(Pattern, Ty)>, body: Expr) -> Expr {
        let ty = body.ty.clone();
        self.node(Node::Lambda(Lambda { params, body: Box::new(body) }), ty)
    }

    /// `|name| body`
    pub(super) fn closure(
        &mut self,
        name: &str,
        ty: &Ty,
        body: impl FnOnce(&mut Self, Expr) -> Expr,
    ) -> Expr {
        let (pattern, variable) = self.fresh(name, ty);
        let body = self.nested(|site| body(site, variable));
        self.lambda(vec![(pattern, ty.clone())], body)
    }
}

/// The parameters and the body of an operand that is a closure according to its row.
pub(super) fn parts(closure: &Expr) -> (Vec<(Pattern, Ty)>, Expr) {
    closure.closure().map_or_else(
        || (vec![], closure.clone()),
        |lambda| (lambda.params.clone(), (*lambda.body).clone()),
    )
}

/// Whether it is a variable or a chain of fields of one.
pub(super) fn is_plain(e: &Expr) -> bool {
    match &e.node {
        Node::Var(_) => true,
        Node::Field(of, _) => is_plain(of),
        _ => false,
    }
}

pub(super) fn member(index: usize) -> Member {
    Member { index, name: index.to_string() }
}

fn generics(op: Builtin, operands: &[Expr]) -> Generics {
    let (row, mut generics) = (op.signature(), Generics::default());
    let parameters =
        row.receiver.map(Parameter::Arg).into_iter().chain(row.parameters.iter().copied());
    for (parameter, operand) in parameters.zip(operands) {
        let (Parameter::Arg(declared)
        | Parameter::Array(declared)
        | Parameter::Closure(_, declared)) = parameter;
        learn(&declared, &operand.ty, &mut generics);
    }
    generics
}

/// Extends `generics` so that `declared` becomes `ty`.
fn learn(declared: &Type, ty: &Ty, generics: &mut Generics) {
    match (declared, ty) {
        (Type::A, _) => drop(generics[0].get_or_insert_with(|| ty.clone())),
        (Type::B, _) => drop(generics[1].get_or_insert_with(|| ty.clone())),
        (Type::C, _) => drop(generics[2].get_or_insert_with(|| ty.clone())),
        (Type::Ref(inner), _) => learn(inner, ty, generics),
        (Type::Opt(declared), Ty::Option(inner))
        | (Type::Set(declared), Ty::Set(inner))
        | (Type::Mailbox(declared), Ty::Mailbox(inner))
        | (Type::Seq(declared) | Type::Iter(declared), Ty::Map(_, inner)) => {
            learn(declared, inner, generics)
        }
        (Type::Map(first, second), Ty::Map(key, value)) => {
            learn(first, key, generics);
            learn(second, value, generics);
        }
        _ => {}
    }
}

/// The type that `declared` stands for. Expansions call no operation that returns a state, the
/// parameters or a request.
fn instance(declared: &Type, generics: &Generics) -> Ty {
    let known = |k: usize| generics[k].clone().unwrap_or(Ty::Unit);
    crate::sorts::instance(declared, &[known(0), known(1), known(2)], &|_| Ty::Unit)
}
