//! When a slow process asks for a turn, for which all others wait. For example, one stall is no
//! reason, but a request that has outlasted three slow syncs is.

/// So many slow turns or probes show that the process stays slow.
const CONFIRMATIONS: u32 = 3;
/// A turn of up to so many configured time-outs is too short for an outage, and needs none.
const SHORT_TIMEOUTS: u64 = 4;

/// For which turn the rounds of a long-lived node should wait if this process is slow.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum NeededTurn {
    /// It has nothing to say.
    None,
    /// It has another way for its requests if its turns are long.
    Short,
    /// It has a request or lags, and depends on being heard.
    Any,
    /// It has a call, whose outcome is unknown if a single phase passes it over.
    Next,
}

#[derive(Debug)]
pub(crate) struct Need {
    short_turn: u64,
    needed: NeededTurn,
    confirmations: u32,
}

impl Need {
    pub(crate) fn new(round_timeout: u64) -> Need {
        let short_turn = round_timeout.saturating_mul(SHORT_TIMEOUTS);
        Need { short_turn, needed: NeededTurn::Any, confirmations: 0 }
    }

    /// Returns whether that is a change.
    #[inline]
    pub(crate) fn set(&mut self, needed: NeededTurn) -> bool {
        std::mem::replace(&mut self.needed, needed) != needed
    }

    /// Whether the process asks, now that its turns take so long. `is_confirmed`: it has just
    /// measured that.
    #[inline]
    pub(crate) fn asks(&mut self, turn: u64, is_confirmed: bool) -> bool {
        if self.needed == NeededTurn::Next {
            return true;
        }

        let is_short = turn <= self.short_turn;
        if is_short || self.needed != NeededTurn::Any {
            self.confirmations = 0;
            return is_short && self.needed != NeededTurn::None;
        }

        self.confirmations = self.confirmations.saturating_add(is_confirmed.into());
        self.confirmations >= CONFIRMATIONS
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_turn_is_only_for_a_process_that_starves() {
        let mut need = Need::new(50);
        let asks = [100, 900, 0, 900, 900, 900].map(|turn| need.asks(turn, true));
        assert_eq!(asks, [true, false, true, false, false, true]);

        need.set(NeededTurn::Short);
        assert_eq!([900, 100].map(|turn| need.asks(turn, true)), [false, true]);
        need.set(NeededTurn::None);
        assert!(!need.asks(100, true));
        need.set(NeededTurn::Any);
        assert_eq!([true, true, false].map(|is_new| need.asks(900, is_new)), [false; 3]);
    }

    #[test]
    fn a_call_needs_no_confirmation() {
        let mut need = Need::new(50);
        need.set(NeededTurn::Next);
        assert!(need.asks(900, false));
    }
}
