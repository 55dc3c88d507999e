//! Texts as bits: the first bit is the highest one of the first byte.

use super::numbers::{integer, is, range};
use super::reply::Reply;
use super::{Answer, Bytes, Held, LONGEST, SYNTAX, Store, held, look};

const NO_OFFSET: &str = "-ERR bit offset is not an integer or out of range\r\n";
const NO_TYPE: &str = "-ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is \
                       not supported but i64 is.\r\n";

fn bit(bytes: &[u8], at: usize) -> bool {
    bytes.get(at / 8).is_some_and(|byte| byte >> (7 - at % 8) & 1 == 1)
}

fn offset(word: &[u8]) -> Result<usize, &'static str> {
    integer(word)
        .ok()
        .and_then(|at| usize::try_from(at).ok())
        .filter(|at| *at < 8 * LONGEST)
        .ok_or(NO_OFFSET)
}

/// `start end BYTE|BIT` as bits.
fn bits(words: &[&[u8]], length: usize) -> Result<std::ops::Range<usize>, &'static str> {
    let (from, to, by_bit) = match words {
        [] => (0, -1, false),
        [from] => (integer(from)?, -1, false),
        [from, to] => (integer(from)?, integer(to)?, false),
        [from, to, unit] if is(unit, "BYTE") || is(unit, "BIT") => {
            (integer(from)?, integer(to)?, is(unit, "BIT"))
        }
        _ => return Err(SYNTAX),
    };
    if from < 0 && to < 0 && from > to {
        return Ok(0..0);
    }
    // An end before the text is its first element.
    let whole = if by_bit { 8 * length } else { length };
    let range = range(from, to.max(-(whole as i64)), whole);
    Ok(if by_bit { range } else { 8 * range.start..8 * range.end })
}

/// How many bits of a range are set.
fn count(bytes: &[u8], range: std::ops::Range<usize>) -> usize {
    let (first, last) = (range.start.next_multiple_of(8).min(range.end), range.end / 8 * 8);
    if first >= last {
        return range.filter(|at| bit(bytes, *at)).count();
    }
    let (words, rest) = bytes[first / 8..last / 8].as_chunks::<8>();
    let words = words.iter().map(|word| u64::from_le_bytes(*word).count_ones());
    let ones = words.chain(rest.iter().map(|byte| byte.count_ones()));
    let whole: usize = ones.map(|ones| ones as usize).sum();
    whole + (range.start..first).chain(last..range.end).filter(|at| bit(bytes, *at)).count()
}

impl Store {
    pub(super) fn of_bits(&mut self, name: &str, words: &[&[u8]], out: &mut Reply<'_>) -> Answer {
        match (name, words) {
            ("SETBIT", [key, at, value]) => {
                let at = offset(at)?;
                let new = match *value {
                    b"0" => false,
                    b"1" => true,
                    _ => return Err("-ERR bit is not an integer or out of range\r\n"),
                };
                let mut held = held!(self, key, Text);
                out.flag(bit(&held, at));
                set(&mut held, at, 1, new.into());
                self.watched.forget(key);
            }
            ("GETBIT", [key, at]) => {
                let at = offset(at)?;
                out.flag(look!(self, key, Text).is_some_and(|held| bit(held, at)));
            }
            ("BITCOUNT", [key, range @ ..]) => {
                if range.len() == 1 {
                    return Err(SYNTAX);
                }
                let held = look!(self, key, Text).map_or(&[][..], Vec::as_slice);
                out.count(count(held, bits(range, held.len())?));
            }
            ("BITPOS", [key, value, range @ ..]) => {
                let one = match integer(value)? {
                    0 => false,
                    1 => true,
                    _ => return Err("-ERR The bit argument must be 1 or 0.\r\n"),
                };
                let Some(held) = look!(self, key, Text) else {
                    out.number(if one { -1 } else { 0 });
                    return Ok(());
                };
                let bits = bits(range, held.len())?;
                let is_empty = bits.is_empty();
                // Behind a text whose end was not said there are zeros.
                let behind = (!one && range.len() < 2 && !is_empty).then_some(8 * held.len());
                out.number(position(held, bits, one).or(behind).map_or(-1, |at| at as i64));
            }
            ("BITOP", [operation, to, keys @ ..]) => self.combine_bits(operation, to, keys, out)?,
            ("BITFIELD" | "BITFIELD_RO", [key, words @ ..]) => {
                self.bit_fields(key, words, name == "BITFIELD", out)?
            }
            _ => return Err(SYNTAX),
        }
        Ok(())
    }

    fn combine_bits(
        &mut self,
        operation: &[u8],
        to: &[u8],
        keys: &[&[u8]],
        out: &mut Reply<'_>,
    ) -> Answer {
        let combine: fn(&mut [u8], &[u8]) = match operation {
            _ if is(operation, "AND") => |to, text| merge(to, text, |a, b| a & b),
            _ if is(operation, "OR") => |to, text| merge(to, text, |a, b| a | b),
            _ if is(operation, "XOR") => |to, text| merge(to, text, |a, b| a ^ b),
            _ if is(operation, "NOT") => |to, text| merge(to, text, |a, _| !a),
            _ => return Err(SYNTAX),
        };
        if is(operation, "NOT") && keys.len() != 1 {
            return Err("-ERR BITOP NOT must be called with a single source key.\r\n");
        }
        let texts =
            keys.iter().map(|key| Ok(look!(self, key, Text).map_or(&[][..], Vec::as_slice)));
        let texts = texts.collect::<Result<Vec<&[u8]>, &'static str>>()?;
        let length = texts.iter().map(|text| text.len()).max().unwrap_or(0);
        let mut combined: Bytes = texts[0].to_vec();
        combined.resize(length, 0);
        if is(operation, "NOT") {
            combine(&mut combined, &[]);
        }
        texts[1..].iter().for_each(|text| combine(&mut combined, text));
        out.count(length);
        self.remove(to);
        if length > 0 {
            self.insert(to, Held::Text(combined));
            self.watched.forget(to);
        }
        Ok(())
    }

    fn bit_fields(
        &mut self,
        key: &[u8],
        words: &[&[u8]],
        writes: bool,
        out: &mut Reply<'_>,
    ) -> Answer {
        let fields = Field::read(words)?;
        if !writes && fields.iter().any(|field| field.does != Does::Get) {
            return Err("-ERR BITFIELD_RO only supports the GET subcommand\r\n");
        }
        look!(self, key, Text);
        out.list(fields.len());
        for field in fields {
            if field.does == Does::Get {
                out.number(field.of(look!(self, key, Text).map_or(&[], Vec::as_slice)) as i64);
                continue;
            }
            let mut held = held!(self, key, Text);
            let old = field.of(&held);
            let new = field.fitting(if field.does == Does::Set {
                field.number.into()
            } else {
                old + i128::from(field.number)
            });
            // The text is as long as if it were written in any case.
            set(&mut held, field.at, field.width, new.unwrap_or(old) as u64);
            match new {
                None => out.nothing(),
                Some(new) => out.number(if field.does == Does::Set { old } else { new } as i64),
            }
            self.watched.forget(key);
        }
        Ok(())
    }
}

/// Combines each byte with that of a text, which continues with zeros.
fn merge(to: &mut [u8], text: &[u8], combine: impl Fn(u8, u8) -> u8) {
    let (both, alone) = to.split_at_mut(text.len());
    both.iter_mut().zip(text).for_each(|(byte, other)| *byte = combine(*byte, *other));
    alone.iter_mut().for_each(|byte| *byte = combine(*byte, 0));
}

/// How long a string is at least after `SETBIT` or `BITFIELD` with these words behind the key.
pub(super) fn written_length(name: &str, words: &[&[u8]]) -> usize {
    let end = match (name, words) {
        ("SETBIT", [at, b"0" | b"1"]) => offset(at).ok().map(|at| at + 1),
        ("SETBIT", _) => None,
        _ => {
            let fields = Field::read(words).unwrap_or_default().into_iter();
            fields.filter(|field| field.does != Does::Get).map(|field| field.at + field.width).max()
        }
    };
    end.unwrap_or(0).div_ceil(8)
}

/// Where the first such bit is.
fn position(bytes: &[u8], range: std::ops::Range<usize>, one: bool) -> Option<usize> {
    let (mut at, other) = (range.start, if one { 0 } else { 0xff });
    while at < range.end {
        if at.is_multiple_of(8) && bytes[at / 8] == other {
            at += 8;
        } else if bit(bytes, at) == one {
            return Some(at);
        } else {
            at += 1;
        }
    }
    None
}

/// Writes the lowest bits of a value.
fn set(bytes: &mut Bytes, at: usize, width: usize, value: u64) {
    bytes.resize(bytes.len().max((at + width).div_ceil(8)), 0);
    for k in 0..width {
        let (at, mask) = ((at + k) / 8, 1 << (7 - (at + k) % 8));
        if value >> (width - 1 - k) & 1 == 1 { bytes[at] |= mask } else { bytes[at] &= !mask }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Does {
    Get,
    Set,
    Add,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Overflow {
    Wrap,
    Saturate,
    Fail,
}

/// A part of a `BITFIELD`.
struct Field {
    does: Does,
    signed: bool,
    width: usize,
    at: usize,
    number: i64,
    overflow: Overflow,
}

impl Field {
    fn read(mut words: &[&[u8]]) -> Result<Vec<Field>, &'static str> {
        let (mut fields, mut overflow) = (vec![], Overflow::Wrap);
        while let Some((name, rest)) = words.split_first() {
            let does = match (name, rest) {
                (name, [kind, rest @ ..]) if is(name, "OVERFLOW") => {
                    overflow = match kind {
                        _ if is(kind, "WRAP") => Overflow::Wrap,
                        _ if is(kind, "SAT") => Overflow::Saturate,
                        _ if is(kind, "FAIL") => Overflow::Fail,
                        _ => return Err("-ERR Invalid OVERFLOW type specified\r\n"),
                    };
                    words = rest;
                    continue;
                }
                (name, _) if is(name, "GET") => Does::Get,
                (name, _) if is(name, "SET") => Does::Set,
                (name, _) if is(name, "INCRBY") => Does::Add,
                _ => return Err(SYNTAX),
            };
            let [kind, at, rest @ ..] = rest else { return Err(SYNTAX) };
            let signed = kind.first().is_some_and(|first| first.eq_ignore_ascii_case(&b'i'));
            let is_type =
                signed || kind.first().is_some_and(|first| first.eq_ignore_ascii_case(&b'u'));
            let width = integer(kind.get(1..).unwrap_or_default())
                .ok()
                .and_then(|width| usize::try_from(width).ok());
            let width = width
                .filter(|width| is_type && (1..=63 + usize::from(signed)).contains(width))
                .ok_or(NO_TYPE)?;
            let at = match at.strip_prefix(b"#") {
                Some(number) => offset(number)?
                    .checked_mul(width)
                    .filter(|at| *at < 8 * LONGEST)
                    .ok_or(NO_OFFSET)?,
                None => offset(at)?,
            };
            let (number, rest) = match (does, rest) {
                (Does::Get, rest) => (0, rest),
                (_, [number, rest @ ..]) => (integer(number)?, rest),
                _ => return Err(SYNTAX),
            };
            if at + width > 8 * LONGEST {
                return Err(NO_OFFSET);
            }
            fields.push(Field { does, signed, width, at, number, overflow });
            words = rest;
        }
        Ok(fields)
    }

    fn of(&self, bytes: &[u8]) -> i128 {
        let value = (0..self.width)
            .fold(0_i128, |value, k| value << 1 | i128::from(bit(bytes, self.at + k)));
        if self.signed && value >> (self.width - 1) == 1 {
            value - (1 << self.width)
        } else {
            value
        }
    }

    /// The value as it fits, if it may be changed for that.
    fn fitting(&self, value: i128) -> Option<i128> {
        let (low, high) = if self.signed {
            (-(1 << (self.width - 1)), (1 << (self.width - 1)) - 1)
        } else {
            (0, (1 << self.width) - 1)
        };
        match self.overflow {
            _ if (low..=high).contains(&value) => Some(value),
            Overflow::Fail => None,
            Overflow::Saturate => Some(value.clamp(low, high)),
            Overflow::Wrap => Some((value - low).rem_euclid(1 << self.width) + low),
        }
    }
}
