//! Control flow that leaves a block early.

use super::Lower;
use syn::{Block, Signature};

/// The exits of the function and of the loops around the current expression.
#[derive(Default)]
pub(super) struct Flow {}

impl Lower<'_> {
    /// The body of a function.
    pub(super) fn function_body(&mut self, _sig: &Signature, body: &Block) -> String {
        let _ = &self.flow;
        self.block(body)
    }
}
