//! Inline assembly that the backends with floating-point limbs share, instantiated for each vector width.
//!
//! The empty `asm!` blocks are optimisation barriers. Without them the compiler reassociates the column sums and
//! spills the pending products, which makes an MSM about 45 % slower on `avx512`.

/// Defines the operations below for a register class and its size in bytes. `Simd`, `Doubles`, `Words` and `Lanes`
/// must be in scope.
macro_rules! assembly {
    ($class:ident, $bytes:literal, $features:literal) => {
        #[allow(clippy::inline_always)] // as for the other operations
        impl Simd {
            /// An optimisation barrier that returns its input. Without it the compiler reassociates the column sums,
            /// computes all products first and spills them.
            #[inline(always)]
            pub(crate) fn in_order(self, x: Words) -> Words {
                // SAFETY: `self` proves that the CPU has the function's target features.
                unsafe { opaque(x) }
            }

            /// An optimisation barrier that returns its inputs, and makes `x` appear to depend on `t`.
            #[inline(always)]
            pub(crate) fn after(self, x: Doubles, t: [Words; 6]) -> (Doubles, [Words; 6]) {
                // SAFETY: `self` proves that the CPU has the function's target features.
                unsafe { opaque_row(x, t) }
            }

            /// See [`add_row`].
            #[inline(always)]
            pub(crate) fn row(
                self,
                t: [Words; 6],
                a: &Lanes,
                b: Doubles,
                upper: Doubles,
                both: Doubles,
            ) -> [Words; 6] {
                // SAFETY: `self` proves that the CPU has the function's target features.
                unsafe { add_row(t, a, b, upper, both) }
            }
        }

        #[inline]
        #[target_feature(enable = $features)]
        fn opaque(mut x: Words) -> Words {
            // SAFETY: the template is only a comment, so no instruction runs.
            unsafe {
                asm!("/* {0} */", inout($class) x, options(pure, nomem, nostack, preserves_flags));
            }
            x
        }

        #[inline]
        #[target_feature(enable = $features)]
        fn opaque_row(mut x: Doubles, t: [Words; 6]) -> (Doubles, [Words; 6]) {
            let [mut t0, mut t1, mut t2, mut t3, mut t4, mut t5] = t;
            // SAFETY: the template is only a comment, so no instruction runs.
            unsafe {
                asm!(
                    "/* {0} {1} {2} {3} {4} {5} {6} */",
                    inout($class) x, inout($class) t0, inout($class) t1, inout($class) t2,
                    inout($class) t3, inout($class) t4, inout($class) t5,
                    options(pure, nomem, nostack, preserves_flags)
                );
            }
            (x, [t0, t1, t2, t3, t4, t5])
        }

        /// `t + a b` by columns, for five limbs `a` and one limb `b`. The high half of product `j` is added to column
        /// `j + 1`, the low half to column `j` (see `float_limbs/field.rs`).
        ///
        /// The five products are interleaved. The compiler would finish one after the other, which stalls the CPU and
        /// takes twice as long.
        #[inline]
        #[target_feature(enable = $features)]
        fn add_row(t: [Words; 6], a: &Lanes, b: Doubles, upper: Doubles, both: Doubles) -> [Words; 6] {
            let [mut t0, mut t1, mut t2, mut t3, mut t4, mut t5] = t;
            // SAFETY: the instructions belong to this function's target features. They read the five vectors of `a`
            // and no other memory, and change only the declared output registers.
            unsafe {
                asm!(
                    "vmovapd {h0}, {upper}",
                    "vmovapd {h1}, {upper}",
                    "vmovapd {h2}, {upper}",
                    "vmovapd {h3}, {upper}",
                    "vmovapd {h4}, {upper}",
                    "vfmadd231pd {h0}, {b}, [{a}]",
                    concat!("vfmadd231pd {h1}, {b}, [{a} + ", $bytes, "]"),
                    concat!("vfmadd231pd {h2}, {b}, [{a} + 2 * ", $bytes, "]"),
                    concat!("vfmadd231pd {h3}, {b}, [{a} + 3 * ", $bytes, "]"),
                    concat!("vfmadd231pd {h4}, {b}, [{a} + 4 * ", $bytes, "]"),
                    "vpaddq {t1}, {t1}, {h0}",
                    "vsubpd {h0}, {both}, {h0}",
                    "vpaddq {t2}, {t2}, {h1}",
                    "vsubpd {h1}, {both}, {h1}",
                    "vpaddq {t3}, {t3}, {h2}",
                    "vsubpd {h2}, {both}, {h2}",
                    "vpaddq {t4}, {t4}, {h3}",
                    "vsubpd {h3}, {both}, {h3}",
                    "vpaddq {t5}, {t5}, {h4}",
                    "vsubpd {h4}, {both}, {h4}",
                    "vfmadd231pd {h0}, {b}, [{a}]",
                    concat!("vfmadd231pd {h1}, {b}, [{a} + ", $bytes, "]"),
                    concat!("vfmadd231pd {h2}, {b}, [{a} + 2 * ", $bytes, "]"),
                    concat!("vfmadd231pd {h3}, {b}, [{a} + 3 * ", $bytes, "]"),
                    concat!("vfmadd231pd {h4}, {b}, [{a} + 4 * ", $bytes, "]"),
                    "vpaddq {t0}, {t0}, {h0}",
                    "vpaddq {t1}, {t1}, {h1}",
                    "vpaddq {t2}, {t2}, {h2}",
                    "vpaddq {t3}, {t3}, {h3}",
                    "vpaddq {t4}, {t4}, {h4}",
                    t0 = inout($class) t0, t1 = inout($class) t1, t2 = inout($class) t2,
                    t3 = inout($class) t3, t4 = inout($class) t4, t5 = inout($class) t5,
                    h0 = out($class) _, h1 = out($class) _, h2 = out($class) _, h3 = out($class) _,
                    h4 = out($class) _, b = in($class) b, upper = in($class) upper, both = in($class) both,
                    a = in(reg) a.0.as_ptr(),
                    options(pure, readonly, nostack, preserves_flags)
                );
            }
            [t0, t1, t2, t3, t4, t5]
        }
    };
}
pub(crate) use assembly;
