//! For how long a replica has been behind what the others report. For example, one behind a narrow
//! link takes a minute for slots that the others have finished.

/// Times are nanoseconds.
#[derive(Default)]
pub(super) struct Lag {
    since: Option<u64>,
    duration: u64,
}

impl Lag {
    /// `furthest`: the most slots that an answering member has reported.
    #[inline]
    pub(super) fn update(&mut self, now: u64, applied: u64, furthest: Option<u64>) {
        self.since = (furthest > Some(applied)).then(|| self.since.unwrap_or(now));
        self.duration = self.since.map_or(0, |since| now - since);
    }

    #[inline]
    pub(super) fn duration(&self) -> u64 {
        self.duration
    }
}
