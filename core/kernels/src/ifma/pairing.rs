//! Multi-pairings: the Miller loop and the final exponentiation.

use super::backend::Ifma;
use super::field::Lanes;
use super::modulus::FqMod;
use super::tower::{Fq12Lanes, times};
use super::{Simd, kernels};
use crate::Fq;
use crate::pairing::simd::{Line, X, power_of_p};
use ark_bn254::{Config, Fq12};
use ark_ec::bn::BnConfig;
use ark_ff::{AdditiveGroup, Field};

/// Lines per pack.
const LINES: usize = 2;

/// The lines of the loop for a point of G2, two per pack.
pub(crate) struct Lines(Vec<Lanes>);

impl Lines {
    pub fn new(backend: Ifma, lines: &[Line]) -> Self {
        let packs = lines.chunks(LINES).map(|lines| {
            let mut eight = [Fq::ZERO; 8];
            eight[..4 * lines.len()].copy_from_slice(lines.as_flattened());
            // SAFETY: the `Simd` argument proves that the CPU has the kernel's target features.
            unsafe { pack(backend.simd(), &eight) }
        });
        Lines(packs.collect())
    }
}

/// The multi-Miller loop. Each pair holds the lines of a G2 point, and x/y and 1/y of a G1 point.
pub(crate) fn miller(backend: Ifma, pairs: &[(&Lines, (Fq, Fq))]) -> Fq12 {
    let (lines, scales): (Vec<_>, Vec<_>) =
        pairs.iter().map(|(lines, by)| (&lines.0[..], *by)).unzip();
    // SAFETY: the `Simd` argument proves that the CPU has the kernel's target features.
    unsafe { loops(backend.simd(), &lines, &scales) }
}

/// The hard part of the final exponentiation.
pub(crate) fn hard_part(backend: Ifma, f: &Fq12) -> Fq12 {
    // SAFETY: the `Simd` argument proves that the CPU has the kernel's target features.
    unsafe { final_exponentiation(backend.simd(), f) }
}

kernels! {
    fn pack(s: Simd, x: &[Fq; 8]) -> Lanes {
        let mut out = Lanes::default();
        s.store(&mut out, s.import::<FqMod>(x));
        out
    }

    fn loops(s: Simd, lines: &[&[Lanes]], scales: &[(Fq, Fq)]) -> Fq12 {
        let mut at_points: Vec<Vec<Lanes>> = lines.iter().map(|lines| lines.to_vec()).collect();
        for (lines, (a, b)) in at_points.iter_mut().zip(scales) {
            let scale = s.import::<FqMod>(&[*a, *a, *b, *b, *a, *a, *b, *b]);
            for pack in lines {
                let line = s.mul::<FqMod>(&s.load(pack), &scale);
                s.store(pack, line);
            }
        }
        let mut f = s.import_fq12(&Fq12::ONE);
        let mut next = 0;
        let digits = Config::ATE_LOOP_COUNT;
        for digit in digits[..digits.len() - 1].iter().rev() {
            if next > 0 {
                f = times(s, &f, &f);
            }
            for _ in 0..=digit.abs() {
                f = by_lines(s, f, &at_points, next);
                next += 1;
            }
        }
        for _ in 0..2 {
            f = by_lines(s, f, &at_points, next);
            next += 1;
        }
        s.export_fq12(&f)
    }

    /// Multiplies `f` by the line at this index of each pair.
    fn by_lines(s: Simd, mut f: Fq12Lanes, lines: &[Vec<Lanes>], number: usize) -> Fq12Lanes {
        let lane = number % LINES * 4;
        for lines in lines {
            let line = &lines[number / LINES];
            let shifts = s.shifts(&f);
            let mut wide = [[s.set(0); 10]; 2];
            s.add_shifted::<1>(&mut wide, line, lane, &shifts);
            s.add_shifted::<3>(&mut wide, line, lane + 2, &shifts);
            f = s.reduced(&wide, &f);
        }
        f
    }

    /// `f` to the power -x, of the curve's parameter x; `f` as for [`hard_part`].
    fn power(s: Simd, f: &Fq12Lanes) -> Fq12Lanes {
        let inverse = s.conjugate(f);
        let mut y = *f;
        for digit in X.iter().rev().skip_while(|digit| **digit == 0).skip(1) {
            y = times(s, &y, &y);
            match digit {
                1 => y = times(s, &y, f),
                -1 => y = times(s, &y, &inverse),
                _ => {}
            }
        }
        s.conjugate(&y)
    }

    /// `f` to the power `2 x (6 x^2 + 3 x + 1) (p^4 - p^2 + 1) / r`, of an `f` whose order divides p^4 - p^2 + 1:
    /// Fuentes-Castaneda, Knapp and Rodriguez-Henriquez, "Faster hashing to G2", section 4, in the steps of arkworks.
    fn final_exponentiation(s: Simd, f: &Fq12) -> Fq12 {
        let f = s.import_fq12(f);
        let frobenius = |x: &Fq12Lanes, power| s.import_fq12(&power_of_p(s.export_fq12(x), power));
        let y0 = power(s, &f);
        let y1 = times(s, &y0, &y0);
        let y2 = times(s, &y1, &y1);
        let y3 = times(s, &y2, &y1);
        let y4 = power(s, &y3);
        let y5 = times(s, &y4, &y4);
        let y6 = s.conjugate(&power(s, &y5));
        let y7 = times(s, &y6, &y4);
        let y8 = times(s, &y7, &s.conjugate(&y3));
        let y9 = times(s, &y8, &y1);
        let y10 = times(s, &y8, &y4);
        let y11 = times(s, &y10, &f);
        let y13 = times(s, &frobenius(&y9, 1), &y11);
        let y14 = times(s, &frobenius(&y8, 2), &y13);
        let y15 = times(s, &s.conjugate(&f), &y9);
        s.export_fq12(&times(s, &frobenius(&y15, 3), &y14))
    }
}
