//! The source of a generated algorithm as a tree that knows its types and names.
//!
//! The tree is Rust text with structure only where a rewrite needs it: expressions with their
//! types, declarations and uses of names, and written types. `p.a + 1` is a [`Node`] of type `u8`
//! with the parts `[Operand(p.a), Text(" + "), Operand(1)]`. So a rewrite works on every construct
//! without knowing any of them.

mod print;
mod ty;

pub(crate) use ty::{DataType, Integer, Ty, Variant};

/// Concatenates text, nodes, types and parts into a list of [`Part`]s.
macro_rules! code {
    ($($piece:expr),* $(,)?) => {{
        let pieces: &mut [Vec<$crate::tree::Part>] = &mut [$($crate::tree::IntoParts::into_parts($piece)),*];
        pieces.iter_mut().flat_map(std::mem::take).collect::<Vec<_>>()
    }};
}
pub(crate) use code;

/// A generated algorithm. `Display` prints its file.
#[derive(Clone, Default, Debug)]
pub struct Source {
    pub(crate) symbols: Vec<Declaration>,
    pub(crate) items: Vec<Item>,
    /// Each type is printed as its alias, except in the definition of that alias.
    pub(crate) aliases: Vec<(Symbol, Ty)>,
    nodes: usize,
}

/// The name of the state type in every source.
pub(crate) const STATE_NAME: &str = "Case";

/// A declared name. Two variables with the same spelling are two symbols.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Symbol(usize);

/// Identifies a node, also after other nodes were added or removed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct NodeId(usize);

#[derive(Clone, Debug)]
pub struct Declaration {
    pub name: String,
    pub kind: Kind,
    /// The module that the item was moved into.
    pub module: Option<Module>,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Kind {
    Variable(Ty, Binding),
    Field,
    /// A `#[pure]` function.
    Helper,
    /// A function of the `#[spec]` block, with or without a mark.
    SpecFunction,
    /// A data type, an alias or a round.
    Type,
    Variant,
    State,
}

/// What restricts the use of a variable.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Binding {
    Immutable,
    /// `let mut`, or the `&mut` state of `update`.
    Mutable,
    /// An integer whose type rustc infers later or defaults, so no method can be called on it.
    Inferred,
    /// `self`
    Receiver,
}

/// How the rest of the file names an item in a module.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Module {
    Glob,
    Qualified,
}

/// Top-level items that move together.
#[derive(Clone, Debug)]
pub(crate) struct Item {
    pub declares: Option<Symbol>,
    pub parts: Vec<Part>,
}

#[derive(Clone, Debug)]
pub(crate) enum Part {
    Text(String),
    Declare(Symbol),
    Use(Symbol),
    Type(Ty),
    Node(Node),
    /// A node that needs parentheses unless it is tight.
    Operand(Node),
    /// Where a rewrite may insert code.
    Slot(Slot),
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Slot {
    /// Among the fields of the state.
    Fields,
    /// Among the fields of the struct literal in `init`.
    Initializers,
    /// Among the functions of the `#[spec]` block.
    SpecFunctions,
}

/// An expression, a statement or an optional function.
#[derive(Clone, Debug)]
pub(crate) struct Node {
    pub id: NodeId,
    pub role: Role,
    pub ty: Ty,
    /// Whether a method can be called on it without parentheses.
    pub tight: bool,
    pub parts: Vec<Part>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Role {
    /// An expression that assigns to no outer variable and moves out of none.
    Value,
    /// A variable or a field that may only be borrowed.
    Place,
    /// Statements that declare nothing for the code after them.
    Statement,
    /// A function that nothing calls and that may be left out.
    Function,
}

impl Source {
    pub(crate) fn declare(&mut self, name: impl Into<String>, kind: Kind) -> Symbol {
        self.symbols.push(Declaration { name: name.into(), kind, module: None });
        Symbol(self.symbols.len() - 1)
    }

    /// Declares a symbol whose name, `stem` and a number, no other symbol has.
    pub(crate) fn declare_fresh(&mut self, stem: &str, kind: Kind) -> Symbol {
        self.declare(format!("{stem}{}", self.symbols.len()), kind)
    }

    pub(crate) fn node(&mut self, role: Role, ty: Ty, tight: bool, parts: Vec<Part>) -> Node {
        self.nodes += 1;
        Node { id: NodeId(self.nodes), role, ty, tight, parts }
    }

    pub(crate) fn all_symbols(&self) -> impl Iterator<Item = Symbol> + use<> {
        (0..self.symbols.len()).map(Symbol)
    }

    /// The type and binding of a symbol, if it is a variable.
    pub(crate) fn variable(&self, symbol: Symbol) -> Option<(&Ty, Binding)> {
        if let Kind::Variable(ty, binding) = &self[symbol].kind {
            Some((ty, *binding))
        } else {
            None
        }
    }

    /// Every part, outer ones first.
    pub(crate) fn parts(&self) -> Vec<&Part> {
        self.items.iter().flat_map(|item| descendants(&item.parts)).collect()
    }

    /// Every node, outer ones first.
    pub(crate) fn nodes(&self) -> Vec<&Node> {
        self.parts().into_iter().filter_map(Part::node).collect()
    }

    pub(crate) fn find(&self, id: NodeId) -> Option<&Node> {
        self.nodes().into_iter().find(|node| node.id == id)
    }

    pub(crate) fn visit_mut(&mut self, visit: &mut dyn FnMut(&mut Part)) {
        self.items.iter_mut().for_each(|item| visit_mut(&mut item.parts, visit));
    }

    /// Puts `new` in the place of the node `id`.
    pub(crate) fn replace(&mut self, id: NodeId, new: Node) {
        let mut new = Some(new);
        self.visit_mut(&mut |part| {
            if let Part::Node(node) | Part::Operand(node) = part
                && let Some(new) = new.take_if(|_| node.id == id)
            {
                *node = new;
            }
        });
    }

    /// Inserts code before a slot.
    pub(crate) fn insert(&mut self, slot: Slot, parts: Vec<Part>) {
        let is_slot = |part: &Part| matches!(part, Part::Slot(found) if *found == slot);
        let found = self
            .items
            .iter_mut()
            .find_map(|item| Some((item.parts.iter().position(is_slot)?, item)));
        let (position, item) = found.expect("every source has every slot directly in an item");
        item.parts.splice(position..position, parts);
    }

    /// The variables that a node uses and does not declare.
    pub(crate) fn free_variables(&self, node: &Node) -> Vec<Symbol> {
        let parts = descendants(&node.parts);
        let is_declared = |symbol: Symbol| {
            parts.iter().any(|part| matches!(part, Part::Declare(declared) if *declared == symbol))
        };
        let used = parts
            .iter()
            .filter_map(|part| if let Part::Use(symbol) = part { Some(*symbol) } else { None });
        let mut free: Vec<Symbol> = used
            .filter(|symbol| self.variable(*symbol).is_some() && !is_declared(*symbol))
            .collect();
        free.sort();
        free.dedup();
        free
    }
}

impl std::ops::Index<Symbol> for Source {
    type Output = Declaration;
    fn index(&self, symbol: Symbol) -> &Declaration {
        &self.symbols[symbol.0]
    }
}

impl std::ops::IndexMut<Symbol> for Source {
    fn index_mut(&mut self, symbol: Symbol) -> &mut Declaration {
        &mut self.symbols[symbol.0]
    }
}

impl Part {
    pub(crate) fn node(&self) -> Option<&Node> {
        if let Part::Node(node) | Part::Operand(node) = self { Some(node) } else { None }
    }
}

/// These parts and all parts below them, outer ones first.
pub(crate) fn descendants(parts: &[Part]) -> Vec<&Part> {
    let (mut found, mut pending): (Vec<&Part>, Vec<&Part>) = (vec![], parts.iter().rev().collect());
    while let Some(part) = pending.pop() {
        found.push(part);
        pending.extend(part.node().into_iter().flat_map(|node| node.parts.iter().rev()));
    }
    found
}

/// Visits these parts and all parts below them, outer ones first.
pub(crate) fn visit_mut(parts: &mut [Part], visit: &mut dyn FnMut(&mut Part)) {
    for part in parts {
        visit(part);
        if let Part::Node(node) | Part::Operand(node) = part {
            visit_mut(&mut node.parts, visit);
        }
    }
}

/// The pieces with a separator between them.
pub(crate) fn separated<T: IntoParts>(
    pieces: impl IntoIterator<Item = T>,
    separator: &str,
) -> Vec<Part> {
    let with_separator = |(k, piece): (usize, T)| code![if k == 0 { "" } else { separator }, piece];
    pieces.into_iter().enumerate().flat_map(with_separator).collect()
}

/// What [`code!`] accepts.
pub(crate) trait IntoParts {
    fn into_parts(self) -> Vec<Part>;
}

macro_rules! into_parts {
    ($($ty:ty: |$piece:ident| $parts:expr;)*) => {$(
        impl IntoParts for $ty {
            fn into_parts(self) -> Vec<Part> {
                let $piece = self;
                $parts
            }
        }
    )*};
}
into_parts! {
    &str: |text| if text.is_empty() { vec![] } else { vec![Part::Text(text.into())] };
    String: |text| vec![Part::Text(text)];
    Symbol: |symbol| vec![Part::Use(symbol)];
    &Ty: |ty| vec![Part::Type(ty.clone())];
    Node: |node| vec![Part::Node(node)];
    Part: |part| vec![part];
    Vec<Part>: |parts| parts;
}
