//! The parts of a multi-pairing that the SIMD backends share.

use super::Prepared;
use crate::invert::batch_invert_serial;
use crate::modulus::FqMod;
use crate::{Backend, Fq, G1Projective, avx2};
#[cfg(avx512_backends)]
use crate::{avx512, ifma};
use ark_bn254::{Config, Fq2, Fq6, Fq12, G2Affine};
use ark_ec::AffineRepr;
use ark_ec::bn::{BnConfig, G2Prepared};
use ark_ff::{AdditiveGroup, Field};
use std::sync::OnceLock;

/// `None` if the backend has no SIMD pairing, or a line cannot be normalised to a [`Line`].
pub(super) fn product(backend: Backend, pairs: &[(G1Projective, &Prepared)]) -> Option<Fq12> {
    let proper =
        |(p, q): &&(G1Projective, &Prepared)| *p != G1Projective::ZERO && !q.point.is_zero();
    let (points, with): (Vec<G1Projective>, Vec<&Prepared>) =
        pairs.iter().filter(proper).copied().unzip();
    // Of x = X/Z^2 and y = Y/Z^3: x/y and 1/y.
    let mut inverses: Vec<Fq> = points.iter().map(|point| point.y).collect();
    batch_invert_serial::<FqMod>(&mut inverses);
    let scales = points.iter().zip(inverses).map(|(point, inverse)| {
        let scale = point.z * inverse;
        (point.x * scale, point.z.square() * scale)
    });
    let scales: Vec<(Fq, Fq)> = scales.collect();
    let lines = || {
        let lines = with.iter().map(|q| q.lines.plain(&q.point));
        let pairs = lines.zip(&scales).map(|(lines, by)| Some((lines?, *by)));
        pairs.collect::<Option<Vec<_>>>()
    };
    Some(match backend {
        Backend::Portable(_) => return None,
        Backend::Avx2(backend) => {
            let f = avx2::miller(backend.simd(), &lines()?);
            avx2::hard_part(backend.simd(), &easy_part(f))
        }
        #[cfg(avx512_backends)]
        Backend::Avx512(backend) => {
            let f = avx512::miller(backend.simd(), &lines()?);
            avx512::hard_part(backend.simd(), &easy_part(f))
        }
        #[cfg(avx512_backends)]
        Backend::Ifma(backend) => {
            let packed = with.iter().map(|q| q.lines.packed(backend, &q.point));
            let pairs = packed.zip(&scales).map(|(lines, by)| Some((lines?, *by)));
            let f = ifma::miller(backend, &pairs.collect::<Option<Vec<_>>>()?);
            ifma::hard_part(backend, &easy_part(f))
        }
    })
}

/// A Miller loop line of a G2 point, evaluated at (x, y) in G1 as `1 + a (x/y) w + b (1/y) w^3`. It holds the parts
/// of a and b, which are in Fq2.
///
/// A factor in Fq2 is dropped, because the final exponentiation maps it to 1.
pub(crate) type Line = [Fq; 4];

/// The lines of a point, made when they are first needed.
#[derive(Default)]
pub(super) struct Lines {
    /// `None` for the identity, and where a line cannot be written so.
    plain: OnceLock<Option<Vec<Line>>>,
    #[cfg(avx512_backends)]
    packed: OnceLock<Option<ifma::Lines>>,
}

impl Lines {
    fn plain(&self, point: &G2Affine) -> Option<&[Line]> {
        let lines = self.plain.get_or_init(|| {
            let lines = G2Prepared::<Config>::from(*point).ell_coeffs;
            let mut firsts: Vec<Fq> = lines.iter().map(|(first, ..)| norm(first)).collect();
            batch_invert_serial::<FqMod>(&mut firsts);
            if lines.is_empty() || firsts.contains(&Fq::ZERO) {
                return None;
            }
            let scaled = lines.iter().zip(&firsts).map(|((first, a, b), inverse)| {
                let inverse = Fq2::new(first.c0 * inverse, -first.c1 * inverse);
                let (a, b) = (*a * inverse, *b * inverse);
                [a.c0, a.c1, b.c0, b.c1]
            });
            Some(scaled.collect())
        });
        lines.as_deref()
    }

    #[cfg(avx512_backends)]
    fn packed(&self, backend: ifma::Ifma, point: &G2Affine) -> Option<&ifma::Lines> {
        let pack = || Some(ifma::Lines::new(backend, self.plain(point)?));
        self.packed.get_or_init(pack).as_ref()
    }
}

fn norm(x: &Fq2) -> Fq {
    x.c0.square() + x.c1.square()
}

/// The easy part of the final exponentiation, to the power (p^6 - 1)(p^2 + 1). `f` is non-zero, because no line is
/// zero.
fn easy_part(f: Fq12) -> Fq12 {
    let inverse = f.inverse().unwrap_or_default();
    let mut conjugate = f;
    conjugate.conjugate_in_place();
    let f = conjugate * inverse;
    power_of_p(f, 2) * f
}

pub(crate) fn power_of_p(mut x: Fq12, power: usize) -> Fq12 {
    x.frobenius_map_in_place(power);
    x
}

/// The coefficients of an element by powers of w.
pub(crate) fn coefficients(x: &Fq12) -> [Fq2; 6] {
    [x.c0.c0, x.c1.c0, x.c0.c1, x.c1.c1, x.c0.c2, x.c1.c2]
}

/// The inverse of [`coefficients`].
pub(crate) fn from_coefficients([c0, c1, c2, c3, c4, c5]: [Fq2; 6]) -> Fq12 {
    Fq12::new(Fq6::new(c0, c2, c4), Fq6::new(c1, c3, c5))
}

/// The curve's parameter in non-adjacent form, least significant digit first.
pub(crate) const X: [i8; 64] = {
    let mut rest = Config::X[0];
    let mut digits = [0; 64];
    let mut i = 0;
    while rest > 0 {
        if rest & 1 == 1 {
            digits[i] = 2 - (rest & 3) as i8;
            rest = rest.wrapping_sub(digits[i] as u64);
        }
        rest >>= 1;
        i += 1;
    }
    digits
};
