//! Who may reach the state. For example, a page in a browser can address `127.0.0.1`, but cannot
//! leave out `Origin` or choose the `Host`.

use super::rejection::Rejection;
use heardof_log::{Address, internal};
use heardof_net::INSECURE_HINT;
use hyper::header::{AUTHORIZATION, HOST, HeaderMap, ORIGIN};
use hyper::{StatusCode, http::uri::Authority};

/// What a request has to show. It has no `Debug`, which would print the password.
pub(super) enum Guard {
    Password(String),
    /// It was sent to a name of this machine. A page whose own name resolves to loopback has another.
    Loopback,
    /// The operator has accepted the risk.
    Nothing,
}

impl Guard {
    /// # Errors
    /// If a listener with these settings would expose the data or the password.
    pub(super) fn new(
        address: &Address,
        password: &str,
        has_tls: bool,
        is_insecure: bool,
    ) -> Result<Guard, String> {
        let exposed = |why| Err(format!("--http {address} is not a loopback address, and {why}"));
        match (password, address.is_loopback()) {
            ("", true) => Ok(Guard::Loopback),
            ("", false) if is_insecure => Ok(Guard::Nothing),
            ("", false) => exposed(format!(
                "any client that reaches it could read and change the data; give all replicas \
                 --certificates FOLDER, which --certify creates, and the same --password FILE, for \
                 example from `(umask 077; openssl rand -hex 32 > password)`. {INSECURE_HINT}"
            )),
            (_, false) if !has_tls => exposed(
                "clients would send the password in clear text; give all replicas --certificates \
                 FOLDER, which --certify creates. --insecure does not allow this"
                    .into(),
            ),
            _ if password.chars().any(char::is_control) => {
                Err("--password: expected one line, which fits into an HTTP header".into())
            }
            _ => Ok(Guard::Password(password.into())),
        }
    }

    /// For a command or a query.
    pub(super) fn admit(&self, headers: &HeaderMap) -> Result<(), Rejection> {
        self.admit_monitor(headers)?;
        let is_from_page = headers.contains_key(ORIGIN)
            || headers.get("sec-fetch-site").is_some_and(|site| site != "none");
        if is_from_page {
            let why = "requests from a page in a browser are not served";
            return Err(Rejection::not_executed(StatusCode::FORBIDDEN, why));
        }

        let Guard::Password(password) = self else { return Ok(()) };
        if bearer(headers).is_some_and(|token| internal::is_equal(token, password.as_bytes())) {
            return Ok(());
        }
        let why = "expected the header `Authorization: Bearer PASSWORD`, with the right password";
        Err(Rejection::not_executed(StatusCode::UNAUTHORIZED, why))
    }

    /// For the pages that need no credentials.
    pub(super) fn admit_monitor(&self, headers: &HeaderMap) -> Result<(), Rejection> {
        // Every browser sends the header.
        let is_local = || headers.get_all(HOST).iter().all(|host| is_loopback(host.as_bytes()));
        if matches!(self, Guard::Loopback) && !is_local() {
            let why = "expected `localhost` or a loopback address as the host; for another name, \
                       start the service with --password";
            return Err(Rejection::not_executed(StatusCode::FORBIDDEN, why));
        }
        Ok(())
    }
}

fn bearer(headers: &HeaderMap) -> Option<&[u8]> {
    let (scheme, token) = headers.get(AUTHORIZATION)?.as_bytes().split_at_checked(7)?;
    scheme.eq_ignore_ascii_case(b"bearer ").then_some(token.trim_ascii())
}

fn is_loopback(host: &[u8]) -> bool {
    let address = |it: Authority| format!("{}:0", it.host()).parse::<Address>().ok();
    Authority::try_from(host).ok().and_then(address).is_some_and(|it| it.is_loopback())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn beyond_loopback_it_needs_tls_and_a_password_or_neither() {
        // The password, TLS, `--insecure`, and whether it starts beyond loopback.
        for (password, has_tls, is_insecure, expected) in [
            ("", false, false, false),
            ("", true, false, false),
            ("sesame", false, false, false),
            ("sesame", false, true, false),
            ("sesame", true, false, true),
            ("", false, true, true),
            ("", true, true, true),
        ] {
            let starts = |address: &str| {
                Guard::new(&address.parse().unwrap(), password, has_tls, is_insecure).is_ok()
            };
            let found = ["0.0.0.0:1", "db:1", "127.0.0.1:1"].map(starts);
            assert_eq!(found, [expected, expected, true], "{password} {has_tls} {is_insecure}");
        }
    }

    #[test]
    fn pages_and_strangers_are_refused() {
        let password = Guard::Password("sesame".into());
        for (guard, name, value, expected) in [
            (&Guard::Loopback, "host", "127.0.0.1:8000", 200),
            (&Guard::Loopback, "host", "LocalHost", 200),
            (&Guard::Loopback, "host", "[::1]:8000", 200),
            (&Guard::Loopback, "host", "localhost.example:8000", 403),
            (&Guard::Loopback, "host", "127.0.0.1.example", 403),
            (&Guard::Loopback, "host", "0.0.0.0:8000", 403),
            (&Guard::Loopback, "origin", "null", 403),
            (&Guard::Loopback, "sec-fetch-site", "cross-site", 403),
            (&Guard::Loopback, "sec-fetch-site", "none", 200),
            (&Guard::Nothing, "host", "db1:8000", 200),
            (&Guard::Nothing, "origin", "http://page.example", 403),
            (&password, "host", "localhost", 401),
            (&password, "authorization", "Bearer sesam", 401),
            (&password, "authorization", "Bearer ", 401),
            (&password, "authorization", "bearer sesame", 200),
        ] {
            let headers = HeaderMap::from_iter([(name.parse().unwrap(), value.parse().unwrap())]);
            let status = guard.admit(&headers).map_or_else(|it| it.status.as_u16(), |()| 200);
            assert_eq!(status, expected, "{name}: {value}");
        }
    }
}
