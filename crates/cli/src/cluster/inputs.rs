//! The inputs of the processes of a local cluster: `--inputs 7,8,9`, or defaults.

use crate::registry::Entry;
use crate::{Failure, args};
use heardof_core::machine::Stuck;
use heardof_core::process::Faults;
use heardof_core::system::SystemData;
use heardof_core::{Datum, Machine, Pid, Set, round};
use heardof_drivers::typed::default_input;

/// The values in a list that was split at every comma, including those inside brackets.
fn rejoined(pieces: &[String]) -> Vec<String> {
    let mut values: Vec<String> = vec![];
    for piece in pieces {
        match values.last_mut() {
            Some(open)
                if open.matches(['[', '(', '{']).count()
                    > open.matches([']', ')', '}']).count() =>
            {
                *open += &format!(",{piece}")
            }
            _ => values.push(piece.clone()),
        }
    }
    values
}

/// One input per process. Default inputs differ, unless `#[initial]` allows only equal ones.
pub(crate) fn inputs(
    entry: &Entry,
    args: &args::Cluster,
    parameters: &Datum,
    faulty: &Set<Pid>,
) -> Result<Vec<Datum>, Failure> {
    let sort = &entry.machine.algorithm().input;
    let given =
        if args.inputs.len() == args.n() { args.inputs.clone() } else { rejoined(&args.inputs) };
    if !given.is_empty() && given.len() != args.n() {
        return Err(Failure::usage(format!(
            "--inputs {}: expected {} values, one per process, found {}",
            args.inputs.join(","),
            args.n(),
            given.len()
        )));
    }
    let one = |k: usize| match given.get(k) {
        Some(text) => Datum::parse(text, sort)
            .map_err(|e| Failure::usage(format!("--inputs {text}: expected a {sort}: {e}"))),
        None => default_input(sort, k, args.n())
            .ok_or_else(|| Failure::usage(format!("--inputs is required: values of type {sort}"))),
    };
    let inputs = (0..args.n()).map(one).collect::<Result<Vec<Datum>, Failure>>()?;
    let may_begin =
        |inputs: &Vec<Datum>| may_begin(&*entry.machine, inputs, parameters, faulty) == Ok(true);
    if !given.is_empty() || may_begin(&inputs) {
        return Ok(inputs);
    }
    Ok(inputs.iter().map(|input| vec![input.clone(); args.n()]).find(may_begin).unwrap_or(inputs))
}

/// Whether the first states of the correct processes satisfy `#[initial]`.
fn may_begin(
    machine: &dyn Machine,
    inputs: &[Datum],
    parameters: &Datum,
    faulty: &Set<Pid>,
) -> Result<bool, Stuck> {
    let byzantine = if matches!(machine.faults(parameters)?, Faults::Byzantine { .. }) {
        faulty.clone()
    } else {
        Set::new()
    };
    let system = SystemData { byzantine, ..round::start(machine, parameters, inputs)? };
    round::may_begin(machine, &system)
}

#[cfg(test)]
mod tests {
    use super::rejoined;

    #[test]
    fn commas_inside_brackets_separate_no_inputs() {
        for (list, values) in [
            ("1,2", "1;2"),
            ("[1,2],[],[3]", "[1,2];[];[3]"),
            ("(1,{2,3}),(4,{})", "(1,{2,3});(4,{})"),
        ] {
            assert_eq!(
                rejoined(&list.split(',').map(String::from).collect::<Vec<_>>()).join(";"),
                values
            );
        }
    }
}
