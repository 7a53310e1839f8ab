//! Field vectors, FFTs and curve arithmetic in 51-bit floating-point limbs, for CPUs that multiply doubles faster
//! than integers. `avx2` and `avx512` each compile these files, and provide the intrinsics (`vector`) and the target
//! features (`kernels`, `Simd`).
//!
//! Generics cannot replace the double compilation: `#[target_feature]` applies to a function, not to its type
//! parameters.

#[path = "../affine/simd.rs"]
mod affine;
mod backend;
mod combine;
mod curve;
mod fft;
mod field;
mod modulus;
mod multiples;
mod pairing;
mod points;
mod sqrt;
mod straus;

use super::{Simd, cached_coset_table, cached_tables, kernels, vector};
pub(crate) use affine::multiply;
pub(crate) use backend::Table;
pub use backend::Vectors;
pub(crate) use pairing::{hard_part, miller};
pub(crate) use sqrt::roots;
pub(crate) use straus::sums;
