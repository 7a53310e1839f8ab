//! Small MSMs by Straus's method, one in each lane of two vectors.
//!
//! First the terms of each digit position are added in affine coordinates, with one inversion for all positions. Then
//! doublings combine those sums, using the formulas for a = 0, b = 3 of Renes, Costello and Batina, "Complete
//! addition formulas for prime order elliptic curves" (algorithms 8 and 9), which have no special cases.
//!
//! Bounds, in absolute value: `settle` returns at most 0.501 p, and a product of two such elements is at most 0.73 p.
//! At most one operand of a product is an unreduced sum of several elements.

use super::affine::{Bundle, Digits, Table, products_of, squares_of, tables_of, third};
use super::field::E;
use super::vector::{LANES, Mask};
use super::{Simd, kernels};
use crate::affine::Multiplier;
use crate::affine::glv::DIGITS;
use crate::modulus::FqMod;
use crate::msm::straus::{Term, jacobian, sum};
use crate::{Fq, Fr, G1Affine, G1Projective};
use ark_bn254::g1;
use ark_ec::AffineRepr;
use ark_ff::{AdditiveGroup, Field};

/// Sums at once.
const SUMS: usize = 2 * LANES;

/// The sum of the terms of each lane.
pub(crate) fn sums(s: Simd, lanes: [&[Term]; SUMS]) -> [G1Projective; SUMS] {
    let rounds = lanes.iter().map(|terms| terms.len()).max().unwrap_or(0);
    let nothing = (
        Multiplier::new::<g1::Config>(&Fr::ZERO),
        G1Affine::generator(),
    );
    let terms = (0..rounds.max(1)).flat_map(|round| {
        lanes.map(|terms| match terms.get(round) {
            Some((x, point)) if !point.is_zero() => (Multiplier::new::<g1::Config>(x), *point),
            _ => nothing.clone(),
        })
    });
    let (multipliers, points): (Vec<_>, Vec<_>) = terms.unzip();
    let lengths = lanes.map(|terms| terms.len() as u64);
    // SAFETY: the `Simd` argument proves that the CPU has the kernel's target features.
    let Some([x, y, z]) = (unsafe { interleaved(s, &points, &multipliers, &lengths) }) else {
        return lanes.map(sum);
    };
    let (x, y, z) = (x.as_flattened(), y.as_flattened(), z.as_flattened());
    std::array::from_fn(|l| jacobian(x[l], y[l], z[l]))
}

/// An element for each sum.
type Both = [E; 2];

/// Homogeneous coordinates of the sums, settled.
type Sums = [Both; 3];

#[allow(clippy::inline_always)] // as for the field
impl Simd {
    /// `a + b`, settled.
    #[inline(always)]
    fn total(self, a: &Both, b: &Both) -> Both {
        [
            self.settle::<FqMod>(self.add(&a[0], &b[0])),
            self.settle::<FqMod>(self.add(&a[1], &b[1])),
        ]
    }

    /// `a - b`, settled.
    #[inline(always)]
    fn difference(self, a: &Both, b: &Both) -> Both {
        [
            self.settle::<FqMod>(self.sub(&a[0], &b[0])),
            self.settle::<FqMod>(self.sub(&a[1], &b[1])),
        ]
    }

    /// `3 a`, settled.
    #[inline(always)]
    fn thrice(self, a: &Both) -> Both {
        let twice = [self.add(&a[0], &a[0]), self.add(&a[1], &a[1])];
        self.total(&twice, a)
    }
}

kernels! {
    /// Point `i` belongs to lane `i % SUMS`. `lengths` gives the number of points in each lane; the first always
    /// counts. `None` if an affine addition hits a special case, which an adversary can arrange.
    fn interleaved(
        s: Simd,
        points: &[G1Affine],
        multipliers: &[Multiplier],
        lengths: &[u64; SUMS],
    ) -> Option<[[[Fq; LANES]; 2]; 3]> {
        let tables = tables_of(s, points)?;
        let mut places = vec![[Bundle::default(); 2]; DIGITS + 1];
        let rounds = tables.as_chunks::<2>().0.iter().zip(multipliers.chunks(SUMS));
        for (round, (tables, multipliers)) in rounds.enumerate() {
            if !add_round(s, &mut places, tables, multipliers, lengths, round as u64) {
                return None;
            }
        }
        let (zero, one) = (s.zero(), s.broadcast(s.splat::<FqMod>(Fq::ONE)));
        let mut sums = [[zero; 2], [one; 2], [zero; 2]];
        for [first, second] in places.iter().rev() {
            // Of the identity, the first time.
            sums = twice(s, &twice(s, &sums));
            let (x, y) = ([s.load(&first.x), s.load(&second.x)], [s.load(&first.y), s.load(&second.y)]);
            sums = add(s, &sums, &x, &y);
        }
        let [x, y, z] = &sums;
        Some([
            [s.export::<FqMod>(&x[0]), s.export::<FqMod>(&x[1])],
            [s.export::<FqMod>(&y[0]), s.export::<FqMod>(&y[1])],
            [s.export::<FqMod>(&z[0]), s.export::<FqMod>(&z[1])],
        ])
    }

    /// Adds one term per lane to the sums of all digit positions; the first round initialises them. Returns false if
    /// two points have the same x.
    fn add_round(
        s: Simd,
        places: &mut [[Bundle; 2]],
        tables: &[Table; 2],
        multipliers: &[Multiplier],
        lengths: &[u64; SUMS],
        round: u64,
    ) -> bool {
        let one = s.broadcast(s.splat::<FqMod>(Fq::ONE));
        let mut ended = [Digits::default(); 2];
        for (ended, length) in ended.as_flattened_mut().iter_mut().zip(lengths) {
            *ended = u64::from(round >= *length);
        }
        let ended: [Mask; 2] = [s.chosen(&ended[0], 1, 1), s.chosen(&ended[1], 1, 1)];
        let mut products = [one; 2];
        for (place, pair) in places.iter_mut().enumerate() {
            let mut digits = [Digits::default(); 2];
            for (digit, multiplier) in digits.as_flattened_mut().iter_mut().zip(multipliers) {
                *digit = multiplier.0[place].into();
            }
            let mut d = [one; 2];
            for l in 0..2 {
                let [x, y] = s.term(&tables[l], &digits[l]);
                if round == 0 {
                    s.store(&mut pair[l].x, s.settle::<FqMod>(x));
                    s.store(&mut pair[l].y, s.settle::<FqMod>(y));
                    continue;
                }
                let run = s.settle::<FqMod>(s.sub(&x, &s.load(&pair[l].x)));
                d[l] = s.select(ended[l], &run, &one);
                let rise = s.sub(&y, &s.load(&pair[l].y));
                s.store(&mut pair[l].d, d[l]);
                s.store(&mut pair[l].slope, rise);
                s.store(&mut pair[l].before, products[l]);
            }
            if round > 0 {
                products = products_of(s, [&products[0], &products[1]], [&d[0], &d[1]]);
            }
        }
        if round == 0 {
            return true;
        }
        let Some(mut inverses) = s.invert_both(products) else {
            return false;
        };
        for pair in places.iter_mut().rev() {
            let old = *pair;
            let before = [s.load(&pair[0].before), s.load(&pair[1].before)];
            let d = [s.load(&pair[0].d), s.load(&pair[1].d)];
            let rises = [s.load(&pair[0].slope), s.load(&pair[1].slope)];
            let found = products_of(s, [&inverses[0], &inverses[1]], [&before[0], &before[1]]);
            inverses = products_of(s, [&inverses[0], &inverses[1]], [&d[0], &d[1]]);
            third(s, pair, products_of(s, [&rises[0], &rises[1]], [&found[0], &found[1]]), d);
            for l in 0..2 {
                let (x, y) = (s.load(&pair[l].x), s.load(&pair[l].y));
                s.store(&mut pair[l].x, s.select(ended[l], &x, &s.load(&old[l].x)));
                s.store(&mut pair[l].y, s.select(ended[l], &y, &s.load(&old[l].y)));
            }
        }
        true
    }

    fn times(s: Simd, a: &Both, b: &Both) -> Both {
        products_of(s, [&a[0], &a[1]], [&b[0], &b[1]])
    }

    fn square(s: Simd, a: &Both) -> Both {
        squares_of(s, [&a[0], &a[1]])
    }

    /// Adds a point to each sum, settled as well.
    fn add(s: Simd, [x, y, z]: &Sums, x2: &Both, y2: &Both) -> Sums {
        let (xx, yy) = (times(s, x, x2), times(s, y, y2));
        let both = times(s, &s.total(x, y), &s.total(x2, y2));
        let xy = s.difference(&s.difference(&both, &xx), &yy);
        let yz = s.total(&times(s, y2, z), y);
        let xz = s.total(&times(s, x2, z), x);
        let (nine, w) = (s.thrice(&s.thrice(z)), s.thrice(&s.thrice(&xz)));
        let (u, v, t) = (s.difference(&yy, &nine), s.total(&yy, &nine), s.thrice(&xx));
        [
            s.difference(&times(s, &xy, &u), &times(s, &yz, &w)),
            s.total(&times(s, &u, &v), &times(s, &w, &t)),
            s.total(&times(s, &v, &yz), &times(s, &t, &xy)),
        ]
    }

    fn twice(s: Simd, [x, y, z]: &Sums) -> Sums {
        let (yy, yz, xy) = (square(s, y), times(s, y, z), times(s, x, y));
        let w = s.thrice(&s.thrice(&square(s, z)));
        let (u, v) = (s.difference(&yy, &s.thrice(&w)), s.total(&yy, &w));
        let four = s.total(&s.total(&yy, &yy), &s.total(&yy, &yy));
        let eight = s.total(&four, &four);
        let x = times(s, &u, &xy);
        [
            s.total(&x, &x),
            s.total(&times(s, &w, &eight), &times(s, &u, &v)),
            times(s, &yz, &eight),
        ]
    }
}
