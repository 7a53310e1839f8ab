//! The field operations that [`super::affine`] needs.

use super::Simd;
use super::field::each;
use super::modulus::{BASE, Modulus};
use crate::Fq;
use crate::modulus::{FqMod, Prime};

pub(super) use super::field::E;
pub(super) use super::vector::{LANES, Lanes, Mask};

#[allow(clippy::inline_always)] // as for the field
impl Simd {
    /// An unsettled difference that may be multiplied by a settled element.
    #[inline(always)]
    pub(super) fn gap(self, a: &E, b: &E) -> E {
        self.sub(a, b)
    }

    /// An eighth of a settled element: normal but for 1.5 times their digits, and at most 0.64 p in absolute value.
    ///
    /// As p is -1 modulo 8, the lowest digit says how many times p makes a multiple of 8, from -4 to 4. What is left of
    /// the digits' eighths goes to those below.
    #[inline(always)]
    pub(super) fn eighth(self, a: &E) -> E {
        const { assert!(FqMod::WORDS[0] % 8 == 7) };
        let (eight, eighth) = (self.set(8.0), self.set(0.125));
        let k = self.fnma(self.round(self.multiply(a[0], eighth)), eight, a[0]);
        let sum = each!(|I| self.fma(k, self.set(FqMod::P[I]), a[I]));
        let whole = each!(|I| self.round(self.multiply(sum[I], eighth)));
        let down = self.set((BASE / 8) as f64);
        each!(|I| if I < 4 {
            let rest = self.fnma(whole[(I + 1) % 5], eight, sum[(I + 1) % 5]);
            self.fma(rest, down, whole[I])
        } else {
            whole[I]
        })
    }

    /// The lanes where `x & bits == value`.
    #[inline(always)]
    pub(super) fn chosen(self, x: &[u64; LANES], bits: u8, value: u8) -> Mask {
        let bits = self.and(self.load_words(x), self.integer(bits.into()));
        self.equal(bits, self.integer(value.into()))
    }

    /// Converts settled elements to those of arkworks.
    #[inline(always)]
    pub(super) fn exported(self, x: &E) -> [Fq; LANES] {
        self.export::<FqMod>(x)
    }
}
