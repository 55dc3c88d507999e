//! Curves: how a figure grows with another, for several series.
//!
//! ```text
//!   µs │            ●── last_voting
//!      │      ●────╱
//!      │  ●──╱  ●─────●── one_third_rule
//!      └──3─────5─────9── processes
//! ```

use super::svg::grouped;
use super::svg::{DECISIONS, Drawing, escaped};

/// Several series over the same axes.
#[derive(Clone, PartialEq, Debug)]
pub struct Plot {
    /// What is to be seen.
    pub title: String,
    /// To the right.
    pub x: Axis,
    /// Upwards.
    pub y: Axis,
    /// The curves.
    pub series: Vec<Series>,
}

/// An axis.
#[derive(Clone, PartialEq, Debug)]
pub struct Axis {
    /// What it shows, with its unit.
    pub says: String,
    /// Equal distances are equal ratios; what is not positive is left out. Otherwise it begins
    /// at 0.
    pub log: bool,
}

/// A curve.
#[derive(Clone, PartialEq, Debug)]
pub struct Series {
    /// Its name.
    pub name: String,
    /// Its points, from left to right.
    pub points: Vec<(f64, f64)>,
}

const LEFT: f64 = 64.0;
const TOP: f64 = 58.0;
const WIDE: f64 = 560.0;
const HIGH: f64 = 300.0;
/// So many numbers at most stand at an axis.
const MOST_TICKS: usize = 9;
/// How far names of curves stay apart.
const APART: f64 = 16.0;

/// An axis with its range: places are from 0 to 1.
struct Scale {
    log: bool,
    from: f64,
    to: f64,
    ticks: Vec<f64>,
}

impl Scale {
    /// Has room for all values. `own`: a tick for each value, if these are few.
    fn new(axis: &Axis, values: &[f64], own: bool) -> Scale {
        let (least, most) = (
            values.iter().copied().fold(f64::MAX, f64::min),
            values.iter().copied().fold(f64::MIN, f64::max),
        );
        let mut ticks = if axis.log { ratios(least, most) } else { steps(most) };
        let (from, to) = (ticks[0], ticks[ticks.len() - 1]);
        let mut each = values.to_vec();
        each.sort_by(f64::total_cmp);
        each.dedup();
        if own && each.len() <= MOST_TICKS {
            ticks = each;
        }
        Scale { log: axis.log, from, to, ticks }
    }
    fn at(&self, value: f64) -> f64 {
        let place = |v: f64| if self.log { v.ln() } else { v };
        (place(value) - place(self.from)) / (place(self.to) - place(self.from))
    }
}

/// 0, 20, 40, .. up to at least `most`.
fn steps(most: f64) -> Vec<f64> {
    let most = if most > 0.0 { most } else { 1.0 };
    let ten = 10f64.powf((most / 5.0).log10().floor());
    let step = [1.0, 2.0, 5.0, 10.0]
        .map(|k| k * ten)
        .into_iter()
        .find(|step| most / step <= 5.0)
        .unwrap_or(10.0 * ten);
    (0..=(most / step).ceil() as u32).map(|k| f64::from(k) * step).collect()
}

/// 1, 2, 5, 10, .. around `least` and `most`; only powers of ten where these are many.
fn ratios(least: f64, most: f64) -> Vec<f64> {
    let powers = least.log10().floor() as i32 - 1..=most.log10().ceil() as i32 + 1;
    let of = |digits: &[f64]| {
        let all: Vec<f64> = powers
            .clone()
            .flat_map(|power| digits.iter().map(move |d| d * 10f64.powi(power)))
            .collect();
        // A little room for what a power of ten loses.
        let first = all.iter().rposition(|tick| *tick <= least * (1.0 + 1e-9)).unwrap_or(0);
        let last =
            all.iter().position(|tick| *tick >= most * (1.0 - 1e-9)).unwrap_or(all.len() - 1);
        all[first..=last.max(first + 1)].to_vec()
    };
    let fine = of(&[1.0, 2.0, 5.0]);
    if fine.len() <= MOST_TICKS { fine } else { of(&[1.0]) }
}

/// `1 200`, `3.5`, `0.02`
fn number(value: f64) -> String {
    if value >= 100.0 || value.fract().abs() < 1e-9 {
        return grouped(value.round() as u128);
    }
    let digits = (1.0 - value.abs().log10().floor()).clamp(0.0, 9.0) as usize;
    let text = format!("{value:.digits$}");
    text.trim_end_matches('0').trim_end_matches('.').to_string()
}

impl Plot {
    /// Draws it.
    pub fn draw(&self) -> Drawing {
        let shown = |(x, y): &(f64, f64)| (!self.x.log || *x > 0.0) && (!self.y.log || *y > 0.0);
        let series: Vec<(&str, Vec<(f64, f64)>)> = self
            .series
            .iter()
            .map(|s| (s.name.as_str(), s.points.iter().copied().filter(shown).collect()))
            .collect();
        let points = || series.iter().flat_map(|(_, points)| points);
        let longest = series.iter().map(|(name, _)| name.chars().count()).max().unwrap_or(0) as f64;
        let mut out = Drawing {
            width: LEFT + WIDE + longest * 7.3 + 30.0,
            height: TOP + HIGH + 56.0,
            body: String::new(),
        };
        out.text("label", 4.0, 18.0, &self.title);
        out.text("note", 4.0, TOP - 16.0, &self.y.says);
        out.text("note mid", LEFT + WIDE / 2.0, TOP + HIGH + 42.0, &self.x.says);
        if points().next().is_none() {
            out.text("note mid", LEFT + WIDE / 2.0, TOP + HIGH / 2.0, "no figures");
            return out;
        }
        let x = Scale::new(&self.x, &points().map(|p| p.0).collect::<Vec<_>>(), true);
        let y = Scale::new(&self.y, &points().map(|p| p.1).collect::<Vec<_>>(), false);
        let place = |(px, py): (f64, f64)| (LEFT + WIDE * x.at(px), TOP + HIGH * (1.0 - y.at(py)));
        for tick in &y.ticks {
            let (_, at) = place((x.from, *tick));
            out.line("grid", (LEFT, at), (LEFT + WIDE, at));
            out.text("note end", LEFT - 8.0, at + 4.0, &number(*tick));
        }
        for tick in &x.ticks {
            let (at, _) = place((*tick, y.from));
            out.line("axis", (at, TOP + HIGH), (at, TOP + HIGH + 5.0));
            out.text("note mid", at, TOP + HIGH + 20.0, &number(*tick));
        }
        out.line("axis", (LEFT, TOP + HIGH), (LEFT + WIDE, TOP + HIGH));
        self.curves(&mut out, &series, &place);
        out
    }

    fn curves(
        &self,
        out: &mut Drawing,
        series: &[(&str, Vec<(f64, f64)>)],
        place: &dyn Fn((f64, f64)) -> (f64, f64),
    ) {
        let mut names: Vec<(f64, f64, usize)> = vec![];
        for (k, (name, points)) in
            series.iter().enumerate().filter(|(_, (_, points))| !points.is_empty())
        {
            let places: Vec<(f64, f64)> = points.iter().map(|p| place(*p)).collect();
            let path: Vec<String> = places.iter().map(|(x, y)| format!("{x:.1} {y:.1}")).collect();
            out.add(format_args!(
                "<g class=\"curve d{}\"><path d=\"M{}\"/>",
                k % DECISIONS,
                path.join("L")
            ));
            for ((x, y), (px, py)) in places.iter().zip(points) {
                let says = escaped(&format!("{name}: {} at {}", number(*py), number(*px)));
                out.add(format_args!(
                    "<circle cx=\"{x:.1}\" cy=\"{y:.1}\" r=\"3.5\"><title>{says}</title></circle>"
                ));
            }
            out.add(format_args!("</g>"));
            let (x, y) = places[places.len() - 1];
            names.push((y, x, k));
        }
        // From the top, each name at its curve or as far below as it takes.
        names.sort_by(|a, b| a.0.total_cmp(&b.0));
        let mut free = f64::MIN;
        for (y, x, k) in names {
            let y = y.max(free);
            free = y + APART;
            out.text(&format!("name d{}", k % DECISIONS), x + 10.0, y + 4.0, series[k].0);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ticks_are_round_numbers_around_the_values() {
        assert_eq!(steps(83.0), [0.0, 20.0, 40.0, 60.0, 80.0, 100.0]);
        assert_eq!(steps(5.0), [0.0, 1.0, 2.0, 3.0, 4.0, 5.0]);
        assert_eq!(ratios(3.0, 64.0), [2.0, 5.0, 10.0, 20.0, 50.0, 100.0]);
        assert_eq!(ratios(1.0, 1.0), [1.0, 2.0]);
        assert_eq!(ratios(0.3, 20_000.0), [0.1, 1.0, 10.0, 100.0, 1000.0, 10_000.0, 100_000.0]);
        assert_eq!([0.0, 0.25, 3.5, 12.0, 1234.5].map(number), ["0", "0.25", "3.5", "12", "1 235"]);
    }

    fn plot(log: bool) -> Plot {
        let axis = |says: &str| Axis { says: says.into(), log };
        let series = |name: &str, points: &[(f64, f64)]| Series {
            name: name.into(),
            points: points.to_vec(),
        };
        Plot {
            title: "a < b".into(),
            x: axis("processes"),
            y: axis("µs"),
            series: vec![
                series("one", &[(1.0, 10.0), (10.0, 100.0)]),
                series("two", &[(1.0, 10.0), (10.0, 99.0), (0.0, 0.0)]),
                series("none", &[]),
            ],
        }
    }

    #[test]
    fn curves_go_from_corner_to_corner_and_names_stay_apart() {
        let drawn = plot(true).draw().body;
        assert!(
            drawn.contains("a &lt; b") && drawn.contains("<title>one: 100 at 10</title>"),
            "{drawn}"
        );
        let corner = format!("M{LEFT:.1} {:.1}L{:.1} {TOP:.1}", TOP + HIGH, LEFT + WIDE);
        assert!(drawn.contains(&corner), "{corner} is missing in {drawn}");
        // What has no logarithm is left out, and a series without points has neither curve nor
        // name.
        assert_eq!(
            (drawn.matches("<circle").count(), drawn.matches("class=\"name").count()),
            (4, 2)
        );
        let y = |name: &str| {
            let before = drawn.split(&format!(">{name}</text>")).next().expect("its text");
            let y = before
                .rsplit("y=\"")
                .next()
                .and_then(|rest| rest.trim_end_matches('"').parse::<f64>().ok());
            y.unwrap_or_else(|| panic!("no y before {name}"))
        };
        assert!((y("one") - y("two")).abs() >= APART - 1.0, "{drawn}");
        assert_eq!(plot(false).draw().body.matches("<circle").count(), 5);
    }

    #[test]
    fn nothing_to_show_is_said() {
        assert!(Plot { series: vec![], ..plot(true) }.draw().body.contains("no figures"));
    }
}
