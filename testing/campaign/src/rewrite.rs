//! Rewrites that keep the meaning of an algorithm.
//!
//! Extracting `ho.coin(i)` adds
//! `#[pure] pub fn extracted9(ho: &HeardOf<Case>, i: Pid) -> bool { ho.coin(i) }` and calls it. The
//! comparison with rustc also compiles rewritten sources, which checks that they are valid Rust.

use crate::dice::Dice;
use crate::tree::Part::Declare;
use crate::tree::{
    Binding, Integer, Item, Kind, Module, Node, NodeId, Part, Role, Slot, Source, Symbol, Ty, code,
    descendants, separated, visit_mut,
};

/// The kinds of rewrite.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum RewriteKind {
    /// Moves an expression into a `#[pure]` function, or into an unmarked function of the `#[spec]`
    /// block.
    ExtractHelper,
    /// Reads a variable through `let alias = variable;`.
    AliasVariable,
    /// Writes a type through `type Alias = ..;`.
    AliasType,
    /// Renames a variable, a field, a function or a type, or swaps the names of two variables.
    Rename,
    /// Moves an item into an inline module.
    MoveIntoModule,
    /// Adds a field that nothing reads to the state.
    AddUnusedField,
}

impl RewriteKind {
    /// Every kind. The first two have the most places to apply to, and are listed as often as they
    /// are to be drawn.
    const WEIGHTED: [RewriteKind; 10] = {
        use RewriteKind::*;
        [
            ExtractHelper,
            ExtractHelper,
            ExtractHelper,
            AliasVariable,
            AliasVariable,
            AliasVariable,
            AliasType,
            Rename,
            MoveIntoModule,
            AddUnusedField,
        ]
    };
}

/// A rewrite with its target. It still applies after other parts of the source were removed.
#[derive(Clone, Debug)]
pub(crate) enum Rewrite {
    Extract { node: NodeId, into: Kind },
    AliasVariable { node: NodeId, variable: Symbol, shadows: bool },
    AliasType(Ty),
    Rename(Symbol, String),
    SwapVariableNames(String, String),
    MoveIntoModule(Symbol, Module),
    AddUnusedField(Ty, &'static str),
}

/// Names that an analysis could mistake for something else.
const MISLEADING_NAMES: [&str; 8] =
    ["coin", "kernel", "round", "initially", "coordinator", "index", "request", "uniform"];

impl Rewrite {
    /// A random rewrite that applies to `source`, and its result.
    pub(crate) fn random(source: &Source, dice: &mut Dice) -> (Rewrite, Source) {
        // Renaming always applies, so the loop ends.
        loop {
            let kind = *dice.one_of(&RewriteKind::WEIGHTED);
            if let Some(rewrite) = Rewrite::draw(kind, source, dice)
                && let Some(rewritten) = rewrite.apply(source)
            {
                return (rewrite, rewritten);
            }
        }
    }

    pub(crate) fn kind(&self) -> RewriteKind {
        match self {
            Rewrite::Extract { .. } => RewriteKind::ExtractHelper,
            Rewrite::AliasVariable { .. } => RewriteKind::AliasVariable,
            Rewrite::AliasType(_) => RewriteKind::AliasType,
            Rewrite::Rename(..) | Rewrite::SwapVariableNames(..) => RewriteKind::Rename,
            Rewrite::MoveIntoModule(..) => RewriteKind::MoveIntoModule,
            Rewrite::AddUnusedField(..) => RewriteKind::AddUnusedField,
        }
    }

    fn draw(kind: RewriteKind, source: &Source, dice: &mut Dice) -> Option<Rewrite> {
        let symbols = |test: &dyn Fn(&Kind) -> bool| {
            source.all_symbols().filter(|symbol| test(&source[*symbol].kind)).collect::<Vec<_>>()
        };
        Some(match kind {
            RewriteKind::ExtractHelper => {
                let (node, in_spec) = target(source, dice, &|node| node.role == Role::Value)?;
                let into = if in_spec && (calls_spec_function(source, node) || dice.percent(50)) {
                    Kind::SpecFunction
                } else {
                    Kind::Helper
                };
                Rewrite::Extract { node: node.id, into }
            }
            RewriteKind::AliasVariable => {
                let (node, _) = target(source, dice, &|node| {
                    matches!(node.role, Role::Value | Role::Statement)
                })?;
                Rewrite::AliasVariable {
                    node: node.id,
                    variable: *dice.one_of(&source.free_variables(node)),
                    shadows: dice.percent(20),
                }
            }
            RewriteKind::AliasType => {
                let mut types = written_types(source);
                // The macros recognize the state, a system and heard-of sets by their spelling.
                types.retain(|ty| {
                    ty.is_data()
                        && !matches!(ty, Ty::Data(data) if source[data.name].kind == Kind::State)
                });
                Rewrite::AliasType((*pick(&types, dice)?).clone())
            }
            RewriteKind::Rename if dice.percent(40) => {
                let variables = symbols(
                    &|kind| matches!(kind, Kind::Variable(_, binding) if *binding != Binding::Receiver),
                );
                let [first, second] =
                    [(); 2].map(|()| source[*dice.one_of(&variables)].name.clone());
                (first != second).then_some(Rewrite::SwapVariableNames(first, second))?
            }
            RewriteKind::Rename => {
                let symbol = *dice.one_of(&symbols(&|kind| {
                    !matches!(kind, Kind::State | Kind::Variable(_, Binding::Receiver))
                }));
                let name = match source[symbol].kind {
                    Kind::Variable(..) | Kind::Field => dice.one_of(&MISLEADING_NAMES).to_string(),
                    Kind::Type | Kind::Variant | Kind::State => {
                        format!("{}Renamed", dice.one_of(&["Aa", "Zz"]))
                    }
                    Kind::Helper | Kind::SpecFunction => {
                        format!("{}_renamed", dice.one_of(&["aa", "zz"]))
                    }
                };
                Rewrite::Rename(symbol, name)
            }
            RewriteKind::MoveIntoModule => {
                let symbol = *pick(
                    &symbols(&|kind| matches!(kind, Kind::Helper | Kind::Type | Kind::State)),
                    dice,
                )?;
                let is_qualified = source[symbol].kind != Kind::State && dice.percent(50);
                Rewrite::MoveIntoModule(
                    symbol,
                    if is_qualified { Module::Qualified } else { Module::Glob },
                )
            }
            // A `usize` or a `Phase` in the state would make the checker bound the number of
            // rounds, which may hide a violation.
            RewriteKind::AddUnusedField => {
                let fields = [
                    (Ty::Bool, "true"),
                    (Ty::Integer(Integer::U8), "7"),
                    (Ty::Pid.option(), "None"),
                    (Ty::Pid.set(), "Set::new()"),
                ];
                let (ty, value) = dice.one_of(&fields).clone();
                Rewrite::AddUnusedField(ty, value)
            }
        })
    }

    /// The rewritten source; `None` if the rewrite does not apply.
    pub(crate) fn apply(&self, original: &Source) -> Option<Source> {
        let mut source = original.clone();
        match self {
            Rewrite::Extract { node, into } => extract(&mut source, original.find(*node)?, into),
            Rewrite::AliasVariable { node, variable, shadows } => {
                alias_variable(&mut source, original.find(*node)?, *variable, *shadows)?
            }
            Rewrite::AliasType(ty) => {
                source.aliases.iter().all(|(_, aliased)| aliased != ty).then_some(())?;
                let alias = source.declare_fresh("Alias", Kind::Type);
                source.aliases.push((alias, ty.clone()));
            }
            Rewrite::Rename(symbol, name) => {
                source.symbols.iter().all(|declaration| declaration.name != *name).then_some(())?;
                source[*symbol].name = name.clone();
            }
            Rewrite::SwapVariableNames(first, second) => {
                for declaration in source
                    .symbols
                    .iter_mut()
                    .filter(|declaration| matches!(declaration.kind, Kind::Variable(..)))
                {
                    if declaration.name == *first {
                        declaration.name = second.clone();
                    } else if declaration.name == *second {
                        declaration.name = first.clone();
                    }
                }
            }
            Rewrite::MoveIntoModule(symbol, module) => {
                source[*symbol].module.replace(*module).is_none().then_some(())?
            }
            Rewrite::AddUnusedField(ty, value) => {
                // A quantifier over values ranges over every field of its type, and it always
                // writes that type.
                let spec = source.items.iter().filter(|item| {
                    item.declares.is_none_or(|symbol| source[symbol].kind == Kind::Helper)
                });
                let is_quantified = |part: &Part| matches!(part, Part::Type(Ty::Ref(written)) if ty.subterms().contains(&&**written));
                (!spec.flat_map(|item| descendants(&item.parts)).any(is_quantified))
                    .then_some(())?;
                let field = source.declare_fresh("unused", Kind::Field);
                source.insert(Slot::Fields, code!["pub ", field, ": ", ty, ",\n"]);
                source.insert(Slot::Initializers, code![field, ": ", *value, ",\n"]);
            }
        }
        Some(source)
    }
}

fn pick<'a, T>(list: &'a [T], dice: &mut Dice) -> Option<&'a T> {
    (!list.is_empty()).then(|| dice.one_of(list))
}

/// The types that the source writes, and the types inside them.
fn written_types(source: &Source) -> Vec<&Ty> {
    source
        .parts()
        .into_iter()
        .flat_map(|part| if let Part::Type(ty) = part { ty.subterms() } else { vec![] })
        .collect()
}

/// A node that reads a variable and borrows nothing, and whether it is in the `#[spec]` block. A
/// third are in communication predicates.
fn target<'a>(
    source: &'a Source,
    dice: &mut Dice,
    admits: &dyn Fn(&Node) -> bool,
) -> Option<(&'a Node, bool)> {
    let is_spec =
        |item: &Item| item.parts.iter().any(|part| matches!(part, Part::Slot(Slot::SpecFunctions)));
    let nodes = |item: &'a Item| {
        descendants(&item.parts)
            .into_iter()
            .filter_map(Part::node)
            .map(move |node| (node, is_spec(item)))
    };
    let mut nodes: Vec<(&Node, bool)> = source.items.iter().flat_map(nodes).collect();
    nodes.retain(|(node, _)| {
        admits(node) && !node.ty.borrows() && !source.free_variables(node).is_empty()
    });
    if dice.percent(33) {
        let is_heard_of = |variable: &Symbol| {
            source.variable(*variable).is_some_and(|(ty, _)| *ty.referent() == Ty::HeardOf)
        };
        nodes.retain(|(node, _)| source.free_variables(node).iter().any(is_heard_of));
    }
    pick(&nodes, dice).copied()
}

fn calls_spec_function(source: &Source, node: &Node) -> bool {
    descendants(&node.parts)
        .into_iter()
        .any(|part| matches!(part, Part::Use(symbol) if source[*symbol].kind == Kind::SpecFunction))
}

/// Declares a second variable for the value of `variable`, and returns it with the expression that
/// initializes it.
fn copy_of(source: &mut Source, variable: Symbol, keeps_name: bool) -> (Symbol, Vec<Part>) {
    let (ty, binding) = source
        .variable(variable)
        .map(|(ty, binding)| (ty.clone(), binding))
        .expect("a free variable is a variable");
    let value = match &ty {
        Ty::Ref(_) if binding == Binding::Mutable => code!["&*", variable],
        ty if ty.is_copy() => code![variable],
        _ => code![variable, ".clone()"],
    };
    let kind = Kind::Variable(ty, Binding::Immutable);
    let copy = match keeps_name && binding != Binding::Receiver {
        true => source.declare(source[variable].name.clone(), kind),
        false => source.declare_fresh("alias", kind),
    };
    (copy, value)
}

fn substitute(node: &mut Node, from: Symbol, to: Symbol) {
    visit_mut(&mut node.parts, &mut |part| {
        if matches!(part, Part::Use(symbol) if *symbol == from) {
            *part = Part::Use(to);
        }
    });
}

fn extract(source: &mut Source, node: &Node, into: &Kind) {
    let (mut body, mut parameters, mut arguments) = (node.clone(), vec![], vec![]);
    for variable in source.free_variables(node) {
        let (parameter, argument) = copy_of(source, variable, true);
        substitute(&mut body, variable, parameter);
        parameters
            .extend(source.variable(parameter).map(|(ty, _)| code![Declare(parameter), ": ", ty]));
        arguments.push(argument);
    }
    let name = source.declare_fresh("extracted", into.clone());
    let prefix = if *into == Kind::Helper { "" } else { "Self::" };
    let call = source.node(
        Role::Value,
        node.ty.clone(),
        true,
        code![prefix, name, "(", separated(arguments, ", "), ")"],
    );
    source.replace(node.id, call);
    let function = code![
        "pub fn ",
        Declare(name),
        "(",
        separated(parameters, ", "),
        ") -> ",
        &node.ty,
        " {\n",
        body,
        "\n}\n"
    ];
    match into {
        Kind::Helper => {
            source.items.push(Item { declares: Some(name), parts: code!["#[pure]\n", function] })
        }
        _ => source.insert(Slot::SpecFunctions, function),
    }
}

fn alias_variable(source: &mut Source, node: &Node, variable: Symbol, shadows: bool) -> Option<()> {
    let is_statement = node.role == Role::Statement;
    let may_change =
        is_statement && matches!(source.variable(variable), Some((_, Binding::Mutable)));
    (source.free_variables(node).contains(&variable) && !may_change).then_some(())?;
    let (alias, value) = copy_of(source, variable, shadows);
    let mut body = node.clone();
    substitute(&mut body, variable, alias);
    let [open, between, close] =
        if is_statement { ["{\nlet ", ";\n", "}\n"] } else { ["{ let ", "; ", " }"] };
    let block = source.node(
        node.role,
        node.ty.clone(),
        false,
        code![open, Declare(alias), " = ", value, between, body, close],
    );
    source.replace(node.id, block);
    Some(())
}
