//! What a faulty member does to its frames. It knows no format beyond that of a section, so it also
//! lies in heartbeats and in signals that are added later. For example, it overwrites eight bytes of
//! a heartbeat with ones, and so claims an endless history.

use heardof_core::Pid;
use heardof_node::faulty::{Behaviour, Forger, Route};
use heardof_node::limits::{MAX_FRAME, MAX_ROUNDS_AHEAD};
use heardof_node::wire::{self, Section, SectionKind};
use heardof_sim::platform::Random;
use std::collections::{BTreeMap, VecDeque};

/// How many sections of its peers it keeps for replays.
const REMEMBERED: usize = 32;
/// All signals have a lower number.
const SIGNALS: u64 = 64;
/// The instance of heartbeats and stamps.
const OF_GUARD: u64 = u64::MAX;
const KINDS: [SectionKind; 4] =
    [SectionKind::Message, SectionKind::Ask, SectionKind::Pull, SectionKind::Decision];

/// A section that owns its payload.
#[derive(Clone)]
struct Said {
    kind: SectionKind,
    instance: u64,
    count: u16,
    round: u64,
    payload: Vec<u8>,
}

impl Said {
    fn of(Section { kind, instance, count, round, payload }: Section<'_>) -> Said {
        Said { kind, instance, count, round, payload: payload.to_vec() }
    }

    fn put(&self, body: &mut Vec<u8>) {
        let Said { kind, instance, count, round, ref payload } = *self;
        wire::put_section(body, &Section { kind, instance, count, round, payload });
    }

    fn is_stamp(&self) -> bool {
        self.instance == OF_GUARD && self.payload.is_empty()
    }
}

pub(super) struct Liar {
    random: Random,
    /// It lies in one of so many frames.
    rate: u64,
    /// It leaves the rounds alone, because the algorithm cannot replace it as the leader.
    pub(super) spares_rounds: bool,
    pub(super) forger: Option<Forger>,
    /// If set, the member is the `FaultyMember` of the node, and no runtime.
    pub(super) twins: Option<Behaviour>,
    heard: VecDeque<Said>,
    /// How often it has told each kind of lie.
    pub(super) told: BTreeMap<&'static str, u64>,
}

impl Liar {
    pub(super) fn new(mut random: Random) -> Liar {
        Liar {
            rate: random.pick(&[2, 8, 32]),
            random,
            spares_rounds: false,
            forger: None,
            twins: None,
            heard: VecDeque::new(),
            told: BTreeMap::new(),
        }
    }

    pub(super) fn observe(&mut self, frame: &[u8]) {
        for section in wire::sections(frame) {
            if let (Some(forger), SectionKind::Message) = (&mut self.forger, section.kind) {
                forger.observe(section.instance, section.round, section.payload);
            }
            if self.random.one_in(4) {
                self.heard.truncate(REMEMBERED - 1);
                self.heard.push_front(Said::of(section));
            }
        }
    }

    /// The frames that `to` gets in the place of this one.
    pub(super) fn rewrite(&mut self, to: Pid, frame: &[u8]) -> Vec<Vec<u8>> {
        let Ok(decoded) = wire::decode(frame) else { return vec![] };
        if decoded.sections.is_empty() || !self.random.one_in(self.rate) {
            return vec![frame.to_vec()];
        }

        // A peer accepts a frame only with the stamp at its end.
        let mut sections: Vec<Said> = decoded.sections.map(Said::of).collect();
        let stamp = sections.pop_if(|last| last.is_stamp());
        let route = Route::new(0, 0, decoded.header.sender, to);
        let lie = self.tell(route, &mut sections);
        *self.told.entry(lie).or_default() += 1;

        let mut body = vec![];
        sections.iter().chain(&stamp).for_each(|section| section.put(&mut body));
        let fits = wire::HEADER + body.len() + wire::CHECKSUM <= MAX_FRAME;
        let forged = fits.then(|| wire::frame(&decoded.header, &body));
        self.spares_rounds.then(|| frame.to_vec()).into_iter().chain(forged).collect()
    }

    /// Changes the sections of a frame, and returns the name of the lie.
    fn tell(&mut self, route: Route, sections: &mut Vec<Said>) -> &'static str {
        if self.spares_rounds {
            // A forged heartbeat would get the leader refused.
            sections.clear();
            sections.push(self.signal(0, 0));
            return "invented signals";
        }

        let at = self.random.below(sections.len() as u64) as usize;
        let Some(section) = sections.get_mut(at) else { return "withheld frames" };
        let (instance, round) = (section.instance, section.round);
        match (self.random.below(8), &mut self.forger) {
            (0, _) => {
                sections.clear();
                "withheld frames"
            }
            (1 | 2, Some(forger)) if section.kind == SectionKind::Message => {
                let forged = forger.forge(
                    Route::new(instance, round, route.from, route.to),
                    Some(&section.payload),
                );
                section.payload = forged.unwrap_or_default();
                "forged messages"
            }
            (1..=3, _) => {
                self.alter(section);
                if instance == OF_GUARD { "altered heartbeats" } else { "altered sections" }
            }
            (4, _) if !self.heard.is_empty() => {
                let said = &self.heard[self.random.below(self.heard.len() as u64) as usize];
                sections.insert(0, said.clone());
                "replayed sections"
            }
            (5, _) => {
                let instance = self.random.pick(&[instance, instance.wrapping_add(1), OF_GUARD]);
                let (kind, round) = (self.random.pick(&KINDS), self.near(round));
                sections.insert(0, Said { kind, instance, count: 1, round, payload: vec![] });
                "invented rounds"
            }
            _ => {
                sections.insert(0, self.signal(instance, round));
                "invented signals"
            }
        }
    }

    /// In a heartbeat, another round is another incarnation.
    fn alter(&mut self, section: &mut Said) {
        if self.random.one_in(3) {
            section.round = self.near(section.round);
        }

        let at = self.random.below(section.payload.len() as u64) as usize;
        let length = self.random.pick(&[1, 1, 4, 8]);
        let number = self.near(0).to_le_bytes();
        section.payload[at..].iter_mut().zip(&number[..length]).for_each(|(old, new)| *old = *new);
    }

    /// A signal of any number, with fields of the usual lengths.
    fn signal(&mut self, instance: u64, round: u64) -> Said {
        let mut payload = vec![self.random.below(SIGNALS) as u8];
        for _ in 0..self.random.pick(&[0, 1, 1, 1, 2, 3, 5]) {
            let length = self.random.pick(&[1, 4, 8, 8]);
            payload.extend(&self.near(round).to_le_bytes()[..length]);
        }

        let instance = if instance == OF_GUARD { 0 } else { instance };
        Said { kind: SectionKind::Here, instance, count: 1, round: self.near(round), payload }
    }

    /// A number near this one, or an extreme one.
    fn near(&mut self, number: u64) -> u64 {
        let any = self.random.number();
        let steps = [0, 1, 2, u64::MAX, 40, MAX_ROUNDS_AHEAD - 1, 1 << 24, any];
        let near = number.wrapping_add(self.random.pick(&steps));
        self.random.pick(&[near, near, near, 0, u64::MAX])
    }
}
