//! Field arithmetic in four 64-bit words, with lazy reduction.
//!
//! Both moduli lie between 2^253 and 2^254, so four words hold `5.28 p`. A value is any representative that fits.
//! Each function states the bounds of its inputs and output, and [`canonical`] returns the representative below `p`
//! that arkworks stores. Elements are in the Montgomery form of arkworks, `R = 2^256`.
//!
//! As 2^251 < 0.1654 p, [`near`] and [`Factor::times`] take any value and return one below `p + 2^251 < 1.17 p`.

#[cfg(all(target_arch = "aarch64", not(miri)))]
pub(crate) use crate::aarch64::{below_twice, sub};
use crate::modulus::Prime;
#[cfg(all(target_arch = "x86_64", not(miri)))]
pub(crate) use crate::x86_64::{add, below_twice, sub};
#[cfg(not(all(target_arch = "x86_64", not(miri))))]
pub(crate) use const_add as add;

/// A value below 2^256, the lowest word first.
pub(crate) type Words = [u64; 4];

/// `(low, high)` of `t + a b + carry`, which is below 2^128.
#[inline(always)]
const fn multiply_add(t: u64, a: u64, b: u64, carry: u64) -> (u64, u64) {
    let sum = t as u128 + a as u128 * b as u128 + carry as u128;
    (sum as u64, (sum >> 64) as u64)
}

#[inline(always)]
pub(crate) const fn add_carry(a: u64, b: u64, carry: u64) -> (u64, u64) {
    let sum = a as u128 + b as u128 + carry as u128;
    (sum as u64, (sum >> 64) as u64)
}

#[inline(always)]
const fn sub_borrow(a: u64, b: u64, borrow: bool) -> (u64, bool) {
    let (x, first) = a.overflowing_sub(b);
    let (x, second) = x.overflowing_sub(borrow as u64);
    (x, first | second)
}

/// `a + b`, which is below 2^256.
#[inline(always)]
pub(crate) const fn const_add(a: Words, b: Words) -> Words {
    let (w0, c) = add_carry(a[0], b[0], 0);
    let (w1, c) = add_carry(a[1], b[1], c);
    let (w2, c) = add_carry(a[2], b[2], c);
    let (w3, _) = add_carry(a[3], b[3], c);
    [w0, w1, w2, w3]
}

/// `a - b`, and whether that is negative.
#[inline(always)]
pub(crate) const fn sub_borrowing(a: Words, b: &Words) -> (Words, bool) {
    let (w0, c) = sub_borrow(a[0], b[0], false);
    let (w1, c) = sub_borrow(a[1], b[1], c);
    let (w2, c) = sub_borrow(a[2], b[2], c);
    let (w3, c) = sub_borrow(a[3], b[3], c);
    ([w0, w1, w2, w3], c)
}

/// `a - b`, which is not negative.
#[cfg(any(miri, not(any(target_arch = "aarch64", target_arch = "x86_64"))))]
#[inline(always)]
pub(crate) fn sub(a: Words, b: &Words) -> Words {
    sub_borrowing(a, b).0
}

/// What is derived from a modulus.
pub(crate) trait Constants: Prime {
    /// `-1/p` modulo 2^64.
    const NEG_INV: u64 = {
        // Newton: each step doubles the number of right bits, from 3.
        let mut inverse = Self::WORDS[0];
        let mut i = 0;
        while i < 5 {
            let error = 2u64.wrapping_sub(Self::WORDS[0].wrapping_mul(inverse));
            inverse = inverse.wrapping_mul(error);
            i += 1;
        }
        inverse.wrapping_neg()
    };
    /// `R^2` modulo p.
    const R2: Words = {
        // 2^512 by doubling 2^253, which is below p.
        let mut x = [0, 0, 0, 1 << 61];
        let mut i = 253;
        while i < 512 {
            x = const_add(x, x);
            if let (less, false) = sub_borrowing(x, &Self::WORDS) {
                x = less;
            }
            i += 1;
        }
        x
    };
    /// `2 p`
    const TWO: Words = const_add(Self::WORDS, Self::WORDS);
    /// `3 p`
    const THREE: Words = const_add(Self::WORDS, const_add(Self::WORDS, Self::WORDS));
    /// For each value of the top five bits, the largest multiple of `p` that does not exceed those bits alone.
    const MULTIPLES: [Words; 32] = {
        // 2^251 < 0.1654 p, and 4 p < 2^256.
        assert!((Self::WORDS[3] as u128) * 1654 >= (1u128 << 59) * 10000);
        assert!(Self::WORDS[3] < 1 << 62);
        let mut out = [[0; 4]; 32];
        let mut multiple = [0; 4];
        let mut i = 0;
        while i < 32 {
            let next = const_add(multiple, Self::WORDS);
            // The difference is below p, as each step adds less than p.
            if !sub_borrowing([0, 0, 0, (i as u64) << 59], &next).1 {
                multiple = next;
            }
            out[i] = multiple;
            i += 1;
        }
        out
    };
}

impl<M: Prime> Constants for M {}

/// Partially reduces any value to one below `p + 2^251`.
#[inline(always)]
pub(crate) fn near<M: Constants>(x: Words) -> Words {
    let multiples: &'static [Words; 32] = &M::MULTIPLES;
    sub(x, &multiples[(x[3] >> 59) as usize])
}

/// Fully reduces any value to one below `p`.
#[inline(always)]
pub(crate) fn canonical<M: Constants>(x: Words) -> Words {
    below_twice::<M>(near::<M>(x))
}

/// Reduces a value below `2 p` to one below `p`.
#[cfg(any(miri, not(any(target_arch = "aarch64", target_arch = "x86_64"))))]
#[inline(always)]
pub(crate) fn below_twice<M: Constants>(x: Words) -> Words {
    match sub_borrowing(x, &M::WORDS) {
        (_, true) => x,
        (less, false) => less,
    }
}

/// `t + a b` where that is below 2^320.
#[inline(always)]
const fn add_multiple(t: [u64; 5], a: &Words, b: u64) -> [u64; 5] {
    let (t0, c) = multiply_add(t[0], a[0], b, 0);
    let (t1, c) = multiply_add(t[1], a[1], b, c);
    let (t2, c) = multiply_add(t[2], a[2], b, c);
    let (t3, c) = multiply_add(t[3], a[3], b, c);
    [t0, t1, t2, t3, t[4].wrapping_add(c)]
}

/// `t` over 2^64 modulo `p`, for `t < 2^320 - 2^64 p`: below `t / 2^64 + p`.
#[inline(always)]
fn shift_down<M: Constants>(t: [u64; 5]) -> Words {
    shift_down_by(t, &M::WORDS, M::NEG_INV)
}

/// A `const` version of [`shift_down`], given the modulus and `-1/p` modulo 2^64.
#[inline(always)]
pub(crate) const fn shift_down_by(t: [u64; 5], modulus: &Words, neg_inv: u64) -> Words {
    let m = t[0].wrapping_mul(neg_inv);
    let [_, w0, w1, w2, w3] = add_multiple(t, modulus, m);
    [w0, w1, w2, w3]
}

/// Multiplication for one CPU architecture.
pub(crate) trait Arithmetic: Copy + Send + Sync {
    /// `a b / R`, below `a b / 2^256 + 1.01 p`, for `a < 3.5 p`.
    fn mul<M: Constants>(self, a: &Words, b: &Words) -> Words;
    /// `a^2 / R`, below `a a / 2^256 + 1.01 p`, for `a < 3.5 p`.
    fn square<M: Constants>(self, a: &Words) -> Words;
    /// `x c / R`, below `p + 2^251`, for any `x`.
    fn times<M: Constants>(self, c: &Factor, x: &Words) -> Words;
    /// Adds `a b`.
    fn add_product(self, sum: &mut Products, a: &Words, b: &Words);
    /// The sum over R, below `4.1 p`.
    fn reduce<M: Constants>(self, sum: &Products) -> Words;

    /// `lo + c hi` and `lo - c hi`, below `4.2 p`, for any values.
    #[inline(always)]
    fn butterfly<M: Constants>(self, lo: &mut Words, hi: &mut Words, c: &Factor) {
        let (a, b) = (near::<M>(*lo), self.times::<M>(c, hi));
        *lo = add(a, b);
        *hi = sub(add(a, M::TWO), &b);
    }

    /// `lo + hi` and `c (lo - hi)` for values below `p + 2^251`, as the results are.
    #[inline(always)]
    fn inverse_butterfly<M: Constants>(self, lo: &mut Words, hi: &mut Words, c: &Factor) {
        let difference = sub(add(*lo, M::TWO), hi);
        *lo = near::<M>(add(*lo, *hi));
        *hi = self.times::<M>(c, &difference);
    }
}

/// The assembly implementation for this architecture.
#[cfg(all(target_arch = "aarch64", not(miri)))]
pub(crate) use crate::aarch64::Aarch64 as Assembly;
#[cfg(all(target_arch = "x86_64", not(miri)))]
pub(crate) use crate::adx::Adx as Assembly;
#[cfg(any(miri, not(any(target_arch = "aarch64", target_arch = "x86_64"))))]
pub(crate) use Plain as Assembly;

/// Evaluates an expression with this CPU's [`Arithmetic`].
macro_rules! with_arithmetic {
    ($a:ident => $e:expr) => {{
        match $crate::words::Assembly::detect() {
            Some($a) => $e,
            None => {
                let $a = $crate::words::Plain;
                $e
            }
        }
    }};
}
pub(crate) use with_arithmetic;

/// The plain Rust implementation, for every CPU.
#[derive(Clone, Copy)]
pub(crate) struct Plain;

#[cfg(any(miri, not(any(target_arch = "aarch64", target_arch = "x86_64"))))]
impl Plain {
    pub fn detect() -> Option<Self> {
        None
    }
}

impl Arithmetic for Plain {
    #[inline(always)]
    fn mul<M: Constants>(self, a: &Words, b: &Words) -> Words {
        mul::<M>(a, b)
    }

    #[inline(always)]
    fn times<M: Constants>(self, c: &Factor, x: &Words) -> Words {
        c.times::<M>(x)
    }

    #[inline(always)]
    fn square<M: Constants>(self, a: &Words) -> Words {
        mul::<M>(a, a)
    }

    #[inline(always)]
    fn add_product(self, sum: &mut Products, a: &Words, b: &Words) {
        sum.add(a, b);
    }

    #[inline(always)]
    fn reduce<M: Constants>(self, sum: &Products) -> Words {
        sum.reduce::<M>()
    }
}

/// A product over 2^256 modulo `p`, below `a b / 2^256 + p`, for `a + p < 2^256`.
#[inline(always)]
pub(crate) fn mul<M: Constants>(a: &Words, b: &Words) -> Words {
    // Each sum is below 2^64 (a + p), and so below a + p when shifted.
    let mut t = [0; 4];
    for b in b {
        t = shift_down::<M>(add_multiple([t[0], t[1], t[2], t[3], 0], a, *b));
    }
    t
}

/// A precomputed factor. Word `i` of the other operand has weight `2^(64 i)`, so `sum_i x_i (c 2^(64 (i - 3)))` is
/// `x c / 2^192`: five words, which one more reduction step brings to four. That takes 21 word products instead of
/// Montgomery's 36. The precomputation takes 15.
#[derive(Clone, Copy)]
#[repr(C)]
pub(crate) struct Factor(pub [Words; 4]);

impl Factor {
    /// For `c < p`; its quotients are below `p` as well: `(c + (2^64 - 1) p) / 2^64 < p`.
    #[inline(always)]
    pub(crate) fn new<M: Constants>(c: Words) -> Self {
        let down = |c: Words| shift_down::<M>([c[0], c[1], c[2], c[3], 0]);
        let second = down(c);
        let third = down(second);
        Factor([down(third), third, second, c])
    }

    /// `x c / R`, below `p + 2^251`, for any `x`.
    #[inline(always)]
    pub(crate) fn times<M: Constants>(&self, x: &Words) -> Words {
        // Below 2^64 4 p, and so 5 p < 2^256 when shifted.
        let mut t = [0; 5];
        for (part, x) in self.0.iter().zip(x) {
            t = add_multiple(t, part, *x);
        }
        near::<M>(shift_down::<M>(t))
    }
}

/// A factor of integers of 64 bits: `2^64 c / R` for the integer 1 in place of `R`.
#[derive(Clone, Copy)]
pub(crate) struct IntegerFactor(Words);

impl IntegerFactor {
    /// For `c = shifted / 2^64`, with `shifted < p`.
    #[inline(always)]
    pub(crate) fn new(shifted: Words) -> Self {
        IntegerFactor(shifted)
    }

    /// `x c`, below `2 p`: `x shifted + m p` is below `2 * 2^64 p`.
    #[inline(always)]
    pub(crate) fn times<M: Constants>(&self, x: u64) -> Words {
        shift_down::<M>(add_multiple([0; 5], &self.0, x))
    }
}

/// An unreduced sum of products.
#[derive(Default)]
pub(crate) struct Products(pub [u64; 8]);

impl Products {
    /// Products of values at most `p` that can be added up: `16 p^2 < 2^512`, and
    /// `16 p^2 / R + p < 4.1 p`.
    pub(crate) const TOGETHER: usize = 16;

    #[inline(always)]
    pub(crate) fn add(&mut self, a: &Words, b: &Words) {
        let t = &mut self.0;
        let mut above = 0;
        for (i, b) in b.iter().enumerate() {
            let five = add_multiple([t[i], t[i + 1], t[i + 2], t[i + 3], 0], a, *b);
            t[i..i + 4].copy_from_slice(&five[..4]);
            (t[i + 4], above) = add_carry(t[i + 4], five[4], above);
        }
        // What is carried out of word 7 is zero: the sum is below 2^512.
    }

    /// The sum over R, below `4.1 p`.
    #[inline(always)]
    pub(crate) fn reduce<M: Constants>(&self) -> Words {
        let t = &self.0;
        // At most p in the end: (2^256 - 1 + (2^256 - 1) p) / 2^256, rounded down.
        let mut low = [t[0], t[1], t[2], t[3]];
        for _ in 0..4 {
            low = shift_down::<M>([low[0], low[1], low[2], low[3], 0]);
        }
        add(low, [t[4], t[5], t[6], t[7]])
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::modulus::{FqMod, FrMod};
    use ark_ff::PrimeField;
    use ark_std::rand::{Rng, SeedableRng, rngs::StdRng};

    /// Values below 2^256, some at the edges of words and of multiples of p.
    fn values<M: Constants>(rng: &mut StdRng) -> Vec<Words> {
        let mut out = vec![[0; 4], [!0; 4], [!0, !0, !0, 0], [0, 0, 0, !0]];
        for multiple in M::MULTIPLES {
            out.extend([multiple, add(multiple, [1, 0, 0, 0])]);
            out.extend((multiple != [0; 4]).then(|| sub(multiple, &[1, 0, 0, 0])));
        }
        out.extend((0..32u64).map(|top| [0, 0, 0, top << 59]));
        out.extend((0..32u64).map(|top| [!0, !0, !0, (top << 59) + ((1 << 59) - 1)]));
        out.extend((0..50).map(|_| rng.r#gen::<Words>()));
        out
    }

    fn residue<M: Constants>(x: &Words) -> M::Field {
        let bytes: Vec<u8> = x.iter().flat_map(|w| w.to_le_bytes()).collect();
        let value = M::Field::from_le_bytes_mod_order(&bytes);
        M::from_raw(value.into_bigint().0)
    }

    fn is_below(x: &Words, bound: Words) -> bool {
        sub_borrowing(*x, &bound).1
    }

    /// Checks every implementation that this CPU supports.
    fn agree<M: Constants>() {
        agree_with::<M, _>(Plain);
        if let Some(assembly) = Assembly::detect() {
            agree_with::<M, _>(assembly);
        }
    }

    fn agree_with<M: Constants, A: Arithmetic>(arithmetic: A) {
        let rng = &mut StdRng::seed_from_u64(20);
        let (p, twice) = (M::WORDS, M::TWO);
        let excess = [0, 0, 0, 1 << 59];
        let all = values::<M>(rng);
        let reduced: Vec<Words> = all.iter().map(|x| canonical::<M>(*x)).collect();
        for (x, reduced) in all.iter().zip(&reduced) {
            assert_eq!(M::from_raw(*reduced), residue::<M>(x));
            assert!(is_below(reduced, p));
            let near = near::<M>(*x);
            assert!(is_below(&near, add(p, excess)));
            assert_eq!(canonical::<M>(near), *reduced);
        }
        for c in &reduced {
            let factor = Factor::new::<M>(*c);
            for (i, x) in all.iter().enumerate() {
                let (product, c) = (residue::<M>(x) * M::from_raw(*c), M::from_raw(*c));
                let times = arithmetic.times::<M>(&factor, x);
                assert!(is_below(&times, add(p, excess)));
                assert_eq!(M::from_raw(canonical::<M>(times)), product);
                let lazy = add(M::raw(&c), twice);
                let general = arithmetic.mul::<M>(&lazy, x);
                assert_eq!(M::from_raw(canonical::<M>(general)), product);

                let near = near::<M>(all[(i + 1) % all.len()]);
                let other = residue::<M>(&near);
                let (mut lo, mut hi) = (near, *x);
                arithmetic.butterfly::<M>(&mut lo, &mut hi, &factor);
                for (found, expected) in [(lo, other + product), (hi, other - product)] {
                    assert!(is_below(&found, add(M::THREE, add(p, excess))));
                    assert_eq!(M::from_raw(canonical::<M>(found)), expected);
                }
                let (mut lo, mut hi) = (near, super::near::<M>(*x));
                arithmetic.inverse_butterfly::<M>(&mut lo, &mut hi, &factor);
                let difference = (other - residue::<M>(x)) * c;
                for (found, expected) in [(lo, other + residue::<M>(x)), (hi, difference)] {
                    assert!(is_below(&found, add(p, excess)));
                    assert_eq!(M::from_raw(canonical::<M>(found)), expected);
                }
            }
            let lazy = add(*c, twice);
            let square = M::from_raw(canonical::<M>(arithmetic.square::<M>(&lazy)));
            assert_eq!(square, M::from_raw(*c) * M::from_raw(*c));
            for x in [0, 1, 1 << 63, !0, rng.r#gen()] {
                let product = IntegerFactor::new(*c).times::<M>(x);
                assert!(is_below(&product, twice));
                let shifted = M::from_raw(canonical::<M>(product)) * M::Field::from(1u128 << 64);
                assert_eq!(shifted, M::Field::from(x) * M::from_raw(*c));
            }
        }
        let mut pairs: Vec<[Words; 2]> = vec![[p; 2]; Products::TOGETHER];
        for _ in 0..50 {
            let (mut sum, mut expected) = (Products::default(), M::Field::from(0u64));
            for [a, b] in &pairs {
                arithmetic.add_product(&mut sum, a, b);
                expected += residue::<M>(a) * residue::<M>(b);
            }
            let sum = arithmetic.reduce::<M>(&sum);
            assert!(is_below(&sum, add(M::THREE, add(p, excess))));
            assert_eq!(M::from_raw(canonical::<M>(sum)), expected);
            let mut some = || match rng.gen_bool(0.3) {
                true => p,
                false => reduced[rng.gen_range(0..reduced.len())],
            };
            pairs.iter_mut().flatten().for_each(|x| *x = some());
        }
    }

    #[test]
    fn words_agree_with_arkworks() {
        agree::<FrMod>();
        agree::<FqMod>();
    }
}
