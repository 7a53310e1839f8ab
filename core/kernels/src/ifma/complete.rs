//! Point additions and doublings without special cases, eight at a time. The additions use the formulas for a = 0, b
//! = 3 of Renes, Costello and Batina, "Complete addition formulas for prime order elliptic curves" (algorithms 7 and
//! 8).

use super::curve::Packed;
use super::field::{E, each};
use super::modulus::FqMod;
use super::{Simd, kernels};
use crate::msm::Adder;
use crate::{Fq, G1Projective};
use ark_ff::Field;
use std::arch::x86_64::*;

/// Homogeneous coordinates of eight points, settled.
#[derive(Clone, Copy)]
pub(super) struct Homogeneous {
    pub x: E,
    pub y: E,
    pub z: E,
}

#[allow(clippy::inline_always)] // as for the field
impl Simd {
    /// `9 a`, normal.
    #[inline(always)]
    fn nine(self, a: &E) -> E {
        // SAFETY: `self` proves that the CPU has AVX-512 and IFMA.
        self.carry(each!(|I| unsafe {
            self.plus(a[I], _mm512_slli_epi64::<3>(a[I]))
        }))
    }

    /// `2^BITS a`, settled; of a settled element and at most six bits.
    #[inline(always)]
    fn shifted<const BITS: u32>(self, a: &E) -> E {
        // SAFETY: `self` proves that the CPU has AVX-512 and IFMA.
        let shifted = each!(|I| unsafe { _mm512_slli_epi64::<BITS>(a[I]) });
        self.settle_wide::<FqMod>(self.carry(shifted))
    }

    /// The last steps of the complete addition: of the products `t0 = X1 X2`, `t1 = Y1 Y2`,
    /// `t2 = Z1 Z2`, `t3 = X1 Y2 + X2 Y1`, `t4 = Y1 Z2 + Y2 Z1`, `t5 = X1 Z2 + X2 Z1`, all settled.
    ///
    /// With u = t1 - 9 t2 and v = t1 + 9 t2 below 11.1 p, w = 9 t5 below 10 p and t = 3 t0 below
    /// 3.3 p: the largest sum of products is u v + w t < 157 p^2, whose reduction is below 2.9 p.
    #[inline(always)]
    fn complete(self, [t0, t1, t2, t3, t4, t5]: [E; 6]) -> Homogeneous {
        let nine = self.nine(&t2);
        let u = self.carry(self.sub_from::<FqMod>(&t1, &nine, 10));
        let v = self.carry(self.add(&t1, &nine));
        let w = self.nine(&t5);
        let minus_w = self.carry(self.sub_from::<FqMod>(&self.zero(), &w, 10));
        let t = self.carry(self.add(&t0, &self.add(&t0, &t0)));
        Homogeneous {
            x: self.sum_of_products(&t3, &u, &t4, &minus_w),
            y: self.sum_of_products(&u, &v, &w, &t),
            z: self.sum_of_products(&v, &t4, &t, &t3),
        }
    }

    /// The identity in all eight lanes.
    #[inline(always)]
    pub(super) fn identities(self) -> Homogeneous {
        Homogeneous {
            x: self.zero(),
            y: self.broadcast(self.splat::<FqMod>(Fq::ONE)),
            z: self.zero(),
        }
    }

    /// `a b + c d` settled, if that is below 240 p^2.
    #[inline(always)]
    fn sum_of_products(self, a: &E, b: &E, c: &E, d: &E) -> E {
        let wide = self.mul_wide([self.set(0); 10], a, b);
        let wide = self.mul_wide(wide, c, d);
        self.settle::<FqMod>(self.reduce_product::<FqMod>(wide))
    }

    /// `a b' + a' b` from `(a + b)(a' + b') - a a' - b b'`, settled; operands settled.
    #[inline(always)]
    fn cross(self, a: &E, b: &E, a2: &E, b2: &E, aa: &E, bb: &E) -> E {
        let left = self.carry(self.add(a, b));
        let right = self.carry(self.add(a2, b2));
        let product = self.mul::<FqMod>(&left, &right);
        self.settle::<FqMod>(self.sub(&self.sub(&product, aa), bb))
    }
}

kernels! {
    /// For eight runs of points, each given by start and length: the sum of the points, and their sum weighted by
    /// position, counted from one.
    ///
    /// From the last point down: `running += point; total += running`.
    pub(super) fn weigh(s: Simd, points: &[Packed], runs: &[(usize, usize); 8]) -> [[[Fq; 8]; 3]; 2] {
        let (mut running, mut total) = (s.identities(), s.identities());
        let longest = runs.iter().map(|run| run.1).max().unwrap_or(0);
        for k in (0..longest).rev() {
            let mut p = [&Simd::IDENTITY; 8];
            for (p, (start, len)) in p.iter_mut().zip(runs) {
                if k < *len {
                    *p = &points[start + k];
                }
            }
            let (x2, y2) = (s.coordinate::<0>(&p), s.coordinate::<1>(&p));
            let absent = s.all_zero(&y2);
            let Homogeneous { x, y, z } = running;
            let t0 = s.mul::<FqMod>(&x, &x2);
            let t1 = s.mul::<FqMod>(&y, &y2);
            let t3 = s.cross(&x, &y, &x2, &y2, &t0, &t1);
            let t4 = s.settle::<FqMod>(s.add(&s.mul::<FqMod>(&y2, &z), &y));
            let t5 = s.settle::<FqMod>(s.add(&s.mul::<FqMod>(&x2, &z), &x));
            let sum = s.complete([t0, t1, z, t3, t4, t5]);
            running = Homogeneous {
                x: s.select(absent, &sum.x, &x),
                y: s.select(absent, &sum.y, &y),
                z: s.select(absent, &sum.z, &z),
            };
            total = add(s, &total, &running);
        }
        let out = |p: Homogeneous| [
            s.export::<FqMod>(p.x),
            s.export::<FqMod>(p.y),
            s.export::<FqMod>(p.z),
        ];
        [out(running), out(total)]
    }
}

kernels! {
    /// `p + q`.
    pub(super) fn add(s: Simd, p: &Homogeneous, q: &Homogeneous) -> Homogeneous {
        let t0 = s.mul::<FqMod>(&p.x, &q.x);
        let t1 = s.mul::<FqMod>(&p.y, &q.y);
        let t2 = s.mul::<FqMod>(&p.z, &q.z);
        s.complete([
            t0,
            t1,
            t2,
            s.cross(&p.x, &p.y, &q.x, &q.y, &t0, &t1),
            s.cross(&p.y, &p.z, &q.y, &q.z, &t1, &t2),
            s.cross(&p.x, &p.z, &q.x, &q.z, &t0, &t2),
        ])
    }

    /// `2 p`, by algorithm 9 of the same paper.
    ///
    /// With w = 9 Z^2 and v = Y^2 + w below 11.1 p, 8 Y^2 below 9 p and the others settled: the largest product is
    /// w 8 Y^2 < 90 p^2, whose reduction is below 2.1 p, and u v adds less than 1.2 p.
    pub(super) fn twice(s: Simd, p: &Homogeneous) -> Homogeneous {
        let yy = s.square::<FqMod>(&p.y);
        let yz = s.mul::<FqMod>(&p.y, &p.z);
        let xy = s.mul::<FqMod>(&p.x, &p.y);
        let w = s.nine(&s.square::<FqMod>(&p.z));
        let eight = s.carry(each!(|I| _mm512_slli_epi64::<3>(yy[I])));
        // u = Y^2 - 27 Z^2
        let triple = s.add(&w, &s.add(&w, &w));
        let u = s.settle_wide::<FqMod>(s.carry(s.sub_from::<FqMod>(&yy, &triple, 31)));
        let v = s.carry(s.add(&yy, &w));
        let x = s.mul::<FqMod>(&u, &xy);
        let y = s.add(&s.mul::<FqMod>(&w, &eight), &s.mul::<FqMod>(&u, &v));
        Homogeneous {
            x: s.settle::<FqMod>(s.add(&x, &x)),
            y: s.settle::<FqMod>(y),
            z: s.settle::<FqMod>(s.mul::<FqMod>(&yz, &eight)),
        }
    }
}

kernels! {
    /// Doubles eight points in Jacobian coordinates this many times: "dbl-2009-l" of the Explicit-Formulas Database,
    /// which leaves z = 0, the identity, as it is.
    ///
    /// Products of settled elements are below 1.02 p, so that what is settled lies within 3 p of zero.
    pub(super) fn double(s: Simd, points: &mut [G1Projective; 8], times: u32) {
        let mut x = s.import::<FqMod>(&points.map(|p| p.x));
        let mut y = s.import::<FqMod>(&points.map(|p| p.y));
        let mut z = s.import::<FqMod>(&points.map(|p| p.z));
        for _ in 0..times {
            let (a, b) = (s.square::<FqMod>(&x), s.square::<FqMod>(&y));
            let c = s.square::<FqMod>(&b);
            let (xb, yz) = (s.mul::<FqMod>(&x, &b), s.mul::<FqMod>(&y, &z));
            // D = 4 X B and E = 3 A.
            let d = s.shifted::<2>(&xb);
            let e = s.carry(s.add(&a, &s.add(&a, &a)));
            x = s.settle::<FqMod>(s.sub(&s.square::<FqMod>(&e), &s.add(&d, &d)));
            let rise = s.mul::<FqMod>(&e, &s.carry(s.sub_from::<FqMod>(&d, &x, 2)));
            y = s.settle::<FqMod>(s.sub(&rise, &s.shifted::<3>(&c)));
            z = s.settle::<FqMod>(s.add(&yz, &yz));
        }
        let (x, y, z) = (s.export::<FqMod>(x), s.export::<FqMod>(y), s.export::<FqMod>(z));
        for (l, point) in points.iter_mut().enumerate() {
            *point = G1Projective::new_unchecked(x[l], y[l], z[l]);
        }
    }
}
