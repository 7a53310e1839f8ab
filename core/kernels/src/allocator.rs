//! A global allocator that reuses large buffers while the engine works.
//!
//! A proof allocates and frees hundreds of megabytes. The system allocator returns them to the kernel, which clears
//! them again, one fault for each small page. Here they are huge pages, and are unmapped when the work ends.

use std::alloc::{GlobalAlloc, Layout, System};
use std::ptr::{null_mut, with_exposed_provenance_mut};
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};

/// The size of a huge page. Large buffers are whole multiples of it, and smaller ones go to the system allocator.
const PAGE: usize = 1 << 21;

/// The most bytes that are kept for reuse.
const BUDGET: usize = 1 << 27;

/// Mapped pages that no buffer uses. Length 0 marks an empty slot.
#[derive(Clone, Copy)]
struct Span {
    start: usize,
    length: usize,
}

const EMPTY: Span = Span {
    start: 0,
    length: 0,
};

/// See the module's documentation.
pub struct ReusingAllocator {
    /// It is only ever tried, never waited for: after a fork, its holder may not exist.
    spare: Mutex<[Span; BUDGET / PAGE]>,
    /// The number of live [`Reuse`] guards.
    users: AtomicUsize,
}

/// Freed buffers are kept until the last such guard is dropped.
pub struct Reuse<'a>(&'a ReusingAllocator);

impl Drop for Reuse<'_> {
    fn drop(&mut self) {
        if self.0.users.fetch_sub(1, SeqCst) == 1
            && let Ok(mut spare) = self.0.spare.try_lock()
        {
            for span in spare.iter_mut() {
                // SAFETY: no buffer uses a spare span, and its slot is emptied.
                unsafe { unmap(std::mem::replace(span, EMPTY)) }
            }
        }
    }
}

impl ReusingAllocator {
    #[allow(clippy::new_without_default)] // a static needs a `const fn`
    pub const fn new() -> Self {
        ReusingAllocator {
            spare: Mutex::new([EMPTY; BUDGET / PAGE]),
            users: AtomicUsize::new(0),
        }
    }

    /// Starts keeping freed buffers.
    pub fn reuse(&self) -> Reuse<'_> {
        self.users.fetch_add(1, SeqCst);
        Reuse(self)
    }

    /// Cuts a buffer from the smallest spare span that holds it.
    fn take(&self, length: usize) -> Option<*mut u8> {
        let mut spare = self.spare.try_lock().ok()?;
        let fitting = spare.iter_mut().filter(|span| span.length >= length);
        let span = fitting.min_by_key(|span| span.length)?;
        span.length -= length;
        Some(with_exposed_provenance_mut(span.start + span.length))
    }

    /// Adds a span to the spare ones, merged with its neighbours. `None` if it is not kept.
    fn keep(&self, mut freed: Span) -> Option<()> {
        let mut spare = self.spare.try_lock().ok()?;
        let kept: usize = spare.iter().map(|span| span.length).sum();
        if self.users.load(SeqCst) == 0 || kept + freed.length > BUDGET {
            return None;
        }
        let slot = spare.iter().position(|span| span.length == 0)?;
        for span in spare.iter_mut().filter(|span| span.length > 0) {
            if span.start + span.length == freed.start || freed.start + freed.length == span.start {
                freed.start = freed.start.min(span.start);
                freed.length += std::mem::take(&mut span.length);
            }
        }
        spare[slot] = freed;
        Some(())
    }
}

/// The length of the span for a buffer, or `None` if the system allocator serves it.
fn span_length(size: usize, align: usize) -> Option<usize> {
    (size >= PAGE && align <= PAGE).then(|| size.next_multiple_of(PAGE))
}

/// New zeroed pages at a multiple of [`PAGE`], or null.
fn map(length: usize) -> *mut u8 {
    let (access, kind) = (
        libc::PROT_READ | libc::PROT_WRITE,
        libc::MAP_PRIVATE | libc::MAP_ANONYMOUS,
    );
    // SAFETY: the mapping is new, so nothing uses the ends that are cut off. `MADV_HUGEPAGE` changes no contents.
    unsafe {
        let mapped = libc::mmap(null_mut(), length + PAGE, access, kind, -1, 0);
        if mapped == libc::MAP_FAILED {
            return null_mut();
        }
        let first = mapped.expose_provenance();
        let start = (first + PAGE) / PAGE * PAGE;
        unmap(Span {
            start: first,
            length: start - first,
        });
        unmap(Span {
            start: start + length,
            length: first + PAGE - start,
        });
        libc::madvise(mapped.with_addr(start), length, libc::MADV_HUGEPAGE);
        mapped.with_addr(start).cast()
    }
}

/// # Safety
/// The pages are from [`map`], and nothing uses them.
unsafe fn unmap(span: Span) {
    if span.length > 0 {
        // SAFETY: the caller guarantees that nothing uses the pages.
        unsafe { libc::munmap(with_exposed_provenance_mut(span.start), span.length) };
    }
}

// SAFETY: a layout always selects the same allocator. A large buffer is aligned to `PAGE`, and each of its pages is
// either new or was removed from the spare spans under the lock, so no two live buffers overlap.
unsafe impl GlobalAlloc for ReusingAllocator {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        match span_length(layout.size(), layout.align()) {
            Some(length) => self.take(length).unwrap_or_else(|| map(length)),
            // SAFETY: the caller guarantees that the size is not zero.
            None => unsafe { System.alloc(layout) },
        }
    }

    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        let Some(length) = span_length(layout.size(), layout.align()) else {
            // SAFETY: the caller guarantees that the size is not zero.
            return unsafe { System.alloc_zeroed(layout) };
        };
        let reused = self.take(length).inspect(|buffer| {
            // SAFETY: the buffer has `length` writable bytes, at least the layout's size, and nothing else uses them.
            unsafe { buffer.write_bytes(0, layout.size()) }
        });
        reused.unwrap_or_else(|| map(length))
    }

    unsafe fn dealloc(&self, buffer: *mut u8, layout: Layout) {
        let Some(length) = span_length(layout.size(), layout.align()) else {
            // SAFETY: the caller passes the buffer's own layout, so the system allocator made it.
            return unsafe { System.dealloc(buffer, layout) };
        };
        let span = Span {
            start: buffer.expose_provenance(),
            length,
        };
        if self.keep(span).is_none() {
            // SAFETY: a large buffer is from `map`. The caller has given it up, and it is not a spare span.
            unsafe { unmap(span) };
        }
    }

    unsafe fn realloc(&self, buffer: *mut u8, layout: Layout, size: usize) -> *mut u8 {
        match [layout.size(), size].map(|size| span_length(size, layout.align())) {
            // SAFETY: the system allocator made the buffer with this layout, and the caller guarantees a valid size.
            [None, None] => unsafe { System.realloc(buffer, layout, size) },
            [old, new] if old == new => buffer,
            // SAFETY: the caller guarantees that the size is not zero and fits a layout of this alignment, and that
            // `layout` is the buffer's own. Both buffers are live, so they do not overlap, and each holds the bytes
            // that are copied.
            _ => unsafe {
                let moved = self.alloc(Layout::from_size_align_unchecked(size, layout.align()));
                if !moved.is_null() {
                    moved.copy_from_nonoverlapping(buffer, size.min(layout.size()));
                    self.dealloc(buffer, layout);
                }
                moved
            },
        }
    }
}

#[cfg(all(test, not(miri)))]
mod tests {
    use super::*;

    fn spare_bytes(allocator: &ReusingAllocator) -> usize {
        allocator
            .spare
            .lock()
            .unwrap()
            .iter()
            .map(|span| span.length)
            .sum()
    }

    #[test]
    fn live_buffers_keep_their_bytes_and_spare_pages_are_returned() {
        let allocator = ReusingAllocator::new();
        let layout = |size| Layout::from_size_align(size, 64).unwrap();
        let reuse = allocator.reuse();
        let mut live: Vec<(*mut u8, usize, u8)> = Vec::new();
        // SAFETY: every buffer is used within its size, and freed once with its own layout.
        unsafe {
            let holds = |buffer: *mut u8, size, byte| {
                std::slice::from_raw_parts(buffer, size)
                    .iter()
                    .all(|b| *b == byte)
            };
            for turn in 1..=90usize {
                let [size, resized] = [turn * turn % 11, turn % 7]
                    .map(|halves| halves * PAGE / 2 + turn % 2 + usize::from(halves == 0));
                let buffer = allocator.alloc_zeroed(layout(size));
                assert!(holds(buffer, size, 0));
                buffer.write_bytes(turn as u8, size);
                let buffer = allocator.realloc(buffer, layout(size), resized);
                assert!(holds(buffer, size.min(resized), turn as u8));
                buffer.write_bytes(turn as u8, resized);
                live.push((buffer, resized, turn as u8));
                while live.len() > if turn < 90 { 6 } else { 0 } {
                    let (buffer, size, byte) = live.swap_remove(turn % live.len());
                    assert!(holds(buffer, size, byte));
                    allocator.dealloc(buffer, layout(size));
                }
            }
            assert!((PAGE..=BUDGET).contains(&spare_bytes(&allocator)));
            drop(reuse);
            allocator.dealloc(allocator.alloc(layout(PAGE)), layout(PAGE));
        }
        assert_eq!(spare_bytes(&allocator), 0);
    }
}
