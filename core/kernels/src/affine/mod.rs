//! Batched point arithmetic in affine coordinates, with one inversion per batch.

pub(crate) mod glv;

use crate::{Backend, Fq, Fr, batch_invert, detect};
#[cfg(target_arch = "x86_64")]
use crate::{G1Affine, avx2};
#[cfg(avx512_backends)]
use crate::{avx512, ifma};
use ark_bn254::{Fq2, g1, g2};
use ark_ec::scalar_mul::glv::GLVConfig;
use ark_ec::short_weierstrass::{Affine, SWCurveConfig};
use ark_ec::{AffineRepr, CurveGroup};
use ark_ff::{AdditiveGroup, Field};
use glv::{CHAIN, DIGITS, Digit, FACTOR, NEGATIVE, TURNS, TWICE};

pub use glv::Multiplier;

/// Points that share an inversion.
pub const BATCH: usize = 1024;

/// Coordinates of points.
pub trait Coordinate: Field {
    /// Replaces every element by its inverse; zero stays zero.
    fn invert_all(x: &mut [Self]);
}

impl Coordinate for Fq {
    fn invert_all(x: &mut [Self]) {
        batch_invert(x);
    }
}

impl Coordinate for Fq2 {
    fn invert_all(x: &mut [Self]) {
        // 1 / (a + b u) = (a - b u) / (a^2 + b^2)
        let mut norms: Vec<Fq> = x.iter().map(|x| x.c0.square() + x.c1.square()).collect();
        batch_invert(&mut norms);
        for (x, norm) in x.iter_mut().zip(norms) {
            *x = Fq2::new(x.c0 * norm, -x.c1 * norm);
        }
    }
}

/// A group of points that are multiplied.
pub trait Group: GLVConfig<BaseField: Coordinate, ScalarField = Fr> {
    /// A SIMD version of [`multiply`]. Returns false and leaves the points unchanged if the backend has none, or an
    /// addition hits a special case.
    fn multiply_in_lanes(_: Backend, _: &mut [Affine<Self>], _: &[&Multiplier]) -> bool {
        false
    }
}

impl Group for g1::Config {
    #[cfg(target_arch = "x86_64")]
    fn multiply_in_lanes(backend: Backend, points: &mut [G1Affine], by: &[&Multiplier]) -> bool {
        match backend {
            Backend::Portable(_) => false,
            Backend::Avx2(backend) => avx2::multiply(backend.simd(), points, by),
            #[cfg(avx512_backends)]
            Backend::Avx512(backend) => avx512::multiply(backend.simd(), points, by),
            #[cfg(avx512_backends)]
            Backend::Ifma(backend) => ifma::multiply(backend.simd(), points, by),
        }
    }
}

impl Group for g2::Config {}

/// `a[i] += b[i]`
pub fn add<C: SWCurveConfig<BaseField: Coordinate>>(a: &mut [Affine<C>], b: &[Affine<C>]) {
    let mut slopes: Vec<C::BaseField> = a.iter().zip(b).map(|(a, b)| b.x - a.x).collect();
    Coordinate::invert_all(&mut slopes);
    for ((a, b), inverse) in a.iter_mut().zip(b).zip(slopes) {
        if b.is_zero() {
            continue;
        }
        if a.is_zero() {
            *a = *b;
        } else if inverse == C::BaseField::ZERO {
            // Equal x: a doubling or a cancellation.
            *a = (a.into_group() + b).into_affine();
        } else {
            let slope = (b.y - a.y) * inverse;
            *a = third(slope, a, b.x);
        }
    }
}

/// `a[i] += a[i]`
pub fn double<C: SWCurveConfig<BaseField: Coordinate>>(a: &mut [Affine<C>]) {
    let mut slopes: Vec<C::BaseField> = a.iter().map(|a| a.y.double()).collect();
    // No point has y = 0, the order being odd, and the identity is left as it is.
    Coordinate::invert_all(&mut slopes);
    for (a, inverse) in a.iter_mut().zip(slopes).filter(|(a, _)| !a.is_zero()) {
        let square = a.x.square();
        let slope = (square.double() + square) * inverse;
        *a = third(slope, a, a.x);
    }
}

/// Completes the addition of `a` and another point, given the slope and the other point's `x`.
fn third<C: SWCurveConfig>(slope: C::BaseField, a: &Affine<C>, other: C::BaseField) -> Affine<C> {
    let x = slope.square() - a.x - other;
    Affine::new_unchecked(x, slope * (a.x - x) - a.y)
}

/// `points[i] *= multiplier(i)`, for at most one batch of points, which must be in the subgroup.
pub fn multiply<'a, C: Group>(
    points: &mut [Affine<C>],
    multiplier: impl Fn(usize) -> &'a Multiplier,
) {
    multiply_on(detect(), points, multiplier);
}

/// As [`multiply`], on a given backend.
pub fn multiply_on<'a, C: Group>(
    backend: Backend,
    points: &mut [Affine<C>],
    multiplier: impl Fn(usize) -> &'a Multiplier,
) {
    let multipliers: Vec<&Multiplier> = (0..points.len()).map(multiplier).collect();
    if !C::multiply_in_lanes(backend, points, &multipliers) {
        multiply_any(points, &multipliers);
    }
}

/// As [`multiply`], with additions that handle all special cases.
fn multiply_any<C: Group>(points: &mut [Affine<C>], multipliers: &[&Multiplier]) {
    // The digit times a point, of which these are the multiples by factors.
    let term = |multiples: &[Vec<Affine<C>>], i: usize, digit: Digit| -> Affine<C> {
        let mut point = multiples[usize::from(digit & FACTOR)][i];
        if digit & TURNS != 0 {
            let x = C::endomorphism_affine(&point).x;
            // As 1 + w + w^2 = 0.
            point.x = if digit & TURNS == TWICE {
                -(point.x + x)
            } else {
                x
            };
        }
        if digit & NEGATIVE != 0 {
            point.y = -point.y;
        }
        point
    };
    let mut multiples = vec![points.to_vec()];
    for (from, digit) in CHAIN {
        let mut next = multiples[from].clone();
        double(&mut next);
        let terms: Vec<_> = (0..points.len())
            .map(|i| term(&multiples, i, digit))
            .collect();
        add(&mut next, &terms);
        multiples.push(next);
    }
    let mut terms = points.to_vec();
    for place in (0..=DIGITS).rev() {
        for (i, to) in terms.iter_mut().enumerate() {
            *to = term(&multiples, i, multipliers[i].0[place]);
        }
        if place == DIGITS {
            points.copy_from_slice(&terms);
        } else {
            (0..2).for_each(|_| double(points));
            add(points, &terms);
        }
    }
}
