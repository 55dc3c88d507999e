//! Reads an expression as the body of one more helper of an algorithm. It needs no source file, so
//! the algorithm may be a compiled one.
//!
//! Example: `s.count(|q| s[q].x == 0)`, with the variable `s` of the type `System`.

use crate::{Diagnostic, brackets, file};
use heardof_core::describe::{DescribeError, with_helper};
use heardof_core::ir::ascription::{Ascription, Subject};
use heardof_core::ir::{Algorithm, Expr, ExprNode, Function, Pos, text};
use heardof_syntax::Errors;
use heardof_syntax::lower::{self, Item, Rules, Sibling};
use syn::parse::Parser;

/// The name of the helper. No function of a user has it.
const NAME: &str = "the expression";

/// `algorithm` with `source` as its last helper. `variables` are the names and types of the
/// parameters. Beside a system `s`, a field of a `Pid` variable is that of its state: `p0.x` is
/// `s[p0].x`.
///
/// # Errors
/// The first error, at its position in `source`.
pub fn add(
    algorithm: &Algorithm,
    source: &str,
    variables: &[(String, &str)],
) -> Result<Algorithm, Diagnostic> {
    let read = || {
        with_helper(algorithm, helper(algorithm, source, variables)?).map_err(|error| match error {
            DescribeError::Sort(error) if error.function == NAME => {
                error_at(error.at, error.message)
            }
            other => error_at(Pos::default(), other),
        })
    };
    crate::with_stack(|| Ok(read())).map_err(|error| error_at(Pos::default(), error))?
}

fn error_at(at: Pos, message: impl ToString) -> Diagnostic {
    file::at(at.line as usize, at.column as usize, message.to_string(), "")
}

fn helper(
    algorithm: &Algorithm,
    source: &str,
    variables: &[(String, &str)],
) -> Result<Function, Diagnostic> {
    let first = |error| Diagnostic::of(0, error).next().expect("an error has a message");
    brackets::check(source)?;

    let parameters: String = variables.iter().map(|(name, _)| format!("{name}: &_,")).collect();
    let head = format!("fn __expression({parameters}) -> _ {{}}");
    let mut item: syn::ItemFn = syn::parse_str(&head).map_err(first)?;
    item.block.stmts = syn::Block::parse_within.parse_str(source).map_err(first)?;

    // The IR does not tell which helpers belong to the specification, so `Self::` finds them all.
    let sibling = |function: &Function| {
        let is_method = function.params.first().is_some_and(|name| name == "self");
        (function.name.clone(), if is_method { Sibling::Method } else { Sibling::Function })
    };
    let marked = algorithm.specs.iter().map(|spec| (spec.name.clone(), Sibling::Marked));
    let siblings = marked.chain(algorithm.functions.iter().map(sibling)).collect();
    let rules = Rules { item: Item::Spec, siblings };

    let mut errors = Errors::default();
    let lowered = lower::function(&item.sig, &item.block, None, &rules, &mut errors);
    if let Some(error) = errors.into_iter().next() {
        return Err(first(error));
    }

    let parsed = text::parse_functions(&lowered.text);
    let function = parsed.map_err(|error| error_at(Pos::default(), error))?.remove(0);
    let ascribe = |body, (name, written): &(String, &str)| {
        Expr::new(
            Ascription::Type(Subject::Variable(name.clone()), written.to_string()).around(body),
        )
    };
    let body = function.body.map(|mut body| {
        index_processes(&mut body, variables);
        variables.iter().fold(body, ascribe)
    });
    Ok(Function { name: NAME.into(), params: function.params, body })
}

fn index_processes(e: &mut Expr, variables: &[(String, &str)]) {
    let is_declared = |name: &str, ty: &str| variables.contains(&(name.into(), ty));
    if let ExprNode::Field(of, _) = &mut e.node
        && matches!(&of.node, ExprNode::Var(name) if is_declared(name, "Pid"))
        && is_declared("s", "System")
    {
        let system = Expr { at: of.at, node: ExprNode::Var("s".into()) };
        of.node = ExprNode::Index(Box::new(system), of.clone());
    }
    e.children_mut().into_iter().for_each(|child| index_processes(child, variables));
}
