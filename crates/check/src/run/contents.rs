//! Records which [declared elements](heardof_core::coverage) the runs of an exploration contain.
//!
//! A state does not tell what has led to it. So where an assumption can react to an event, the
//! successors of a state are compared with those that it has without the event.
//!
//! Example: if every successor that needs a restart violates a limit, restarts are prevented.

mod sequel;

use crate::explore::{Explored, Summary};
use crate::footprint::Fields;
use crate::hash::{States, members};
use crate::live::Phases;
use crate::predicate::Disturbance;
use crate::step::{Choice, STUCK, Setting, Stepper, Viewed};
use heardof_core::Pid;
use heardof_core::coverage::{Claim, Element, Evidence, Impact, has_role};
use heardof_core::ir::adversary::Extension;
use heardof_core::mailbox::Tape;
use heardof_core::round::{Act, Round};
use heardof_core::typed::Typed;
use sequel::Sequel;
use std::collections::BTreeMap;
use std::rc::Rc;

/// The choices of one excluded restart that are tried.
const MAX_RESTART_OUTCOMES: usize = 16;

/// How far the runs of an initial configuration go.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Ending {
    /// The assumptions end all of them.
    CutOff,
    /// Some go on. Liveness was not checked.
    Lasting,
    /// Some go on, but some stage has no good phase.
    NeverGood,
    /// Some go on, and reach the good phases.
    Good,
}

/// What some explorations have seen of each element.
#[derive(Clone, Default)]
pub(super) struct Contents(BTreeMap<(Claim, Element), Evidence>);

impl Contents {
    /// `None` if only a sample of the states is listed, and the others might change the result.
    pub(super) fn of(
        stepper: &mut Stepper<'_>,
        phases: &Phases,
        explored: &Explored,
        ending: Ending,
    ) -> Option<Contents> {
        let summary = explored.summary.as_deref();
        let explored = summary.map_or(explored, |summary| &summary.sample);
        let set = stepper.set;
        let mut contents = Contents::default();
        let Some(program) =
            set.text.program().ok().filter(|_| set.facts.sizes.fills(set.parameters))
        else {
            return Some(contents);
        };

        let claims: &[(Claim, bool)] = match ending {
            Ending::CutOff => &[(Claim::Safety, false)],
            Ending::Lasting => &[(Claim::Safety, true)],
            Ending::NeverGood => &[(Claim::Safety, true), (Claim::Liveness, false)],
            Ending::Good => &[(Claim::Safety, true), (Claim::Liveness, true)],
        };
        // The survey takes further steps.
        let served = stepper.clients.as_ref().map(|it| it.service().clone()).unwrap_or_default();
        let has_taken_request = stepper.has_taken_request();
        let mut survey =
            Survey { stepper, phases, explored, typed: program.typed(), has_taken_request };
        for element in Element::declared(survey.typed, &set.facts.sizes) {
            if element.is_of_clients() {
                let evidence = contents.0.entry((Claim::Safety, element.clone())).or_default();
                evidence.record_service(&element, &served);
                continue;
            }

            let occurs = survey.occurs(&element);
            for (claim, goes_on) in claims.iter().copied().filter(|_| occurs) {
                let evidence = survey.evidence(&element, claim, goes_on);
                contents.0.insert((claim, element.clone()), evidence);
            }

            let evidence = contents.get(Claim::Safety, &element);
            if summary.is_some_and(|summary| !survey.is_conclusive(summary, &element, evidence)) {
                return None;
            }
        }
        Some(contents)
    }

    /// Whether a stepper must explore nothing after [`Contents::of`]. That may follow runs into
    /// later phases, whose coordinators the caches do not tell from other processes.
    pub(super) fn spoils_caches(stepper: &Stepper<'_>) -> bool {
        let Setting { facts, text, .. } = stepper.set;
        (facts.asks || stepper.is_disturbed())
            && facts.uses_coordinator
            && facts.uses_round
            && facts.asymmetric.is_none()
            && text.program().is_ok_and(|program| Claim::Liveness.watches_state(program.typed()))
    }

    pub(super) fn get(&self, claim: Claim, element: &Element) -> Evidence {
        self.0.get(&(claim, element.clone())).copied().unwrap_or_default()
    }

    /// Records an element that is known to occur in runs that go on.
    pub(super) fn grant(&mut self, element: Element) {
        self.0.entry((Claim::Safety, element)).or_default().record(Impact::State, || true);
    }

    pub(super) fn merge(&mut self, other: &Contents) {
        for (key, evidence) in &other.0 {
            self.0.entry(key.clone()).or_default().merge(*evidence);
        }
    }
}

/// A second look at the states of one exploration. A step that has no result shows nothing.
struct Survey<'s, 'm> {
    stepper: &'s mut Stepper<'m>,
    phases: &'s Phases,
    explored: &'s Explored,
    typed: &'s Typed,
    has_taken_request: bool,
}

impl<'s> Survey<'s, '_> {
    /// Whether the system has the element, or the adversary can choose it in some explored round.
    fn occurs(&mut self, element: &Element) -> bool {
        let set = self.stepper.set;
        match element {
            Element::Roles(roles) => set.facts.sizes.roles_in(set.parameters) == *roles,
            Element::ByzantineProcess => {
                let hears_liar = |_, choice: &Choice| choice.mask & set.fault.byzantine != 0;
                set.fault.byzantine != 0 && self.rows().any(|row| self.may_hear(row, &hears_liar))
            }
            Element::AlteredMessage => {
                let is_altered = |_, choice: &Choice| choice.mask != choice.safe;
                set.fault.alter > 0 && self.rows().any(|row| self.may_hear(row, &is_altered))
            }
            Element::LateMessage => Extension::of(&self.typed.source)
                .filter(|extension| extension.max_late() != Some(0))
                .is_some_and(|it| self.rows().any(|row| self.may_hear_late(&it, row))),
            Element::RestartOf(role) => set.facts.sizes.roles_in(set.parameters).contains(role),
            Element::Request | Element::Restart => true,
            _ => false,
        }
    }

    /// Whether all states give the same evidence as the sample of `summary`.
    fn is_conclusive(&self, summary: &Summary, element: &Element, evidence: Evidence) -> bool {
        let is_watched = !element.obstacles(self.typed, Claim::Safety).is_empty();
        match element {
            _ if evidence.is_final() => true,
            // The parameters decide these.
            Element::Roles(_) | Element::ByzantineProcess | Element::AlteredMessage => true,
            Element::RestartOf(_) if self.affected(element) == Some(0) => true,
            Element::Request => !is_watched,
            Element::Restart | Element::RestartOf(_) => {
                let affected = self.affected(element).unwrap_or(u64::MAX);
                summary.restarting & affected == 0
                    && evidence.is_covered()
                    && !(is_watched && self.may_bar_a_change(summary, affected))
            }
            Element::LateMessage => !summary.has_old_messages,
            _ => false,
        }
    }

    /// Whether the restart of an `affected` process would change one of its states. That counts if
    /// a limit bars it, although the round alone may lead to the same successor.
    fn may_bar_a_change(&self, summary: &Summary, affected: u64) -> bool {
        let n = self.stepper.set.n;
        let Some(mut row) = self.rows().next().map(<[u32]>::to_vec) else { return false };

        summary.words.iter().any(|(round, words)| {
            row[n] = *round as u32;
            (0..n).filter(|p| affected >> p & 1 == 1).any(|p| {
                words[p].iter().any(|word| {
                    row[p] = *word;
                    self.impact_of_barred(&row, p).is_some()
                })
            })
        })
    }

    /// What becomes of an element that occurs. `goes_on` tells whether any run serves `claim`.
    fn evidence(&mut self, element: &Element, claim: Claim, goes_on: bool) -> Evidence {
        let is_watched = !element.obstacles(self.typed, claim).is_empty();
        let without = match element {
            Element::Restart | Element::RestartOf(_) if is_watched => {
                Some(Disturbance::LateMessages)
            }
            Element::Request if is_watched => Some(Disturbance::WithoutRequests),
            // Once it is heard, only a predicate over the state can react to a late message.
            Element::LateMessage if claim.watches_state(self.typed) => Some(Disturbance::Restarts),
            _ => None,
        };

        let mut evidence = element.initial_evidence(self.typed);
        let Some(without) = without.filter(|_| goes_on) else {
            // No assumption tells one occurrence from another, so the first one is final.
            let matters = goes_on && (*element != Element::Request || self.has_taken_request);
            evidence.record(if matters { Impact::State } else { Impact::Nothing }, || goes_on);
            return evidence;
        };

        let affected = self.affected(element);
        let mut sequel = Sequel::new(self.stepper, self.typed, self.phases, self.explored, claim);
        for row in self.rows() {
            if evidence.is_final() || self.stepper.signals.stopped() {
                break;
            }
            let is_restart = matches!(element, Element::Restart | Element::RestartOf(_));
            let barred = if is_restart { self.stepper.barred(row) } else { 0 };
            for p in members(barred & affected.unwrap_or(u64::MAX)) {
                evidence.record(self.impact_of_barred(row, p).unwrap_or(Impact::Ghosts), || false);
            }

            for (impact, next) in self.impacts(row, without, affected).unwrap_or_default() {
                evidence.record(impact, || {
                    self.stepper.admits(&next, &self.explored.firsts).unwrap_or(false)
                        && sequel.exists(self.stepper, &next)
                });
            }
        }
        evidence
    }

    /// What a restart of `p` in `row` would change. The stepper does not execute one that a limit
    /// excludes by its count, and it may panic.
    fn impact_of_barred(&self, row: &[u32], p: usize) -> Option<Impact> {
        let Setting { machine, n, parameters, .. } = self.stepper.set;
        let local = |proc: &u32| self.stepper.locals.value(self.stepper.now(*proc)).clone();
        let states = Vec::from_iter(row[..n].iter().map(local));
        let ended = self.stepper.round(row).checked_sub(1).unwrap_or(self.stepper.rounds - 1);
        let round = Round::new(machine, parameters, ended, &states).ok()?;

        let mut script = Some(vec![]);
        for _ in 0..MAX_RESTART_OUTCOMES {
            let (tape, act) = (Tape::new(script?), Act::default());
            let left =
                machine.restart(&states[p], Some(&tape), &round.moment(Pid::new(p), &act)).ok()?;
            let mut fields = self.typed.source.fields.iter();
            if fields.any(|it| !it.ghost && left.field(it.name) != states[p].field(it.name)) {
                return Some(Impact::State);
            }
            script = tape.next_script();
        }
        None
    }

    /// The processes of the role that the element is about, as a mask.
    fn affected(&self, element: &Element) -> Option<u64> {
        let Element::RestartOf(role) = element else { return None };
        let Setting { n, parameters, .. } = self.stepper.set;
        Some(Pid::all(n).filter(|p| has_role(parameters, *p, role)).map(|p| 1 << p.index()).sum())
    }

    /// The states whose steps were explored.
    fn rows(&self) -> impl Iterator<Item = &'s [u32]> + use<'s> {
        let explored = self.explored;
        (0..explored.expanded).map(move |state| explored.states.row(state))
    }

    /// The successors of `row` before the limits apply, each with what sets it apart from those
    /// that `without` leaves. The greatest impact comes first. With a mask of `restarting` processes,
    /// only these count, and one of them has restarted.
    fn impacts(
        &mut self,
        row: &[u32],
        without: Disturbance,
        restarting: Option<u64>,
    ) -> Option<Vec<(Impact, Vec<u32>)>> {
        let all = self.successors(row, Disturbance::Any)?;
        let plain = self.successors(row, without)?;
        let counted = restarting.unwrap_or((1 << self.stepper.set.n) - 1);
        let mut plain_states = States::new(counted.count_ones() as usize);
        for k in 0..plain.len() {
            plain_states.insert(&self.without_ghosts(plain.row(k), counted));
        }

        let mut impacts = vec![];
        for next in (0..all.len()).map(|k| all.row(k)) {
            if restarting.is_some_and(|mask| !self.has_restarted(next, mask)) {
                continue;
            }
            let impact = match plain_states.get(&self.without_ghosts(next, counted)) {
                None => Impact::State,
                Some(_) if plain.get(next).is_none() => Impact::Ghosts,
                Some(_) => Impact::Nothing,
            };
            impacts.push((impact, next.to_vec()));
        }
        impacts.sort_by_key(|(impact, _)| std::cmp::Reverse(*impact));
        Some(impacts)
    }

    fn successors(&mut self, row: &[u32], disturbance: Disturbance) -> Option<States> {
        let rule = &self.phases.any[self.stepper.round(row) % self.stepper.rounds];
        let mut rows = States::new(row.len());
        let mut keep = |_: &[u32], sorted: &[u32]| _ = rows.insert(sorted);
        self.stepper.sorted(row, &self.explored.firsts, rule, disturbance, &mut keep).ok()?;
        Some(rows)
    }

    fn has_restarted(&self, row: &[u32], mask: u64) -> bool {
        let state = |p: usize| self.stepper.locals.value(self.stepper.now(row[p]));
        Extension::of(&self.typed.source)
            .is_some_and(|it| members(mask).any(|p| it.is_limited(state(p))))
    }

    /// The local states of `row` in `mask` apart from their ghost fields, as a sorted list.
    fn without_ghosts(&mut self, row: &[u32], mask: u64) -> Vec<u32> {
        let fields = Fields::of(self.typed.source.fields.iter().map(|field| !field.ghost));
        let procs = members(mask).map(|p| &row[p]);
        let mut states = Vec::from_iter(procs.map(|proc| self.stepper.projected(fields, *proc)));
        states.sort_unstable();
        states
    }

    /// Whether a process may hear one that has sent it a message in an earlier phase.
    fn may_hear_late(&mut self, extension: &Extension, row: &[u32]) -> bool {
        let stepper = &*self.stepper;
        let mut senders = vec![0u64; stepper.set.n];
        for (sender, proc) in row[..stepper.set.n].iter().enumerate() {
            let state = stepper.locals.value(stepper.now(*proc));
            for (receiver, _) in extension.sent(stepper.round(row) % stepper.rounds, state) {
                senders[receiver.index()] |= 1 << sender;
            }
        }

        senders.iter().any(|mask| *mask != 0)
            && self.may_hear(row, &|p, choice| choice.mask & senders[p] != 0)
    }

    /// Whether the predicates admit a round after `row` in which some process hears what is
    /// `wanted`.
    fn may_hear(&mut self, row: &[u32], wanted: &dyn Fn(usize, &Choice) -> bool) -> bool {
        let stepper = &mut *self.stepper;
        let rule = &self.phases.any[stepper.round(row) % stepper.rounds];
        if rule.rule.is_trivial() {
            return true;
        }

        let Ok((s, _)) = stepper.situation(row, 0, Disturbance::Any) else { return false };
        let system = rule.rule.reads_state.then(|| stepper.system(row, &self.explored.firsts));
        let view = Viewed { system: system.as_ref() };
        let active = Vec::from_iter(members(s.active));
        let mut choices = vec![];
        for p in active.iter().copied() {
            match stepper.choices(Pid::new(p), &s, row[p], &rule.rule, rule.number, &view) {
                Ok(own) if !own.is_empty() => choices.push(own),
                _ => return false,
            }
        }
        if rule.rule.is_local() {
            return active.iter().zip(&choices).any(|(p, own)| own.iter().any(|c| wanted(*p, c)));
        }

        // Each choice gets one outcome, which tells whether it is wanted.
        for (p, own) in active.iter().zip(&mut choices) {
            let mark = |choice: &Choice| Choice {
                outcomes: vec![if wanted(*p, choice) { STUCK } else { stepper.now(row[*p]) }],
                stuck: None,
                ..*choice
            };
            *own = Rc::new(own.iter().map(mark).collect());
        }
        let mut is_admitted = false;
        let mut note = |outcomes: &[u32], _| is_admitted |= outcomes.contains(&STUCK);
        stepper.related(&s, row, &active, &choices, rule, &view, &mut note).is_ok() && is_admitted
    }
}
