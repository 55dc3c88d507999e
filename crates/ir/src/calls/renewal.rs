//! Asserts that a request which equals the pending operation starts no second call. The premises of
//! `linearizable` see only states, and would take both calls for one.
//!
//! Such a request starts a call if it has an effect. So the round is executed once more without it:
//!
//! ```text
//! if repeats(old, new, request) {
//!     assert!(send(old, request) == send(old, None));
//!     assert!(!has_read_request || new == update(old, None)); // apart from ghost fields
//! }
//! ```
//!
//! The second execution breaks its ties and makes its choices anew. That can only make the assertion
//! fail, and `has_read_request` spares the rounds that read no request while they are busy.

use super::sites::Site;
use super::{REPEATS, UNAFFECTED, assertion_at};
use crate::adversary::uncalled;
use crate::components::function;
use crate::components::import::{Importer, Mode, Request};
use crate::components::substitution::template;
use crate::sorts::{self, SortError, Ty};
use crate::typed::{ContextOp, Effects, Resolution, Typed};
use heardof_model::ir::{Algorithm, Expr, ExprNode, Pos};

const HAS_READ: &str = "$has_read";

/// `written` with the assertion in each round that reads a request. Its helper [`REPEATS`] is still
/// `false`, because its text depends on the extension of the result.
pub(super) fn asserted(written: &Algorithm) -> Result<Algorithm, SortError> {
    let typed = Typed::new(written)?;
    let reads = Reads { typed: &typed, resolution: Resolution::of(written)? };
    let mut given = Importer::with_request(written, Request::Given)?;
    let mut withheld = Importer::with_request(written, Request::Withheld)?;

    let mut result = written.clone();
    for (k, site) in Site::all(written).into_iter().enumerate() {
        let (send, update) = site.typed(&typed);
        let (body, parameters) = site.open(&mut result);
        let (p, ctx) = (parameters.state(), parameters.context());

        let mut checks = String::new();
        if let Site::Round(round) = site
            && typed.visibly_has(send, Effects::REQUEST)
        {
            let with = format!("$calls.given{k}::send");
            let without = format!("$calls.withheld{k}::send");
            given.import(&written.rounds[round].send, &with, Mode::Receiver)?;
            withheld.import(&written.rounds[round].send, &without, Mode::Receiver)?;
            checks += &format!(
                "(call {UNAFFECTED} (method all (method processes {ctx}) (lam ($q) \
                 (op == (call {with} $before {ctx} $q) (call {without} $before {ctx} $q)))))"
            );
        }
        if typed.visibly_has([update], Effects::REQUEST) {
            let without = format!("$calls.withheld{k}::update");
            let original = site.update(written);
            withheld.import(original, &without, Mode::Round)?;
            original.body.iter().for_each(|original| _ = reads.mark(original, body));

            let call = format!("(call {without} $unasked {})", parameters.others());
            let unasked = match site {
                Site::Round(_) => call,
                Site::AfterComponent(_) => format!("(set $unasked {call})"),
            };
            checks += &format!(
                "(if {HAS_READ} (block (let $unasked $before) {unasked} (call {UNAFFECTED} {}) \
                 (unit)) (unit))",
                equal_fields(written, p, "$unasked")
            );
        }

        if !checks.is_empty() {
            let text = format!(
                "(block (let $before {p}) (let {HAS_READ} false) (block #0 (unit)) \
                 (if (call {REPEATS} $before {p} (method request {ctx})) \
                 (block {checks} (unit)) (unit)) {})",
                site.result(&parameters)
            );
            *body = Expr { at: body.at, ..template(&text, &[body]) };
        }
    }

    let state = Ty::of(&written.state);
    let types = [state.clone(), state, Ty::Option(Box::new(Ty::of(&written.request)))];
    let repeats = function("(fn repeats (old new request) false)");
    let unaffected = assertion_at(reads.first_place(), "(is_same)", "is_same");
    result.functions.extend([
        uncalled(repeats, REPEATS.into(), &types, &Ty::Bool),
        uncalled(unaffected, UNAFFECTED.into(), &[Ty::Bool], &Ty::Unit),
    ]);
    result.functions.extend(given.functions);
    result.functions.extend(withheld.functions);

    sorts::infer_derived(&mut result, &[written])?;
    Ok(result)
}

/// The text of the condition that two states differ at most in ghost fields.
fn equal_fields(algorithm: &Algorithm, left: &str, right: &str) -> String {
    let names = algorithm.fields.iter().filter(|field| !field.ghost).map(|field| field.name);
    let equal = names.map(|name| format!("(op == (field {left} {name}) (field {right} {name}))"));
    equal.reduce(|a, b| format!("(op && {a} {b})")).unwrap_or_else(|| "true".into())
}

/// The places at which an algorithm reads its request.
struct Reads<'a> {
    typed: &'a Typed,
    resolution: Resolution<'a>,
}

impl Reads<'_> {
    /// Whether the node is `ctx.request()`, or calls a helper that may evaluate that.
    fn is_read(&self, e: &Expr) -> bool {
        let in_helper = |name: &str| {
            let helpers = self.typed.helpers.iter().filter(|helper| helper.name == name);
            self.typed.visibly_has(helpers, Effects::REQUEST)
        };
        self.resolution.builtin(e) == Some(ContextOp::Request.into())
            || self.resolution.helper(e).is_some_and(in_helper)
    }

    /// Makes `copy`, which is a clone of `original`, set [`HAS_READ`] before each read. A closure or
    /// an iterator has no room for that statement. Then the result is true, and the parent adds it.
    fn mark(&self, original: &Expr, copy: &mut Expr) -> bool {
        if let ExprNode::Lambda(_) = original.node {
            return original.any(&|e| self.is_read(e));
        }

        let mut is_due = self.is_read(original);
        for (from, to) in original.children().into_iter().zip(copy.children_mut()) {
            is_due |= self.mark(from, to);
        }
        if !is_due || self.resolution.ty(original).is_some_and(|ty| ty.as_iterator().is_some()) {
            return is_due;
        }

        let text = format!("(block (set {HAS_READ} true) #0)");
        *copy = Expr { at: copy.at, ..template(&text, &[copy]) };
        false
    }

    fn first_place(&self) -> Pos {
        let mut places = vec![];
        for body in self.typed.reachable(self.typed.round_functions()) {
            body.walk(&mut |e| places.extend(e.call_of(ContextOp::Request).map(|_| e.at)));
        }
        places.first().copied().unwrap_or_default()
    }
}
