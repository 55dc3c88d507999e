//! From the items of an algorithm to the data that every tool reads.

use crate::diagnostic::position;
use crate::heads::speaks;
use crate::helpers::{self, helper};
use crate::items::Content;
use crate::names::{self, everything, item_at, item_of, name_of};
use crate::types::{arguments, named};
use crate::typing::placed;
use crate::view::Definition;
use crate::world::{Found, Id, World};
use crate::{Read, ascriptions, components, impls, spelling};
use heardof_core::Sort;
use heardof_core::datum::interned;
use heardof_core::declarations::Declarations;
use heardof_core::describe::{
    Contained, DescribeError, Passage, RoundSource, SpecSource, Texts, assemble, missing_members,
    snake_case,
};
use heardof_core::ir::sorts::{MissingMember, SortError};
use heardof_core::ir::{self, Algorithm, Boundary, Pos};
use heardof_syntax::items::component::Form;
use heardof_syntax::items::{Marked, Spec, StateField, TypeParameter};
use heardof_syntax::lower::Lowered;
use heardof_syntax::parse::marks::{Mark, MarkKind};
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use syn::ext::IdentExt;
use syn::spanned::Spanned;
use syn::{Expr, ExprLit, ImplItem, ItemImpl, Lit, Path};

impl Definition<'_, '_> {
    /// The algorithm as data, with its place.
    pub(crate) fn read(&self) -> Option<Read> {
        let module = self.world.module(self.spec.0);
        let ty = match &self.world.entry(self.spec).content {
            Content::Spec(spec) => (*spec.item.self_ty).clone(),
            _ => self.object?.place(self.world).1,
        };
        let algorithm = assembled(self, self.texts()?)?;
        spelling::check_types(self, &algorithm);
        Some(Read { algorithm, file: module.file, at: position(ty.span().start()) })
    }

    /// The methods and defaults that the algorithm or one inside it needs, and that are not
    /// translated.
    pub(crate) fn missing_members(&self) -> Vec<MissingMember> {
        let inner = self.components.iter().chain(&self.called);
        let missing: Vec<MissingMember> = inner.flat_map(Definition::missing_members).collect();
        if !missing.is_empty() {
            return missing;
        }

        let Some((texts, contained)) = self.texts().zip(self.contained()) else { return vec![] };
        let declarations = declarations(self.world, &texts, local_types(self, &texts));
        missing_members(texts, &declarations, &contained)
    }

    fn contained(&self) -> Option<Contained> {
        let read = |inner: &[Definition<'_, '_>]| -> Option<Vec<Algorithm>> {
            inner.iter().map(|inner| Some(inner.read()?.algorithm)).collect()
        };
        let mut contained = Contained::default();
        contained.components = read(&self.components)?;
        contained.called = read(&self.called)?;
        Some(contained)
    }

    fn texts(&self) -> Option<Texts> {
        let world = self.world;
        if let Some(object) = self.object {
            return object.texts(world, &|module, functions| passage(world, module, functions));
        }

        let entry = self.world.entry(self.process);
        let Content::Process(process) = &entry.content else { return None };
        let entry = self.world.entry(self.state);
        let Content::Type(state) = &entry.content else { return None };
        let view = self.inside(self.process.0, &process.item, &process.item.self_ty, true)?;
        let Sort::Struct(_, sorts) = &view.state else { return None };
        let field = |(f, (_, sort)): (&StateField, &(&str, Sort))| ir::Field {
            name: interned(&f.name),
            sort: sort.clone(),
            output: f.output,
            ghost: f.ghost,
        };
        let generic = |p: &TypeParameter| {
            Some((p.name.clone(), p.bounds.clone(), view.scope.generics.get(&p.name)?.clone()))
        };
        let written = state.state()?;
        let (sources, specs, problems) = self.specification()?;
        Some(Texts {
            name: snake_case(&name_of(world, self.state)),
            type_name: name_of(world, self.state),
            doc: written.doc.clone(),
            process: passage(world, self.process.0, &process.functions),
            rounds: self.rounds.iter().map(|round| self.round(*round)).collect::<Option<_>>()?,
            sources,
            specs,
            generics: process.parameters.iter().map(generic).collect::<Option<_>>()?,
            fields: written.fields.iter().zip(sorts).map(field).collect(),
            input: view.scope.own.get("Input")?.clone(),
            transferable: transferable(world, self.process.0, &process.item)?,
            state: view.state,
            parameters: view.parameters,
            request: view.request,
            problems,
        })
    }

    fn round(&self, id: Id) -> Option<RoundSource> {
        let entry = self.world.entry(id);
        let Content::Round(round) = &entry.content else { return None };
        let view = self.inside(id.0, &round.item, arguments(&round.path).first()?, true)?;
        Some(RoundSource {
            name: name_of(self.world, item_of(self.world, id.0, &round.item.self_ty)?),
            message: match Form::of(&round.item) {
                Form::Round => view.scope.own.get("Message")?.clone(),
                Form::Component | Form::Copies => Sort::Unit,
            },
            source: passage(self.world, id.0, &round.functions),
            doc: round.doc.clone(),
        })
    }

    /// The texts of methods and helpers, the marked functions, and the names of the problems.
    fn specification(&self) -> Option<(Vec<Passage>, Vec<SpecSource>, Vec<String>)> {
        let (mut sources, mut specs, mut names) = (vec![], vec![], vec![]);
        for (problem, methods) in &self.problems {
            let (of_problem, of_methods) = (self.world.entry(*problem), self.world.entry(*methods));
            let (Content::Problem(item), Content::Methods(given)) =
                (&of_problem.content, &of_methods.content)
            else {
                return None;
            };
            let name = item.item.ident.unraw().to_string();
            specs.extend(item.marked.iter().map(|m| marked(self.world, problem.0, m, Some(&name))));
            sources.push(passage(self.world, methods.0, &given.functions));
            names.push(name);
        }
        let entry = self.world.entry(self.spec);
        let Content::Spec(Spec { marked: own, helpers, .. }) = &entry.content else { return None };
        specs.extend(own.iter().map(|m| marked(self.world, self.spec.0, m, None)));
        if !helpers.is_empty() {
            sources.push(passage(self.world, self.spec.0, helpers));
        }
        Some((sources, specs, names))
    }
}

/// The algorithm of these texts; what is wrong with them as a whole is reported.
fn assembled(definition: &Definition<'_, '_>, texts: Texts) -> Option<Algorithm> {
    let world = definition.world;
    let contained = definition.contained()?;
    let with_types = |local_types: Vec<Sort>| {
        assemble(texts.clone(), &declarations(world, &texts, local_types), &contained)
    };
    // Local types come second, so that those of unused code cannot disturb an algorithm.
    let result = with_types(vec![]).or_else(|error| {
        let local_types = local_types(definition, &texts);
        if local_types.is_empty() { Err(error) } else { with_types(local_types) }
    });
    let error = match result {
        Ok(algorithm) => return Some(algorithm),
        Err(error) => error,
    };
    let (name, at) = match &error {
        DescribeError::Sort(error) => (error.function.clone(), error.at),
        DescribeError::Ambiguous { function, second, .. } => (function.clone(), *second),
        DescribeError::Cycle { functions, at } => {
            (functions.first().cloned().unwrap_or_default(), *at)
        }
        DescribeError::Clock { .. }
        | DescribeError::Missing { .. }
        | DescribeError::Text { .. } => (String::new(), Pos::default()),
    };
    let message = match &error {
        DescribeError::Sort(error) => error.message.clone(),
        DescribeError::Ambiguous { function, .. } => {
            format!("two functions are called `{function}`; give one of them another name")
        }
        other => other.to_string(),
    };
    let is_here = |text: &str| {
        // Assembly puts the name of a component before its functions.
        let names = [name.as_str(), name.rsplit("::").next().unwrap_or_default()];
        names.iter().any(|name| text.starts_with(&format!("(fn {name} ")))
            && text.contains(&format!("@{}:{} ", at.line, at.column))
    };
    let has_place = |f: &&Lowered| is_here(&f.text);
    let owner = definition.parts().into_iter().find(|id| {
        world.is_users(id.0) && world.entry(*id).content.functions().iter().any(has_place)
    });
    let derives_it = |id: &Id| matches!(&world.entry(*id).content, Content::Type(item) if item.default.as_deref().is_some_and(is_here));
    if let Some((module, _)) = owner.or_else(|| everything(world).find(derives_it)) {
        world.report_at(placed(
            world,
            world.module(module).file,
            &SortError { function: name, at, message },
        ));
    } else if let Some((module, signature)) = components::signature(definition, &name) {
        world.report(module, signature, message, "use the types of the component's algorithm");
    } else if let Some(object) = definition.object {
        let (module, ty) = object.place(world);
        let (message, help) = message.split_once("; ").unwrap_or((&message, "check its functions"));
        world.report(module, ty, message, help);
    } else if let Content::Spec(spec) = &world.entry(definition.spec).content {
        // The function has no place of its own, or it is a problem's: then what does not fit is how
        // the algorithm takes it over.
        let (message, help) = message
            .split_once("; ")
            .unwrap_or((&message, "check the methods that the problem requires"));
        match spec.marked.iter().find(|m| m.sig.ident.unraw() == name) {
            Some(marked) => world.report(definition.spec.0, &marked.sig.ident, message, help),
            None => world.report(definition.spec.0, &spec.item.self_ty, message, help),
        }
    }
    None
}

/// The structs and enums of the state, the parameters, the input, the requests and the messages.
fn stored_types(texts: &Texts) -> BTreeMap<&str, &Sort> {
    let mut known = BTreeMap::new();
    let sorts = [&texts.state, &texts.parameters, &texts.input, &texts.request];
    sorts
        .into_iter()
        .chain(texts.rounds.iter().map(|round| &round.message))
        .for_each(|sort| named(sort, &mut known));
    known
}

/// The other structs and enums that the functions of an algorithm build or match.
fn local_types(definition: &Definition<'_, '_>, texts: &Texts) -> Vec<Sort> {
    let stored = stored_types(texts);
    let is_local = |sort: &Sort| matches!(sort, Sort::Struct(name, _) | Sort::Enum(name, _) if !stored.contains_key(name));
    let parts = definition.parts().into_iter();
    parts.flat_map(|id| spelling::constructed(definition.world, id)).filter(is_local).collect()
}

/// The declarations of the user's types, with the methods and the `default` of each struct and enum
/// of the algorithm.
fn declarations(world: &World<'_>, texts: &Texts, local_types: Vec<Sort>) -> Declarations {
    let mut declarations = impls::declarations(world);
    let mut known = stored_types(texts);
    local_types.iter().for_each(|sort| named(sort, &mut known));

    let members = names::members(world);
    for ty in everything(world).filter(|id| world.is_among(*id, &known)) {
        let (entry, of) = (world.entry(ty), name_of(world, ty));
        let own = || {
            members.iter().filter(|(member, owner, _)| {
                *owner == ty && helpers::is_offered(&world.entry(*member))
            })
        };
        for (member, _, name) in own() {
            let Content::Helper(item) = &world.entry(*member).content else { continue };
            let Passage { text, helpers } =
                passage(world, member.0, std::slice::from_ref(&item.function));
            declarations.read_member(
                &of,
                name,
                helpers.into_iter().chain([text]).map(Cow::into_owned).collect(),
            );
        }
        if let Content::Type(item) = &entry.content
            && own().all(|(.., name)| name != "default")
        {
            declarations.read_member(&of, "default", item.default.iter().cloned().collect());
        }
    }
    declarations.local_types = local_types;
    declarations
}

/// Functions of a module, with the texts of all helpers that they need.
fn passage(world: &World<'_>, module: usize, functions: &[Lowered]) -> Passage {
    fn follow(
        world: &World<'_>,
        module: usize,
        functions: &[Lowered],
        seen: &mut BTreeSet<Id>,
        helpers: &mut Vec<Cow<'static, str>>,
    ) {
        for path in functions.iter().flat_map(|f| &f.helpers) {
            let (_, Some(Found::Item((m, k)))) = helper(world, module, path) else { continue };
            if let Content::Helper(item) = &world.entry((m, k)).content
                && seen.insert((m, k))
            {
                follow(world, m, std::slice::from_ref(&item.function), seen, helpers);
                helpers.push(ascriptions::resolved(world, m, &item.function).into());
            }
        }
    }
    let mut helpers = vec![];
    follow(world, module, functions, &mut BTreeSet::new(), &mut helpers);
    Passage {
        text: functions
            .iter()
            .map(|f| ascriptions::resolved(world, module, f))
            .collect::<Vec<_>>()
            .join("\n")
            .into(),
        helpers,
    }
}

fn marked(world: &World<'_>, module: usize, m: &Marked, problem: Option<&str>) -> SpecSource {
    SpecSource {
        name: m.sig.ident.unraw().to_string(),
        kind: kind(world, module, &m.mark, heardof_syntax::valid::takes_process(&m.sig)),
        speaks: speaks(&m.sig),
        source: passage(world, module, std::slice::from_ref(&m.text)),
        problem: problem.map(str::to_string),
        doc: m.doc.clone(),
    }
}

/// The value of `const TRANSFERABLE`, which is true unless it says otherwise.
fn transferable(world: &World<'_>, module: usize, process: &ItemImpl) -> Option<bool> {
    let constant = |part: &ImplItem| match part {
        ImplItem::Const(constant) if constant.ident == "TRANSFERABLE" => {
            Some(constant.expr.clone())
        }
        _ => None,
    };
    match process.items.iter().find_map(constant) {
        None => Some(true),
        Some(Expr::Lit(ExprLit { lit: Lit::Bool(value), .. })) => Some(value.value),
        Some(other) => {
            world.report(
                module,
                &other,
                "`TRANSFERABLE` must be a literal",
                "write `true` or `false`",
            );
            None
        }
    }
}

/// The mark as the core's kind.
fn kind(world: &World<'_>, module: usize, mark: &Mark, is_for_each: bool) -> ir::SpecKind {
    let names = |paths: &[Path]| {
        let name = |path| {
            item_at(world, module, path)
                .map_or_else(|| crate::paths::last_name(path), |round| name_of(world, round))
        };
        paths.iter().map(name).collect::<Vec<_>>()
    };
    match &mark.kind {
        MarkKind::Initial => ir::SpecKind::Initial,
        MarkKind::Resilience => ir::SpecKind::Resilience,
        MarkKind::Safety => ir::SpecKind::Safety,
        MarkKind::Sometimes => ir::SpecKind::Sometimes,
        MarkKind::RestartLimit => ir::SpecKind::RestartLimit,
        MarkKind::Property => ir::SpecKind::Property,
        MarkKind::Lemma(rounds) => ir::SpecKind::Lemma { rounds: names(rounds) },
        MarkKind::Fair(rounds) => ir::SpecKind::Fair { rounds: names(rounds), is_for_each },
        MarkKind::Rank(goal) => ir::SpecKind::Rank { goal: goal.unraw().to_string(), is_for_each },
        MarkKind::Termination if is_for_each => ir::SpecKind::TerminationOfEach,
        MarkKind::Termination => ir::SpecKind::Termination,
        MarkKind::Invariant => ir::SpecKind::Invariant(Boundary::Phase),
        MarkKind::Always => ir::SpecKind::Invariant(Boundary::Always),
        MarkKind::Before(rounds) => ir::SpecKind::Invariant(Boundary::Before(names(rounds))),
        MarkKind::Liveness(rounds, stage) => {
            ir::SpecKind::Liveness { rounds: names(rounds), stage: *stage }
        }
        MarkKind::Progress(stage, before) => {
            ir::SpecKind::Progress { stage: *stage, before: names(before) }
        }
    }
}
