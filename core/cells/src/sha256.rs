//! SHA-256 of many messages at once, each in a SIMD lane.

use rayon::prelude::*;
use tape_sha256::{hash_messages, lane_width};

pub use tape_sha256::Message;

/// Bytes of a block.
const BLOCK: usize = 64;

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
    batches.for_each(|(messages, digests)| hash_messages(messages, digests));
    let mut digests = vec![[0; 32]; messages.len()];
    for (at, digest) in order.into_iter().zip(found) {
        digests[at] = digest;
    }
    digests
}

#[cfg(test)]
mod tests {
    use super::*;
    use sha2::{Digest, Sha256};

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
