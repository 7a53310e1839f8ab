//! 256-bit addition and subtraction in baseline x86-64 assembly. The compiler breaks a carry chain at each word of a
//! constant, and turns a conditional move into a branch and a copy through memory.

use crate::words::{Constants, Words};
use std::arch::asm;

/// A carry chain over four words: `$first` on the lowest, and `$then` on the others.
macro_rules! chain {
    ($first:literal, $then:literal, $a:expr, $b:expr) => {{
        let [mut a0, mut a1, mut a2, mut a3] = $a;
        // SAFETY: callers pass `add`/`adc` or `sub`/`sbb`: baseline x86-64 instructions that access no memory.
        unsafe {
            asm!(
                concat!($first, " {a0}, {b0}"),
                concat!($then, " {a1}, {b1}"),
                concat!($then, " {a2}, {b2}"),
                concat!($then, " {a3}, {b3}"),
                a0 = inout(reg) a0, a1 = inout(reg) a1, a2 = inout(reg) a2, a3 = inout(reg) a3,
                b0 = in(reg) $b[0], b1 = in(reg) $b[1], b2 = in(reg) $b[2], b3 = in(reg) $b[3],
                options(pure, nomem, nostack)
            );
        }
        [a0, a1, a2, a3]
    }};
}

/// `a + b`, which is below 2^256.
#[inline(always)]
pub(crate) fn add(a: Words, b: Words) -> Words {
    chain!("add", "adc", a, b)
}

/// `a - b`, which is not negative.
#[inline(always)]
pub(crate) fn sub(a: Words, b: &Words) -> Words {
    chain!("sub", "sbb", a, b)
}

/// Reduces a value below `2 p` to one below `p`.
#[inline(always)]
pub(crate) fn below_twice<M: Constants>(x: Words) -> Words {
    let p: &'static Words = &M::WORDS;
    let [mut x0, mut x1, mut x2, mut x3] = x;
    // SAFETY: baseline x86-64 instructions that read only the four words of `p` and change only flags and the
    // declared registers.
    unsafe {
        asm!(
            "sub {t0}, [{p}]",
            "sbb {t1}, [{p} + 8]",
            "sbb {t2}, [{p} + 16]",
            "sbb {t3}, [{p} + 24]",
            "cmovae {x0}, {t0}",
            "cmovae {x1}, {t1}",
            "cmovae {x2}, {t2}",
            "cmovae {x3}, {t3}",
            p = in(reg) p,
            t0 = inout(reg) x0 => _, t1 = inout(reg) x1 => _, t2 = inout(reg) x2 => _, t3 = inout(reg) x3 => _,
            x0 = inout(reg) x0, x1 = inout(reg) x1, x2 = inout(reg) x2, x3 = inout(reg) x3,
            options(pure, readonly, nostack)
        );
    }
    [x0, x1, x2, x3]
}
