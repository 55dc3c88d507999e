//! Events of a replica, for its operator.

use std::fmt::{self, Display};
use std::io::Write;
use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};

pub(crate) const COMMAND_FAILED: &str = "command_failed";
pub(crate) const UNPROVED: &str = "unproved";

/// The severity of an event.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Level {
    /// The replica works as it should.
    Info,
    /// The operator may have to do something.
    Warn,
}

/// An event. It is displayed as key=value pairs:
/// `level=info event=leader slot=17 leader=127.0.0.1:7101`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Event {
    /// Its severity.
    pub level: Level,
    /// Its name.
    pub event: &'static str,
    /// Its details.
    pub fields: Vec<(&'static str, String)>,
}

impl Event {
    /// An event of a replica that works as it should.
    pub fn info(event: &'static str) -> Event {
        Event { level: Level::Info, event, fields: vec![] }
    }

    /// An event that the operator should look at.
    pub fn warn(event: &'static str) -> Event {
        Event { level: Level::Warn, ..Event::info(event) }
    }

    /// Adds a field.
    #[must_use]
    pub fn with(mut self, name: &'static str, value: impl Display) -> Event {
        self.fields.push((name, value.to_string()));
        self
    }
}

impl Display for Event {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let level = if self.level == Level::Info { "info" } else { "warn" };
        write!(f, "level={level} event={}{}", self.event, Details(&self.fields))
    }
}

/// The fields of an event, each after a space.
struct Details<'a>(&'a [(&'static str, String)]);

impl Display for Details<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (name, value) in self.0 {
            let is_word = !value.is_empty()
                && value.chars().all(|c| c.is_ascii_graphic() && c != '"' && c != '=');
            if is_word { write!(f, " {name}={value}")? } else { write!(f, " {name}={value:?}")? }
        }
        Ok(())
    }
}

/// What becomes of an event if the program has no callback.
pub(crate) fn print_warning(event: &Event) {
    if event.level == Level::Warn {
        // One write keeps the line whole. A program without a standard error stream runs all the same.
        let _ = std::io::stderr().write_all(format!("heardof-log: {event}\n").as_bytes());
    }
}

type Callback = Arc<dyn Fn(&Event) + Send + Sync>;

/// Gives the events of one replica to `tracing` and to the program's callback.
#[derive(Clone)]
pub(crate) struct EventSink {
    replica: Arc<str>,
    callback: Callback,
}

impl EventSink {
    pub(crate) fn new(replica: &str, callback: Callback) -> EventSink {
        EventSink { replica: replica.into(), callback }
    }

    pub(crate) fn set_callback(&mut self, callback: Callback) {
        self.callback = callback;
    }

    /// `tracing` needs the names of fields at compile time, so the details are in the message.
    pub(crate) fn emit(&self, emitted: &Event) {
        let (replica, event, details) = (&*self.replica, emitted.event, Details(&emitted.fields));
        match emitted.level {
            Level::Info => {
                tracing::info!(target: "heardof_log", replica, event, "{event}{details}")
            }
            Level::Warn => {
                tracing::warn!(target: "heardof_log", replica, event, "{event}{details}")
            }
        }
        (self.callback)(emitted);
    }
}

/// Formats milliseconds since 1970 as `2026-12-17T19:09:05.120Z`.
pub fn date(unix: u64) -> String {
    // The format ends with the year 9999.
    let time = UNIX_EPOCH + Duration::from_millis(unix.min(253_402_300_799_999));
    humantime::format_rfc3339_millis(time).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn programs_can_read_it() {
        let event = Event::warn("refused").with("peer", 2).with("why", "it says \"hello\"\n");
        assert_eq!(
            event.to_string(),
            r#"level=warn event=refused peer=2 why="it says \"hello\"\n""#
        );
    }

    #[test]
    fn dates_are_those_of_the_calendar() {
        for (unix, expected) in [
            (0, "1970-01-01T00:00:00.000Z"),
            (951_825_599_999, "2000-02-29T11:59:59.999Z"),
            (1_767_225_600_000, "2026-01-01T00:00:00.000Z"),
            (4_107_542_400_000, "2100-03-01T00:00:00.000Z"),
            (u64::MAX, "9999-12-31T23:59:59.999Z"),
        ] {
            assert_eq!(date(unix), expected);
        }
    }
}
