//! Montgomery multiplication in x86-64 assembly with BMI2 and ADX. These instructions run two independent carry
//! chains, which the compiler does not emit.

use crate::words::{Arithmetic, Constants, Factor, Products, Words, shift_down_by};
use std::arch::asm;
use std::mem::offset_of;

/// The constants of a modulus, at fixed offsets for the assembly.
#[repr(C)]
struct Table {
    modulus: Words,
    /// `2^-64` modulo p.
    shifted: Words,
    /// `-1/p` modulo 2^64.
    neg_inv: u64,
    /// `2 p`
    two: Words,
    multiples: [Words; 32],
}

trait Tabled: Constants {
    const TABLE: Table = Table {
        modulus: Self::WORDS,
        shifted: shift_down_by([1, 0, 0, 0, 0], &Self::WORDS, Self::NEG_INV),
        neg_inv: Self::NEG_INV,
        two: Self::TWO,
        multiples: Self::MULTIPLES,
    };
}

impl<M: Constants> Tabled for M {}

const _: () = {
    assert!(offset_of!(Table, shifted) == 32 && offset_of!(Table, neg_inv) == 64);
    assert!(offset_of!(Table, two) == 72 && offset_of!(Table, multiples) == 104);
};

/// A token that proves that the CPU has BMI2 and ADX. The `unsafe` blocks below rely on that, so only
/// [`Adx::detect`] may construct one.
#[derive(Clone, Copy)]
pub(crate) struct Adx(());

impl Adx {
    pub fn detect() -> Option<Self> {
        // Bochs emulates ADX wrongly, so `scripts/emulate_ifma.sh` turns it off.
        let has = cfg!(not(without_adx))
            && is_x86_feature_detected!("bmi2")
            && is_x86_feature_detected!("adx");
        has.then_some(Adx(()))
    }
}

/// `t0 .. t4 += rdx * x` for the four words `x` at `from`; `h` and `l` are free.
#[rustfmt::skip]
macro_rules! row {
    ($from:literal, $t0:literal, $t1:literal, $t2:literal, $t3:literal, $t4:literal) => {
        concat!(
            "xor {h:e}, {h:e}\n", // no carries
            "mulx {h}, {l}, [", $from, "]\n",
            "adcx {", $t0, "}, {l}\n",
            "adox {", $t1, "}, {h}\n",
            "mulx {h}, {l}, [", $from, " + 8]\n",
            "adcx {", $t1, "}, {l}\n",
            "adox {", $t2, "}, {h}\n",
            "mulx {h}, {l}, [", $from, " + 16]\n",
            "adcx {", $t2, "}, {l}\n",
            "adox {", $t3, "}, {h}\n",
            "mulx {h}, {l}, [", $from, " + 24]\n",
            "adcx {", $t3, "}, {l}\n",
            "adox {", $t4, "}, {h}\n",
            "adc {", $t4, "}, 0\n"
        )
    };
}

/// `t0 .. t4 = rdx * x`
#[rustfmt::skip]
macro_rules! first_row {
    ($from:literal, $t0:literal, $t1:literal, $t2:literal, $t3:literal, $t4:literal) => {
        concat!(
            "mulx {", $t1, "}, {", $t0, "}, [", $from, "]\n",
            "mulx {", $t2, "}, {l}, [", $from, " + 8]\n",
            "add {", $t1, "}, {l}\n",
            "mulx {", $t3, "}, {l}, [", $from, " + 16]\n",
            "adc {", $t2, "}, {l}\n",
            "mulx {", $t4, "}, {l}, [", $from, " + 24]\n",
            "adc {", $t3, "}, {l}\n",
            "adc {", $t4, "}, 0\n"
        )
    };
}

/// Takes away the multiple of p that [`near`](crate::words::near) does; `i` is free.
#[rustfmt::skip]
macro_rules! near {
    ($w0:literal, $w1:literal, $w2:literal, $w3:literal, $i:literal) => {
        concat!(
            "mov {", $i, "}, {", $w3, "}\n",
            "shr {", $i, "}, 59\n",
            "shl {", $i, ":e}, 5\n",
            "sub {", $w0, "}, [{m} + {", $i, "} + 104]\n",
            "sbb {", $w1, "}, [{m} + {", $i, "} + 112]\n",
            "sbb {", $w2, "}, [{m} + {", $i, "} + 120]\n",
            "sbb {", $w3, "}, [{m} + {", $i, "} + 128]\n"
        )
    };
}

/// `t1 .. t4` become the product of the words at `x` and the factor at `c`, below `p + 2^251`.
#[rustfmt::skip]
macro_rules! times {
    () => {
        concat!(
            "mov rdx, [{x}]\n",
            first_row!("{c}", "t0", "t1", "t2", "t3", "t4"),
            "mov rdx, [{x} + 8]\n",
            row!("{c} + 32", "t0", "t1", "t2", "t3", "t4"),
            "mov rdx, [{x} + 16]\n",
            row!("{c} + 64", "t0", "t1", "t2", "t3", "t4"),
            "mov rdx, [{x} + 24]\n",
            row!("{c} + 96", "t0", "t1", "t2", "t3", "t4"),
            "mov rdx, {t0}\n",
            "imul rdx, [{m} + 64]\n",
            row!("{m}", "t0", "t1", "t2", "t3", "t4"),
            near!("t1", "t2", "t3", "t4", "t0")
        )
    };
}

impl Arithmetic for Adx {
    #[inline(always)]
    fn mul<M: Constants>(self, a: &Words, b: &Words) -> Words {
        let table: &'static Table = &M::TABLE;
        let (w0, w1, w2, w3): (u64, u64, u64, u64);
        // SAFETY: `self` proves that the CPU has BMI2 and ADX. The code reads only `a`, `b` and `table`, whose
        // offsets are asserted above.
        unsafe {
            asm!(
                "mov rdx, [{b}]",
                first_row!("{a}", "t0", "t1", "t2", "t3", "t4"),
                // The lowest word over 2^64 is a multiple of 2^-64 modulo p.
                "mov rdx, {t0}",
                "xor {t0:e}, {t0:e}",
                row!("{m} + 32", "t1", "t2", "t3", "t4", "t0"),
                "mov rdx, [{b} + 8]",
                row!("{a}", "t1", "t2", "t3", "t4", "t0"),
                "mov rdx, {t1}",
                "xor {t1:e}, {t1:e}",
                row!("{m} + 32", "t2", "t3", "t4", "t0", "t1"),
                "mov rdx, [{b} + 16]",
                row!("{a}", "t2", "t3", "t4", "t0", "t1"),
                // A multiple of p makes the lowest word zero.
                "mov rdx, {t2}",
                "imul rdx, [{m} + 64]",
                row!("{m}", "t2", "t3", "t4", "t0", "t1"),
                "mov rdx, [{b} + 24]",
                row!("{a}", "t3", "t4", "t0", "t1", "t2"),
                "mov rdx, {t3}",
                "imul rdx, [{m} + 64]",
                row!("{m}", "t3", "t4", "t0", "t1", "t2"),
                a = in(reg) a, b = in(reg) b, m = in(reg) table,
                t0 = out(reg) w1, t1 = out(reg) w2, t2 = out(reg) w3, t3 = out(reg) _, t4 = out(reg) w0,
                h = out(reg) _, l = out(reg) _, out("rdx") _,
                options(pure, readonly, nostack)
            );
        }
        [w0, w1, w2, w3]
    }

    #[inline(always)]
    fn times<M: Constants>(self, c: &Factor, x: &Words) -> Words {
        let table: &'static Table = &M::TABLE;
        let (w0, w1, w2, w3): (u64, u64, u64, u64);
        // SAFETY: `self` proves that the CPU has BMI2 and ADX. The code reads only `c`, `x` and `table`. The index
        // into `multiples` has five bits, so it is in bounds.
        unsafe {
            asm!(
                times!(),
                c = in(reg) c, x = in(reg) x, m = in(reg) table,
                t0 = out(reg) _, t1 = out(reg) w0, t2 = out(reg) w1, t3 = out(reg) w2, t4 = out(reg) w3,
                h = out(reg) _, l = out(reg) _, out("rdx") _,
                options(pure, readonly, nostack)
            );
        }
        [w0, w1, w2, w3]
    }

    #[inline(always)]
    fn butterfly<M: Constants>(self, lo: &mut Words, hi: &mut Words, c: &Factor) {
        let table: &'static Table = &M::TABLE;
        // SAFETY: `self` proves that the CPU has BMI2 and ADX. The code reads `c` and `table`, and writes only the
        // four words of `lo` and of `hi`, which are borrowed mutably. The index into `multiples` has five bits, so it
        // is in bounds.
        unsafe {
            asm!(
                times!(),
                "mov {t0}, [{lo}]",
                "mov {h}, [{lo} + 8]",
                "mov {l}, [{lo} + 16]",
                "mov rdx, [{lo} + 24]",
                "mov {c}, rdx",
                "shr {c}, 59",
                "shl {c:e}, 5",
                "sub {t0}, [{m} + {c} + 104]",
                "sbb {h}, [{m} + {c} + 112]",
                "sbb {l}, [{m} + {c} + 120]",
                "sbb rdx, [{m} + {c} + 128]",
                "mov {c}, {t0}",
                "add {c}, {t1}",
                "mov [{lo}], {c}",
                "mov {c}, {h}",
                "adc {c}, {t2}",
                "mov [{lo} + 8], {c}",
                "mov {c}, {l}",
                "adc {c}, {t3}",
                "mov [{lo} + 16], {c}",
                "mov {c}, rdx",
                "adc {c}, {t4}",
                "mov [{lo} + 24], {c}",
                "sub {t0}, {t1}",
                "sbb {h}, {t2}",
                "sbb {l}, {t3}",
                "sbb rdx, {t4}",
                "add {t0}, [{m} + 72]",
                "mov [{x}], {t0}",
                "adc {h}, [{m} + 80]",
                "mov [{x} + 8], {h}",
                "adc {l}, [{m} + 88]",
                "mov [{x} + 16], {l}",
                "adc rdx, [{m} + 96]",
                "mov [{x} + 24], rdx",
                c = inout(reg) c => _, x = in(reg) hi, lo = in(reg) lo, m = in(reg) table,
                t0 = out(reg) _, t1 = out(reg) _, t2 = out(reg) _, t3 = out(reg) _, t4 = out(reg) _,
                h = out(reg) _, l = out(reg) _, out("rdx") _,
                options(nostack)
            );
        }
    }

    #[inline(always)]
    fn inverse_butterfly<M: Constants>(self, lo: &mut Words, hi: &mut Words, c: &Factor) {
        let table: &'static Table = &M::TABLE;
        // SAFETY: `self` proves that the CPU has BMI2 and ADX. The code reads `c` and `table`, and writes only the
        // four words of `lo` and of `hi`, which are borrowed mutably. The index into `multiples` has five bits, so it
        // is in bounds.
        unsafe {
            asm!(
                "mov {t0}, [{lo}]",
                "mov {t1}, [{lo} + 8]",
                "mov {t2}, [{lo} + 16]",
                "mov {t3}, [{lo} + 24]",
                "mov {h}, {t0}",
                "mov {l}, {t1}",
                "mov {t4}, {t2}",
                "mov rdx, {t3}",
                "add {t0}, [{x}]",
                "adc {t1}, [{x} + 8]",
                "adc {t2}, [{x} + 16]",
                "adc {t3}, [{x} + 24]",
                "sub {h}, [{x}]",
                "sbb {l}, [{x} + 8]",
                "sbb {t4}, [{x} + 16]",
                "sbb rdx, [{x} + 24]",
                "add {h}, [{m} + 72]",
                "mov [{x}], {h}",
                "adc {l}, [{m} + 80]",
                "mov [{x} + 8], {l}",
                "adc {t4}, [{m} + 88]",
                "mov [{x} + 16], {t4}",
                "adc rdx, [{m} + 96]",
                "mov [{x} + 24], rdx",
                near!("t0", "t1", "t2", "t3", "t4"),
                "mov [{lo}], {t0}",
                "mov [{lo} + 8], {t1}",
                "mov [{lo} + 16], {t2}",
                "mov [{lo} + 24], {t3}",
                times!(),
                "mov [{x}], {t1}",
                "mov [{x} + 8], {t2}",
                "mov [{x} + 16], {t3}",
                "mov [{x} + 24], {t4}",
                c = in(reg) c, x = in(reg) hi, lo = in(reg) lo, m = in(reg) table,
                t0 = out(reg) _, t1 = out(reg) _, t2 = out(reg) _, t3 = out(reg) _, t4 = out(reg) _,
                h = out(reg) _, l = out(reg) _, out("rdx") _,
                options(nostack)
            );
        }
    }

    #[inline(always)]
    fn square<M: Constants>(self, a: &Words) -> Words {
        let mut wide = Products::default();
        let t = &mut wide.0;
        // SAFETY: `self` proves that the CPU has BMI2 and ADX. The code reads the four words of `a` and writes the
        // eight of `t`.
        unsafe {
            asm!(
                // Products of different words: a0 a1, a0 a2, a0 a3, a1 a3 and a2 a3, a1 a2.
                "mov rdx, [{a}]",
                "mulx {t2}, {t1}, [{a} + 8]",
                "mulx {t3}, {l}, [{a} + 16]",
                "add {t2}, {l}",
                "mulx {t4}, {l}, [{a} + 24]",
                "adc {t3}, {l}",
                "adc {t4}, 0",
                "mov rdx, [{a} + 8]",
                "xor {t5:e}, {t5:e}",
                "mulx {h}, {l}, [{a} + 16]",
                "adcx {t3}, {l}",
                "adox {t4}, {h}",
                "mulx {h}, {l}, [{a} + 24]",
                "adcx {t4}, {l}",
                "adox {t5}, {h}",
                "adc {t5}, 0",
                "mov rdx, [{a} + 16]",
                "mulx {t6}, {l}, [{a} + 24]",
                "add {t5}, {l}",
                "adc {t6}, 0",
                // Twice these, and the squares of the words.
                "mov rdx, [{a}]",
                "xor {t7:e}, {t7:e}",
                "mulx {h}, {l}, rdx",
                "mov [{t}], {l}",
                "adcx {t1}, {t1}",
                "adox {t1}, {h}",
                "mov [{t} + 8], {t1}",
                "mov rdx, [{a} + 8]",
                "mulx {h}, {l}, rdx",
                "adcx {t2}, {t2}",
                "adox {t2}, {l}",
                "mov [{t} + 16], {t2}",
                "adcx {t3}, {t3}",
                "adox {t3}, {h}",
                "mov [{t} + 24], {t3}",
                "mov rdx, [{a} + 16]",
                "mulx {h}, {l}, rdx",
                "adcx {t4}, {t4}",
                "adox {t4}, {l}",
                "mov [{t} + 32], {t4}",
                "adcx {t5}, {t5}",
                "adox {t5}, {h}",
                "mov [{t} + 40], {t5}",
                "mov rdx, [{a} + 24]",
                "mulx {h}, {l}, rdx",
                "adcx {t6}, {t6}",
                "adox {t6}, {l}",
                "mov [{t} + 48], {t6}",
                "adcx {t7}, {t7}",
                "adox {t7}, {h}",
                "mov [{t} + 56], {t7}",
                a = in(reg) a, t = in(reg) t,
                t1 = out(reg) _, t2 = out(reg) _, t3 = out(reg) _, t4 = out(reg) _, t5 = out(reg) _,
                t6 = out(reg) _, t7 = out(reg) _, h = out(reg) _, l = out(reg) _, out("rdx") _,
                options(nostack)
            );
        }
        self.reduce::<M>(&wide)
    }

    #[inline(always)]
    fn add_product(self, sum: &mut Products, a: &Words, b: &Words) {
        // SAFETY: `self` proves that the CPU has BMI2 and ADX. The code reads `a` and `b`, and updates the eight
        // words of `sum`.
        unsafe {
            asm!(
                "mov rdx, [{b}]",
                first_row!("{a}", "t0", "t1", "t2", "t3", "t4"),
                "mov rdx, [{b} + 8]",
                "xor {t5:e}, {t5:e}",
                row!("{a}", "t1", "t2", "t3", "t4", "t5"),
                "mov rdx, [{b} + 16]",
                "xor {t6:e}, {t6:e}",
                row!("{a}", "t2", "t3", "t4", "t5", "t6"),
                "mov rdx, [{b} + 24]",
                "xor {b:e}, {b:e}",
                row!("{a}", "t3", "t4", "t5", "t6", "b"),
                "add [{t}], {t0}",
                "adc [{t} + 8], {t1}",
                "adc [{t} + 16], {t2}",
                "adc [{t} + 24], {t3}",
                "adc [{t} + 32], {t4}",
                "adc [{t} + 40], {t5}",
                "adc [{t} + 48], {t6}",
                "adc [{t} + 56], {b}",
                a = in(reg) a, b = inout(reg) b => _, t = in(reg) &mut sum.0,
                t0 = out(reg) _, t1 = out(reg) _, t2 = out(reg) _, t3 = out(reg) _, t4 = out(reg) _,
                t5 = out(reg) _, t6 = out(reg) _, h = out(reg) _, l = out(reg) _, out("rdx") _,
                options(nostack)
            );
        }
    }

    #[inline(always)]
    fn reduce<M: Constants>(self, sum: &Products) -> Words {
        let table: &'static Table = &M::TABLE;
        let (w0, w1, w2, w3): (u64, u64, u64, u64);
        // SAFETY: `self` proves that the CPU has BMI2 and ADX. The code reads only the eight words of `sum`, and
        // `table`.
        unsafe {
            asm!(
                "mov rdx, [{t}]",
                "mov {t1}, [{t} + 8]",
                "mov {t2}, [{t} + 16]",
                "mov {t3}, [{t} + 24]",
                "xor {t4:e}, {t4:e}",
                "xor {t0:e}, {t0:e}",
                row!("{m} + 32", "t1", "t2", "t3", "t4", "t0"),
                "mov rdx, {t1}",
                "xor {t1:e}, {t1:e}",
                row!("{m} + 32", "t2", "t3", "t4", "t0", "t1"),
                "mov rdx, {t2}",
                "imul rdx, [{m} + 64]",
                row!("{m}", "t2", "t3", "t4", "t0", "t1"),
                "mov rdx, {t3}",
                "imul rdx, [{m} + 64]",
                row!("{m}", "t3", "t4", "t0", "t1", "t2"),
                "add {t4}, [{t} + 32]",
                "adc {t0}, [{t} + 40]",
                "adc {t1}, [{t} + 48]",
                "adc {t2}, [{t} + 56]",
                t = in(reg) &sum.0, m = in(reg) table,
                t0 = out(reg) w1, t1 = out(reg) w2, t2 = out(reg) w3, t3 = out(reg) _, t4 = out(reg) w0,
                h = out(reg) _, l = out(reg) _, out("rdx") _,
                options(pure, readonly, nostack)
            );
        }
        [w0, w1, w2, w3]
    }
}
