//! Clusters in which each member has reviewed the reports of its neighbours: for example,
//! `cluster(3, &[(0, 1)], None)` has no link between p0 and p1.

use super::*;

const TIMEOUT: u64 = 50;

/// The leader is p0, and all members wait. `far` has a long round trip to all others.
fn cluster(n: usize, broken: &[(usize, usize)], far: Option<usize>) -> Vec<Topology> {
    cluster_with(n, broken, far, |_| Urgency::Waiting)
}

fn cluster_with(
    n: usize,
    broken: &[(usize, usize)],
    far: Option<usize>,
    wait: fn(usize) -> Urgency,
) -> Vec<Topology> {
    let contact = |me: usize, who: usize| {
        let is_broken = broken.contains(&(me, who)) || broken.contains(&(who, me));
        let is_far = me != who && (far == Some(me) || far == Some(who));
        let link = if is_broken { Link::NoAnswers } else { Link::Works };
        Contact { link, round_trip: if is_far { 400 } else { 0 }, uncertainty: 0, is_slow: false }
    };

    let mut all = Vec::from_iter(Pid::all(n).map(|me| Topology::new(me, n, TIMEOUT)));
    for now in [0, 1, 2, 2 + TIMEOUT] {
        for me in 0..n {
            let contacts = Vec::from_iter((0..n).map(|who| contact(me, who)));
            let leader = Some(Pid::new(0));
            let facts = Facts {
                now,
                contacts: &contacts,
                leader,
                applied: 9,
                wait: wait(me),
                is_congested: false,
            };
            all[me].review(&facts);

            let report = all[me].reports[me].clone();
            let neighbours = (0..n).filter(|who| contacts[*who].link == Link::Works);
            neighbours.for_each(|who| all[who].reports[me] = report.clone());
        }
    }
    all
}

fn candidates(all: &[Topology]) -> Vec<usize> {
    (0..all.len()).filter(|who| all[*who].advice.deposed.is_some()).collect()
}

fn favourites(all: &[Topology]) -> Vec<usize> {
    all.iter().map(|it| it.advice.favourite.unwrap_or(it.me).index()).collect()
}

#[test]
fn a_healthy_cluster_names_its_leader() {
    let all = cluster(5, &[], None);
    assert!(candidates(&all).is_empty());
    assert_eq!(favourites(&all), [0; 5]);
    assert!(all.iter().all(|it| it.advice.access == Access::Direct && !it.is_distant(u64::MAX)));
}

#[test]
fn one_broken_link_causes_a_detour_and_no_election() {
    let all = cluster(3, &[(0, 1)], None);
    assert!(candidates(&all).is_empty());

    let access = Vec::from_iter(all.iter().map(|it| it.advice.access));
    assert_eq!(access, [Access::Direct, Access::Detour(Pid::new(2)), Access::Direct]);
}

#[test]
fn all_members_of_a_star_name_its_hub() {
    let all = cluster(5, &[(0, 1), (0, 2), (0, 4), (1, 2), (1, 4), (2, 4)], None);
    assert_eq!((candidates(&all), favourites(&all)), (vec![3], vec![3; 5]));
    assert!([0, 1, 2, 4].iter().all(|who| all[*who].advice.access == Access::Spoke(Pid::new(3))));
}

#[test]
fn a_member_becomes_a_spoke_only_after_a_time_out() {
    let mut member = cluster(5, &[], None).remove(1);
    let contact = |who| {
        let link = if who % 2 == 0 { Link::NoAnswers } else { Link::Works };
        Contact { link, round_trip: 0, uncertainty: 0, is_slow: false }
    };
    let contacts = [0, 1, 2, 3, 4].map(contact);

    let access = [100, 99 + TIMEOUT, 100 + TIMEOUT].map(|now| {
        let (leader, wait) = (None, Urgency::Waiting);
        let facts =
            Facts { now, contacts: &contacts, leader, applied: 9, wait, is_congested: false };
        member.review(&facts);
        member.advice.access
    });
    assert_eq!(access, [Access::CutOff, Access::CutOff, Access::Spoke(Pid::new(3))]);
}

#[test]
fn a_member_that_is_cut_off_deposes_nobody() {
    let all = cluster(3, &[(0, 2), (1, 2)], None);
    assert!(candidates(&all).is_empty());
    assert_eq!(all[2].advice.access, Access::CutOff);
}

#[test]
fn a_distant_member_is_passed_over_and_hands_over() {
    let mut all = cluster(5, &[(0, 1), (0, 2), (0, 3), (0, 4)], Some(1));
    assert_eq!(candidates(&all), [1, 2, 3, 4]);
    assert_eq!(favourites(&all)[1..], [2; 4]);

    let lasting = 2 + LASTING_TIMEOUTS * TIMEOUT;
    assert_eq!([3, lasting].map(|now| all[1].is_distant(now)), [false, true]);
    let answers = [3, lasting, lasting].map(|now| all[1].take_hand_over(now));
    assert_eq!(answers, [false, true, false]);
    assert!(!all[2].take_hand_over(lasting));
}

/// A neighbour with long turns deducts them from its measurements, so its majority seems near.
#[test]
fn equal_round_trips_make_no_member_distant_beside_one_with_long_turns() {
    for (uncertainty, is_distant) in [(0, true), (400, false)] {
        let mut member = cluster(3, &[], None).remove(1);
        let contact = Contact { link: Link::Works, round_trip: 400, uncertainty, is_slow: false };
        let (contacts, leader, wait) = (&[contact; 3], None, Urgency::None);
        member.review(&Facts { now: 100, contacts, leader, applied: 9, wait, is_congested: false });

        assert_eq!(member.is_distant(u64::MAX), is_distant);
    }
}

#[test]
fn a_leader_that_answers_is_deposed_only_if_most_are_stalled() {
    let one = |who| if who == 1 { Urgency::Stalled } else { Urgency::None };
    assert!(candidates(&cluster_with(3, &[], None, one)).is_empty());

    let two = |who| if who > 0 { Urgency::Stalled } else { Urgency::None };
    assert_eq!(candidates(&cluster_with(3, &[], None, two)), [0, 1, 2]);
}

#[test]
fn an_idle_cluster_elects_nobody() {
    let all = cluster_with(3, &[(0, 1), (0, 2)], None, |_| Urgency::None);
    assert!(candidates(&all).is_empty());
}

#[test]
fn each_drop_of_commands_is_taken_once() {
    let mut all = cluster(3, &[], None);
    assert!(!all[1].take_drop(0));

    all[1].reports[0].as_mut().expect("p0 has reported").outlook.drops += 1;
    assert!(all[1].take_drop(0));
    assert!(!all[1].take_drop(0) && !all[1].take_drop(2));
}
