//! What replica 0 of three does after some events. It has applied 10 slots.

use super::*;
use crate::platform::environment::Environment;
use crate::snapshot::extend_checksum;
use Event::*;

#[derive(Clone, Copy, Debug)]
enum Event {
    /// So many milliseconds pass.
    After(u64),
    Behind,
    Segment(usize, u64),
    Slot,
    LogEnd(usize),
    /// This source offers a state of 20 slots, in one part.
    Offers(usize),
    CannotCopy(usize),
    Part,
    Applied(u64),
    Installed(usize),
    Disconnect(usize),
    LinkInDoubt(bool),
}

/// What it does in the turn of the last event.
fn reaction(events: &[Event]) -> String {
    let env = Environment::os();
    let mut catch_up = CatchUp::new(0, 3);
    let mut time = Time { now: 0, answer_delay: 0 };
    let mut applied = 10;
    let mut done: Vec<String> = vec![];

    for event in [After(0)].iter().chain(events) {
        done.clear();
        match *event {
            After(milliseconds) => time.now += milliseconds * 1_000_000,
            Behind => catch_up.ask_next(time),
            Segment(source, first) => _ = catch_up.seek_seal(source, first, 5, time),
            Slot => catch_up.note_slot(time),
            LogEnd(source) => {
                done.extend(catch_up.note_log_end(Some(source)).then(|| "level".into()))
            }
            Offers(source) => {
                let offer = Offer::Stream { slot: 20, id: 7, head: 0 };
                if catch_up.consider(source, offer, applied, time) == Response::Begin {
                    let receiver = StateReceiver::new(&env, 20, 7, 0, Box::new(Vec::<u8>::new()));
                    catch_up.receive(Transfer::Stream(receiver));
                }
            }
            CannotCopy(source) => {
                assert_eq!(
                    catch_up.consider(source, Offer::NoCopy(b""), applied, time),
                    Response::Begin
                );
                catch_up.give_up(applied, time.now);
            }
            Part => {
                catch_up.put_part(7, 0, b"state", time);
                catch_up.end_stream(7, 5, extend_checksum(0, b"state"));
                heardof_test_support::wait_until("the state is read", || {
                    matches!(catch_up.step(applied, time), Step::Install { .. })
                });
                done.push("install".into());
            }
            Applied(slots) => applied = slots,
            Installed(source) => catch_up.note_installed(source),
            LinkInDoubt(is_in_doubt) => catch_up.note_link(|_| is_in_doubt),
            Disconnect(source) => catch_up.note_disconnect(source, time.now),
        }

        done.extend(catch_up.take_question().map(|source| format!("ask {source}")));
        match catch_up.step(applied, time) {
            Step::Wait => {}
            Step::Discard(_) => done.push("discard".into()),
            Step::AskLog { source, silent, .. } => {
                done.extend(silent.map(|silent| format!("cut {silent}")));
                done.push(format!("ask {source}"));
            }
            Step::AskParts { source } => {
                let ranges = std::iter::from_fn(|| catch_up.next_range()).count();
                done.extend((ranges > 0).then(|| format!("parts {source}")))
            }
            Step::Fail { .. } | Step::Install { .. } => unreachable!("no state is complete"),
        }
    }
    done.join(", ")
}

#[test]
fn it_asks_one_replica_at_a_time_for_the_log() {
    for (events, expected) in [
        (&[][..], "ask 1"),
        (&[LogEnd(1)], "level"),
        (&[Slot], ""),
        (&[Slot, LogEnd(1)], "ask 1"),
        (&[Behind], "ask 2"),
        (&[Behind, After(99), Behind], ""),
        (&[Behind, After(100), Behind], "ask 1"),
        (&[Behind, Segment(1, 12)], "ask 1"),
        (&[Segment(1, 12), Segment(2, 12)], ""),
        (&[Segment(1, 5)], ""),
    ] {
        assert_eq!(reaction(events), expected, "{events:?}");
    }
}

#[test]
fn it_fetches_one_state_at_a_time() {
    for (events, expected) in [
        (&[Offers(1)][..], "parts 1"),
        (&[Applied(20), Offers(1)], ""),
        (&[Offers(1), Offers(2)], ""),
        (&[Offers(1), Offers(1)], "parts 1"),
        (&[Offers(1), Behind], ""),
        (&[Offers(1), LogEnd(2)], ""),
        (&[Offers(1), Part], "install, ask 1"),
        (&[Offers(1), Applied(20)], "discard"),
        (&[Offers(1), After(999)], ""),
        (&[Offers(1), After(1000)], "cut 1, ask 1"),
        (&[Offers(1), After(1000), After(1000)], "cut 1, ask 2"),
        (&[Offers(1), Disconnect(1), After(100)], "cut 1, ask 1"),
        (&[Offers(1), LinkInDoubt(true), After(2499)], ""),
        (&[Offers(1), LinkInDoubt(true), After(2500)], "cut 1, ask 2"),
        (&[Offers(1), LinkInDoubt(true), After(1800), LinkInDoubt(false)], "cut 1, ask 1"),
        (&[CannotCopy(1), Offers(2)], ""),
        (&[CannotCopy(1), After(100)], "ask 2"),
        (&[CannotCopy(1), After(100), LogEnd(2)], "level"),
        (&[CannotCopy(1), After(100), CannotCopy(2), After(199)], ""),
        (&[CannotCopy(1), After(100), CannotCopy(2), After(200)], "ask 1"),
        (&[Installed(1), Offers(2)], "ask 1"),
        (&[Installed(1), Offers(2), After(5000), Offers(2)], "parts 2"),
    ] {
        assert_eq!(reaction(events), expected, "{events:?}");
    }
}
