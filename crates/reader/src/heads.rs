//! The head of a function: the types in it, and whether they are those that its trait asks for.

use crate::items::Content;
use crate::names::{bare, item_of, last};
use crate::types::{Scope, arguments};
use crate::world::World;
use heardof_core::Sort;
use heardof_core::ir::Speaks;
use heardof_core::ir::sorts::Ty;
use heardof_syntax::valid::speaks_of;
use syn::ext::IdentExt;
use syn::{FnArg, ReceiverKind, ReturnType, Signature, Type};

/// How a value is handed over.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Passing {
    /// `T`
    Value,
    /// `&T`
    Shared,
    /// `&mut T`
    Changing,
}

/// The types of a head.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct Head {
    /// The parameters.
    pub params: Vec<(Passing, Ty)>,
    /// The result.
    pub result: Ty,
}

impl Head {
    /// What a signature says. All of it is looked at, so that all of its errors are reported.
    pub(crate) fn of(world: &World<'_>, sig: &Signature, scope: &Scope) -> Option<Head> {
        let params: Vec<Option<(Passing, Ty)>> =
            sig.inputs.iter().map(|input| parameter(world, input, scope)).collect();
        let result = match &sig.output {
            ReturnType::Default => Some(Ty::Unit),
            ReturnType::Type(_, ty) => world.ty(ty, scope),
        };
        Some(Head { params: params.into_iter().collect::<Option<_>>()?, result: result? })
    }

    /// The types of the parameters alone.
    pub(crate) fn types(&self) -> Vec<Ty> {
        self.params.iter().map(|(_, ty)| ty.clone()).collect()
    }

    /// Whether this is the head that is asked for; otherwise there is an error.
    pub(crate) fn is(
        &self,
        wanted: &Head,
        world: &World<'_>,
        module: usize,
        sig: &Signature,
    ) -> bool {
        let name = sig.ident.unraw().to_string();
        let help = || {
            let list = wanted.params.iter().map(show).collect::<Vec<_>>().join(", ");
            let result = if wanted.result == Ty::Unit {
                String::new()
            } else {
                format!(" -> {}", wanted.result)
            };
            format!("write `fn {name}({list}){result}`")
        };
        if self.params.len() != wanted.params.len() {
            let message = format!(
                "`{name}` takes {} parameters here, not {}",
                wanted.params.len(),
                self.params.len()
            );
            world.report(module, &sig.ident, message, help());
        } else if let Some(((input, found), wanted)) =
            sig.inputs.iter().zip(&self.params).zip(&wanted.params).find(|((_, f), w)| f != w)
        {
            world.report(
                module,
                input,
                format!("`{name}` takes `{}` here, not `{}`", show(wanted), show(found)),
                help(),
            );
        } else if self.result != wanted.result {
            let message =
                format!("the result of `{name}` is `{}`, not `{}`", wanted.result, self.result);
            match &sig.output {
                ReturnType::Type(_, ty) => world.report(module, ty, message, help()),
                ReturnType::Default => world.report(module, &sig.ident, message, help()),
            }
        }
        self == wanted
    }
}

fn show((passing, ty): &(Passing, Ty)) -> String {
    match passing {
        Passing::Value => ty.to_string(),
        Passing::Shared => format!("&{ty}"),
        Passing::Changing => format!("&mut {ty}"),
    }
}

fn parameter(world: &World<'_>, input: &FnArg, scope: &Scope) -> Option<(Passing, Ty)> {
    match input {
        FnArg::Receiver(receiver) => {
            let passing = match receiver.kind {
                ReceiverKind::Reference(_, _, Some(_)) => Passing::Changing,
                ReceiverKind::Reference(..) => Passing::Shared,
                _ => Passing::Value,
            };
            Some((passing, Ty::of(scope.this.as_ref()?)))
        }
        FnArg::Typed(typed) => {
            let passing = match &*typed.ty {
                Type::Reference(r) if r.mutability.is_some() => Passing::Changing,
                Type::Reference(_) => Passing::Shared,
                _ => Passing::Value,
            };
            Some((passing, world.ty(&typed.ty, scope)?))
        }
    }
}

/// The sorts of the types in a head that are values: they may bring structs and enums with them.
pub(crate) fn named(world: &World<'_>, sig: &Signature, scope: &Scope) -> Vec<Sort> {
    fn inside<'a>(ty: &'a Type, out: &mut Vec<&'a Type>) {
        match bare(ty) {
            Type::Path(path) if matches!(last(ty).as_str(), "Mailbox" | "Outbox") => {
                arguments(&path.path).into_iter().for_each(|ty| inside(ty, out));
            }
            Type::Path(_)
                if matches!(
                    last(ty).as_str(),
                    "Context" | "System" | "HeardOf" | "Progress" | "Faults"
                ) => {}
            other => out.push(other),
        }
    }
    let mut types = vec![];
    for input in &sig.inputs {
        if let FnArg::Typed(typed) = input {
            inside(&typed.ty, &mut types);
        }
    }
    if let ReturnType::Type(_, ty) = &sig.output {
        inside(ty, &mut types);
    }
    let is_data = |ty: &&&Type| !matches!(item_of(world, scope.module, ty), Some(id) if matches!(world.entry(id).content, Content::Alias(_)));
    types
        .iter()
        .filter(is_data)
        .filter_map(|ty| world.ty(ty, scope).filter(is_value).and_then(|_| world.sort(ty, scope)))
        .collect()
}

fn is_value(ty: &Ty) -> bool {
    !matches!(
        ty,
        Ty::Context
            | Ty::System
            | Ty::HeardOf
            | Ty::Progress
            | Ty::Faults
            | Ty::Mailbox(_)
            | Ty::Outbox(_)
    )
}

/// What a specification function speaks of.
pub(crate) fn speaks(sig: &syn::Signature) -> Speaks {
    let found: Vec<String> = sig.inputs.iter().map(speaks_of).filter(|it| it != "Pid").collect();
    match found.iter().map(String::as_str).collect::<Vec<_>>().as_slice() {
        ["System"] => Speaks::State,
        ["System", "System"] => Speaks::Step,
        ["HeardOf"] => Speaks::Heard,
        ["System", "HeardOf"] => Speaks::StateHeard,
        ["HeardOf", "HeardOf"] => Speaks::HeardTwice,
        _ => Speaks::Size,
    }
}
