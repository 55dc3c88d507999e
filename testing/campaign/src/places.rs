//! Where a text can be changed: its functions, statements and expressions as ranges of bytes, so
//! that the rest stays as it was written.

use std::ops::Range;
use syn::spanned::Spanned;
use syn::visit::{self, Visit};

/// A part of a text and what stands there instead.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Edit {
    /// Bytes of the text.
    pub range: Range<usize>,
    /// What replaces them.
    pub new: String,
}

impl Edit {
    /// Leaves a part out.
    pub(crate) fn without(range: Range<usize>) -> Edit {
        Edit { range, new: String::new() }
    }
}

/// The text after some edits that do not overlap.
pub(crate) fn edited(text: &str, edits: &[Edit]) -> String {
    let mut edits: Vec<&Edit> = edits.iter().collect();
    edits.sort_by_key(|edit| std::cmp::Reverse(edit.range.start));
    edits.into_iter().fold(text.to_string(), |mut text, edit| {
        text.replace_range(edit.range.clone(), &edit.new);
        text
    })
}

/// An expression.
#[derive(Clone, Debug)]
pub(crate) struct Place {
    /// Where it is.
    pub range: Range<usize>,
    /// The expressions directly below it.
    pub inside: Vec<Range<usize>>,
    /// The function that it is in, by number.
    pub function: usize,
    /// A word or sign of it that others may replace: an operator, a method, a number.
    pub word: Option<Range<usize>>,
}

/// What a text consists of.
#[derive(Default, Debug)]
pub(crate) struct Places {
    /// Functions by name, with their attributes.
    pub functions: Vec<(String, Range<usize>)>,
    /// Statements, outer ones first.
    pub statements: Vec<Range<usize>>,
    /// Expressions, outer ones first.
    pub expressions: Vec<Place>,
    /// The fields of structs: the name, where it is declared, and where it gets its first value.
    pub fields: Vec<(String, Vec<Range<usize>>)>,
    /// Items: structs and implementations, by the name of the type.
    pub items: Vec<(String, Range<usize>)>,
    open: Vec<usize>,
}

impl Places {
    /// The places of a text; none where it is no Rust.
    pub(crate) fn of(text: &str) -> Option<Places> {
        let file = syn::parse_file(text).ok()?;
        let mut places = Places::default();
        places.visit_file(&file);
        Some(places)
    }
    fn field(&mut self, name: String, range: Range<usize>) {
        match self.fields.iter_mut().find(|(known, _)| *known == name) {
            Some((_, ranges)) => ranges.push(range),
            None => self.fields.push((name, vec![range])),
        }
    }
}

fn range(of: &impl Spanned) -> Range<usize> {
    of.span().byte_range()
}

fn last(ty: &syn::Type) -> String {
    match ty {
        syn::Type::Path(path) => {
            path.path.segments.last().map(|segment| segment.ident.to_string()).unwrap_or_default()
        }
        _ => String::new(),
    }
}

impl<'ast> Visit<'ast> for Places {
    fn visit_item_struct(&mut self, item: &'ast syn::ItemStruct) {
        self.items.push((item.ident.to_string(), range(item)));
        for field in &item.fields {
            self.field(
                field.ident.as_ref().map(ToString::to_string).unwrap_or_default(),
                range(field),
            );
        }
    }
    fn visit_item_impl(&mut self, item: &'ast syn::ItemImpl) {
        self.items.push((last(&item.self_ty), range(item)));
        visit::visit_item_impl(self, item);
    }
    fn visit_impl_item_fn(&mut self, function: &'ast syn::ImplItemFn) {
        self.functions.push((function.sig.ident.to_string(), range(function)));
        visit::visit_impl_item_fn(self, function);
    }
    fn visit_field_value(&mut self, value: &'ast syn::FieldValue) {
        if let syn::Member::Named(name) = &value.member {
            self.field(name.to_string(), range(value));
        }
        visit::visit_field_value(self, value);
    }
    fn visit_stmt(&mut self, statement: &'ast syn::Stmt) {
        self.statements.push(range(statement));
        visit::visit_stmt(self, statement);
    }
    fn visit_expr(&mut self, expression: &'ast syn::Expr) {
        let here = range(expression);
        if let Some(parent) = self.open.last() {
            self.expressions[*parent].inside.push(here.clone());
        }
        let word = match expression {
            syn::Expr::Binary(binary) => Some(range(&binary.op)),
            syn::Expr::MethodCall(call) => Some(range(&call.method)),
            syn::Expr::Lit(literal) => Some(range(literal)),
            _ => None,
        };
        self.open.push(self.expressions.len());
        self.expressions.push(Place {
            range: here,
            inside: vec![],
            function: self.functions.len(),
            word,
        });
        visit::visit_expr(self, expression);
        self.open.pop();
    }
}
