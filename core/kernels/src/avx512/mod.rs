//! The backend for AVX-512 without IFMA: eight field elements per vector, in 51-bit floating-point limbs.

#[path = "../float_limbs/mod.rs"]
mod float_limbs;
mod vector;

pub use float_limbs::Vectors as Avx512;
pub(crate) use float_limbs::{Table, hard_part, miller, multiply, roots, sums};
pub use vector::Lanes;

use crate::{Coset, Twiddles};
use std::sync::OnceLock;

/// Defines kernels: functions compiled with the target features of this backend.
///
/// A kernel may be called from another kernel, or from an `unsafe` block that holds a [`Simd`].
macro_rules! kernels {
    ($($function:tt)*) => {
        $crate::simd::compiled_for! { "avx512f": $($function)* }
    };
}
pub(crate) use kernels;

/// A token that proves that the CPU has every target feature that `kernels!` enables.
///
/// The `unsafe` blocks of this backend rely on that, so only [`Simd::detect`] may construct one.
#[derive(Clone, Copy, Debug)]
pub struct Simd(());

impl Simd {
    /// Returns the token if both the CPU and the operating system support the features.
    pub fn detect() -> Option<Self> {
        is_x86_feature_detected!("avx512f").then_some(Simd(()))
    }
}

/// This backend's cached tables for the forward and the inverse FFT.
fn cached_tables(twiddles: &Twiddles) -> &OnceLock<[Table; 2]> {
    &twiddles.packed_avx512
}

/// This backend's cached table for a coset FFT.
fn cached_coset_table(coset: &Coset) -> &OnceLock<Table> {
    &coset.packed_avx512
}
