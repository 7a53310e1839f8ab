//! Montgomery multiplication in AArch64 assembly.
//!
//! The compiler adds the two halves of each 64-bit product separately. Here each row of products has one carry chain
//! for the low halves and one for the high halves, which saves a quarter of the instructions.

use crate::words::{Arithmetic, Constants, Factor, Products, Words, add, add_carry, near};
use std::arch::asm;

#[derive(Clone, Copy)]
pub(crate) struct Aarch64;

impl Aarch64 {
    pub fn detect() -> Option<Self> {
        Some(Aarch64)
    }
}

/// `a - b`, which is not negative.
#[inline(always)]
pub(crate) fn sub(a: Words, b: &Words) -> Words {
    let [mut a0, mut a1, mut a2, mut a3] = a;
    // SAFETY: baseline AArch64 instructions that access no memory and change only flags and the declared registers.
    unsafe {
        asm!(
            "subs {a0}, {a0}, {b0}",
            "sbcs {a1}, {a1}, {b1}",
            "sbcs {a2}, {a2}, {b2}",
            "sbc {a3}, {a3}, {b3}",
            b0 = in(reg) b[0], b1 = in(reg) b[1], b2 = in(reg) b[2], b3 = in(reg) b[3],
            a0 = inout(reg) a0, a1 = inout(reg) a1, a2 = inout(reg) a2, a3 = inout(reg) a3,
            options(pure, nomem, nostack)
        );
    }
    [a0, a1, a2, a3]
}

/// Reduces a value below `2 p` to one below `p`.
#[inline(always)]
pub(crate) fn below_twice<M: Constants>(x: Words) -> Words {
    let [mut x0, mut x1, mut x2, mut x3] = x;
    let p = M::WORDS;
    // SAFETY: baseline AArch64 instructions that access no memory and change only flags and the declared registers.
    unsafe {
        asm!(
            "subs {t0}, {x0}, {p0}",
            "sbcs {t1}, {x1}, {p1}",
            "sbcs {t2}, {x2}, {p2}",
            "sbcs {t3}, {x3}, {p3}",
            "csel {x0}, {t0}, {x0}, hs",
            "csel {x1}, {t1}, {x1}, hs",
            "csel {x2}, {t2}, {x2}, hs",
            "csel {x3}, {t3}, {x3}, hs",
            p0 = in(reg) p[0], p1 = in(reg) p[1], p2 = in(reg) p[2], p3 = in(reg) p[3],
            x0 = inout(reg) x0, x1 = inout(reg) x1, x2 = inout(reg) x2, x3 = inout(reg) x3,
            t0 = out(reg) _, t1 = out(reg) _, t2 = out(reg) _, t3 = out(reg) _,
            options(pure, nomem, nostack)
        );
    }
    [x0, x1, x2, x3]
}

/// `a b`
#[inline(always)]
fn multiple(a: &Words, b: u64) -> [u64; 5] {
    let (t0, t1, t2, t3, t4);
    // SAFETY: baseline AArch64 instructions that access no memory and change only flags and the declared registers.
    unsafe {
        asm!(
            "mul {t0}, {a0}, {b}",
            "umulh {l}, {a0}, {b}",
            "mul {t1}, {a1}, {b}",
            "umulh {h}, {a1}, {b}",
            "mul {t2}, {a2}, {b}",
            "adds {t1}, {t1}, {l}",
            "umulh {l}, {a2}, {b}",
            "mul {t3}, {a3}, {b}",
            "adcs {t2}, {t2}, {h}",
            "umulh {t4}, {a3}, {b}",
            "adcs {t3}, {t3}, {l}",
            "adc {t4}, {t4}, xzr",
            a0 = in(reg) a[0], a1 = in(reg) a[1], a2 = in(reg) a[2], a3 = in(reg) a[3], b = in(reg) b,
            t0 = out(reg) t0, t1 = out(reg) t1, t2 = out(reg) t2, t3 = out(reg) t3, t4 = out(reg) t4,
            l = out(reg) _, h = out(reg) _,
            options(pure, nomem, nostack)
        );
    }
    [t0, t1, t2, t3, t4]
}

/// `t + a b` where that is below 2^320.
#[inline(always)]
fn add_multiple(t: [u64; 5], a: &Words, b: u64) -> [u64; 5] {
    let [mut t0, mut t1, mut t2, mut t3, mut t4] = t;
    // SAFETY: baseline AArch64 instructions that access no memory and change only flags and the declared registers.
    unsafe {
        asm!(
            "mul {l}, {a0}, {b}",
            "mul {h}, {a1}, {b}",
            "adds {t0}, {t0}, {l}",
            "mul {l}, {a2}, {b}",
            "adcs {t1}, {t1}, {h}",
            "mul {h}, {a3}, {b}",
            "adcs {t2}, {t2}, {l}",
            "umulh {l}, {a0}, {b}",
            "adcs {t3}, {t3}, {h}",
            "umulh {h}, {a1}, {b}",
            "adc {t4}, {t4}, xzr",
            "adds {t1}, {t1}, {l}",
            "umulh {l}, {a2}, {b}",
            "adcs {t2}, {t2}, {h}",
            "umulh {h}, {a3}, {b}",
            "adcs {t3}, {t3}, {l}",
            "adc {t4}, {t4}, {h}",
            a0 = in(reg) a[0], a1 = in(reg) a[1], a2 = in(reg) a[2], a3 = in(reg) a[3], b = in(reg) b,
            t0 = inout(reg) t0, t1 = inout(reg) t1, t2 = inout(reg) t2, t3 = inout(reg) t3, t4 = inout(reg) t4,
            l = out(reg) _, h = out(reg) _,
            options(pure, nomem, nostack)
        );
    }
    [t0, t1, t2, t3, t4]
}

/// As [`shift_down`](crate::words::shift_down). The lowest word becomes zero and is not calculated: there is a carry
/// out of it unless it was zero.
#[inline(always)]
fn shift_down<M: Constants>(t: [u64; 5]) -> Words {
    let [t0, mut t1, mut t2, mut t3, mut t4] = t;
    let p = M::WORDS;
    // SAFETY: baseline AArch64 instructions that access no memory and change only flags and the declared registers.
    unsafe {
        asm!(
            "mul {l}, {p1}, {m}",
            "mul {h}, {p2}, {m}",
            "cmp {t0}, #1",
            "adcs {t1}, {t1}, {l}",
            "mul {l}, {p3}, {m}",
            "adcs {t2}, {t2}, {h}",
            "umulh {h}, {p0}, {m}",
            "adcs {t3}, {t3}, {l}",
            "umulh {l}, {p1}, {m}",
            "adc {t4}, {t4}, xzr",
            "adds {t1}, {t1}, {h}",
            "umulh {h}, {p2}, {m}",
            "adcs {t2}, {t2}, {l}",
            "umulh {l}, {p3}, {m}",
            "adcs {t3}, {t3}, {h}",
            "adc {t4}, {t4}, {l}",
            p0 = in(reg) p[0], p1 = in(reg) p[1], p2 = in(reg) p[2], p3 = in(reg) p[3],
            m = in(reg) t0.wrapping_mul(M::NEG_INV), t0 = in(reg) t0,
            t1 = inout(reg) t1, t2 = inout(reg) t2, t3 = inout(reg) t3, t4 = inout(reg) t4,
            l = out(reg) _, h = out(reg) _,
            options(pure, nomem, nostack)
        );
    }
    [t1, t2, t3, t4]
}

/// `a^2`: products of different words once, twice their sum, and the squares of the words.
#[inline(always)]
fn square(a: &Words) -> Products {
    let (t0, t1, t2, t3, t4, t5, t6, t7);
    // SAFETY: baseline AArch64 instructions that access no memory and change only flags and the declared registers.
    unsafe {
        asm!(
            "mul {t1}, {a0}, {a1}",
            "umulh {t2}, {a0}, {a1}",
            "mul {l}, {a0}, {a2}",
            "umulh {t3}, {a0}, {a2}",
            "mul {h}, {a0}, {a3}",
            "adds {t2}, {t2}, {l}",
            "umulh {t4}, {a0}, {a3}",
            "mul {l}, {a1}, {a3}",
            "adcs {t3}, {t3}, {h}",
            "umulh {t5}, {a1}, {a3}",
            "adcs {t4}, {t4}, {l}",
            "mul {l}, {a1}, {a2}",
            "adc {t5}, {t5}, xzr",
            "umulh {h}, {a1}, {a2}",
            "adds {t3}, {t3}, {l}",
            "mul {l}, {a2}, {a3}",
            "adcs {t4}, {t4}, {h}",
            "umulh {t6}, {a2}, {a3}",
            "adcs {t5}, {t5}, {l}",
            "adc {t6}, {t6}, xzr",
            "adds {t1}, {t1}, {t1}",
            "mul {t0}, {a0}, {a0}",
            "adcs {t2}, {t2}, {t2}",
            "umulh {l}, {a0}, {a0}",
            "adcs {t3}, {t3}, {t3}",
            "mul {h}, {a1}, {a1}",
            "adcs {t4}, {t4}, {t4}",
            "adcs {t5}, {t5}, {t5}",
            "adcs {t6}, {t6}, {t6}",
            "adc {t7}, xzr, xzr",
            "adds {t1}, {t1}, {l}",
            "umulh {l}, {a1}, {a1}",
            "adcs {t2}, {t2}, {h}",
            "mul {h}, {a2}, {a2}",
            "adcs {t3}, {t3}, {l}",
            "umulh {l}, {a2}, {a2}",
            "adcs {t4}, {t4}, {h}",
            "mul {h}, {a3}, {a3}",
            "adcs {t5}, {t5}, {l}",
            "umulh {l}, {a3}, {a3}",
            "adcs {t6}, {t6}, {h}",
            "adc {t7}, {t7}, {l}",
            a0 = in(reg) a[0], a1 = in(reg) a[1], a2 = in(reg) a[2], a3 = in(reg) a[3],
            t0 = out(reg) t0, t1 = out(reg) t1, t2 = out(reg) t2, t3 = out(reg) t3,
            t4 = out(reg) t4, t5 = out(reg) t5, t6 = out(reg) t6, t7 = out(reg) t7,
            l = out(reg) _, h = out(reg) _,
            options(pure, nomem, nostack)
        );
    }
    Products([t0, t1, t2, t3, t4, t5, t6, t7])
}

impl Arithmetic for Aarch64 {
    #[inline(always)]
    fn mul<M: Constants>(self, a: &Words, b: &Words) -> Words {
        let [t0, t1, t2, t3] = shift_down::<M>(multiple(a, b[0]));
        let [t0, t1, t2, t3] = shift_down::<M>(add_multiple([t0, t1, t2, t3, 0], a, b[1]));
        let [t0, t1, t2, t3] = shift_down::<M>(add_multiple([t0, t1, t2, t3, 0], a, b[2]));
        shift_down::<M>(add_multiple([t0, t1, t2, t3, 0], a, b[3]))
    }

    #[inline(always)]
    fn square<M: Constants>(self, a: &Words) -> Words {
        self.reduce::<M>(&square(a))
    }

    #[inline(always)]
    fn times<M: Constants>(self, c: &Factor, x: &Words) -> Words {
        let Factor(parts) = c;
        let t = multiple(&parts[0], x[0]);
        let t = add_multiple(t, &parts[1], x[1]);
        let t = add_multiple(t, &parts[2], x[2]);
        near::<M>(shift_down::<M>(add_multiple(t, &parts[3], x[3])))
    }

    #[inline(always)]
    fn add_product(self, sum: &mut Products, a: &Words, b: &Words) {
        let [p0, t @ ..] = multiple(a, b[0]);
        let [p1, t @ ..] = add_multiple([t[0], t[1], t[2], t[3], 0], a, b[1]);
        let [p2, t @ ..] = add_multiple([t[0], t[1], t[2], t[3], 0], a, b[2]);
        let [p3, p4, p5, p6, p7] = add_multiple([t[0], t[1], t[2], t[3], 0], a, b[3]);
        let mut carry = 0;
        for (t, p) in sum.0.iter_mut().zip([p0, p1, p2, p3, p4, p5, p6, p7]) {
            (*t, carry) = add_carry(*t, p, carry);
        }
    }

    #[inline(always)]
    fn reduce<M: Constants>(self, sum: &Products) -> Words {
        let [t0, t1, t2, t3, high @ ..] = sum.0;
        let mut low = [t0, t1, t2, t3];
        for _ in 0..4 {
            low = shift_down::<M>([low[0], low[1], low[2], low[3], 0]);
        }
        add(low, high)
    }
}
