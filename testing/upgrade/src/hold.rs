//! What only the current release of `disk-replica` has: `HOLD_FORMATS=0.1.5 disk-replica ..`.

use heardof_log::{Builder, UnknownRelease};

pub fn from_environment(builder: Builder) -> Result<Builder, UnknownRelease> {
    match std::env::var("HOLD_FORMATS") {
        Ok(release) => Ok(builder.hold_formats(release.parse()?)),
        Err(_) => Ok(builder),
    }
}
