//! Field inversion: binary GCD for one element, Montgomery's trick for a batch.

use crate::modulus::{Ark, Prime};
use crate::words::{
    Arithmetic, Constants, Words, add, below_twice, sub_borrowing, with_arithmetic,
};
use ark_ff::{Field, Fp, MontBackend, MontConfig, Zero};
use rayon::prelude::*;

/// Elements per batch: their running products stay in cache and the inversion costs little.
const BATCH: usize = 2048;

/// Replaces every element by its inverse, in parallel; zero stays zero.
pub fn batch_invert<C: MontConfig<4>>(x: &mut [Fp<MontBackend<C, 4>, 4>]) {
    x.par_chunks_mut(BATCH)
        .for_each(batch_invert_serial::<Ark<C>>);
}

/// As [`batch_invert`], on the calling thread: one inversion and three multiplications to an element.
pub(crate) fn batch_invert_serial<M: Prime>(x: &mut [M::Field]) {
    let mut products = Vec::with_capacity(x.len().min(BATCH));
    with_arithmetic!(s => for chunk in x.chunks_mut(BATCH) {
        invert_together::<M, _>(s, chunk, &mut products);
    })
}

/// Montgomery's trick with one inversion. `products` is scratch space.
fn invert_together<M: Prime, A: Arithmetic>(s: A, x: &mut [M::Field], products: &mut Vec<Words>) {
    // Products of values below 1.4 p are below that, too.
    let element = |x: Words| M::from_raw(below_twice::<M>(x));
    products.clear();
    let mut product = M::raw(&M::Field::ONE);
    for v in x.iter().filter(|v| !v.is_zero()) {
        products.push(product);
        product = s.mul::<M>(&product, &M::raw(v));
    }
    // A product of non-zero elements has an inverse.
    let mut inverse = M::raw(&invert::<M>(&element(product)).unwrap_or(M::Field::ONE));
    let backwards = x.iter_mut().rev().filter(|v| !v.is_zero());
    for (v, before) in backwards.zip(products.iter().rev()) {
        let next = s.mul::<M>(&inverse, &M::raw(v));
        *v = element(s.mul::<M>(&inverse, before));
        inverse = next;
    }
}

/// Steps that are found from approximations before they are applied.
const STEPS: u32 = 31;
/// Rounds that are enough: there are at most `2 * 254 - 1` steps.
const ROUNDS: usize = (2 * 254usize - 1).div_ceil(STEPS as usize);

/// The inverse, or `None` for zero.
///
/// Pornin, "Optimized Binary GCD for Modular Inversion" (IACR ePrint 2020/972), algorithm 2. The invariants are
/// `a = x u` and `b = x v` modulo p, starting from `a = x` and `b = p`. Each round does 31 binary GCD steps, chosen
/// from the low 31 and the high 33 bits of a and b. In the end a is 0 and b is 1, so v is the inverse. u starts as
/// R^2, because the input is in Montgomery form.
pub(crate) fn invert<M: Prime>(x: &M::Field) -> Option<M::Field> {
    if x.is_zero() {
        return None;
    }
    let (mut a, mut b) = (M::raw(x), M::WORDS);
    let (mut u, mut v) = (<M as Constants>::R2, [0; 4]);
    for _ in 0..ROUNDS {
        if a == [0; 4] {
            break;
        }
        let (f, g) = factors(&a, &b);
        let (f, next_a) = magnitude(f, combine(&a, &b, f));
        let (g, next_b) = magnitude(g, combine(&a, &b, g));
        (a, b) = (next_a, next_b);
        (u, v) = (
            combine_modulo::<M>(&u, &v, f),
            combine_modulo::<M>(&u, &v, g),
        );
    }
    Some(M::from_raw(v))
}

/// The coefficients of `a` and `b` in 2^31 times their next values. The absolute values in each pair sum to at most
/// 2^31.
fn factors(a: &Words, b: &Words) -> ([i64; 2], [i64; 2]) {
    // Of the longer one the highest 33 bits, from the bit `high - 33` on.
    let tops = std::array::from_fn(|i| a[i] | b[i]);
    let high = bits(&tops).max(64);
    let near = |x: &Words| (top(x, high - 33) << STEPS) | (x[0] & ((1 << STEPS) - 1));
    let (mut a, mut b) = (near(a), near(b));
    let (mut f, mut g) = ([1i64, 0], [0, 1i64]);
    for _ in 0..STEPS {
        let odd = (a & 1).wrapping_neg();
        // Whether `a` is odd and below `b`: then they change places.
        let swap = odd & u64::from(a < b).wrapping_neg();
        let t = (a ^ b) & swap;
        (a, b) = (a ^ t, b ^ t);
        for i in 0..2 {
            let t = (f[i] ^ g[i]) & swap as i64;
            (f[i], g[i]) = (f[i] ^ t, g[i] ^ t);
            f[i] -= g[i] & odd as i64;
            g[i] <<= 1;
        }
        a = a.wrapping_sub(b & odd) >> 1;
    }
    (f, g)
}

fn bits(x: &Words) -> u32 {
    let i = (0..4).rev().find(|i| x[*i] != 0).unwrap_or(0);
    64 * i as u32 + 64 - x[i].leading_zeros()
}

/// The bits from `low` on, of which there are at most 33.
fn top(x: &Words, low: u32) -> u64 {
    let (i, shift) = ((low / 64) as usize, low % 64);
    let above = x.get(i + 1).copied().unwrap_or(0);
    ((u128::from(above) << 64 | u128::from(x[i])) >> shift) as u64
}

/// `a f + b g`: five words, the highest one signed. The values are below 2^256 and the factors, by
/// absolute value, add up to at most 2^31.
fn combine(a: &Words, b: &Words, [f, g]: [i64; 2]) -> [u64; 5] {
    let mut out = [0; 5];
    let mut carry = 0i128;
    for i in 0..4 {
        // Below 2^64 2^31 2 in absolute value.
        carry += i128::from(a[i]) * i128::from(f) + i128::from(b[i]) * i128::from(g);
        out[i] = carry as u64;
        carry >>= 64;
    }
    out[4] = carry as u64;
    out
}

/// Divides a number below 2^287 by 2^31, rounding down.
fn shift(x: [u64; 5]) -> Words {
    std::array::from_fn(|i| x[i] >> STEPS | x[i + 1] << (64 - STEPS))
}

/// The absolute value divided by 2^31, and the factors with the matching sign.
fn magnitude(factors: [i64; 2], x: [u64; 5]) -> ([i64; 2], Words) {
    let negative = x[4] >> 63;
    let mask = negative.wrapping_neg();
    let mut carry = negative;
    let x = x.map(|word| {
        let (word, over) = (word ^ mask).overflowing_add(carry);
        carry = u64::from(over);
        word
    });
    (factors.map(|f| (f ^ mask as i64) - mask as i64), shift(x))
}

/// `(u f + v g) / 2^31` modulo p, below p as u and v are.
fn combine_modulo<M: Prime>(u: &Words, v: &Words, factors: [i64; 2]) -> Words {
    let x = combine(u, v, factors);
    // A multiple of p below 2^31 p that makes it a multiple of 2^31: from -2^31 p to 2^32 p.
    let k = x[0].wrapping_mul(M::NEG_INV) & ((1 << STEPS) - 1);
    let mut sum = [0; 5];
    let mut carry = 0u128;
    for i in 0..4 {
        carry += u128::from(x[i]) + u128::from(k) * u128::from(M::WORDS[i]);
        sum[i] = carry as u64;
        carry >>= 64;
    }
    sum[4] = x[4].wrapping_add(carry as u64);
    // From -p to 2 p, of which the highest bit is a sign.
    let x = shift(sum);
    let x = match x[3] >> 63 {
        0 => x,
        _ => add(x, M::WORDS),
    };
    match sub_borrowing(x, &M::WORDS) {
        (_, true) => x,
        (less, false) => less,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::modulus::{FqMod, FrMod};
    use crate::words::canonical;
    use ark_ff::{PrimeField, UniformRand};
    use ark_std::rand::{SeedableRng, rngs::StdRng};

    fn check<M: Prime>() {
        let rng = &mut StdRng::seed_from_u64(1);
        let two = M::Field::from(2u64);
        let mut list: Vec<_> = (0..2000).map(|_| M::Field::rand(rng)).collect();
        list.extend((0..100).map(M::Field::from));
        // Words of which few bits are set: as elements and as they are kept.
        for i in 0..256 {
            let power = two.pow([i]);
            let kept = M::from_raw(canonical::<M>(std::array::from_fn(|w| {
                u64::from(i / 64 == w as u64) << (i % 64)
            })));
            list.extend([power, power - M::Field::ONE, kept, kept - M::Field::ONE]);
        }
        list.push(M::Field::from(M::Field::MODULUS_MINUS_ONE_DIV_TWO));
        let negatives: Vec<_> = list.iter().map(|x| -*x).collect();
        for x in list.iter().chain(&negatives) {
            assert_eq!(invert::<M>(x), x.inverse());
        }
    }

    #[test]
    fn inverses_are_those_of_arkworks() {
        check::<FqMod>();
        check::<FrMod>();
    }
}
