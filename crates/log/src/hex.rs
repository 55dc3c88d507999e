//! Opaque bytes as the tools see them: `[1, 171]` is the text `01ab`.

/// Two digits for each byte, so that texts have the order of their bytes.
pub fn to_hex(bytes: &[u8]) -> String {
    const DIGITS: &[u8; 16] = b"0123456789abcdef";
    let pair = |byte: &u8| [byte >> 4, byte & 15].map(|digit| DIGITS[usize::from(digit)]);
    let pairs: Vec<[u8; 2]> = bytes.iter().map(pair).collect();
    String::from_utf8(pairs.into_flattened()).expect("digits are ASCII")
}

/// `None` unless the text consists of pairs of digits.
pub fn from_hex(text: &str) -> Option<Vec<u8>> {
    let (pairs, []) = text.as_bytes().as_chunks::<2>() else { return None };
    let nibble = |digit: u8| char::from(digit).to_digit(16).map(|nibble| nibble as u8);
    pairs.iter().map(|[high, low]| Some(nibble(*high)? << 4 | nibble(*low)?)).collect()
}
