//! Batched scalar multiplication, one point per SIMD lane. Each SIMD backend compiles this file, and provides the
//! field arithmetic (`points`) and the target features (`kernels`, `Simd`).
//!
//! Points are affine, and additions share inversions (Montgomery's trick). No digit is 0, so all lanes take the same
//! steps. A digit costs 14 multiplications and 3 squarings; projective coordinates would need 8 more.
//!
//! Bounds, in absolute value: with floating-point limbs the numerator of a first slope is at most 2.1 p, so the slope
//! is at most 1.46 p and its square 1.44 p. The input to `settle` is then a sum of at most five elements, and at most
//! 4 p. With IFMA, products are settled, and the input to `settle` lies between -3.4 p and 1.2 p.

use super::points::{E, LANES, Lanes, Mask};
use super::{Simd, kernels};
use crate::affine::glv::*;
use crate::modulus::FqMod;
use crate::{Fq, G1Affine};
use ark_bn254::g1::Config;
use ark_ec::AffineRepr;
use ark_ec::scalar_mul::glv::GLVConfig;
use ark_ec::short_weierstrass::SWCurveConfig;
use ark_ff::{AdditiveGroup, Field, MontFp};
use zeroize::Zeroizing;

const QUARTER: Fq =
    MontFp!("5472060717959818805561601436314318772174077789324455915672259473661306552146");
/// `-5/4`
const LESS_FIVE_QUARTERS: Fq =
    MontFp!("16416182153879456416684804308942956316522233367973367747016778420983919656436");
const THREE_HALVES: Fq =
    MontFp!("10944121435919637611123202872628637544348155578648911831344518947322613104293");

/// `points[i] *= multipliers[i]`. Returns false and leaves the points unchanged if an addition hits a special case,
/// as it does for a zero scalar.
pub(crate) fn multiply(s: Simd, points: &mut [G1Affine], multipliers: &[&Multiplier]) -> bool {
    assert_eq!(points.len(), multipliers.len(), "a multiplier for each");
    if points.is_empty() {
        return true;
    }
    // SAFETY: the `Simd` argument proves that the CPU has the kernel's target features.
    unsafe { by_digits(s, points, multipliers) }
}

/// One settled point per lane, and the temporaries of an addition.
#[derive(Clone, Copy, Default)]
pub(super) struct Bundle {
    pub x: Lanes,
    pub y: Lanes,
    /// The denominators, settled.
    pub d: Lanes,
    /// The products of the denominators of the bundles before.
    pub before: Lanes,
    /// The numerators, which may be factors but are not settled; then the slopes.
    pub slope: Lanes,
}

/// A multiple of a bundle: `x`, the `x` of the endomorphism, `y`.
type Multiple = [Lanes; 3];

/// The multiples by each factor.
pub(super) type Table = [Multiple; CHAIN.len() + 1];

/// The digits of a bundle.
pub(super) type Digits = [u64; LANES];

#[allow(clippy::inline_always)] // as for the field
impl Simd {
    /// The digit times the point of each lane: sums of two settled elements at most, not normal.
    #[inline(always)]
    pub(super) fn term(self, table: &Table, digits: &Digits) -> [E; 2] {
        let [x, phi_x, y] = &table[0];
        let (mut x, mut phi_x, mut y) = (self.load(x), self.load(phi_x), self.load(y));
        for (factor, multiple) in table.iter().enumerate().skip(1) {
            let this = self.chosen(digits, FACTOR, factor as Digit);
            x = self.select(this, &x, &self.load(&multiple[0]));
            phi_x = self.select(this, &phi_x, &self.load(&multiple[1]));
            y = self.select(this, &y, &self.load(&multiple[2]));
        }
        let once: Mask = self.chosen(digits, TURNS, ONCE);
        let twice: Mask = self.chosen(digits, TURNS, TWICE);
        // As 1 + w + w^2 = 0.
        let back = self.sub(&self.zero(), &self.add(&x, &phi_x));
        let x = self.select(twice, &self.select(once, &x, &phi_x), &back);
        let negative = self.chosen(digits, NEGATIVE, NEGATIVE);
        let opposite = self.sub(&self.zero(), &y);
        [x, self.select(negative, &y, &opposite)]
    }

    /// `a - 3 b`, settled.
    #[inline(always)]
    fn less_thrice(self, a: &E, b: &E) -> E {
        self.settle::<FqMod>(self.sub(a, &self.add(b, &self.add(b, b))))
    }

    /// `a - 2 b`, settled.
    #[inline(always)]
    fn less_twice(self, a: &E, b: &E) -> E {
        self.settle::<FqMod>(self.sub(a, &self.add(b, b)))
    }

    /// The x of a sum: the squared slope minus `x` and `x + d`.
    #[inline(always)]
    fn next_x(self, square: &E, x: &E, d: &E) -> E {
        let both = self.add(&self.add(x, x), d);
        self.settle::<FqMod>(self.sub(square, &both))
    }
}

kernels! {
    /// Two products. Kept out of line, because the loops that call it would otherwise overflow the L1 instruction
    /// cache.
    #[inline(never)]
    pub(super) fn products_of(s: Simd, a: [&E; 2], b: [&E; 2]) -> [E; 2] {
        s.mul_both::<FqMod>(a, b)
    }

    /// Two squares.
    #[inline(never)]
    pub(super) fn squares_of(s: Simd, a: [&E; 2]) -> [E; 2] {
        s.square_both::<FqMod>(a)
    }

    /// Completes an addition from its slope. `d` is the difference of the x coordinates.
    #[inline]
    pub(super) fn third(s: Simd, pair: &mut [Bundle; 2], slopes: [E; 2], d: [E; 2]) {
        let squares = squares_of(s, [&slopes[0], &slopes[1]]);
        let x1 = [s.load(&pair[0].x), s.load(&pair[1].x)];
        let x3 = [s.next_x(&squares[0], &x1[0], &d[0]), s.next_x(&squares[1], &x1[1], &d[1])];
        let runs = [s.gap(&x1[0], &x3[0]), s.gap(&x1[1], &x3[1])];
        let rises = products_of(s, [&runs[0], &runs[1]], [&slopes[0], &slopes[1]]);
        for l in 0..2 {
            let y = s.sub(&rises[l], &s.load(&pair[l].y));
            s.store(&mut pair[l].x, x3[l]);
            s.store(&mut pair[l].y, s.settle::<FqMod>(y));
        }
    }

    /// Packs points into an even number of bundles, because bundles are processed in pairs. Spare lanes repeat the
    /// last point.
    fn bundled(s: Simd, points: &[G1Affine]) -> Vec<Bundle> {
        let last = points.len() - 1;
        let mut bundles = vec![Bundle::default(); 2 * points.len().div_ceil(2 * LANES)];
        for (i, bundle) in bundles.iter_mut().enumerate() {
            let (mut x, mut y) = ([Fq::ZERO; LANES], [Fq::ZERO; LANES]);
            for l in 0..LANES {
                // In place of the identity, which stays what it is, some other point.
                let point = points[last.min(i * LANES + l)].xy();
                (x[l], y[l]) = point.unwrap_or((Config::GENERATOR.x, Config::GENERATOR.y));
            }
            s.store(&mut bundle.x, s.import::<FqMod>(&x));
            s.store(&mut bundle.y, s.import::<FqMod>(&y));
        }
        bundles
    }

    /// The table of multiples for each bundle. Needs at least one point. `None` in the cases where [`multiply`]
    /// returns false.
    pub(super) fn tables_of(s: Simd, points: &[G1Affine]) -> Option<Vec<Table>> {
        let mut sums = bundled(s, points);
        let mut tables = vec![Table::default(); sums.len()];
        keep(s, &sums, &mut tables, 0);
        let mut digits = vec![Digits::default(); sums.len()];
        for (i, (from, digit)) in CHAIN.into_iter().enumerate() {
            for (sum, table) in sums.iter_mut().zip(&tables) {
                [sum.x, _, sum.y] = table[from];
            }
            digits.fill([u64::from(digit); LANES]);
            if !double_and_add(s, &mut sums, &tables, &digits) {
                return None;
            }
            keep(s, &sums, &mut tables, i + 1);
        }
        Some(tables)
    }

    fn by_digits(s: Simd, points: &mut [G1Affine], multipliers: &[&Multiplier]) -> bool {
        let Some(tables) = tables_of(s, points) else {
            return false;
        };
        let mut sums = vec![Bundle::default(); tables.len()];
        let mut digits = Zeroizing::new(vec![Digits::default(); tables.len()]);
        let last = points.len() - 1;
        for place in (0..=DIGITS).rev() {
            for (i, digit) in digits.as_flattened_mut().iter_mut().enumerate() {
                *digit = u64::from(multipliers[last.min(i)].0[place]);
            }
            if place == DIGITS {
                for ((sum, table), digits) in sums.iter_mut().zip(&tables).zip(digits.iter()) {
                    let [x, y] = s.term(table, digits);
                    s.store(&mut sum.x, s.settle::<FqMod>(x));
                    s.store(&mut sum.y, s.settle::<FqMod>(y));
                }
            } else if !double(s, &mut sums) || !double_and_add(s, &mut sums, &tables, &digits) {
                return false;
            }
        }
        for (points, sum) in points.chunks_mut(LANES).zip(&sums) {
            let (x, y) = (s.exported(&s.load(&sum.x)), s.exported(&s.load(&sum.y)));
            for (l, point) in points.iter_mut().enumerate().filter(|(_, point)| !point.is_zero()) {
                *point = G1Affine::new_unchecked(x[l], y[l]);
            }
        }
        true
    }

    /// Keeps the sums as the multiples by a factor.
    fn keep(s: Simd, sums: &[Bundle], tables: &mut [Table], factor: usize) {
        let w = s.broadcast(s.splat::<FqMod>(Config::ENDO_COEFFS[0]));
        for (sums, tables) in sums.as_chunks::<2>().0.iter().zip(tables.as_chunks_mut::<2>().0) {
            let x = [s.load(&sums[0].x), s.load(&sums[1].x)];
            let phi_x = products_of(s, [&x[0], &x[1]], [&w; 2]);
            for l in 0..2 {
                let [to_x, to_phi_x, to_y] = &mut tables[l][factor];
                (*to_x, *to_y) = (sums[l].x, sums[l].y);
                s.store(to_phi_x, phi_x[l]);
            }
        }
    }

    /// Doubles the sums. Returns false if one has y = 0, which no point on the curve has.
    ///
    /// Substituting `y^2 = x^3 + 3` removes the powers of x: with `e = 3 / (2 y)` and `f = 1/4 - 3 e^2`, the double
    /// is `(f x, y / 8 + 3 e (f + 5/4))`. That saves one multiplication over the tangent formula.
    fn double(s: Simd, sums: &mut [Bundle]) -> bool {
        let constant = |x: Fq| s.splat::<FqMod>(x);
        let (one, half) = (s.broadcast(constant(Fq::ONE)), s.broadcast(constant(THREE_HALVES)));
        let (quarter, five) = (s.broadcast(constant(QUARTER)), s.broadcast(constant(LESS_FIVE_QUARTERS)));
        let (pairs, _) = sums.as_chunks_mut::<2>();
        let mut products = [one; 2];
        for pair in pairs.iter_mut() {
            s.store(&mut pair[0].before, products[0]);
            s.store(&mut pair[1].before, products[1]);
            let y = [s.load(&pair[0].y), s.load(&pair[1].y)];
            products = products_of(s, [&products[0], &products[1]], [&y[0], &y[1]]);
        }
        let Some(inverses) = s.invert_both(products) else {
            return false;
        };
        let mut inverses = products_of(s, [&inverses[0], &inverses[1]], [&half; 2]);
        for pair in pairs.iter_mut().rev() {
            let before = [s.load(&pair[0].before), s.load(&pair[1].before)];
            let (x, y) = ([s.load(&pair[0].x), s.load(&pair[1].x)], [s.load(&pair[0].y), s.load(&pair[1].y)]);
            let e = products_of(s, [&inverses[0], &inverses[1]], [&before[0], &before[1]]);
            inverses = products_of(s, [&inverses[0], &inverses[1]], [&y[0], &y[1]]);
            let squares = squares_of(s, [&e[0], &e[1]]);
            let f = [s.less_thrice(&quarter, &squares[0]), s.less_thrice(&quarter, &squares[1])];
            let x = products_of(s, [&f[0], &f[1]], [&x[0], &x[1]]);
            let gaps = [s.gap(&five, &f[0]), s.gap(&five, &f[1])];
            let falls = products_of(s, [&gaps[0], &gaps[1]], [&e[0], &e[1]]);
            for l in 0..2 {
                s.store(&mut pair[l].x, x[l]);
                s.store(&mut pair[l].y, s.less_thrice(&s.eighth(&y[l]), &falls[l]));
            }
        }
        true
    }

    /// Doubles the sums and adds the terms of these digits, as `(sum + term) + sum`: of the first sum only x is needed.
    /// (Eisenträger, Lauter, Montgomery, "Fast elliptic curve arithmetic and improved Weil pairing evaluation", 2003.)
    /// False if any two points had the same x.
    fn double_and_add(s: Simd, sums: &mut [Bundle], tables: &[Table], digits: &[Digits]) -> bool {
        let one = s.broadcast(s.splat::<FqMod>(Fq::ONE));
        let (pairs, _) = sums.as_chunks_mut::<2>();
        let (tables, digits) = (tables.as_chunks::<2>().0, digits.as_chunks::<2>().0);
        let mut products = [one; 2];
        for ((pair, tables), digits) in pairs.iter_mut().zip(tables).zip(digits) {
            let mut d = [one; 2];
            for l in 0..2 {
                let [x, y] = s.term(&tables[l], &digits[l]);
                d[l] = s.settle::<FqMod>(s.sub(&x, &s.load(&pair[l].x)));
                let fall = s.gap(&s.load(&pair[l].y), &y);
                s.store(&mut pair[l].d, d[l]);
                s.store(&mut pair[l].slope, fall);
                s.store(&mut pair[l].before, products[l]);
            }
            products = products_of(s, [&products[0], &products[1]], [&d[0], &d[1]]);
        }
        let Some(mut inverses) = s.invert_both(products) else {
            return false;
        };
        products = [one; 2];
        for pair in pairs.iter_mut().rev() {
            let before = [s.load(&pair[0].before), s.load(&pair[1].before)];
            let mut d = [s.load(&pair[0].d), s.load(&pair[1].d)];
            let falls = [s.load(&pair[0].slope), s.load(&pair[1].slope)];
            let found = products_of(s, [&inverses[0], &inverses[1]], [&before[0], &before[1]]);
            inverses = products_of(s, [&inverses[0], &inverses[1]], [&d[0], &d[1]]);
            let slopes = products_of(s, [&falls[0], &falls[1]], [&found[0], &found[1]]);
            let squares = squares_of(s, [&slopes[0], &slopes[1]]);
            for l in 0..2 {
                let x = s.load(&pair[l].x);
                let sum = s.next_x(&squares[l], &x, &d[l]);
                d[l] = s.settle::<FqMod>(s.sub(&sum, &x));
                s.store(&mut pair[l].d, d[l]);
                s.store(&mut pair[l].slope, slopes[l]);
                s.store(&mut pair[l].before, products[l]);
            }
            products = products_of(s, [&products[0], &products[1]], [&d[0], &d[1]]);
        }
        let Some(mut inverses) = s.invert_both(products) else {
            return false;
        };
        // With the opposite `m` of the first slope, the first sum's y is `m (x' - x) - y`: so the second slope is
        // `m - 2 y / (x' - x)`.
        for pair in pairs.iter_mut() {
            let before = [s.load(&pair[0].before), s.load(&pair[1].before)];
            let d = [s.load(&pair[0].d), s.load(&pair[1].d)];
            let y = [s.load(&pair[0].y), s.load(&pair[1].y)];
            let found = products_of(s, [&inverses[0], &inverses[1]], [&before[0], &before[1]]);
            inverses = products_of(s, [&inverses[0], &inverses[1]], [&d[0], &d[1]]);
            let halves = products_of(s, [&y[0], &y[1]], [&found[0], &found[1]]);
            let slopes = [
                s.less_twice(&s.load(&pair[0].slope), &halves[0]),
                s.less_twice(&s.load(&pair[1].slope), &halves[1]),
            ];
            third(s, pair, slopes, d);
        }
        true
    }
}
