//! The portable backend's batched affine additions, in 64-bit words.

use super::{Adder, NEGATIVE, Row};
use crate::invert::invert;
use crate::memory::prefetch;
use crate::modulus::{FqMod, Prime};
use crate::words::{Arithmetic, Constants, Words, add, canonical, near, sub, with_arithmetic};
use crate::{Fq, G1Affine, G1Projective};
use ark_ec::{AffineRepr, CurveGroup};
use ark_ff::{AdditiveGroup, Field};
use rayon::prelude::*;

/// The additions of the portable backend.
#[derive(Clone, Copy)]
pub(crate) struct Plain;

/// An affine point that is aligned to one cache line, unlike that of arkworks. All zeros is the
/// identity; no point has y = 0, because the group's order is odd.
#[derive(Clone, Copy)]
#[repr(align(64))]
pub(crate) struct Point {
    pub x: Fq,
    pub y: Fq,
}

impl Point {
    pub const IDENTITY: Point = Point {
        x: Fq::ZERO,
        y: Fq::ZERO,
    };

    pub fn is_identity(&self) -> bool {
        self.y == Fq::ZERO
    }

    /// The point of a code, if it has one.
    pub fn of_code(points: &[Point], code: u32) -> Option<Point> {
        let mut p = *points.get((code & !NEGATIVE) as usize)?;
        if code & NEGATIVE != 0 {
            p.y.neg_in_place();
        }
        Some(p)
    }
}

impl From<&G1Affine> for Point {
    fn from(p: &G1Affine) -> Self {
        p.xy().map_or(Self::IDENTITY, |(x, y)| Point { x, y })
    }
}

impl From<&Point> for G1Affine {
    fn from(p: &Point) -> Self {
        match p.is_identity() {
            true => G1Affine::identity(),
            false => G1Affine::new_unchecked(p.x, p.y),
        }
    }
}

/// Running sums of lists.
#[derive(Default)]
pub(crate) struct Scratch {
    /// The coordinates of the negated sums, as any representatives below `1.17 p`.
    sums: Vec<[Words; 2]>,
    /// Whether one of the sums may be the identity.
    identities: bool,
    /// The codes of a row.
    codes: Vec<u32>,
    /// Coordinates of the points to add, and for each the product of the denominators before it.
    terms: Vec<[Words; 3]>,
}

impl Scratch {
    /// The sums so far.
    fn points(&self) -> impl Iterator<Item = Point> + '_ {
        let coordinate = |x: &Words| element(sub(FqMod::TWO, x));
        let point = move |[x, y]: &[Words; 2]| Point {
            x: coordinate(x),
            y: coordinate(y),
        };
        self.sums.iter().map(point)
    }
}

/// The prefetch distance, in lists.
const AHEAD: usize = 12;

/// The coordinates of a point, negated if the code is negative, and at most `p`. Branch-free, because the signs are
/// effectively random.
#[inline(always)]
fn coordinates(point: &Point, code: u32) -> [Words; 2] {
    let y = FqMod::raw(&point.y);
    let opposite = sub(FqMod::WORDS, &y);
    let mask = u64::from(code & NEGATIVE == 0).wrapping_sub(1);
    let chosen = std::array::from_fn(|i| y[i] ^ (mask & (y[i] ^ opposite[i])));
    [FqMod::raw(&point.x), chosen]
}

/// Reduces any 256-bit value to an element.
fn element(x: Words) -> Fq {
    FqMod::from_raw(canonical::<FqMod>(x))
}

/// The code of each list in a row.
fn codes<'a>(row: Row<'a>) -> impl Iterator<Item = u32> + 'a {
    let starts = row
        .starts
        .split_last()
        .map_or(&[][..], |(_, starts)| starts);
    starts.iter().map(move |start| row.codes[start + row.k])
}

/// Coordinates of the opposite of a point that is not the identity.
fn opposite(p: &Point) -> [Words; 2] {
    [&p.x, &p.y].map(|x| sub(FqMod::WORDS, &FqMod::raw(x)))
}

impl Adder for Plain {
    type Point = Point;
    type Scratch = Scratch;
    const IDENTITY: Point = Point::IDENTITY;
    const BUCKET_WEIGHT: f64 = 2.5;
    const PACK: usize = 1;

    fn is_identity(p: &Point) -> bool {
        p.is_identity()
    }

    fn from_affine(p: &G1Affine) -> Point {
        p.into()
    }

    fn to_affine(p: &Point) -> G1Affine {
        p.into()
    }

    fn begin(self, points: &[Point], row: Row<'_>, scratch: &mut Scratch) {
        let first = codes(row).map(|code| Point::of_code(points, code).unwrap_or(Self::IDENTITY));
        scratch.sums.clear();
        scratch.sums.extend(first.map(|p| opposite(&p)));
        scratch.identities = false;
    }

    fn step(self, points: &[Point], row: Row<'_>, scratch: &mut Scratch) {
        scratch.codes.clear();
        scratch.codes.extend(codes(row));
        with_arithmetic!(arithmetic => add_points(arithmetic, points, scratch));
    }

    fn finish(self, scratch: &mut Scratch, out: &mut [Point]) {
        let points = out.iter_mut().zip(scratch.points());
        points.for_each(|(out, p)| *out = p);
    }

    fn weighted_sums(
        self,
        points: &[Point],
        runs: &[(usize, usize)],
    ) -> Vec<(G1Projective, G1Projective)> {
        let weigh = |(start, len): &(usize, usize)| {
            let (mut running, mut total) = (G1Projective::ZERO, G1Projective::ZERO);
            for point in points[*start..start + len].iter().rev() {
                running += G1Affine::from(point);
                total += running;
            }
            (running, total)
        };
        runs.par_iter().map(weigh).collect()
    }
}

/// Adds the points of the codes to the first sums.
fn add_points<A: Arithmetic>(arithmetic: A, points: &[Point], scratch: &mut Scratch) {
    if !scratch.identities && chords(arithmetic, points, scratch) {
        return;
    }
    // By the complete addition of arkworks.
    let pairs = scratch.codes.iter().zip(scratch.points());
    let added = pairs.map(|(code, sum)| match Point::of_code(points, *code) {
        Some(p) => G1Affine::from(&sum) + G1Affine::from(&p),
        None => G1Affine::from(&sum).into(),
    });
    let added = G1Projective::normalize_batch(&added.collect::<Vec<_>>());
    scratch.identities = added.iter().any(G1Affine::is_zero);
    let sums = scratch.sums.iter_mut().zip(&added);
    sums.for_each(|(sum, p)| *sum = opposite(&p.into()));
}

/// Adds a point to each of the first sums by the chord rule. Returns false and changes nothing if a point has the
/// same x as its sum.
fn chords<A: Arithmetic>(arithmetic: A, points: &[Point], scratch: &mut Scratch) -> bool {
    let Scratch {
        sums, terms, codes, ..
    } = scratch;
    let mul = |a: &Words, b: &Words| arithmetic.mul::<FqMod>(a, b);
    let point = |code: &u32| points.get((code & !NEGATIVE) as usize);
    terms.clear();
    // A vector that grows leaves copies behind, and the terms may be secret.
    terms.reserve(codes.len());
    // Below 1.7 p.
    let mut product = FqMod::raw(&Fq::ONE);
    for (i, (code, [x1, _])) in codes.iter().zip(sums.iter()).enumerate() {
        if let Some(p) = codes.get(i + AHEAD).and_then(point) {
            prefetch(p);
        }
        let Some(p) = point(code) else {
            return false;
        };
        let [x2, y2] = coordinates(p, *code);
        terms.push([x2, y2, product]);
        product = mul(&product, &add(x2, *x1));
    }
    let Some(inverse) = invert::<FqMod>(&element(product)) else {
        return false;
    };
    // Below 1.7 p as well.
    let mut inverse = FqMod::raw(&inverse);
    for ([x2, y2, before], [x1, y1]) in terms.iter().zip(sums.iter_mut()).rev() {
        let inverse_here = mul(&inverse, before);
        inverse = mul(&inverse, &add(*x2, *x1));
        // Below 1.65 p, and so its square below 1.6 p.
        let slope = mul(&inverse_here, &add(*y2, *y1));
        let square = arithmetic.square::<FqMod>(&slope);
        // Between 0.2 p and 4 p.
        let x = near::<FqMod>(sub(sub(add(*x2, FqMod::THREE), x1), &square));
        // Below 2 p, as the difference is below 3.2 p.
        let product = mul(&slope, &sub(add(*x1, FqMod::TWO), &x));
        *y1 = near::<FqMod>(sub(add(product, FqMod::TWO), y1));
        *x1 = x;
    }
    true
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::words;

    fn add_up<A: Arithmetic>(arithmetic: A) {
        let next = |p: &G1Projective| Some(*p + G1Affine::generator());
        let multiples = std::iter::successors(next(&G1Projective::ZERO), next).take(60);
        let multiples = G1Projective::normalize_batch(&multiples.collect::<Vec<_>>());
        let points: Vec<Point> = multiples.iter().map(Point::from).collect();
        let mut scratch = Scratch {
            sums: points[..20].iter().map(opposite).collect(),
            ..Scratch::default()
        };
        let mut expected: Vec<G1Projective> = multiples[..20].iter().map(|p| (*p).into()).collect();
        for row in 0..12 {
            let code = |i: u32| match (row, i) {
                // Twice a point, which is then taken away again twice.
                (4, 0) => 0,
                (5 | 6, 0) => NEGATIVE,
                _ => 20 + (7 * row + i) % 40 + NEGATIVE * u32::from((i ^ row).is_multiple_of(3)),
            };
            // At first the list is the point alone.
            scratch.codes = (0..20).map(code).collect();
            if row < 4 {
                scratch.codes[0] = if row % 2 == 0 { 1 } else { 1 | NEGATIVE };
            }
            for (sum, code) in expected.iter_mut().zip(&scratch.codes) {
                let p = Point::of_code(&points, *code).map(|p| G1Affine::from(&p));
                *sum += p.unwrap_or_default();
            }
            add_points(arithmetic, &points, &mut scratch);
            let sums: Vec<G1Affine> = scratch.points().map(|p| (&p).into()).collect();
            assert_eq!(sums, G1Projective::normalize_batch(&expected));
            assert_eq!(scratch.identities, row == 6);
        }
    }

    #[test]
    fn sums_are_those_of_arkworks() {
        add_up(words::Plain);
        if let Some(assembly) = words::Assembly::detect() {
            add_up(assembly);
        }
    }
}
