//! Random schedules of the members, with old, lost and one-way reports, and with restarts.

use super::*;
use crate::ordering::segment::Cause;
use heardof_sim::platform::Random;

const TIMEOUT: u64 = 100;

struct Member {
    ending: Ending,
    /// Its committed entries, which are all answered.
    slots: u64,
    heard: Vec<Option<Report>>,
    end: Option<End>,
}

struct Members {
    all: Vec<Member>,
    /// Every report that each member has ever made.
    sent: Vec<Vec<Report>>,
    now: u64,
}

impl Members {
    fn new(n: usize) -> Members {
        let member = |me| Member {
            ending: Ending::new(me, Vote::first(1), 0),
            slots: 1,
            heard: vec![None; n],
            end: None,
        };
        Members { all: Pid::all(n).map(member).collect(), sent: vec![vec![]; n], now: 0 }
    }

    fn step(&mut self, who: usize) {
        let member = &mut self.all[who];
        let vote = member.ending.vote();
        let end = vote.is_frozen.then_some(member.slots);
        let ability = member.ending.ability();
        let report = Report { vote, ability, is_busy: false, end, complaint: Some(Cause::Stall) };
        member.heard[who] = Some(report);
        self.sent[who].push(report);

        // Members measure different time-outs, and so pause for different times.
        let timeout = TIMEOUT << (who % 3);
        let situation = Situation { reports: &member.heard, now: self.now, timeout };
        member.end = member.end.or_else(|| member.ending.step(&situation));
    }

    fn disturb(&mut self, random: &mut Random) {
        let n = self.all.len() as u64;
        let who = random.below(n) as usize;
        let other = random.below(n) as usize;
        let theirs = self.all[other].slots;
        let sent = &self.sent[other];
        let member = &mut self.all[who];

        match random.below(40) {
            0 | 36.. => self.now += random.below(3 * TIMEOUT),
            1 => member.ending = Ending::new(Pid::new(who), member.ending.vote(), self.now),
            2 => member.heard[other] = None,
            3 => member.heard[other] = sent.get(random.below(40) as usize).copied(),
            4 if !member.ending.vote().is_frozen => member.slots += 1,
            4..12 => member.slots = member.slots.max(theirs),
            12..28 => member.heard[other] = sent.last().copied(),
            _ => self.step(who),
        }
    }

    /// The first so many members hear each other and no others, for one tenth of a time-out.
    fn exchange(&mut self, count: usize) {
        let slots = self.all[..count].iter().map(|member| member.slots).max().unwrap();
        let end = self.all[..count].iter().find_map(|member| member.end);
        for who in 0..count {
            self.all[who].end = end;
            let last = self.sent.iter().map(|sent| sent.last().copied()).enumerate();
            self.all[who].heard = last.map(|(k, report)| report.filter(|_| k < count)).collect();
            self.all[who].slots = slots;
            self.step(who);
        }
        self.now += TIMEOUT / 10;
    }

    fn check(&self, seed: u64) {
        for end in self.all.iter().filter_map(|member| member.end) {
            for member in &self.all {
                assert_eq!(member.slots, end.slot, "seed {seed}");
                assert!(member.end.is_none_or(|other| other == end), "seed {seed}");
                assert!(member.ending.vote().is_frozen, "seed {seed}");
            }
        }
    }
}

fn disturbed(seed: u64) -> Members {
    let mut random = Random::new(seed);
    let mut members = Members::new(1 + seed as usize % 5);
    for _ in 0..random.below(600) {
        members.disturb(&mut random);
        members.check(seed);
    }
    members
}

#[test]
fn an_end_keeps_every_answer_and_all_members_reach_it() {
    let mut after_cancellations = 0;
    for seed in 0..300 {
        let mut members = disturbed(seed);
        let n = members.all.len();
        let has_ended = (0..5000).any(|_| {
            members.exchange(n);
            members.check(seed);
            members.all.iter().all(|member| member.end.is_some())
        });

        assert!(has_ended, "seed {seed}");
        let mut votes = members.sent.iter().flatten().filter_map(|report| report.vote.accepted);
        after_cancellations += u32::from(votes.any(|(_, outcome)| outcome == Outcome::Cancel));
    }
    assert!(after_cancellations > 10, "{after_cancellations}");
}

#[test]
fn a_majority_does_not_stay_frozen() {
    for seed in 0..300 {
        let mut members = disturbed(seed);
        let majority = members.all.len() / 2 + 1;
        let goes_on = |member: &Member| member.end.is_some() || !member.ending.vote().is_frozen;
        let is_released = (0..5000).any(|_| {
            members.exchange(majority);
            members.check(seed);
            members.all[..majority].iter().all(goes_on)
        });
        assert!(is_released, "seed {seed}");
    }
}

#[test]
fn a_time_out_that_was_long_at_a_cancellation_does_not_lengthen_the_pause() {
    let vote = StoredVote::parse("ending 1 1 1.0 1.0:cancel frozen -").unwrap().vote;
    let mut ending = Ending::new(Pid::new(0), vote, 0);
    for (now, timeout, expected) in
        [(1, 1000 * TIMEOUT, Ability::Paused), (5 * TIMEOUT, TIMEOUT, Ability::Able)]
    {
        let ability = ending.ability();
        let report =
            Report { vote: ending.vote(), ability, is_busy: false, end: None, complaint: None };
        ending.step(&Situation { reports: &[Some(report)], now, timeout });
        assert_eq!(ending.ability(), expected);
    }
}

#[test]
fn votes_and_reports_keep_their_text() {
    for vote in ["7 0.0 - free", "7 2.1 1.0:cancel frozen", "7 2.1 2.1:panic:90 frozen"] {
        for text in [format!("ending 1 {vote} -"), format!("ending 1 {vote} 90")] {
            assert_eq!(StoredVote::parse(&text).unwrap().to_string(), text);
        }
        for text in [
            format!("{vote} able busy 90 stall"),
            format!("{vote} unable idle - -"),
            format!("{vote} paused idle - halt"),
        ] {
            let words: Vec<&str> = text.split(' ').collect();
            assert_eq!(Report::parse(&words).unwrap().to_string(), format!("ending {text}"));
        }
    }
    for text in ["ending 2 7 0.0 - free -", "ending 1 7 0.0 - thawed -", "ending 1 7 0.0 - free"] {
        assert_eq!(StoredVote::parse(text), None, "{text}");
    }
}
