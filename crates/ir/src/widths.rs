//! The integer types of calculations, for programs that read the IR. The tools of Heardof read them
//! from the typed program.
//!
//! The IR says `p.x + 1` and not which type the sum has. [`with_widths`] adds that as a call with a
//! reserved name:
//!
//! ```text
//! (op + (field p x) 1)        becomes, for x: u8,     (ascribe "u8" (op + (field p x) 1))
//! ```
//!
//! Calculations in `usize` and `u64` stay as they are.

#![allow(deprecated, reason = "these functions use each other")]

use crate::sorts::{SortError, calculates, resolve};
use heardof_lean::LeanCollect;
use heardof_model::datum::Sort;
use heardof_model::ir::ascription::Ascription;
use heardof_model::ir::{Algorithm, Expr, ExprNode, Op};
use heardof_model::word::WORDS;
use std::collections::BTreeSet;

/// The text in which calculations in signed words and in words of less than 64 bits name their
/// word; none where there are none.
///
/// # Errors
/// When the sorts of the text do not fit.
#[deprecated(note = "the tools read integer types from the typed program")]
pub fn with_widths(algorithm: &Algorithm) -> Result<Option<Algorithm>, SortError> {
    let sorts: Vec<Option<Sort>> =
        calculations(algorithm, usize::MAX)?.into_iter().map(|(_, sort)| sort).collect();
    if !sorts.iter().flatten().any(is_named) {
        return Ok(None);
    }
    let (mut wide, mut sorts) = (algorithm.clone(), sorts.into_iter());
    wide.all_functions_mut()
        .filter_map(|f| f.body.as_mut().ok())
        .for_each(|body| name_words(body, &mut sorts));
    Ok(Some(wide))
}

/// The sorts of the numbers that a text writes or calculates.
///
/// # Errors
/// When the sorts of the text do not fit.
#[deprecated(note = "the tools read integer types from the typed program")]
pub fn calculated(algorithm: &Algorithm) -> Result<BTreeSet<Sort>, SortError> {
    let resolution = resolve(algorithm)?;
    let results = calculations(algorithm, usize::MAX)?.into_iter().filter_map(|(_, sort)| sort);
    Ok(resolution
        .literals
        .iter()
        .filter_map(|ty| resolution.sort(ty))
        .chain(results)
        .lean_collect())
}

/// Whether a process may count without a practical bound: it adds in a word of 32 bits or more.
///
/// # Errors
/// When the sorts of the text do not fit.
#[deprecated(note = "the tools read integer types from the typed program")]
pub fn counts_in_words(algorithm: &Algorithm) -> Result<bool, SortError> {
    // The specification comes last and changes nothing.
    let calculations =
        calculations(algorithm, algorithm.all_functions().count() - algorithm.specs.len())?;
    Ok(calculations.iter().any(|(e, sort)| {
        matches!(e.node, ExprNode::Op(Op::Add | Op::Sub | Op::Mul, ..))
            && matches!(sort, Some(Sort::Word("u32" | "u64" | "i32" | "i64")))
    }))
}

/// The word that the call of `name` stands for, if it is one of these.
#[deprecated(note = "the tools read integer types from the typed program")]
pub fn word_of(name: &str) -> Option<Sort> {
    let Ascription { variable: None, written } = Ascription::named(name)? else { return None };
    WORDS.iter().find(|word| **word == written).map(|word| Sort::Word(word))
}

/// Every expression of the first `functions` functions, parents first, with its sort if it is a
/// calculation.
fn calculations(
    algorithm: &Algorithm,
    functions: usize,
) -> Result<Vec<(&Expr, Option<Sort>)>, SortError> {
    let (resolution, mut all) = (resolve(algorithm)?, vec![]);
    for body in algorithm.all_functions().take(functions).filter_map(|f| f.body.as_ref().ok()) {
        body.walk(&mut |e| {
            all.push((
                e,
                resolution
                    .ty(e)
                    .filter(|_| calculates(&resolution, e))
                    .and_then(|ty| resolution.sort(ty)),
            ))
        });
    }
    Ok(all)
}

fn is_named(sort: &Sort) -> bool {
    matches!(sort, Sort::Word(name) if *name != "u64" && WORDS.contains(name))
}

fn name_words(e: &mut Expr, sorts: &mut impl Iterator<Item = Option<Sort>>) {
    let sort = sorts.next().flatten();
    e.children_mut().into_iter().for_each(|child| name_words(child, sorts));
    // Unsigned literals and saturating differences mean the same at every width.
    let matters = |sort: &Sort| {
        matches!(e.node, ExprNode::Op(..)) || sort.range().is_some_and(|range| *range.start() < 0)
    };
    if let Some(Sort::Word(written)) = sort.filter(|sort| is_named(sort) && matters(sort)) {
        let node = std::mem::replace(&mut e.node, ExprNode::Unit);
        e.node = Ascription { variable: None, written }.around(Expr { node, at: e.at });
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sample::of_values;
    use heardof_model::ir::text::{parse_functions, print_function};

    /// The body of an update in the form that names words, where there is one.
    fn named(word: &'static str, body: &str) -> Option<String> {
        let mut algorithm = of_values(Sort::Word(word));
        algorithm.rounds[0].update =
            parse_functions(&format!("(fn update (p mailbox ctx) {body})")).expect(body).remove(0);
        let wide = with_widths(&algorithm).expect("its sorts fit")?;
        let text = print_function(&wide.rounds[0].update);
        Some(text["(fn update (p mailbox ctx) ".len()..text.len() - 1].to_string())
    }

    #[test]
    fn calculations_name_their_word_where_it_matters() {
        let sum = "(set (field p x) (op + (field p x) 1))";
        for word in ["u64", "element"] {
            assert_eq!(named(word, sum), None, "{word}");
        }
        assert_eq!(
            named("u8", "(op > (op + (method len mailbox) 1) 2)"),
            None,
            "of `usize` nothing is said"
        );
        for (word, body, expected) in [
            ("u8", sum, "(set (field p x) (ascribe \"u8\" (op + (field p x) 1)))"),
            (
                "i32",
                sum,
                "(set (field p x) (ascribe \"i32\" (op + (field p x) (ascribe \"i32\" 1))))",
            ),
            (
                "u8",
                "(op > (op * (field p x) (op - 9 2)) 1)",
                "(op > (ascribe \"u8\" (op * (field p x) (ascribe \"u8\" (op - 9 2)))) 1)",
            ),
            (
                "u16",
                "(tuple (op + (field p x) 1) (op + (method n ctx) 1))",
                "(tuple (ascribe \"u16\" (op + (field p x) 1)) (op + (method n ctx) 1))",
            ),
            (
                "i64",
                "(method saturating_sub (field p x) 1)",
                "(ascribe \"i64\" (method saturating_sub (field p x) (ascribe \"i64\" 1)))",
            ),
            // Closures are known after what they are applied to.
            (
                "u8",
                "(method all mailbox (lam ((tp v _)) (op > (op + v 1) 2)))",
                "(method all mailbox (lam ((tp v _)) (op > (ascribe \"u8\" (op + v 1)) 2)))",
            ),
        ] {
            assert_eq!(named(word, body).as_deref(), Some(expected), "{word}");
        }
    }

    #[test]
    fn the_call_is_no_name_of_rust() {
        assert_eq!(word_of("in u8"), Some(Sort::Word("u8")));
        assert_eq!([word_of("in_u8"), word_of("u8"), word_of("in bool")], [None, None, None]);
    }
}
