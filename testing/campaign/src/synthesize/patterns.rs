//! Random patterns, and the constructs that use them: `let`, conditions with `let`, and the arms of
//! a `match`.

use super::expression::Inference::{Expected, Open};
use super::scope::Scope;
use super::{Generator, variant_syntax};
use crate::tree::Part::{Declare, Operand};
use crate::tree::{Binding, DataType, Integer, Node, Part, Symbol, Ty, Variant, code, separated};

/// Where a pattern stands.
#[derive(Clone, Copy)]
struct Position {
    /// The newest symbol before the pattern: a pattern cannot bind a name twice.
    start: Option<Symbol>,
    /// Rust's default binding mode: below a matched reference, variables are references.
    by_reference: bool,
    refutable: bool,
    binds: bool,
}

impl Generator {
    /// A pattern that matches every value of `ty`. Its variables enter `scope`.
    pub(super) fn irrefutable(
        &mut self,
        scope: &mut Scope,
        ty: &Ty,
        start: Option<Symbol>,
    ) -> Vec<Part> {
        self.pattern(
            scope,
            ty,
            Position { start, by_reference: false, refutable: false, binds: true },
            1,
        )
    }

    fn refutable(&mut self, scope: &mut Scope, ty: &Ty) -> Vec<Part> {
        let position = Position {
            start: self.source.all_symbols().last(),
            by_reference: false,
            refutable: true,
            binds: true,
        };
        self.destructured(scope, ty, position, 2)
            .unwrap_or_else(|| self.binder(scope, ty, position))
    }

    fn pattern(
        &mut self,
        scope: &mut Scope,
        ty: &Ty,
        position: Position,
        depth: usize,
    ) -> Vec<Part> {
        let destructured = if depth > 0 && self.dice.percent(50) {
            self.destructured(scope, ty, position, depth)
        } else {
            None
        };
        destructured.unwrap_or_else(|| self.binder(scope, ty, position))
    }

    fn binder(&mut self, scope: &mut Scope, ty: &Ty, position: Position) -> Vec<Part> {
        if !position.binds || self.dice.percent(8) {
            return code!["_"];
        }
        code![Declare(self.bind_part(scope, ty, position))]
    }

    fn bind_part(&mut self, scope: &mut Scope, ty: &Ty, position: Position) -> Symbol {
        let ty = if position.by_reference { ty.clone().reference() } else { ty.clone() };
        self.bind_local(scope, ty, Binding::Immutable, position.start)
    }

    /// A pattern that looks inside the value, if the type has one for this position.
    fn destructured(
        &mut self,
        scope: &mut Scope,
        ty: &Ty,
        position: Position,
        depth: usize,
    ) -> Option<Vec<Part>> {
        let (less, without_variables) =
            (depth.saturating_sub(1), Position { binds: false, ..position });
        if position.refutable && position.binds && self.dice.percent(15) {
            let alternatives =
                [(); 2].map(|()| self.destructured(scope, ty, without_variables, depth));
            let alternatives = code![
                "(",
                separated(alternatives.into_iter().collect::<Option<Vec<_>>>()?, " | "),
                ")"
            ];
            let name = if self.dice.percent(50) {
                code![Declare(self.bind_part(scope, ty, position)), " @ "]
            } else {
                vec![]
            };
            return Some(code![name, alternatives]);
        }
        Some(match ty {
            Ty::Ref(referent)
                if referent.is_copy() && !position.by_reference && self.dice.percent(40) =>
            {
                code!["&", self.binder(scope, referent, position)]
            }
            Ty::Ref(referent) => self.destructured(
                scope,
                referent,
                Position { by_reference: true, ..position },
                depth,
            )?,
            // With a guard, Rust tries each alternative in turn.
            Ty::Tuple(pair)
                if pair[0] == pair[1]
                    && position.refutable
                    && position.binds
                    && self.dice.percent(40) =>
            {
                let variable = Declare(self.bind_part(scope, &pair[0], position));
                let [first, second] =
                    [(); 2].map(|()| self.pattern(scope, &pair[0], without_variables, 1));
                code!["((", variable.clone(), ", ", first, ") | (", second, ", ", variable, "))"]
            }
            Ty::Tuple(elements) => {
                let elements: Vec<Vec<Part>> = elements
                    .iter()
                    .map(|element| self.pattern(scope, element, position, less))
                    .collect();
                code!["(", separated(elements, ", "), ")"]
            }
            Ty::Data(data)
                if *ty != self.state && (position.refutable || data.variants.len() == 1) =>
            {
                let variant = self.dice.one_of(&data.variants);
                self.variant_pattern(scope, data, variant, position, less)
            }
            _ if !position.refutable => return None,
            Ty::Bool => code![*self.dice.one_of(&["true", "false"])],
            Ty::Integer(integer) => code![
                self.number(*integer).to_string(),
                if self.dice.percent(15) { integer.name } else { "" }
            ],
            Ty::Option(_) if self.dice.percent(15) => code!["None"],
            Ty::Option(inner) => code!["Some(", self.pattern(scope, inner, position, less), ")"],
            _ => return None,
        })
    }

    fn variant_pattern(
        &mut self,
        scope: &mut Scope,
        data: &DataType,
        variant: &Variant,
        position: Position,
        depth: usize,
    ) -> Vec<Part> {
        let fields =
            variant.fields.iter().map(|(_, ty)| self.pattern(scope, ty, position, depth)).collect();
        variant_syntax(data, variant, fields)
    }

    /// `let pattern = value;`, with or without a type.
    pub(super) fn let_statement(&mut self, scope: &mut Scope, depth: usize) -> Vec<Part> {
        let ty = self.local_type(scope);
        if ty == Ty::Integer(Integer::DEFAULT) && self.dice.percent(70) {
            let value = self.value(scope, &ty, Expected, depth);
            return code![
                "let ",
                Declare(self.bind_local(scope, ty, Binding::Inferred, None)),
                " = ",
                value,
                ";"
            ];
        }
        let (annotation, inference) =
            if self.dice.percent(50) { (code![": ", &ty], Expected) } else { (vec![], Open) };
        let value = self.value(scope, &ty, inference, depth);
        let start = self.source.all_symbols().last();
        code!["let ", self.irrefutable(scope, &ty, start), annotation, " = ", value, ";"]
    }

    /// A value to match. It borrows only from the variables of `lenders`.
    fn scrutinee(&mut self, scope: &Scope, lenders: &Scope, depth: usize) -> Node {
        let message = self.places(lenders).into_iter().find_map(|place| {
            if let Ty::Mailbox(message) = place.ty { Some(*message) } else { None }
        });
        let ty = self.local_type(scope);
        match (self.dice.below(10), message) {
            (0..4, Some(message)) => {
                self.value(lenders, &message.reference().option(), Open, depth.max(1))
            }
            (4, _) => self.value(lenders, &ty.reference(), Open, depth),
            (5 | 6, _) => {
                let other = if self.dice.percent(50) { ty.clone() } else { self.local_type(scope) };
                self.value(scope, &Ty::Tuple(vec![ty, other]), Open, 0)
            }
            (7, _) => self.value(scope, &ty.option(), Open, depth),
            _ => self.value(scope, &ty, Open, depth),
        }
    }

    /// The condition of an `if`, and the scope of its first branch.
    pub(super) fn condition(
        &mut self,
        scope: &Scope,
        lenders: &Scope,
        depth: usize,
    ) -> (Vec<Part>, Scope) {
        let (mut inner, mut conjuncts) = (scope.clone(), vec![]);
        let has_pattern = self.dice.percent(40);
        if !has_pattern || self.dice.percent(25) {
            conjuncts.push(code![Operand(self.value(scope, &Ty::Bool, Expected, depth))]);
        }
        if has_pattern {
            let scrutinee = self.scrutinee(scope, lenders, depth);
            conjuncts.push(code![
                "let ",
                self.refutable(&mut inner, &scrutinee.ty),
                " = ",
                Operand(scrutinee)
            ]);
            if self.dice.percent(30) {
                conjuncts.push(code![Operand(self.value(&inner, &Ty::Bool, Expected, depth))]);
            }
        }
        (separated(conjuncts, " && "), inner)
    }

    /// A scrutinee, and for each arm of an exhaustive `match` its pattern and guard and the scope
    /// of its body.
    pub(super) fn arms(
        &mut self,
        scope: &Scope,
        lenders: &Scope,
        depth: usize,
    ) -> (Node, Vec<(Vec<Part>, Scope)>) {
        let scrutinee = self.scrutinee(scope, lenders, depth);
        let mut arms = vec![];
        for _ in 0..1 + usize::from(self.dice.percent(25)) {
            let mut inner = scope.clone();
            let pattern = self.refutable(&mut inner, &scrutinee.ty);
            let guard = if self.dice.percent(45) {
                code![" if ", self.value(&inner, &Ty::Bool, Expected, depth.min(1))]
            } else {
                vec![]
            };
            arms.push((code![pattern, guard], inner));
        }
        let (mut inner, start) = (scope.clone(), self.source.all_symbols().last());
        match &scrutinee.ty {
            Ty::Option(content) if self.dice.percent(50) => {
                arms.push((
                    code!["Some(", self.irrefutable(&mut inner, content, start), ")"],
                    inner,
                ));
                arms.push((code!["None"], scope.clone()));
            }
            Ty::Data(data) if self.dice.percent(50) => {
                let position =
                    Position { start, by_reference: false, refutable: false, binds: true };
                for variant in &data.variants {
                    let mut inner = scope.clone();
                    arms.push((
                        self.variant_pattern(&mut inner, data, variant, position, 0),
                        inner,
                    ));
                }
            }
            ty => arms.push((self.irrefutable(&mut inner, ty, start), inner)),
        }
        (scrutinee, arms)
    }
}
