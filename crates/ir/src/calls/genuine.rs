//! Tells the library's `AtomicRegister` and `AtomicObject` from problems of the same names.
//!
//! Example: a user copies `AtomicObject` into a file, and deletes a conjunct. The properties still
//! have their names, but no longer imply `linearizable`.

use heardof_model::ir::text::print_function;
use heardof_model::ir::{Algorithm, ExprNode, Function, Pos};
use heardof_model::value::digest_bytes;

/// The results of [`digest`] for the two problems. A test of the catalogue prints new ones.
const OF_LIBRARY: [u64; 2] = [0xaed7_4552_f0d4_542d, 0x6116_d100_5f3d_8d7e];

/// Whether the properties that stand for the order of a written algorithm are the library's.
pub fn has_genuine_order(algorithm: &Algorithm) -> bool {
    OF_LIBRARY.contains(&digest(algorithm))
}

/// A digest of these properties that does not depend on the algorithm.
pub fn digest(algorithm: &Algorithm) -> u64 {
    let names = algorithm.linearization_order().unwrap_or_default();
    let specs = names.iter().filter_map(|name| algorithm.spec(name));
    let texts = specs.map(|spec| format!("{:?} {}", spec.kind, untyped(&spec.function)));
    digest_bytes(String::from_iter(texts).as_bytes())
}

/// The text without places and types. Inference keeps written types only if some function needs them.
fn untyped(function: &Function) -> String {
    let mut function = function.clone();
    if let Ok(body) = &mut function.body {
        body.remove_ascriptions(&|_| true);
        body.walk_mut(&mut |e| {
            if let ExprNode::Lambda(closure) = &mut e.node {
                closure.params.iter_mut().for_each(|(_, written)| *written = None);
            }
            e.at = Pos::default();
        });
    }
    print_function(&function)
}
