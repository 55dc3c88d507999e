//! What rustc would say of types: heads that do not fit their trait, and bodies that do not fit
//! their heads.

use crate::attributes::meant;
use crate::diagnostic::Diagnostic;
use crate::heads::{Head, Passing, named, speaks};
use crate::helpers::{self, helper};
use crate::items::Content;
use crate::members::{self, itself};
use crate::names;
use crate::paths::last_name;
use crate::types::{Scope, arguments};
use crate::view::{Definition, View};
use crate::world::{Found, Id, World};
use crate::{components, spelling};
use heardof_core::Sort;
use heardof_core::datum::interned;
use heardof_core::ir::sorts::typing::{self, Signature as Scheme, Written};
use heardof_core::ir::sorts::{MissingMember, SortError, Ty};
use heardof_core::ir::text::parse_functions;
use heardof_core::ir::{Function, Pos, Speaks};
use heardof_syntax::items::component::{DirectCall, Form};
use heardof_syntax::items::{Helper, bounds, is_sequential};
use heardof_syntax::lower::Lowered;
use heardof_syntax::lower::builtins::{METHODS, method};
use heardof_syntax::parse::marks::MarkKind;
use heardof_syntax::valid::takes_process;
use std::collections::BTreeMap;
use syn::ext::IdentExt;
use syn::{ImplItem, ItemImpl, Signature, TraitItem, TypeParamBound};

/// A function whose body is to be checked against its head.
pub(crate) struct Body {
    /// The item that it is in.
    id: Id,
    head: Head,
    text: Lowered,
    written: Written,
}

impl Body {
    /// Reports its type errors.
    pub(crate) fn check(&self, world: &World<'_>) {
        let Some((functions, written)) = self.parsed(world) else { return };
        let file = world.module(self.id.0).file;
        for function in &functions {
            for error in
                typing::check(function, self.head.types(), self.head.result.clone(), &written)
            {
                world.report_at(placed(world, file, &error));
            }
        }
    }

    /// The methods that it calls on the user's types, and that are not translated.
    pub(crate) fn missing_methods(&self, world: &World<'_>) -> Vec<MissingMember> {
        let Some((functions, written)) = self.parsed(world) else { return vec![] };
        let missing = |function| {
            typing::missing_methods(function, self.head.types(), self.head.result.clone(), &written)
        };
        functions.iter().flat_map(missing).collect()
    }

    /// Its IR, and the types and helpers that it may use. `None` if it calls what is not there, or
    /// has an error already: nothing more is said of it then.
    fn parsed(&self, world: &World<'_>) -> Option<(Vec<Function>, Written)> {
        let helpers = helpers(world, self.id, &self.text).filter(|_| self.text.errors == 0)?;
        let mut written = self.written.clone();
        written.functions.extend(helpers);
        // Of two types with one name the later one counts, which is that of the head.
        written.types.splice(0..0, spelling::constructed(world, self.id));
        written.types.splice(0..0, results(world, self.id));

        let text = crate::ascriptions::resolved(world, self.id.0, &self.text);
        Some((parse_functions(&text).ok()?, written))
    }
}

/// Checks the heads of the functions of an algorithm, and returns the bodies of those that fit.
pub(crate) fn bodies(definition: &Definition<'_, '_>) -> Vec<Body> {
    let inner = definition.components.iter().chain(&definition.called);
    let mut bodies: Vec<Body> = inner.flat_map(bodies).collect();

    let mut own = of_process(definition);
    for id in &definition.rounds {
        own.extend(of_round(definition, *id));
    }
    for (problem, methods) in &definition.problems {
        own.extend(of_methods(definition, *problem, *methods));
    }
    own.extend(of_specification(definition));

    let mut methods = methods(definition);
    methods.extend(methods_of_objects(definition));
    own.iter_mut().for_each(|body| body.written.functions.extend(methods.clone()));
    bodies.extend(own);
    bodies
}

fn of_specification(definition: &Definition<'_, '_>) -> Vec<Body> {
    let entry = definition.world.entry(definition.spec);
    let Content::Spec(spec) = &entry.content else { return vec![] };
    let Some(view) = definition.inside(definition.spec.0, &spec.item, &spec.item.self_ty, false)
    else {
        return vec![];
    };
    let mut bodies = vec![];
    for marked in &spec.marked {
        marked.mark.kind.rounds().iter().for_each(|round| members::round_of(definition, round));
        let params = match speaks(&marked.sig) {
            Speaks::State => vec![Ty::System],
            Speaks::Step => vec![Ty::System, Ty::System],
            Speaks::Heard => vec![Ty::HeardOf],
            Speaks::StateHeard => vec![Ty::System, Ty::HeardOf],
            Speaks::HeardTwice => vec![Ty::HeardOf, Ty::HeardOf],
            Speaks::Size => vec![Ty::Nat, Ty::of(&view.parameters)],
        };
        let passing = |ty: Ty| (if ty == Ty::Nat { Passing::Value } else { Passing::Shared }, ty);
        let process = takes_process(&marked.sig).then_some((Passing::Value, Ty::Pid));

        // The typed program decides which types a rank may have.
        let result = match marked.mark.kind {
            MarkKind::Rank(_) => match Head::of(definition.world, &marked.sig, &view.scope) {
                Some(head) => head.result,
                None => continue,
            },
            _ => Ty::Bool,
        };
        let wanted =
            Head { params: params.into_iter().map(passing).chain(process).collect(), result };
        bodies.extend(function(
            definition,
            definition.spec,
            &view,
            &marked.sig,
            Some(wanted),
            &marked.text,
        ));
    }
    let functions = spec
        .item
        .items
        .iter()
        .filter_map(|part| if let ImplItem::Fn(f) = part { Some(&f.sig) } else { None });
    for text in &spec.helpers {
        if let Some(sig) = functions.clone().find(|sig| is_of(text, sig)) {
            bodies.extend(function(definition, definition.spec, &view, sig, None, text));
        }
    }
    bodies
}

/// Whether a text is that of the function with this head.
fn is_of(text: &Lowered, sig: &Signature) -> bool {
    let name = sig.ident.unraw().to_string();
    text.text.starts_with(&format!("(fn {name} "))
        || text.text.starts_with(&format!("(native {name} "))
}

/// Checks the heads of an `impl` against what its trait asks for.
fn of_trait(
    definition: &Definition<'_, '_>,
    id: Id,
    view: &View,
    item: &ItemImpl,
    texts: &[Lowered],
    wanted: &dyn Fn(&str) -> Option<Head>,
) -> Vec<Body> {
    let body = |part: &ImplItem| {
        let ImplItem::Fn(f) = part else { return None };
        let text = texts.iter().find(|t| is_of(t, &f.sig))?;
        function(definition, id, view, &f.sig, wanted(&f.sig.ident.unraw().to_string()), text)
    };
    item.items.iter().filter_map(body).collect()
}

fn of_process(definition: &Definition<'_, '_>) -> Vec<Body> {
    let (world, module) = (definition.world, definition.process.0);
    let entry = world.entry(definition.process);
    let Content::Process(p) = &entry.content else { return vec![] };
    let Some(view) = definition.inside(module, &p.item, &p.item.self_ty, false) else {
        return vec![];
    };
    let (state, parameters) = (Ty::of(&view.state), Ty::of(&view.parameters));
    let input = view.scope.own.get("Input").map_or(Ty::Unit, Ty::of);
    of_trait(definition, definition.process, &view, &p.item, &p.functions, &|name| {
        let (params, result) = match name {
            "init" => (
                vec![(Passing::Value, input.clone()), (Passing::Shared, Ty::Context)],
                state.clone(),
            ),
            "restart" => {
                (vec![(Passing::Changing, state.clone()), (Passing::Shared, Ty::Context)], Ty::Unit)
            }
            "halted" => (vec![(Passing::Shared, state.clone())], Ty::Bool),
            "coordinator" => (
                vec![
                    (Passing::Value, Ty::Phase),
                    (Passing::Value, Ty::Nat),
                    (Passing::Shared, parameters.clone()),
                ],
                Ty::Pid,
            ),
            "faults" => (vec![(Passing::Shared, parameters.clone())], Ty::Faults),
            _ => return None,
        };
        Some(Head { params, result })
    })
}

fn of_round(definition: &Definition<'_, '_>, id: Id) -> Vec<Body> {
    let entry = definition.world.entry(id);
    let Content::Round(r) = &entry.content else { return vec![] };
    let Some(view) =
        arguments(&r.path).first().and_then(|state| definition.inside(id.0, &r.item, state, false))
    else {
        return vec![];
    };
    let (state, message) =
        (Ty::of(&view.state), view.scope.own.get("Message").map_or(Ty::Unit, Ty::of));
    let mailbox = (Passing::Shared, Ty::Mailbox(Box::new(message.clone())));
    let context = (Passing::Shared, Ty::Context);
    of_trait(definition, id, &view, &r.item, &r.functions, &|name| {
        let (params, result) = match name {
            "send" => (
                vec![(Passing::Shared, state.clone()), context.clone()],
                Ty::Outbox(Box::new(message.clone())),
            ),
            "update" if Form::of(&r.item) != Form::Round => {
                (vec![(Passing::Changing, state.clone()), context.clone()], Ty::Unit)
            }
            "update" => (
                vec![(Passing::Changing, state.clone()), mailbox.clone(), context.clone()],
                Ty::Unit,
            ),
            "ready" => (
                vec![(Passing::Shared, state.clone()), mailbox.clone(), context.clone()],
                Ty::Progress,
            ),
            _ => return None,
        };
        Some(Head { params, result })
    })
}

/// The methods of a problem: their heads are those of the trait, with the types that the `impl`
/// names.
fn of_methods(definition: &Definition<'_, '_>, problem: Id, methods: Id) -> Vec<Body> {
    let world = definition.world;
    let (problem_entry, methods_entry) = (world.entry(problem), world.entry(methods));
    let (Content::Problem(p), Content::Methods(m)) =
        (&problem_entry.content, &methods_entry.content)
    else {
        return vec![];
    };
    let Some(view) = definition.inside(methods.0, &m.item, &m.item.self_ty, false) else {
        return vec![];
    };
    let mut in_trait = Scope { module: problem.0, context: None, ..view.scope.clone() };
    // A problem may name the associated types of its supertraits, which are listed with it.
    for (_, other) in definition.problems.iter().filter(|(_, other)| *other != methods) {
        if let Content::Methods(given) = &world.entry(*other).content
            && let Some(view) = definition.inside(other.0, &given.item, &given.item.self_ty, false)
        {
            for (name, sort) in view.scope.own {
                in_trait.own.entry(name).or_insert(sort);
            }
        }
    }

    of_trait(definition, methods, &view, &m.item, &m.functions, &|name| {
        let sig = p.item.items.iter().find_map(|part| match part {
            TraitItem::Fn(f) if f.sig.ident.unraw() == name => Some(&f.sig),
            _ => None,
        })?;
        Head::of(world, sig, &in_trait)
    })
}

/// Checks the head of a function, and returns its body if the head fits.
fn function(
    definition: &Definition<'_, '_>,
    id: Id,
    view: &View,
    sig: &Signature,
    wanted: Option<Head>,
    text: &Lowered,
) -> Option<Body> {
    let (world, module) = (definition.world, id.0);
    let head = Head::of(world, sig, &view.scope)?;
    if wanted.is_some_and(|wanted| !head.is(&wanted, world, module, sig)) {
        return None;
    }
    let written = Written {
        types: view
            .scope
            .own
            .values()
            .chain(view.scope.generics.values())
            .cloned()
            .chain(named(world, sig, &view.scope))
            .collect(),
        state: view.state.clone(),
        parameters: view.parameters.clone(),
        request: view.request.clone(),
        functions: components::calls(world, id).iter().map(open_scheme).collect(),
        generics: view.scope.bounds.clone(),
    };
    Some(Body { id, head, text: text.clone(), written })
}

/// A direct call with any types. They are checked when both algorithms are assembled.
fn open_scheme(call: &DirectCall) -> (String, Scheme) {
    (format!("{}::{}", last_name(&call.owner), call.function), any_types(call.arguments))
}

/// The head of a function with so many parameters, which all have any type, as its result has.
fn any_types(parameters: usize) -> Scheme {
    let generics = Vec::from_iter((0..=parameters).map(|k| format!("${k}")));
    let mut params = Vec::from_iter(generics.iter().map(|name| Ty::Named(interned(name))));
    let result = params.remove(0);
    Scheme { generics, params, result }
}

/// The sorts that the callees of an item return. A local type may occur nowhere else in the item.
fn results(world: &World<'_>, id: Id) -> Vec<Sort> {
    let result = |callee: Id| {
        let entry = world.entry(callee);
        let sig = names::signature(&entry).filter(|sig| sig.generics.params.is_empty())?;
        let syn::ReturnType::Type(_, ty) = &sig.output else { return None };
        world.quietly(|| world.sort(ty, &scope_of(world, callee, sig)))
    };
    helpers::callees(world, id).into_iter().filter_map(result).collect()
}

/// The methods of the algorithm's problems and the unmarked functions of its specification. Type
/// parameters of an `impl` are open: a call sees them under the names of its own.
fn methods(definition: &Definition<'_, '_>) -> BTreeMap<String, Scheme> {
    let world = definition.world;
    let mut out = BTreeMap::new();
    let mut add = |module: usize, item: &ItemImpl, wanted: &dyn Fn(&Signature) -> bool| {
        let Some(view) = definition.inside(module, item, &item.self_ty, false) else { return };
        let generics: Vec<String> = view.scope.generics.keys().cloned().collect();
        for part in &item.items {
            let ImplItem::Fn(f) = part else { continue };
            if let Some(head) = Head::of(world, &f.sig, &view.scope).filter(|_| wanted(&f.sig)) {
                let signature = Scheme {
                    generics: generics.clone(),
                    params: head.types(),
                    result: head.result,
                };
                out.insert(f.sig.ident.unraw().to_string(), signature);
            }
        }
    };
    for (_, (module, k)) in &definition.problems {
        if let Content::Methods(m) = &world.entry((*module, *k)).content {
            add(*module, &m.item, &|_| true);
        }
    }
    if let Content::Spec(spec) = &world.entry(definition.spec).content {
        add(definition.spec.0, &spec.item, &|sig| spec.helpers.iter().any(|text| is_of(text, sig)));
    }
    out
}

/// `O::apply` for each type parameter `O: Sequential<Op, Answer>` of the process. Other `impl`s may
/// call `Op` and `Answer` otherwise, so these are open until the whole algorithm is inferred.
fn methods_of_objects(definition: &Definition<'_, '_>) -> Vec<(String, Scheme)> {
    let entry = definition.world.entry(definition.process);
    let Content::Process(process) = &entry.content else { return vec![] };
    let generics = &process.item.generics;

    let is_object = |bound: &&TypeParamBound| matches!(bound, TypeParamBound::Trait(it) if is_sequential(&it.path));
    let objects = generics.type_params().filter(|it| bounds(generics, it).iter().any(is_object));
    objects.map(|it| (format!("{}::apply", it.ident.unraw()), any_types(2))).collect()
}

/// The names of types inside a helper, which for a member include `Self`.
fn scope_of(world: &World<'_>, id: Id, sig: &Signature) -> Scope {
    let scope = Scope { is_of_helper: true, ..itself(world, id.0, &sig.generics, false) };
    Scope {
        this: world
            .entry(id)
            .owner
            .as_ref()
            .and_then(|ty| world.quietly(|| world.sort(ty, &scope))),
        ..scope
    }
}

/// The heads of the helpers that a function of the item `id` calls, and of the methods that it may
/// call. `None` if one is not there, which is reported elsewhere.
fn helpers(world: &World<'_>, id: Id, text: &Lowered) -> Option<BTreeMap<String, Scheme>> {
    let one = |callee: Id| {
        let entry = world.entry(callee);
        let sig = names::signature(&entry)?;
        let scope = scope_of(world, callee, sig);
        let head = Head::of(world, sig, &scope)?;
        let generics = scope.generics.keys().cloned().collect();
        Some((
            helpers::text_name(&entry),
            Scheme { generics, params: head.types(), result: head.result },
        ))
    };
    let mut callees = helpers::callees(world, id);
    callees.retain(|callee| helpers::is_offered(&world.entry(*callee)));
    // Of two types with one name, that of this module counts.
    callees.sort_by_key(|callee| callee.0 == id.0);
    for path in &text.helpers {
        match helper(world, id.0, path).1? {
            Found::Item(callee) => callees.push(callee),
            Found::Standard("cmp::min" | "cmp::max") => {}
            Found::Standard(helpers::DURATION)
                if crate::durations::is_known(&heardof_syntax::lower::visible_path(path)) => {}
            _ => return None,
        }
    }
    callees.into_iter().map(one).collect()
}

/// Checks the helpers of a module, each by itself.
pub(crate) fn check_helpers(world: &World<'_>, module: usize) {
    let entries = 0..world.module(module).items.entries.len();
    entries.filter_map(|k| of_helper(world, (module, k))).for_each(|body| body.check(world));
}

/// The body of a helper, if it can be checked without a caller.
pub(crate) fn of_helper(world: &World<'_>, id: Id) -> Option<Body> {
    let entry = world.entry(id);
    let Content::Helper(Helper { item, function }) = &entry.content else { return None };
    let scope = scope_of(world, id, &item.sig);
    let head = Head::of(world, &item.sig, &scope)?;

    // What systems consist of, and what a process promises, is known where the helper is called.
    let is_of_values = |b: &&TypeParamBound| match b {
        TypeParamBound::Trait(t) => {
            t.path.segments.last().is_some_and(|s| VALUES.iter().any(|name| s.ident == name))
        }
        _ => true,
    };
    let generics = &item.sig.generics;
    if head.params.iter().any(|(_, ty)| matches!(ty, Ty::System | Ty::HeardOf | Ty::Context))
        || !generics.type_params().all(|p| bounds(generics, p).iter().all(is_of_values))
    {
        return None;
    }

    let written = Written {
        types: scope
            .generics
            .values()
            .chain(&scope.this)
            .cloned()
            .chain(named(world, &item.sig, &scope))
            .collect(),
        state: Sort::Unit,
        parameters: Sort::Unit,
        request: Sort::Unit,
        functions: BTreeMap::new(),
        generics: scope.bounds.clone(),
    };
    Some(Body { id, head, text: function.clone(), written })
}

/// The traits of values, which a helper is checked with.
const VALUES: [&str; 4] = ["Copy", "JoinSemilattice", "Ord", "Value"];

/// An error of types at its place, up to the end of the token there.
pub(crate) fn placed(world: &World<'_>, file: usize, error: &SortError) -> Diagnostic {
    let text = world.text(file);
    let line = text.lines().nth(error.at.line.saturating_sub(1) as usize).unwrap_or_default();
    let token: String = line.chars().skip(error.at.column.saturating_sub(1) as usize).collect();
    let is_word = |c: char| c.is_alphanumeric() || c == '_';
    let same = |c: &char| {
        if token.starts_with(is_word) { is_word(*c) } else { "<>=!&|+-*/%.".contains(*c) }
    };
    let len = token.chars().take_while(same).count().max(1);
    let (message, help) = error.message.split_once("; ").unwrap_or((&error.message, ""));
    let help = if help.is_empty() { way_out(message) } else { help.to_string() };
    let to = Pos { line: error.at.line, column: error.at.column + u32::try_from(len).unwrap_or(1) };
    Diagnostic { file, from: error.at, to, message: message.to_string(), help }
}

const OTHER_MEMBER: &str = "use a field or method that the type has, or declare another type";

/// What to do about types that do not fit.
fn way_out(message: &str) -> String {
    let types: Vec<&str> = message.split('`').skip(1).step_by(2).collect();
    let is_number = |ty: &str| ty == "usize" || ty.len() <= 3 && ty.starts_with(['u', 'i']);
    match types.as_slice() {
        [a, b] if message.ends_with("different types") => {
            match (a.starts_with("Option<"), b.starts_with("Option<")) {
                (true, false) | (false, true)
                    if a.starts_with("Result<") || b.starts_with("Result<") =>
                {
                    "convert with `ok()` or `ok_or(..)`; for a `?`, write `-> Result<..>` on the \
                     function or closure"
                        .into()
                }
                (true, false) | (false, true) => "write `Some(..)` around the value, `.is(..)` to \
                                                  compare, or `if let Some(x) = ..`"
                    .into(),
                _ if a.starts_with("Result<") && b.starts_with("Result<") => {
                    "convert with `map` or `map_err`: the tools' `?` does not call `From`".into()
                }
                _ if is_number(a) && is_number(b) => {
                    "declare both as one type: counts, rounds and indices are `usize`".into()
                }
                _ if *b == "()" || *a == "()" => {
                    "write the value as the last expression, without `;`, in every branch".into()
                }
                _ => format!("make both sides `{a}`, or both `{b}`"),
            }
        }
        [.., name] if message.contains(" no `") && method(name).is_none() => {
            meant(name, &METHODS.iter().map(|(known, _)| *known).collect::<Vec<_>>(), OTHER_MEMBER)
        }
        _ => OTHER_MEMBER.into(),
    }
}
