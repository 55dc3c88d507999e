//! [Operations](crate::operation) over a connection: `admin.backup("orders.backup")?`.

use super::{Admin, PATIENCE, PAUSE, accepted, explain, is_reconnecting};
use crate::backup::{Backup, Writer};
use crate::message::{Envelope, MAX_MESSAGE_BYTES, MIN_MESSAGE_BYTES, Message, Side};
use crate::operation::{Action, Answer, OperationError, Outcome, WAIT, parse_answer};
use crate::platform::environment::Environment;
use crate::snapshot::extend_checksum;
use heardof_net::Deadline;
use std::io::{self, BufReader, ErrorKind, Read};
use std::path::Path;
use std::time::Duration;

/// How long a replica may be silent during an operation. It says nothing while its state machine
/// freezes or syncs the state.
const SILENCE_TIMEOUT: Duration = Duration::from_secs(30);

impl Admin {
    /// As [`Log::transfer_leadership`](crate::Log::transfer_leadership).
    pub fn transfer_leadership(&self, name: &str) -> Result<(), OperationError> {
        // An earlier release would take a request with a space for a change of the members.
        if name.contains(' ') {
            return Err(OperationError::NotAMember(name.into()));
        }
        self.operate(&Action::Transfer(name.into()), None, &mut |_| ()).map(drop)
    }

    /// As [`Log::retry_ordering`](crate::Log::retry_ordering).
    pub fn retry_ordering(&self) -> Result<(), OperationError> {
        self.operate(&Action::RetryOrdering, None, &mut |_| ()).map(drop)
    }

    /// As [`Log::snapshot`](crate::Log::snapshot), at the replica at this address.
    pub fn snapshot(&self) -> Result<u64, OperationError> {
        let Outcome::Slot(slot) = self.operate(&Action::Snapshot, None, &mut |_| ())? else {
            return Err(OperationError::Unsupported);
        };
        Ok(slot)
    }

    /// As [`Log::backup`](crate::Log::backup). The state comes over the connection, and the file is
    /// on this machine.
    pub fn backup(&self, file: impl AsRef<Path>) -> Result<Backup, OperationError> {
        self.backup_with_progress(file, |_| ())
    }

    /// Like [`backup`](Admin::backup). The closure gets the number of bytes received, which starts
    /// again after a lost connection.
    pub fn backup_with_progress(
        &self,
        file: impl AsRef<Path>,
        mut on_progress: impl FnMut(u64),
    ) -> Result<Backup, OperationError> {
        let Outcome::Backup(backup) =
            self.operate(&Action::StreamBackup, Some(file.as_ref()), &mut on_progress)?
        else {
            return Err(OperationError::Unsupported);
        };
        Ok(backup)
    }

    /// As [`Log::reload_certificates`](crate::Log::reload_certificates), at the replica at this
    /// address.
    pub fn reload_certificates(&self) -> Result<(), OperationError> {
        self.operate(&Action::ReloadCertificates, None, &mut |_| ()).map(drop)
    }

    /// As [`Log::finalize_formats`](crate::Log::finalize_formats).
    pub fn finalize_formats(&self) -> Result<(), OperationError> {
        self.operate(&Action::FinalizeFormats, None, &mut |_| ()).map(drop)
    }

    /// Begins again if the connection ends, as it does when the members change.
    fn operate(
        &self,
        action: &Action,
        file: Option<&Path>,
        on_progress: &mut dyn FnMut(u64),
    ) -> Answer {
        let question = action.request().expect("a connection can ask for it");
        let mut attempt = || {
            let answer = self.access.with_channel(&self.address, SILENCE_TIMEOUT, |mut channel| {
                let writer = file.map(|file| Writer::create(&Environment::os(), file)).transpose();
                let answer = writer.map_err(OperationError::from).and_then(|writer| {
                    channel.send(&Message::Text(&question).to_bytes()).map_err(connection_error)?;
                    read_answers(channel, writer, on_progress)
                });
                match answer {
                    Err(OperationError::Connection(error)) => Err(error),
                    answer => Ok(answer),
                }
            });
            answer.map_err(OperationError::Connection)?
        };
        let mut deadline = None;
        loop {
            let answer = attempt();
            let has_time =
                deadline.get_or_insert_with(|| Deadline::after(PATIENCE)).remaining().is_some();
            match answer {
                Err(OperationError::Connection(error)) if is_reconnecting(&error) && has_time => {
                    std::thread::park_timeout(PAUSE)
                }
                answer => return answer,
            }
        }
    }
}

fn connection_error(error: io::Error) -> OperationError {
    OperationError::Connection(explain(error, SILENCE_TIMEOUT))
}

/// Reads what a replica sends until the operation has ended. The parts of a backup go to `writer`.
pub(crate) fn read_answers(
    stream: impl Read,
    mut writer: Option<Writer>,
    on_progress: &mut dyn FnMut(u64),
) -> Answer {
    let invalid =
        |why: &str| OperationError::Connection(io::Error::new(ErrorKind::InvalidData, why));
    let (mut stream, mut message) = (BufReader::new(stream), vec![]);
    let (mut received, mut digest) = (0, 0);
    loop {
        let mut length = [0; 4];
        stream.read_exact(&mut length).map_err(connection_error)?;
        let length = u32::from_le_bytes(length) as usize;
        if !(MIN_MESSAGE_BYTES..=MAX_MESSAGE_BYTES).contains(&length) {
            return Err(invalid(
                "the answer is not that of a replica; is this its client address, and does it use \
                 TLS?",
            ));
        }
        message.resize(length, 0);
        stream.read_exact(&mut message).map_err(connection_error)?;

        let damaged = || invalid("the answer was damaged on its way");
        let envelope = Envelope::new(&message).ok_or_else(damaged)?;
        match (envelope.decode(Side::Callee), writer.as_mut()) {
            (Some(Message::Text(WAIT)), _) => {}
            _ if let Some(text) = envelope.text() => {
                return parse_answer(accepted(text).map_err(OperationError::Connection)?);
            }
            (Some(Message::Part { place, bytes: part, .. }), Some(writer)) if place == received => {
                (received, digest) = (received + part.len() as u64, extend_checksum(digest, part));
                writer.put(part)?;
                on_progress(received);
            }
            (Some(Message::StreamEnd { length, digest: theirs, .. }), Some(_))
                if (length, theirs) == (received, digest) =>
            {
                return Ok(Outcome::Backup(writer.expect("it has just matched").finish()?));
            }
            _ => return Err(damaged()),
        }
    }
}
