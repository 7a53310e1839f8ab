//! Field vectors, transforms and sums of points in digits of 51 bits that are floating-point numbers, for
//! processors that multiply doubles faster than integers. These files are compiled for each width of
//! vectors: what they are part of gives the vectors (`vector`) and the instructions (`kernels`, `Simd`).
//!
//! Generics cannot replace the double compilation: `#[target_feature]` applies to a function, not to
//! its type parameters.

#[path = "../affine/lanes.rs"]
mod affine;
mod combine;
mod curve;
mod few;
mod fft;
mod field;
mod modulus;
mod multiples;
mod pairing;
mod path;
mod points;
mod roots;

use super::{kept, kept_coset, kernels, vector, Simd};
pub(crate) use affine::multiply;
pub(crate) use few::sums;
pub(crate) use pairing::{hard_part, miller};
pub(crate) use path::Table;
pub use path::Vectors;
pub(crate) use roots::roots;
