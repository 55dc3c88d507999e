//! Reads the values of options, for example the 20 of `--minutes 20`.

/// The limit of 32 bits keeps later sums and products from overflowing.
pub(crate) fn number(option: &str, text: &str, least: u32) -> Result<u64, String> {
    match text.parse::<u32>() {
        Ok(number) if number >= least => Ok(number.into()),
        _ => Err(format!("{option} needs a number from {least} to {}, not `{text}`", u32::MAX)),
    }
}
