//! Small MSMs by Straus's method, eight at a time.

use super::complete::{Homogeneous, add, twice};
use super::field::Lanes;
use super::modulus::FqMod;
use super::{Simd, kernels};
use crate::msm::straus::{DIGITS, WINDOW, digits, jacobian};
use crate::{Fq, Fr, G1Affine, G1Projective};
use ark_ec::AffineRepr;
use ark_ff::AdditiveGroup;
use std::arch::x86_64::*;

/// The multiples of eight points, from zero to the largest digit.
type Multiples = [[Lanes; 3]; (1 << (WINDOW - 1)) + 1];

/// The sum of the terms of each lane.
pub(crate) fn sums(s: Simd, lanes: [&[(Fr, G1Affine)]; 8]) -> [G1Projective; 8] {
    let rounds = lanes.iter().map(|terms| terms.len()).max().unwrap_or(0);
    let rounds: Vec<_> = (0..rounds)
        .map(|round| {
            let terms = lanes.map(|terms| terms.get(round).copied().unwrap_or_default());
            (
                terms.map(|(_, point)| point),
                terms.map(|(x, _)| digits(&x)),
            )
        })
        .collect();
    // SAFETY: the `Simd` argument proves that the CPU has the kernel's target features.
    let [x, y, z] = unsafe { interleaved(s, &rounds) };
    std::array::from_fn(|l| jacobian(x[l], y[l], z[l]))
}

kernels! {
    /// Each round adds a multiple of a point to each of the eight sums.
    fn interleaved(s: Simd, rounds: &[([G1Affine; 8], [[i8; DIGITS]; 8])]) -> [[Fq; 8]; 3] {
        let tables: Vec<Multiples> = rounds.iter().map(|(points, _)| multiples(s, points)).collect();
        let mut sum = s.identities();
        for place in (0..DIGITS).rev() {
            if place + 1 < DIGITS {
                for _ in 0..WINDOW {
                    sum = twice(s, &sum);
                }
            }
            for ((_, digits), table) in rounds.iter().zip(&tables) {
                let mut row = [0; 8];
                for (to, digits) in row.iter_mut().zip(digits) {
                    *to = i64::from(digits[place]) as u64;
                }
                sum = add(s, &sum, &multiple(s, table, s.load8(&row)));
            }
        }
        [s.export::<FqMod>(sum.x), s.export::<FqMod>(sum.y), s.export::<FqMod>(sum.z)]
    }

    fn multiples(s: Simd, points: &[G1Affine; 8]) -> Multiples {
        let mut p = s.identities();
        let (mut x, mut y, mut z) = ([Fq::ZERO; 8], s.export::<FqMod>(p.y), [Fq::ZERO; 8]);
        for (l, point) in points.iter().enumerate() {
            if let Some((px, py)) = point.xy() {
                (x[l], y[l], z[l]) = (px, py, y[l]);
            }
        }
        let point = Homogeneous {
            x: s.import::<FqMod>(&x),
            y: s.import::<FqMod>(&y),
            z: s.import::<FqMod>(&z),
        };
        let mut table = [[Lanes::default(); 3]; (1 << (WINDOW - 1)) + 1];
        for (i, [x, y, z]) in table.iter_mut().enumerate() {
            if i > 0 {
                p = add(s, &p, &point);
            }
            s.store(x, p.x);
            s.store(y, p.y);
            s.store(z, p.z);
        }
        table
    }

    /// Selects the multiple for each lane's digit. Scanning the whole table is faster than a gather.
    fn multiple(s: Simd, table: &Multiples, digits: __m512i) -> Homogeneous {
        let size = _mm512_abs_epi64(digits);
        let [x, y, z] = &table[0];
        let mut p = Homogeneous { x: s.load(x), y: s.load(y), z: s.load(z) };
        for (i, [x, y, z]) in table.iter().enumerate().skip(1) {
            let this = _mm512_cmpeq_epi64_mask(size, s.set(i as u64));
            p.x = s.select(this, &p.x, &s.load(x));
            p.y = s.select(this, &p.y, &s.load(y));
            p.z = s.select(this, &p.z, &s.load(z));
        }
        let opposite = s.settle::<FqMod>(s.sub(&s.zero(), &p.y));
        let negative = _mm512_movepi64_mask(digits);
        p.y = s.select(negative, &p.y, &opposite);
        p
    }
}
