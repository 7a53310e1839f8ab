//! Macros that the SIMD backends share. Each operation checks its lengths once and then calls a kernel compiled for
//! the backend's target features.

/// Panics unless the lengths are equal.
pub(crate) fn assert_same_len(n: usize, m: usize) {
    assert_eq!(n, m, "operands of different lengths");
}

/// The quarters of a block, which two levels of an FFT combine.
#[inline(always)]
pub(crate) fn quarters<T>(x: &mut [T]) -> [&mut [T]; 4] {
    let (low, high) = x.split_at_mut(x.len() / 2);
    let (x0, x1) = low.split_at_mut(low.len() / 2);
    let (x2, x3) = high.split_at_mut(high.len() / 2);
    [x0, x1, x2, x3]
}

/// Adds `#[target_feature]` to each function.
macro_rules! compiled_for {
    ($features:tt: $($(#[$meta:meta])* $vis:vis fn $name:ident $(<const $g:ident : $b:ty>)? ($($arg:tt)*) $(-> $ret:ty)? $body:block)*) => {
        $($(#[$meta])*
        #[target_feature(enable = $features)]
        $vis fn $name $(<const $g: $b>)? ($($arg)*) $(-> $ret)? $body)*
    };
}
pub(crate) use compiled_for;

/// Calls a kernel with the backend's `Simd` token.
macro_rules! enter {
    ($f:ident ( $self:ident $(, $arg:expr)* )) => {
        // SAFETY: the `Simd` argument proves that the CPU has the kernel's target features.
        unsafe { $f($self.0 $(, $arg)*) }
    };
}
pub(crate) use enter;

/// Implements the operations of [`crate::FieldBackend`] for a backend that holds a `Simd`. A kernel for each
/// operation, `Lanes`, `FrMod`, `INVERT_BATCH`, [`assert_same_len`] and [`enter`] must be in scope.
macro_rules! vectors {
    ($width:expr) => {
        type Pack = Lanes;
        const WIDTH: usize = $width;

        fn load(self, dst: &mut [Lanes], src: &[Fr]) {
            assert_same_len(dst.len() * Self::WIDTH, src.len());
            enter!(load(self, dst, src))
        }

        fn store(self, dst: &mut [Fr], src: &[Lanes]) {
            assert_same_len(dst.len(), src.len() * Self::WIDTH);
            enter!(store(self, dst, src))
        }

        fn fill(self, dst: &mut [Lanes], x: Fr) {
            let limbs = self.0.splat::<FrMod>(x);
            dst.fill(Lanes(limbs.map(|limb| [limb; Self::WIDTH])));
        }

        fn add(self, dst: &mut [Lanes], a: &[Lanes], b: &[Lanes]) {
            assert_same_len(dst.len(), a.len());
            assert_same_len(dst.len(), b.len());
            enter!(add(self, dst, a, b))
        }

        fn sub(self, dst: &mut [Lanes], a: &[Lanes], b: &[Lanes]) {
            assert_same_len(dst.len(), a.len());
            assert_same_len(dst.len(), b.len());
            enter!(sub(self, dst, a, b))
        }

        fn mul(self, dst: &mut [Lanes], a: &[Lanes], b: &[Lanes]) {
            assert_same_len(dst.len(), a.len());
            assert_same_len(dst.len(), b.len());
            enter!(mul(self, dst, a, b))
        }

        fn add_assign(self, dst: &mut [Lanes], a: &[Lanes]) {
            assert_same_len(dst.len(), a.len());
            enter!(add_assign(self, dst, a))
        }

        fn sub_assign(self, dst: &mut [Lanes], a: &[Lanes]) {
            assert_same_len(dst.len(), a.len());
            enter!(sub_assign(self, dst, a))
        }

        fn mul_assign(self, dst: &mut [Lanes], a: &[Lanes]) {
            assert_same_len(dst.len(), a.len());
            enter!(mul_assign(self, dst, a))
        }

        fn scale(self, dst: &mut [Lanes], c: Fr) {
            let c = self.0.splat::<FrMod>(c);
            enter!(scale(self, dst, c))
        }

        fn add_scalar(self, dst: &mut [Lanes], c: Fr) {
            let c = self.0.splat::<FrMod>(c);
            enter!(add_scalar(self, dst, c))
        }

        fn add_scaled(self, dst: &mut [Lanes], a: &[Lanes], c: Fr) {
            assert_same_len(dst.len(), a.len());
            let c = self.0.splat::<FrMod>(c);
            enter!(add_scaled(self, dst, a, c))
        }

        fn add_mul(self, dst: &mut [Lanes], a: &[Lanes], b: &[Lanes]) {
            assert_same_len(dst.len(), a.len());
            assert_same_len(dst.len(), b.len());
            enter!(add_mul(self, dst, a, b))
        }

        fn dot(self, a: &[Lanes], b: &[Lanes]) -> Fr {
            assert_same_len(a.len(), b.len());
            enter!(dot(self, a, b)).iter().sum()
        }

        fn invert(self, dst: &mut [Lanes]) {
            let mut products = vec![Lanes::default(); dst.len().min(INVERT_BATCH)];
            for chunk in dst.chunks_mut(INVERT_BATCH) {
                enter!(invert(self, chunk, &mut products[..chunk.len()]))
            }
        }
    };
}
pub(crate) use vectors;

/// Defines the kernels for [`vectors`] that all SIMD backends share. Only the limb type and the target features
/// differ. Stored results are settled.
macro_rules! vector_kernels {
    ($digit:ty) => {
        kernels! {
            fn add(s: Simd, dst: &mut [Lanes], a: &[Lanes], b: &[Lanes]) {
                for (d, (a, b)) in dst.iter_mut().zip(a.iter().zip(b)) {
                    s.store(d, s.settle::<FrMod>(s.add(&s.load(a), &s.load(b))));
                }
            }

            fn sub(s: Simd, dst: &mut [Lanes], a: &[Lanes], b: &[Lanes]) {
                for (d, (a, b)) in dst.iter_mut().zip(a.iter().zip(b)) {
                    s.store(d, s.settle::<FrMod>(s.sub(&s.load(a), &s.load(b))));
                }
            }

            fn mul(s: Simd, dst: &mut [Lanes], a: &[Lanes], b: &[Lanes]) {
                for (d, (a, b)) in dst.iter_mut().zip(a.iter().zip(b)) {
                    s.store(d, s.mul::<FrMod>(&s.load(a), &s.load(b)));
                }
            }

            fn add_assign(s: Simd, dst: &mut [Lanes], a: &[Lanes]) {
                for (d, a) in dst.iter_mut().zip(a) {
                    s.store(d, s.settle::<FrMod>(s.add(&s.load(d), &s.load(a))));
                }
            }

            fn sub_assign(s: Simd, dst: &mut [Lanes], a: &[Lanes]) {
                for (d, a) in dst.iter_mut().zip(a) {
                    s.store(d, s.settle::<FrMod>(s.sub(&s.load(d), &s.load(a))));
                }
            }

            fn mul_assign(s: Simd, dst: &mut [Lanes], a: &[Lanes]) {
                for (d, a) in dst.iter_mut().zip(a) {
                    s.store(d, s.mul::<FrMod>(&s.load(d), &s.load(a)));
                }
            }

            fn scale(s: Simd, dst: &mut [Lanes], c: [$digit; 5]) {
                let c = s.broadcast(c);
                for d in dst {
                    s.store(d, s.mul::<FrMod>(&s.load(d), &c));
                }
            }

            fn add_scalar(s: Simd, dst: &mut [Lanes], c: [$digit; 5]) {
                let c = s.broadcast(c);
                for d in dst {
                    s.store(d, s.settle::<FrMod>(s.add(&s.load(d), &c)));
                }
            }

            fn add_scaled(s: Simd, dst: &mut [Lanes], a: &[Lanes], c: [$digit; 5]) {
                let c = s.broadcast(c);
                for (d, a) in dst.iter_mut().zip(a) {
                    let product = s.mul::<FrMod>(&s.load(a), &c);
                    s.store(d, s.settle::<FrMod>(s.add(&s.load(d), &product)));
                }
            }

            fn add_mul(s: Simd, dst: &mut [Lanes], a: &[Lanes], b: &[Lanes]) {
                for (d, (a, b)) in dst.iter_mut().zip(a.iter().zip(b)) {
                    let product = s.mul::<FrMod>(&s.load(a), &s.load(b));
                    s.store(d, s.settle::<FrMod>(s.add(&s.load(d), &product)));
                }
            }
        }
    };
}
pub(crate) use vector_kernels;
