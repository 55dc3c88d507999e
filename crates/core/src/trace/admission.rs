//! Checks that recordings are those of one run of one algorithm, and reads their texts as values.

use super::report::{Outcome, ReplayError};
use super::{Forgeries, Trace};
use crate::Pid;
use crate::datum::{Datum, Sort};
use crate::ir::Algorithm;

/// A text of the recording `source` as a value.
pub(super) fn value(
    source: &str,
    what: &'static str,
    text: &str,
    sort: &Sort,
) -> Result<Datum, ReplayError> {
    Datum::parse(text, sort).map_err(|e| ReplayError::NotAValue {
        source: source.to_string(),
        what,
        problem: e.to_string(),
    })
}

/// Every trace belongs to one run of `algorithm`, each process at most once. Returns them by
/// process.
pub(super) fn one_run<'a>(
    algorithm: &str,
    traces: &'a [Trace],
    fingerprint: u64,
) -> Result<Vec<Option<&'a Trace>>, ReplayError> {
    let first = &traces.first().ok_or(ReplayError::Empty)?.header;
    let mut by_process: Vec<Option<&Trace>> = vec![None; first.n];
    for trace in traces {
        let h = &trace.header;
        let equal = [
            ("algorithm", algorithm.to_string(), h.algorithm.clone()),
            ("fingerprint", format!("{fingerprint:016x}"), format!("{:016x}", h.fingerprint)),
            ("cluster", first.cluster.clone(), h.cluster.clone()),
            ("number of processes", first.n.to_string(), h.n.to_string()),
            ("parameters", first.parameters.clone(), h.parameters.clone()),
        ];
        if let Some((what, expected, found)) =
            equal.into_iter().find(|(_, expected, found)| expected != found)
        {
            return Err(ReplayError::Foreign {
                source: trace.source.clone(),
                what,
                expected,
                found,
            });
        }
        if let Some(other) = by_process[h.id.index()].replace(trace) {
            return Err(ReplayError::Duplicate {
                process: h.id,
                sources: [other.source.clone(), trace.source.clone()],
            });
        }
    }
    Ok(by_process)
}

/// Every process that was heard has a trace, or is one of at most `tolerated` faulty ones whose
/// messages are known.
pub(super) fn all_senders(
    by_process: &[Option<&Trace>],
    forgeries: &Forgeries,
    tolerated: usize,
) -> Result<(), ReplayError> {
    for trace in by_process.iter().flatten() {
        for record in &trace.rounds {
            let is_forged = |q: Pid| {
                forgeries.faulty().len() <= tolerated
                    && forgeries.get(record.round, trace.header.id, q).is_some()
            };
            if let Some((q, _)) =
                record.heard.iter().find(|(q, _)| by_process[q.index()].is_none() && !is_forged(*q))
            {
                return Err(ReplayError::Missing {
                    process: *q,
                    heard_by: trace.header.id,
                    round: record.round,
                });
            }
        }
    }
    Ok(())
}

/// What became of a process before its first round.
pub(super) fn outcome(
    trace: &Trace,
    algorithm: &Algorithm,
    state: &Datum,
) -> Result<Outcome, ReplayError> {
    let outputs: Vec<(&'static str, &Sort)> =
        algorithm.fields.iter().filter(|f| f.output).map(|f| (f.name, &f.sort)).collect();
    let fail =
        |problem| ReplayError::NotAValue { source: trace.source.clone(), what: "output", problem };
    let forwarded = trace.forwarded.iter().map(|(field, text)| {
        let sort = outputs.iter().find(|(name, _)| name == field).map(|(_, sort)| *sort);
        let sort =
            sort.ok_or_else(|| fail(format!("expected an output field, found `{field}`")))?;
        Ok((field.clone(), Datum::parse(text, sort).map_err(|e| fail(e.to_string()))?))
    });
    Ok(Outcome {
        process: trace.header.id,
        rounds: trace.rounds.len(),
        forwarded: forwarded.collect::<Result<_, ReplayError>>()?,
        outputs: outputs
            .into_iter()
            .filter_map(|(name, _)| Some((name, state.field(name)?.clone(), None)))
            .collect(),
        end: trace.end.clone(),
    })
}
