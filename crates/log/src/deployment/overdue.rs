//! When a replica whose requests wait for other programs stops being ready. For example, a canary
//! that has waited two seconds for one copy of the state is not.

/// A replica may wait for the same thing for so many milliseconds.
const MAX_WAIT: u64 = 2000;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Awaited {
    /// A member that takes commands, or the end of a change of the program.
    Reference,
    Copy,
    /// The answers of an authority after this index.
    Confirmation(u64),
}

#[derive(Default)]
pub(crate) struct Overdue(Option<(Awaited, u64)>);

impl Overdue {
    /// Whether the replica must not be ready. None becomes ready without a reference.
    pub(crate) fn review(&mut self, awaited: Option<Awaited>, is_ready: bool, now: u64) -> bool {
        self.0.take_if(|(before, _)| Some(*before) != awaited);
        let Some(awaited) = awaited else { return false };

        let (_, since) = *self.0.get_or_insert((awaited, now));
        now >= since + MAX_WAIT || awaited == Awaited::Reference && !is_ready
    }

    /// The wait for the next copy begins anew.
    pub(crate) fn note_copy(&mut self) {
        self.0.take_if(|(awaited, _)| *awaited == Awaited::Copy);
    }
}

#[test]
fn only_an_unbroken_wait_for_one_thing_is_overdue() {
    let mut overdue = Overdue::default();
    assert!(overdue.review(Some(Awaited::Reference), false, 0));
    assert!(!overdue.review(Some(Awaited::Copy), false, 1));
    assert!(overdue.review(Some(Awaited::Copy), true, 1 + MAX_WAIT));

    overdue.note_copy();
    assert!(!overdue.review(Some(Awaited::Copy), true, 2 + MAX_WAIT));
}
