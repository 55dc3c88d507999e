//! SQLite as the state of a log. It needs the cargo feature `sqlite`.
//!
//! Each command behaves like one transaction of a plain SQLite database. A command that fails, or
//! that would not be deterministic, changes nothing and is answered with a [`Rejection`].
//!
//! ```text
//! heardof_log::sqlite::driver!(Rusqlite);
//! impl Tables for Notes { type Driver = Rusqlite; .. }
//! let log = Log::open_with(config, OnDisk::new(Sqlite::<Notes>::open(directory)?)).await?;
//! ```
//!
//! `examples/sqlite` is a whole program. `heardof manual sqlite-rules` lists what commands may do.

mod action;
mod audit;
#[doc(hidden)]
pub mod binding;
mod bytecode;
mod connection;
mod contents;
mod copy;
mod cursors;
mod dates;
mod defaults;
mod drops;
mod error;
mod evidence;
mod files;
mod functions;
mod guard;
mod inputs;
mod integrity;
mod migration;
mod rules;
mod scrub;
mod session;
mod stored_dates;
mod temporary;
mod text;
mod vacuum;
mod wal;

#[doc(inline)]
pub use crate::__sqlite_driver as driver;
pub use binding::Driver;
pub use error::Rejection;

use crate::events::{EventSink, print_warning};
use crate::{Answers, Commit, DiskSnapshot, DiskState, Entry, Event, StorageError, ViewOnDisk};
use binding::{Access, Handle};
use files::Directory;
use inputs::Inputs;
use rules::Rules;
use serde::Serialize;
use serde::de::DeserializeOwned;
use session::Session;
use std::any::Any;
use std::cell::Cell;
use std::marker::PhantomData;
use std::ops::Deref;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use std::{fmt, io};
use tempfile::NamedTempFile;
use wal::{Admission, ViewGate};

/// The tables of an application, and the commands that change them.
pub trait Tables: 'static {
    /// The type that [`driver!`] has defined.
    type Driver: Driver;
    /// What changes the tables.
    type Command: Clone + Serialize + DeserializeOwned + Send;
    /// What [`Log::propose`](crate::Log::propose) returns, for example `Result<i64, Rejection>`.
    type Answer: From<Rejection> + Serialize + DeserializeOwned + Send;

    /// The statements that create the database of a new cluster. An existing cluster ignores a
    /// change, and warns with the event `initial_state_ignored`: migrate with commands.
    const SCHEMA: &'static str;
    /// As [`State::VERSION`](crate::State::VERSION).
    const VERSION: u16 = 1;
    /// As [`State::RETIRED_FIELDS`](crate::State::RETIRED_FIELDS), for commands.
    const RETIRED_FIELDS: &'static [&'static str] = &[];
    /// As [`State::ANSWERS`](crate::State::ANSWERS). Replicas compare only answers that are kept.
    const ANSWERS: Answers<Self::Answer> = Answers::KEPT;
    /// Concerns only a database that the earlier example has created. That program accepted any
    /// SQL, so rejecting `random()` could lose a command that it has acknowledged. Such a command
    /// stops the replica instead, until this is `true`. Set it once all replicas run the adapter.
    const IS_UPGRADE_COMPLETE: bool = false;
    /// A command that takes more steps of SQLite's virtual machine is rejected with the code
    /// `SQLITE_INTERRUPT`. Copying a row takes about 20 steps. Each command carries the limit of
    /// its proposer, so a new program may change it. It is kept between 10⁵ and 4 × 10¹².
    const MAX_STEPS: u64 = 1_000_000_000;
    /// A new database is refused if its [schema](Tables::SCHEMA) has a default that no command can
    /// compute, such as `DEFAULT (date('now', 'localtime'))`. Set this if a cluster of release
    /// 0.1.4 or earlier has begun with such a schema, which must not change.
    const ALLOWS_FAILING_DEFAULTS: bool = false;

    /// As [`State::required_version`](crate::State::required_version).
    fn required_version(_command: &Self::Command) -> u16 {
        0
    }

    /// Executes a command on a `rusqlite::Connection`. It may be undone and called again, so
    /// it must have no other effect. It must not configure the connection.
    ///
    /// # Errors
    /// Return every error of SQLite, except a violated constraint that you want to handle. An
    /// error of the command becomes a [`Rejection`], and an error of the storage stops the replica.
    fn execute(
        db: &<Self::Driver as Driver>::Connection,
        command: Self::Command,
        entry: &Entry,
    ) -> Result<Self::Answer, <Self::Driver as Driver>::Error>;
}

/// A replicated SQLite database. Open it as [`OnDisk`](crate::OnDisk).
#[non_exhaustive]
pub struct Sqlite<T: Tables> {
    /// For [reads](crate::Log::read).
    pub connection: ReadOnly<T::Driver>,
    layout: u64,
    /// What this replica's commands carry.
    stamp: u64,
    has_other_schema: bool,
    /// How many milliseconds `'now'` is before the time of an entry.
    clock_offset: i64,
    views: Cell<ViewGate>,
    report: Box<dyn Fn(&Event) + Send + Sync>,
    /// Its lock is released after the connection is closed.
    directory: Directory,
}

/// Dereferences to a `rusqlite::Connection` that sees all applied commands and refuses to write.
#[non_exhaustive]
pub struct ReadOnly<D> {
    session: Session,
    driver: PhantomData<D>,
}

/// What `read_snapshot` returns. It dereferences to a `rusqlite::Connection` of its own, which keeps
/// seeing one state and refuses to write. The write-ahead log grows until it is dropped.
#[non_exhaustive]
pub struct View<D> {
    reader: Box<dyn Handle>,
    driver: PhantomData<D>,
}

/// A snapshot that is being received.
#[derive(Debug)]
#[non_exhaustive]
pub struct Incoming(NamedTempFile);

impl<T: Tables> Sqlite<T> {
    /// Opens or creates the database in a directory of its own.
    ///
    /// # Errors
    /// If the storage fails, another process uses the directory, or the schema is rejected.
    pub fn open(directory: &Path) -> Result<Sqlite<T>, StorageError> {
        let directory = Directory::open(directory)?;
        let layout = contents::layout(T::Driver::open)?;
        let stamp = rules::stamp(contents::build(T::Driver::open)?, T::MAX_STEPS);
        let mut session =
            Session::open(T::Driver::open, &directory.database(), T::IS_UPGRADE_COMPLETE)?;

        session.create(T::SCHEMA, T::ALLOWS_FAILING_DEFAULTS)?;
        let has_other_schema = directory.compare_schema(contents::schema_digest(T::SCHEMA));
        directory.remove_old_generations()?;

        let connection = ReadOnly { session, driver: PhantomData };
        let views = Cell::new(ViewGate::new());
        // A vacuum may fail before any replica has the database.
        let events = EventSink::new("", Arc::new(print_warning));
        let mut database = Sqlite {
            connection,
            layout,
            stamp,
            has_other_schema,
            clock_offset: 0,
            views,
            report: Box::new(move |event| events.emit(event)),
            directory,
        };
        if database.directory.is_vacuum_due() {
            database.vacuum()?;
        }
        Ok(database)
    }

    /// No batch is open.
    fn vacuum(&mut self) -> Result<(), StorageError> {
        let path = self.directory.database();
        match vacuum::compact(T::Driver::open, &path, self.directory.path()) {
            Ok(file) => self.replace(file)?,
            // The database is as it was, so the replica goes on.
            Err(error) => {
                let event = Event::warn("vacuum_failed").with("file", path.display());
                (self.report)(&event.with("why", error.message));
            }
        }
        Ok(self.directory.end_vacuum()?)
    }

    fn replace(&mut self, file: NamedTempFile) -> Result<(), StorageError> {
        self.directory.install(file)?;
        self.connection.session =
            Session::open(T::Driver::open, &self.directory.database(), T::IS_UPGRADE_COMPLETE)?;
        Ok(self.directory.remove_old_generations()?)
    }

    /// A connection that keeps seeing the last commit.
    fn freeze(&self) -> Result<Box<dyn Handle>, StorageError> {
        let reader = T::Driver::open(&self.directory.database(), Access::Read)?;
        // A read transaction begins with its first read.
        reader.script("PRAGMA temp_store = MEMORY; BEGIN; SELECT count(*) FROM log_index")?;
        Ok(reader)
    }
}

impl<T: Tables> DiskState for Sqlite<T> {
    type Command = T::Command;
    type Answer = T::Answer;
    type Incoming = Incoming;
    const VERSION: u16 = T::VERSION;
    const RETIRED_FIELDS: &'static [&'static str] = T::RETIRED_FIELDS;
    const ANSWERS: Answers<T::Answer> = T::ANSWERS;

    fn required_version(command: &T::Command) -> u16 {
        T::required_version(command)
    }

    fn set_clock_offset(&mut self, offset: i64) {
        self.clock_offset = offset;
    }

    fn apply(&mut self, command: T::Command, entry: &Entry) -> Result<T::Answer, StorageError> {
        // A caller that knows no stamps, such as a state around this one, gets this program's
        // rules.
        let entry = *entry;
        let stamp = entry.stamping.map_or(Some(self.stamp), |stamping| stamping.stamp);
        let seed = entry.stamping.map(|stamping| stamping.seed);

        let rules = Rules::of(stamp, self.stamp)?;
        let now = (entry.time.as_millis() as u64).saturating_sub_signed(self.clock_offset);
        let inputs =
            Inputs { time: Duration::from_millis(now), seed: seed.filter(|_| rules.is_seeded()) };
        let execute = move |handle: &dyn Handle| {
            let answer = T::execute(connection::<T::Driver>(handle), command.clone(), &entry);
            Ok(Box::new(answer.map_err(T::Driver::error)?) as _)
        };

        Ok(match self.connection.session.apply(inputs, rules, Box::new(execute))? {
            Ok(answer) => {
                *(answer as Box<dyn Any>).downcast().expect("it is the answer of this command")
            }
            Err(rejection) => rejection.into(),
        })
    }

    fn stamp(&self) -> Option<u64> {
        Some(self.stamp)
    }

    fn commit(&mut self, commit: &Commit) -> Result<(), StorageError> {
        let wants_vacuum = self.connection.session.wants_vacuum();
        if wants_vacuum {
            self.directory.schedule_vacuum()?;
        }

        self.connection.session.commit(commit)?;
        if wants_vacuum { self.vacuum() } else { Ok(()) }
    }

    fn sync(&mut self) -> Result<u64, StorageError> {
        // Every commit is durable.
        Ok(self.connection.session.index()?)
    }

    fn records(&self) -> Result<Vec<(String, Vec<u8>)>, StorageError> {
        Ok(self.connection.session.records()?)
    }

    fn snapshot(&self) -> Result<DiskSnapshot, StorageError> {
        Ok(copy::snapshot(T::Driver::open, self.freeze()?, self.directory.path().into()))
    }

    fn contents(&self) -> Result<Option<DiskSnapshot>, StorageError> {
        let reader = self.freeze()?;
        Ok(Some(Box::new(move |out| Ok(contents::write(&*reader, out)?))))
    }

    fn layout(&self) -> u64 {
        self.layout
    }

    fn has_other_schema(&self) -> bool {
        self.has_other_schema
    }

    fn set_reporter(&mut self, report: Box<dyn Fn(&Event) + Send + Sync>) {
        self.report = report;
    }

    fn is_batch_full(&self) -> bool {
        self.connection.session.is_batch_full()
    }

    fn receive(&self) -> Result<Incoming, StorageError> {
        Ok(Incoming(NamedTempFile::new_in(self.directory.path())?))
    }

    fn install(&mut self, Incoming(file): Incoming) -> Result<(), StorageError> {
        // Earlier releases have sent and backed up databases without checking them.
        copy::verify(T::Driver::open, file.path())?;
        self.replace(file)
    }
}

impl<T: Tables> ViewOnDisk for Sqlite<T> {
    type View = View<T::Driver>;

    fn open_view(&self) -> Result<View<T::Driver>, StorageError> {
        Ok(View { reader: self.freeze()?, driver: PhantomData })
    }

    fn admits_view(&self, now: Duration) -> bool {
        let path = self.directory.database();
        let wal_bytes = wal::shorten(T::Driver::open, &path);

        let mut gate = self.views.get();
        let admission = gate.admit(wal_bytes, now);
        self.views.set(gate);

        if admission == Admission::OpenAfterPause {
            let event = Event::warn("wal_too_long").with("file", path.display());
            let why = "an open view keeps the write-ahead log from restarting; drop it";
            (self.report)(&event.with("wal_bytes", wal_bytes).with("why", why));
        }
        admission != Admission::Wait
    }
}

fn connection<D: Driver>(handle: &dyn Handle) -> &D::Connection {
    (handle as &dyn Any).downcast_ref::<D>().expect("this driver has opened it").connection()
}

impl<D: Driver> Deref for ReadOnly<D> {
    type Target = D::Connection;

    fn deref(&self) -> &D::Connection {
        connection::<D>(self.session.read())
    }
}

impl<D: Driver> Deref for View<D> {
    type Target = D::Connection;

    fn deref(&self) -> &D::Connection {
        connection::<D>(&*self.reader)
    }
}

impl io::Write for Incoming {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.0.flush()
    }
}

impl<T: Tables> fmt::Debug for Sqlite<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Sqlite").field(&self.directory.database()).finish()
    }
}

impl<D> fmt::Debug for ReadOnly<D> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ReadOnly").finish_non_exhaustive()
    }
}

impl<D> fmt::Debug for View<D> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("View").finish_non_exhaustive()
    }
}
