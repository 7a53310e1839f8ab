//! The JSON of a proof program.
#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    let _ = zkp_engine::Program::parse(bytes);
});
