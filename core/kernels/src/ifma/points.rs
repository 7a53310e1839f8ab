//! The field operations that [`super::affine`] needs.

use super::Simd;
use super::modulus::{FqMod, Modulus};
use crate::Fq;
use std::arch::x86_64::*;

pub(super) use super::field::{E, Lanes};

pub(super) const LANES: usize = 8;
pub(super) type Mask = __mmask8;

#[allow(clippy::inline_always)] // as for the field
impl Simd {
    /// Two products as [`Simd::mul`] gives them.
    #[inline(always)]
    pub(super) fn mul_both<M: Modulus>(self, a: [&E; 2], b: [&E; 2]) -> [E; 2] {
        let [x, y] = self.mul_both_loose::<M>(&[*a[0], *a[1]], &[*b[0], *b[1]]);
        [self.carry(x), self.carry(y)]
    }

    /// Two squares as [`Simd::square`] gives them.
    #[inline(always)]
    pub(super) fn square_both<M: Modulus>(self, a: [&E; 2]) -> [E; 2] {
        [self.square::<M>(a[0]), self.square::<M>(a[1])]
    }

    /// A difference that may be a factor, if the other one is settled; not settled itself. Of a settled element and another
    /// one or its opposite, so that its value is between 0.9 p and 4.2 p.
    #[inline(always)]
    pub(super) fn gap(self, a: &E, b: &E) -> E {
        self.carry(self.sub_from::<FqMod>(a, b, 2))
    }

    /// An eighth of a settled element, below 1.1 p.
    #[inline(always)]
    pub(super) fn eighth(self, a: &E) -> E {
        self.part::<FqMod, 3>(a)
    }

    /// The lanes where `x & bits == value`.
    #[inline(always)]
    pub(super) fn chosen(self, x: &[u64; LANES], bits: u8, value: u8) -> Mask {
        let (bits, value) = (self.set(bits.into()), self.set(value.into()));
        // SAFETY: `self` proves that the CPU has AVX-512 and IFMA.
        unsafe { _mm512_cmpeq_epi64_mask(_mm512_and_si512(self.load8(x), bits), value) }
    }

    /// Converts settled elements to those of arkworks.
    #[inline(always)]
    pub(super) fn exported(self, x: &E) -> [Fq; LANES] {
        self.export::<FqMod>(*x)
    }
}
