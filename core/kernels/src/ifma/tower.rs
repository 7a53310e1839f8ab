//! The pairing's target field Fq12 = Fq2(w) with w^6 = 9 + i, with one element spread over sixteen lanes.
//!
//! Lane `2 k` holds the real part of the coefficient of w^k, and lane `2 k + 1` the imaginary part. The last four
//! lanes are unused, but hold settled values. A product `a b` is a sum of twelve terms: each part of each coefficient
//! of `a`, times `w^k b` or `i w^k b`. Those multiples of `b` overlap in memory, and only the sum is reduced.

use super::field::{E, Lanes, each};
use super::modulus::FqMod;
use super::{Simd, kernels};
use crate::Fq;
use ark_bn254::{Fq2, Fq6, Fq12};
use ark_ff::AdditiveGroup;
use std::arch::x86_64::*;

/// An element, settled.
pub(super) type Fq12Lanes = [E; 2];

/// Where the coefficient of w^0 lies in [`Shifts`].
const FIRST: usize = 12;

/// The coefficients of (9 + i) b from w^1 on, followed by those of b, so that w^k b starts at `FIRST - 2 k`. Stored
/// limb by limb, once for b and once for i b.
pub(super) struct Shifts([[[u64; 28]; 5]; 2]);

/// Sums of products, not reduced.
type Wide = [[__m512i; 10]; 2];

#[allow(clippy::inline_always)] // as for the field
impl Simd {
    /// `i x` of elements of Fq2, settled; of a settled one.
    #[inline(always)]
    fn times_i(self, x: &E) -> E {
        // SAFETY: `self` proves that the CPU has AVX-512 and IFMA.
        let swapped = each!(|I| unsafe { _mm512_permutex_epi64::<0b10_11_00_01>(x[I]) });
        let negative = self.sub(&self.zero(), &swapped);
        self.settle::<FqMod>(self.select(0b0101_0101, &swapped, &negative))
    }

    #[inline(always)]
    pub(super) fn shifts(self, b: &Fq12Lanes) -> Shifts {
        let mut shifts = Shifts([[[0; 28]; 5]; 2]);
        let times_i = [self.times_i(&b[0]), self.times_i(&b[1])];
        // (9 + i) b is below 11 p.
        for half in 0..2 {
            let nine =
                // SAFETY: `self` proves that the CPU has AVX-512 and IFMA.
                each!(|I| unsafe { self.plus(b[half][I], _mm512_slli_epi64::<3>(b[half][I])) });
            let wrapped = self.settle_wide::<FqMod>(self.carry(self.add(&nine, &times_i[half])));
            self.place(&mut shifts.0[0], 8 * half, &wrapped);
            self.place(&mut shifts.0[1], 8 * half, &self.times_i(&wrapped));
        }
        for half in 0..2 {
            self.place(&mut shifts.0[0], FIRST + 8 * half, &b[half]);
            self.place(&mut shifts.0[1], FIRST + 8 * half, &times_i[half]);
        }
        shifts
    }

    #[inline(always)]
    fn place(self, rows: &mut [[u64; 28]; 5], at: usize, x: &E) {
        for (row, limb) in rows.iter_mut().zip(x) {
            if let Some(to) = row[at..].first_chunk_mut() {
                self.store8(to, *limb);
            }
        }
    }

    /// `wide + x w^K b`, for the x in Fq2 whose parts are in lanes `lane` and `lane + 1`.
    #[inline(always)]
    pub(super) fn add_shifted<const K: usize>(
        self,
        wide: &mut Wide,
        x: &Lanes,
        lane: usize,
        b: &Shifts,
    ) {
        for (part, rows) in b.0.iter().enumerate() {
            let x: E = each!(|I| self.set(x.0[I][(lane + part) % 8]));
            for (half, wide) in wide.iter_mut().enumerate() {
                let b = each!(|I| {
                    let row: &[u64; 16] = rows[I][const { FIRST - 2 * K }..]
                        .first_chunk()
                        .unwrap_or(&[0; 16]);
                    self.load8(&row.as_chunks().0[half])
                });
                *wide = self.mul_wide(*wide, &b, &x);
            }
        }
    }

    /// The reduction of a sum of at most twelve products of settled elements, plus `b`; settled.
    ///
    /// Each product is below 1.3 p^2, so that the sum of all is reduced to 1.2 p.
    #[inline(always)]
    pub(super) fn reduced(self, wide: &Wide, b: &Fq12Lanes) -> Fq12Lanes {
        let low = self.reduce_product::<FqMod>(wide[0]);
        let high = self.reduce_product::<FqMod>(wide[1]);
        [
            self.settle::<FqMod>(self.add(&low, &b[0])),
            self.settle::<FqMod>(self.add(&high, &b[1])),
        ]
    }

    /// The element to the power p^6: the inverse of one whose order divides p^6 + 1.
    #[inline(always)]
    pub(super) fn conjugate(self, [low, high]: &Fq12Lanes) -> Fq12Lanes {
        [self.alternating(low), self.alternating(high)]
    }

    /// Negates the coefficients of odd powers of w.
    #[inline(always)]
    fn alternating(self, x: &E) -> E {
        let negative = self.sub(&self.zero(), x);
        self.settle::<FqMod>(self.select(0b1100_1100, x, &negative))
    }

    #[inline(always)]
    pub(super) fn import_fq12(self, x: &Fq12) -> Fq12Lanes {
        let parts = [x.c0.c0, x.c1.c0, x.c0.c1, x.c1.c1, x.c0.c2, x.c1.c2];
        let lanes: [Fq; 16] = std::array::from_fn(|l| match parts.get(l / 2) {
            Some(part) if l % 2 == 0 => part.c0,
            Some(part) => part.c1,
            None => Fq::ZERO,
        });
        let (halves, _) = lanes.as_chunks();
        [
            self.import::<FqMod>(&halves[0]),
            self.import::<FqMod>(&halves[1]),
        ]
    }

    #[inline(always)]
    pub(super) fn export_fq12(self, x: &Fq12Lanes) -> Fq12 {
        let lanes = [self.export::<FqMod>(x[0]), self.export::<FqMod>(x[1])];
        let part = |k: usize| Fq2::new(lanes[k / 4][2 * k % 8], lanes[k / 4][2 * k % 8 + 1]);
        Fq12::new(
            Fq6::new(part(0), part(2), part(4)),
            Fq6::new(part(1), part(3), part(5)),
        )
    }
}

kernels! {
    pub(super) fn times(s: Simd, a: &Fq12Lanes, b: &Fq12Lanes) -> Fq12Lanes {
        let b = s.shifts(b);
        let mut x = [Lanes::default(); 2];
        s.store(&mut x[0], a[0]);
        s.store(&mut x[1], a[1]);
        let mut wide = [[s.set(0); 10]; 2];
        s.add_shifted::<0>(&mut wide, &x[0], 0, &b);
        s.add_shifted::<1>(&mut wide, &x[0], 2, &b);
        s.add_shifted::<2>(&mut wide, &x[0], 4, &b);
        s.add_shifted::<3>(&mut wide, &x[0], 6, &b);
        s.add_shifted::<4>(&mut wide, &x[1], 0, &b);
        s.add_shifted::<5>(&mut wide, &x[1], 2, &b);
        s.reduced(&wide, &[s.zero(); 2])
    }
}
