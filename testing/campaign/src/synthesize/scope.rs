//! The variables that an expression can name, and the places that they give access to.

use super::Generator;
use crate::tree::{Binding, Kind, Part, Symbol, Ty, code};

/// The variables that are not shadowed, oldest first.
#[derive(Clone, Default)]
pub(crate) struct Scope {
    pub variables: Vec<Symbol>,
}

/// A variable or a chain of fields.
#[derive(Clone)]
pub(crate) struct Place {
    pub path: Vec<Part>,
    /// The type behind the references.
    pub ty: Ty,
    /// How many references `path` is away from `ty`.
    pub references: usize,
    /// The binding of the variable that the path starts with.
    pub binding: Binding,
}

impl Generator {
    /// Declares a variable, which shadows others of its name.
    pub(super) fn bind(
        &mut self,
        scope: &mut Scope,
        name: &str,
        ty: Ty,
        binding: Binding,
    ) -> Symbol {
        scope.variables.retain(|variable| self.source[*variable].name != name);
        let symbol = self.source.declare(name, Kind::Variable(ty, binding));
        scope.variables.push(symbol);
        symbol
    }

    /// Declares a local variable. It sometimes shadows an immutable variable that is older than
    /// `pattern_start`.
    pub(super) fn bind_local(
        &mut self,
        scope: &mut Scope,
        ty: Ty,
        binding: Binding,
        pattern_start: Option<Symbol>,
    ) -> Symbol {
        let is_shadowable = |variable: &Symbol| {
            pattern_start.is_none_or(|start| *variable <= start)
                && matches!(self.source.variable(*variable), Some((_, Binding::Immutable)))
        };
        let shadowable: Vec<Symbol> =
            scope.variables.iter().copied().filter(is_shadowable).collect();
        let name = match !shadowable.is_empty() && self.dice.percent(12) {
            true => self.source[*self.dice.one_of(&shadowable)].name.clone(),
            false => format!("v{}", self.source.symbols.len()),
        };
        self.bind(scope, &name, ty, binding)
    }

    /// The newest variable that is or refers to a value of this type.
    pub(super) fn variable_of(&self, scope: &Scope, test: impl Fn(&Ty) -> bool) -> Option<Symbol> {
        scope.variables.iter().rev().copied().find(|variable| {
            self.source.variable(*variable).is_some_and(|(ty, _)| test(ty.referent()))
        })
    }

    /// All variables with their fields.
    pub(super) fn places(&self, scope: &Scope) -> Vec<Place> {
        let mut places = vec![];
        for &variable in &scope.variables {
            if let Some((ty, binding)) = self.source.variable(variable) {
                add_places(code![variable], ty, binding, &mut places);
            }
        }
        places
    }
}

fn add_places(path: Vec<Part>, ty: &Ty, binding: Binding, places: &mut Vec<Place>) {
    let references = std::iter::successors(Some(ty), |ty| {
        if let Ty::Ref(inner) = ty { Some(&**inner) } else { None }
    })
    .count()
        - 1;
    let ty = ty.referent();
    for (field, ty) in ty.fields() {
        add_places(code![path.clone(), ".", field], ty, binding, places);
    }
    if let Ty::Tuple(elements) = ty {
        for (k, element) in elements.iter().enumerate() {
            add_places(code![path.clone(), format!(".{k}")], element, binding, places);
        }
    }
    places.push(Place { path, ty: ty.clone(), references, binding });
}
