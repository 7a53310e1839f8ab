//! Safe wrappers around the AVX2 and FMA intrinsics, on four lanes.

use super::Simd;
use crate::assembly::assembly;
use std::arch::{asm, x86_64::*};

pub(crate) const LANES: usize = 4;
pub(crate) type Doubles = __m256d;
pub(crate) type Words = __m256i;
/// All bits of a lane that is chosen are set.
pub(crate) type Mask = __m256d;

/// Four elements in memory: five digits of four lanes, settled. The default is zero.
#[derive(Clone, Copy, Default)]
#[repr(C, align(32))]
pub struct Lanes(pub(crate) [[f64; LANES]; 5]);

assembly!(ymm_reg, "32", "avx2,fma");

#[allow(clippy::inline_always)] // inlining into the kernels is what compiles these for AVX2
impl Simd {
    #[inline(always)]
    pub(crate) fn load_doubles(self, x: &[f64; LANES]) -> Doubles {
        // SAFETY: `self` proves that the CPU has AVX2 and FMA, and `x` holds the 32 bytes that are read.
        unsafe { _mm256_loadu_pd(x.as_ptr()) }
    }

    #[inline(always)]
    pub(crate) fn store_doubles(self, x: &mut [f64; LANES], v: Doubles) {
        // SAFETY: `self` proves that the CPU has AVX2 and FMA, and `x` holds the 32 bytes that are written.
        unsafe { _mm256_storeu_pd(x.as_mut_ptr(), v) }
    }

    #[inline(always)]
    pub(crate) fn load_words(self, x: &[u64; LANES]) -> Words {
        // SAFETY: `self` proves that the CPU has AVX2 and FMA, and `x` holds the 32 bytes that are read.
        unsafe { _mm256_loadu_si256(x.as_ptr().cast()) }
    }

    /// Sign-extends each code to 64 bits.
    #[inline(always)]
    pub(crate) fn widen(self, codes: &[u32; LANES]) -> Words {
        // SAFETY: `self` proves that the CPU has AVX2 and FMA, and `codes` holds the 16 bytes that are read.
        unsafe { _mm256_cvtepi32_epi64(_mm_loadu_si128(codes.as_ptr().cast())) }
    }

    #[inline(always)]
    pub(crate) fn set(self, x: f64) -> Doubles {
        // SAFETY: `self` proves that the CPU has AVX2 and FMA.
        unsafe { _mm256_set1_pd(x) }
    }

    #[inline(always)]
    pub(crate) fn integer(self, x: u64) -> Words {
        // SAFETY: `self` proves that the CPU has AVX2 and FMA.
        unsafe { _mm256_set1_epi64x(x as i64) }
    }

    #[inline(always)]
    pub(crate) fn plus(self, a: Doubles, b: Doubles) -> Doubles {
        // SAFETY: `self` proves that the CPU has AVX2 and FMA.
        unsafe { _mm256_add_pd(a, b) }
    }

    #[inline(always)]
    pub(crate) fn minus(self, a: Doubles, b: Doubles) -> Doubles {
        // SAFETY: `self` proves that the CPU has AVX2 and FMA.
        unsafe { _mm256_sub_pd(a, b) }
    }

    #[inline(always)]
    pub(crate) fn multiply(self, a: Doubles, b: Doubles) -> Doubles {
        // SAFETY: `self` proves that the CPU has AVX2 and FMA.
        unsafe { _mm256_mul_pd(a, b) }
    }

    /// `a b + c`, rounded once.
    #[inline(always)]
    pub(crate) fn fma(self, a: Doubles, b: Doubles, c: Doubles) -> Doubles {
        // SAFETY: `self` proves that the CPU has AVX2 and FMA.
        unsafe { _mm256_fmadd_pd(a, b, c) }
    }

    /// `c - a b`, rounded once.
    #[inline(always)]
    pub(crate) fn fnma(self, a: Doubles, b: Doubles, c: Doubles) -> Doubles {
        // SAFETY: `self` proves that the CPU has AVX2 and FMA.
        unsafe { _mm256_fnmadd_pd(a, b, c) }
    }

    /// The nearest integers.
    #[inline(always)]
    pub(crate) fn round(self, a: Doubles) -> Doubles {
        // SAFETY: `self` proves that the CPU has AVX2 and FMA.
        unsafe { _mm256_round_pd::<{ _MM_FROUND_TO_NEAREST_INT | _MM_FROUND_NO_EXC }>(a) }
    }

    #[inline(always)]
    pub(crate) fn plus_integer(self, a: Words, b: Words) -> Words {
        // SAFETY: `self` proves that the CPU has AVX2 and FMA.
        unsafe { _mm256_add_epi64(a, b) }
    }

    #[inline(always)]
    pub(crate) fn minus_integer(self, a: Words, b: Words) -> Words {
        // SAFETY: `self` proves that the CPU has AVX2 and FMA.
        unsafe { _mm256_sub_epi64(a, b) }
    }

    #[inline(always)]
    pub(crate) fn and(self, a: Words, b: Words) -> Words {
        // SAFETY: `self` proves that the CPU has AVX2 and FMA.
        unsafe { _mm256_and_si256(a, b) }
    }

    #[inline(always)]
    pub(crate) fn or(self, a: Words, b: Words) -> Words {
        // SAFETY: `self` proves that the CPU has AVX2 and FMA.
        unsafe { _mm256_or_si256(a, b) }
    }

    #[inline(always)]
    pub(crate) fn xor(self, a: Words, b: Words) -> Words {
        // SAFETY: `self` proves that the CPU has AVX2 and FMA.
        unsafe { _mm256_xor_si256(a, b) }
    }

    #[inline(always)]
    pub(crate) fn right<const BITS: i32>(self, a: Words) -> Words {
        // SAFETY: `self` proves that the CPU has AVX2 and FMA.
        unsafe { _mm256_srli_epi64::<BITS>(a) }
    }

    #[inline(always)]
    pub(crate) fn left<const BITS: i32>(self, a: Words) -> Words {
        // SAFETY: `self` proves that the CPU has AVX2 and FMA.
        unsafe { _mm256_slli_epi64::<BITS>(a) }
    }

    /// Reinterprets doubles as integers.
    #[inline(always)]
    pub(crate) fn bits(self, a: Doubles) -> Words {
        // SAFETY: `self` proves that the CPU has AVX2 and FMA.
        unsafe { _mm256_castpd_si256(a) }
    }

    /// Reinterprets integers as doubles.
    #[inline(always)]
    pub(crate) fn doubles(self, a: Words) -> Doubles {
        // SAFETY: `self` proves that the CPU has AVX2 and FMA.
        unsafe { _mm256_castsi256_pd(a) }
    }

    #[inline(always)]
    pub(crate) fn equal(self, a: Words, b: Words) -> Mask {
        // SAFETY: `self` proves that the CPU has AVX2 and FMA.
        unsafe { _mm256_castsi256_pd(_mm256_cmpeq_epi64(a, b)) }
    }

    /// The lanes whose top bit is set. [`Simd::blend`] ignores the other bits of the mask.
    #[inline(always)]
    pub(crate) fn negative(self, a: Words) -> Mask {
        self.doubles(a)
    }

    /// Copies each lane's top bit to all its bits.
    #[inline(always)]
    pub(crate) fn sign(self, a: Words) -> Words {
        // SAFETY: `self` proves that the CPU has AVX2 and FMA.
        unsafe { _mm256_cmpgt_epi64(self.integer(0), a) }
    }

    /// `b` in the lanes of the mask, else `a`.
    #[inline(always)]
    pub(crate) fn blend(self, mask: Mask, a: Doubles, b: Doubles) -> Doubles {
        // SAFETY: `self` proves that the CPU has AVX2 and FMA.
        unsafe { _mm256_blendv_pd(a, b, mask) }
    }

    /// A bit for each lane of a mask.
    #[inline(always)]
    pub(crate) fn lanes(self, mask: Mask) -> u8 {
        // SAFETY: `self` proves that the CPU has AVX2 and FMA.
        unsafe { _mm256_movemask_pd(mask) as u8 }
    }

    /// Word `i` of each element in vector `i`.
    #[inline(always)]
    pub(crate) fn columns(self, x: [[u64; 4]; LANES]) -> [Words; 4] {
        self.transpose([
            self.load_words(&x[0]),
            self.load_words(&x[1]),
            self.load_words(&x[2]),
            self.load_words(&x[3]),
        ])
    }

    /// The elements whose words are in vectors as [`Simd::columns`] gives them.
    #[inline(always)]
    pub(crate) fn elements(self, columns: [Words; 4]) -> [[u64; 4]; LANES] {
        let mut out = [[0; 4]; LANES];
        for (x, row) in out.iter_mut().zip(self.transpose(columns)) {
            // SAFETY: `self` proves that the CPU has AVX2 and FMA, and `x` holds the 32 bytes that are written.
            unsafe { _mm256_storeu_si256(x.as_mut_ptr().cast(), row) }
        }
        out
    }

    /// Transposes a 4 x 4 matrix of words.
    #[inline(always)]
    fn transpose(self, r: [Words; 4]) -> [Words; 4] {
        // SAFETY: `self` proves that the CPU has AVX2 and FMA.
        unsafe {
            let (e0, o0) = (
                _mm256_unpacklo_epi64(r[0], r[1]),
                _mm256_unpackhi_epi64(r[0], r[1]),
            );
            let (e1, o1) = (
                _mm256_unpacklo_epi64(r[2], r[3]),
                _mm256_unpackhi_epi64(r[2], r[3]),
            );
            [
                _mm256_permute2x128_si256::<0x20>(e0, e1),
                _mm256_permute2x128_si256::<0x20>(o0, o1),
                _mm256_permute2x128_si256::<0x31>(e0, e1),
                _mm256_permute2x128_si256::<0x31>(o0, o1),
            ]
        }
    }

    /// Splits two vectors into blocks of `2 HALF` lanes. Returns the lower halves, alternating between the vectors,
    /// and likewise the upper halves. It is its own inverse.
    #[inline(always)]
    pub(crate) fn halves<const HALF: usize>(self, a: Doubles, b: Doubles) -> [Doubles; 2] {
        // SAFETY: `self` proves that the CPU has AVX2 and FMA.
        unsafe {
            match HALF {
                1 => [_mm256_unpacklo_pd(a, b), _mm256_unpackhi_pd(a, b)],
                _ => [
                    _mm256_permute2f128_pd::<0x20>(a, b),
                    _mm256_permute2f128_pd::<0x31>(a, b),
                ],
            }
        }
    }

    /// The lanes of `x` from `first` on, each `TIMES` times.
    #[inline(always)]
    pub(crate) fn spread<const TIMES: usize>(self, x: &[f64; LANES], first: usize) -> Doubles {
        match TIMES {
            1 => self.load_doubles(x),
            // SAFETY: `self` proves that the CPU has AVX2 and FMA.
            _ => unsafe { _mm256_setr_pd(x[first], x[first], x[first + 1], x[first + 1]) },
        }
    }
}
