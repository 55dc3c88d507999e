//! The random statements of `update`.

use super::expression::Inference::Expected;
use super::scope::{Place, Scope};
use super::{Generator, Profile};
use crate::tree::Part::{Declare, Operand};
use crate::tree::{Binding, Node, Part, Role, Symbol, Ty, code};

impl Generator {
    /// The content of a block, with at most `nesting` levels of blocks inside.
    pub(super) fn statements(&mut self, scope: &Scope, nesting: usize) -> Node {
        let (mut scope, mut parts) = (scope.clone(), vec![]);
        if self.chance(20, 10) {
            parts.extend(code![self.let_statement(&mut scope, 1), "\n"]);
        }
        if self.chance(10, 4) {
            let ty = self.local_type(&scope);
            let value = self.value(&scope, &ty, Expected, 1);
            let variable = self.bind_local(&mut scope, ty.clone(), Binding::Mutable, None);
            let change = self.assignment(
                &scope,
                Place {
                    path: code![variable],
                    ty: ty.clone(),
                    references: 0,
                    binding: Binding::Mutable,
                },
            );
            parts.extend(code![
                "let mut ",
                Declare(variable),
                ": ",
                &ty,
                " = ",
                value,
                ";\n",
                change
            ]);
        }
        let count = if nesting == 2 && self.profile == Profile::Broad { 2 } else { 1 };
        for _ in 0..count {
            parts.extend(code![self.statement(&scope, nesting)]);
        }
        self.source.node(Role::Statement, Ty::Unit, false, parts)
    }

    fn statement(&mut self, scope: &Scope, nesting: usize) -> Node {
        // A pattern must not borrow from a variable that its branch may change.
        let mut lenders = scope.clone();
        lenders.variables.retain(|variable| {
            !matches!(self.source.variable(*variable), Some((_, Binding::Mutable)))
        });
        let parts = match self.dice.below(100) {
            k if k < 15 * nesting => {
                let (condition, inner) = self.condition(scope, &lenders, nesting);
                let then = self.statements(&inner, nesting - 1);
                let otherwise = if self.dice.percent(30) {
                    code!["} else {\n", self.statements(scope, 0)]
                } else {
                    vec![]
                };
                code!["if ", condition, " {\n", then, otherwise, "}\n"]
            }
            k if k < 19 * nesting => {
                let (scrutinee, arms) = self.arms(scope, &lenders, 1);
                let arms: Vec<Part> = arms
                    .into_iter()
                    .flat_map(|(head, inner)| {
                        code![head, " => {\n", self.statements(&inner, 0), "}\n"]
                    })
                    .collect();
                code!["match ", Operand(scrutinee), " {\n", arms, "}\n"]
            }
            _ => {
                let mut places = self.places(scope);
                places.retain(|place| place.binding == Binding::Mutable && place.ty != self.state);
                // The last field of a checkable state belongs to `observation`.
                let flag = self
                    .state
                    .fields()
                    .last()
                    .map(|(name, _)| *name)
                    .filter(|_| self.profile == Profile::Checkable);
                places.retain(|place| !matches!(place.path.last(), Some(Part::Use(field)) if Some(*field) == flag));
                let place = self.dice.one_of(&places).clone();
                self.assignment(scope, place)
            }
        };
        self.source.node(Role::Statement, Ty::Unit, false, parts)
    }

    fn assignment(&mut self, scope: &Scope, place: Place) -> Vec<Part> {
        if self.dice.percent(50)
            && let Some(call) = self.mutation(scope, &place, 1)
        {
            return code![call, ";\n"];
        }
        let operator = if matches!(place.ty, Ty::Integer(_)) && self.chance(20, 3) {
            self.arithmetic_operator()
        } else {
            ""
        };
        let depth = 1 + usize::from(self.chance(80, 50));
        code![place.path, " ", operator, "= ", self.value(scope, &place.ty, Expected, depth), ";\n"]
    }

    /// Sets `flag` of the state `p` when the process misses a message, under a random further
    /// condition.
    pub(super) fn observation(&mut self, scope: &Scope, p: Symbol, flag: Symbol) -> Node {
        let mailbox = self
            .variable_of(scope, |ty| matches!(ty, Ty::Mailbox(_)))
            .expect("`update` has a mailbox");
        let ctx = self
            .variable_of(scope, |ty| matches!(ty, Ty::Context(..)))
            .expect("`update` has a context");
        let missed = match self.dice.below(4) {
            0 => code![mailbox, ".is_empty()"],
            1 => code!["!", mailbox, ".senders().contains(&", ctx, ".id())"],
            _ => code![mailbox, ".len() < ", ctx, ".n()"],
        };
        let mut condition = self.loose(&Ty::Bool, missed);
        if self.dice.percent(50) {
            let further = self.value(scope, &Ty::Bool, Expected, 1);
            condition = self.loose(&Ty::Bool, code![Operand(condition), " && ", Operand(further)]);
        }
        self.source.node(
            Role::Statement,
            Ty::Unit,
            false,
            code!["if ", Operand(condition), " {\n", p, ".", flag, " = true;\n}\n"],
        )
    }
}
