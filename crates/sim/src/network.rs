//! The network of a run: what becomes of a frame.
//!
//! A frame carries messages of many instances. Delay, duplication, corruption and partitions affect
//! whole frames, but each message is lost independently. Otherwise all instances would have the
//! same heard-of sets, and many instances would find no more bugs than a few.

use crate::chance::Chance;
use crate::conditions::Lasting;
use crate::faults::{FaultKind, FaultPlan, Fired, MS, RandomFaults, Window};
use heardof_node::wire::{self, Section};

/// A link that overflows holds so many frames.
const LINK_HOLDS: usize = 2;

/// A frame arrives.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Arrival {
    /// When.
    pub at: u64,
    /// The number of a bit that is flipped on the way.
    pub flips: Option<usize>,
}

impl Arrival {
    /// Writes what arrives of `frame` into `out`, whatever was in it.
    pub(crate) fn copy(self, frame: &[u8], out: &mut Vec<u8>) {
        out.clear();
        out.extend_from_slice(frame);
        if let Some(bit) = self.flips {
            out[bit / 8] ^= 1 << (bit % 8);
        }
    }
}

/// The network between n processes.
#[derive(Debug)]
pub(crate) struct Network {
    /// What remains when it is healed.
    pub(crate) lasting: Lasting,
    n: usize,
    random: RandomFaults,
    windows: Vec<Window>,
    timeout: u64,
    latency: Chance,
    /// For each link the times at which what is under way arrives, where links overflow.
    under_way: Vec<Vec<u64>>,
    /// Where frames are written of which messages are lost.
    rest: Vec<u8>,
}

impl Network {
    /// The network of a run. `timeout` is how long a round waits.
    pub(crate) fn new(
        seed: u64,
        n: usize,
        weather: &FaultPlan,
        windows: &[Window],
        timeout: u64,
    ) -> Network {
        Network {
            lasting: Lasting::default(),
            n,
            random: RandomFaults::of(seed, 0, weather),
            windows: of_links(windows),
            timeout,
            latency: Chance::of(seed, 999),
            under_way: vec![vec![]; if weather.share(FaultKind::Overflow) > 0 { n * n } else { 0 }],
            rest: vec![],
        }
    }

    /// Replaces the lasting faults of the links.
    pub(crate) fn replace_windows(&mut self, windows: &[Window]) {
        self.windows = of_links(windows);
    }

    /// From now on nothing goes wrong. What is under way still arrives.
    pub(crate) fn heal(&mut self) {
        self.random.heal();
        self.windows.clear();
    }

    /// A frame is sent: how often, when and as what it arrives. Lost messages are taken out of it.
    pub(crate) fn send(
        &mut self,
        now: u64,
        from: usize,
        to: usize,
        frame: &mut Vec<u8>,
        fired: &mut Fired,
        mut arrives: impl FnMut(Arrival, &[u8]),
    ) {
        let Some(delay) = self.lasting.delay(from, to) else { return };
        if let Some(window) = self.windows.iter().find(|window| window.cuts(now, from, to)) {
            return fired.count(window.kind);
        }
        if self.random.share(FaultKind::Loss) > 0 && !self.loses(frame, fired) {
            return;
        }
        let mut at = now + delay + self.latency.between(MS / 10, MS);
        if self.random.fires(FaultKind::Reorder, fired) {
            at += self.random.chance(FaultKind::Reorder).below(self.timeout.max(5 * MS));
        }
        if self.random.fires(FaultKind::Delay, fired) {
            at += self.random.chance(FaultKind::Delay).below(4 * self.timeout);
        }
        let clogs =
            |w: &&Window| w.kind == FaultKind::Clog && w.covers(now) && w.pair == [from, to];
        if let Some(window) = self.windows.iter().find(clogs) {
            fired.count(FaultKind::Clog);
            at = at.max(window.until);
        }
        if self.random.share(FaultKind::Overflow) > 0 {
            let link = &mut self.under_way[from * self.n + to];
            link.retain(|at| *at > now);
            // A share of the links is narrow.
            let narrow = (from * 7 + to * 13) % 10
                < 1 + self.random.share(FaultKind::Overflow) as usize / 50;
            if narrow && link.len() >= LINK_HOLDS {
                return fired.count(FaultKind::Overflow);
            }
            link.push(at);
        }
        if self.random.fires(FaultKind::Duplicate, fired) {
            let again = at + self.random.chance(FaultKind::Duplicate).below(3 * MS);
            arrives(Arrival { at: again, flips: None }, frame);
        }
        if self.random.fires(FaultKind::Stale, fired) {
            // In the next round, or when all is over.
            let chance = self.random.chance(FaultKind::Stale);
            let again = at + (chance.below(2000 * MS) >> chance.below(10));
            arrives(Arrival { at: again, flips: None }, frame);
        }
        let corrupt = self.random.fires(FaultKind::Corrupt, fired);
        let flips = corrupt
            .then(|| self.random.chance(FaultKind::Corrupt).below(8 * frame.len() as u64) as usize);
        arrives(Arrival { at, flips }, frame);
    }

    /// Takes out of a frame what is lost; whether anything is left.
    fn loses(&mut self, frame: &mut Vec<u8>, fired: &mut Fired) -> bool {
        if wire::sections(frame).next().is_none() {
            return !self.random.fires(FaultKind::Loss, fired);
        }
        // From the first loss on, what arrives is written anew.
        let (mut at, mut lossy) = (wire::HEADER, false);
        for section in wire::sections(frame) {
            let whole = at..at + wire::SECTION_HEADER + section.payload.len();
            at = whole.end;
            let arrives = section.count == 1 && !self.random.fires(FaultKind::Loss, fired);
            if !arrives && !lossy {
                self.rest.clear();
                self.rest.extend_from_slice(&frame[..whole.start]);
                lossy = true;
            }
            if section.count > 1 {
                self.loses_some(&section, fired);
            } else if arrives && lossy {
                self.rest.extend_from_slice(&frame[whole]);
            }
        }
        if lossy {
            let sum = wire::crc32(&self.rest);
            self.rest.extend_from_slice(&sum.to_le_bytes());
            std::mem::swap(frame, &mut self.rest);
        }
        frame.len() > wire::HEADER + wire::CHECKSUM
    }

    /// What is left of a section that speaks of many instances: it may be several.
    fn loses_some(&mut self, section: &Section<'_>, fired: &mut Fired) {
        let mut arrived = 0;
        for k in 0..=section.count {
            if k < section.count && !self.random.fires(FaultKind::Loss, fired) {
                arrived += 1;
            } else if arrived > 0 {
                let instance = section.instance + u64::from(k - arrived);
                wire::put_section(
                    &mut self.rest,
                    &Section { instance, count: arrived, ..*section },
                );
                arrived = 0;
            }
        }
    }
}

fn of_links(windows: &[Window]) -> Vec<Window> {
    windows.iter().filter(|window| window.kind.is_of_links()).cloned().collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use heardof_core::Pid;

    /// What arrives of a thousand frames from p0 to p1, one each millisecond, and when.
    fn thousand(weather: FaultPlan, windows: &[Window]) -> (Vec<(u64, Vec<u8>)>, Fired) {
        let (mut network, mut fired, mut found) =
            (Network::new(1, 2, &weather, windows, 50 * MS), Fired::default(), vec![]);
        for k in 0..1000_u64 {
            network.send(
                k * MS,
                0,
                1,
                &mut k.to_le_bytes().to_vec(),
                &mut fired,
                |arrival, frame| {
                    found.push((arrival.at, vec![]));
                    arrival.copy(frame, &mut found.last_mut().expect("just pushed").1);
                },
            );
        }
        (found, fired)
    }

    #[test]
    fn a_calm_network_delivers_everything_within_a_millisecond() {
        let (found, fired) = thousand(FaultPlan::default(), &[]);
        assert_eq!((found.len(), fired), (1000, Fired::default()));
        assert!(found.iter().zip(0..).all(|((at, _), k)| (k * MS..(k + 1) * MS).contains(at)));
    }

    /// Each kind does what it says, and is counted as often as it did.
    #[test]
    fn each_kind_of_fault_does_what_it_says() {
        let late = |found: &[(u64, Vec<u8>)], by: u64| {
            found.iter().filter(|(at, frame)| *at > number(frame) * MS + by).count()
        };
        for kind in [
            FaultKind::Loss,
            FaultKind::Delay,
            FaultKind::Reorder,
            FaultKind::Duplicate,
            FaultKind::Stale,
            FaultKind::Corrupt,
            FaultKind::Overflow,
        ] {
            let (found, fired) = thousand(FaultPlan::default().with(kind, 400), &[]);
            let times = fired.times(kind) as usize;
            let times_of_others: u64 = FaultKind::ALL
                .iter()
                .filter(|other| **other != kind)
                .map(|other| fired.times(*other))
                .sum();
            assert_eq!(times_of_others, 0, "{kind}");
            match kind {
                FaultKind::Overflow => assert_eq!(
                    (found.len(), times),
                    (1000, 0),
                    "one frame at a time overflows nothing"
                ),
                _ => assert!((350..450).contains(&times), "{kind} {times}"),
            }
            match kind {
                FaultKind::Loss => assert_eq!(found.len(), 1000 - times),
                FaultKind::Duplicate => assert_eq!(found.len(), 1000 + times),
                FaultKind::Stale => assert!(
                    found.len() == 1000 + times
                        && (times / 4..times / 2).contains(&late(&found, 100 * MS))
                ),
                FaultKind::Delay => assert!(
                    (times - 20..=times).contains(&late(&found, MS)),
                    "few are delayed by next to nothing"
                ),
                FaultKind::Reorder => assert!(
                    late(&found, 51 * MS) == 0 && (times / 2..=times).contains(&late(&found, MS))
                ),
                FaultKind::Corrupt => {
                    let flipped = found
                        .iter()
                        .zip(0_u64..)
                        .filter(|((_, frame), k)| (number(frame) ^ k).count_ones() == 1);
                    assert_eq!(flipped.count(), times);
                }
                _ => {}
            }
        }
    }

    fn number(frame: &[u8]) -> u64 {
        u64::from_le_bytes(frame.try_into().expect("eight bytes"))
    }

    /// Each message is lost by itself: of those that speak of many instances, too.
    #[test]
    fn what_instances_say_is_lost_apart() {
        let header = wire::Header { cluster: 1, fingerprint: 2, sender: Pid::new(0) };
        let mut sections = vec![];
        for (instance, count) in [(0, 1), (7, 1), (10, 90)] {
            let section = Section {
                kind: wire::SectionKind::Message,
                instance,
                count,
                round: 3,
                payload: b"said",
            };
            wire::put_section(&mut sections, &section);
        }
        let frame = wire::frame(&header, &sections);
        let (mut network, mut fired) = (
            Network::new(1, 2, &FaultPlan::default().with(FaultKind::Loss, 400), &[], 50 * MS),
            Fired::default(),
        );
        let mut arrived = vec![0_u64; 100];
        for _ in 0..1000 {
            network.send(0, 0, 1, &mut frame.clone(), &mut fired, |_, frame| {
                let found = wire::decode(frame).expect("what is left is a frame");
                assert_eq!(found.header, header);
                for section in found.sections {
                    assert_eq!((section.round, section.payload), (3, &b"said"[..]));
                    (0..u64::from(section.count))
                        .for_each(|k| arrived[(section.instance + k) as usize] += 1);
                }
            });
        }
        let (said, unsaid): (Vec<_>, Vec<_>) =
            (0..100).partition(|k| [0, 7].contains(k) || *k >= 10);
        assert!(
            said.iter().all(|k| (500..700).contains(&arrived[*k]))
                && unsaid.iter().all(|k| arrived[*k] == 0),
            "{arrived:?}"
        );
        assert_eq!(arrived.iter().sum::<u64>() + fired.times(FaultKind::Loss), 92 * 1000);
    }

    #[test]
    fn a_clogged_link_floods_and_a_narrow_one_overflows() {
        let window = Window {
            kind: FaultKind::Clog,
            from: 100 * MS,
            until: 200 * MS,
            pair: [0, 1],
            part: vec![false; 2],
        };
        let (found, fired) = thousand(FaultPlan::default(), std::slice::from_ref(&window));
        assert_eq!(fired.times(FaultKind::Clog), 100);
        let before = |t: u64| found.iter().filter(|(at, _)| *at < t).count();
        assert_eq!((found.len(), before(200 * MS) - before(101 * MS)), (1000, 0));
        let (found, fired) =
            thousand(FaultPlan::default().with(FaultKind::Overflow, 500), &[window]);
        assert_eq!(
            (found.len(), fired.times(FaultKind::Overflow)),
            (1000 - 98, 98),
            "of a hundred that wait two fit"
        );
    }

    #[test]
    fn what_is_cut_is_counted_and_a_healed_network_is_calm() {
        let window = Window {
            kind: FaultKind::Isolate,
            from: 0,
            until: u64::MAX,
            pair: [1, 0],
            part: vec![false; 2],
        };
        let (found, fired) = thousand(FaultPlan::default(), std::slice::from_ref(&window));
        assert_eq!((found.len(), fired.times(FaultKind::Isolate)), (0, 1000));
        let mut network = Network::new(
            1,
            2,
            &FaultPlan::default().with(FaultKind::Loss, 1000),
            &[window],
            50 * MS,
        );
        network.heal();
        let mut arrived = 0;
        network.send(0, 0, 1, &mut vec![1], &mut Fired::default(), |_, _| arrived += 1);
        assert_eq!(arrived, 1);
    }
}
