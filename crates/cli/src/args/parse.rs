//! Parsers for command-line values. An error states what was expected, and in which form.

use super::{Sizes, Values};
pub(crate) use heardof_explorer::arguments::{count, late_messages, range};
use heardof_net::TransportKind;
use heardof_node::faulty::Lie;
use heardof_sim::Condition;
use std::time::Duration;

/// `3`, or `n` for as many as processes.
pub(crate) fn values(text: &str) -> Result<Values, String> {
    match text.parse() {
        _ if text == "n" => Ok(Values::N),
        Ok(count) if count > 0 => Ok(Values::Fixed(count)),
        _ => Err("expected a number of at least 1, or `n` for the number of processes".into()),
    }
}

/// Ranges with commas between them.
pub(crate) fn sizes(text: &str) -> Result<Sizes, String> {
    Ok(Sizes { text: text.into(), parts: text.split(',').map(range).collect::<Result<_, _>>()? })
}

/// The number of a process, with or without its `p`.
pub(crate) fn process(text: &str) -> Result<usize, String> {
    text.strip_prefix('p')
        .unwrap_or(text)
        .parse()
        .map_err(|_| "expected the number of a process, such as 0".into())
}

/// A seed.
pub(crate) fn seed(text: &str) -> Result<u64, String> {
    text.parse().map_err(|_| format!("expected a number from 0 to {}", u64::MAX))
}

/// A probability below 1: at 1 nothing ever arrives.
pub(crate) fn probability(text: &str) -> Result<f64, String> {
    let number = text.parse().ok().filter(|p| (0.0..1.0).contains(p));
    number.ok_or_else(|| {
        "expected a probability from 0 to below 1, such as 0.2 for a fifth of all messages".into()
    })
}

/// `udp`, `tcp` or `tls`.
pub(crate) fn transport(text: &str) -> Result<TransportKind, String> {
    TransportKind::from_name(text).ok_or_else(|| "expected udp, tcp or tls".into())
}

/// `50ms`, `2s`, `1m`; not 0.
pub(crate) fn duration(text: &str) -> Result<Duration, String> {
    time(text)
        .filter(|d| !d.is_zero())
        .ok_or_else(|| "expected a time above 0 with its unit, such as 50ms, 2s or 1m".into())
}

/// Commands pass times to their child processes in milliseconds, so a fraction of one is refused
/// instead of rounded.
fn time(text: &str) -> Option<Duration> {
    humantime::parse_duration(text)
        .ok()
        .filter(|time| time.subsec_nanos().is_multiple_of(1_000_000))
}

/// `500MB` or `8GB`, in bytes; not 0. A megabyte has 2^20 bytes.
pub(crate) fn bytes(text: &str) -> Result<u64, String> {
    let with_unit = |(unit, shift): (&str, u32)| {
        text.strip_suffix(unit)?.parse::<u64>().ok()?.checked_mul(1 << shift)
    };
    let bytes = [("MB", 20), ("GB", 30)].into_iter().find_map(with_unit);
    bytes
        .filter(|bytes| *bytes > 0)
        .ok_or_else(|| "expected a size above 0 with its unit, such as 500MB or 8GB".into())
}

/// `2@50ms`: the process to kill, and how long after the start.
pub(crate) fn kill(text: &str) -> Result<(usize, Duration), String> {
    let parsed = text.split_once('@').and_then(|(id, at)| Some((process(id).ok()?, time(at)?)));
    parsed.ok_or_else(|| "expected PROCESS@TIME, such as 2@50ms".into())
}

/// Reads the name of a lie that a member can tell.
pub(crate) fn lie(name: &str) -> Result<Lie, String> {
    let all: Vec<&str> = Lie::OF_MEMBERS.iter().map(|lie| lie.name()).collect();
    Lie::named(name)
        .filter(|lie| Lie::OF_MEMBERS.contains(lie))
        .ok_or_else(|| format!("expected one of {}", all.join(", ")))
}

/// Reads the name of a condition of links or disks. A local cluster has `--kill` for a failover.
pub(crate) fn condition(name: &str) -> Result<Condition, String> {
    let all = || Condition::ALL.iter().copied().filter(|known| *known != Condition::Failover);
    let names: Vec<&str> = all().map(Condition::name).collect();
    all()
        .find(|known| known.name() == name)
        .ok_or_else(|| format!("expected one of {}", names.join(", ")))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fmt::Debug;

    #[track_caller]
    fn refused<T: Debug>(parse: impl Fn(&str) -> Result<T, String>, words: &[&str]) {
        for word in words {
            let error = parse(word).expect_err(word);
            assert!(error.starts_with("expected ") && !error.contains('\n'), "{word}: {error}");
        }
    }

    #[test]
    fn what_is_read() {
        assert_eq!([range("4"), range("1..5"), range("1..=5")], [Ok(4..=4), Ok(1..=5), Ok(1..=5)]);
        assert_eq!(sizes("3..5,30").map(|sizes| sizes.parts), Ok(vec![3..=5, 30..=30]));
        assert_eq!([values("n"), values("3")], [Ok(Values::N), Ok(Values::Fixed(3))]);
        assert_eq!([process("p2"), process("2")], [Ok(2), Ok(2)]);
        assert_eq!(
            [duration("50ms"), duration("1m")],
            [Ok(Duration::from_millis(50)), Ok(Duration::from_secs(60))]
        );
        assert_eq!([bytes("3MB"), bytes("2GB")], [Ok(3 << 20), Ok(2 << 30)]);
        assert_eq!(
            [kill("p2@1s"), kill("0@0ms")],
            [Ok((2, Duration::from_secs(1))), Ok((0, Duration::ZERO))]
        );
        assert_eq!(
            (count("7"), seed("0"), probability("0.5"), transport("tcp")),
            (Ok(7), Ok(0), Ok(0.5), Ok(TransportKind::Tcp))
        );
    }

    #[test]
    fn what_is_refused_says_what_was_expected() {
        refused(range, &["", "0", "0..3", "5..1", "a..b", "1-3", "1..", "1..==5"]);
        refused(sizes, &["", "3,", "3,0"]);
        refused(values, &["", "0", "many", "-1"]);
        refused(count, &["", "0", "x", "-1"]);
        refused(process, &["", "p", "x", "-1"]);
        refused(seed, &["", "x", "-1"]);
        refused(probability, &["", "x", "1", "-0.1", "nan"]);
        refused(transport, &["", "UDP", "smoke"]);
        refused(duration, &["", "50", "ms", "5x", "-1s", "0ms", "100us"]);
        refused(bytes, &["", "500", "0MB", "GB", "99999999999999GB"]);
        refused(kill, &["", "2", "x@1s", "2@", "2@50"]);
    }
}
