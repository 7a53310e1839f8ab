//! Safe wrappers around the AVX-512F intrinsics, on eight lanes.

use super::Simd;
use crate::assembly::assembly;
use std::arch::{asm, x86_64::*};

pub(crate) const LANES: usize = 8;
pub(crate) type Doubles = __m512d;
pub(crate) type Words = __m512i;
/// A bit for each lane.
pub(crate) type Mask = __mmask8;

/// Eight elements in memory: five digits of eight lanes, settled. The default is zero.
#[derive(Clone, Copy, Default)]
#[repr(C, align(64))]
pub struct Lanes(pub(crate) [[f64; LANES]; 5]);

/// Indices for two-source permutes (8 and above select the second source): the lower and the upper halves of blocks
/// of four lanes.
const TWOS: [[u64; 8]; 2] = [[0, 1, 8, 9, 4, 5, 12, 13], [2, 3, 10, 11, 6, 7, 14, 15]];
/// Pairs of lanes: the first two of both sources in turn, and the last two.
const PAIRS: [[u64; 8]; 2] = [[0, 1, 8, 9, 2, 3, 10, 11], [4, 5, 12, 13, 6, 7, 14, 15]];

assembly!(zmm_reg, "64", "avx512f");

#[allow(clippy::inline_always)] // inlining into the kernels is what compiles these for AVX-512
impl Simd {
    #[inline(always)]
    pub(crate) fn load_doubles(self, x: &[f64; LANES]) -> Doubles {
        // SAFETY: `self` proves that the CPU has AVX-512F, and `x` holds the 64 bytes that are read.
        unsafe { _mm512_loadu_pd(x.as_ptr()) }
    }

    #[inline(always)]
    pub(crate) fn store_doubles(self, x: &mut [f64; LANES], v: Doubles) {
        // SAFETY: `self` proves that the CPU has AVX-512F, and `x` holds the 64 bytes that are written.
        unsafe { _mm512_storeu_pd(x.as_mut_ptr(), v) }
    }

    #[inline(always)]
    pub(crate) fn load_words(self, x: &[u64; LANES]) -> Words {
        // SAFETY: `self` proves that the CPU has AVX-512F, and `x` holds the 64 bytes that are read.
        unsafe { _mm512_loadu_si512(x.as_ptr().cast()) }
    }

    /// Sign-extends each code to 64 bits.
    #[inline(always)]
    pub(crate) fn widen(self, codes: &[u32; LANES]) -> Words {
        // SAFETY: `self` proves that the CPU has AVX-512F, and `codes` holds the 32 bytes that are read.
        unsafe { _mm512_cvtepi32_epi64(_mm256_loadu_si256(codes.as_ptr().cast())) }
    }

    #[inline(always)]
    pub(crate) fn set(self, x: f64) -> Doubles {
        // SAFETY: `self` proves that the CPU has AVX-512F.
        unsafe { _mm512_set1_pd(x) }
    }

    #[inline(always)]
    pub(crate) fn integer(self, x: u64) -> Words {
        // SAFETY: `self` proves that the CPU has AVX-512F.
        unsafe { _mm512_set1_epi64(x as i64) }
    }

    #[inline(always)]
    pub(crate) fn plus(self, a: Doubles, b: Doubles) -> Doubles {
        // SAFETY: `self` proves that the CPU has AVX-512F.
        unsafe { _mm512_add_pd(a, b) }
    }

    #[inline(always)]
    pub(crate) fn minus(self, a: Doubles, b: Doubles) -> Doubles {
        // SAFETY: `self` proves that the CPU has AVX-512F.
        unsafe { _mm512_sub_pd(a, b) }
    }

    #[inline(always)]
    pub(crate) fn multiply(self, a: Doubles, b: Doubles) -> Doubles {
        // SAFETY: `self` proves that the CPU has AVX-512F.
        unsafe { _mm512_mul_pd(a, b) }
    }

    /// `a b + c`, rounded once.
    #[inline(always)]
    pub(crate) fn fma(self, a: Doubles, b: Doubles, c: Doubles) -> Doubles {
        // SAFETY: `self` proves that the CPU has AVX-512F.
        unsafe { _mm512_fmadd_pd(a, b, c) }
    }

    /// `c - a b`, rounded once.
    #[inline(always)]
    pub(crate) fn fnma(self, a: Doubles, b: Doubles, c: Doubles) -> Doubles {
        // SAFETY: `self` proves that the CPU has AVX-512F.
        unsafe { _mm512_fnmadd_pd(a, b, c) }
    }

    /// The nearest integers.
    #[inline(always)]
    pub(crate) fn round(self, a: Doubles) -> Doubles {
        // SAFETY: `self` proves that the CPU has AVX-512F.
        unsafe { _mm512_roundscale_pd::<{ _MM_FROUND_TO_NEAREST_INT | _MM_FROUND_NO_EXC }>(a) }
    }

    #[inline(always)]
    pub(crate) fn plus_integer(self, a: Words, b: Words) -> Words {
        // SAFETY: `self` proves that the CPU has AVX-512F.
        unsafe { _mm512_add_epi64(a, b) }
    }

    #[inline(always)]
    pub(crate) fn minus_integer(self, a: Words, b: Words) -> Words {
        // SAFETY: `self` proves that the CPU has AVX-512F.
        unsafe { _mm512_sub_epi64(a, b) }
    }

    #[inline(always)]
    pub(crate) fn and(self, a: Words, b: Words) -> Words {
        // SAFETY: `self` proves that the CPU has AVX-512F.
        unsafe { _mm512_and_si512(a, b) }
    }

    #[inline(always)]
    pub(crate) fn or(self, a: Words, b: Words) -> Words {
        // SAFETY: `self` proves that the CPU has AVX-512F.
        unsafe { _mm512_or_si512(a, b) }
    }

    #[inline(always)]
    pub(crate) fn xor(self, a: Words, b: Words) -> Words {
        // SAFETY: `self` proves that the CPU has AVX-512F.
        unsafe { _mm512_xor_si512(a, b) }
    }

    #[inline(always)]
    pub(crate) fn right<const BITS: u32>(self, a: Words) -> Words {
        // SAFETY: `self` proves that the CPU has AVX-512F.
        unsafe { _mm512_srli_epi64::<BITS>(a) }
    }

    #[inline(always)]
    pub(crate) fn left<const BITS: u32>(self, a: Words) -> Words {
        // SAFETY: `self` proves that the CPU has AVX-512F.
        unsafe { _mm512_slli_epi64::<BITS>(a) }
    }

    /// Reinterprets doubles as integers.
    #[inline(always)]
    pub(crate) fn bits(self, a: Doubles) -> Words {
        // SAFETY: `self` proves that the CPU has AVX-512F.
        unsafe { _mm512_castpd_si512(a) }
    }

    /// Reinterprets integers as doubles.
    #[inline(always)]
    pub(crate) fn doubles(self, a: Words) -> Doubles {
        // SAFETY: `self` proves that the CPU has AVX-512F.
        unsafe { _mm512_castsi512_pd(a) }
    }

    #[inline(always)]
    pub(crate) fn equal(self, a: Words, b: Words) -> Mask {
        // SAFETY: `self` proves that the CPU has AVX-512F.
        unsafe { _mm512_cmpeq_epi64_mask(a, b) }
    }

    /// The lanes whose highest bit is set.
    #[inline(always)]
    pub(crate) fn negative(self, a: Words) -> Mask {
        // SAFETY: `self` proves that the CPU has AVX-512F.
        unsafe { _mm512_cmplt_epi64_mask(a, self.integer(0)) }
    }

    /// Copies each lane's top bit to all its bits.
    #[inline(always)]
    pub(crate) fn sign(self, a: Words) -> Words {
        // SAFETY: `self` proves that the CPU has AVX-512F.
        unsafe { _mm512_srai_epi64::<63>(a) }
    }

    /// `b` in the lanes of the mask, else `a`.
    #[inline(always)]
    pub(crate) fn blend(self, mask: Mask, a: Doubles, b: Doubles) -> Doubles {
        // SAFETY: `self` proves that the CPU has AVX-512F.
        unsafe { _mm512_mask_blend_pd(mask, a, b) }
    }

    /// A bit for each lane of a mask.
    #[inline(always)]
    pub(crate) fn lanes(self, mask: Mask) -> u8 {
        mask
    }

    #[inline(always)]
    fn two(self, low: &[u64; 4], high: &[u64; 4]) -> Words {
        // SAFETY: `self` proves that the CPU has AVX-512F, and `low` and `high` each hold the 32 bytes that are read.
        unsafe {
            let low = _mm512_castsi256_si512(_mm256_loadu_si256(low.as_ptr().cast()));
            _mm512_inserti64x4::<1>(low, _mm256_loadu_si256(high.as_ptr().cast()))
        }
    }

    /// Word `i` of each element in vector `i`.
    #[inline(always)]
    pub(crate) fn columns(self, x: [[u64; 4]; LANES]) -> [Words; 4] {
        // SAFETY: `self` proves that the CPU has AVX-512F.
        unsafe {
            // In this order the shuffles below bring elements into theirs.
            let r = [
                self.two(&x[0], &x[2]),
                self.two(&x[1], &x[3]),
                self.two(&x[4], &x[6]),
                self.two(&x[5], &x[7]),
            ];
            let (e0, o0) = (
                _mm512_unpacklo_epi64(r[0], r[1]),
                _mm512_unpackhi_epi64(r[0], r[1]),
            );
            let (e1, o1) = (
                _mm512_unpacklo_epi64(r[2], r[3]),
                _mm512_unpackhi_epi64(r[2], r[3]),
            );
            [
                _mm512_shuffle_i64x2::<0b10_00_10_00>(e0, e1),
                _mm512_shuffle_i64x2::<0b10_00_10_00>(o0, o1),
                _mm512_shuffle_i64x2::<0b11_01_11_01>(e0, e1),
                _mm512_shuffle_i64x2::<0b11_01_11_01>(o0, o1),
            ]
        }
    }

    /// The elements whose words are in vectors as [`Simd::columns`] gives them.
    #[inline(always)]
    pub(crate) fn elements(self, c: [Words; 4]) -> [[u64; 4]; LANES] {
        let mut out = [[0; 4]; LANES];
        // SAFETY: `self` proves that the CPU has AVX-512F, and each unaligned store fills one 32-byte element of
        // `out`.
        unsafe {
            // Words 0 and 1, and words 2 and 3, of elements with even numbers and with odd ones.
            let (even, odd) = (
                [
                    _mm512_unpacklo_epi64(c[0], c[1]),
                    _mm512_unpacklo_epi64(c[2], c[3]),
                ],
                [
                    _mm512_unpackhi_epi64(c[0], c[1]),
                    _mm512_unpackhi_epi64(c[2], c[3]),
                ],
            );
            for (first, [low, high]) in [(0, even), (1, odd)] {
                for (half, places) in PAIRS.iter().enumerate() {
                    let two = _mm512_permutex2var_epi64(low, self.load_words(places), high);
                    let (x, y) = (4 * half + first, 4 * half + first + 2);
                    let low = _mm512_castsi512_si256(two);
                    _mm256_storeu_si256(out[x].as_mut_ptr().cast(), low);
                    let high = _mm512_extracti64x4_epi64::<1>(two);
                    _mm256_storeu_si256(out[y].as_mut_ptr().cast(), high);
                }
            }
        }
        out
    }

    /// Splits two vectors into blocks of `2 HALF` lanes. Returns the lower halves, alternating between the vectors,
    /// and likewise the upper halves. It is its own inverse.
    #[inline(always)]
    pub(crate) fn halves<const HALF: usize>(self, a: Doubles, b: Doubles) -> [Doubles; 2] {
        // SAFETY: `self` proves that the CPU has AVX-512F.
        unsafe {
            match HALF {
                1 => [_mm512_unpacklo_pd(a, b), _mm512_unpackhi_pd(a, b)],
                2 => [
                    _mm512_permutex2var_pd(a, self.load_words(&TWOS[0]), b),
                    _mm512_permutex2var_pd(a, self.load_words(&TWOS[1]), b),
                ],
                _ => [
                    _mm512_shuffle_f64x2::<0b01_00_01_00>(a, b),
                    _mm512_shuffle_f64x2::<0b11_10_11_10>(a, b),
                ],
            }
        }
    }

    /// The lanes of `x` from `first` on, each `TIMES` times.
    #[inline(always)]
    pub(crate) fn spread<const TIMES: usize>(self, x: &[f64; LANES], first: usize) -> Doubles {
        let x = self.load_doubles(x);
        let places = const {
            let mut places = [0; LANES];
            let mut l = 0;
            while l < LANES {
                places[l] = (l / TIMES) as u64;
                l += 1;
            }
            places
        };
        let places = self.plus_integer(self.load_words(&places), self.integer(first as u64));
        // SAFETY: `self` proves that the CPU has AVX-512F.
        unsafe { _mm512_permutexvar_pd(places, x) }
    }
}
