//! Medians and ratios of the samples, as Markdown tables.

use crate::client::Sample;
use crate::system::System;
use std::collections::BTreeMap;

/// The samples of each system and window, in the order of the rounds.
#[derive(Default)]
pub struct Samples(BTreeMap<(System, usize), Vec<Sample>>);

impl Samples {
    pub fn add(&mut self, system: System, window: usize, sample: Sample) {
        self.0.entry((system, window)).or_default().push(sample);
    }

    /// One table for each quantity, with a row for each system and a column for each window.
    pub fn tables(&self, systems: &[System], windows: &[usize]) -> String {
        let Some(&base) =
            systems.iter().find(|system| **system == System::Omnipaxos).or(systems.last())
        else {
            return String::new();
        };
        let table = |title: &str, systems: &[System], cell: &dyn Fn(System, usize) -> String| {
            let row = |name: String, cell: &dyn Fn(usize) -> String| {
                format!(
                    "| {name} | {} |\n",
                    windows.iter().map(|window| cell(*window)).collect::<Vec<_>>().join(" | ")
                )
            };
            let head = row(title.into(), &|window| format!("{window} in flight"))
                + &"|---".repeat(windows.len() + 1)
                + "|\n";
            let rows: String = systems
                .iter()
                .map(|system| row(system.to_string(), &|window| cell(*system, window)))
                .collect();
            head + &rows + "\n"
        };
        let of = |system, window, quantity: fn(&Sample) -> f64| {
            rounded(median(self.0[&(system, window)].iter().map(quantity).collect()))
        };
        let others: Vec<System> =
            systems.iter().copied().filter(|system| *system != base).collect();
        [
            table("commands per second", systems, &|system, window| {
                of(system, window, |sample| sample.per_second)
            }),
            table(&format!("ratio to {base} (range)"), &others, &|system, window| {
                self.ratio(system, base, window)
            }),
            table("CPU time of a command, µs", systems, &|system, window| {
                of(system, window, |sample| sample.cpu)
            }),
            table("latency p50 / p99, µs", systems, &|system, window| {
                format!(
                    "{} / {}",
                    of(system, window, |sample| sample.p50),
                    of(system, window, |sample| sample.p99)
                )
            }),
        ]
        .concat()
    }

    /// Compares the rates within each round, so that a slow period of the machine affects both.
    fn ratio(&self, system: System, base: System, window: usize) -> String {
        let pairs = self.0[&(system, window)].iter().zip(&self.0[&(base, window)]);
        let ratios: Vec<f64> =
            pairs.map(|(sample, base)| sample.per_second / base.per_second).collect();
        let (least, most) = ratios.iter().fold((f64::INFINITY, 0.0_f64), |(least, most), ratio| {
            (least.min(*ratio), most.max(*ratio))
        });
        format!("{:.2} ({least:.2} to {most:.2})", median(ratios))
    }
}

fn median(mut values: Vec<f64>) -> f64 {
    values.sort_by(f64::total_cmp);
    f64::midpoint(values[(values.len() - 1) / 2], values[values.len() / 2])
}

/// Three significant digits, with a space between thousands.
fn rounded(value: f64) -> String {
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
            [0.444, 64.64, 301.4, 1_854.0, 2_014_999.0].map(rounded),
            ["0.44", "64.6", "301", "1 850", "2 010 000"]
        );
    }

    #[test]
    fn the_ratio_is_the_median_of_the_rounds() {
        let mut samples = Samples::default();
        for (system, rates) in
            [(System::Handle, [10.0, 40.0, 90.0]), (System::Omnipaxos, [20.0, 10.0, 60.0])]
        {
            rates.into_iter().for_each(|per_second| {
                samples.add(system, 1, Sample { per_second, p50: 1.0, p99: 2.0, cpu: 3.0 })
            });
        }
        let tables = samples.tables(&[System::Omnipaxos, System::Handle], &[1]);
        assert!(
            tables.contains("| handle, local | 40.0 |\n")
                && tables.contains("| handle, local | 1.50 (0.50 to 4.00) |\n"),
            "{tables}"
        );
    }
}
