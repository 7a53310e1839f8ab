//! Square roots, sixteen at once.

use super::backend::Ifma;
use super::field::E;
use super::modulus::FqMod;
use super::{Simd, kernels};
use crate::Fq;
use crate::sqrt::EXPONENT;
use ark_ff::{AdditiveGroup, Field};

/// The square root of each element. The result for a non-square is unspecified.
pub(crate) fn roots(backend: Ifma, x: &[Fq]) -> Vec<Fq> {
    let mut out = Vec::with_capacity(x.len().next_multiple_of(16));
    for chunk in x.chunks(16) {
        let mut both = [[Fq::ZERO; 8]; 2];
        for (to, x) in both.as_flattened_mut().iter_mut().zip(chunk) {
            *to = *x;
        }
        // SAFETY: the `Simd` argument proves that the CPU has the kernel's target features.
        out.extend_from_slice(unsafe { power(backend.simd(), &both) }.as_flattened());
    }
    out.truncate(x.len());
    out
}

#[allow(clippy::inline_always)] // as for the field
impl Simd {
    /// Two products as [`Simd::mul`] gives them.
    #[inline(always)]
    fn both(self, a: &[E; 2], b: &[E; 2]) -> [E; 2] {
        let [t, u] = self.mul_both_loose::<FqMod>(a, b);
        [self.carry(t), self.carry(u)]
    }
}

kernels! {
    /// All elements are settled: products of settled ones are.
    fn power(s: Simd, x: &[[Fq; 8]; 2]) -> [[Fq; 8]; 2] {
        let x = [s.import::<FqMod>(&x[0]), s.import::<FqMod>(&x[1])];
        let one = s.broadcast(s.splat::<FqMod>(Fq::ONE));
        let mut powers: [[E; 2]; 16] = [[one; 2]; 16];
        for i in 1..16 {
            powers[i] = s.both(&powers[i - 1], &x);
        }
        let mut y = powers[EXPONENT[0] as usize];
        for digit in &EXPONENT[1..] {
            for _ in 0..4 {
                y = s.both(&y, &y);
            }
            y = s.both(&y, &powers[*digit as usize]);
        }
        [s.export::<FqMod>(y[0]), s.export::<FqMod>(y[1])]
    }
}
