//! The `Sequential` objects of a file that are algorithms of their own.
//!
//! Example: a file with `impl Sequential<Op, bool> for Lock` has the algorithm `lock` if the type has
//! a `#[spec]`, or if the file has no other algorithm.

use crate::heads::{Head, Passing};
use crate::items::Content;
use crate::names::{self, everything, item_of, last, name_of};
use crate::texts::passage;
use crate::types::{Scope, arguments};
use crate::view::Definition;
use crate::world::{Id, World};
use heardof_core::Sort;
use heardof_core::datum::interned;
use heardof_core::describe::{DescribeError, Texts};
use heardof_core::ir::objects::claims::Signature;
use heardof_core::ir::sorts::Ty;
use heardof_core::ir::{Boundary, SpecKind};
use heardof_core::object::{Claim, Implementation, Subject};
use heardof_syntax::items::{self, is_sequential, overrides};
use heardof_syntax::parse::marks::MarkKind;
use syn::ext::IdentExt;
use syn::{ItemImpl, Type};

const TIME: Sort = Sort::Word("u64");
/// The methods of `Sequential`.
pub(crate) const METHODS: [&str; 3] = ["apply", "advance", "due"];

/// An object that is being read.
#[derive(Clone, Copy)]
pub(crate) struct Object {
    /// Its struct or enum.
    pub ty: Id,
    /// Its `impl Sequential`.
    pub implementation: Id,
    /// Its `#[spec]` block.
    pub spec: Option<Id>,
}

impl Object {
    /// Those of the file of the module `root`. `algorithms` are its other algorithms, whose objects
    /// may be in other files.
    pub(crate) fn all(
        world: &World<'_>,
        root: usize,
        algorithms: &[Definition<'_, '_>],
    ) -> Vec<Object> {
        let modules = world.in_file(root);
        let has_process = |id: Id| {
            modules.contains(&id.0) && matches!(world.entry(id).content, Content::Process(_))
        };
        let is_alone = algorithms.is_empty() && !everything(world).any(has_process);

        let mut found = vec![];
        for object in implemented(world) {
            let is_argument = |sort: &Sort| world.arguments_of(object.ty, sort).is_some();
            let is_used = algorithms.iter().flat_map(|it| &it.args).any(is_argument);
            let mut blocks = object.spec.iter().chain([&object.implementation]);
            let is_here = blocks.any(|block| modules.contains(&block.0));
            let block = object.block(world, object.implementation);

            if is_used && overrides(&block, "advance") {
                let error = DescribeError::Clock { object: name_of(world, object.ty) }.to_string();
                let (message, help) = error.split_once("; ").unwrap_or((&error, ""));
                world.report(object.implementation.0, &block.self_ty, message, help);
            } else if block.generics.params.is_empty()
                && (object.spec.is_some() && (is_here || is_used) || is_here && is_alone)
            {
                let (module, k) = object.implementation;
                world.edit(module, |items, errors| items.translate(k, errors));
                found.push(object);
            }
        }
        found
    }

    /// The block that names the object in messages.
    pub(crate) fn place(self, world: &World<'_>) -> (usize, Type) {
        let id = self.spec.unwrap_or(self.implementation);
        (id.0, *self.block(world, id).self_ty)
    }

    /// Its `impl Sequential` or its `#[spec]` block.
    pub(crate) fn block(self, world: &World<'_>, id: Id) -> ItemImpl {
        impl_of(&world.entry(id).content).expect("an object has only `impl` blocks").clone()
    }

    /// The functions from which the algorithm starts: those of `Sequential`, and the claims.
    pub(crate) fn functions(self, world: &World<'_>) -> Vec<Id> {
        let claims = self.claims(world).into_iter().map(|claim| claim.name.unraw().to_string());
        let names = self.methods(world).into_iter().map(String::from).chain(claims);
        names.filter_map(|name| self.member(world, &name)).collect()
    }

    /// Reports the functions whose types are not those of `Sequential`.
    pub(crate) fn check(self, world: &World<'_>) {
        crate::members::of_sequential(
            world,
            self.implementation.0,
            &self.block(world, self.implementation),
        );
        let Some([object, operation, answer]) = self.sorts(world) else { return };
        let shared = |sort: &Sort| (Passing::Shared, Ty::of(sort));
        let (this, time) = ((Passing::Changing, Ty::of(&object)), (Passing::Value, Ty::of(&TIME)));

        for method in self.methods(world) {
            let (params, result) = match method {
                "apply" => (vec![this.clone(), shared(&operation)], Ty::of(&answer)),
                "advance" => (vec![this.clone(), time.clone()], Ty::Unit),
                _ => (vec![shared(&object)], Ty::of(&Sort::Option(Box::new(TIME)))),
            };
            self.check_head(world, method, &object, &Head { params, result });
        }

        for claim in self.claims(world) {
            let references = [&object, &object, &operation, &answer].map(shared);
            let mut params = references[..claim.references].to_vec();
            params.extend(claim.reads_time.then(|| time.clone()));
            let name = claim.name.unraw().to_string();
            self.check_head(world, &name, &object, &Head { params, result: Ty::Bool });

            if claim.reads_time && !self.methods(world).contains(&"advance") {
                let help = "remove the parameter, or add `fn advance(&mut self, now: u64)`";
                let message = format!("`{name}` takes the time, and the object has none");
                world.report(self.place(world).0, &claim.name, message, help);
            }
        }
    }

    /// The texts of its algorithm.
    pub(crate) fn texts(self, world: &World<'_>) -> Option<Texts> {
        let claim = |claim: items::Claim| {
            let name = claim.name.unraw().to_string();
            let member = self.member(world, &name)?;
            let entry = world.entry(member);
            let Content::Helper(helper) = &entry.content else { return None };
            let source = passage(world, member.0, std::slice::from_ref(&helper.function));
            Some(Claim {
                name: interned(&name),
                kind: match claim.kind {
                    MarkKind::Property => SpecKind::Property,
                    MarkKind::Sometimes => SpecKind::Sometimes,
                    _ => SpecKind::Invariant(Boundary::Phase),
                },
                subject: Subject::ALL[claim.references - 1],
                reads_time: claim.reads_time,
                doc: claim.doc,
                texts: source.helpers.into_iter().chain([source.text]).map(String::from).collect(),
                code: None,
            })
        };
        let claims = self.claims(world).into_iter().map(claim).collect::<Option<Vec<_>>>()?;

        let methods = self.methods(world);
        let implementation = Implementation {
            has_advance: methods.contains(&"advance"),
            has_due: methods.contains(&"due"),
            surroundings: "",
        };
        let [object, operation, answer] = &self.sorts(world)?;
        Some(Signature { object, operation, answer }.texts(implementation, &claims))
    }

    /// The object, its operations and its answers, as `impl Sequential` writes them.
    pub(crate) fn types(self, world: &World<'_>) -> Option<[Type; 3]> {
        let block = self.block(world, self.implementation);
        let [operation, answer] = arguments(&block.trait_.as_ref()?.0)[..] else { return None };
        Some([(*block.self_ty).clone(), operation.clone(), answer.clone()])
    }

    fn sorts(self, world: &World<'_>) -> Option<[Sort; 3]> {
        let scope = Scope { module: self.implementation.0, ..Scope::default() };
        let [object, operation, answer] = self.types(world)?.map(|ty| world.sort(&ty, &scope));
        Some([object?, operation?, answer?])
    }

    fn methods(self, world: &World<'_>) -> Vec<&'static str> {
        let block = self.block(world, self.implementation);
        METHODS.into_iter().filter(|method| overrides(&block, method)).collect()
    }

    fn claims(self, world: &World<'_>) -> Vec<items::Claim> {
        self.spec.and_then(|spec| world.entry(spec).claims.clone()).unwrap_or_default()
    }

    fn member(self, world: &World<'_>, name: &str) -> Option<Id> {
        let mut namesakes = names::members_called(world, &|other| other == name).into_iter();
        namesakes.find(|(_, owner, _)| *owner == self.ty).map(|(member, ..)| member)
    }

    fn check_head(self, world: &World<'_>, name: &str, object: &Sort, wanted: &Head) {
        let Some(member) = self.member(world, name) else { return };
        let scope = Scope { module: member.0, this: Some(object.clone()), ..Scope::default() };
        if let Some(sig) = names::signature(&world.entry(member))
            && let Some(head) = Head::of(world, sig, &scope)
        {
            head.is(wanted, world, member.0, sig);
        }
    }
}

/// Reports the claims in the block `id` if no tool would see them.
pub(crate) fn check_claims(world: &World<'_>, id: Id, item: &ItemImpl) {
    let (ty, name) = (item_of(world, id.0, &item.self_ty), last(&item.self_ty));
    let objects = Vec::from_iter(implemented(world).into_iter().filter(|it| Some(it.ty) == ty));
    let (message, help) = match objects[..] {
        [] => (
            format!("`{name}` has claims, but is no `Sequential` object"),
            format!(
                "write `#[pure] impl Sequential<Op, Answer> for {name}`; the functions of an \
                 algorithm take `s: &System<Self>`"
            ),
        ),
        [object, ..] if !object.block(world, object.implementation).generics.params.is_empty() => (
            "a generic object cannot have claims".into(),
            "give the object concrete types, such as `u64` or `String`".into(),
        ),
        [object, ..] if object.spec != Some(id) => (
            format!("`{}` has two specifications", name_of(world, object.ty)),
            "put everything into one `#[spec]` block".into(),
        ),
        _ => return,
    };
    world.report(id.0, &item.self_ty, message, help);
}

/// Whether this type implements `Sequential`.
pub(crate) fn is_object(world: &World<'_>, ty: Option<Id>) -> bool {
    implemented(world).iter().any(|object| Some(object.ty) == ty)
}

fn impl_of(content: &Content) -> Option<&ItemImpl> {
    match content {
        Content::Members(item) | Content::Impl(item) => Some(item),
        Content::Spec(spec) => Some(&spec.item),
        _ => None,
    }
}

/// Every type that implements `Sequential`, in the files that are read so far.
pub(crate) fn implemented(world: &World<'_>) -> Vec<Object> {
    let owner = |id: Id| item_of(world, id.0, &impl_of(&world.entry(id).content)?.self_ty);
    // A block without marked functions reads as that of an algorithm.
    let is_spec = |id: &Id| {
        let entry = world.entry(*id);
        entry.claims.is_some() || matches!(entry.content, Content::Spec(_))
    };
    let is_implementation = |id: &Id| {
        let entry = world.entry(*id);
        let of = impl_of(&entry.content).and_then(|item| item.trait_.as_ref());
        world.is_users(id.0) && of.is_some_and(|(path, _)| is_sequential(path))
    };

    let object = |implementation: Id| {
        let ty = owner(implementation)?;
        let is_state =
            matches!(&world.entry(ty).content, Content::Type(it) if it.state().is_some());
        let has_claims = |id: &Id| !is_state || world.entry(*id).claims.is_some();
        let spec =
            everything(world).filter(is_spec).filter(has_claims).find(|id| owner(*id) == Some(ty));
        Some(Object { ty, implementation, spec })
    };
    let blocks = Vec::from_iter(everything(world).filter(is_implementation));
    blocks.into_iter().filter_map(object).collect()
}
