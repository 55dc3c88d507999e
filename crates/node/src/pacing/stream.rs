//! Measures the growth of the first output that is a `Vec`, such as the applied entries of a log.
//! For example, a follower whose stream grows by 16 entries in one phase is catching up.

use heardof_core::process::State;

#[derive(Debug)]
pub(crate) struct Stream {
    field: &'static str,
    length: usize,
    /// How many elements are durable at some peer, according to the receipts.
    pub(super) durable_at_peer: u64,
}

impl Stream {
    pub(crate) fn of<P: State>() -> Option<Stream> {
        let field = P::fields().into_iter().find(|field| {
            field.output && field.sort.as_sequence().is_some() && field.sort.array_len().is_none()
        })?;
        Some(Stream { field: field.name, length: 0, durable_at_peer: 0 })
    }

    /// The number of new elements since the last call.
    pub(crate) fn growth<P: State>(&mut self, state: &P) -> usize {
        let length = self.length(state);
        length.saturating_sub(std::mem::replace(&mut self.length, length))
    }

    pub(crate) fn length<P: State>(&self, state: &P) -> usize {
        match state.heardof_stream() {
            Some(stream) => stream.length(),
            // An interpreted algorithm converts only the new elements.
            None => state
                .heardof_output(self.field, self.length)
                .and_then(|new| Some(self.length + new.as_sequence()?.len()))
                .unwrap_or(0),
        }
    }
}
