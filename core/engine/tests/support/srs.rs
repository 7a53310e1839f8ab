//! A setup for tests, with grids of all depths.

use std::path::PathBuf;
use std::sync::OnceLock;
use zkp_engine::Srs;

pub fn srs() -> &'static Srs {
    static SRS: OnceLock<Srs> = OnceLock::new();
    SRS.get_or_init(|| {
        let folder = PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join("srs");
        let depths: Vec<usize> = (2..=11).map(|k| 1 << k).collect();
        Srs::with_depths(&folder, &depths).unwrap()
    })
}
