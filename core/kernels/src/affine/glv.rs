//! Recodes scalars for the GLV endomorphism `phi`, which multiplies a point by a cube root of unity `w` at almost no
//! cost (Gallant, Lambert, Vanstone, "Faster point multiplication on elliptic curves with efficient endomorphisms",
//! CRYPTO 2001).
//!
//! A scalar is split into `a + b w` with half-length `a` and `b`. These Eisenstein integers have six units: `1`, `w`,
//! `w^2` and their negatives. Each digit is one of a few factors times a unit, so one table serves both halves.
//! Digits are in base 4 and never 0: every multiplication takes the same steps, and no point is added to itself.

use super::Group;
use crate::Fr;
use ark_ff::{BigInt, PrimeField};
use zeroize::Zeroize;

/// `a + b w`, where `w^2 = -1 - w`.
type Eisenstein = [i128; 2];

/// The number of digits below the top one. The scalar's absolute value is below `2^127.7`, so less than 1.5 remains
/// for the top digit.
pub(crate) const DIGITS: usize = 64;

/// A digit, packed as the index of its factor, the power of `w` (from bit 2), and a sign.
pub(crate) type Digit = u8;
pub(crate) const FACTOR: Digit = 3;
pub(crate) const TURNS: Digit = 3 << 2;
pub(crate) const ONCE: Digit = 1 << 2;
pub(crate) const TWICE: Digit = 2 << 2;
pub(crate) const NEGATIVE: Digit = 1 << 4;

/// The addition chain for the factors other than 1: each is twice an earlier factor plus a digit.
pub(crate) const CHAIN: [(usize, Digit); 3] = [(0, ONCE), (1, 1 | ONCE), (1, NEGATIVE)];
/// `1`, `2 + w`, `3 + 3 w` and `3 + 2 w`. Their products with units are odd numbers, two for each odd class modulo 4, whose
/// difference is 4 times an odd number.
const FACTORS: [Eisenstein; 4] = {
    let mut factors = [[1, 0]; 4];
    let mut i = 0;
    while i < 3 {
        let (from, digit) = CHAIN[i];
        let ([a, b], [c, d]) = (factors[from], value(&factors, digit));
        factors[i + 1] = [2 * a + c, 2 * b + d];
        i += 1;
    }
    factors
};

const fn value(factors: &[Eisenstein; 4], digit: Digit) -> Eisenstein {
    let [mut a, mut b] = factors[(digit & FACTOR) as usize];
    let mut turns = (digit & TURNS) / ONCE;
    while turns > 0 {
        (a, b) = (-b, a - b);
        turns -= 1;
    }
    if digit & NEGATIVE == 0 {
        [a, b]
    } else {
        [-a, -b]
    }
}

const fn is_odd([a, b]: Eisenstein) -> bool {
    (a | b) & 1 == 1
}

/// The digit of each odd class modulo 8 that leaves 4 times an odd number.
const NEXT: [Digit; 64] = {
    let mut table = [0; 64];
    let mut class = 0;
    while class < 64 {
        let mut digit = 2 * NEGATIVE;
        while digit > 0 {
            digit -= 1;
            let [a, b] = value(&FACTORS, digit);
            let (a, b) = ((class >> 3) - a, (class & 7) - b);
            if (a | b) & 3 == 0 && is_odd([a >> 2, b >> 2]) {
                table[class as usize] = digit;
            }
        }
        class += 1;
    }
    table
};

/// What is left at last is a unit, or one times the second factor. Those are of different classes modulo 4.
const LAST: [Digit; 16] = {
    let mut table = [0; 16];
    let mut digit = 2 * NEGATIVE;
    while digit > 0 {
        digit -= 1;
        if digit & FACTOR < 2 {
            let [a, b] = value(&FACTORS, digit);
            table[((a & 3) << 2 | b & 3) as usize] = digit;
        }
    }
    table
};

/// A recoded scalar, least significant digit first.
#[derive(Clone, Zeroize)]
pub struct Multiplier(pub(crate) [Digit; DIGITS + 1]);

impl Multiplier {
    /// Recodes a scalar for the endomorphism of group `C`.
    pub fn new<C: Group>(scalar: &Fr) -> Self {
        let (first, second) = C::scalar_decomposition(*scalar);
        let mut rest = [first, second].map(|(positive, half)| signed(positive, half.into_bigint()));
        if !is_odd(rest) {
            // With a number that is 0 modulo the group's order, whose norm is that order and so odd. It is mostly `a`, and is
            // taken off where `a` has its sign: neither half gets longer than `2^126.9`.
            let [zero, small, ..] =
                C::SCALAR_DECOMP_COEFFS.map(|(positive, x)| signed(positive, x));
            let sign = if (zero < 0) == (rest[0] < 0) { -1 } else { 1 };
            rest = [rest[0] + sign * zero, rest[1] + sign * small];
        }
        let mut digits = [0; DIGITS + 1];
        for digit in &mut digits[..DIGITS] {
            *digit = NEXT[((rest[0] & 7) << 3 | rest[1] & 7) as usize];
            let [a, b] = value(&FACTORS, *digit);
            rest = [(rest[0] - a) >> 2, (rest[1] - b) >> 2];
        }
        digits[DIGITS] = LAST[((rest[0] & 3) << 2 | rest[1] & 3) as usize];
        Multiplier(digits)
    }
}

fn signed(positive: bool, BigInt([low, high, ..]): BigInt<4>) -> i128 {
    let size = (u128::from(high) << 64 | u128::from(low)) as i128;
    if positive { size } else { -size }
}
