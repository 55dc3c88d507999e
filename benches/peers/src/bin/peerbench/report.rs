//! Medians and ratios of the samples, as Markdown tables.

use crate::system::{Subject, System};
use std::collections::BTreeMap;

/// The result of one measurement. Times are in microseconds, and costs are those of all replicas.
#[derive(Clone, Copy, Default)]
pub struct Sample {
    pub per_second: f64,
    pub p50: f64,
    pub p99: f64,
    /// For one command.
    pub cpu: f64,
    pub commands: f64,
    /// The bytes of all payloads, once for each replica.
    pub command_bytes: f64,
    pub syncs: f64,
    /// The bytes written to files.
    pub written: f64,
    /// For how long writing went on after the slices, as a share of their length.
    pub overhang: f64,
    /// The share of a core that the cluster took in the turns of the others.
    pub idle_load: f64,
}

type Quantity = fn(&Sample) -> f64;

/// The samples of each system and window, in the order of the rounds.
#[derive(Default)]
pub struct Samples(BTreeMap<(Subject, usize), Vec<Sample>>);

impl Samples {
    pub fn add(&mut self, system: Subject, window: usize, sample: Sample) {
        self.0.entry((system, window)).or_default().push(sample);
    }

    /// One table for each quantity.
    pub fn tables(&self, systems: &[Subject], windows: &[usize]) -> String {
        let base = base(systems);
        let others = Vec::from_iter(systems.iter().copied().filter(|system| *system != base));

        let values =
            |system, window, quantity: Quantity| self.0[&(system, window)].iter().map(quantity);
        let medians = |title, quantities: &[Quantity]| {
            table(title, systems, windows, |system, window| {
                let cell = |quantity| rounded(median(values(system, window, quantity).collect()));
                Vec::from_iter(quantities.iter().copied().map(cell)).join(" / ")
            })
        };
        // A median would hide rare costs, such as the filling of a file.
        let means = |title, quantity: Quantity, unit: Quantity| {
            table(title, systems, windows, |system, window| {
                let sum = |quantity| values(system, window, quantity).sum::<f64>();
                rounded(sum(quantity) / sum(unit))
            })
        };

        let mut tables = vec![
            medians("commands per second", &[|it| it.per_second]),
            table(&format!("ratio to {base} (range)"), &others, windows, |system, window| {
                self.ratio(system, base, window)
            }),
            medians("CPU time of a command, µs", &[|it| it.cpu]),
            medians("latency p50 / p99, µs", &[|it| it.p50, |it| it.p99]),
            means("CPU while idle, % of a core", |it| 100.0 * it.idle_load, |_| 1.0),
        ];
        if self.0.values().flatten().any(|sample| sample.syncs > 0.0) {
            tables.extend([
                means("syncs per command", |it| it.syncs, |it| it.commands),
                means("bytes written per command", |it| it.written, |it| it.commands),
                means("write amplification", |it| it.written, |it| it.command_bytes),
                means("writing after a slice, % of it", |it| 100.0 * it.overhang, |_| 1.0),
            ]);
        }
        tables.concat()
    }

    /// The median of the commands per second, if the system was measured.
    pub fn rate(&self, system: Subject, window: usize) -> Option<f64> {
        let samples = self.0.get(&(system, window))?;
        Some(median(samples.iter().map(|sample| sample.per_second).collect()))
    }

    /// Compares the rates within each round, so that a slow period of the machine affects both.
    pub fn ratio(&self, system: Subject, base: Subject, window: usize) -> String {
        let pairs = self.0[&(system, window)].iter().zip(&self.0[&(base, window)]);
        let ratios: Vec<f64> =
            pairs.map(|(sample, base)| sample.per_second / base.per_second).collect();
        let (least, most) = ratios.iter().fold((f64::INFINITY, 0.0_f64), |(least, most), ratio| {
            (least.min(*ratio), most.max(*ratio))
        });
        format!("{:.2} ({least:.2} to {most:.2})", median(ratios))
    }
}

/// The system to which the others are compared.
pub fn base(systems: &[Subject]) -> Subject {
    let omnipaxos = Subject::Current(System::Omnipaxos);
    let base = systems.iter().find(|system| **system == omnipaxos).or(systems.last());
    *base.expect("the options name a system")
}

/// A table with a row for each system and a column for each window.
pub fn table(
    title: &str,
    systems: &[Subject],
    windows: &[usize],
    cell: impl Fn(Subject, usize) -> String,
) -> String {
    let row = |name: &str, cell: &dyn Fn(usize) -> String| {
        format!("| {name} | {} |\n", Vec::from_iter(windows.iter().copied().map(cell)).join(" | "))
    };

    let head = row(title, &|window| format!("{window} in flight"));
    let rule = "|---".repeat(windows.len() + 1);
    let rows: String = systems
        .iter()
        .map(|system| row(&system.to_string(), &|window| cell(*system, window)))
        .collect();
    format!("{head}{rule}|\n{rows}\n")
}

fn median(mut values: Vec<f64>) -> f64 {
    values.sort_by(f64::total_cmp);
    f64::midpoint(values[(values.len() - 1) / 2], values[values.len() / 2])
}

/// Three significant digits, with a space between thousands.
pub fn rounded(value: f64) -> String {
    if (0.0001..0.1).contains(&value) {
        return format!("{value:.4}");
    }
    if value < 100.0 {
        return format!("{value:.*}", if value < 10.0 { 2 } else { 1 });
    }
    let unit = 10_f64.powf(value.log10().floor() - 2.0);
    let mut digits = format!("{:.0}", (value / unit).round() * unit);
    (1..digits.len()).rev().skip(2).step_by(3).for_each(|position| digits.insert(position, ' '));
    digits
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_have_three_digits() {
        assert_eq!(
            [0.00586, 0.444, 64.64, 301.4, 1_854.0, 2_014_999.0].map(rounded),
            ["0.0059", "0.44", "64.6", "301", "1 850", "2 010 000"]
        );
    }

    #[test]
    fn the_ratio_is_the_median_of_the_rounds() {
        let mut samples = Samples::default();
        for (system, rates) in
            [(System::Handle, [10.0, 40.0, 90.0]), (System::Omnipaxos, [20.0, 10.0, 60.0])]
        {
            rates.into_iter().for_each(|per_second| {
                samples.add(Subject::Current(system), 1, Sample { per_second, ..Sample::default() })
            });
        }
        let tables =
            samples.tables(&[System::Omnipaxos, System::Handle].map(Subject::Current), &[1]);
        assert!(
            tables.contains("| handle, local | 40.0 |\n")
                && tables.contains("| handle, local | 1.50 (0.50 to 4.00) |\n"),
            "{tables}"
        );
    }
}
