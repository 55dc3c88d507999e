//! Sends an answer at once, or defers it until the replicas agree on an earlier panic.

use super::Reply;
use crate::RequestError;
use crate::deployment::panics::Delivery;

/// When an answer is sent.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Answering {
    Now,
    Later,
}

impl Answering {
    /// Sends the answer, or returns what does that.
    #[inline]
    pub(crate) fn send<T: Send + 'static>(
        self,
        reply: Reply<T>,
        answer: Result<T, RequestError>,
    ) -> Option<Delivery> {
        let deliver = move || reply.send(answer);
        match self {
            Answering::Now => deliver(),
            Answering::Later => return Some(Box::new(deliver)),
        }
        None
    }
}
