//! Square roots, two vectors of elements at once.

use super::field::E;
use super::vector::LANES;
use super::{Simd, kernels};
use crate::Fq;
use crate::modulus::FqMod;
use crate::sqrt::EXPONENT;
use ark_ff::{AdditiveGroup, Field};

/// The square root of each element. The result for a non-square is unspecified.
pub(crate) fn roots(s: Simd, x: &[Fq]) -> Vec<Fq> {
    let mut out = Vec::with_capacity(x.len().next_multiple_of(2 * LANES));
    for chunk in x.chunks(2 * LANES) {
        let mut both = [[Fq::ZERO; LANES]; 2];
        both.as_flattened_mut()[..chunk.len()].copy_from_slice(chunk);
        // SAFETY: the `Simd` argument proves that the CPU has the kernel's target features.
        out.extend_from_slice(unsafe { power(s, &both) }.as_flattened());
    }
    out.truncate(x.len());
    out
}

kernels! {
    /// All elements are settled: products of settled ones are.
    fn power(s: Simd, x: &[[Fq; LANES]; 2]) -> [[Fq; LANES]; 2] {
        let x = [s.import::<FqMod>(&x[0]), s.import::<FqMod>(&x[1])];
        let one = s.broadcast(s.splat::<FqMod>(Fq::ONE));
        let mut powers: [[E; 2]; 16] = [[one; 2]; 16];
        for i in 1..16 {
            let [a, b] = &powers[i - 1];
            powers[i] = s.mul_both::<FqMod>([a, b], [&x[0], &x[1]]);
        }
        let mut y = powers[EXPONENT[0] as usize];
        for digit in &EXPONENT[1..] {
            for _ in 0..4 {
                y = s.square_both::<FqMod>([&y[0], &y[1]]);
            }
            let [a, b] = &powers[*digit as usize];
            y = s.mul_both::<FqMod>([&y[0], &y[1]], [a, b]);
        }
        [s.export::<FqMod>(&y[0]), s.export::<FqMod>(&y[1])]
    }
}
