//! Backend selection. This file has one test, because it changes the process environment.

use zkp_kernels::{Backend, detect};

fn name_backend(name: Option<&str>) {
    // SAFETY: the only test starts no threads, and the harness only waits for it, so nothing else uses the environment.
    unsafe {
        match name {
            Some(name) => std::env::set_var("ZKP_NB_KERNELS", name),
            None => std::env::remove_var("ZKP_NB_KERNELS"),
        }
    }
}

#[test]
fn the_environment_names_a_backend() {
    name_backend(None);
    let best = Backend::available()[0].name();
    assert_eq!(detect().name(), best);
    for backend in Backend::available() {
        name_backend(Some(backend.name()));
        assert_eq!(detect().name(), backend.name());
    }
    name_backend(Some("no such path"));
    assert_eq!(detect().name(), best);
    assert_eq!(
        Backend::available().last().map(|p| p.name()),
        Some("portable")
    );
}
