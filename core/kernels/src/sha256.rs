//! Selects a SIMD kernel of `tape-sha256`, which hashes several messages at once.
//!
//! The crate's own selection also links its scalar kernels, which take over a minute to optimise.

pub use tape_sha256::Message;
#[cfg(any(target_arch = "x86_64", target_arch = "aarch64"))]
use tape_sha256::backends;

type Kernel = unsafe fn(&[Message<'_>], &mut [[u8; 32]]);

/// A kernel that this CPU supports.
#[derive(Clone, Copy)]
pub struct BatchHasher {
    width: usize,
    kernel: Kernel,
}

impl BatchHasher {
    /// All kernels that this CPU supports, fastest first.
    pub fn available() -> Vec<Self> {
        let supported = candidates().into_iter().filter(|(usable, ..)| *usable);
        let hashers = supported.map(|(_, width, kernel)| BatchHasher { width, kernel });
        hashers.collect()
    }

    /// The number of messages that it hashes at once.
    pub fn width(self) -> usize {
        self.width
    }

    /// Writes the digest of each message. Panics unless the lengths are equal.
    pub fn hash(self, messages: &[Message<'_>], digests: &mut [[u8; 32]]) {
        // A wide kernel takes as long for a few messages as for a full batch.
        #[cfg(target_arch = "x86_64")]
        if self.width >= 16 && messages.len() <= 12 && has_sha_instructions() {
            // SAFETY: the kernel's target features were just detected.
            return unsafe { backends::shani_x4(messages, digests) };
        }
        // SAFETY: only `available` constructs a hasher, and only if the CPU has the kernel's target features.
        unsafe { (self.kernel)(messages, digests) }
    }
}

/// Each kernel, after whether this CPU can use it and its width.
#[cfg(target_arch = "x86_64")]
fn candidates() -> Vec<(bool, usize, Kernel)> {
    const ZEN_4: Option<u32> = Some(0x19);
    const ZEN_5: Option<u32> = Some(0x1a);
    let family = amd_family();
    let sha = has_sha_instructions();
    let avx512 = is_x86_feature_detected!("avx512f") && is_x86_feature_detected!("avx512bw");
    // These are the preferences of `tape-sha256`.
    vec![
        (avx512 && family == ZEN_5, 32, backends::avx512_16x2),
        (avx512 && !(sha && family == ZEN_4), 16, backends::avx512_16),
        (sha, 4, backends::shani_x4),
        (is_x86_feature_detected!("avx2"), 8, backends::avx2_8),
    ]
}

#[cfg(target_arch = "aarch64")]
fn candidates() -> Vec<(bool, usize, Kernel)> {
    let sha = std::arch::is_aarch64_feature_detected!("sha2");
    vec![(sha, 4, backends::neon_sha2x4), (true, 4, backends::neon4)]
}

#[cfg(not(any(target_arch = "x86_64", target_arch = "aarch64")))]
fn candidates() -> Vec<(bool, usize, Kernel)> {
    Vec::new()
}

#[cfg(target_arch = "x86_64")]
fn has_sha_instructions() -> bool {
    is_x86_feature_detected!("sha")
        && is_x86_feature_detected!("ssse3")
        && is_x86_feature_detected!("sse4.1")
}

/// The CPU's family, if AMD made it.
#[cfg(target_arch = "x86_64")]
fn amd_family() -> Option<u32> {
    let cpuid = std::arch::x86_64::__cpuid;
    let vendor = cpuid(0);
    let name = [vendor.ebx, vendor.edx, vendor.ecx].map(u32::to_le_bytes);
    let signature = cpuid(1).eax;
    let base = (signature >> 8) & 0xf;
    let extended = (signature >> 20) & 0xff;
    (name.as_flattened() == b"AuthenticAMD").then_some(base + extended)
}
