//! The word of every calculation, written into the text.
//!
//! A text says `p.x + 1` and not of which word the sum is, so that it reads like the Rust it was. Where that decides the meaning,
//! interpreter and prover read another form of the text, in which the expression is the argument of a call that no user can write:
//!
//! ```text
//! (op + (field p x) 1)        becomes, for x: u8,     (call "in u8" (op + (field p x) 1))
//! ```
//!
//! `usize` and `u64` stay as they are: numbers are theirs where nothing else is said. So for most texts there is no other form.

use super::sorts::{SortError, calculates, numbers};
use super::{Algorithm, Expr, ExprNode, Op};
use crate::datum::Sort;
use std::collections::BTreeSet;

/// What the name of the call begins with; the name of the word follows. Rust has no names with blanks.
const CALL: &str = "in ";

/// The text in which calculations in signed words and in words of less than 64 bits name their word; none where there are none.
///
/// # Errors
/// When the sorts of the text do not fit.
pub fn with_widths(algorithm: &Algorithm) -> Result<Option<Algorithm>, SortError> {
    let numbers = numbers(algorithm)?.in_order;
    if !numbers.iter().any(is_named) {
        return Ok(None);
    }
    let (mut wide, mut numbers) = (algorithm.clone(), numbers.into_iter());
    for function in wide.all_functions_mut() {
        if let Ok(body) = &mut function.body {
            name_words(body, &mut numbers);
        }
    }
    Ok(Some(wide))
}

/// The sorts of the numbers that a text writes or calculates.
///
/// # Errors
/// When the sorts of the text do not fit.
pub fn calculated(algorithm: &Algorithm) -> Result<BTreeSet<Sort>, SortError> {
    Ok(numbers(algorithm)?.sorts)
}

/// Whether a process may count without a practical bound: it adds in a word of 32 bits or more.
///
/// # Errors
/// When the sorts of the text do not fit.
pub fn counts_in_words(algorithm: &Algorithm) -> Result<bool, SortError> {
    let (mut numbers, mut found) = (numbers(algorithm)?.in_order.into_iter(), false);
    // The specification comes last and changes nothing.
    let functions = algorithm.all_functions().count() - algorithm.specs.len();
    for body in algorithm.all_functions().take(functions).filter_map(|f| f.body.as_ref().ok()) {
        body.walk(&mut |e| {
            let sort = if calculates(&e.node) { numbers.next() } else { None };
            let grows = matches!(e.node, ExprNode::Op(Op::Add | Op::Sub | Op::Mul, ..));
            found |= grows && matches!(sort, Some(Sort::Word("u32" | "u64" | "i32" | "i64")));
        });
    }
    Ok(found)
}

/// The word that the call of `name` stands for, if it is one of these.
pub fn word_of(name: &str) -> Option<Sort> {
    let name = name.strip_prefix(CALL)?;
    crate::word::WORDS.iter().find(|word| **word == name).map(|word| Sort::Word(word))
}

fn is_named(sort: &Sort) -> bool {
    matches!(sort, Sort::Word(name) if *name != "u64" && crate::word::WORDS.contains(name))
}

fn name_words(e: &mut Expr, numbers: &mut impl Iterator<Item = Sort>) {
    let sort = calculates(&e.node).then(|| numbers.next().expect("inference meets every calculation once, in the order of `walk`"));
    e.children_mut().into_iter().for_each(|child| name_words(child, numbers));
    // Of natural numbers literals are what they are, and the difference that ends at zero has no width.
    let matters = |sort: &Sort| matches!(e.node, ExprNode::Op(..)) || sort.range().is_some_and(|range| *range.start() < 0);
    if let Some(Sort::Word(word)) = sort.filter(|sort| is_named(sort) && matters(sort)) {
        let inner = std::mem::replace(&mut e.node, ExprNode::Unit);
        e.node = ExprNode::Call(format!("{CALL}{word}"), vec![Expr { node: inner, at: e.at }]);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ir::sample::of_values;
    use crate::ir::text::{parse_functions, print_function};

    /// The body of an update in the form that names words, where there is one.
    fn named(word: &'static str, body: &str) -> Option<String> {
        let mut algorithm = of_values(Sort::Word(word));
        algorithm.rounds[0].update = parse_functions(&format!("(fn update (p mailbox ctx) {body})")).expect(body).remove(0);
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
        assert_eq!(named("u8", "(op > (op + (method len mailbox) 1) 2)"), None, "of `usize` nothing is said");
        for (word, body, expected) in [
            ("u8", sum, "(set (field p x) (call in u8 (op + (field p x) 1)))"),
            ("i32", sum, "(set (field p x) (call in i32 (op + (field p x) (call in i32 1))))"),
            ("u8", "(op > (op * (field p x) (op - 9 2)) 1)", "(op > (call in u8 (op * (field p x) (call in u8 (op - 9 2)))) 1)"),
            (
                "u16",
                "(tuple (op + (field p x) 1) (op + (method n ctx) 1))",
                "(tuple (call in u16 (op + (field p x) 1)) (op + (method n ctx) 1))",
            ),
            ("i64", "(method saturating_sub (field p x) 1)", "(call in i64 (method saturating_sub (field p x) (call in i64 1)))"),
            // Closures are known after what they are applied to.
            (
                "u8",
                "(method all mailbox (lam ((tp v _)) (op > (op + v 1) 2)))",
                "(method all mailbox (lam ((tp v _)) (op > (call in u8 (op + v 1)) 2)))",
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
