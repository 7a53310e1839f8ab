//! The randomness of one proof. The coordinator and each shard draw their own.

use crate::domain::BLINDING;
use crate::error::{Error, Result};
use crate::transcript::{ScalarStream, Transcript};
use zeroize::Zeroizing;
use zkp_kernels::Fr;

/// Expands 32 fresh bytes from the operating system, with a separate label for each use.
pub struct Randomness {
    seed: Zeroizing<[u8; 32]>,
}

impl Randomness {
    pub fn new() -> Result<Self> {
        let mut seed = Zeroizing::new([0; 32]);
        getrandom::fill(&mut seed[..]).map_err(|e| {
            Error::Setup(format!("the operating system gives no random bytes: {e}"))
        })?;
        Ok(Randomness { seed })
    }

    fn stream(&self, label: &str, number: usize) -> ScalarStream {
        let mut state = Transcript::default();
        state.absorb("purpose", b"zkp-grid/1/proof");
        state.absorb("seed", &self.seed[..]);
        state.absorb(label, &(number as u64).to_be_bytes());
        state.into_scalars()
    }

    /// The values of a column's blinding cells in its first lanes, lane by lane, or the coefficients of
    /// an operand's `e_k` there.
    pub fn blinding(&self, label: &str, number: usize, lanes: usize) -> Zeroizing<Vec<Fr>> {
        Zeroizing::new(self.stream(label, number).scalars(BLINDING * lanes))
    }

    /// `m = X r + z0 (X^A - 1)`.
    pub fn mask(&self, depth: usize) -> Zeroizing<Vec<Fr>> {
        let mut m = Zeroizing::new(self.stream("mask", 0).scalars(depth + 1));
        m[0] = -m[depth];
        m
    }
}
