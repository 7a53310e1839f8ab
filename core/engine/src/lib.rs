//! The grid argument: setup, commitments, programs, prover and verifier
//! (docs/specification/argument.md).

pub mod ceremony;
pub mod column;
pub mod commit;
mod compact;
mod dictionary;
pub mod domain;
pub mod encoding;
pub mod error;
mod eval;
mod fixed_base;
pub mod full_opening;
mod identity;
pub mod key;
mod openings;
mod parallel;
pub mod program;
pub mod prover;
pub mod public;
pub mod srs;
mod store;
pub mod task;
pub mod transcript;
pub mod verifier;

pub use column::{Cells, Column};
pub use commit::{add_commitments, cache_depth_sums, commit};
pub use error::{Error, Result};
pub use full_opening::{OpenedTable, check_table, open_table};
pub use key::VerificationKey;
pub use program::Program;
pub use prover::{Answer, Reply, Request, Witness, coordinate, prove, shard};
pub use srs::Srs;
pub use task::Task;
pub use transcript::Instance;
pub use verifier::{Claim, verify, verify_all};
