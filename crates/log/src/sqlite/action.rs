//! The questions of SQLite's authorizer, such as `Read("notes", "text")`, and the answers.

/// What a statement wants to do, with the name of its table.
#[derive(Clone, Copy, Debug)]
pub enum Action<'a> {
    /// It changes no row and names no table.
    Compute,
    /// It calls this function.
    Call(&'a str),
    /// It reads this column.
    Read(&'a str, &'a str),
    /// It changes rows.
    Update(&'a str),
    /// It deletes rows.
    Delete(&'a str),
    /// It inserts rows, or creates a table or view unless that exists.
    Write(&'a str),
    /// `ALTER TABLE`.
    Alter(&'a str),
    /// `DROP TABLE`.
    Drop(&'a str),
    /// It changes the schema in another way.
    Redefine(&'a str),
    /// It creates a virtual table of this module, with this name.
    UseModule(&'a str, &'a str),
    /// A pragma with its argument.
    Pragma(&'a str, Option<&'a str>),
    /// `SAVEPOINT`, `RELEASE` or `ROLLBACK TO`.
    Savepoint,
    /// `BEGIN`, `COMMIT` or `ROLLBACK`.
    Transaction,
    /// Anything else, which includes what a later SQLite adds.
    Other,
}

/// The answer to an [`Action`].
#[derive(Clone, Copy, Debug)]
pub enum Verdict {
    /// The action takes place.
    Allow,
    /// A column is `NULL`, and a pragma does nothing.
    Ignore,
    /// The statement fails.
    Deny,
}
