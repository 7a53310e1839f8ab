//! The file of a ceremony. Its checksum is appended here, or no mutation would reach the parser.
#![no_main]

use sha2::{Digest, Sha256};
use zkp_engine::ceremony::Powers;

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    let file = zkp_fuzz::file_of(&[bytes, &Sha256::digest(bytes)].concat());
    if let Ok(powers) = Powers::read(&file) {
        let _ = (powers.contributions(), powers.check());
    }
});
