//! Constants of BN254's two prime fields, in signed 51-bit limbs.

use super::vector::{LANES, Lanes};
use crate::modulus::Prime;

/// The radix, 2^51.
pub(crate) const BASE: i64 = 1 << 51;

/// A prime field with its constants in digits between -2^50 and 2^50; as floating-point numbers,
/// which hold them exactly.
pub(crate) trait Modulus: Prime {
    /// p; the digits are below 0.55 * 2^50, but for the highest, which is below 0.76 * 2^50.
    const P: [f64; 5] = {
        let p = digits(Self::WORDS);
        let mut i = 0;
        while i < 5 {
            assert!(p[i].abs() < BASE / 2 / 100 * if i < 4 { 55 } else { 76 });
            i += 1;
        }
        floats(p)
    };
    /// The same in all lanes.
    const P_IN_LANES: Lanes = {
        let mut lanes = [[0.0; LANES]; 5];
        let mut i = 0;
        while i < 5 {
            lanes[i] = [Self::P[i]; LANES];
            i += 1;
        }
        Lanes(lanes)
    };
    /// p in digits from 0 to 2^51 - 1.
    const UNSIGNED: [u64; 5] = split(Self::WORDS);
    /// `n`, which is -1/p modulo 2^51 and lies between -2^50 and 2^50. For both fields of BN254 it
    /// is below 0.255 * 2^51, which [`super::field`] counts on.
    const NEG_INV: f64 = {
        let n = neg_inverse(Self::WORDS[0]);
        assert!(n > 0 && n < BASE / 1000 * 255);
        n as f64
    };
    /// 2^-51 modulo p: `(n p + 1) / 2^51`.
    const RAISED: [f64; 5] = floats(raised(Self::WORDS, [1, 0, 0, 0, 0]));
    /// 2^-102 modulo p, at most 0.51 p.
    const TWICE_RAISED: [f64; 5] =
        floats(raised(Self::WORDS, raised(Self::WORDS, [1, 0, 0, 0, 0])));
    /// 2^204 / p, the weight of the top limb in units of p, with a relative error of at most 2^-55.
    const PER_TOP: f64 =
        1.0 / (digits(Self::WORDS)[4] as f64 + digits(Self::WORDS)[3] as f64 / BASE as f64);
}

impl<M: Prime> Modulus for M {}

/// Half of a number below p, modulo p: the number itself or, if it is odd, its sum with p, shifted.
pub(crate) fn half<M: Prime>(mut words: [u64; 4]) -> [u64; 4] {
    if words[0] & 1 == 1 {
        let mut carry = 0;
        for (word, p) in words.iter_mut().zip(M::WORDS) {
            let sum = u128::from(*word) + u128::from(p) + carry;
            (*word, carry) = (sum as u64, sum >> 64);
        }
    }
    let [w0, w1, w2, w3] = words;
    [
        w0 >> 1 | w1 << 63,
        w1 >> 1 | w2 << 63,
        w2 >> 1 | w3 << 63,
        w3 >> 1,
    ]
}

/// Digits from 0 to 2^51 - 1.
pub(crate) const fn split(w: [u64; 4]) -> [u64; 5] {
    const MASK: u64 = (1 << 51) - 1;
    [
        w[0] & MASK,
        (w[0] >> 51 | w[1] << 13) & MASK,
        (w[1] >> 38 | w[2] << 26) & MASK,
        (w[2] >> 25 | w[3] << 39) & MASK,
        w[3] >> 12,
    ]
}

/// The lowest signed limb of `x`, between -2^50 and 2^50.
const fn last_digit(x: i128) -> i64 {
    let low = x.rem_euclid(BASE as i128) as i64;
    if low >= BASE / 2 { low - BASE } else { low }
}

/// Digits between -2^50 and 2^50.
pub(crate) const fn digits(w: [u64; 4]) -> [i64; 5] {
    let from = split(w);
    let mut out = [0; 5];
    let mut carry = 0;
    let mut i = 0;
    while i < 4 {
        let x = from[i] as i128 + carry;
        out[i] = last_digit(x);
        carry = (x - out[i] as i128) / BASE as i128;
        i += 1;
    }
    out[4] = from[4] as i64 + carry as i64;
    out
}

const fn neg_inverse(p: u64) -> i64 {
    // Newton: each step doubles the number of right bits, from 3.
    let mut inv = p;
    let mut i = 0;
    while i < 5 {
        inv = inv.wrapping_mul(2u64.wrapping_sub(p.wrapping_mul(inv)));
        i += 1;
    }
    last_digit(inv.wrapping_neg() as i128)
}

/// `(x + m p) / 2^51` for the m between -2^50 and 2^50 that makes it whole.
const fn raised(w: [u64; 4], x: [i64; 5]) -> [i64; 5] {
    let p = digits(w);
    let m = last_digit(x[0] as i128 * neg_inverse(w[0]) as i128) as i128;
    let mut out = [0; 5];
    let mut carry = (x[0] as i128 + p[0] as i128 * m) / BASE as i128;
    let mut i = 1;
    while i < 5 {
        let sum = x[i] as i128 + p[i] as i128 * m + carry;
        out[i - 1] = last_digit(sum);
        carry = (sum - out[i - 1] as i128) / BASE as i128;
        i += 1;
    }
    out[4] = carry as i64;
    out
}

const fn floats(digits: [i64; 5]) -> [f64; 5] {
    let mut out = [0.0; 5];
    let mut i = 0;
    while i < 5 {
        out[i] = digits[i] as f64;
        i += 1;
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::modulus::{FqMod, FrMod};

    fn error<M: Modulus>() -> f64 {
        // `p / 2^204` digit by digit, from the highest; the first difference is exact.
        let mut error = M::PER_TOP.mul_add(M::P[4], -1.0);
        for i in (0..4).rev() {
            error += M::PER_TOP * M::P[i] / (BASE as f64).powi(4 - i as i32);
        }
        error.abs()
    }

    #[test]
    fn what_a_highest_digit_comes_to_is_exact_enough() {
        let most = 2f64.powi(-55);
        assert!(error::<FrMod>() < most && error::<FqMod>() < most);
    }
}
