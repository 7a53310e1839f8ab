//! Scalars as signed digits, one window at a time.

use crate::{Fr, G1Projective, Scalars};
use ark_ff::{BigInt, BigInteger, PrimeField, Zero};
use rayon::prelude::*;

/// Scalars as sign and magnitude. A scalar `s` above r/2 is treated as `-(r - s)`, so that small negative values stay
/// small.
pub(crate) struct Magnitudes<'a> {
    scalars: Scalars<'a>,
    /// Magnitudes and signs where they are not read from the scalars themselves.
    words: Option<Words>,
    /// Whether the words are those of the Montgomery form, 2^256 times the scalars; see [`unscale`].
    pub is_scaled: bool,
    /// Bits of the largest magnitude.
    pub bits: u32,
    /// How many are not zero.
    pub present: usize,
}

/// The magnitudes in word-major order, so that a window is read from one or two vectors. The sign is the top bit of
/// the last word, which no magnitude reaches.
type Words = Vec<Vec<u64>>;

/// A scalar of one word.
trait Word: Copy + Sync {
    fn magnitude(self) -> u64;

    fn is_negative(self) -> bool {
        false
    }
}

impl Word for u64 {
    fn magnitude(self) -> u64 {
        self
    }
}

impl Word for i64 {
    fn magnitude(self) -> u64 {
        self.unsigned_abs()
    }

    fn is_negative(self) -> bool {
        self < 0
    }
}

impl Word for u16 {
    fn magnitude(self) -> u64 {
        self.into()
    }
}

/// A boolean: anything but zero is one.
impl Word for u8 {
    fn magnitude(self) -> u64 {
        (self != 0).into()
    }
}

/// Evaluates one expression for single-word scalars of any type, and another for field elements.
macro_rules! of_words {
    ($scalars:expr, $s:ident => $e:expr, $fields:ident => $f:expr) => {
        match $scalars {
            Scalars::Field($fields) => $f,
            Scalars::U64($s) => $e,
            Scalars::I64($s) => $e,
            Scalars::U16($s) => $e,
            Scalars::Bool($s) => $e,
        }
    };
}

/// Set in a digit code whose point is to be subtracted; the other bits are the bucket.
pub const NEGATIVE: u32 = 1 << 31;

const SIGN: u64 = 1 << 63;

/// Scalars that one thread converts at a time.
const CHUNK: usize = 4096;

/// The words of [`CHUNK`] scalars at a time.
fn chunks(words: &mut [Vec<u64>]) -> Vec<Vec<&mut [u64]>> {
    let mut lists: Vec<_> = words.iter_mut().map(|w| w.chunks_mut(CHUNK)).collect();
    std::iter::from_fn(|| lists.iter_mut().map(Iterator::next).collect()).collect()
}

/// Magnitudes of up to this many bits are read from the scalars directly, because the carries of
/// [`Magnitudes::recode`] still fit in the word.
const NARROW: u32 = 62;

impl<'a> Magnitudes<'a> {
    /// With `may_scale`, the caller heeds [`Magnitudes::is_scaled`].
    pub fn new(scalars: Scalars<'a>, may_scale: bool) -> Self {
        let (bits, present) = of_words!(scalars, s => extent(s), _s => (Fr::MODULUS_BIT_SIZE, 0));
        if bits > NARROW {
            return Self::with_words(scalars, may_scale);
        }
        Magnitudes {
            scalars,
            words: None,
            is_scaled: false,
            bits,
            present,
        }
    }

    fn with_words(scalars: Scalars<'a>, may_scale: bool) -> Self {
        let is_scaled =
            may_scale && matches!(scalars, Scalars::Field(elements) if are_full_size(elements));
        let (words, bits, present) = of_words!(
            scalars,
            s => collect(s, |s| {
                [s.magnitude(), if s.is_negative() { SIGN } else { 0 }]
            }),
            s => match is_scaled {
                true => collect(s, |s| sign_and_magnitude(s.0)),
                false => collect(s, |s| sign_and_magnitude(s.into_bigint())),
            }
        );
        Magnitudes {
            scalars,
            words: Some(words),
            is_scaled,
            bits,
            present,
        }
    }

    /// Number of scalars.
    pub fn len(&self) -> usize {
        let words = self.words.as_ref();
        words.map_or(self.scalars.len(), |words| words[0].len())
    }

    /// Removes the zeros, and returns the indices of the remaining scalars.
    pub fn compact(&mut self) -> Vec<u32> {
        let scalars = self.scalars;
        let words = (self.words)
            .get_or_insert_with(|| Self::with_words(scalars, false).words.unwrap_or_default());
        let present = (0..words[0].len()).filter(|i| words.iter().any(|word| word[*i] != 0));
        let places: Vec<u32> = present.map(|i| i as u32).collect();
        for word in words {
            *word = places.iter().map(|i| word[*i as usize]).collect();
        }
        places
    }

    /// Makes the digits of windows of `c` bits readable: `windows` of them, at least `bits / c`.
    ///
    /// Adds `sum_w 2^(c-1) 2^(cw)` over all windows but the last, so that a digit is a window of
    /// the sum less `2^(c-1)` and needs no carry from the windows below; the last one takes what
    /// is left, unsigned.
    pub fn recode(mut self, c: u32) -> Digits<'a> {
        let windows = self.bits.div_ceil(c).max(1);
        let mut offset = [0u64; 4];
        for w in 0..windows - 1 {
            let bit = w * c + c - 1;
            offset[(bit / 64) as usize] |= 1 << (bit % 64);
        }
        // Largest sum: |s| < 2^253 and offset < 2^253, so bit 255 stays the sign; for the narrow
        // forms the bits below the sign are more still.
        if let (Some(words), true) = (&mut self.words, windows > 1) {
            chunks(words).into_par_iter().for_each(|mut words| {
                // Word by word, so that the loop is vectorised.
                let mut carries = [0u64; CHUNK];
                for (word, offset) in words.iter_mut().zip(offset) {
                    for (x, carry) in word.iter_mut().zip(&mut carries) {
                        let sum = x.wrapping_add(offset).wrapping_add(*carry);
                        *carry = ((*x & offset) | ((*x | offset) & !sum)) >> 63;
                        *x = sum;
                    }
                }
            });
        }
        Digits {
            magnitudes: self,
            offset: offset[0],
            c,
            windows,
        }
    }
}

/// The words of the smaller of `value` and `r - value`, and [`SIGN`] for the latter. It is below 2^253, so the top bit
/// is free. A branch would be mispredicted for every other scalar.
#[inline(always)]
fn sign_and_magnitude(value: BigInt<4>) -> [u64; 4] {
    let (mut half, mut opposite) = (Fr::MODULUS_MINUS_ONE_DIV_TWO, Fr::MODULUS);
    let is_negative = half.sub_with_borrow(&value);
    opposite.sub_with_borrow(&value);
    opposite.0[3] |= SIGN;
    std::array::from_fn(|k| std::hint::select_unpredictable(is_negative, opposite.0[k], value.0[k]))
}

/// Whether there are many elements, and most non-zero ones in a sample need all windows. Leaving them in Montgomery
/// form then saves a multiplication for each, and costs no addition.
fn are_full_size(elements: &[Fr]) -> bool {
    if elements.len() < 4 * CHUNK {
        return false;
    }
    let sample = elements
        .iter()
        .step_by(elements.len() / 32)
        .filter(|element| !element.is_zero());
    let is_full = |element: &Fr| (sign_and_magnitude(element.into_bigint())[3] & !SIGN) >> 48 != 0;
    sample
        .map(|element| if is_full(element) { 1 } else { -8 })
        .sum::<i32>()
        > 0
}

/// Divides the result of an MSM over scaled magnitudes by 2^256.
pub(super) fn unscale(sum: G1Projective) -> G1Projective {
    sum * Fr::new_unchecked(BigInt::one())
}

/// Bits of the largest magnitude, and how many scalars are not zero.
fn extent<T: Word>(scalars: &[T]) -> (u32, usize) {
    let of_chunk = |scalars: &[T]| {
        let magnitudes = scalars.iter().map(|s| s.magnitude());
        magnitudes.fold((0, 0), |(all, present), v| {
            (all | v, present + usize::from(v != 0))
        })
    };
    let chunks = scalars.par_chunks(CHUNK).map(of_chunk);
    let (all, present) = chunks.reduce(|| (0, 0), |a, b| (a.0 | b.0, a.1 + b.1));
    (64 - all.leading_zeros(), present)
}

/// The words of all scalars, the bits of the largest and how many are not zero.
fn collect<T: Sync, const N: usize>(
    scalars: &[T],
    convert: impl Fn(&T) -> [u64; N] + Sync,
) -> (Words, u32, usize) {
    let mut words: Words = (0..N).map(|_| vec![0; scalars.len()]).collect();
    let (bits, present) = chunks(&mut words)
        .into_par_iter()
        .zip(scalars.par_chunks(CHUNK))
        .map(|(mut out, scalars)| {
            let (mut all, mut present) = (BigInt([0; N]), 0);
            for (i, scalar) in scalars.iter().enumerate() {
                let words = convert(scalar);
                for k in 0..N {
                    out[k][i] = words[k];
                    all.0[k] |= words[k];
                }
                present += usize::from(words.iter().fold(0, |any, word| any | word) != 0);
            }
            all.0[N - 1] &= !SIGN;
            (all.num_bits(), present)
        })
        .reduce(|| (0, 0), |a, b| (a.0.max(b.0), a.1 + b.1));
    (words, bits, present)
}

/// Signed digits of a list of scalars, see [`Magnitudes::recode`].
pub(crate) struct Digits<'a> {
    /// With the offset where they have words.
    magnitudes: Magnitudes<'a>,
    /// What is still to be added where they have none.
    offset: u64,
    /// Bits of a window.
    pub c: u32,
    /// Number of windows.
    pub windows: u32,
}

impl Digits<'_> {
    /// Number of scalars.
    pub fn len(&self) -> usize {
        self.magnitudes.len()
    }

    /// Largest bucket (largest `|d|`) that window `w` can have.
    pub fn buckets(&self, w: u32) -> usize {
        if w + 1 < self.windows {
            1 << (self.c - 1)
        } else {
            // What is left above the windows below, plus their carry.
            let top = self.magnitudes.bits.max(1) - w * self.c;
            (1 << top) - usize::from(w == 0)
        }
    }

    /// Writes digit codes at window `w` of the scalars from `from` on: the bucket `|d|`, with
    /// [`NEGATIVE`] where the point is to be subtracted.
    pub fn window(&self, w: u32, from: usize, out: &mut [u32]) {
        let range = from..from + out.len();
        let low = w * self.c;
        // What the last window holds, carry included, ends in the next word at most.
        let top = w + 1 == self.windows;
        let (mask, half) = if top {
            (!0u32, 0)
        } else {
            ((1 << self.c) - 1, 1i32 << (self.c - 1))
        };
        let code = |value: u64, sign: bool| {
            let d = (value as u32 & mask) as i32 - half;
            d.unsigned_abs() | ((u32::from(sign) << 31 ^ d as u32) & NEGATIVE)
        };
        let Some(words) = &self.magnitudes.words else {
            of_words!(
                self.magnitudes.scalars,
                s => for (out, s) in out.iter_mut().zip(&s[range]) {
                    *out = code((s.magnitude() + self.offset) >> low, s.is_negative());
                },
                _s => ()
            );
            return;
        };
        let word = |i: usize| &words[i][range.clone()];
        let last = words.len() - 1;
        let (i, shift) = ((low / 64) as usize, low % 64);
        let magnitude = |i: usize, word: u64| word & if i == last { !SIGN } else { !0 };
        let negative = |word: u64| word & SIGN != 0;
        let rows = out.iter_mut().zip(word(i)).zip(word(last));
        if i == last || (!top && shift + self.c <= 64) {
            rows.for_each(|((out, x), s)| *out = code(magnitude(i, *x) >> shift, negative(*s)));
        } else {
            for (((out, x), s), above) in rows.zip(word(i + 1)) {
                let high = magnitude(i + 1, *above) << 1 << (63 - shift);
                *out = code(x >> shift | high, negative(*s));
            }
        }
    }
}
