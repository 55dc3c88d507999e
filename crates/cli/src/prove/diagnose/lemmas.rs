//! Candidates for lemmas: each relates a part of the goal to the same part before the round.
//!
//! For example, a goal that counts `{j | x′(j) = v}` suggests `∀j, v. x(j) = v ⇒ x′(j) = v`.

use super::clause::{Clause, before_round, implication, is_new_field, subterms};
use super::oracle::{Oracle, Search};
use crate::prove::hint::TESTED_PROCESSES;
use heardof_prove::origin::Origin;
use heardof_prove::term::{Sort, Term, TermNode, Terms};

/// A candidate is dropped if it has a counterexample of one of these sizes. Smaller systems often
/// tolerate no fault.
const LARGER_SIZES: [u32; 2] = [4, 5];

/// Alternative claims about one part, the strongest first. Free variables are universal.
type Family = Vec<Term>;

/// The strongest claim of each family that has no small counterexample.
pub(crate) fn plausible(oracle: &mut Oracle<'_>, goal: &Clause, open_case: &[Term]) -> Vec<Term> {
    let mut families = families(&mut oracle.terms, goal);
    // In the open case, one alternative of the goal may always hold.
    if goal.disjuncts.len() > 1 && !open_case.is_empty() {
        let settles = |part: &Term| implication(&mut oracle.terms, open_case, *part);
        families.push(goal.disjuncts.iter().map(settles).collect());
    }

    let mut found = vec![];
    let mut failed = vec![];
    for family in families {
        for claim in family {
            let lemma = implication(&mut oracle.terms, &[], claim);
            if found.contains(&lemma) {
                break;
            }
            if !failed.contains(&lemma)
                && (1..TESTED_PROCESSES).all(|n| !matches!(oracle.search(lemma, n), Search::Open))
                && let Search::Excluded(core) = oracle.search(lemma, TESTED_PROCESSES)
                && !LARGER_SIZES.iter().any(|n| oracle.has_counterexample(lemma, *n))
            {
                // The frame of the round already says that a field is never written.
                if core.iter().any(|h| !matches!(h.origin(), Origin::Frame(_) | Origin::Sort(_))) {
                    found.push(lemma);
                }
                break;
            }
            failed.push(lemma);
        }
    }
    found
}

fn families(terms: &mut Terms, goal: &Clause) -> Vec<Family> {
    // A lemma about a count is needed only where the alternatives without a count are false.
    let plain = goal.disjuncts.iter().copied().filter(|part| !terms.facts(*part).counts);
    let plain = Vec::from_iter(plain);
    let has_counts = plain.len() < goal.disjuncts.len();
    let plain = terms.or(plain);

    let mut families = vec![];
    let mut thresholds = vec![];
    let mut fields = vec![];
    for new in goal.subterms(terms) {
        match *terms.node(new) {
            TermNode::App(fun, _) if is_new_field(terms, new) && !fields.contains(&fun) => {
                fields.push(fun);
                let process = terms.variable("i", terms.symbol(fun).arguments[0]);
                let process = terms.var(process);
                let field = terms.app(fun, &[process]);
                families.extend(of_field(terms, field).into_iter().flatten());
            }
            TermNode::Lt(..) | TermNode::Le(..) | TermNode::Eq(..) if terms.facts(new).counts => {
                thresholds.push(new);
            }
            _ => {}
        }
    }

    for &threshold in &thresholds {
        families.extend(of_sets(terms, threshold, plain));
    }
    let alternatives = match has_counts {
        true => vec![plain],
        false if goal.disjuncts.len() > 1 => goal.disjuncts.clone(),
        false => vec![],
    };
    for new in alternatives {
        families.extend(before_round(terms, new).map(|old| vec![terms.implies(old, new)]));
    }
    families
}

/// The field is unchanged or monotonic; its value comes from some process; all processes agree.
fn of_field(terms: &mut Terms, new: Term) -> Option<Vec<Family>> {
    let old = before_round(terms, new)?;
    let unchanged = terms.eq(old, new);
    let mut monotonic = vec![unchanged];
    for (from, to) in [(old, new), (new, old)] {
        match terms.sort(new) {
            Sort::Bool => monotonic.push(terms.implies(from, to)),
            sort if sort.is_number() => monotonic.push(terms.le(from, to)),
            sort if sort.element().is_some() => monotonic.push(terms.subset(from, to)),
            _ => {}
        }
    }
    if terms.sort(new) == Sort::Bool {
        return Some(vec![monotonic]);
    }

    let own = *terms.free(new).first()?;
    let other = terms.variable("j", terms.variable_sort(own));
    let renaming = [(own, terms.var(other))];
    let [source, peer] = [old, new].map(|field| terms.substitute(field, &renaming));
    let copied = terms.eq(new, source);
    let copied = terms.exists(&[other], copied);
    Some(vec![monotonic, vec![unchanged, terms.eq(new, peer)], vec![unchanged, copied]])
}

/// Each set that `threshold` counts grows or shrinks: always, unless `excuse` holds, or if the
/// threshold was reached before.
fn of_sets(terms: &mut Terms, threshold: Term, excuse: Term) -> Vec<Family> {
    let Some(reached) = before_round(terms, threshold) else { return vec![] };
    let missed = terms.not(reached);
    let exceptions = [terms.bool(false), excuse, missed, terms.or([excuse, missed])];

    let mut families = vec![];
    for part in subterms(terms, vec![threshold]) {
        let TermNode::Card(new) = *terms.node(part) else { continue };
        let Some(old) = before_round(terms, new) else { continue };
        for (smaller, larger) in [(old, new), (new, old)] {
            let subset = terms.subset(smaller, larger);
            families.push(exceptions.map(|exception| terms.or([exception, subset])).to_vec());

            // The prover knows little about the sizes of sets of values.
            if terms.sort(new) != Sort::ProcessSet {
                let [smaller, larger] = [smaller, larger].map(|set| terms.card(set));
                families.push(vec![terms.le(smaller, larger)]);
            }
        }
    }
    families
}
