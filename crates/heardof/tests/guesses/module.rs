//! Unmarked items of every kind, local types, aliases and orderings. The assertions fix the ties.

use heardof::prelude::*;

#[pure]
pub mod guessed {
    use heardof::prelude::*;
    use std::cmp::{Ordering, Reverse, max};

    const FIRST: Pid = Pid::new(0);
    const LIMIT: u8 = limits::ONE + 1;

    mod limits {
        pub const ONE: u8 = 1;
    }

    type Ids = Set<Pid>;
    type Move = Step;

    #[derive(Data)]
    enum Step {
        Stay,
        Go(u8),
    }

    impl Step {
        fn width(&self) -> u8 {
            if let Step::Go(width) = self { *width } else { 0 }
        }
    }

    #[derive(Data)]
    pub struct Clock {
        time: u8,
    }

    impl Default for Clock {
        fn default() -> Self {
            Self::at(0)
        }
    }

    impl Clock {
        fn at(time: u8) -> Self {
            Self { time }
        }
        fn advance(&mut self, step: &Step) {
            self.time = (self.time + step.width()).min(LIMIT);
        }
        fn len(&self) -> String {
            self.time.to_string()
        }
    }

    impl Clock {
        fn compared(&self, other: u8) -> Ordering {
            self.time.cmp(&other)
        }
    }

    pub fn report() -> String {
        format!("{}", Clock::at(LIMIT).len())
    }

    fn ties() {
        let mut v = vec![(1_u8, 0_u8), (2, 1), (1, 2), (2, 3)];
        assert!(v.iter().max_by_key(|e| Reverse(e.0)) == Some(&(1, 2)));
        assert!(v.iter().min_by_key(|e| Reverse(e.0)) == Some(&(2, 1)));
        assert!(v.iter().max_by_key(|e| (e.0, Reverse(e.1))) == Some(&(2, 1)));
        assert!(v.iter().min_by_key(|e| (e.0, Reverse(e.1))) == Some(&(1, 2)));
        assert!(v.iter().max_by(|a, b| (a.0 + 1).cmp(&(b.0 + 1))) == Some(&(2, 3)));
        assert!(v.iter().min_by(|a, b| (a.0 + 1).cmp(&(b.0 + 1))) == Some(&(1, 0)));
        v.sort_by(|(a, _), (b, _)| b.cmp(a));
        assert!(v == [(2, 1), (2, 3), (1, 0), (1, 2)]);
        v.sort_by(|a, b| b.0.cmp(&a.0).then_with(|| a.1.cmp(&b.1)).reverse());
        assert!(v == [(1, 2), (1, 0), (2, 3), (2, 1)]);
        assert!(Map::from([(1, 2), (1, 3)])[&1] == 3);
        assert!(Set::from([1, 2]).copied().map(|_| 0).count() == 2);
    }

    #[derive(State)]
    pub struct Node {
        clock: Clock,
        heard: Ids,
        vote: bool,
        #[output]
        decision: Option<bool>,
    }

    #[process]
    impl Process for Node {
        type Input = bool;
        type Rounds = (Tick,);
        fn init(vote: bool, _: &Context) -> Self {
            ties();
            Self { clock: Clock::default(), heard: Ids::new(), vote, decision: None }
        }
    }

    pub struct Tick;

    #[round]
    impl Round<Node> for Tick {
        type Message = u8;
        fn send(p: &Node, _: &Context) -> Outbox<u8> {
            broadcast(p.clock.time)
        }
        fn update(p: &mut Node, mailbox: &Mailbox<u8>, _: &Context) {
            const STRIDE: u8 = 1;
            let report = mailbox.get(FIRST).copied().unwrap_or(0);
            let step = match p.clock.compared(report) {
                Ordering::Less | Ordering::Equal => Move::Go(max(STRIDE, mailbox.len() as u8)),
                Ordering::Greater => Step::Stay,
            };
            p.clock.advance(&step);
            p.heard = mailbox.senders().copied().filter(|q| *q != FIRST).collect();
        }
    }

    impl Consensus for Node {
        type Value = bool;
        fn proposal(&self) -> &bool {
            &self.vote
        }
        fn decision(&self) -> Option<&bool> {
            self.decision.as_ref()
        }
    }

    #[spec(Consensus)]
    impl Node {
        #[invariant]
        pub fn bounded(s: &System<Self>) -> bool {
            s.forall(|i| s[i].clock.time <= LIMIT && s[i].decision.is_none())
        }
    }
}
