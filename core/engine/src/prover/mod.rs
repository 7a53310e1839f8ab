//! The prover (specification: argument, section 6).
//!
//! All work on cells is a sum over lanes. Shards do it for their lanes, and a coordinator adds their replies and keeps
//! the transcript. A proof in one process has one shard.

mod columns;
mod constant_lanes;
mod coordinator;
mod cosets;
mod evaluation;
mod fold;
mod frequent_values;
mod grid;
mod helpers;
mod lookups;
mod messages;
mod pass;
mod randomness;
mod rounds;
mod shard;
mod sums;

pub use coordinator::coordinate;
pub use messages::{Reply, Request};
pub use rounds::{Answer, shard};

use crate::column::Column;
use crate::error::{Error, Result};
use crate::program::Program;
use crate::srs::Srs;
use crate::task::Task;
use crate::transcript::Instance;
use zkp_kernels::{Backend, Portable, detect};

/// Smaller depths use the portable backend, because a SIMD FFT needs two packs.
const MIN_FAST_SIZE: usize = 16;

/// The backend for FFTs of this size.
fn backend_for(size: usize) -> Backend {
    match size < MIN_FAST_SIZE {
        true => Backend::Portable(Portable),
        false => detect(),
    }
}

/// What only the prover knows. A shard has the rows in its lanes, and seeds only if it has lane 0.
#[derive(Clone, Copy)]
pub struct Witness<'a> {
    /// The committed columns of the program, in its order, with the label and the seed of each.
    pub columns: &'a [&'a Column],
    pub labels: &'a [&'a [u8]],
    pub seeds: &'a [[u8; 32]],
    /// The cells of the program's aux columns.
    pub aux: &'a [&'a Column],
}

/// Makes a proof.
///
/// # Errors
/// [`Error::StatementFalse`] if the cells do not satisfy the program, [`Error::Argument`] where
/// the witness does not fit it, [`Error::Setup`], [`Error::Interrupted`].
pub fn prove(
    srs: &Srs,
    program: &Program,
    instance: &Instance,
    witness: &Witness,
    task: &Task,
) -> Result<Vec<u8>> {
    let mut shard = shard(srs, program, *witness, task)?;
    coordinate(srs, program, instance, task, |request| {
        shard.answer(request)
    })
}

/// The error for a degenerate challenge. Proving again draws different challenges.
fn unlucky() -> Error {
    Error::Argument("a challenge took a forbidden value; prove again".into())
}
