//! Draws forged messages, from the same sources as the exhaustive check: see [`crate::fault`].
//!
//! Example: a Byzantine process repeats to each side of a partition a vote that this side has heard.

use super::digest::Digest;
use super::point::Point;
use super::turn::Message;
use crate::fault::extremes;
use crate::fault::signed::{Forger, knowledge};
use crate::hash::FastMap;
use crate::random::Random;
use crate::step::Setting;
use crate::work::{self, Meter};
use heardof_core::signatures::key_field;
use heardof_core::{Datum, Pid, Sort};
use std::rc::Rc;

/// The cache is emptied at so many messages.
const MAX_MESSAGES: usize = 1 << 16;

/// The most variants of one message for one receiver.
const MAX_VARIANTS: usize = 32;

/// One of so many forged messages is replaced by one of its variants.
const VARIED: usize = 4;

pub(super) struct Forgeries<'a> {
    setting: Setting<'a>,
    meter: &'a Meter,
    /// For each round of the phase: see [`Setting::tailored_sorts`].
    tailored_sorts: Vec<Option<Vec<Sort>>>,
    /// The enumerated messages of a round, and the variants of a message, by what they depend on.
    lists: FastMap<Digest, Rc<[Message]>>,
    messages: usize,
}

impl<'a> Forgeries<'a> {
    /// `None` if messages only get lost.
    pub(super) fn new(setting: Setting<'a>, meter: &'a Meter) -> Option<Forgeries<'a>> {
        let rounds = 0..setting.machine.algorithm().rounds.len();
        let tailored_sorts = rounds.map(|k| setting.tailored_sorts(k)).collect();
        let lists = FastMap::default();
        (!setting.fault.is_benign()).then_some(Forgeries {
            setting,
            meter,
            tailored_sorts,
            lists,
            messages: 0,
        })
    }

    /// A message for `p`, which is sent `incoming`; `None` if the round has none.
    pub(super) fn draw(
        &mut self,
        at: &Point,
        (p, incoming): (Pid, &[&Message]),
        random: &mut Random,
    ) -> Option<Message> {
        let enumerated = self.enumerated(at);
        let original = if !incoming.is_empty() && (enumerated.is_empty() || random.one_in(3)) {
            Some(*random.pick(incoming))
        } else {
            enumerated.get(random.below(enumerated.len().max(1)))
        };

        // Maps and strings are in no enumeration, but among the variants of no message.
        let is_varied = original.is_none() || random.one_in(VARIED);
        let variants = is_varied.then(|| self.variants(at, (p, incoming), original));
        match variants.filter(|all| !all.is_empty()) {
            Some(variants) => Some(random.pick(&variants).clone()),
            None => original.cloned(),
        }
    }

    /// Whether the adversary can sign `message` in this state.
    pub(super) fn is_valid(&self, at: &Point, message: &Message) -> bool {
        let sort = self.sort(at);
        if !sort.has_signatures() {
            return true;
        }

        self.meter.spend(work::CALL);
        let Setting { machine, parameters, .. } = self.setting;
        let system = at.system();
        knowledge(machine, parameters, &system.now, &system.byzantine).admits(sort, &message.value)
    }

    fn place(&self, at: &Point) -> usize {
        at.depth % self.tailored_sorts.len()
    }

    fn sort(&self, at: &Point) -> &'a Sort {
        &self.setting.machine.algorithm().rounds[self.place(at)].message
    }

    /// Those with signatures depend on the keys of the correct processes.
    fn enumerated(&mut self, at: &Point) -> Rc<[Message]> {
        let Setting { machine, parameters, bounds, facts, fault, .. } = self.setting;
        let (place, sort) = (self.place(at), self.sort(at));
        if fault.byzantine == 0 || !sort.has_signatures() {
            return self.cached(Digest::of(&place), || fault.forgeries[place].clone());
        }

        let field = key_field(&machine.algorithm().state);
        let keys = at.locals.iter().map(|local| field.map(|k| local.digest_of(k)));
        self.cached(keys.fold(Digest::of(&place), Digest::and), || {
            let system = at.system();
            let knowledge = knowledge(machine, parameters, &system.now, &system.byzantine);
            let forger = Forger { knowledge, byzantine: &system.byzantine, bounds };
            let values = forger.values(sort).unwrap_or_else(|_| fault.forgeries[place].clone());
            forger.with_extremes(values, sort, facts.extreme_sorts(place))
        })
    }

    /// `original` with extreme numbers, and with those that matter to `p`.
    fn variants(
        &mut self,
        at: &Point,
        (p, incoming): (Pid, &[&Message]),
        original: Option<&Message>,
    ) -> Rc<[Message]> {
        let (setting, place, sort) = (self.setting, self.place(at), self.sort(at));
        let state = &at.locals[p.index()].state;
        let pool = self.tailored_sorts[place].as_ref().map(|sorts| {
            self.meter.spend(2 * work::CALL);
            setting.tailoring_pool(sorts, at.depth, state, incoming.iter().map(|it| &it.value))
        });

        let key = Digest::of(&(place, &pool, original.map(|it| it.digest)));
        self.cached(key, || {
            let originals = Vec::from_iter(original.map(|it| it.value.clone()));
            let tailored =
                pool.map(|pool| setting.tailored(place, &pool, &originals, MAX_VARIANTS));
            let extreme = extremes::added(originals, sort, setting.facts.extreme_sorts(place));
            [tailored.unwrap_or_default(), extreme].concat()
        })
    }

    fn cached(&mut self, key: Digest, make: impl FnOnce() -> Vec<Datum>) -> Rc<[Message]> {
        if self.messages > MAX_MESSAGES {
            self.messages = 0;
            self.lists.clear();
        }

        self.meter.spend(4 * work::LOOKUP);
        let made = || {
            let list = Rc::from_iter(make().into_iter().map(Message::new));
            self.meter.spend(2 * work::CALL * (1 + list.len()) as u64);
            self.messages += 1 + list.len();
            list
        };
        self.lists.entry(key).or_insert_with(made).clone()
    }
}
