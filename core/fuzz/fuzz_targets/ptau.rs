//! A `.ptau` file of snarkjs, read for a small grid.
#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    if let Ok(powers) = zkp_engine::ceremony::read_ptau(&zkp_fuzz::file_of(bytes), 16, &[16]) {
        let _ = powers.check();
    }
});
