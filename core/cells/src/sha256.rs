//! SHA-256 of many messages at once, each in a SIMD lane.

use std::sync::LazyLock;

use rayon::prelude::*;
use sha2::{Digest, Sha256};
use tape_sha256::{hash_messages, lane_width};

pub use tape_sha256::Message;

/// Bytes of a block.
const BLOCK: usize = 64;

/// Writes the digests of at most `lane_width()` messages.
type BatchHash = fn(&[Message<'_>], &mut [[u8; 32]]);

/// `tape-sha256` has unsafe code for each kind of processor, and a wrong digest would become a wrong commitment.
static BATCH_HASH: LazyLock<BatchHash> = LazyLock::new(|| tested(hash_messages));

fn hash_one_by_one(messages: &[Message<'_>], digests: &mut [[u8; 32]]) {
    for (message, digest) in messages.iter().zip(digests) {
        let hasher = Sha256::new_with_prefix(message.prefix).chain_update(message.body);
        *digest = hasher.chain_update(message.tail).finalize().into();
    }
}

/// The candidate if it agrees with `sha2` for every batch size and around the block boundaries, or else `sha2`.
fn tested(candidate: BatchHash) -> BatchHash {
    const LENGTHS: [usize; 11] = [0, 1, 31, 55, 56, 63, 64, 65, 119, 120, 200];
    let bytes: Vec<u8> = (0..512u32).map(|i| (i * i % 251) as u8).collect();
    for (prefix, tail) in [(0, 0), (12, 0), (70, 33)] {
        for count in 1..=lane_width() {
            let message = |lane: usize| {
                let body = &bytes[lane..][..LENGTHS[(lane + count) % LENGTHS.len()]];
                Message::pair(&bytes[300..][..prefix], body, &bytes[400..][..tail])
            };
            let messages: Vec<_> = (0..count).map(message).collect();
            let (mut found, mut expected) = (vec![[0; 32]; count], vec![[0; 32]; count]);
            candidate(&messages, &mut found);
            hash_one_by_one(&messages, &mut expected);
            if found != expected {
                return hash_one_by_one;
            }
        }
    }
    candidate
}

/// Whether the processor lacks SHA instructions, so that even a few long messages are hashed faster together.
pub fn prefers_batches() -> bool {
    #[cfg(target_arch = "x86_64")]
    return is_x86_feature_detected!("avx2") && !is_x86_feature_detected!("sha");
    #[cfg(not(target_arch = "x86_64"))]
    false
}

/// The digest of each message.
pub fn digests(messages: &[Message<'_>]) -> Vec<[u8; 32]> {
    // A batch takes as long as its longest message.
    let blocks = |m: &Message<'_>| (m.prefix.len() + m.body.len() + m.tail.len() + 8) / BLOCK;
    let mut order: Vec<usize> = (0..messages.len()).collect();
    order.sort_by_key(|at| std::cmp::Reverse(blocks(&messages[*at])));
    let sorted: Vec<Message<'_>> = order.iter().map(|at| messages[*at]).collect();
    let mut found = vec![[0; 32]; messages.len()];
    let batches = (sorted.par_chunks(lane_width())).zip(found.par_chunks_mut(lane_width()));
    let hash = *BATCH_HASH;
    batches.for_each(|(messages, digests)| hash(messages, digests));
    let mut digests = vec![[0; 32]; messages.len()];
    for (at, digest) in order.into_iter().zip(found) {
        digests[at] = digest;
    }
    digests
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wrong_implementation_is_replaced() {
        fn wrong_in_the_last_lane(messages: &[Message<'_>], digests: &mut [[u8; 32]]) {
            hash_messages(messages, digests);
            if let Some(digest) = digests.get_mut(lane_width() - 1) {
                digest[31] ^= 1;
            }
        }
        let messages = vec![Message::pair(b"a", b"b", b"c"); lane_width()];
        let mut found = vec![[0; 32]; messages.len()];
        tested(wrong_in_the_last_lane)(&messages, &mut found);
        let expected: [u8; 32] = Sha256::digest(b"abc").into();
        assert_eq!(found, vec![expected; messages.len()]);
    }

    #[test]
    fn digests_equal_those_of_another_library() {
        let bytes: Vec<u8> = (0..2000u32).map(|i| (i * i % 251) as u8).collect();
        for (prefix, tail) in [(0, 0), (12, 0), (63, 1), (64, 64), (300, 700)] {
            let message = |i: usize| {
                let body = &bytes[i..i + i * 37 % 301];
                Message::pair(&bytes[..prefix], body, &bytes[1000..1000 + tail])
            };
            for count in [0, 1, 7, 16, 33, 301] {
                let messages: Vec<_> = (0..count).map(message).collect();
                let expected =
                    |m: &Message<'_>| Sha256::digest([m.prefix, m.body, m.tail].concat()).into();
                let expected: Vec<[u8; 32]> = messages.iter().map(expected).collect();
                assert_eq!(digests(&messages), expected);
            }
        }
    }
}
