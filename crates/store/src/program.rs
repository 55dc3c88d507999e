//! The program `heardof-store`: the store and its protocol in the shell of every service.

use crate::{Resp, Store};
use heardof_log::{Builder, Copies, Restored};
use heardof_service::shell::{self, Description, Failure, Program, Replica};
use std::path::Path;
use std::process::ExitCode;

const SHORT_EXAMPLE: &str = "\
Example: heardof-store --id 0 --peers 127.0.0.1:7100 --clients 127.0.0.1:6380 \\
             --storage data --new-cluster";

const EXAMPLE: &str = "\
Example, each in a terminal of its own:
  heardof-store --id 0 --peers 127.0.0.1:7100,127.0.0.1:7101,127.0.0.1:7102 \\
      --clients 127.0.0.1:6380,127.0.0.1:6381,127.0.0.1:6382 --storage data0 \\
      --new-cluster
  heardof-store --id 1 ..the same addresses.. --storage data1
  heardof-store --id 2 ..the same addresses.. --storage data2
  redis-cli -p 6381 set greeting hello";

const DETAILS: &str = "\
The data may take 2 GB. Beyond that, writes get the error OOM and deletions work. \
`redis-cli config set maxmemory 8gb` at any replica changes the limit for all.";

/// Does what the command line asks for. `version` is the result of `heardof_bundle::version!`.
pub fn main(version: &'static str) -> ExitCode {
    shell::main(StoreProgram { version })
}

struct StoreProgram {
    version: &'static str,
}

impl Program for StoreProgram {
    fn description(&self) -> Description {
        Description {
            name: "heardof-store",
            version: self.version,
            about: "One replica of a key-value store: any Redis client can use any replica",
            short_example: SHORT_EXAMPLE.into(),
            example: EXAMPLE.into(),
            details: DETAILS.into(),
            has_http: false,
        }
    }

    fn serve(self, replica: Replica) -> Result<(), Failure> {
        replica.builder.run(Store::default(), Resp::new(replica.config.secret))?;
        Ok(())
    }

    fn restore(self, builder: Builder, backup: &Path) -> Result<Restored, Failure> {
        Ok(builder.restore_machine(backup, Store::default())?)
    }

    fn recover(self, builder: Builder, copies: Copies) -> Result<u64, Failure> {
        Ok(builder.recover_machine(copies, Store::default())?)
    }
}
