//! Backend selection. This file has one test, because it changes the process environment.

use zkp_kernels::{detect, Backend};

#[test]
fn the_environment_names_a_backend() {
    std::env::remove_var("ZKP_NB_KERNELS");
    let best = Backend::available()[0].name();
    assert_eq!(detect().name(), best);
    for backend in Backend::available() {
        std::env::set_var("ZKP_NB_KERNELS", backend.name());
        assert_eq!(detect().name(), backend.name());
    }
    std::env::set_var("ZKP_NB_KERNELS", "no such path");
    assert_eq!(detect().name(), best);
    assert_eq!(
        Backend::available().last().map(|p| p.name()),
        Some("portable")
    );
}
