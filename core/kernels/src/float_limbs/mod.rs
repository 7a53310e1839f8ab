//! Field vectors, transforms and sums of points in digits of 51 bits that are floating-point numbers, for
//! processors that multiply doubles faster than integers. These files are compiled for each width of
//! vectors: what they are part of gives the vectors (`vector`) and the instructions (`kernels`, `Simd`).
//!
//! Generics cannot replace the double compilation: `#[target_feature]` applies to a function, not to
//! its type parameters.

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

use super::{cached_coset_table, cached_tables, kernels, vector, Simd};
pub(crate) use affine::multiply;
pub(crate) use backend::Table;
pub use backend::Vectors;
pub(crate) use pairing::{hard_part, miller};
pub(crate) use sqrt::roots;
pub(crate) use straus::sums;
