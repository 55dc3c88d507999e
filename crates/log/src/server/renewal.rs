//! Reports what becomes of the certificates of a replica. For example, it logs `certificates_expire`
//! two weeks before the end of a certificate that is valid for a year.

use crate::events::{self, Event};
use heardof_net::{Certificates, Validity};

/// A warning begins so many seconds before the end, but only in the last quarter of the lifetime:
/// tools usually renew after two thirds.
const MAX_NOTICE: u64 = 14 * 24 * 60 * 60;
/// It is repeated after so many seconds, and when the certificate has expired.
const REPEAT: u64 = 60 * 60;

/// Times are seconds since 1970.
#[derive(Default)]
pub(super) struct Renewal {
    validity: Option<Validity>,
    warn_at: u64,
    has_expired: bool,
}

impl Renewal {
    /// Reads changed files, and passes the events to `emit`.
    pub(super) fn review(&mut self, certificates: &Certificates, now: u64, emit: impl Fn(&Event)) {
        match certificates.refresh() {
            Some(Ok(())) => emit(&Event::info("certificates")),
            Some(Err(error)) => emit(&Event::warn("certificates_refused").with("why", error)),
            None => {}
        }

        let validity = certificates.validity();
        if std::mem::replace(&mut self.validity, validity) != validity {
            self.warn_at = validity.map_or(0, |it| first_warning(it.not_before, it.not_after));
        }

        let Some(end) = self.expires_at() else { return };
        self.has_expired = now > end;
        if now >= self.warn_at {
            self.warn_at =
                if self.has_expired { now + REPEAT } else { (now + REPEAT).min(end + 1) };
            let event = Event::warn("certificates_expire").with("at", events::date(1000 * end));
            emit(&event.with("seconds_left", end.saturating_sub(now)));
        }
    }

    /// `None` without TLS.
    pub(super) fn expires_at(&self) -> Option<u64> {
        self.validity.map(|validity| validity.not_after)
    }

    pub(super) fn has_expired(&self) -> bool {
        self.has_expired
    }
}

fn first_warning(not_before: u64, not_after: u64) -> u64 {
    not_after - (not_after.saturating_sub(not_before) / 4).min(MAX_NOTICE)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_warning_follows_the_usual_renewal() {
        const DAY: u64 = 24 * 60 * 60;
        let first_day = |days| first_warning(0, days * DAY) / DAY;
        assert_eq!([4, 90, 365].map(first_day), [3, 76, 351]);
    }
}
