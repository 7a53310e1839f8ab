//! Huge-page allocation and prefetching.

/// `n` copies of `x`. A large array requests transparent huge pages if the system has them, because random access to
/// hundreds of megabytes would otherwise miss the TLB every time.
pub(crate) fn vec<T: Clone>(n: usize, x: T) -> Vec<T> {
    let mut out = Vec::with_capacity(n);
    advise(out.spare_capacity_mut());
    out.resize(n, x);
    out
}

#[cfg(target_os = "linux")]
fn advise<T>(memory: &mut [T]) {
    /// The size in bytes from which huge pages are requested.
    const LARGE: usize = 1 << 22;
    const PAGE: usize = 4096;
    let bytes = std::mem::size_of_val(memory);
    if bytes < LARGE {
        return;
    }
    let start = memory.as_mut_ptr() as usize;
    let (first, last) = (start.next_multiple_of(PAGE), (start + bytes) / PAGE * PAGE);
    // SAFETY: `MADV_HUGEPAGE` changes how pages are backed, never their contents. On failure nothing changes.
    unsafe {
        libc::madvise(first as *mut _, last - first, libc::MADV_HUGEPAGE);
    }
}

#[cfg(not(target_os = "linux"))]
fn advise<T>(_: &mut [T]) {}

/// Prefetches a value into the cache, on architectures that support it.
#[inline(always)]
pub(crate) fn prefetch<T>(x: &T) {
    #[cfg(all(target_arch = "x86_64", not(miri)))]
    {
        use std::arch::x86_64::{_MM_HINT_T0, _mm_prefetch};
        let start = std::ptr::from_ref(x).cast::<i8>();
        // SAFETY: a prefetch never faults or changes memory, and SSE is part of baseline x86-64.
        unsafe {
            _mm_prefetch::<_MM_HINT_T0>(start);
            if size_of::<T>() > 64 {
                _mm_prefetch::<_MM_HINT_T0>(start.wrapping_add(size_of::<T>() - 1));
            }
        }
    }
    #[cfg(all(target_arch = "aarch64", not(miri)))]
    // SAFETY: `prfm` is a baseline AArch64 hint that never faults or changes memory.
    unsafe {
        std::arch::asm!(
            "prfm pldl1keep, [{}]",
            in(reg) std::ptr::from_ref(x),
            options(nostack, preserves_flags, readonly)
        );
    }
    #[cfg(any(miri, not(any(target_arch = "aarch64", target_arch = "x86_64"))))]
    let _ = x;
}
