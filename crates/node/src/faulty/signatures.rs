//! The signatures that a faulty member has collected, and those that it attaches to its forgeries.
//!
//! Example: it has seen the votes of p0 and p1 for v. With its own vote it can certify v, although
//! no correct process has that certificate.

use crate::evidence::{Evidence, Keys};
use crate::{Config, InstanceId};
use heardof_core::{Datum, Sort};
use std::collections::BTreeMap;
use std::sync::Arc;

/// For how many instances signatures are kept. The lowest ones are forgotten first.
const REMEMBERED_INSTANCES: usize = 1024;

#[derive(Debug)]
pub(super) struct Signatures {
    config: Config,
    faulty: usize,
    statement: Sort,
    pub(super) keys: Option<Arc<dyn Keys>>,
    stores: BTreeMap<InstanceId, Evidence>,
}

impl Signatures {
    pub(super) fn new(config: &Config, faulty: usize, statement: Sort) -> Signatures {
        Signatures {
            config: config.clone(),
            faulty,
            statement,
            keys: None,
            stores: BTreeMap::new(),
        }
    }

    /// Remembers the signatures that follow a message in its payload, if they are valid.
    pub(super) fn collect(
        &mut self,
        instance: InstanceId,
        round: u64,
        message: &Datum,
        evidence: &[u8],
    ) {
        self.store(instance)
            .into_iter()
            .for_each(|store| _ = store.accept(round, message, evidence));
    }

    pub(super) fn attach(
        &mut self,
        instance: InstanceId,
        round: u64,
        value: &Datum,
        payload: &mut Vec<u8>,
    ) {
        self.store(instance).into_iter().for_each(|store| store.forge(round, value, payload));
    }

    fn store(&mut self, instance: InstanceId) -> Option<&mut Evidence> {
        let Signatures { config, faulty, statement, keys, stores } = self;
        if stores.len() >= REMEMBERED_INSTANCES && !stores.contains_key(&instance) {
            stores.pop_first();
        }
        let keys = keys.as_ref()?;
        Some(stores.entry(instance).or_insert_with(|| {
            Evidence::new(config, instance, *faulty, statement.clone(), keys.clone())
        }))
    }
}
