//! Field arithmetic in 51-bit floating-point limbs (also called digits), one element per SIMD lane, in Montgomery
//! form with R = 2^255.
//!
//! A register element [`E`] is five vectors of doubles, where limb `i` has weight 2^(51 i). Limbs and values are
//! signed integers. R is 2.645 p for both fields. An element is
//!
//! - *normal* if limbs 0 to 3 are at most 2^50 + 64 in absolute value (the value bounds the top limb);
//! - *settled* if it is normal and at most 1.05 p in absolute value. Elements in memory are always settled, and so is
//!   the result of [`Simd::mul`] on settled operands.
//!
//! **Products.** Two fused multiply-adds split a limb product of at most 2^102 in absolute value into `2^51 h + l`
//! with `|l| <= 2^50` (Emmart, Zheng and Weems, "Faster modular exponentiation using double precision floating point
//! arithmetic on the GPU", 2018; here with 51 bits). This needs round-to-nearest, the default mode, which Rust code
//! may not change.
//!
//! - With `K = 3 * 2^102`, the sum `a b + K` lies between 2^103 and 2^104, where doubles are multiples of 2^51. It
//!   rounds to `K + 2^51 h`, whose bit pattern is that of `K` plus `h` (also at 2^104, where the carry increments the
//!   exponent).
//! - The difference `(K + 3 * 2^51) - (K + 2^51 h) = 2^51 (3 - h)` is exact, because `|3 - h| < 2^53`.
//! - `a b + 2^51 (3 - h) = 3 * 2^51 + l` is exact too. It lies between 2^52 and 2^53, where doubles are integers, so
//!   its bit pattern is that of 3 * 2^51 plus `l`.
//!
//! So `h` and `l` are summed as integers, and the bit patterns of the constants are subtracted once per column: see
//! [`STARTS`].

use super::Simd;
use super::modulus::{BASE, Modulus, digits, half};
use super::vector::{Doubles, LANES, Lanes, Mask, Words};

/// One element per lane, in registers.
pub(crate) type E = [Doubles; 5];

/// Evaluates an expression for each limb. This is a macro because a closure that is not inlined would be compiled
/// without the caller's target features.
macro_rules! each {
    (|$i:ident| $e:expr) => {
        [
            { const $i: usize = 0; $e },
            { const $i: usize = 1; $e },
            { const $i: usize = 2; $e },
            { const $i: usize = 3; $e },
            { const $i: usize = 4; $e },
        ]
    };
}
pub(crate) use each;

/// Sums of products of digits, not reduced.
pub(crate) type Columns = [Words; 10];

/// `K`, to which upper halves of products are added.
pub(super) const UPPER: f64 = 3.0 * (1u128 << 102) as f64;
/// 3 * 2^51, to which lower halves are added.
pub(super) const LOWER: f64 = (3 * BASE) as f64;
/// The bit pattern of 2^52. Adding a smaller integer to it gives the bit pattern of their sum as a double.
const EXPONENT: u64 = ((1u64 << 52) as f64).to_bits();
const MASK: u64 = BASE as u64 - 1;

/// Added to each column: 2^62 makes it positive, so that a shift yields the carry, and 2^50 rounds the limb to
/// nearest.
pub(super) const BIAS: u64 = (1 << 62) + HALF;
const HALF: u64 = 1 << 50;
/// The bias's contribution to the carry.
pub(super) const CARRIED: u64 = 1 << 11;

/// The maximum number of products that are summed before one reduction.
pub(crate) const TOGETHER: usize = 4;

/// The initial column values for a sum of `n` products that is then reduced.
const STARTS: [[u64; 10]; TOGETHER + 1] = {
    let mut out = [[0; 10]; TOGETHER + 1];
    let mut n = 0;
    while n <= TOGETHER {
        out[n] = starts(n as u64, n as u64);
        n += 1;
    }
    out
};

/// The same for the square of an element.
const SQUARE: [u64; 10] = starts(1, 0);

/// Where the multiple begins that clears a column.
const REDUCED: [usize; 5] = [2, 3, 3, 4, 4];

/// The initial column values, given how many limb products of each kind (with an equal or higher limb, and with a
/// lower one) are added. They cancel the bit patterns of the constants in the half products, and add the bias.
/// Columns 1 to 5 receive the biased carry from below. The top column is read directly, as an offset from 3 * 2^51.
const fn starts(upwards: u64, downwards: u64) -> [u64; 10] {
    let (upper, lower) = (UPPER.to_bits(), LOWER.to_bits());
    let mut start = [0u64; 10];
    let mut i = 0;
    while i < 5 {
        let mut j = 0;
        while j < 5 {
            let n = if i <= j { upwards } else { downwards };
            let product = i + j;
            start[product] = start[product].wrapping_sub(lower.wrapping_mul(n));
            start[product + 1] = start[product + 1].wrapping_sub(upper.wrapping_mul(n));
            let reduction = REDUCED[i] + j;
            start[reduction] = start[reduction].wrapping_sub(lower);
            start[reduction + 1] = start[reduction + 1].wrapping_sub(upper);
            j += 1;
        }
        i += 1;
    }
    let mut c = 0;
    while c < 10 {
        let bias = if c < 9 { BIAS } else { lower };
        let carried = if c > 0 && c < 6 { CARRIED } else { 0 };
        start[c] = start[c].wrapping_add(bias).wrapping_sub(carried);
        c += 1;
    }
    start
}

#[allow(clippy::inline_always)] // inlining into the kernels is what compiles these for its instructions
impl Simd {
    #[inline(always)]
    pub(crate) fn load(self, x: &Lanes) -> E {
        each!(|I| self.load_doubles(&x.0[I]))
    }

    #[inline(always)]
    pub(crate) fn store(self, x: &mut Lanes, v: E) {
        each!(|I| self.store_doubles(&mut x.0[I], v[I]));
    }

    #[inline(always)]
    pub(crate) fn broadcast(self, digits: [f64; 5]) -> E {
        each!(|I| self.set(digits[I]))
    }

    #[inline(always)]
    pub(crate) fn zero(self) -> E {
        [self.set(0.0); 5]
    }

    /// Digit by digit; not normal.
    #[inline(always)]
    pub(crate) fn add(self, a: &E, b: &E) -> E {
        each!(|I| self.plus(a[I], b[I]))
    }

    /// Digit by digit; not normal.
    #[inline(always)]
    pub(crate) fn sub(self, a: &E, b: &E) -> E {
        each!(|I| self.minus(a[I], b[I]))
    }

    /// Normalises limbs below 2^53 by carrying the nearest multiple of 2^51 to the next limb. Each limb is then at
    /// most 2^50, plus a carry of at most 4.
    #[inline(always)]
    pub(crate) fn carry(self, a: E) -> E {
        // Doubles from 2^103 to 2^104 are multiples of 2^51.
        let (k, down) = (self.set(UPPER), self.set(1.0 / BASE as f64));
        let mut up = [self.set(0.0); 5];
        for i in 0..4 {
            up[i + 1] = self.minus(self.plus(a[i], k), k);
        }
        let rest = [
            self.minus(a[0], up[1]),
            self.minus(a[1], up[2]),
            self.minus(a[2], up[3]),
            self.minus(a[3], up[4]),
            a[4],
        ];
        [
            rest[0],
            self.fma(up[1], down, rest[1]),
            self.fma(up[2], down, rest[2]),
            self.fma(up[3], down, rest[3]),
            self.fma(up[4], down, rest[4]),
        ]
    }

    /// A normal element congruent to `a`, at most 0.501 p in absolute value. The absolute value of
    /// `a` is at most 4.2 p and its digits are those of at most five normal elements added up: less
    /// `k p`, where k is at most 4, they are below (5.1 + 4 * 0.55) 2^50 and nothing is rounded.
    /// (The highest is what the result's value makes it.)
    ///
    /// The digits below the highest are below 2^53 and come to less than 2^207 = 2^-46 p, with the
    /// rounding of `PER_TOP` and of one product to less than 2^-40: so far from `a / p` is what `k`
    /// is rounded from.
    #[inline(always)]
    pub(crate) fn settle<M: Modulus>(self, a: E) -> E {
        let magic = self.set(LOWER);
        let k = self.minus(self.fma(a[4], self.set(M::PER_TOP), magic), magic);
        self.carry(each!(|I| self.fnma(k, self.set(M::P[I]), a[I])))
    }

    /// Adds the halves of `a_j b` to columns `FROM + j` and `FROM + j + 1`.
    #[inline(always)]
    fn accumulate<const FROM: usize>(self, t: &mut Columns, a: &E, b: Doubles) {
        let b = self.in_turn::<FROM>(t, b);
        each!(|J| self.halves_of(t, FROM + J, a[J], b));
    }

    /// Adds the halves of a product of digits to column `c` and the next one.
    #[inline(always)]
    fn halves_of(self, t: &mut Columns, c: usize, a: Doubles, b: Doubles) {
        let high = self.fma(a, b, self.set(UPPER));
        let low = self.fma(a, b, self.minus(self.set(UPPER + LOWER), high));
        t[c + 1] = self.plus_integer(t[c + 1], self.bits(high));
        t[c] = self.in_order(self.plus_integer(t[c], self.bits(low)));
    }

    /// Returns the limb through an optimisation barrier, so that its products are scheduled after the columns from
    /// `FROM` on. Otherwise the compiler computes all products first and spills them.
    #[inline(always)]
    fn in_turn<const FROM: usize>(self, t: &mut Columns, digit: Doubles) -> Doubles {
        let Some(row) = t[FROM..].first_chunk_mut() else {
            return digit;
        };
        let (digit, sums) = self.after(digit, *row);
        *row = sums;
        digit
    }

    /// The limb that remains in a biased column after carrying.
    #[inline(always)]
    pub(super) fn digit(self, t: Words) -> Doubles {
        let low = self.and(t, self.integer(MASK));
        let low = self.or(low, self.integer(EXPONENT));
        self.minus(self.doubles(low), self.set((BASE * 2 + HALF as i64) as f64))
    }

    /// The biased carry out of a biased column.
    #[inline(always)]
    pub(super) fn up(self, t: Words) -> Words {
        self.right::<51>(t)
    }

    /// Clears columns 0 and 1 by adding a multiple of `2^102 TWICE_RAISED - 1`: their digits times that.
    #[inline(always)]
    fn reduce_two<M: Modulus>(self, t: &mut Columns) {
        t[1] = self.plus_integer(t[1], self.up(t[0]));
        t[2] = self.plus_integer(t[2], self.up(t[1]));
        let multiple = self.broadcast(M::TWICE_RAISED);
        let digits = [self.digit(t[0]), self.digit(t[1])];
        self.accumulate::<2>(t, &multiple, digits[0]);
        self.accumulate::<3>(t, &multiple, digits[1]);
    }

    /// Clears column `C`, of 2 or 3, by adding a multiple of `n p = 2^51 RAISED - 1`: the digit of
    /// the column times that. `NEXT` is `C + 1`.
    #[inline(always)]
    fn reduce_column<const C: usize, const NEXT: usize, M: Modulus>(self, t: &mut Columns) {
        let m = self.digit(t[C]);
        t[NEXT] = self.plus_integer(t[NEXT], self.up(t[C]));
        self.accumulate::<NEXT>(t, &self.broadcast(M::RAISED), m);
    }

    /// Clears column 4 by adding a multiple of p, and reads those above.
    #[inline(always)]
    fn reduce_last<M: Modulus>(self, mut t: Columns) -> E {
        let (k, magic) = (self.set(UPPER), self.set(LOWER));
        let (digit, n) = (self.digit(t[4]), self.set(M::NEG_INV));
        let high = self.fma(digit, n, k);
        let low = self.fma(digit, n, self.minus(self.set(UPPER + LOWER), high));
        let m = self.minus(low, magic);
        self.accumulate::<4>(&mut t, &self.broadcast(M::P), m);
        let t5 = self.plus_integer(t[5], self.up(t[4]));
        self.read([t5, t[6], t[7], t[8], t[9]])
    }

    /// The normal element of five columns, all but the highest biased.
    #[inline(always)]
    pub(super) fn read(self, t: [Words; 5]) -> E {
        let mut out = [self.digit(t[0]); 5];
        for i in 1..5 {
            let carry = self.up(t[i - 1]);
            out[i] = if i < 4 {
                let low = self.and(t[i], self.integer(MASK));
                let low = self.or(low, self.integer(EXPONENT));
                let sum = self.doubles(self.plus_integer(low, carry));
                let offset = BASE * 2 + (HALF + CARRIED) as i64;
                self.minus(sum, self.set(offset as f64))
            } else {
                let sum = self.doubles(self.plus_integer(t[i], carry));
                self.minus(sum, self.set((3 * BASE + CARRIED as i64) as f64))
            };
        }
        out
    }

    /// `a b / 2^255`, normal and at most `|a b| / 2.645 p + 0.63 p` in absolute value, which must
    /// be below 2.6 p. The products of their digits must be at most 2^102.
    ///
    /// Of the ten columns of the product the lowest four are cleared by multiples of numbers that are
    /// -1 modulo a power of 2^51: the digits of the columns themselves are how many, and nothing need
    /// be multiplied to know it. The first two are cleared together, as the second round of a product
    /// would wait for the first. Such numbers leave room for more than p; so the fifth column is
    /// cleared by a multiple of p. With digits of at most 2^50, what is added comes, over R, to at most
    /// `n p / 2 / 2^51 + p / 2` and next to nothing, which is below 0.63 p. A column takes at most 20
    /// halves of products of less than 2^52, and a carry: it stays below 2^57.
    #[inline(always)]
    pub(crate) fn mul<M: Modulus>(self, a: &E, b: &E) -> E {
        let mut t = self.starts(1);
        self.accumulate::<0>(&mut t, a, b[0]);
        self.accumulate::<1>(&mut t, a, b[1]);
        self.reduce_two::<M>(&mut t);
        self.accumulate::<2>(&mut t, a, b[2]);
        self.reduce_column::<2, 3, M>(&mut t);
        self.accumulate::<3>(&mut t, a, b[3]);
        self.reduce_column::<3, 4, M>(&mut t);
        self.accumulate::<4>(&mut t, a, b[4]);
        self.reduce_last::<M>(t)
    }

    /// Adds what row `I` has of the square of `a`: its digit times itself and, doubled, those above. `twice` is `2 a`.
    #[allow(clippy::absurd_extreme_comparisons)] // for the first J, which is 0, the question is idle
    #[inline(always)]
    fn accumulate_square<const I: usize>(self, t: &mut Columns, a: &E, twice: &E) {
        let digit = a[I];
        self.halves_of(t, 2 * I, digit, digit);
        each!(|J| if J > I {
            self.halves_of(t, I + J, twice[J], digit);
        });
    }

    /// Two squares as [`Simd::mul_both`] gives them; the products of their digits must be at most 2^101.
    #[inline(always)]
    pub(crate) fn square_both<M: Modulus>(self, a: [&E; 2]) -> [E; 2] {
        let twice = [self.add(a[0], a[0]), self.add(a[1], a[1])];
        let (mut t, mut u) = (self.columns_from(&SQUARE), self.columns_from(&SQUARE));
        self.accumulate_square::<0>(&mut t, a[0], &twice[0]);
        self.accumulate_square::<0>(&mut u, a[1], &twice[1]);
        self.accumulate_square::<1>(&mut t, a[0], &twice[0]);
        self.accumulate_square::<1>(&mut u, a[1], &twice[1]);
        self.reduce_two::<M>(&mut t);
        self.reduce_two::<M>(&mut u);
        self.accumulate_square::<2>(&mut t, a[0], &twice[0]);
        self.accumulate_square::<2>(&mut u, a[1], &twice[1]);
        self.reduce_column::<2, 3, M>(&mut t);
        self.reduce_column::<2, 3, M>(&mut u);
        self.accumulate_square::<3>(&mut t, a[0], &twice[0]);
        self.accumulate_square::<3>(&mut u, a[1], &twice[1]);
        self.reduce_column::<3, 4, M>(&mut t);
        self.reduce_column::<3, 4, M>(&mut u);
        self.accumulate_square::<4>(&mut t, a[0], &twice[0]);
        self.accumulate_square::<4>(&mut u, a[1], &twice[1]);
        [self.reduce_last::<M>(t), self.reduce_last::<M>(u)]
    }

    /// Two products as [`Simd::mul`] gives them, row by row in turn: each of them waits for its own
    /// results much of the time.
    #[inline(always)]
    pub(crate) fn mul_both<M: Modulus>(self, a: [&E; 2], b: [&E; 2]) -> [E; 2] {
        let (mut t, mut u) = (self.starts(1), self.starts(1));
        self.accumulate::<0>(&mut t, a[0], b[0][0]);
        self.accumulate::<0>(&mut u, a[1], b[1][0]);
        self.accumulate::<1>(&mut t, a[0], b[0][1]);
        self.accumulate::<1>(&mut u, a[1], b[1][1]);
        self.reduce_two::<M>(&mut t);
        self.reduce_two::<M>(&mut u);
        self.accumulate::<2>(&mut t, a[0], b[0][2]);
        self.accumulate::<2>(&mut u, a[1], b[1][2]);
        self.reduce_column::<2, 3, M>(&mut t);
        self.reduce_column::<2, 3, M>(&mut u);
        self.accumulate::<3>(&mut t, a[0], b[0][3]);
        self.accumulate::<3>(&mut u, a[1], b[1][3]);
        self.reduce_column::<3, 4, M>(&mut t);
        self.reduce_column::<3, 4, M>(&mut u);
        self.accumulate::<4>(&mut t, a[0], b[0][4]);
        self.accumulate::<4>(&mut u, a[1], b[1][4]);
        [self.reduce_last::<M>(t), self.reduce_last::<M>(u)]
    }

    /// The initial columns for a sum of `n` products, where `n` is at most [`TOGETHER`].
    #[inline(always)]
    pub(crate) fn starts(self, n: usize) -> Columns {
        self.columns_from(&STARTS[n])
    }

    #[inline(always)]
    fn columns_from(self, starts: &[u64; 10]) -> Columns {
        let mut t = [self.integer(0); 10];
        for c in 0..10 {
            t[c] = self.integer(starts[c]);
        }
        t
    }

    /// `t + a b` by columns, for [`Simd::reduce_product`].
    #[inline(always)]
    pub(crate) fn mul_wide(self, mut t: Columns, a: &Lanes, b: &E) -> Columns {
        each!(|I| if let Some(row) = t[I..].first_chunk_mut() {
            *row = self.add_halves(*row, a, b[I]);
        });
        t
    }

    /// Adds the halves of `a_j b` to columns `j` and `j + 1`.
    #[inline(always)]
    pub(crate) fn add_halves(self, t: [Words; 6], a: &Lanes, b: Doubles) -> [Words; 6] {
        self.row(t, a, b, self.set(UPPER), self.set(UPPER + LOWER))
    }

    /// The sum of `n` products over 2^255, normal, bounded as [`Simd::mul`]; the columns began with
    /// [`Simd::starts`] of `n`.
    #[inline(always)]
    pub(crate) fn reduce_product<M: Modulus>(self, mut t: Columns) -> E {
        self.reduce_two::<M>(&mut t);
        self.reduce_column::<2, 3, M>(&mut t);
        self.reduce_column::<3, 4, M>(&mut t);
        self.reduce_last::<M>(t)
    }

    /// Digits from 0 to 2^51 - 1 from words of 64 bits.
    #[inline(always)]
    pub(crate) fn split(self, w: [Words; 4]) -> [Words; 5] {
        let mask = self.integer(MASK);
        let join = |low, high| self.and(self.or(low, high), mask);
        [
            self.and(w[0], mask),
            join(self.right::<51>(w[0]), self.left::<13>(w[1])),
            join(self.right::<38>(w[1]), self.left::<26>(w[2])),
            join(self.right::<25>(w[2]), self.left::<39>(w[3])),
            self.right::<12>(w[3]),
        ]
    }

    /// Words of 64 bits from digits from 0 to 2^51 - 1.
    #[inline(always)]
    pub(crate) fn join(self, a: [Words; 5]) -> [Words; 4] {
        [
            self.or(a[0], self.left::<51>(a[1])),
            self.or(self.right::<13>(a[1]), self.left::<38>(a[2])),
            self.or(self.right::<26>(a[2]), self.left::<25>(a[3])),
            self.or(self.right::<39>(a[3]), self.left::<12>(a[4])),
        ]
    }

    /// The normal element of whole digits from 0 to 2^52 - 1.
    #[inline(always)]
    pub(crate) fn floats(self, a: [Words; 5]) -> E {
        self.carry(each!(|I| {
            let float = self.or(a[I], self.integer(EXPONENT));
            self.minus(self.doubles(float), self.set(f64::from_bits(EXPONENT)))
        }))
    }

    /// The absolute values of words in two's complement, and their signs as those of doubles.
    #[inline(always)]
    pub(crate) fn magnitude(self, x: Words) -> (Words, Words) {
        let negative = self.sign(x);
        let magnitude = self.minus_integer(self.xor(x, negative), negative);
        let sign = self.and(negative, self.integer(1 << 63));
        (magnitude, sign)
    }

    /// The normal element of each word.
    #[inline(always)]
    pub(crate) fn whole(self, x: Words) -> E {
        let zero = self.integer(0);
        self.floats(self.split([x, zero, zero, zero]))
    }

    /// Negates the lanes whose sign bit is set.
    #[inline(always)]
    pub(crate) fn flip(self, a: &E, sign: Words) -> E {
        each!(|I| self.doubles(self.xor(self.bits(a[I]), sign)))
    }

    /// Converts from the Montgomery form of arkworks (R = 2^256) by halving modulo p. The input is below p, in limbs
    /// from 0 to 2^51 - 1. The result lies between 0 and p.
    #[inline(always)]
    pub(crate) fn enter<M: Modulus>(self, a: [Words; 5]) -> E {
        let one = self.integer(1);
        let odd = self.minus_integer(self.integer(0), self.and(a[0], one));
        let even = each!(|I| {
            let p = self.and(odd, self.integer(M::UNSIGNED[I]));
            self.plus_integer(a[I], p)
        });
        self.floats(each!(|I| {
            let half = self.right::<1>(even[I]);
            if I < 4 {
                let above = self.and(even[(I + 1) % 5], one);
                self.plus_integer(half, self.left::<50>(above))
            } else {
                half
            }
        }))
    }

    /// Digits from 0 to 2^51 - 1 of a non-negative value; those given are signed, below 2^62 by
    /// absolute value. The highest is negative if the value is.
    #[inline(always)]
    fn carry_whole(self, mut a: [Words; 5]) -> [Words; 5] {
        for i in 0..4 {
            let biased = self.plus_integer(a[i], self.integer(1 << 62));
            let up = self.minus_integer(self.up(biased), self.integer(CARRIED));
            a[i + 1] = self.plus_integer(a[i + 1], up);
            a[i] = self.and(a[i], self.integer(MASK));
        }
        a
    }

    /// The residue below p in digits from 0 to 2^51 - 1, of a normal element at most 0.501 p by
    /// absolute value.
    #[inline(always)]
    pub(crate) fn canonical<M: Modulus>(self, a: E) -> [Words; 5] {
        // Between 0.49 p and 1.51 p.
        let more = self.carry_whole(each!(|I| {
            let bits = self.bits(self.plus(a[I], self.set(LOWER)));
            let p = M::UNSIGNED[I].wrapping_sub(LOWER.to_bits());
            self.plus_integer(bits, self.integer(p))
        }));
        let less = self.carry_whole(each!(|I| {
            self.minus_integer(more[I], self.integer(M::UNSIGNED[I]))
        }));
        let below = self.negative(less[4]);
        each!(|I| {
            let (less, more) = (self.doubles(less[I]), self.doubles(more[I]));
            self.bits(self.blend(below, less, more))
        })
    }

    /// Converts a settled element to the Montgomery form of arkworks by doubling. The result is below p.
    #[inline(always)]
    pub(crate) fn leave<M: Modulus>(self, a: &E) -> [Words; 5] {
        self.canonical::<M>(self.settle::<M>(self.add(a, a)))
    }

    /// Elements of arkworks, settled.
    #[inline(always)]
    pub(crate) fn import<M: Modulus>(self, x: &[M::Field; LANES]) -> E {
        self.gather::<M>(x.each_ref())
    }

    /// Elements of arkworks from different places, settled: from 0 to p.
    #[inline(always)]
    pub(crate) fn gather<M: Modulus>(self, x: [&M::Field; LANES]) -> E {
        self.enter::<M>(self.split(self.columns(x.map(M::raw))))
    }

    /// Elements for arkworks, from a settled one.
    #[inline(always)]
    pub(crate) fn export<M: Modulus>(self, a: &E) -> [M::Field; LANES] {
        self.elements(self.join(self.leave::<M>(a)))
            .map(M::from_raw)
    }

    /// The lanes where a settled element is zero modulo p. By its nearest residue to 0: where that is 0
    /// its lowest digit is a multiple of 2^51 and so 0, and one by one all.
    #[inline(always)]
    pub(crate) fn is_zero<M: Modulus>(self, a: &E) -> Mask {
        let a = self.settle::<M>(*a);
        let bits = each!(|I| self.bits(a[I]));
        let any = self.or(self.or(bits[0], bits[1]), self.or(bits[2], bits[3]));
        // But for the sign: a digit may be -0.
        let any = self.left::<1>(self.or(any, bits[4]));
        self.equal(any, self.integer(0))
    }

    /// `b` in the lanes of the mask, else `a`.
    #[inline(always)]
    pub(crate) fn select(self, mask: Mask, a: &E, b: &E) -> E {
        each!(|I| self.blend(mask, a[I], b[I]))
    }

    /// One element in all lanes.
    pub(crate) fn splat<M: Modulus>(self, x: M::Field) -> [f64; 5] {
        digits(half::<M>(M::raw(&x))).map(|digit| digit as f64)
    }
}
