//! Random expressions of a given type.
//!
//! Two rules keep the borrow checker satisfied. A variable is copied or cloned and never moved. A
//! value that borrows is consumed in the statement that creates it: it is never the value of a
//! block, a branch or a closure.

use super::scope::{Place, Scope};
use super::{Generator, Profile};
use crate::tree::Part::{Declare, Operand};
use crate::tree::{Binding, Integer, Node, Part, Role, Ty, code, separated};
use Inference::{Expected, Open};

/// What rustc knows about the type of an expression from its context.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Inference {
    /// The context determines the type, so `1` and `None` are enough.
    Expected,
    /// The expression has to determine its type, as the receiver of a method must.
    Open,
}

impl Generator {
    pub(super) fn tight(&mut self, ty: &Ty, parts: Vec<Part>) -> Node {
        self.source.node(Role::Value, ty.clone(), true, parts)
    }

    pub(super) fn loose(&mut self, ty: &Ty, parts: Vec<Part>) -> Node {
        self.source.node(Role::Value, ty.clone(), false, parts)
    }

    /// An expression of type `ty` with at most `depth` levels of operations.
    pub(super) fn value(
        &mut self,
        scope: &Scope,
        ty: &Ty,
        inference: Inference,
        depth: usize,
    ) -> Node {
        if let Ty::Ref(referent) = ty {
            return self.reference(scope, referent, inference, depth);
        }
        if let Some(call) = self.wanted_call(scope, ty, inference, depth) {
            return call;
        }
        let Some(less) = depth.checked_sub(1) else { return self.leaf(scope, ty, inference) };
        let composed = match (self.dice.below(100), ty) {
            (0..45, _) => self.call(scope, ty, inference, less),
            _ if ty.borrows() || matches!(ty, Ty::Mailbox(_)) => {
                self.call(scope, ty, inference, less)
            }
            (45..50, _) | (64.., Ty::Progress) => {
                Some(self.conditional(scope, ty, inference, less))
            }
            (50..55, _) => Some(self.matching(scope, ty, inference, less)),
            (55..60, _) => Some(self.block(scope, ty, inference, less)),
            (60..64, _) => self.helper_call(scope, ty, less),
            (64.., Ty::Bool) => Some(self.logical(scope, less)),
            (64..90, Ty::Integer(_)) if self.chance(100, 40) => {
                Some(self.arithmetic(scope, ty, inference, less))
            }
            (64..85, _) => Some(self.constructor(scope, ty, inference, less)),
            _ => None,
        };
        composed.unwrap_or_else(|| self.leaf(scope, ty, inference))
    }

    /// A variable or a field where there is one, else the simplest constructor.
    fn leaf(&mut self, scope: &Scope, ty: &Ty, inference: Inference) -> Node {
        let named = if *ty == Ty::Pid || self.dice.percent(85) {
            self.place(scope, ty, inference, 0)
        } else {
            None
        };
        if let Some(place) = named {
            return self.read(place);
        }
        let has_literals = !matches!(ty, Ty::Pid | Ty::Mailbox(_) | Ty::Outbox(_));
        let query = if !has_literals || self.dice.percent(60) {
            self.query(scope, ty, inference)
        } else {
            None
        };
        query.unwrap_or_else(|| self.constructor(scope, ty, inference, 0))
    }

    /// A place of this type: a variable, a field, or a field of a state or of the parameters that
    /// an operation returns.
    fn place(
        &mut self,
        scope: &Scope,
        ty: &Ty,
        inference: Inference,
        depth: usize,
    ) -> Option<Place> {
        let mut places = self.places(scope);
        places.retain(|place| {
            place.ty == *ty && (inference == Expected || place.binding != Binding::Inferred)
        });
        if places.is_empty() || self.dice.percent(30) {
            let fields = |owner: &Ty| {
                owner
                    .fields()
                    .into_iter()
                    .filter(|(_, of)| *of == ty)
                    .map(|(name, _)| (owner.clone(), name))
                    .collect::<Vec<_>>()
            };
            let system = self
                .variable_of(scope, |ty| *ty == Ty::System)
                .filter(|_| self.variable_of(scope, |ty| *ty == Ty::Pid).is_some());
            let mut owners = fields(&self.parameters);
            // A process id in a state would need another process id as the index, without end.
            if system.is_some() && (*ty != Ty::Pid || !places.is_empty()) {
                owners.extend(fields(&self.state));
            }
            if !owners.is_empty() {
                let (owner, field) = self.dice.one_of(&owners).clone();
                let base = match owner == self.state && self.dice.percent(80) {
                    true => self.indexed_state(scope, depth),
                    false => {
                        self.accessor(scope, &owner.reference()).map(|call| code![Operand(call)])
                    }
                };
                if let Some(base) = base {
                    return Some(Place {
                        path: code![base, ".", field],
                        ty: ty.clone(),
                        references: 0,
                        binding: Binding::Immutable,
                    });
                }
            }
        }
        // The newest variables are the most interesting ones: they are the parameters of the
        // closure.
        let skipped = if self.dice.percent(50) { places.len().saturating_sub(2) } else { 0 };
        (!places.is_empty()).then(|| self.dice.one_of(&places[skipped..]).clone())
    }

    /// `s[i]`
    fn indexed_state(&mut self, scope: &Scope, depth: usize) -> Option<Vec<Part>> {
        let systems: Vec<Place> =
            self.places(scope).into_iter().filter(|place| place.ty == Ty::System).collect();
        let system = (!systems.is_empty()).then(|| self.dice.one_of(&systems).path.clone())?;
        Some(code![system, "[", self.value(scope, &Ty::Pid, Expected, depth.min(1)), "]"])
    }

    /// Copies or clones the value in a place.
    pub(super) fn read(&mut self, Place { path, ty, references, .. }: Place) -> Node {
        match (ty.is_copy(), references) {
            (true, 0) => self.tight(&ty, path),
            (true, _) => self.loose(&ty, code!["*".repeat(references), path]),
            (false, 0 | 1) => self.tight(&ty, code![path, ".clone()"]),
            (false, _) => self.tight(&ty, code!["(", "*".repeat(references), path, ").clone()"]),
        }
    }

    /// An expression of type `&referent`.
    fn reference(
        &mut self,
        scope: &Scope,
        referent: &Ty,
        inference: Inference,
        depth: usize,
    ) -> Node {
        let ty = referent.clone().reference();
        let receiver = self.receiver(scope, referent, inference, depth);
        if receiver.ty == ty { receiver } else { self.loose(&ty, code!["&", Operand(receiver)]) }
    }

    /// The receiver of a method that takes `&self`: a place, a reference or a temporary value.
    pub(super) fn receiver(
        &mut self,
        scope: &Scope,
        ty: &Ty,
        inference: Inference,
        depth: usize,
    ) -> Node {
        let reference = ty.clone().reference();
        let by_call = self.wanted_call(scope, &reference, inference, depth).or_else(|| match self
            .dice
            .below(100)
        {
            0..45 => self.accessor(scope, &reference),
            45..50 if depth > 0 => self.call(scope, &reference, inference, depth - 1),
            _ => None,
        });
        if let Some(call) = by_call {
            return call;
        }
        let must_be_named = matches!(ty, Ty::Context(..) | Ty::System | Ty::HeardOf);
        let prefers_name =
            must_be_named || depth == 0 || self.dice.percent(if ty.is_data() { 50 } else { 85 });
        match prefers_name.then(|| self.place(scope, ty, inference, depth)).flatten() {
            Some(Place { path, references: 0, .. }) => {
                self.source.node(Role::Place, ty.clone(), true, path)
            }
            Some(Place { path, references: 1, binding, .. }) if binding != Binding::Mutable => {
                self.tight(&reference, path)
            }
            Some(Place { path, references, .. }) => self.source.node(
                Role::Place,
                ty.clone(),
                false,
                code!["*".repeat(references), path],
            ),
            None if matches!(ty, Ty::Mailbox(_)) => {
                self.call(scope, ty, Open, 0).expect("`can_produce` found a mailbox to map")
            }
            None => self.value(scope, ty, inference, depth),
        }
    }

    /// A literal, or a value built from its components.
    fn constructor(&mut self, scope: &Scope, ty: &Ty, inference: Inference, depth: usize) -> Node {
        let parts = match ty {
            Ty::Unit => code!["()"],
            Ty::Bool => code![*self.dice.one_of(&["true", "false"])],
            Ty::Integer(integer) => {
                let suffix =
                    if inference == Open || self.dice.percent(15) { integer.name } else { "" };
                code![format!("{}{suffix}", self.number(*integer))]
            }
            Ty::Pid if self.can_name_process(scope) => {
                return self
                    .query(scope, ty, inference)
                    .unwrap_or_else(|| self.leaf(scope, ty, inference));
            }
            Ty::Pid => code!["Phase::new(0).rotate(1)"],
            Ty::Phase => code![format!("Phase::new({})", self.dice.below(3))],
            Ty::Option(inner)
                if inner.borrows() || (self.dice.percent(70) && self.can_produce(scope, inner)) =>
            {
                code!["Some(", self.value(scope, inner, inference, depth), ")"]
            }
            Ty::Option(_) | Ty::Set(_) | Ty::Map(..) | Ty::Outbox(_) => {
                return self.empty(ty, inference);
            }
            Ty::Tuple(elements) => {
                let elements: Vec<Node> = elements
                    .iter()
                    .map(|element| self.value(scope, element, inference, depth))
                    .collect();
                code!["(", separated(elements, ", "), ")"]
            }
            Ty::Data(data) => {
                let variant = self.dice.one_of(&data.variants);
                let fields = variant
                    .fields
                    .iter()
                    .map(|(_, ty)| code![self.value(scope, ty, Expected, depth)])
                    .collect();
                return self.loose(ty, super::variant_syntax(data, variant, fields));
            }
            Ty::Progress if self.chance(25, 10) => {
                code!["Progress::Sync(", self.value(scope, &Ty::USIZE, Expected, depth), ")"]
            }
            Ty::Progress => code![
                "Progress::",
                *self.dice.one_of(&["GoAhead", "GoAhead", "Deadline", "Deadline", "Block"])
            ],
            Ty::Ref(_) | Ty::Context(..) | Ty::System | Ty::HeardOf | Ty::Mailbox(_) => {
                unreachable!("a {ty:?} is only ever borrowed")
            }
        };
        self.tight(ty, parts)
    }

    /// `None`, an empty collection or an empty outbox.
    fn empty(&mut self, ty: &Ty, inference: Inference) -> Node {
        let (head, tail) = match ty {
            Ty::Option(_) => ("None", ""),
            Ty::Set(_) => ("Set", "::new()"),
            Ty::Map(..) => ("Map", "::new()"),
            _ => ("silent", "()"),
        };
        if inference == Open && self.dice.percent(10) {
            return self.tight(ty, code![head, "::<", separated(ty.components(), ", "), ">", tail]);
        }
        let node = self.tight(ty, code![head, tail]);
        if inference == Open { self.annotated(node) } else { node }
    }

    /// `{ let v: T = node; v }`
    pub(super) fn annotated(&mut self, node: Node) -> Node {
        let ty = node.ty.clone();
        let variable = self.bind_local(&mut Scope::default(), ty.clone(), Binding::Immutable, None);
        // This is the only move of a variable. It is no node, so no rewrite treats it as a copy.
        self.loose(
            &ty,
            code!["{ let ", Declare(variable), ": ", &ty, " = ", node, "; ", variable, " }"],
        )
    }

    pub(super) fn number(&mut self, integer: Integer) -> u64 {
        match self.chance(12, 1) {
            true => *self.dice.one_of(&[integer.max, integer.max - 1, integer.max / 2 + 1, 100]),
            false => self.dice.below(4) as u64,
        }
    }

    /// Two operands of one type. At most one of them has to determine that type.
    fn operands(
        &mut self,
        scope: &Scope,
        ty: &Ty,
        inference: Inference,
        depth: usize,
    ) -> [Part; 2] {
        let order =
            if self.dice.percent(80) { [inference, Expected] } else { [Expected, inference] };
        order.map(|inference| Operand(self.value(scope, ty, inference, depth)))
    }

    fn arithmetic(&mut self, scope: &Scope, ty: &Ty, inference: Inference, depth: usize) -> Node {
        let operator = self.arithmetic_operator();
        let [left, right] = self.operands(scope, ty, inference, depth);
        self.loose(ty, code![left, " ", operator, " ", right])
    }

    pub(super) fn arithmetic_operator(&mut self) -> &'static str {
        let operators: &[&str] = if self.chance(100, 15) {
            &["+", "+", "-", "-", "*", "/", "%"]
        } else {
            &["+", "+", "*"]
        };
        operators[self.dice.below(operators.len())]
    }

    fn logical(&mut self, scope: &Scope, depth: usize) -> Node {
        let parts = match self.dice.below(10) {
            0 => code!["!", Operand(self.value(scope, &Ty::Bool, Expected, depth))],
            1..=3 => {
                let [left, right] = self.operands(scope, &Ty::Bool, Expected, depth);
                code![left, *self.dice.one_of(&[" && ", " || "]), right]
            }
            _ => {
                let ty = if self.dice.percent(30) { Ty::USIZE } else { self.local_type(scope) };
                let inference = if ty == Ty::Integer(Integer::DEFAULT) { Expected } else { Open };
                let [left, right] = self.operands(scope, &ty, inference, depth);
                let is_ordered = !ty.any(&|ty| *ty == Ty::Pid) || self.chance(100, 10);
                code![
                    left,
                    *self.dice.one_of(
                        &[" == ", " != ", " < ", " <= ", " > ", " >= "]
                            [..if is_ordered { 6 } else { 2 }]
                    ),
                    right
                ]
            }
        };
        self.loose(&Ty::Bool, parts)
    }

    /// A data type for an intermediate value, often one that a variable has.
    pub(super) fn local_type(&mut self, scope: &Scope) -> Ty {
        let mut named: Vec<Ty> = self.places(scope).into_iter().map(|place| place.ty).collect();
        named.retain(|ty| {
            ty.is_data() && *ty != self.state && *ty != self.parameters && *ty != Ty::Unit
        });
        let ty = match self.dice.below(100) {
            0..40 if !named.is_empty() => self.dice.one_of(&named).clone(),
            40..48 => self.integer_type(),
            48..54 => Ty::Integer(Integer::DEFAULT),
            54 if self.chance(10, 0) => Ty::Integer(*self.dice.one_of(&Integer::UNSTORABLE)),
            _ => self.data_type(),
        };
        if self.can_produce(scope, &ty) { ty } else { Ty::Bool }
    }

    /// Whether the scope gives access to a process id without numbering the processes.
    fn can_name_process(&self, scope: &Scope) -> bool {
        self.variable_of(scope, |ty| {
            matches!(ty, Ty::Pid | Ty::Context(..) | Ty::System | Ty::HeardOf)
        })
        .is_some()
    }

    /// Whether `value` can produce this type here.
    pub(super) fn can_produce(&self, scope: &Scope, ty: &Ty) -> bool {
        match ty {
            Ty::Context(..) | Ty::System | Ty::HeardOf => {
                self.variable_of(scope, |found| found == ty).is_some()
            }
            Ty::Mailbox(_) => {
                self.variable_of(scope, |found| matches!(found, Ty::Mailbox(_))).is_some()
            }
            Ty::Pid => self.profile == Profile::Broad || self.can_name_process(scope),
            Ty::Ref(inner) => self.can_produce(scope, inner),
            _ => *ty != self.state,
        }
    }

    fn conditional(&mut self, scope: &Scope, ty: &Ty, inference: Inference, depth: usize) -> Node {
        let (condition, inner) = self.condition(scope, scope, depth);
        let (then, otherwise) =
            (self.value(&inner, ty, inference, depth), self.value(scope, ty, Expected, depth));
        self.loose(ty, code!["if ", condition, " { ", then, " } else { ", otherwise, " }"])
    }

    fn matching(&mut self, scope: &Scope, ty: &Ty, inference: Inference, depth: usize) -> Node {
        let (scrutinee, arms) = self.arms(scope, scope, depth);
        let arm = |(k, (head, inner)): (usize, (Vec<Part>, Scope))| {
            code![
                head,
                " => ",
                self.value(&inner, ty, if k == 0 { inference } else { Expected }, depth)
            ]
        };
        let arms: Vec<Vec<Part>> = arms.into_iter().enumerate().map(arm).collect();
        self.loose(ty, code!["match ", Operand(scrutinee), " { ", separated(arms, ", "), " }"])
    }

    fn block(&mut self, scope: &Scope, ty: &Ty, inference: Inference, depth: usize) -> Node {
        let mut inner = scope.clone();
        if let Ty::Integer(integer) = ty
            && self.dice.percent(40)
        {
            // The variable gets its type from its later use.
            let (number, operator) = (self.number(*integer), self.arithmetic_operator());
            let variable = self.bind_local(&mut inner, ty.clone(), Binding::Inferred, None);
            let other = Operand(self.value(&inner, ty, inference, depth));
            return self.loose(
                ty,
                code![
                    "{ let ",
                    Declare(variable),
                    format!(" = {number}; "),
                    variable,
                    " ",
                    operator,
                    " ",
                    other,
                    " }"
                ],
            );
        }
        let binding = self.let_statement(&mut inner, depth);
        let result = self.value(&inner, ty, inference, depth);
        self.loose(ty, code!["{ ", binding, " ", result, " }"])
    }

    fn helper_call(&mut self, scope: &Scope, ty: &Ty, depth: usize) -> Option<Node> {
        let helper = self.helpers.iter().find(|helper| helper.result == *ty)?.clone();
        let arguments: Vec<Node> =
            helper.parameters.iter().map(|ty| self.value(scope, ty, Expected, depth)).collect();
        Some(self.tight(ty, code![helper.name, "(", separated(arguments, ", "), ")"]))
    }
}
