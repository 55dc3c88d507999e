//! The state and the structured command of every system in the benchmark. `benches/peers` includes
//! this file.

use serde::{Deserialize, Serialize};

/// Counts and folds commands.
#[derive(Clone, Default, Debug, Serialize, Deserialize)]
pub struct Fold {
    pub count: u64,
    pub fold: u64,
}

/// A command as applications have them: an enum of structs.
#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub enum Operation {
    Put(Put),
    Transfer(Transfer),
    Annotate { account: Account, pinned: bool, note: String },
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub struct Put {
    key: String,
    value: String,
    expires: Option<u64>,
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub struct Transfer {
    from: Account,
    to: Account,
    cents: i64,
    reference: String,
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub struct Account {
    bank: u32,
    number: u64,
}

impl Operation {
    /// A payload is a serial number of 8 bytes and ASCII text. The number selects the variant. The
    /// fields have as many bytes as the payload, if that has at least 32.
    pub fn parse(payload: &[u8]) -> Operation {
        let (serial, text) = payload.split_first_chunk().expect("the client sends a number");
        let serial = u64::from_le_bytes(*serial);
        let text = str::from_utf8(text).expect("the client sends text");
        let split = |bytes: usize| text.split_at(bytes.min(text.len()));
        let account = |bank| Account { bank, number: serial };

        match serial % 3 {
            0 => {
                let (key, value) = split(16);
                Operation::Put(Put { key: key.into(), value: value.into(), expires: Some(serial) })
            }
            1 => Operation::Transfer(Transfer {
                from: account(10_010),
                to: account(20_020),
                cents: (serial % 100_000).cast_signed(),
                reference: split(24).1.into(),
            }),
            _ => Operation::Annotate {
                account: account(10_010),
                pinned: serial % 2 == 0,
                note: split(5).1.into(),
            },
        }
    }
}

impl Fold {
    #[inline]
    pub fn add(&mut self, payload: &[u8]) {
        self.count += 1;
        self.mix_bytes(payload);
    }

    /// Reads every field.
    #[inline]
    pub fn execute(&mut self, operation: &Operation) {
        let text = match operation {
            Operation::Put(Put { key, value, expires }) => {
                self.mix_bytes(key.as_bytes());
                self.mix(expires.unwrap_or(0));
                value
            }
            Operation::Transfer(Transfer { from, to, cents, reference }) => {
                self.mix_account(from);
                self.mix_account(to);
                self.mix(cents.cast_unsigned());
                reference
            }
            Operation::Annotate { account, pinned, note } => {
                self.mix_account(account);
                self.mix(u64::from(*pinned));
                note
            }
        };
        self.add(text.as_bytes());
    }

    #[inline]
    fn mix(&mut self, word: u64) {
        self.fold = (self.fold ^ word).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    }

    #[inline]
    fn mix_account(&mut self, account: &Account) {
        self.mix(account.bank.into());
        self.mix(account.number);
    }

    #[inline]
    fn mix_bytes(&mut self, bytes: &[u8]) {
        let (words, rest) = bytes.as_chunks();
        self.fold ^= bytes.len() as u64;
        words.iter().for_each(|word| self.mix(u64::from_le_bytes(*word)));

        if !rest.is_empty() {
            let mut word = [0; 8];
            word[..rest.len()].copy_from_slice(rest);
            self.mix(u64::from_le_bytes(word));
        }
    }
}
