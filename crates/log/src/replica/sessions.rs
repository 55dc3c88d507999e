//! Deduplication: a command that is decided twice is executed once.

use crate::batch::Record;

/// The largest number of missing commands of one session that [`Sessions::include`] notices.
const MAX_DEFICIT: u32 = 1 << 16;

/// Which command of each session was executed last, by the incarnation of the replica that has the
/// client.
#[derive(Clone, Debug, Default)]
pub(crate) struct Sessions(pub(crate) Vec<LastCommands>);

/// The sessions of one incarnation.
#[derive(Clone, Debug)]
pub(crate) struct LastCommands {
    pub incarnation: u64,
    /// The number of the last command, by session; 0: there was none.
    pub numbers: Vec<u32>,
}

impl Sessions {
    /// The place of an incarnation, new if need be.
    pub(crate) fn of(&mut self, incarnation: u64) -> usize {
        self.0.iter().position(|known| known.incarnation == incarnation).unwrap_or_else(|| {
            self.0.push(LastCommands { incarnation, numbers: vec![] });
            self.0.len() - 1
        })
    }

    /// Whether a command of the incarnation in this place has not been executed.
    pub(crate) fn is_new(&self, place: usize, record: &Record<'_>) -> bool {
        matches!(record, Record::Command { session, number, .. } if number.wrapping_sub(self.last(place, *session)).wrapping_sub(1) < 1 << 31)
    }

    /// Whether every command that `earlier` has executed is executed here, too.
    pub(crate) fn include(&self, earlier: &Sessions) -> bool {
        earlier.0.iter().all(|LastCommands { incarnation, numbers }| {
            let place = self.0.iter().position(|known| known.incarnation == *incarnation);
            let own = |session: usize| place.map_or(0, |place| self.last(place, session as u32));
            // Numbers wrap around, so a session that was far ahead here cannot be told from one
            // that is behind. A small deficit can.
            numbers
                .iter()
                .enumerate()
                .all(|(session, last)| !(1..MAX_DEFICIT).contains(&last.wrapping_sub(own(session))))
        })
    }

    /// The number of the last command of a session.
    pub(crate) fn last(&self, place: usize, session: u32) -> u32 {
        self.0[place].numbers.get(session as usize).copied().unwrap_or(0)
    }

    /// The same, to be changed.
    #[inline]
    pub(crate) fn last_mut(&mut self, place: usize, session: u32) -> &mut u32 {
        let (numbers, session) = (&mut self.0[place].numbers, session as usize);
        if session >= numbers.len() {
            grow(numbers, session);
        }
        &mut numbers[session]
    }
}

/// Makes room for a session. Apart, so that the loop over commands stays short.
#[cold]
fn grow(numbers: &mut Vec<u32>, session: usize) {
    numbers.resize(session + 1, 0);
}
