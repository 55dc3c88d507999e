//! How a symbol is shown to people. For example, `log_at_term(i, k)` is `log(i)[k − 1].term`.
//!
//! Solvers and certificates see only the name of a symbol.

use super::{Fun, Term, TermNode, Terms};
use std::sync::Arc;

/// How the applications of a symbol are written.
#[derive(Clone, Default, Debug)]
pub struct Notation {
    /// A text with [`Notation::ARGUMENT`] or [`Notation::POSITION`] for each argument.
    pub template: String,
    /// The names of the results from 0 on, if they are the variants of an enum.
    pub variants: Vec<String>,
    /// Whether the result −1 stands for `None`.
    pub is_optional: bool,
    /// Whether the template is the name of a constant, which stands for every application.
    pub is_constant: bool,
}

impl Notation {
    /// Stands for the next argument.
    pub const ARGUMENT: char = '$';
    /// The same for a position that counts from 1. It is shown as an index.
    pub const POSITION: char = '@';

    /// What a result stands for, unless it is just a number.
    pub(crate) fn name_of(&self, result: i64) -> Option<&str> {
        match usize::try_from(result) {
            Ok(index) => self.variants.get(index).map(String::as_str),
            Err(_) => (self.is_optional && result == -1).then_some("None"),
        }
    }
}

impl Terms {
    /// Sets the notation of a symbol, unless it has another number of arguments.
    pub fn set_notation(&mut self, fun: Fun, notation: Notation) {
        let holes = notation.template.matches([Notation::ARGUMENT, Notation::POSITION]).count();
        if notation.is_constant || holes == self.symbol(fun).arguments.len() {
            let notations = Arc::make_mut(&mut self.notations);
            notations.resize(self.symbols.len(), None);
            notations[fun.0 as usize] = Some(notation);
        }
    }

    /// The name of the constant that a symbol stands for.
    pub fn constant_name(&self, fun: Fun) -> Option<&str> {
        let notation = self.notations.get(fun.0 as usize)?.as_ref()?;
        notation.is_constant.then_some(&notation.template)
    }

    /// The notation of a symbol whose result the term is, or may be.
    pub(crate) fn notation(&self, term: Term) -> Option<&Notation> {
        match *self.node(term) {
            TermNode::App(fun, _) => self.notations.get(fun.0 as usize)?.as_ref(),
            TermNode::Ite(_, a, b) => self.notation(a).or_else(|| self.notation(b)),
            _ => None,
        }
    }
}
