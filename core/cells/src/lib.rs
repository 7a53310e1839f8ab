//! Vectorised helpers for building tables and witnesses: string and row hashes, sorting, multiset matching, sums and
//! inverses. They take slices and return vectors, and know nothing of DataFrames or programs.
//!
//! Soundness does not depend on this crate: witnesses are proven, and tables are committed.

pub mod counts;
pub mod field;
mod hash_sort;
pub mod limbs;
pub mod multiset;
mod partition;
pub mod row_hash;
pub mod sha256;
pub mod sort;
pub mod string_hash;
pub mod sums;

/// Rows per parallel task.
const PIECE: usize = 1 << 14;

/// Bytes of a cell that may not fit 64 bits: a field element, little-endian.
pub const WIDE: usize = 32;

/// Cells of a column, as tables hold them.
#[derive(Clone, Copy)]
pub enum Cells<'a> {
    Signed(&'a [i64]),
    Unsigned(&'a [u64]),
    Flags(&'a [bool]),
    Wide(&'a [[u8; WIDE]]),
}

impl Cells<'_> {
    /// Number of rows.
    pub fn rows(&self) -> usize {
        match self {
            Cells::Signed(v) => v.len(),
            Cells::Unsigned(v) => v.len(),
            Cells::Flags(v) => v.len(),
            Cells::Wide(v) => v.len(),
        }
    }
}
