//! Whether an algorithm finishes or is long-lived, and whether it reads requests. Every command
//! that runs an algorithm asks here.
//!
//! Example: One-Third Rule has the output `decision: Option<V>` and a termination property, so it
//! decides once. Raft has the output `commit: usize`, which is never final, so it is long-lived.

use crate::transfer::Transfer;
use crate::typed::{Builtin, Effects, Expr, Node, OptionOp, SystemOp, Typed};
use heardof_model::ir::{Op, Sort, SpecKind};

/// How long an instance of an algorithm runs.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Lifetime {
    /// Until its outputs are set or it halts.
    DecidesOnce,
    /// Until it is stopped.
    LongLived,
}

impl Lifetime {
    /// Whether an instance runs until it is stopped.
    pub fn is_long_lived(self) -> bool {
        self == Lifetime::LongLived
    }
}

impl Typed {
    /// The lifetime of the algorithm, by the first row that applies:
    ///
    /// | the algorithm | lifetime |
    /// |---|---|
    /// | has `halted`, and reads no requests | decides once |
    /// | has no output, or one that is not an `Option` | long-lived |
    /// | has a claim that relies on each output never changing once it is set | decides once |
    /// | reads requests | long-lived |
    /// | has `#[termination]`, or its outputs are `TRANSFERABLE` | decides once |
    /// | any other | long-lived |
    pub fn lifetime(&self) -> Lifetime {
        let (algorithm, has_requests) = (&self.source, self.reads_requests());
        let outputs: Vec<_> = algorithm.fields.iter().filter(|field| field.output).collect();
        let can_settle = !outputs.is_empty()
            && outputs.iter().all(|field| matches!(field.sort, Sort::Option(_)));
        let terminates = algorithm.specs.iter().any(|spec| spec.kind == SpecKind::Termination);
        let has_final_outputs = || {
            let claims = self.transfers();
            let is_final = |name: &str| {
                claims.iter().any(|(_, transfer)| matches!(transfer, Transfer::Outputs { once } if once.contains_key(name)))
            };
            outputs.iter().all(|field| is_final(field.name))
        };
        let halts = algorithm.halted.is_some() && !has_requests;
        let decides = can_settle
            && ((!has_requests && (terminates || algorithm.transferable)) || has_final_outputs());
        let serves_clients = algorithm.linearizable().is_some();
        if (halts || decides) && !serves_clients {
            Lifetime::DecidesOnce
        } else {
            Lifetime::LongLived
        }
    }

    /// Whether some round calls `ctx.request()`. Where the source does not tell, because a function
    /// is `#[native]`, it does if the algorithm declares a type of requests other than `()`.
    pub fn reads_requests(&self) -> bool {
        let may_read =
            self.round_functions().any(|function| function.effects().contains(Effects::REQUEST));
        self.visibly_has(self.round_functions(), Effects::REQUEST)
            || (self.source.request != Sort::Unit && may_read)
    }

    /// Whether `#[termination]` states that every process sets every output, as
    /// `s.forall(|i| s[i].decision.is_some())` does. If not, a process that ends without outputs
    /// has not violated the specification.
    pub fn promises_outputs(&self) -> bool {
        let terminations = self.specs.iter().filter(|spec| spec.kind == SpecKind::Termination);
        let bodies: Vec<&Expr> =
            terminations.filter_map(|spec| spec.function.body.as_ref().ok()).collect();
        let mut outputs = self.source.fields.iter().filter(|field| field.output).peekable();
        outputs.peek().is_some()
            && outputs.all(|field| bodies.iter().any(|body| requires_set(self, body, field.name)))
    }
}

/// Whether `claim` is true only if the field `output` is `Some` at the processes that it quantifies
/// over.
fn requires_set(typed: &Typed, claim: &Expr, output: &str) -> bool {
    let requires = |part: &Expr| requires_set(typed, part, output);
    let is_output = |value: &Expr| is_field(typed, value, output);
    match (&claim.node, result(typed, claim)) {
        (_, Some(inner)) => requires(inner),
        (Node::Op(Op::And, a, b), _) => requires(a) || requires(b),
        (Node::Op(Op::Or, a, b), _) => requires(a) && requires(b),
        (Node::Not(negated), _) => {
            negated.call_of(OptionOp::IsNone).is_some_and(|args| is_output(&args[0]))
        }
        (Node::Builtin(Builtin::Option(OptionOp::IsSome | OptionOp::IsSomeAnd), args), _) => {
            is_output(&args[0])
        }
        (Node::Builtin(Builtin::System(SystemOp::Forall | SystemOp::ForallPairs), args), _) => {
            args.last().and_then(Expr::closure).is_some_and(|closure| requires(&closure.body))
        }
        _ => false,
    }
}

/// Whether `value` is `Some` exactly if the field `name` of a state is.
fn is_field(typed: &Typed, value: &Expr, name: &str) -> bool {
    match (&value.node, result(typed, value)) {
        (_, Some(inner)) => is_field(typed, inner, name),
        (Node::Field(of, member), _) => {
            member.name == name && typed.sort(&of.ty).as_ref() == Some(&typed.source.state)
        }
        (Node::Builtin(Builtin::Option(OptionOp::Map), args), _) => is_field(typed, &args[0], name),
        _ => false,
    }
}

/// The expression that gives a block or a call its value.
fn result<'a>(typed: &'a Typed, e: &'a Expr) -> Option<&'a Expr> {
    match &e.node {
        Node::Block(statements) => statements.last(),
        Node::Call(callee, _) => typed.function(*callee).body.as_ref().ok(),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::Lifetime::{DecidesOnce, LongLived};
    use super::*;
    use crate::sample;
    use heardof_model::ir::text::parse_functions;
    use heardof_model::ir::{Algorithm, Speaks, SpecText};

    /// The sample with these outputs and features.
    fn algorithm(words: &str) -> Algorithm {
        let function = |text: &str| parse_functions(text).expect("a function").remove(0);
        let spec = |kind, speaks, text: &str| {
            let function = function(text);
            SpecText {
                name: function.name.clone(),
                kind,
                speaks,
                problem: None,
                doc: String::new(),
                function,
            }
        };
        let stays = "(fn stays (old new) (method forall new (lam (i) (call implies (method \
                     is_some (field (index old i) vote)) (op == (field (index new i) vote) (field \
                     (index old i) vote))))))";
        let agree = "(fn agree (s) (method forall_pairs s (lam (i j) (call implies (op && (method \
                     is_some (field (index s i) vote)) (method is_some (field (index s j) vote))) \
                     (op == (field (index s i) vote) (field (index s j) vote))))))";
        let reads = "(fn update (p mailbox ctx) (if (method is_some (method request ctx)) (set \
                     (field p vote) (variant Some ((0 (field p x))))) (unit)))";
        let mut a = sample::algorithm();
        for word in words.split_whitespace() {
            match word {
                "halts" => {
                    a.halted =
                        Some(function("(fn halted (self) (method is_some (field self vote)))"))
                }
                "requests" => a.rounds[0].update = function(reads),
                "local" => a.transferable = false,
                "terminates" => a.specs.push(spec(
                    SpecKind::Termination,
                    Speaks::State,
                    "(fn ends (s) (op > (method n s) 0))",
                )),
                "final" => a.specs.extend([
                    spec(SpecKind::Property, Speaks::Step, stays),
                    spec(SpecKind::Property, Speaks::State, agree),
                ]),
                output => {
                    a.fields
                        .iter_mut()
                        .find(|field| field.name == output)
                        .expect("a field")
                        .output = true
                }
            }
        }
        Typed::new(&a).expect("a well-typed algorithm");
        a
    }

    #[test]
    fn termination_promises_outputs_only_if_it_requires_them_of_every_process() {
        let table = [
            ("(method forall s (lam (i) (method is_some (method vote_of (index s i)))))", true),
            (
                "(method forall s (lam (i) (op && (op > (field (index s i) x) 0) (method is_some \
                 (field (index s i) vote)))))",
                true,
            ),
            (
                "(method forall s (lam (i) (op || (op > (field (index s i) x) 0) (method is_some \
                 (field (index s i) vote)))))",
                false,
            ),
            ("(method exists s (lam (i) (method is_some (field (index s i) vote))))", false),
            ("(method forall s (lam (i) (op > (field (index s i) x) 0)))", false),
        ];
        for (claim, expected) in table {
            let mut a = algorithm("vote terminates");
            a.specs[0].function =
                parse_functions(&format!("(fn ends (s) {claim})")).expect("a function").remove(0);
            let typed = Typed::new(&a).expect("a well-typed algorithm");
            assert_eq!(typed.promises_outputs(), expected, "{claim}");
        }
    }

    #[test]
    fn lifetimes_follow_the_table() {
        let table = [
            ("", LongLived),
            ("halts", DecidesOnce),
            ("halts log requests", LongLived),
            ("log terminates", LongLived),
            ("vote log", LongLived),
            ("vote", DecidesOnce),
            ("vote local", LongLived),
            ("vote local terminates", DecidesOnce),
            ("vote requests terminates", LongLived),
            ("vote requests final", DecidesOnce),
        ];
        for (words, expected) in table {
            let typed = Typed::new(&algorithm(words)).expect("a well-typed algorithm");
            assert_eq!(
                (typed.lifetime(), typed.reads_requests()),
                (expected, words.contains("requests")),
                "{words}"
            );
        }
    }
}
