//! The messages with signatures that Byzantine processes can send in a state.
//!
//! They are enumerated like other forgeries, but each `Signed` and each `Certificate` takes only
//! the values that the adversary can support. Their statements are those within the bounds, and all
//! that correct processes have signed.
//!
//! Example: with n = 4, p3 Byzantine and the values 0 and 1, a `Signed<u8>` starts with two
//! forgeries. Once p0 and p1 have signed 7, it has `Signed(p0, 7)`, `Signed(p1, 7)` and
//! `Signed(p3, 7)` too, and a `Certificate<u8>` has its first.

use super::extremes;
use heardof_core::datum::{Bounds, EnumerationError, leak_names, product};
use heardof_core::signatures::{Claim, Knowledge};
use heardof_core::{Datum, Faults, Machine, Pid, Set, Sort};
use std::collections::BTreeSet;
use std::sync::Arc;

/// The most forgeries of a round with signatures in any one state.
pub(crate) const MAX_SIGNED_FORGERIES: usize = 4096;

/// An enumeration has at least this many values, which exceeds [`MAX_SIGNED_FORGERIES`].
#[derive(Clone, Copy, Debug)]
pub(crate) struct TooMany(pub(crate) u128);

/// What the Byzantine processes know in `states`.
pub(crate) fn knowledge<'a>(
    machine: &dyn Machine,
    parameters: &Datum,
    states: &'a [Datum],
    byzantine: &'a Set<Pid>,
) -> Knowledge<'a> {
    // If `faults` is stuck, no check gets as far as a state.
    let f = if let Ok(Faults::Byzantine { at_most }) = machine.faults(parameters) {
        at_most
    } else {
        0
    };
    Knowledge::new(&machine.algorithm().state, states, byzantine, f)
}

/// Enumerates the values that the adversary can make.
pub(crate) struct Forger<'a> {
    pub(crate) knowledge: Knowledge<'a>,
    pub(crate) byzantine: &'a Set<Pid>,
    pub(crate) bounds: &'a Bounds,
}

impl Forger<'_> {
    /// The `messages` of a sort, followed by those of their variants with extreme numbers that keep
    /// all signatures valid.
    pub(crate) fn with_extremes(
        &self,
        messages: Vec<Datum>,
        sort: &Sort,
        extreme_sorts: &[Sort],
    ) -> Vec<Datum> {
        let mut all = extremes::added(messages, sort, extreme_sorts);
        all.retain(|message| self.knowledge.admits(sort, message));
        all
    }

    /// The values of `sort` within the bounds whose signatures are valid.
    pub(crate) fn values(&self, sort: &Sort) -> Result<Vec<Datum>, TooMany> {
        if !sort.has_signatures()
            && !sort.any(&|part| matches!(part, Sort::Map(..)) && part.as_sequence().is_none())
        {
            let count = limited(sort.count(self.bounds))?;
            return sort.try_enumerate(self.bounds, MAX_SIGNED_FORGERIES).or_else(
                |error| match error {
                    EnumerationError::TooMany { count } => Err(TooMany(count)),
                    // As without signatures: strings are not forged, and the other variants are.
                    _ => Ok(if count == 0 { vec![] } else { sort.enumerate(self.bounds) }),
                },
            );
        }
        let record = |name, fields: &[(&'static str, Sort)], rows: Vec<Vec<Datum>>| {
            let names = leak_names(fields);
            rows.into_iter().map(|row| Datum::Struct(name, names, Arc::new(row))).collect()
        };
        let mut all: Vec<Datum> = vec![];
        match sort {
            Sort::Struct(name, fields) if let Some(statement) = sort.as_signed() => {
                let statements = self.statements(statement)?;
                let pairs = Pid::all(self.bounds.n)
                    .flat_map(|signer| statements.iter().map(move |statement| (signer, statement)));
                let valid = pairs.filter(|(signer, statement)| {
                    self.knowledge.supports(Claim::Signed(*signer, statement))
                });
                all = record(
                    name,
                    fields,
                    valid
                        .map(|(signer, statement)| vec![Datum::Pid(signer), statement.clone()])
                        .collect(),
                );
            }
            Sort::Struct(name, fields) if let Some(statement) = sort.as_certificate() => {
                let valid = self
                    .statements(statement)?
                    .into_iter()
                    .filter(|statement| self.knowledge.supports(Claim::Certified(statement)));
                all = record(name, fields, valid.map(|statement| vec![statement]).collect());
            }
            _ if let Some(element) = sort.as_sequence() => {
                for len in sort.array_len().map_or(0..=self.bounds.length(), |len| len..=len) {
                    all.extend(
                        self.rows(std::iter::repeat_n(element, len))?
                            .into_iter()
                            .map(Datum::sequence),
                    );
                }
            }
            Sort::Struct(name, fields) => {
                all = record(name, fields, self.rows(fields.iter().map(|(_, sort)| sort))?)
            }
            Sort::Tuple(sorts) => {
                all.extend(self.rows(sorts.iter())?.into_iter().map(Datum::tuple))
            }
            Sort::Option(content) => all.extend(
                std::iter::once(Datum::NONE)
                    .chain(self.values(content)?.into_iter().map(Datum::some)),
            ),
            Sort::Enum(_, variants) => {
                for (k, (name, fields)) in (0..).zip(variants) {
                    let (names, rows) =
                        (leak_names(fields), self.rows(fields.iter().map(|(_, sort)| sort))?);
                    all.extend(
                        rows.into_iter().map(|row| Datum::Variant(k, name, names, Arc::new(row))),
                    );
                }
            }
            Sort::Set(element) => {
                let elements = self.values(element)?;
                let subsets = limited(2u128.saturating_pow(elements.len() as u32))?;
                let subset = |mask: usize| {
                    elements
                        .iter()
                        .enumerate()
                        .filter(move |(k, _)| mask >> k & 1 == 1)
                        .map(|(_, d)| d.clone())
                };
                all.extend((0..subsets).map(|mask| Datum::set(subset(mask))));
            }
            Sort::Map(key, value) => all = self.maps(key, value)?,
            // No other sort has signatures or maps.
            _ => {}
        }
        limited(all.len() as u128).map(|_| all)
    }

    /// The maps with at most as many entries as an enumerated `Vec`.
    fn maps(&self, key: &Sort, value: &Sort) -> Result<Vec<Datum>, TooMany> {
        let (mut all, values) = (vec![vec![]], self.values(value)?);
        for key in self.values(key)? {
            let short: Vec<Vec<(Datum, Datum)>> = all
                .iter()
                .filter(|entries: &&Vec<_>| entries.len() < self.bounds.length())
                .cloned()
                .collect();
            limited(all.len() as u128 + short.len() as u128 * values.len() as u128)?;
            for entries in short {
                all.extend(
                    values
                        .iter()
                        .map(|value| [&entries[..], &[(key.clone(), value.clone())]].concat()),
                );
            }
        }
        Ok(all.into_iter().map(Datum::map).collect())
    }

    /// The statements within the bounds, and those that a correct process has signed.
    fn statements(&self, sort: &Sort) -> Result<BTreeSet<Datum>, TooMany> {
        let correct = Pid::all(self.bounds.n).filter(|p| !self.byzantine.contains(p));
        Ok(correct
            .filter_map(|p| self.knowledge.signed_by(p))
            .flatten()
            .cloned()
            .chain(self.values(sort)?)
            .collect())
    }

    /// Every choice of one value for each sort.
    fn rows<'s>(&self, sorts: impl Iterator<Item = &'s Sort>) -> Result<Vec<Vec<Datum>>, TooMany> {
        let lists = sorts.map(|sort| self.values(sort)).collect::<Result<Vec<_>, _>>()?;
        let count = limited(
            lists.iter().fold(1, |count: u128, list| count.saturating_mul(list.len() as u128)),
        )?;
        Ok(if count == 0 { vec![] } else { product(lists) })
    }
}

fn limited(count: u128) -> Result<usize, TooMany> {
    usize::try_from(count).ok().filter(|count| *count <= MAX_SIGNED_FORGERIES).ok_or(TooMany(count))
}
