//! The operator's consent to found a cluster from empty data directories. For example,
//! `HEARDOF_NEW_CLUSTER=1 ./service` gives it to one start of any replica, runtime or process.

/// The environment variable that gives the consent.
pub const NEW_CLUSTER: &str = "HEARDOF_NEW_CLUSTER";

/// Whether the environment of this process gives the consent.
pub fn is_in_environment() -> bool {
    std::env::var(NEW_CLUSTER).is_ok_and(|value| is_consent(&value))
}

/// A file of variables may have been saved with other line ends.
fn is_consent(value: &str) -> bool {
    value.trim() == "1" || value.trim().eq_ignore_ascii_case("true")
}

#[cfg(test)]
mod tests {
    use super::is_consent;

    #[test]
    fn only_a_clear_yes_is_consent() {
        assert_eq!(["1", "1\r", "True"].map(is_consent), [true; 3]);
        assert_eq!(["", "0", "false", "no"].map(is_consent), [false; 4]);
    }
}
