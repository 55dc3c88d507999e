//! How two ends of a connection prove that they know the secret, without sending it. For example, a
//! service at a mistyped port gets a nonce and nothing else.
//!
//! ```text
//!   caller ──► Challenge   nonce C
//!   caller ◄── Proof       nonce S │ HMAC(secret, "callee" │ C │ S)
//!   caller ──► Proof       HMAC(secret, "caller" │ C │ S), and then its requests
//! ```
//!
//! Release 0.1.7 sends the secret itself, and closes a connection that begins with a challenge. A
//! closed connection proves nothing, so each caller has a stricter rule for its [`disclosure`].

use crate::message::{HELLO, Message};
use heardof_net::hmac_sha256;

/// Two numbers that are never used together again.
pub(crate) type Nonce = [u64; 2];
pub(crate) type Tag = [u8; 32];

/// Whether two secrets are the same. How long it takes does not tell where they differ.
pub fn is_equal(one: &[u8], other: &[u8]) -> bool {
    one.len() == other.len()
        && one.iter().zip(other).fold(0, |differ, (a, b)| differ | (a ^ b)) == 0
}

/// What a caller begins with.
pub(crate) fn challenge(nonce: Nonce) -> Vec<u8> {
    [&[HELLO][..], &Message::Challenge(nonce).to_bytes()].concat()
}

/// What a caller begins with at a replica of 0.1.7.
pub(crate) fn disclosure(secret: &str) -> Vec<u8> {
    let message = Message::Secret { secret: secret.as_bytes(), has_proofs: true };
    [&[HELLO][..], &message.to_bytes()].concat()
}

/// The callee's answer to a challenge, and the tag that it expects in return.
pub(crate) fn respond(secret: &str, challenge: Nonce, nonce: Nonce) -> (Message<'static>, Tag) {
    let [own, expected] = tags(secret, challenge, nonce);
    (Message::Proof { nonce, tag: own }, expected)
}

/// The caller's proof; `None` unless `answer` shows that the callee has this secret.
pub(crate) fn confirm(secret: &str, challenge: Nonce, answer: &Message<'_>) -> Option<Vec<u8>> {
    let Message::Proof { nonce, tag } = *answer else { return None };
    let [expected, own] = tags(secret, challenge, nonce);
    is_equal(&tag, &expected).then(|| Message::Proof { nonce, tag: own }.to_bytes())
}

/// Those of the callee and of the caller. They differ, so neither can be sent back as the other.
fn tags(secret: &str, challenge: Nonce, nonce: Nonce) -> [Tag; 2] {
    let nonces = Vec::from_iter(challenge.into_iter().chain(nonce).flat_map(u64::to_le_bytes));
    [b"heardof secret 1 callee", b"heardof secret 1 caller"]
        .map(|side| hmac_sha256(secret.as_bytes(), &[&side[..], &nonces].concat()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_proof_counts_for_one_secret_one_challenge_and_one_direction() {
        let (answer, expected) = respond("sesame", [1, 2], [3, 4]);
        let proof = Message::Proof { nonce: [3, 4], tag: expected };
        assert_eq!(confirm("sesame", [1, 2], &answer), Some(proof.to_bytes()));

        assert_eq!(confirm("other", [1, 2], &answer), None);
        assert_eq!(confirm("sesame", [1, 3], &answer), None);
        assert_eq!(confirm("sesame", [1, 2], &proof), None);
        assert_eq!(confirm("sesame", [1, 2], &respond("", [1, 2], [3, 4]).0), None);
        assert_ne!(respond("sesame", [1, 2], [3, 5]).1, expected);
    }
}
