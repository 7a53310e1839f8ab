//! A proof with everything that its verifier reads: key, context, statement, commitments and program.
#![no_main]

use zkp_engine::{Instance, Program, VerificationKey, ceremony, verify};

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    let Some([key, context, statement, commitments, program, proof]) = zkp_fuzz::fields(bytes)
    else {
        return;
    };
    let (Ok(key), Ok(program)) = (VerificationKey::cached(key), Program::parse(program)) else {
        return;
    };
    let _ = ceremony::members(&key);
    let instance = Instance {
        context,
        statement,
        part: 0,
    };
    let _ = verify(&key, &program, &instance, commitments.as_chunks().0, proof);
});
