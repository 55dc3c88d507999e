//! A proposer beside a scripted node.

use super::*;

#[derive(Default)]
struct Script {
    request: Option<(char, Attempt)>,
    read_in: Option<u64>,
    announced: Option<usize>,
    has_halted: bool,
    is_retry_due: bool,
    is_durable: bool,
    has_receipt: bool,
}

impl Target<char> for Script {
    fn handle_offer(&mut self, _: u64, request: Option<char>, attempt: Attempt) -> bool {
        if !self.has_halted {
            self.request = request.map(|request| (request, attempt));
            self.read_in = None;
        }
        !self.has_halted
    }
    fn announce_request(&mut self, _: u64, bytes: usize) {
        self.announced = Some(bytes);
    }
    fn offer(&self) -> Offer {
        match (self.request, self.read_in) {
            (None, _) => Offer::Empty,
            (Some(_), None) => Offer::Waiting,
            (Some(_), Some(round)) => Offer::Read { round },
        }
    }
    fn is_retry_due(&self, _: u64) -> bool {
        self.is_retry_due
    }
    fn is_durable(&self) -> bool {
        self.is_durable
    }
    fn is_stream_durable(&self) -> bool {
        self.is_durable || self.has_receipt
    }
    fn request_sync(&mut self) -> bool {
        !self.is_durable
    }
}

type Subject = Proposer<char, (), char>;

fn proposal(request: char, bytes: usize, retries: Retries) -> Proposal<char, ()> {
    Proposal { request, tag: (), bytes, attempt: Attempt::First, retries }
}

fn with_request(bytes: usize, retries: Retries) -> (Subject, Script) {
    let mut proposer = Subject::default();
    let mut node = Script::default();
    proposer.propose(&mut node, 0, proposal('a', bytes, retries));
    (proposer, node)
}

fn scan(proposer: &mut Subject, node: &Script, stream: &str) -> Result<(), Shrunk> {
    proposer.scan(node, |from, new| {
        stream.chars().skip(from).for_each(|entry| new.push(entry));
        stream.len()
    })
}

fn report(proposer: &mut Subject) -> String {
    std::iter::from_fn(|| proposer.pop_durable()).collect()
}

#[test]
fn an_entry_is_reported_once_and_only_after_a_sync_or_a_receipt() {
    let mut proposer = Subject::default();
    let mut node = Script::default();
    scan(&mut proposer, &node, "ab").unwrap();
    assert_eq!(report(&mut proposer), "");
    assert!(proposer.request_sync(&mut node));

    node.is_durable = true;
    proposer.update_durable(&node);
    node.is_durable = false;
    scan(&mut proposer, &node, "abc").unwrap();
    assert_eq!(report(&mut proposer), "ab", "the sync does not cover the later entry");

    node.has_receipt = true;
    scan(&mut proposer, &node, "abc").unwrap();
    assert!(!proposer.request_sync(&mut node), "a receipt saves the sync");
    assert_eq!(report(&mut proposer), "c");
}

#[test]
fn a_stream_that_shrinks_is_an_error() {
    let mut proposer = Subject::default();
    let node = Script::default();
    scan(&mut proposer, &node, "abc").unwrap();
    assert_eq!(scan(&mut proposer, &node, "a"), Err(Shrunk { from: 3, to: 1 }));
}

#[test]
fn a_request_is_retried_as_its_setting_says() {
    let cases = [
        (Retries::Never, true, Progress::Read),
        (Retries::Always, false, Progress::RetryDue),
        (Retries::WithMajority, true, Progress::RetryDue),
        (Retries::WithMajority, false, Progress::Read),
    ];
    for (retries, has_majority, expected) in cases {
        let (mut proposer, mut node) = with_request(1, retries);
        proposer.set_majority(has_majority);
        assert_eq!(proposer.progress(&node, 0), Progress::Unread(Attempt::First));

        node.read_in = Some(3);
        assert_eq!(proposer.progress(&node, 0), Progress::Read);
        node.is_retry_due = true;
        assert_eq!(proposer.progress(&node, 0), expected, "{retries:?}, {has_majority}");
    }
}

#[test]
fn a_request_without_an_id_is_delivered_by_a_sync_and_not_by_a_receipt() {
    let (proposer, mut node) = with_request(1, Retries::Never);
    assert!(!proposer.request_sync(&mut node));

    node.read_in = Some(3);
    node.has_receipt = true;
    assert_eq!(proposer.progress(&node, 0), Progress::Read);
    assert!(proposer.request_sync(&mut node));

    node.is_durable = true;
    assert_eq!(proposer.progress(&node, 0), Progress::Delivered { round: 3 });
}

#[test]
fn a_request_to_a_halted_instance_is_not_mistaken_for_the_last_one() {
    let (mut proposer, mut node) = with_request(1, Retries::Never);
    node.read_in = Some(3);
    node.is_durable = true;
    proposer.close();

    node.has_halted = true;
    proposer.propose(&mut node, 0, proposal('b', 1, Retries::Never));
    assert_eq!(proposer.progress(&node, 0), Progress::Unread(Attempt::First));
}

#[test]
#[should_panic(expected = "closed before the next one")]
fn a_request_without_an_id_is_not_replaced() {
    let (mut proposer, mut node) = with_request(1, Retries::Never);
    proposer.propose(&mut node, 0, proposal('b', 1, Retries::Always));
}

#[test]
fn the_node_gets_a_large_request_after_its_announcement() {
    let (mut proposer, mut node) = with_request(MAX_UNANNOUNCED_BYTES, Retries::Always);
    assert_eq!((node.announced, node.offer()), (None, Offer::Waiting));
    assert!(!proposer.handle_sent(&mut node, 0));

    let bytes = MAX_UNANNOUNCED_BYTES + 1;
    proposer.propose(&mut node, 0, proposal('b', bytes, Retries::Always));
    assert_eq!((node.announced, node.request), (Some(bytes), None));
    assert_eq!(proposer.progress(&node, 0), Progress::Announced);

    assert!(proposer.handle_sent(&mut node, 0));
    assert_eq!(node.request, Some(('b', Attempt::First)));
    assert!(!proposer.handle_sent(&mut node, 0));
}

#[test]
fn only_an_unread_request_is_withdrawn() {
    let cases = [(1, None, false), (usize::MAX, None, false), (1, Some(3), true)];
    for (bytes, read_in, stays) in cases {
        let (mut proposer, mut node) = with_request(bytes, Retries::Always);
        node.read_in = read_in;
        proposer.withdraw(&mut node, 0);
        proposer.handle_sent(&mut node, 0);
        assert_eq!((proposer.open().is_some(), node.request.is_some()), (stays, stays));
    }
}
