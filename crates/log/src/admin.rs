//! Asking replicas who they are, and having that change. Any of them will do: one that does not lead says who does. If they have a secret
//! ([`Setup::secret`](crate::Setup)), who asks has to know it.

use crate::members::{Member, Members};
use crate::server::{frame, hello, kind};
use heardof_net::NetError;
use std::io;
use std::net::SocketAddr;
use std::path::Path;
use std::time::Duration;

/// How long an answer may take.
const PATIENCE: Duration = Duration::from_millis(500);
/// Replicas that change are asked again after so long, and so often.
const PAUSE: Duration = Duration::from_millis(20);
const TIMES: usize = 1000;

/// What replicas want to see of who asks.
#[derive(Clone, Debug, Default)]
pub struct Access {
    secret: String,
    certificate: Option<heardof_net::Access>,
}

impl Access {
    /// Their secret, empty if they have none, and a folder with any certificate of their authority, if connections are secured.
    ///
    /// # Errors
    /// If there is no certificate.
    pub fn of(secret: &str, certificates: Option<&Path>) -> Result<Access, NetError> {
        Ok(Access { secret: secret.into(), certificate: certificates.map(heardof_net::Access::open).transpose()? })
    }
}

/// One question, one answer.
fn ask(access: &Access, door: SocketAddr, question: &str) -> io::Result<String> {
    let mut out = hello(&access.secret);
    frame(&mut out, kind::MEMBERS, &[&[0; 8], question.as_bytes()]);
    let length = |answer: &[u8]| answer.first_chunk().map(|length| 4 + u32::from_le_bytes(*length) as usize);
    let answer = heardof_net::ask(door, access.certificate.as_ref(), &out, PATIENCE, |answer| {
        length(answer).is_some_and(|length| answer.len() >= length)
    })?;
    let text = answer.get(4 + 1 + 8..).unwrap_or_default();
    String::from_utf8(text.to_vec()).map_err(|_| io::Error::other("expected a text"))
}

/// Who the replicas are, as one of them knows it.
///
/// # Errors
/// If nobody answers there.
pub fn members(access: &Access, door: SocketAddr) -> io::Result<Members> {
    let text = ask(access, door, "")?;
    Members::parse(&text).ok_or_else(|| io::Error::other(text))
}

/// Asks until it is as wished.
fn change(access: &Access, door: SocketAddr, question: &str, is_so: impl Fn(&Members) -> bool) -> io::Result<Members> {
    let known = members(access, door)?;
    let doors: Vec<SocketAddr> = [door].into_iter().chain(known.list.iter().map(|member| member.door)).collect();
    let (mut at, mut next) = (door, 0);
    for times in 1.. {
        let answer = ask(access, at, question);
        match answer.as_deref().map(|text| (text, text.split_once(' '))) {
            Ok((text, _)) if Members::parse(text).is_some_and(|members| is_so(&members)) => {
                return Members::parse(text).ok_or_else(|| io::Error::other("no replicas"));
            }
            Ok((_, Some(("error", why)))) => return Err(io::Error::other(why.to_string())),
            Ok((_, Some(("ask", leader)))) => at = leader.parse().unwrap_or(door),
            // It has just begun to change, or does not answer while it does.
            Ok(_) => {}
            Err(_) => {
                next += 1;
                at = doors[next % doors.len()];
            }
        }
        if times == TIMES {
            return Err(answer.err().unwrap_or_else(|| io::ErrorKind::TimedOut.into()));
        }
        std::thread::park_timeout(PAUSE);
    }
    unreachable!("it ends before")
}

/// Has a replica taken in, and says who they are then. If one with its address is there already, that is not changed: see [`Member::life`].
///
/// # Errors
/// If nobody answers, or it is refused.
pub fn join(access: &Access, door: SocketAddr, member: Member) -> io::Result<Members> {
    change(access, door, &format!("add {member}"), |members| members.place(member.peer).is_some())
}

/// Has the replica with this address removed.
///
/// # Errors
/// If nobody answers, or it is refused.
pub fn remove(access: &Access, door: SocketAddr, peer: SocketAddr) -> io::Result<Members> {
    change(access, door, &format!("remove {peer}"), |members| members.place(peer).is_none())
}
