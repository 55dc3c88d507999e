//! Whether the algorithm of an ordering is known to be proved. For example, `StableLog<Batches>` is,
//! by the records of the catalogue.

use heardof_core::Datum;
use heardof_core::ir::Algorithm;
use heardof_node::proof::{self, Outdated, Unproved};
use std::sync::Arc;

/// The default is that of the slots, which are proved with the catalogue.
#[derive(Clone, Default)]
pub(super) struct Proof {
    /// The source and the parameters.
    subject: Option<Arc<(Algorithm, Datum)>>,
    /// `None` if a current record covers it.
    standing: Option<Result<Outdated, Unproved>>,
}

impl Proof {
    pub(super) fn of(source: Algorithm, parameters: Datum) -> Proof {
        Proof { subject: Some(Arc::new((source, parameters))), standing: None }.compared(None)
    }

    /// The same algorithm, compared with the records of the catalogue and with these.
    pub(super) fn compared(self, records: Option<&[u8]>) -> Proof {
        let standing = self.subject.as_deref().and_then(|(source, parameters)| {
            proof::check(source, parameters, records, heardof_algorithms_log::PROOFS).transpose()
        });
        Proof { standing, ..self }
    }

    pub(super) fn unproved(&self) -> Option<&Unproved> {
        self.standing.as_ref()?.as_ref().err()
    }

    pub(super) fn outdated(&self) -> Option<&Outdated> {
        self.standing.as_ref()?.as_ref().ok()
    }
}
