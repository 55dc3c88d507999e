//! SHA-256 digests of formulas. Formulas with the same digest are equivalent, in any two problems.
//!
//! A digest ignores what an edit elsewhere in the file changes: the numbers of terms and bound
//! variables, and the order of commutative operands. For example, `∀i. x(i) = v` and
//! `∀j. v = x(j)` have the same digest.

use crate::prove::certificates::with_steps;
use heardof_prove::condition::Problem;
use heardof_prove::term::{Term, TermNode, Terms, Var};
use ring::digest::{SHA256, digest};

/// The digests of the hypotheses and goals of a problem and of their subterms, by term.
pub(crate) struct Digests(Vec<Option<String>>);

impl Digests {
    /// `None` if a formula has a free variable, whose identity a digest would lose.
    pub(crate) fn of(problem: &Problem) -> Option<Digests> {
        let mut digests = Digests(vec![None; problem.terms.len()]);
        for condition in with_steps(problem) {
            for formula in condition.hypotheses.iter().map(|h| h.formula).chain([condition.goal]) {
                if problem.terms.facts(formula).open {
                    return None;
                }
                digests.add(&problem.terms, formula);
            }
        }
        Some(digests)
    }

    pub(crate) fn get(&self, term: Term) -> &str {
        self.0[term.0 as usize].as_deref().expect("the term is a part of a condition")
    }

    /// The digest of an open term describes it as a function of its free variables, in ascending
    /// order. Its parent states which variables it passes.
    fn add(&mut self, terms: &Terms, term: Term) {
        if self.0[term.0 as usize].is_some() {
            return;
        }

        let node = terms.node(term);
        let (operator, bound) = operator(terms, node);
        let scope = [bound, terms.free(term)].concat();
        let mut operands = vec![];
        for child in terms.children(term) {
            self.add(terms, child);
            let passed = terms.free(child).iter().map(|free| {
                scope.iter().position(|known| known == free).expect("it is bound here or free")
            });
            operands.push(format!("{}{:?}", self.get(child), Vec::from_iter(passed)));
        }
        if matches!(node, TermNode::And(_) | TermNode::Or(_) | TermNode::Add(_) | TermNode::Eq(..))
        {
            operands.sort();
        }

        let sorts = Vec::from_iter(scope.iter().map(|variable| terms.variable_sort(*variable)));
        let text = format!("{operator} {} {sorts:?} {}", bound.len(), operands.concat());
        self.0[term.0 as usize] = Some(sha256(&text));
    }
}

/// In hexadecimal.
pub(crate) fn sha256(text: &str) -> String {
    let bytes = digest(&SHA256, text.as_bytes());
    let (halves, _) = bytes.as_ref().as_chunks::<16>();
    format!("{:032x}{:032x}", u128::from_be_bytes(halves[0]), u128::from_be_bytes(halves[1]))
}

/// A node without its operands, and the variables that it binds.
fn operator<'a>(terms: &Terms, node: &'a TermNode) -> (String, &'a [Var]) {
    match node {
        TermNode::Bool(value) => (value.to_string(), &[]),
        TermNode::Int(value) => (value.to_string(), &[]),
        TermNode::Var(_) => ("var".into(), &[]),
        TermNode::App(fun, _) if let Some(sum) = terms.sum(*fun) => {
            let symbols = [*fun, sum.total, sum.summand].map(|fun| terms.symbol(fun));
            (format!("sum {symbols:?}"), &[])
        }
        TermNode::App(fun, _) => (format!("{:?}", terms.symbol(*fun)), &[]),
        TermNode::Not(_) => ("not".into(), &[]),
        TermNode::And(_) => ("and".into(), &[]),
        TermNode::Or(_) => ("or".into(), &[]),
        TermNode::Ite(..) => ("ite".into(), &[]),
        TermNode::Eq(..) => ("eq".into(), &[]),
        TermNode::Le(..) => ("le".into(), &[]),
        TermNode::Lt(..) => ("lt".into(), &[]),
        TermNode::Add(_) => ("add".into(), &[]),
        TermNode::Mul(factor, _) => (format!("mul {factor}"), &[]),
        TermNode::Member(..) => ("member".into(), &[]),
        TermNode::Card(_) => ("card".into(), &[]),
        TermNode::Forall(variables, _) => ("forall".into(), variables),
        TermNode::Exists(variables, _) => ("exists".into(), variables),
        TermNode::Comprehension(variable, _) => ("set".into(), std::slice::from_ref(variable)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use heardof_prove::smtlib;

    fn digest_of(formula: &str) -> String {
        let symbols = "(declare-fun r (Int Int) Bool)(declare-const a Int)(declare-const b Int)";
        let script = smtlib::read(&format!("{symbols}(assert {formula})")).expect("it is valid");
        let formula = script.assertions[0].formula;

        let mut digests = Digests(vec![None; script.terms.len()]);
        digests.add(&script.terms, formula);
        digests.get(formula).into()
    }

    #[test]
    fn only_equivalent_formulas_share_a_digest() {
        let classes: [&[&str]; 14] = [
            &["(= a b)", "(= b a)"],
            &["(< a b)"],
            &["(< b a)"],
            &["(<= a b)"],
            &["(< a (* 2 b))"],
            &["(< a (* 3 b))"],
            &["(and (r a 1) (r b 1))", "(and (r b 1) (r a 1))"],
            &["(or (r a 1) (r b 1))"],
            &["(or (r a 1) (r b 2))"],
            &["(forall ((x Int)) (r x x))", "(forall ((y Int)) (r y y))"],
            &["(forall ((x Int) (y Int)) (r x y))"],
            &["(forall ((x Int)) (exists ((y Int)) (r x y)))"],
            &["(forall ((x Int)) (exists ((y Int)) (r y x)))"],
            &["(exists ((x Int)) (forall ((y Int)) (r x y)))"],
        ];
        for class in classes {
            for formula in classes.concat() {
                let is_same = digest_of(formula) == digest_of(class[0]);
                assert_eq!(is_same, class.contains(&formula), "{formula} and {}", class[0]);
            }
        }
    }
}
