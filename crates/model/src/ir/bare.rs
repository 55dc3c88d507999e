//! When two texts are the same.

use super::encoding::canonical;
use super::reserved::RESTART;
use super::{Algorithm, Expr, ExprNode, Function, Op, Pat, Pos, ascription};
use crate::value::digest_bytes;

impl Algorithm {
    /// The text without comments and places. An algorithm with one more comment is the same
    /// algorithm.
    #[must_use]
    pub fn bare(&self) -> Algorithm {
        let mut bare = self.clone();
        bare.surroundings.0.clear();
        for component in &mut bare.components {
            component.algorithm = component.algorithm.bare();
        }

        let Algorithm { doc, init, halted, coordinator, faults, rounds, functions, specs, .. } =
            &mut bare;
        doc.clear();
        let of_process =
            std::iter::once(init).chain(halted).chain(coordinator).chain(faults).chain(functions);
        let of_rounds = rounds.iter_mut().flat_map(|round| {
            round.doc.clear();
            [&mut round.send, &mut round.update].into_iter().chain(&mut round.ready)
        });
        let of_specs = specs.iter_mut().map(|spec| {
            spec.doc.clear();
            &mut spec.function
        });
        for Function { body, .. } in of_process.chain(of_rounds).chain(of_specs) {
            if let Ok(body) = body {
                body.walk_mut(&mut |e| e.at = Pos::default());
            }
        }
        bare
    }

    /// A digest of what runs: two processes with different ones must not talk to each other. What
    /// is claimed of the algorithm is not in it, for a cluster goes on when there is one more
    /// invariant.
    pub fn fingerprint(&self) -> u64 {
        let mut running = Algorithm { specs: vec![], problems: vec![], ..self.bare() };
        // The code of a component is among the functions.
        running.components.clear();
        // A node drops late messages, and keeps its whole state in a restart.
        running.adversary = None;
        running.functions.retain(|function| function.name != RESTART);
        let of_object = self.helpers_of_object();
        running.functions.retain(|function| !of_object.contains(&function.name.as_str()));
        for body in running.bodies_mut() {
            body.walk_mut(&mut make_end_exclusive);
            body.walk_mut(&mut remove_checks);
        }

        // Written types are left out, because stored recordings and running clusters know the
        // fingerprint without them.
        digest_bytes(canonical(&ascription::erased(&running).unwrap_or(running)).as_bytes())
    }

    /// A digest of the algorithm and of what is claimed of it: what was found out about one holds
    /// of all that have the same.
    pub fn digest(&self) -> u64 {
        digest_bytes(canonical(&self.bare()).as_bytes())
    }
}

/// Stored fingerprints know `v.get(a..=b)` as `v.get(a..b + 1)`.
fn make_end_exclusive(e: &mut Expr) {
    if let ExprNode::Method(name, _, bounds) = &mut e.node
        && name == "$get-slice-inclusive"
        && let Some(last) = bounds.pop()
    {
        let one = Expr::new(ExprNode::Nat(1));
        *name = "$get-slice".into();
        bounds.push(Expr::new(ExprNode::Op(Op::Add, Box::new(last), Box::new(one))));
    }
}

/// Stored fingerprints lack the bindings that only tell the tools where compiled code panics, and
/// the blocks and conjunctions that exist only for them.
fn remove_checks(e: &mut Expr) {
    let is_check = |e: &Expr| match &e.node {
        ExprNode::Let(Pat::Bind(name), _) | ExprNode::LetCond(Pat::Bind(name), _) => {
            name == "__checked"
        }
        _ => false,
    };

    loop {
        *e = match &mut e.node {
            ExprNode::Block(statements) if statements.iter().any(is_check) => {
                statements.retain(|statement| !is_check(statement));
                if statements.len() != 1 {
                    return;
                }
                statements.remove(0)
            }
            ExprNode::Op(Op::And, check, rest) | ExprNode::Op(Op::And, rest, check)
                if is_check(check) =>
            {
                (**rest).clone()
            }
            _ => return,
        };
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ir::sample::algorithm;
    use crate::ir::text::parse_functions;
    use crate::ir::{Speaks, SpecKind, SpecText};

    fn function(text: &str) -> Function {
        parse_functions(text).expect("a function").remove(0)
    }

    fn with(update: &str, doc: &str) -> Algorithm {
        let mut algorithm = algorithm();
        algorithm.rounds[0].update = function(update);
        algorithm.rounds[0].doc = doc.into();
        algorithm
    }

    #[test]
    fn comments_and_places_make_no_other_algorithm() {
        let one = with("(fn update (p mailbox ctx) (if@7:9 true (op@7:12 + 1 2) 2))", "One.");
        let moved =
            with("(fn update (p mailbox ctx) (if@8:1 true (op@8:5 + 1 2) 2))", "Another comment.");
        let other = with("(fn update (p mailbox ctx) (if@7:9 true (op@7:12 + 1 3) 2))", "One.");
        assert_ne!(one, moved);
        assert_eq!((one.fingerprint(), one.digest()), (moved.fingerprint(), moved.digest()));
        assert_ne!(one.fingerprint(), other.fingerprint());
    }

    #[test]
    fn transferability_and_written_types_leave_the_fingerprint_unchanged() {
        let plain = with("(fn update (p mailbox ctx) (op + 1 2))", "");
        let kept = Algorithm { transferable: false, ..plain.clone() };
        assert_eq!((plain.fingerprint(), plain.digest()), (kept.fingerprint(), kept.digest()));
        let narrow = with("(fn update (p mailbox ctx) (op + (ascribe \"u8\" 1) 2))", "");
        assert_eq!(plain.fingerprint(), narrow.fingerprint());
        assert_ne!(plain.digest(), narrow.digest());
    }

    #[test]
    fn what_is_claimed_does_not_run() {
        let plain = algorithm();
        let (doc, function) = (String::new(), function("(fn fine (s) true)"));
        let fine = SpecText {
            name: "fine".into(),
            kind: SpecKind::Property,
            speaks: Speaks::State,
            problem: None,
            doc,
            function,
        };
        let claims = Algorithm { specs: vec![fine], ..plain.clone() };
        assert_eq!(plain.fingerprint(), claims.fingerprint());
        assert_ne!(plain.digest(), claims.digest());
    }
}
