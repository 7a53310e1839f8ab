//! Sums of small multiples of elements. Such a sum exceeds p by so little that subtracting one limb times p reduces
//! it.
//!
//! A product is such a sum if the multiples of one operand by powers of 2^51 are precomputed. It then takes 30
//! independent limb products instead of 50.

use super::Simd;
use super::field::{BIAS, CARRIED, E, LOWER, UPPER};
use super::modulus::{BASE, Modulus};
use super::vector::{Doubles, Lanes, Words};

/// A sum by columns, not reduced.
pub(crate) type Multiples = [Words; 6];

/// A precomputed factor w for operands of `N` limbs: `w 2^(51 i)` modulo p for each limb `i`.
pub(crate) type Prepared<const N: usize> = [Lanes; N];

#[allow(clippy::inline_always)] // as for the field
impl Simd {
    /// The initial columns for a sum of `n` multiples; see [`Simd::reduce_multiples`].
    #[inline(always)]
    pub(crate) fn multiples_from(self, n: usize) -> Multiples {
        // The halves of `n` products and of one for the reduction.
        let less = |bits: u64| self.integer(bits.wrapping_mul(n as u64 + 1).wrapping_neg());
        let (lower, upper) = (less(LOWER.to_bits()), less(UPPER.to_bits()));
        let both = self.plus_integer(lower, upper);
        [lower, both, both, both, both, upper]
    }

    /// `a w` for the element a with these digits, normal and at most `(1.07 + 0.11 v) p` in absolute value if that of
    /// a is v p, which may be 4.2 p.
    ///
    /// The absolute values of the digits come to at most `(4 + 0.76 v) 2^50`; half of that, and a little, is how
    /// many p the sum is, as what `w` holds is at most 0.501 p.
    #[inline(always)]
    pub(crate) fn times<M: Modulus, const N: usize>(
        self,
        digits: [Doubles; N],
        w: &Prepared<N>,
    ) -> E {
        let mut t = self.multiples_from(N);
        for i in 0..N {
            t = self.add_halves(t, &w[i], digits[i]);
        }
        self.reduce_multiples::<M>(t)
    }

    /// A normal element congruent to a sum V of multiples that is below 2^52 p: at most
    /// `p / 2 + 2.25 V / 2^53` in absolute value.
    ///
    /// How many p to take away is read from the highest two columns; what they leave out is next to nothing. The value
    /// is rounded, and so is its product with [`Modulus::PER_TOP`], which itself is wrong by a quarter as much.
    #[inline(always)]
    pub(crate) fn reduce_multiples<M: Modulus>(self, t: Multiples) -> E {
        // Without what the reduction is going to add.
        let both = LOWER.to_bits().wrapping_add(UPPER.to_bits());
        let fourth = self.plus_integer(t[4], self.integer(both.wrapping_add(BIAS)));
        let fifth = self.plus_integer(t[5], self.integer(both.wrapping_sub(CARRIED)));
        let fifth = self.plus_integer(fifth, self.up(fourth));
        let fifth = self.minus(self.doubles(fifth), self.set(LOWER));
        let value = self.fma(fifth, self.set(BASE as f64), self.digit(fourth));
        let k = self.round(self.multiply(value, self.set(M::PER_TOP)));
        let [t0, t1, t2, t3, t4, t5] =
            self.add_halves(t, &M::P_IN_LANES, self.minus(self.set(0.0), k));
        let biased = |t: Words| self.plus_integer(t, self.integer(BIAS));
        // What is left needs no column above the fourth.
        let highest = self.plus_integer(t4, self.left::<51>(t5));
        let highest = self.plus_integer(highest, self.integer(LOWER.to_bits()));
        self.read([biased(t0), biased(t1), biased(t2), biased(t3), highest])
    }
}
