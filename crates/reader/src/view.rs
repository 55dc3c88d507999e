//! An `impl` of an algorithm seen from inside: what the names of types mean there.
//!
//! Worked example: inside `impl<W: Value> Round<X<W>> for R` the state `X<W>` has a field of sort
//! `W`; when the algorithm is made of the texts, `W` is the first type argument of the algorithm,
//! such as `u64`.

use crate::helpers;
use crate::items::Content;
use crate::names::{self, item_of, last, path_of};
use crate::objects::Object;
use crate::types::{Scope, arguments, named};
use crate::world::{Id, Space, World};
use heardof_core::Sort;
use heardof_core::datum::interned;
use heardof_core::ir::Algorithm;
use heardof_core::ir::sorts::typing::Bounds;
use heardof_syntax::items::{Process, bounds};
use std::collections::{BTreeMap, BTreeSet};
use syn::ext::IdentExt;
use syn::{Generics, ImplItem, ItemImpl, Type, TypeParamBound};

/// An `impl` seen from inside: what its names mean, and what the algorithm consists of in its
/// terms.
pub(crate) struct View {
    /// The names of types.
    pub scope: Scope,
    /// The sort of the state.
    pub state: Sort,
    /// The sort of the parameters.
    pub parameters: Sort,
    /// The sort of requests.
    pub request: Sort,
}

/// An algorithm that is being read.
pub(crate) struct Definition<'w, 'l> {
    /// Everything that was read.
    pub world: &'w World<'l>,
    /// The item below `#[process]`.
    pub process: Id,
    /// The state.
    pub state: Id,
    /// The values of the type parameters of the state.
    pub args: Vec<Sort>,
    /// The items below `#[round]`, in the order of the phase.
    pub rounds: Vec<Id>,
    /// The item below `#[spec(..)]`.
    pub spec: Id,
    /// The problems that it solves, each with the item that gives its methods.
    pub problems: Vec<(Id, Id)>,
    /// The algorithms of its components, in the order of the phase.
    pub components: Vec<Definition<'w, 'l>>,
    /// The algorithms whose functions it calls directly.
    pub called: Vec<Definition<'w, 'l>>,
    /// The object that it is derived from. Its blocks then stand for process and specification.
    pub object: Option<Object>,
}

impl<'w, 'l> Definition<'w, 'l> {
    /// The algorithm of an object.
    pub(crate) fn of_object(world: &'w World<'l>, object: Object) -> Self {
        Definition {
            world,
            process: object.implementation,
            state: object.ty,
            args: vec![],
            rounds: vec![],
            spec: object.spec.unwrap_or(object.implementation),
            problems: vec![],
            components: vec![],
            called: vec![],
            object: Some(object),
        }
    }

    /// The items with functions that the algorithm consists of, including the helpers that they
    /// call and the members that they may call.
    pub(crate) fn parts(&self) -> Vec<Id> {
        let of_problems = self.problems.iter().flat_map(|(problem, methods)| [*problem, *methods]);
        let mut parts: Vec<Id> = [self.process, self.spec]
            .into_iter()
            .chain(self.rounds.iter().copied())
            .chain(of_problems)
            .chain(self.object.iter().flat_map(|object| object.functions(self.world)))
            .collect();
        let mut seen = BTreeSet::new();
        let mut next = 0;
        while let Some(&id) = parts.get(next) {
            parts.extend(
                helpers::callees(self.world, id).into_iter().filter(|callee| seen.insert(*callee)),
            );
            next += 1;
        }
        parts
    }

    /// The same without the helpers that `algorithm` does not have.
    pub(crate) fn parts_of(&self, algorithm: &Algorithm) -> Vec<Id> {
        let mut known = BTreeMap::new();
        algorithm.declared_sorts().into_iter().for_each(|sort| named(sort, &mut known));
        let is_used = |id: &Id| {
            let entry = self.world.entry(*id);
            let of = entry
                .owner
                .as_ref()
                .filter(|_| helpers::is_offered(&entry))
                .and_then(|ty| item_of(self.world, id.0, ty));
            let is_listed = || {
                algorithm
                    .functions
                    .iter()
                    .any(|function| function.name == helpers::text_name(&entry))
            };
            names::signature(&entry).is_none()
                || is_listed() && of.is_none_or(|of| self.world.is_among(of, &known))
        };
        self.parts().into_iter().filter(is_used).collect()
    }

    /// An `impl` of this algorithm: its type parameters stand for themselves, or with `concrete`
    /// for their values.
    pub(crate) fn view(
        &self,
        module: usize,
        generics: &Generics,
        state: &Type,
        concrete: bool,
    ) -> Option<View> {
        let mut scope = Scope { module, ..Scope::default() };
        let written: Vec<String> = path_of(state)
            .map(|p| arguments(p).into_iter().map(last).collect())
            .unwrap_or_default();
        for param in generics.type_params() {
            let name = param.ident.unraw().to_string();
            if concrete {
                let value = written.iter().position(|w| *w == name).and_then(|k| self.args.get(k));
                if value.is_none() && self.world.find(module, &name, Space::Type).is_some() {
                    let message = format!(
                        "the type parameter `{name}` is no argument of the state, and hides \
                         another `{name}`"
                    );
                    self.world.report(module, param, message, "give it another name");
                    return None;
                }
                scope.generics.extend(value.map(|sort| (name, sort.clone())));
            } else {
                scope.bounds.insert(name.clone(), promised(&bounds(generics, param)));
                scope.generics.insert(name.clone(), Sort::Struct(interned(&name), vec![]));
            }
        }
        let world = self.world;
        let this = world.sort(state, &scope)?;
        let (_, given) = world.applied(state, &scope)?;
        if concrete && given != self.args {
            let wanted = self.args.iter().map(Sort::to_string).collect::<Vec<_>>().join(", ");
            let message = format!(
                "this `impl` does not apply to the algorithm, whose type arguments are `{wanted}`"
            );
            world.report(module, state, message, "write the state as `impl Process` does");
            return None;
        }
        let entry = world.entry(self.state);
        let Content::Type(item) = &entry.content else { return None };
        let names = item.generics.type_params().map(|p| p.ident.unraw().to_string());
        let inner = Scope {
            module: self.state.0,
            generics: names.zip(given).collect(),
            bounds: scope.bounds.clone(),
            ..Scope::default()
        };
        let written = item.state()?;
        let (parameters, request) =
            (world.sort(&written.parameters, &inner)?, world.sort(&written.request, &inner)?);
        scope.this = Some(this.clone());
        scope.context = Some((parameters.clone(), request.clone()));
        scope.own = [("Parameters", &parameters), ("Request", &request)]
            .map(|(name, sort)| (name.to_string(), sort.clone()))
            .into();
        Some(View { scope, state: this, parameters, request })
    }

    /// The same with the types that the `impl` itself names.
    pub(crate) fn inside(
        &self,
        module: usize,
        item: &ItemImpl,
        state: &Type,
        concrete: bool,
    ) -> Option<View> {
        let mut view = self.view(module, &item.generics, state, concrete)?;
        for part in &item.items {
            if let ImplItem::Type(ty) = part
                && ty.ident != "Rounds"
            {
                let sort = self.world.sort(&ty.ty, &view.scope)?;
                view.scope.own.insert(ty.ident.to_string(), sort);
            }
        }
        Some(view)
    }
}

/// What the bounds of a type parameter promise.
pub(crate) fn promised(bounds: &[&TypeParamBound]) -> Bounds {
    let has = |name: &str| {
        bounds.iter().any(|b| matches!(b, TypeParamBound::Trait(t) if t.path.segments.last().is_some_and(|s| s.ident == name)))
    };
    Bounds { ordered: has("Ord"), joined: has("JoinSemilattice") }
}

/// The type arguments of an algorithm that no `cli!` names: sets of numbers for semilattices,
/// numbers for everything else.
pub(crate) fn usual(world: &World<'_>, module: usize, process: &Process) -> Option<Vec<Sort>> {
    let word = Sort::Word("u64");
    let generics = &process.item.generics;
    let value = |param: &syn::TypeParam| match promised(&bounds(generics, param)).joined {
        true => Sort::Set(Box::new(word.clone())),
        false => word.clone(),
    };
    let generics =
        generics.type_params().map(|p| (p.ident.unraw().to_string(), value(p))).collect();
    let scope = Scope { module, generics, ..Scope::default() };
    world.applied(&process.item.self_ty, &scope).map(|(_, given)| given)
}
